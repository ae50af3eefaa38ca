// Validates what producers send: one whole batch in which every length, count, offset and timestamp is consistent.
//
// Every batch in a log has passed this, so consumers and the cleaner can trust what they read. It walks the records
// without allocating objects, after decompressing them within a limit.

import { fault, type Fault } from '../base/error-code.ts'
import { PRODUCED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import * as batch from './batch.ts'
import { codecById, type Codec } from './compression.ts'
import { ordinaryExpansion } from './decompression-limit.ts'
import { RecordCursor } from './record-cursor.ts'

/** How many more bytes a broker will decompress, for now, from batches that exceed `ordinaryExpansion`. */
export interface ExpansionBudget {
  readonly isSpent: boolean
  spend(bytes: number): void
}

export interface BatchLimits {
  /** Largest batch as sent, header included. */
  readonly maxMessageBytes: number
  /** Largest record of a compressed batch, without its length field. */
  readonly maxDecompressedRecordBytes: number
  readonly expansionBudget: ExpansionBudget
  readonly nowMs: number
  /** How far timestamps may be before and after `nowMs`; checked for CreateTime only. */
  readonly timestampBeforeMaxMs: number
  readonly timestampAfterMaxMs: number
  readonly timestampType: batch.TimestampType
  /** True for compacted topics: a record without a key is refused. */
  readonly needsKeys: boolean
}

/**
 * Smallest record: one byte each for length, attributes, timestamp delta, offset delta, key, value and header count.
 */
const LEAST_RECORD_BYTES = 7
/** Sent by producers that set no timestamp. */
const NO_TIMESTAMP = -1
/** A response names at most so many invalid records. */
const RECORD_FAULTS_MAX = 100

/**
 * Returns what is wrong with `bytes`, which should be exactly one batch; undefined when it may be appended. Bytes
 * damaged in transit are CORRUPT_MESSAGE, which producers retry. THROTTLING_QUOTA_EXCEEDED means that the header is
 * valid and the records need a new budget; any other error is not retriable. Corrects the timestamp type and the
 * largest timestamp in the header, in `bytes`, when they are not those of the records.
 */
export function validateProduceBatch(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  return checkEnvelope(bytes, limits) ?? checkHeader(bytes) ?? checkRecords(bytes, limits)
}

function checkEnvelope(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  if (bytes.length < batch.BATCH_HEADER_BYTES) {
    return invalid(`${bytes.length} bytes are no record batch: its header alone has ${batch.BATCH_HEADER_BYTES}`)
  }
  if (bytes.length > limits.maxMessageBytes) {
    return fault(
      'MESSAGE_TOO_LARGE',
      `the batch has ${bytes.length} bytes, max.message.bytes is ${limits.maxMessageBytes}`,
      'send smaller batches, or raise max.message.bytes of the topic'
    )
  }
  if (bytes.length > PRODUCED_BATCH_BYTES_MAX) {
    return fault(
      'MESSAGE_TOO_LARGE',
      `the batch has ${bytes.length} bytes: no topic accepts more than ` +
        `${PRODUCED_BATCH_BYTES_MAX}, whatever its max.message.bytes`,
      'send smaller batches'
    )
  }
  const notSingle = checkSingleBatch(bytes)
  if (notSingle !== undefined) return notSingle
  if (batch.magic(bytes) < batch.BATCH_MAGIC) {
    return invalid(`message format ${batch.magic(bytes)} is that of clients older than Kafka 0.11: send format 2`)
  }
  const wrong = batch.checkFrame(bytes, 0, bytes.length)
  return wrong === undefined ? undefined : fault('CORRUPT_MESSAGE', `the batch is corrupt: ${wrong}`, 'send it again')
}

/** `bytes` has a whole header. A wrong magic or an impossible length may be corruption, and is not reported here. */
export function checkSingleBatch(bytes: Uint8Array): Fault | undefined {
  const size = batch.batchBytes(bytes)
  return batch.magic(bytes) === batch.BATCH_MAGIC && size >= batch.BATCH_HEADER_BYTES && size !== bytes.length
    ? invalid(`the batch says it has ${size} bytes, ${bytes.length} were sent: send exactly one whole batch`)
    : undefined
}

function checkHeader(bytes: Uint8Array): Fault | undefined {
  const wrongTime = batch.checkHeaderTimes(bytes, 0)
  if (wrongTime !== undefined) return fault('INVALID_TIMESTAMP', wrongTime, 'send milliseconds since the Unix epoch')
  const wrong = batch.checkNumbers(bytes, 0)
  if (wrong !== undefined) return invalid(wrong)
  const first = batch.baseOffset(bytes)
  if (first !== 0) return invalid(`base offset ${first}: a producer sends 0`)
  const count = batch.recordCount(bytes)
  const delta = batch.lastOffsetDelta(bytes)
  if (count < 1) return invalid('the batch has no records')
  if (count !== delta + 1) return invalid(`record count ${count} and last offset delta ${delta} contradict each other`)
  if (batch.isControl(bytes)) return invalid('a control batch: only brokers write those')
  if ((batch.attributes(bytes) & batch.DELETE_HORIZON_BIT) !== 0) {
    return invalid('a batch with a delete horizon: only the cleaner of a log sets one')
  }
  return checkProducer(bytes)
}

function checkProducer(bytes: Uint8Array): Fault | undefined {
  const id = batch.producerId(bytes)
  if (id < -1) return invalid(`producer id ${id}`)
  if (id === -1) {
    return batch.isTransactional(bytes) ? invalid('a transactional batch without a producer id') : undefined
  }
  const epoch = batch.producerEpoch(bytes)
  const sequence = batch.baseSequence(bytes)
  if (epoch < 0) return invalid(`producer epoch ${epoch} of producer id ${id}`)
  if (sequence < 0) return invalid(`base sequence ${sequence} of producer id ${id}`)
  return undefined
}

function checkRecords(bytes: Uint8Array, limits: BatchLimits): Fault | undefined {
  const codec = codecById(batch.codecOf(bytes))
  if (codec === undefined) {
    return fault(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `compression type ${batch.codecOf(bytes)}`,
      'use none, gzip, snappy, lz4 or zstd'
    )
  }
  if (codec.id === 0) return walkRecords(bytes, bytes, batch.BATCH_HEADER_BYTES, limits)
  const records = expand(codec, bytes.subarray(batch.BATCH_HEADER_BYTES), limits.expansionBudget)
  return records instanceof Uint8Array ? walkRecords(bytes, records, 0, limits) : records
}

function expand(codec: Codec, compressed: Uint8Array, budget: ExpansionBudget): Uint8Array | Fault {
  const ordinaryBytes = ordinaryExpansion(compressed.length)
  const limit = budget.isSpent ? ordinaryBytes : PRODUCED_BATCH_BYTES_MAX
  try {
    const records = codec.decompress(compressed, limit, true)
    if (records.length > ordinaryBytes) budget.spend(records.length)
    return records
  } catch (error) {
    // The codec may have got as far as the limit.
    budget.spend(limit)
    if (!(error instanceof RangeError)) {
      return invalid(`the ${codec.name} data cannot be read: ${(error as Error).message}`)
    }
    const expansion = `${compressed.length} bytes of ${codec.name} expand to more than ${limit} bytes`
    return limit === PRODUCED_BATCH_BYTES_MAX
      ? fault('MESSAGE_TOO_LARGE', `${expansion}, the limit for any batch`, 'send smaller batches')
      : fault(
          'THROTTLING_QUOTA_EXCEEDED',
          `${expansion}, and the broker is busy with other highly compressed batches: nothing was written`,
          'retry'
        )
  }
}

/** Walks the records in [`from`, the end) of `records` against the header in `header`. */
function walkRecords(header: Uint8Array, records: Uint8Array, from: number, limits: BatchLimits): Fault | undefined {
  const count = batch.recordCount(header)
  const end = records.length
  if (count > (end - from) / LEAST_RECORD_BYTES) {
    return invalid(`record count ${count} in ${end - from} bytes of records, each of ${LEAST_RECORD_BYTES} or more`)
  }
  const base = batch.baseTimestamp(header)
  const cursor = new RecordCursor(records, from, end)
  const withoutKey: number[] = []
  const recordBytesMax = batch.codecOf(header) === 0 ? Infinity : limits.maxDecompressedRecordBytes
  const badTimes: number[] = []
  const [minMs, maxMs] =
    limits.timestampType === 'LogAppendTime'
      ? [-Infinity, Infinity]
      : [limits.nowMs - limits.timestampBeforeMaxMs, limits.nowMs + limits.timestampAfterMaxMs]
  let earliest = Infinity
  let latest = -Infinity
  for (let index = 0; index < count; index++) {
    const delta = walkRecord(cursor, index, recordBytesMax, limits.needsKeys ? withoutKey : undefined)
    if (cursor.fault !== undefined) return invalid(`record ${index} of ${count}: ${cursor.fault}`)
    const timestamp = base + delta
    // As in Kafka, a record is reported for one reason only.
    if ((timestamp < minMs || timestamp > maxMs) && timestamp !== NO_TIMESTAMP && withoutKey.at(-1) !== index) {
      badTimes.push(index)
    }
    if (timestamp > latest) latest = timestamp
    if (timestamp < earliest && timestamp !== NO_TIMESTAMP) earliest = timestamp
  }
  if (cursor.at !== end) return invalid(`${end - cursor.at} bytes follow the last of ${count} records`)
  if (withoutKey.length + badTimes.length === 0) return checkTimestamps(header, earliest, latest, limits)
  const wrong =
    badTimes.length > 0
      ? checkTimestamps(header, earliest, latest, limits)!
      : fault(
          'INVALID_RECORD',
          `${withoutKey.length} of ${count} records have no key, and the topic is compacted ` +
            '(cleanup.policy): nothing was written',
          'give every record a key'
        )
  return { ...wrong, records: recordFaults(withoutKey, badTimes) }
}

function recordFaults(withoutKey: readonly number[], badTimes: readonly number[]) {
  const named = (indexes: readonly number[], message: string) =>
    indexes.slice(0, RECORD_FAULTS_MAX).map((index) => ({ index, message }))
  return [
    ...named(withoutKey, 'a record without a key: the topic is compacted'),
    ...named(badTimes, 'a timestamp outside the range that the topic accepts')
  ]
    .sort((a, b) => a.index - b.index)
    .slice(0, RECORD_FAULTS_MAX)
}

/** Checks one record and returns its timestamp delta. Adds its index to `withoutKey` when it has no key. */
function walkRecord(cursor: RecordCursor, index: number, bytesMax: number, withoutKey: number[] | undefined): number {
  const length = cursor.varint()
  const end = cursor.at + length
  if (length < LEAST_RECORD_BYTES - 1 || end > cursor.end) return cursor.fail(`length ${length}`)
  if (length > bytesMax) return cursor.fail(`${length} bytes, max.decompressed.message.bytes is ${bytesMax}`)
  cursor.int8()
  const timestampDelta = cursor.varlong()
  const offsetDelta = cursor.varint()
  if (offsetDelta !== index) return cursor.fail(`offset delta ${offsetDelta}, expected ${index}`)
  if (cursor.skipBytes('the key', true) < 0) withoutKey?.push(index)
  cursor.skipBytes('the value', true)
  const headers = cursor.varint()
  if (headers < 0) return cursor.fail(`header count ${headers}`)
  for (let header = 0; header < headers && cursor.fault === undefined; header++) {
    cursor.skipBytes('a header key', false)
    cursor.skipBytes('a header value', true)
  }
  if (cursor.at !== end) return cursor.fail(`its length ${length} differs from its fields by ${cursor.at - end}`)
  return timestampDelta
}

function checkTimestamps(header: Uint8Array, earliest: number, latest: number, limits: BatchLimits): Fault | undefined {
  if (earliest < 0 || !Number.isSafeInteger(latest)) {
    return fault('INVALID_TIMESTAMP', `timestamps from ${earliest} to ${latest}: expected 0 to 2^53−1, or -1 for none`)
  }
  // As Kafka: such a batch is accepted where the producer's timestamps count, and becomes a CreateTime batch.
  const isAppendTime = batch.timestampType(header) === 'LogAppendTime'
  if (isAppendTime && (limits.timestampType === 'LogAppendTime' || batch.maxTimestamp(header) === NO_TIMESTAMP)) {
    return fault('INVALID_TIMESTAMP', 'timestamp type LogAppendTime: only brokers set it', 'send CreateTime')
  }
  // The leader replaces all timestamps by its own time.
  if (limits.timestampType === 'LogAppendTime') return undefined
  const { nowMs, timestampBeforeMaxMs, timestampAfterMaxMs } = limits
  if (nowMs - earliest > timestampBeforeMaxMs) {
    return fault(
      'INVALID_TIMESTAMP',
      `timestamp ${earliest} is ${nowMs - earliest} ms in the past, ` +
        `message.timestamp.before.max.ms is ${timestampBeforeMaxMs}`,
      'correct the clock of the producer'
    )
  }
  if (latest - nowMs > timestampAfterMaxMs) {
    return fault(
      'INVALID_TIMESTAMP',
      `timestamp ${latest} is ${latest - nowMs} ms in the future, ` +
        `message.timestamp.after.max.ms is ${timestampAfterMaxMs}`,
      'correct the clock of the producer'
    )
  }
  // kafkajs sends the timestamp of the last record instead of the largest one.
  if (isAppendTime || batch.maxTimestamp(header) !== latest) batch.setMaxTimestamp(header, 0, latest)
  return undefined
}

function invalid(wrong: string): Fault {
  return fault('INVALID_RECORD', wrong)
}
