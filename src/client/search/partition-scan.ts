// Tracks the progress of a search in one partition, and chooses what to fetch next.
//
// A log can only be fetched forward. A backward scan therefore fetches a window that ends where the previous one began.
// If the response does not reach the end of the window, the scan discards it and tries a smaller window.

import { baseOffset, batchBytes, lastOffset } from '../../lib/records/batch.ts'
import { batchesIn } from '../../lib/records/record.ts'
import type { OffsetRange } from './search-cursor.ts'

/** The first fetch is small, because a page usually needs only a few records of each partition. */
const FIRST_FETCH_BYTES = 16 * 1024
/** Smaller fetches cost more CPU time, and larger ones would delay the leader's other requests for longer. */
const FETCH_BYTES_MAX = 1024 * 1024
const FIRST_WINDOW_OFFSETS = 8
const GROWTH = 4
/** The share of a fetch that a window should fill. The rest allows for variation in the size of records. */
const WINDOW_FILL = 0.8

export class PartitionScan {
  readonly partition: number
  /** The range that has not been scanned yet. */
  start: number
  end: number
  /** No record in the unscanned range has a lower rank than this. See `ResultPage`. */
  rank = -Infinity
  fetchBytes = FIRST_FETCH_BYTES
  hasFetched = false
  hasAdvanced = false
  readonly #isBackward: boolean
  #windowOffsets = FIRST_WINDOW_OFFSETS
  /** The offset of the first match, in scan order, that is not in the result. */
  #omitted: number | undefined

  constructor({ end, partition, start }: OffsetRange, isBackward: boolean) {
    this.partition = partition
    this.start = start
    this.end = end
    this.#isBackward = isBackward
  }

  get isFinished(): boolean {
    return this.start >= this.end || this.#omitted !== undefined
  }

  get fetchOffset(): number {
    return this.#isBackward ? Math.max(this.start, this.end - this.#windowOffsets) : this.start
  }

  /** The range in which a later search must continue. It may be empty. */
  get remaining(): OffsetRange {
    const { end, partition, start } = this
    if (this.#omitted === undefined) return { partition, start: Math.min(start, end), end }
    return this.#isBackward ? { partition, start, end: this.#omitted + 1 } : { partition, start: this.#omitted, end }
  }

  /** Notes that the result has no room for the match at `offset`, which finishes the scan. */
  omit(offset: number): void {
    this.#omitted = (this.#isBackward ? Math.max : Math.min)(offset, this.#omitted ?? offset)
  }

  /**
   * Returns the positions of the batches to scan, in scan order, from a response that covers the offsets from
   * `fetchOffset` to `nextOffset`. Returns undefined if the response is of no use.
   */
  batchesToScan(bytes: Uint8Array, nextOffset: number): readonly number[] | undefined {
    const offset = this.fetchOffset
    const batches = [...batchesIn(bytes)].filter((at) => baseOffset(bytes, at) < this.end)
    const usedBytes = batches.reduce((sum, at) => sum + batchBytes(bytes, at), 0)
    this.fetchBytes = Math.min(GROWTH * this.fetchBytes, FETCH_BYTES_MAX)
    if (!this.#isBackward) return batches
    const first = batches.length === 0 ? offset : Math.min(offset, baseOffset(bytes, batches[0]))
    const covered = Math.min(nextOffset, this.end) - first
    const fitting = Math.floor(covered * Math.min((WINDOW_FILL * this.fetchBytes) / usedBytes, GROWTH))
    const isComplete = nextOffset >= this.end
    this.#windowOffsets = Math.max(1, isComplete ? fitting : Math.min(fitting, this.end - nextOffset))
    return isComplete ? batches.toReversed() : undefined
  }

  /** Removes the batch at `at`, and everything before it in scan order, from the unscanned range. */
  passBatch(bytes: Uint8Array, at: number): void {
    this.pass(baseOffset(bytes, at), lastOffset(bytes, at) + 1)
  }

  /** Like `passBatch`, for the offsets from `start` up to `end`. */
  pass(start: number, end: number): void {
    this.hasAdvanced = true
    if (this.#isBackward) this.end = Math.min(this.end, start)
    else this.start = Math.max(this.start, end)
  }
}
