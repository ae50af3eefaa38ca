// Counts records and bytes, and computes throughput both with and without the warm-up (the first quarter of the run).

import type { Clock } from '../../lib/ports.ts'
import { rounded } from './latencies.ts'

const MB = 1_000_000
const WARM_UP = 0.25

export interface Rates {
  readonly records: number
  /** The total size of the record values. */
  readonly bytes: number
  readonly ms: number
  /** The throughput over the whole run, including the warm-up. */
  readonly wholeRecordsPerSecond: number
  /** The throughput, excluding the warm-up period. During warm-up, code is JIT-compiled and buffers fill up. */
  readonly recordsPerSecond: number
  readonly mbPerSecond: number
}

export class Meter {
  readonly #clock: Clock
  readonly #expected: { readonly records: number; readonly durationMs: number }
  readonly #startMs: number
  #records = 0
  #bytes = 0
  #lastMs: number
  #warm: { readonly records: number; readonly bytes: number; readonly atMs: number } | undefined

  constructor(clock: Clock, expected: { readonly records: number; readonly durationMs: number }) {
    this.#clock = clock
    this.#expected = expected
    this.#startMs = clock.monotonicMs()
    this.#lastMs = this.#startMs
  }

  get records(): number {
    return this.#records
  }
  get elapsedMs(): number {
    return this.#clock.monotonicMs() - this.#startMs
  }

  count(records: number, bytes: number): void {
    this.#records += records
    this.#bytes += bytes
  }

  /** Samples the clock and detects the end of the warm-up. Call this regularly, at least 20 times per run. */
  tick(): void {
    this.#lastMs = this.#clock.monotonicMs()
    if (this.#warm !== undefined) return
    const { records, durationMs } = this.#expected
    if (this.#records < records * WARM_UP && this.#lastMs - this.#startMs < durationMs * WARM_UP) return
    this.#warm = { records: this.#records, bytes: this.#bytes, atMs: this.#lastMs }
  }

  /** Returns the throughput up to the last `tick`. */
  rates(): Rates {
    const ms = this.#lastMs - this.#startMs
    const from =
      this.#warm !== undefined && this.#warm.atMs < this.#lastMs
        ? this.#warm
        : { records: 0, bytes: 0, atMs: this.#startMs }
    const seconds = (this.#lastMs - from.atMs) / 1000
    const perSecond = (amount: number, over: number) => (over > 0 ? amount / over : 0)
    return {
      records: this.#records,
      bytes: this.#bytes,
      ms: Math.round(ms),
      wholeRecordsPerSecond: Math.round(perSecond(this.#records, ms / 1000)),
      recordsPerSecond: Math.round(perSecond(this.#records - from.records, seconds)),
      mbPerSecond: rounded(perSecond(this.#bytes - from.bytes, seconds) / MB)
    }
  }
}
