// A record that has been validated and located in the fetched bytes, but not decoded.
//
// Applications never see this class. Its key, value and headers are getters, so it would behave differently from a
// plain object when it is spread, compared, cloned or logged.

import { readHeaders, type RecordWalker } from '../../lib/records/record.ts'
import type { ConsumedHeader, ConsumedRecord, ConsumerOptions } from './consumer-types.ts'
import type { FetchedPartition } from './fetched-partition.ts'
import { RecordWithAccessors } from './record-accessors.ts'

export class FetchedRecord implements ConsumedRecord {
  readonly source: FetchedPartition
  readonly offset: number
  readonly timestamp: number
  /** The uncompressed size of the record. */
  readonly sizeBytes: number
  readonly #bytes: Uint8Array
  readonly #keyStart: number
  readonly #keyEnd: number
  readonly #valueStart: number
  readonly #valueEnd: number
  readonly #headersStart: number
  readonly #headerCount: number
  #headers: readonly ConsumedHeader[] | undefined

  /** Captures the walker's current record. */
  constructor(source: FetchedPartition, walker: RecordWalker) {
    this.source = source
    this.offset = walker.offset
    this.timestamp = walker.timestamp
    this.sizeBytes = walker.sizeBytes
    this.#bytes = walker.bytes
    this.#keyStart = walker.keyStart
    this.#keyEnd = walker.keyEnd
    this.#valueStart = walker.valueStart
    this.#valueEnd = walker.valueEnd
    this.#headersStart = walker.headersStart
    this.#headerCount = walker.headerCount
  }

  get topic(): string {
    return this.source.topic
  }
  get partition(): number {
    return this.source.partition
  }
  get key(): Uint8Array | null {
    return this.#keyStart < 0 ? null : this.#bytes.subarray(this.#keyStart, this.#keyEnd)
  }
  get value(): Uint8Array | null {
    return this.#valueStart < 0 ? null : this.#bytes.subarray(this.#valueStart, this.#valueEnd)
  }
  get headers(): readonly ConsumedHeader[] {
    return (this.#headers ??= readHeaders(this.#bytes, this.#headersStart, this.#headerCount))
  }
}

/** Decodes every field into the object that applications receive. */
export type DecodeRecord = (record: FetchedRecord) => ConsumedRecord

export function recordDecoder({ accessors }: Pick<ConsumerOptions, 'accessors'>): DecodeRecord {
  return accessors ? (record) => new RecordWithAccessors(record) : toPlainRecord
}

function toPlainRecord(record: FetchedRecord): ConsumedRecord {
  const { topic, partition, offset, timestamp, key, value, headers } = record
  return { topic, partition, offset, timestamp, key, value, headers }
}
