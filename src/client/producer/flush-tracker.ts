// Lets a flush wait for exactly the records that were sent before it: records are counted by flush round, and each
// flush begins a new round.

export class FlushTracker {
  #current = 0
  /** Flush round -> records without a result yet. A round without any is absent. */
  readonly #open = new Map<number, number>()
  readonly #waiting: { readonly upTo: number; readonly done: () => void }[] = []

  /** The round of records that are sent now. */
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

  /** Begins a new round; resolves when every record of earlier rounds has left. */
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
