// Lets a flush wait for exactly the records that were sent before it. Records are counted per flush round, and each
// flush starts a new round.

export class FlushTracker {
  #current = 0
  /**
   * Counts the records that have not yet been acknowledged or failed. The key is the number of flushes that had started
   * when the record was sent. An entry is removed when its count reaches 0.
   */
  readonly #open = new Map<number, number>()
  readonly #waiting: { readonly upTo: number; readonly done: () => void }[] = []

  /**
   * The number of flushes started so far. Each new record is tagged with this number, which is called its flush round.
   */
  get current(): number {
    return this.#current
  }

  enter(round: number, count: number): void {
    this.#open.set(round, (this.#open.get(round) ?? 0) + count)
  }

  leave(round: number, count: number): void {
    const left = (this.#open.get(round) ?? 0) - count
    if (left > 0) this.#open.set(round, left)
    else {
      this.#open.delete(round)
      this.#wake()
    }
  }

  /** Starts a flush. Resolves when every record that was sent before this call has been acknowledged or has failed. */
  settled(): Promise<void> {
    const upTo = this.#current++
    return new Promise((resolve) => {
      this.#waiting.push({ upTo, done: resolve })
      this.#wake()
    })
  }

  #wake(): void {
    let oldest = Infinity
    for (const round of this.#open.keys()) oldest = Math.min(oldest, round)
    while (this.#waiting.length > 0 && this.#waiting[0]!.upTo < oldest) this.#waiting.shift()!.done()
  }
}
