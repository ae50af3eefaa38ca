// Tracks the transactions that hold back the last stable offset of a partition: those that have no marker yet, and
// those whose marker is not yet replicated.

export class OpenTransactions {
  /** The first offset of each open transaction, keyed by producer id and in offset order. */
  readonly #open = new Map<number, number>()
  /** Completed transactions whose markers are not yet known to be replicated, in marker order. */
  #ended: { readonly firstOffset: number; readonly markerOffset: number }[] = []
  #total: { openTransactions: number }

  /** `total` counts the open transactions of all partitions. */
  constructor(total = { openTransactions: 0 }) {
    this.#total = total
  }

  /** The first offset of the oldest open transaction, or Infinity if no transaction is open. */
  get firstOffset(): number {
    const [first = Infinity] = this.#open.values()
    return first
  }

  has(producerId: number): boolean {
    return this.#open.has(producerId)
  }

  /** Returns the first offset of the producer's open transaction, or undefined if it has none in this partition. */
  firstOffsetOf(producerId: number): number | undefined {
    return this.#open.get(producerId)
  }

  /** Opens a transaction unless the producer already has one. Must be called in offset order. */
  begin(producerId: number, firstOffset: number): void {
    if (this.#open.has(producerId)) return
    this.#open.set(producerId, firstOffset)
    this.#total.openTransactions++
  }

  /** Completes a transaction and returns its first offset, or undefined if it wrote no records to this partition. */
  end(producerId: number, markerOffset: number): number | undefined {
    const firstOffset = this.firstOffsetOf(producerId)
    if (firstOffset === undefined) return undefined
    this.#open.delete(producerId)
    this.#total.openTransactions--
    this.#ended.push({ firstOffset, markerOffset })
    return firstOffset
  }

  /** Returns the last stable offset for the given high watermark. */
  stableBefore(highWatermark: number): number {
    let replicated = 0
    while (replicated < this.#ended.length && this.#ended[replicated]!.markerOffset < highWatermark) replicated++
    if (replicated > 0) this.#ended.splice(0, replicated)
    let stable = Math.min(highWatermark, this.firstOffset)
    for (const { firstOffset } of this.#ended) stable = Math.min(stable, firstOffset)
    return stable
  }

  /** Stops counting toward the total. */
  release(): void {
    this.#total.openTransactions -= this.#open.size
    this.#total = { openTransactions: this.#open.size }
  }

  clear(): void {
    this.#total.openTransactions -= this.#open.size
    this.#open.clear()
    this.#ended = []
  }
}
