// Builds record batches, either from a list or one record at a time, and control batches with transaction markers.

import { assert } from '../base/assert.ts'
import { writeInt16, writeInt32 } from '../base/int64.ts'
import { BATCH_HEADER_BYTES, CONTROL_BIT, TRANSACTIONAL_BIT, writeBatchHeader } from './batch.ts'
import type { CompressionCodec } from './compression.ts'
import {
  RecordWriter,
  recordSizeUpperBound,
  type NewRecord,
  type RecordParts,
  type RecordRanges
} from './record-writer.ts'

export { recordSizeUpperBound, type NewRecord, type RecordParts }

export interface BatchOptions {
  /** The compression codec. Defaults to no compression. */
  readonly codec?: CompressionCodec | undefined
  /** The producer id, epoch and base sequence default to -1, which means that the producer is not idempotent. */
  readonly producerId?: number
  readonly producerEpoch?: number
  readonly baseSequence?: number
  readonly transactional?: boolean
  /** Defaults to 0, as sent by producers. The leader assigns the real offsets. */
  readonly baseOffset?: number
  /** Defaults to -1. The leader assigns the real epoch. */
  readonly leaderEpoch?: number
}

const INITIAL_BYTES = 1024

/** Builds one batch from `records`, which must not be empty. The caller owns the returned bytes. */
export function buildBatch(records: readonly NewRecord[], options: BatchOptions = {}): Uint8Array {
  let bound = BATCH_HEADER_BYTES
  for (const { key, value, headers } of records) bound += recordSizeUpperBound(key, value, headers)
  const builder = new BatchBuilder(bound)
  for (const record of records) builder.append(record)
  return builder.build(options)
}

/** Builds a batch one record at a time. `append` copies the key, value and headers. */
export class BatchBuilder {
  readonly #writer: RecordWriter
  #count = 0
  #baseTimestamp = -1
  #maxTimestamp = -1

  /** `initialBytes` is the initial size of the buffer, which grows as needed. */
  constructor(initialBytes = INITIAL_BYTES) {
    this.#writer = new RecordWriter(initialBytes)
  }

  get count(): number {
    return this.#count
  }

  /** The current size of the batch before compression. */
  get sizeBytes(): number {
    return this.#writer.length
  }

  /** Appends a record. Throws RangeError, and appends nothing, if the timestamp is not an integer from -1 to 2^53−1. */
  append(record: NewRecord): void {
    const { timestamp } = record
    const base = this.#baseFor(timestamp)
    this.#writer.append(record, timestamp - base, this.#count)
    this.#added(base, timestamp)
  }

  /** Like `append`, but takes the key and value as ranges of one buffer. */
  appendParts(parts: RecordParts, headers: NewRecord['headers'], timestamp: number): void {
    const base = this.#baseFor(timestamp)
    this.#writer.appendParts(parts, headers, timestamp - base, this.#count)
    this.#added(base, timestamp)
  }

  /** Like `appendParts`, but also takes the headers as ranges. */
  appendRanges(record: RecordRanges, timestamp: number): void {
    const base = this.#baseFor(timestamp)
    this.#writer.appendRanges(record, timestamp - base, this.#count)
    this.#added(base, timestamp)
  }

  #baseFor(timestamp: number): number {
    if (!Number.isSafeInteger(timestamp) || timestamp < -1)
      throw new RangeError(`invalid record timestamp ${timestamp}: expected an integer from -1 to 2^53−1`)
    return this.#count === 0 ? timestamp : this.#baseTimestamp
  }

  #added(base: number, timestamp: number): void {
    this.#baseTimestamp = base
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#count++
  }

  /** Returns the batch, which must have at least one record. Do not use the builder afterwards. */
  build(options: BatchOptions = {}): Uint8Array {
    assert(this.#count > 0, 'a batch must have at least one record')
    const { codec } = options
    const plain = this.#writer.finish()
    const bytes = codec === undefined ? plain : compressRecords(plain, codec)
    writeBatchHeader(bytes, 0, {
      baseOffset: options.baseOffset ?? 0,
      batchBytes: bytes.length,
      leaderEpoch: options.leaderEpoch ?? -1,
      attributes: (codec?.id ?? 0) | (options.transactional === true ? TRANSACTIONAL_BIT : 0),
      lastOffsetDelta: this.#count - 1,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
      producerId: options.producerId ?? -1,
      producerEpoch: options.producerEpoch ?? -1,
      baseSequence: options.baseSequence ?? -1,
      recordCount: this.#count
    })
    return bytes
  }
}

/** Compresses the records in `plain`. Both `plain` and the result start with space for the batch header. */
export function compressRecords(plain: Uint8Array, codec: CompressionCodec, level?: number): Uint8Array {
  if (codec.id === 0) return plain
  const records = codec.compress(plain.subarray(BATCH_HEADER_BYTES), level)
  const bytes = new Uint8Array(BATCH_HEADER_BYTES + records.length)
  bytes.set(records, BATCH_HEADER_BYTES)
  return bytes
}

export type MarkerType = 'ABORT' | 'COMMIT'

export interface MarkerOptions {
  readonly type: MarkerType
  readonly producerId: number
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  /** The marker's timestamp, in milliseconds since the Unix epoch. */
  readonly timestamp: number
  /** Defaults to 0. */
  readonly baseOffset?: number
  /** Defaults to -1. */
  readonly leaderEpoch?: number
}

/** Builds a control batch with a single commit or abort marker. Consumers do not deliver control records. */
export function buildControlBatch(options: MarkerOptions): Uint8Array {
  const key = new Uint8Array(4)
  writeInt16(key, options.type === 'COMMIT' ? 1 : 0, 2)
  const value = new Uint8Array(6)
  writeInt32(value, options.coordinatorEpoch, 2)
  const writer = new RecordWriter(0)
  writer.append({ key, value, headers: [], timestamp: options.timestamp }, 0, 0)
  const bytes = writer.finish()
  writeBatchHeader(bytes, 0, {
    baseOffset: options.baseOffset ?? 0,
    batchBytes: bytes.length,
    leaderEpoch: options.leaderEpoch ?? -1,
    attributes: TRANSACTIONAL_BIT | CONTROL_BIT,
    lastOffsetDelta: 0,
    baseTimestamp: options.timestamp,
    maxTimestamp: options.timestamp,
    producerId: options.producerId,
    producerEpoch: options.producerEpoch,
    baseSequence: -1,
    recordCount: 1
  })
  return bytes
}
