// The start offset of each leader epoch in a log. They show where the log of a follower diverges from its leader's
// (KIP-101, KIP-279).

import type { EpochStart } from '../../src/storage/checkpoint-format.ts'

export class LeaderEpochs {
  /** Epochs and start offsets both rise strictly. */
  #entries: EpochStart[]

  /** `entries` as `decodeEpochs` gives them. */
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
   * Records that batches from `startOffset` on have `epoch`. Returns true when the list changed. It does not when the
   * epoch is known to start there or earlier, or for an older epoch before the latest one (a replay). Where the list
   * contradicts the batch, the batch counts: epochs that start at or after it have no records.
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
   * Where `requestedEpoch`, or the largest known epoch below it, ends in this log. Undefined when nothing can be said:
   * -1, an epoch above the latest, an empty list.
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

  /** The epoch of the record at `offset`; -1 when it is before all known epochs. */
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

  /** Call it when the log has been truncated to `offset`. Returns true when the list changed. */
  truncateFromEnd(offset: number): boolean {
    return this.#dropFrom(offset)
  }

  /** Call it when the log starts at `offset`: so does the epoch of that offset. Returns true when the list changed. */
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
