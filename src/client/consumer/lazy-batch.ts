// The batch that `Consumer.batches` yields. It decodes a field of a record only when the application requests it.

import { weirError } from '../../lib/base/error-code.ts'
import type { ConsumedBatch, ConsumedHeader, ConsumedRecord } from './consumer-types.ts'
import type { DecodeRecord, FetchedRecord } from './fetched-record.ts'

export class LazyBatch implements ConsumedBatch {
  readonly topic: string
  readonly partition: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly length: number
  readonly #records: readonly FetchedRecord[]
  readonly #decode: DecodeRecord

  /** `records` must be one or more consecutive records of one partition. */
  constructor(records: readonly FetchedRecord[], decode: DecodeRecord) {
    const first = records[0]!
    this.topic = first.topic
    this.partition = first.partition
    this.firstOffset = first.offset
    this.lastOffset = records.at(-1)!.offset
    this.length = records.length
    this.#records = records
    this.#decode = decode
  }

  offset(index: number): number {
    return this.#at(index).offset
  }

  timestamp(index: number): number {
    return this.#at(index).timestamp
  }

  key(index: number): Uint8Array | null {
    return this.#at(index).key
  }

  value(index: number): Uint8Array | null {
    return this.#at(index).value
  }

  headers(index: number): readonly ConsumedHeader[] {
    return this.#at(index).headers
  }

  record(index: number): ConsumedRecord {
    return this.#decode(this.#at(index))
  }

  *[Symbol.iterator](): Iterator<ConsumedRecord> {
    for (const record of this.#records) yield this.#decode(record)
  }

  #at(index: number): FetchedRecord {
    const record = typeof index === 'number' ? this.#records[index] : undefined
    if (record !== undefined) return record
    throw weirError(
      'INVALID_REQUEST',
      `invalid record index ${String(index)}: expected an integer from 0 to ${this.length - 1}`,
      "pass the record's index in the batch, not its offset"
    )
  }
}
