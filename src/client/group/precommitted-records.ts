// Implements at-most-once delivery. Offsets are committed first, and the records are delivered afterward. If some
// records are not delivered, their partition is rewound. The next commit then moves the committed offset back to the
// first undelivered record.

import type { TakeLimits } from '../consumer/consumer-settings.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { FetchedRecord } from '../consumer/fetched-record.ts'
import type { GroupOffsets } from './group-offsets.ts'
import type { RecordReader } from '../consumer/record-reader.ts'

/** Limits the records whose offsets are committed ahead of delivery. */
const LIMITS: TakeLimits = { maxRecords: 500, isSinglePartition: false }

export class PrecommittedRecords {
  readonly #reader: RecordReader
  readonly #offsets: GroupOffsets
  #records: FetchedRecord[] = []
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
    return this.#records.find(({ source }) => source === partition)?.offset
  }

  /**
   * If the buffer is empty, refills it from the reader. If a commit is in progress, returns its promise, which the
   * caller must await before calling `take`.
   */
  prepare(): Promise<void> | undefined {
    if (this.#commit !== undefined || !this.isEmpty) return this.#commit
    this.#records = this.#reader.take(LIMITS)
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

  take({ isSinglePartition, maxRecords }: TakeLimits): FetchedRecord[] {
    const records = this.#records
    const end = isSinglePartition ? records.findIndex(({ source }) => source !== records[0]!.source) : -1
    return records.splice(0, end < 0 ? maxRecords : Math.min(end, maxRecords))
  }

  /** Discards the buffered records of these partitions, and rewinds each partition to its first discarded record. */
  rewind(partitions: readonly FetchedPartition[]): void {
    const selected = new Set(partitions)
    const unmoved = new Set(partitions)
    for (const { offset, source } of this.#records) {
      if (unmoved.delete(source)) this.#reader.moveTo(source, offset)
    }
    this.#records = this.#records.filter(({ source }) => !selected.has(source))
  }
}
