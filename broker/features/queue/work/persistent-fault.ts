// Decides when a repeating failure is worth a warning to the worker. A failover causes failures too, but only briefly.

import type { Clock } from '../../../../src/lib/ports.ts'

/** How long failures must continue before a warning, and between two warnings. */
const WARNING_MS = 5_000
/** A failure that follows the previous one by more than this time starts a new series. */
const SERIES_GAP_MS = 10_000

export class PersistentFault {
  readonly #clock: Clock
  #sinceMs = 0
  #lastMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Notes a failure, and returns true if it should be reported. */
  isDue(): boolean {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - this.#lastMs > SERIES_GAP_MS) this.#sinceMs = nowMs
    this.#lastMs = nowMs
    if (nowMs - this.#sinceMs < WARNING_MS) return false
    this.#sinceMs = nowMs
    return true
  }

  /** Notes a success. */
  clear(): void {
    this.#lastMs = -Infinity
  }
}
