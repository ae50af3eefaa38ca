// Tracks the longest gap between events, such as acknowledgments or commits, in each partition.

export class GapTracker {
  readonly #lastMs = new Map<number, number>()
  /** For each watched partition, the time of its last event and its longest gap since `watch` was called. */
  #watched = new Map<number, { lastMs: number; longestMs: number }>()

  record(partition: number, nowMs: number): void {
    this.#lastMs.set(partition, nowMs)
    const watched = this.#watched.get(partition)
    if (watched === undefined) return
    watched.longestMs = Math.max(watched.longestMs, nowMs - watched.lastMs)
    watched.lastMs = nowMs
  }

  /** Starts measuring gaps in `partitions`, discarding earlier measurements. */
  watch(partitions: readonly number[], nowMs: number): void {
    this.#watched = new Map(
      partitions.map((partition) => [partition, { lastMs: this.#lastMs.get(partition) ?? nowMs, longestMs: 0 }])
    )
  }

  /** Returns the time of the partition's last event, or -Infinity if there has been none. */
  lastMs(partition: number): number {
    return this.#lastMs.get(partition) ?? -Infinity
  }

  /** Returns the longest gap in any watched partition, including a gap that is still in progress. */
  longestMs(nowMs: number): number {
    let longest = 0
    for (const { lastMs, longestMs } of this.#watched.values()) longest = Math.max(longest, longestMs, nowMs - lastMs)
    return longest
  }
}
