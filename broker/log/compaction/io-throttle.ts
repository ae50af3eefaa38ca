// Slows background work on files down to a number of bytes in a second.

import { sleep } from '../../../src/base/async.ts'
import type { Clock, Timers } from '../../../src/ports.ts'

/** How long an abort may take to be noticed, ms. */
const SLEEP_MAX_MS = 100

export class IoPace {
  readonly #ports: { readonly clock: Clock; readonly timers: Timers }
  readonly #bytesPerSecond: number
  readonly #signal: AbortSignal
  readonly #startMs: number
  #bytes = 0

  constructor(ports: { readonly clock: Clock; readonly timers: Timers }, bytesPerSecond: number, signal: AbortSignal) {
    this.#ports = ports
    this.#bytesPerSecond = bytesPerSecond
    this.#signal = signal
    this.#startMs = ports.clock.monotonicMs()
  }

  /** Call it after each piece of work. Resolves when the next may begin; rejects when the signal is aborted. */
  async spend(bytes: number): Promise<void> {
    this.#bytes += bytes
    const nextMs = this.#startMs + (this.#bytes / this.#bytesPerSecond) * 1000
    for (;;) {
      this.#signal.throwIfAborted()
      const waitMs = nextMs - this.#ports.clock.monotonicMs()
      if (waitMs <= 0) return
      await sleep(this.#ports.timers, Math.min(waitMs, SLEEP_MAX_MS))
    }
  }
}
