// Counts observations in buckets. The histogram of prom-client is too slow to update for every request.

export class Histogram {
  readonly #bounds: readonly number[]
  /** The number of values in each bucket, followed by the number above the last bound. */
  readonly counts: number[]
  sum = 0

  /** `bounds` are the inclusive upper bounds of the buckets, in ascending order. */
  constructor(bounds: readonly number[]) {
    this.#bounds = bounds
    this.counts = new Array<number>(bounds.length + 1).fill(0)
  }

  observe(value: number): void {
    let bucket = 0
    while (bucket < this.#bounds.length && value > this.#bounds[bucket]!) bucket++
    this.counts[bucket]!++
    this.sum += value
  }
}
