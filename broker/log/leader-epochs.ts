// Tracks the start offset of each leader epoch in a log. The epochs are used to find the offset at which a follower's
// log diverges from the leader's (KIP-101, KIP-279).

import type { EpochStart } from '../../src/lib/storage/checkpoint-format.ts'

export class LeaderEpochs {
  /** Both epochs and start offsets are strictly increasing. */
  #entries: EpochStart[]

  /** `entries` must be strictly increasing, as returned by `decodeEpochs`. */
  constructor(entries: readonly EpochStart[] = []) {
    this.#entries = [...entries]
  }

  get entries(): readonly EpochStart[] {
    return this.#entries
  }
  get latest(): EpochStart | undefined {
    return this.#entries.at(-1)
  }

  /**
   * Assigns `epoch` to the batches from `startOffset` onward, and returns true if the list changed. The call has no
   * effect if the epoch is already known to start at or before that offset. It also has no effect if both the epoch and
   * the offset are lower than those of the latest entry, which happens during a replay. Otherwise, any entries that
   * conflict with the new one are dropped.
   */
  assign(epoch: number, startOffset: number): boolean {
    if (epoch < 0) return false
    const { latest } = this
    if (latest !== undefined && epoch === latest.epoch && startOffset >= latest.startOffset) return false
    if (latest !== undefined && epoch < latest.epoch) {
      if (startOffset < latest.startOffset) return false
      while (this.latest !== undefined && this.latest.epoch > epoch) this.#entries.pop()
      if (this.latest?.epoch === epoch) return true
    }
    this.#dropFrom(startOffset)
    this.#entries.push({ epoch, startOffset })
    return true
  }

  #dropFrom(offset: number): boolean {
    const before = this.#entries.length
    while (this.latest !== undefined && this.latest.startOffset >= offset) this.#entries.pop()
    return this.#entries.length !== before
  }

  /**
   * Returns the end offset of `requestedEpoch`. If that epoch is not in the list, the largest epoch below it is used
   * instead. Returns undefined if the list is empty, or if `requestedEpoch` is -1 or greater than the latest epoch.
   */
  endOffsetFor(
    requestedEpoch: number,
    logEndOffset: number
  ): { readonly epoch: number; readonly endOffset: number } | undefined {
    const { latest } = this
    if (latest === undefined || requestedEpoch < 0 || requestedEpoch > latest.epoch) return undefined
    if (requestedEpoch === latest.epoch) return { epoch: requestedEpoch, endOffset: logEndOffset }
    const higher = this.#entries.findIndex(({ epoch }) => epoch > requestedEpoch)
    const floor = this.#entries[higher - 1]
    return { epoch: floor?.epoch ?? requestedEpoch, endOffset: this.#entries[higher]!.startOffset }
  }

  /** Returns the leader epoch of the record at `offset`, or -1 if the offset precedes all known epochs. */
  epochAt(offset: number): number {
    let low = 0
    let high = this.#entries.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#entries[middle]!.startOffset <= offset) low = middle + 1
      else high = middle
    }
    return low === 0 ? -1 : this.#entries[low - 1]!.epoch
  }

  /** Returns the epochs that start before `offset`. */
  before(offset: number): readonly EpochStart[] {
    return this.#entries.filter(({ startOffset }) => startOffset < offset)
  }

  /** Adds `earlier`, the epochs of the records before the known ones. The two lists may overlap. */
  prepend(earlier: readonly EpochStart[]): void {
    const later = this.#entries
    this.#entries = []
    for (const { epoch, startOffset } of [...earlier, ...later]) this.assign(epoch, startOffset)
  }

  /** Removes the epochs that start at or after `offset`. Returns true if the list changed. */
  truncateFromEnd(offset: number): boolean {
    return this.#dropFrom(offset)
  }

  /**
   * Removes the epochs that end before `offset`, the new log start offset. The epoch that contains `offset` then starts
   * at `offset`. Returns true if the list changed.
   */
  truncateFromStart(offset: number): boolean {
    const holder = this.#entries.findLastIndex(({ startOffset }) => startOffset <= offset)
    const found = this.#entries[holder]
    if (found === undefined || (holder === 0 && found.startOffset === offset)) return false
    this.#entries.splice(0, holder + 1, { epoch: found.epoch, startOffset: offset })
    return true
  }

  clear(): void {
    this.#entries = []
  }
}
