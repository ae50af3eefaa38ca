// At-most-once delivery: commits a batch of records, then delivers them. Records that will not be delivered after all
// are returned to their partition, so that the next commit moves the committed offset back to them.

import type { ConsumedRecord } from '../consumer/consumer-types.ts'
import type { FetchedPartition } from '../consumer/fetched-partition.ts'
import type { GroupOffsets } from './group-offsets.ts'
import type { Handed, RecordReader } from '../consumer/record-reader.ts'

/** Most records that are committed before they are delivered. */
const RECORDS_MAX = 500

export class PrecommittedRecords {
  readonly #reader: RecordReader
  readonly #offsets: GroupOffsets
  #records: Handed[] = []
  /** The commit of `#records`, while it is in flight. */
  #commit: Promise<void> | undefined

  constructor(reader: RecordReader, offsets: GroupOffsets) {
    this.#reader = reader
    this.#offsets = offsets
  }

  get isEmpty(): boolean {
    return this.#records.length === 0
  }

  /** The offset of the next record of this partition; undefined when there is none here. */
  nextOffset(partition: FetchedPartition | undefined): number | undefined {
    return this.#records.find((one) => one.partition === partition)?.record.offset
  }

  /** Refills from the reader when empty. Returns the commit that `take` must wait for, if there is one. */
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
        this.putBack(this.#reader.partitions)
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

  /** Drops the records of these partitions, and moves each partition back to the first of them. */
  putBack(partitions: readonly FetchedPartition[]): void {
    const selected = new Set(partitions)
    const unmoved = new Set(partitions)
    for (const { partition, record } of this.#records) {
      if (unmoved.delete(partition)) this.#reader.moveTo(partition, record.offset)
    }
    this.#records = this.#records.filter(({ partition }) => !selected.has(partition))
  }
}
