// Validates produced data, which must be exactly one batch with consistent lengths, counts, offsets and timestamps.
//
// Every produced batch in a log has passed this validation, so consumers and the log cleaner can trust what they read,
// except as lenient-zstd.ts describes.
// The records are decompressed within a size limit and then checked without allocating objects.

import { isDueTimeKey } from '../base/due-time.ts'
import { fault, type Fault } from '../base/error-code.ts'
import { readInt32 } from '../base/int64.ts'
import { isError } from '../base/realms.ts'
import { PRODUCED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import * as batch from './batch.ts'
import { codecById, type CompressionCodec } from './compression.ts'
import { decompressLeniently } from './lenient-zstd.ts'
import { RecordCursor } from './record-cursor.ts'
import { walkSimpleRecord } from './simple-record.ts'
import { addTimes, clampTime, isWide, type ExactTime } from './timestamp.ts'

/** The work that validation may still do, in decompressed bytes. Validation deducts the work that it does. */
export interface Allowance {
  bytes: number
}

/** The result for a batch with a valid header whose records need more work than the allowance permits. */
export const OVER_ALLOWANCE = fault('THROTTLING_QUOTA_EXCEEDED', 'the batch has not been validated yet')
/** Checking a record or a header costs about as much as decompressing this many bytes. */
const ELEMENT_BYTES = 16

export interface BatchLimits {
  /** The maximum size of a batch as sent, including its header. */
  readonly maxMessageBytes: number
  /** The maximum size of a record in a compressed batch, excluding its length field. */
  readonly maxDecompressedRecordBytes: number
  readonly nowMs: number
  /** How far a timestamp may be before or after `nowMs`. These limits apply only to CreateTime topics. */
  readonly timestampBeforeMaxMs: number
  readonly timestampAfterMaxMs: number
  /** Replaces `nowMs` for `timestampAfterMaxMs`. After a laptop has slept, its clock is briefly ahead of the cluster's. */
  readonly latestNowMs?: number
  readonly timestampType: batch.TimestampType
  /** True if every replica can read a timestamp or delta outside ±(2^53−1). */
  readonly allowsWideTimestamps?: boolean
  /** True if zstd may be decompressed natively, which accepts some corrupt frames. */
  readonly allowsLenientZstd?: boolean
  /** True for compacted topics, which reject records without a key. */
  readonly needsKeys: boolean
  /** An output: validation sets it if a record has the header of a delayed job. */
  foundDueTime?: boolean | undefined
}

/**
 * The minimum record size: one byte each for the length, attributes, timestamp delta, offset delta, key length, value
 * length and header count.
 */
const RECORD_BYTES_MIN = 7
/** The value that producers send for a record without a timestamp. */
const NO_TIMESTAMP = -1
/** The lowest timestamp that LogAppendTime replaces while release 0.5 must be able to subtract a delete horizon. */
const IGNORED_TIMESTAMP_MIN = -(2 ** 52)
/** The maximum number of invalid records that a response lists. */
const RECORD_FAULTS_MAX = 100
const WIDE_TIMESTAMP = fault(
  'INVALID_TIMESTAMP',
  'a timestamp or timestamp delta is outside the range ±(2^53−1) ms, which needs feature level 5',
  'send milliseconds since the Unix epoch'
)

/**
 * Validates `bytes` as exactly one batch. Returns the error, or undefined if the batch may be appended.
 * CORRUPT_MESSAGE is retriable, and means that the bytes were corrupted in transit. This function corrects the header's
 * timestamp type and maximum timestamp in place if they do not match the records.
 */
export function validateProduceBatch(
  bytes: Uint8Array,
  limits: BatchLimits,
  allowance: Allowance = { bytes: Infinity }
): Fault | undefined {
  return checkEnvelope(bytes, limits) ?? checkHeader(bytes, limits) ?? checkRecords(bytes, limits, allowance)
}

function checkEnvelope(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  if (bytes.length < batch.BATCH_HEADER_BYTES) {
    return invalid(
      `the record batch has only ${bytes.length} bytes, but its header alone needs ${batch.BATCH_HEADER_BYTES}`
    )
  }
  // Kafka checks in this order, which determines the error for a batch with several defects.
  return checkSingleBatch(bytes) ?? checkBaseOffset(bytes) ?? checkSize(bytes, limits) ?? checkIntegrity(bytes)
}

function checkSize(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  if (bytes.length > limits.maxMessageBytes) {
    return fault(
      'MESSAGE_TOO_LARGE',
      `batch of ${bytes.length} bytes exceeds max.message.bytes=${limits.maxMessageBytes}`,
      "send smaller batches, or increase the topic's max.message.bytes"
    )
  }
  if (bytes.length > PRODUCED_BATCH_BYTES_MAX) {
    return fault(
      'MESSAGE_TOO_LARGE',
      `batch of ${bytes.length} bytes exceeds the hard limit of ` +
        `${PRODUCED_BATCH_BYTES_MAX} bytes, which applies regardless of max.message.bytes`,
      'send smaller batches'
    )
  }
  return undefined
}

/** Returns an error unless `bytes` is exactly one batch in message format v2. `bytes` must hold a complete header. */
export function checkSingleBatch(bytes: Uint8Array): Fault | undefined {
  const magic = batch.magic(bytes)
  if (magic < batch.BATCH_MAGIC) {
    return invalid(`message format v${magic} (clients older than Kafka 0.11) is not supported; use message format v2`)
  }
  const size = batch.batchBytes(bytes)
  if (magic > batch.BATCH_MAGIC || size < batch.BATCH_HEADER_BYTES) return checkIntegrity(bytes)
  return size === bytes.length
    ? undefined
    : invalid(`the batch declares ${size} bytes, but ${bytes.length} were sent; send exactly one complete batch`)
}

function checkBaseOffset(bytes: Uint8Array): Fault | undefined {
  // `batch.baseOffset` would throw for a value beyond 2^53.
  if (readInt32(bytes, 0) === 0 && readInt32(bytes, 4) === 0) return undefined
  const offset = new DataView(bytes.buffer, bytes.byteOffset).getBigInt64(0)
  return invalid(`invalid base offset ${offset}: producers must send 0`)
}

function checkIntegrity(bytes: Uint8Array): Fault | undefined {
  const problem = batch.checkFrame(bytes, 0, bytes.length)
  return problem === undefined
    ? undefined
    : fault('CORRUPT_MESSAGE', `the batch is corrupt: ${problem}`, 'resend the batch')
}

function checkHeader(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  if (batch.hasWideHeader(bytes)) {
    // Consumers never see the producer's timestamps, but those of release 0.5 must be able to decode the header.
    if (limits.timestampType === 'LogAppendTime') batch.resetHeaderTimes(bytes, 0, limits.nowMs)
    else if (limits.allowsWideTimestamps !== true) return WIDE_TIMESTAMP
  }
  const problem = batch.checkNumbers(bytes, 0)
  if (problem !== undefined) return invalid(problem)
  const count = batch.recordCount(bytes)
  const delta = batch.lastOffsetDelta(bytes)
  if (count < 1) return invalid('the batch has no records')
  if (count !== delta + 1) return invalid(`record count ${count} does not match last offset delta ${delta}`)
  if (batch.isControl(bytes)) return invalid('clients must not write control batches')
  if ((batch.attributes(bytes) & batch.DELETE_HORIZON_BIT) !== 0) {
    return invalid('clients must not set a delete horizon on a batch')
  }
  return checkProducer(bytes)
}

function checkProducer(bytes: Uint8Array): Fault | undefined {
  const id = batch.producerId(bytes)
  if (id < -1) return invalid(`invalid producer id ${id}`)
  if (id === -1) {
    return batch.isTransactional(bytes) ? invalid('a transactional batch must have a producer id') : undefined
  }
  const epoch = batch.producerEpoch(bytes)
  const sequence = batch.baseSequence(bytes)
  if (epoch < 0) return invalid(`invalid producer epoch ${epoch} for producer id ${id}`)
  if (sequence < 0) return invalid(`invalid base sequence ${sequence} for producer id ${id}`)
  return undefined
}

function checkRecords(bytes: Uint8Array, limits: BatchLimits, allowance: Allowance): Fault | undefined {
  const codec = codecById(batch.codecOf(bytes))
  if (codec === undefined) {
    return fault(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `unknown compression type ${batch.codecOf(bytes)}`,
      'use none, gzip, snappy, lz4 or zstd'
    )
  }
  if (codec.id === 0) return walkRecords(bytes, bytes, batch.BATCH_HEADER_BYTES, limits, allowance)
  const records = expand(codec, bytes.subarray(batch.BATCH_HEADER_BYTES), limits, allowance)
  return records instanceof Uint8Array ? walkRecords(bytes, records, 0, limits, allowance) : records
}

function expand(
  codec: CompressionCodec,
  compressed: Uint8Array,
  limits: BatchLimits,
  allowance: Allowance
): Uint8Array | Fault {
  const limit = Math.min(allowance.bytes, PRODUCED_BATCH_BYTES_MAX)
  if (limit <= 0) return OVER_ALLOWANCE
  try {
    const isLenient = codec.name === 'zstd' && limits.allowsLenientZstd === true
    const records =
      (isLenient ? decompressLeniently(compressed, limit) : undefined) ??
      codec.decompressShared(compressed, limit, true)
    allowance.bytes -= records.length
    return records
  } catch (error) {
    // Deduct the full limit, because the codec may have decompressed that many bytes before it failed.
    allowance.bytes -= limit
    if (!isError(error, RangeError)) {
      return invalid(`failed to decompress ${codec.name} data: ${(error as Error).message}`)
    }
    const expansion = `${compressed.length} bytes of ${codec.name} data expand to more than ${limit} bytes`
    return limit === PRODUCED_BATCH_BYTES_MAX
      ? fault('MESSAGE_TOO_LARGE', `${expansion}, the limit for any batch`, 'send smaller batches')
      : OVER_ALLOWANCE
  }
}

/** Validates the records from position `from` to the end of `records` against the batch header in `header`. */
function walkRecords(
  header: Uint8Array,
  records: Uint8Array,
  from: number,
  limits: BatchLimits,
  allowance: Allowance
): Fault | undefined {
  const count = batch.recordCount(header)
  const end = records.length
  if (count > (end - from) / RECORD_BYTES_MIN) {
    return invalid(
      `record count ${count} is too large for ${end - from} bytes of records ` +
        `(a record needs at least ${RECORD_BYTES_MIN} bytes)`
    )
  }
  if ((allowance.bytes -= count * ELEMENT_BYTES) < 0) return OVER_ALLOWANCE
  const base = batch.exactBaseTimestamp(header)
  const cursor = new RecordCursor(records, from, end)
  const withoutKey: number[] = []
  const recordBytesMax = batch.codecOf(header) === 0 ? Infinity : limits.maxDecompressedRecordBytes
  const badTimes: number[] = []
  const [minMs, maxMs] =
    limits.timestampType === 'LogAppendTime'
      ? [-Infinity, Infinity]
      : [limits.nowMs - limits.timestampBeforeMaxMs, (limits.latestNowMs ?? limits.nowMs) + limits.timestampAfterMaxMs]
  let earliest = Infinity
  let latest: ExactTime = -Infinity
  for (let index = 0; index < count; index++) {
    const delta =
      walkSimpleRecord(cursor, index, recordBytesMax, limits.needsKeys) ??
      walkRecord(cursor, index, recordBytesMax, limits, withoutKey, allowance)
    if (allowance.bytes < 0) return OVER_ALLOWANCE
    if (cursor.fault !== undefined) return invalid(`record ${index} of ${count}: ${cursor.fault}`)
    const exact = addTimes(base, delta)
    if ((isWide(exact) || isWide(delta)) && limits.allowsWideTimestamps !== true) return WIDE_TIMESTAMP
    const timestamp = clampTime(exact)
    // As in Kafka, each record gets at most one error, so skip a record that was already reported for having no key.
    if ((timestamp < minMs || timestamp > maxMs) && timestamp !== NO_TIMESTAMP && withoutKey.at(-1) !== index) {
      badTimes.push(index)
    }
    if (exact > latest) latest = exact
    if (timestamp < earliest && timestamp !== NO_TIMESTAMP) earliest = timestamp
  }
  if (cursor.at !== end) return invalid(`found ${end - cursor.at} trailing bytes after the last of ${count} records`)
  if (withoutKey.length + badTimes.length === 0) return checkTimestamps(header, earliest, latest, limits)
  const problem =
    badTimes.length > 0
      ? checkTimestamps(header, earliest, latest, limits)!
      : fault(
          'INVALID_RECORD',
          `${withoutKey.length} of ${count} records have no key, but the topic is compacted ` +
            '(cleanup.policy); nothing was written',
          'set a key on every record'
        )
  return { ...problem, records: recordFaults(withoutKey, badTimes) }
}

function recordFaults(withoutKey: readonly number[], badTimes: readonly number[]) {
  const named = (indexes: readonly number[], message: string) =>
    indexes.slice(0, RECORD_FAULTS_MAX).map((index) => ({ index, message }))
  return [
    ...named(withoutKey, 'a record in a compacted topic must have a key'),
    ...named(badTimes, 'the record timestamp is outside the range that the topic accepts')
  ]
    .sort((a, b) => a.index - b.index)
    .slice(0, RECORD_FAULTS_MAX)
}

/** Checks one record and returns its timestamp delta. Adds its index to `withoutKey` if it lacks a required key. */
function walkRecord(
  cursor: RecordCursor,
  index: number,
  bytesMax: number,
  limits: BatchLimits,
  withoutKey: number[],
  allowance: Allowance
): ExactTime {
  const length = cursor.varint()
  const end = cursor.at + length
  if (length < RECORD_BYTES_MIN - 1 || end > cursor.end) return cursor.fail(`invalid record length ${length}`)
  if (length > bytesMax)
    return cursor.fail(`record size of ${length} bytes exceeds max.decompressed.message.bytes=${bytesMax}`)
  cursor.int8()
  const timestampDelta = cursor.varlong()
  const offsetDelta = cursor.varint()
  if (offsetDelta !== index) return cursor.fail(`invalid offset delta ${offsetDelta}, expected ${index}`)
  if (cursor.skipBytes('the key', true) < 0 && limits.needsKeys) withoutKey.push(index)
  cursor.skipBytes('the value', true)
  const headers = cursor.varint()
  if (headers < 0) return cursor.fail(`invalid header count ${headers}`)
  if (headers > 0 && (allowance.bytes -= headers * ELEMENT_BYTES) < 0) return 0
  for (let header = 0; header < headers && cursor.fault === undefined; header++) {
    const keyLength = cursor.skipBytes('a header key', false)
    if (isDueTimeKey(cursor.bytes, cursor.at - keyLength, keyLength)) limits.foundDueTime = true
    cursor.skipBytes('a header value', true)
  }
  if (cursor.at !== end)
    return cursor.fail(`record length ${length} differs from the size of its fields by ${cursor.at - end}`)
  return timestampDelta
}

function checkTimestamps(
  header: Uint8Array,
  earliest: number,
  exactLatest: ExactTime,
  limits: BatchLimits
): Fault | undefined {
  const latest = clampTime(exactLatest)
  const ignoredMin = limits.allowsWideTimestamps === true ? -Infinity : IGNORED_TIMESTAMP_MIN
  if (earliest < (limits.timestampType === 'LogAppendTime' ? ignoredMin : 0))
    return timestampRangeFault(earliest, exactLatest)
  // As in Kafka, a CreateTime topic accepts a batch marked LogAppendTime and converts it to CreateTime.
  const isAppendTime = batch.timestampType(header) === 'LogAppendTime'
  if (isAppendTime && (limits.timestampType === 'LogAppendTime' || batch.maxTimestamp(header) === NO_TIMESTAMP)) {
    return fault('INVALID_TIMESTAMP', 'clients must not set the timestamp type LogAppendTime', 'use CreateTime')
  }
  // The leader overwrites all timestamps with its own clock, so their range does not matter.
  if (limits.timestampType === 'LogAppendTime') return undefined
  const { nowMs, latestNowMs = nowMs, timestampBeforeMaxMs, timestampAfterMaxMs } = limits
  if (nowMs - earliest > timestampBeforeMaxMs) {
    return fault(
      'INVALID_TIMESTAMP',
      `timestamp ${earliest} is ${nowMs - earliest} ms in the past, ` +
        `which exceeds message.timestamp.before.max.ms=${timestampBeforeMaxMs}`,
      "check the producer's clock"
    )
  }
  if (latest - latestNowMs > timestampAfterMaxMs) {
    return fault(
      'INVALID_TIMESTAMP',
      `timestamp ${exactLatest} is ${addTimes(exactLatest, -latestNowMs)} ms in the future, ` +
        `which exceeds message.timestamp.after.max.ms=${timestampAfterMaxMs}`,
      "check the producer's clock"
    )
  }
  // kafkajs sends the timestamp of the last record instead of the largest one.
  if (isAppendTime || batch.exactMaxTimestamp(header) !== exactLatest) batch.setMaxTimestamp(header, 0, exactLatest)
  return undefined
}

/** Kept out of `checkTimestamps`, where V8 would convert both numbers to strings for every valid batch too. */
function timestampRangeFault(earliest: number, latest: ExactTime): Fault {
  return fault(
    'INVALID_TIMESTAMP',
    `invalid record timestamps from ${earliest} to ${latest}: expected at least 0, or -1 for none`
  )
}

function invalid(problem: string): Fault {
  return fault('INVALID_RECORD', problem)
}
