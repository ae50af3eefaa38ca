// Follows a time that another node reports in its messages.

/** A message that waits in a queue, or for a paused process, reports an earlier time than the true one. */
const BACKWARD_STEP_DELAY_MS = 3_000

/** Follows a step forward at once, and a step backward when the later reports confirm it. */
export class RemoteTime {
  /** The reported time minus this node's monotonic time. */
  #offsetMs = -Infinity
  /** The reports that have all been earlier than `#offsetMs`: when they began, and their highest offset. */
  #earlier: { readonly sinceMs: number; offsetMs: number } | undefined

  report(timeMs: number, monotonicMs: number): void {
    const offsetMs = timeMs - monotonicMs
    const earlier = (this.#earlier ??= { sinceMs: monotonicMs, offsetMs })
    earlier.offsetMs = Math.max(earlier.offsetMs, offsetMs)
    if (offsetMs < this.#offsetMs && monotonicMs - earlier.sinceMs < BACKWARD_STEP_DELAY_MS) return
    this.#offsetMs = earlier.offsetMs
    this.#earlier = undefined
  }

  /** Requires an earlier report. */
  at(monotonicMs: number): number {
    return monotonicMs + this.#offsetMs
  }
}
