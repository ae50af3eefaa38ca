// Limits the rate at which one broker copies for one mirror. The size of a response is not known in advance, so a fetch
// loop is charged afterwards and then waits until all charges up to its own are paid. The loops therefore take turns.

import type { Clock } from '../../../../src/lib/ports.ts'

/** Limits the size of a fetch, and the burst after an idle period. */
const BURST_MS = 250

export class CopyThrottle {
  readonly #clock: Clock
  #bytesPerMs = Infinity
  #chargedBytes = 0
  #paidBytes = 0
  #paidMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  get fetchBytesMax(): number {
    return Math.ceil(this.#bytesPerMs * BURST_MS)
  }

  /** Infinity removes the limit. A new rate also applies to unpaid charges. */
  setRate(bytesPerSecond: number): void {
    this.#pay()
    this.#bytesPerMs = bytesPerSecond / 1000
  }

  /** Returns a ticket for `delayMs`. */
  charge(bytes: number): number {
    this.#pay()
    return (this.#chargedBytes += bytes)
  }

  delayMs(ticket: number): number {
    this.#pay()
    return Math.ceil(Math.max(ticket - this.#paidBytes, 0) / this.#bytesPerMs)
  }

  #pay(): void {
    const nowMs = this.#clock.monotonicMs()
    this.#paidBytes =
      this.#bytesPerMs === Infinity
        ? this.#chargedBytes
        : Math.min(this.#paidBytes + (nowMs - this.#paidMs) * this.#bytesPerMs, this.#chargedBytes + this.fetchBytesMax)
    this.#paidMs = nowMs
  }
}
