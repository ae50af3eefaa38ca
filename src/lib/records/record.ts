// Decodes the records of complete batches.

import { fault, weirError, WeirError } from '../base/error-code.ts'
import { readInt16, readInt32 } from '../base/int64.ts'
import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import * as batch from './batch.ts'
import { codecById } from './compression.ts'
import { decodeHeaderKey } from './header-key.ts'
import { RecordCursor } from './record-cursor.ts'
import type { RecordHeader } from './record-writer.ts'
import { addTimes, clampTime, type ExactTime } from './timestamp.ts'
import { findRecordDefect, UnreadableBatchError } from './unreadable-batch.ts'
import { CorruptFrameError } from './zstd-decoder.ts'

export interface StoredRecord {
  readonly offset: number
  /** The timestamp in milliseconds since the Unix epoch, or -1 for none. It is clamped to ±(2^53−1). */
  readonly timestamp: number
  /** The key and value are views of the batch or its decompressed records, so they keep that whole buffer in memory. */
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly RecordHeader[]
}

const NO_HEADERS: readonly RecordHeader[] = []

/** Yields the position of each batch in `bytes`. Throws WeirError CORRUPT_MESSAGE on reaching an incomplete batch. */
export function* batchesIn(bytes: Uint8Array): Generator<number, void, undefined> {
  let at = 0
  while (at < bytes.length) {
    const left = bytes.length - at
    const size = left < batch.BATCH_HEADER_BYTES ? 0 : batch.batchBytes(bytes, at)
    if (size < batch.BATCH_HEADER_BYTES || size > left) {
      throw corruptBatch(
        at,
        size === 0
          ? `the remaining ${left} bytes are not a batch`
          : `invalid batch size ${size} with ${left} bytes remaining`
      )
    }
    if (batch.magic(bytes, at) !== batch.BATCH_MAGIC)
      throw corruptBatch(at, `unsupported magic byte ${batch.magic(bytes, at)}`)
    yield at
    at += size
  }
}

/**
 * Yields the records of the complete batches in `bytes`. Skips control batches and does not verify checksums. Throws
 * WeirError CORRUPT_MESSAGE on reaching a malformed batch or record.
 */
export function* recordsIn(bytes: Uint8Array): Generator<StoredRecord, void, undefined> {
  for (const at of batchesIn(bytes)) if (!batch.isControl(bytes, at)) yield* recordsOf(bytes, at)
}

/**
 * Like `recordsIn`, but allocates nothing per record or header, which suits searches. Each yielded value is valid only
 * until the next one is requested. It omits unreadable batches, so use it only to find records that brokers wrote.
 */
export function* walkReadableIn(bytes: Uint8Array): Generator<RecordWalker, void, undefined> {
  for (const at of batchesIn(bytes)) {
    if (batch.isControl(bytes, at)) continue
    const walker = catchUnreadable(() => new RecordWalker(bytes, at))
    if (walker instanceof RecordWalker) while (walker.next()) yield walker
  }
}

/** Like `walkReadableIn`, but also yields each offset of an unreadable batch, with the batch's largest timestamp. */
export function* walkOffsetsIn(
  bytes: Uint8Array
): Generator<Pick<StoredRecord, 'offset' | 'timestamp'>, void, undefined> {
  for (const at of batchesIn(bytes)) {
    if (batch.isControl(bytes, at)) continue
    const walker = catchUnreadable(() => new RecordWalker(bytes, at))
    if (walker instanceof RecordWalker) while (walker.next()) yield walker
    else {
      const timestamp = batch.maxTimestamp(bytes, at)
      for (let offset = walker.firstOffset; offset <= walker.lastOffset; offset++) yield { offset, timestamp }
    }
  }
}

/** Yields the records of the batch at `at`, even if it is a control batch. Throws the same errors as `recordsIn`. */
export function* recordsOf(bytes: Uint8Array, at: number): Generator<StoredRecord, void, undefined> {
  const records = new RecordWalker(bytes, at)
  while (records.next()) yield records.record()
}

/**
 * Iterates over the records of one batch without allocating an object per record. The walker's fields describe the
 * current record. The constructor and `next` throw the same errors as `recordsIn`.
 */
