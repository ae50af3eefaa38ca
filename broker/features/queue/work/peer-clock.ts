// Translates a deadline to the monotonic clock of a peer. The result is never late, however long messages take.

import type { Clock } from '../../../../src/lib/ports.ts'

/** The peer's clock runs at least this fast, relative to the local one. */
const RATE_MIN = 0.99

export class PeerClock {
  readonly #clock: Clock
  #offsetMs = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Notes the time at which the peer sent the message that has just arrived. */
  observe(peerMs: number | undefined): void {
    if (peerMs !== undefined) this.#offsetMs = Math.max(this.#offsetMs, peerMs - this.#clock.monotonicMs() * RATE_MIN)
  }

  /** Returns 0 if the peer has never sent its time. */
  translate(localMs: number): number {
    return Math.max(Math.floor(localMs * RATE_MIN + this.#offsetMs), 0)
  }
}
