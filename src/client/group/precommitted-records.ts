// Implements at-most-once delivery. Offsets are committed first, and the records are delivered afterward. If some
// records are not delivered, their partition is rewound. The next commit then moves the committed offset back to the
// first undelivered record.

import type { ConsumedRecord } from '../consumer/consumer-types.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { GroupOffsets } from './group-offsets.ts'
import type { DeliveredRecord, RecordReader } from '../consumer/record-reader.ts'

/** The maximum number of records whose offsets are committed ahead of delivery. */
const RECORDS_MAX = 500

export class PrecommittedRecords {
  readonly #reader: RecordReader
  readonly #offsets: GroupOffsets
  #records: DeliveredRecord[] = []
  /** The commit of `#records`, while it is in flight. */
  #commit: Promise<void> | undefined

  constructor(reader: RecordReader, offsets: GroupOffsets) {
    this.#reader = reader
    this.#offsets = offsets
  }

  get isEmpty(): boolean {
    return this.#records.length === 0
  }

  /** Returns the offset of the partition's next buffered record, or undefined if there is none. */
  nextOffset(partition: FetchedPartition | undefined): number | undefined {
    return this.#records.find((buffered) => buffered.partition === partition)?.record.offset
  }

  /**
   * If the buffer is empty, refills it from the reader. If a commit is in progress, returns its promise, which the
   * caller must await before calling `take`.
   */
  prepare(): Promise<void> | undefined {
    if (this.#commit !== undefined || !this.isEmpty) return this.#commit
    const hasSpace = this.#reader.limitDecodedBytes()
    while (this.#records.length < RECORDS_MAX && hasSpace()) {
      const next = this.#reader.next()
      if (next === undefined) break
      this.#records.push(next)
    }
    if (this.isEmpty) return undefined
    this.#commit = this.#offsets
      .commit()
      .catch((error: unknown) => {
        this.rewind(this.#reader.partitions)
        throw error
      })
      .finally(() => {
        this.#commit = undefined
      })
    return this.#commit
  }

  take(max: number): ConsumedRecord[] {
    return this.#records.splice(0, max).map(({ record }) => record)
  }

  /** Discards the buffered records of these partitions, and rewinds each partition to its first discarded record. */
  rewind(partitions: readonly FetchedPartition[]): void {
    const selected = new Set(partitions)
    const unmoved = new Set(partitions)
    for (const { partition, record } of this.#records) {
      if (unmoved.delete(partition)) this.#reader.moveTo(partition, record.offset)
    }
    this.#records = this.#records.filter(({ partition }) => !selected.has(partition))
  }
}