export class RecordWalker {
  offset = -1
  timestamp = -1
  headerCount = 0
  /** The uncompressed size of the record. */
  sizeBytes = 0
  /** The ranges of the key and value in `bytes`. A start of -1 means null. */
  keyStart = -1
  keyEnd = -1
  valueStart = -1
  valueEnd = -1
  /** The position of the first header in `bytes`. */
  headersStart = 0
  readonly #cursor: RecordCursor
  readonly #at: number
  readonly #firstRecordAt: number
  readonly #count: number
  readonly #baseOffset: number
  readonly #baseTimestamp: ExactTime
  readonly #appendTime: ExactTime | undefined
  #timestampDelta: ExactTime = 0
  #index = 0
  #contentStart = 0
  #headers: readonly RecordHeader[] | undefined

  /** `maxBytes` limits the decompressed size of the records (see `cursorOver`). */
  constructor(bytes: Uint8Array, at: number, maxBytes?: number) {
    this.#cursor = cursorOver(bytes, at, maxBytes)
    this.#at = at
    this.#firstRecordAt = this.#cursor.at
    this.#count = batch.recordCount(bytes, at)
    this.#baseOffset = batch.baseOffset(bytes, at)
    this.#baseTimestamp = batch.exactBaseTimestamp(bytes, at)
    this.#appendTime =
      batch.timestampType(bytes, at) === 'LogAppendTime' ? batch.exactMaxTimestamp(bytes, at) : undefined
  }

  /** The buffer that holds the records: the batch itself, or its decompressed content. */
  get bytes(): Uint8Array {
    return this.#cursor.bytes
  }

  /** Like `timestamp`, but not clamped. */
  get exactTimestamp(): ExactTime {
    return this.#appendTime ?? addTimes(this.#baseTimestamp, this.#timestampDelta)
  }

  get key(): Uint8Array | null {
    return this.keyStart < 0 ? null : this.bytes.subarray(this.keyStart, this.keyEnd)
  }
  get value(): Uint8Array | null {
    return this.valueStart < 0 ? null : this.bytes.subarray(this.valueStart, this.valueEnd)
  }

