// Collects durations and computes their percentiles.

import { percentile } from '../../lib/base/percentile.ts'

const INITIAL_CAPACITY = 1024

export interface Percentiles {
  readonly count: number
  readonly p50: number
  readonly p99: number
  readonly p999: number
  readonly max: number
}

export class Latencies {
  #values = new Float64Array(INITIAL_CAPACITY)
  #count = 0

  get count(): number {
    return this.#count
  }

  /** Adds one latency sample, in milliseconds. */
  add(ms: number): void {
    if (this.#count === this.#values.length) {
      const larger = new Float64Array(this.#count * 2)
      larger.set(this.#values)
      this.#values = larger
    }
    this.#values[this.#count++] = ms
  }

  /** Returns the percentiles in milliseconds, rounded to two decimals. All are 0 if there are no samples. */
  percentiles(): Percentiles {
    const sorted = this.#values.slice(0, this.#count).sort()
    const at = (quantile: number) => rounded(percentile(sorted, quantile))
    return { count: this.#count, p50: at(0.5), p99: at(0.99), p999: at(0.999), max: at(1) }
  }
}

/** Rounds to two decimals. */
export function rounded(value: number): number {
  return Math.round(value * 100) / 100
}
