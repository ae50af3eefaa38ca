// Keeps the term and size of each stored log entry in memory, to validate writes and to track the size of the log.

import { assert } from '../../src/lib/base/assert.ts'

export class RaftLogSummary {
  #firstIndex: number
  readonly #terms: number[] = []
  readonly #sizes: number[] = []
  #bytes = 0

  /** Creates the summary of an empty log whose next entry has index `firstIndex`. */
  constructor(firstIndex: number) {
    this.#firstIndex = firstIndex
  }

  get firstIndex(): number {
    return this.#firstIndex
  }
  /** The index of the last entry, or `firstIndex` − 1 if the log is empty. */
  get lastIndex(): number {
    return this.#firstIndex + this.#terms.length - 1
  }
  /** The total size of the data of all entries, in bytes. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the term of the entry at `index`, or undefined outside [firstIndex, lastIndex]. */
  termAt(index: number): number | undefined {
    return this.#terms[index - this.#firstIndex]
  }

  append(entry: { readonly index: number; readonly term: number; readonly data: Uint8Array }): void {
    assert(
      entry.index === this.lastIndex + 1,
      () => `entry ${entry.index} must directly follow entry ${this.lastIndex}`
    )
    this.#terms.push(entry.term)
    this.#sizes.push(entry.data.length)
    this.#bytes += entry.data.length
  }

  /** Drops the entry at `index` and all later entries. */
  truncateFrom(index: number): void {
    const keep = Math.max(index - this.#firstIndex, 0)
    for (const size of this.#sizes.splice(keep)) this.#bytes -= size
    this.#terms.splice(keep)
  }

  /** Drops the entries before `index`, which becomes the first index. */
  dropBefore(index: number): void {
    if (index <= this.#firstIndex) return
    for (const size of this.#sizes.splice(0, index - this.#firstIndex)) this.#bytes -= size
    this.#terms.splice(0, index - this.#firstIndex)
    this.#firstIndex = index
  }

  /** Drops all entries. The next entry to be appended has index `firstIndex`. */
  restartAt(firstIndex: number): void {
    this.truncateFrom(this.#firstIndex)
    this.#firstIndex = firstIndex
  }
}