  /** The encoded key, value and headers. */
  get content(): Uint8Array {
    return this.bytes.subarray(this.#contentStart, this.#cursor.at)
  }

  /** The record headers. They are decoded lazily, because even a two-byte header allocates two objects. */
  get headers(): readonly RecordHeader[] {
    return (this.#headers ??= readHeaders(this.bytes, this.headersStart, this.headerCount))
  }

  /** Returns a new cursor positioned before the first header of the current record. */
  headerCursor(): RecordCursor {
    return new RecordCursor(this.bytes, this.headersStart, this.#cursor.at)
  }

  /** Advances to the next record. Returns false if there are no more records. */
  next(): boolean {
    if (this.#index >= this.#count) return false
    const cursor = this.#cursor
    this.sizeBytes = cursor.varint()
    const end = cursor.at + this.sizeBytes
    cursor.int8()
    this.#timestampDelta = cursor.varlong()
    this.offset = this.#baseOffset + cursor.varint()
    this.timestamp = clampTime(this.exactTimestamp)
    this.#contentStart = cursor.at
    const keyBytes = cursor.skipBytes('the key', true)
    this.keyEnd = cursor.at
    this.keyStart = keyBytes < 0 ? -1 : cursor.at - keyBytes
    const valueBytes = cursor.skipBytes('the value', true)
    this.valueEnd = cursor.at
    this.valueStart = valueBytes < 0 ? -1 : cursor.at - valueBytes
    this.headerCount = cursor.varint()
    this.headersStart = cursor.at
    this.#headers = undefined
    cursor.skipHeaders(this.headerCount)
    if (cursor.fault === undefined && cursor.at !== end) cursor.fail('the record length does not match its fields')
    if (cursor.fault !== undefined) {
      throw corruptBatch(this.#at, `record ${this.#index} of ${this.#count}: ${cursor.fault}`)
    }
    this.#index++
    return true
  }

  /** Returns to the position before the first record, without decompressing the batch again. */
  rewind(): void {
    this.#cursor.at = this.#firstRecordAt
    this.#index = 0
  }

  /** Returns the current record as an object that stays valid after `next`. */
  record(): StoredRecord {
    const { headers, key, offset, timestamp, value } = this
    return { offset, timestamp, key, value, headers }
  }
}

/** Decodes the `count` headers at `at`, which a `RecordWalker` must already have validated. */
export function readHeaders(bytes: Uint8Array, at: number, count: number): readonly RecordHeader[] {
  if (count === 0) return NO_HEADERS
  const cursor = new RecordCursor(bytes, at, bytes.length)
  const headers: RecordHeader[] = []
  for (let index = 0; index < count; index++) {
    const length = cursor.skipBytes('a header key', false)
    const key = decodeHeaderKey(bytes, cursor.at - length, length, index)
    headers.push({ key, value: cursor.nullableBytes('a header value') })
  }
  return headers
}

/**
 * Returns a cursor positioned before the first record of the batch at `at`. Throws WeirError if the records cannot be
 * decompressed. The error's cause is a RangeError if they expand to more than `maxBytes`. An UnreadableBatchError is
 * always thrown here, so that no record of such a batch is ever read.
 */
export function cursorOver(bytes: Uint8Array, at: number, maxBytes = STORED_BATCH_BYTES_MAX): RecordCursor {
  const from = at + batch.BATCH_HEADER_BYTES
  const end = at + batch.batchBytes(bytes, at)
  const codec = codecById(batch.codecOf(bytes, at))
  if (codec === undefined) {
    throw weirError(
      'UNSUPPORTED_COMPRESSION_TYPE',
      `unknown compression type ${batch.codecOf(bytes, at)} in the batch at byte ${at}`
    )
  }
  if (codec.id === 0) return new RecordCursor(bytes, from, end)
  let records: Uint8Array
  try {
    records = codec.decompress(bytes.subarray(from, end), maxBytes)
  } catch (error) {
    if (error instanceof CorruptFrameError) throw corruptZstd(bytes, at, error.message)
    throw corruptBatch(at, `${codec.name}: ${(error as Error).message}`, error)
  }
  const defect = codec.name === 'zstd' ? findRecordDefect(bytes, at, records) : undefined
  if (defect !== undefined) throw corruptZstd(bytes, at, defect)
  return new RecordCursor(records, 0, records.length)
}

/** A batch that was damaged after it was produced must be repaired or fetched again, and never skipped. */
function corruptZstd(bytes: Uint8Array, at: number, problem: string): WeirError {
  const isAsProduced = !batch.isControl(bytes, at) && batch.checkFrame(bytes, at, bytes.length) === undefined
  return isAsProduced ? new UnreadableBatchError(bytes, at, problem) : corruptBatch(at, `zstd: ${problem}`)
}

/** Returns what `read` returns, or the UnreadableBatchError that it throws. */
export function catchUnreadable<T>(read: () => T): T | UnreadableBatchError {
  try {
    return read()
  } catch (error) {
    if (error instanceof UnreadableBatchError) return error
    throw error
  }
}

/**
 * Resolves with undefined if `decompressing` fails because `bytes` is an unreadable batch. The errors of a worker thread
 * lose their class, so the batch is then decompressed again.
 */
export function unlessUnreadable<T>(bytes: Uint8Array, decompressing: Promise<T>): Promise<T | undefined> {
  return decompressing.catch((error: unknown) => {
    if (isUnreadable(bytes)) return undefined
    throw error
  })
}

/** Decompresses the batch on this thread. */
export function isUnreadable(bytes: Uint8Array): boolean {
  if (codecById(batch.codecOf(bytes))?.name !== 'zstd') return false
  try {
    cursorOver(bytes, 0)
    return false
  } catch (error) {
    return error instanceof UnreadableBatchError
  }
}

export const NO_COORDINATOR_EPOCH = -1
/** Identifies a producer of a mirror's source cluster, in a snapshot and in the abort markers of a promotion. */
export const COPIED_COORDINATOR_EPOCH = -2

export interface Marker {
  readonly type: 'ABORT' | 'COMMIT'
  readonly coordinatorEpoch: number
}

/** Returns the transaction marker in the control batch at `at`, or undefined for another kind of control record. */
export function markerAt(bytes: Uint8Array, at: number): Marker | undefined {
  for (const { key, value } of recordsOf(bytes, at)) {
    if (key === null || key.length < 4 || value === null || value.length < 6) return undefined
    const type = readInt16(key, 2)
    if (type !== 0 && type !== 1) return undefined
    return { type: type === 1 ? 'COMMIT' : 'ABORT', coordinatorEpoch: readInt32(value, 2) }
  }
  return undefined
}

export function corruptBatch(at: number, problem: string, cause?: unknown): WeirError {
  return new WeirError(fault('CORRUPT_MESSAGE', `the batch at byte ${at} is corrupt: ${problem}`), cause)
}
