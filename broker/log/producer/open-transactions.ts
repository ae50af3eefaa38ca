// The transactions of one partition that readers of committed records must wait for: those without a marker, and those
// whose marker may still be lost.

export class OpenTransactions {
  /** First offsets by producer id, in their order. */
  readonly #open = new Map<number, number>()
  /** In the order of their markers. */
  #ended: { readonly firstOffset: number; readonly markerOffset: number }[] = []

  /** Where the first open one begins; Infinity when none is open. */
  get firstOffset(): number {
    const [first = Infinity] = this.#open.values()
    return first
  }

  has(producerId: number): boolean {
    return this.#open.has(producerId)
  }

  /** Undefined when the producer has no open transaction here. */
  firstOffsetOf(producerId: number): number | undefined {
    return this.#open.get(producerId)
  }

  /** `firstOffset` is after that of every other one. */
  begin(producerId: number, firstOffset: number): void {
    if (!this.#open.has(producerId)) this.#open.set(producerId, firstOffset)
  }

  /** Returns the first offset of the transaction; undefined when it had no record here. */
  end(producerId: number, markerOffset: number): number | undefined {
    const firstOffset = this.firstOffsetOf(producerId)
    if (firstOffset === undefined) return undefined
    this.#open.delete(producerId)
    this.#ended.push({ firstOffset, markerOffset })
    return firstOffset
  }

  /** How far committed records may be read, when everything before `highWatermark` is replicated. */
  stableBefore(highWatermark: number): number {
    let replicated = 0
    while (replicated < this.#ended.length && this.#ended[replicated]!.markerOffset < highWatermark) replicated++
    if (replicated > 0) this.#ended.splice(0, replicated)
    let stable = Math.min(highWatermark, this.firstOffset)
    for (const { firstOffset } of this.#ended) stable = Math.min(stable, firstOffset)
    return stable
  }

  clear(): void {
    this.#open.clear()
    this.#ended = []
  }
}
