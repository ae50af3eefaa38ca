// The longest time in which something that goes on in every partition stood still.

export class Silences {
  readonly #lastMs = new Map<number, number>()
  /** Partition to its last sign and its longest silence since `watch`. */
  #watched = new Map<number, { lastMs: number; longestMs: number }>()

  heard(partition: number, nowMs: number): void {
    this.#lastMs.set(partition, nowMs)
    const watched = this.#watched.get(partition)
    if (watched === undefined) return
    watched.longestMs = Math.max(watched.longestMs, nowMs - watched.lastMs)
    watched.lastMs = nowMs
  }

  /** Begins to measure each of `partitions`. */
  watch(partitions: readonly number[], nowMs: number): void {
    this.#watched = new Map(
      partitions.map((partition) => [partition, { lastMs: this.#lastMs.get(partition) ?? nowMs, longestMs: 0 }])
    )
  }

  /** -Infinity before the first sign. */
  lastMs(partition: number): number {
    return this.#lastMs.get(partition) ?? -Infinity
  }

  /** The longest silence of any watched partition, ms, including one that has not ended yet. */
  longestMs(nowMs: number): number {
    let longest = 0
    for (const { lastMs, longestMs } of this.#watched.values()) longest = Math.max(longest, longestMs, nowMs - lastMs)
    return longest
  }
}
