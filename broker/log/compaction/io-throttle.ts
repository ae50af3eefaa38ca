// Throttles background file I/O to a given number of bytes per second.

import { sleep } from '../../../src/lib/base/async.ts'
import type { Clock, Timers } from '../../../src/lib/ports.ts'

/** The longest single sleep. It bounds how long it takes to notice an abort. */
const SLEEP_MAX_MS = 100

export class IoThrottle {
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

  /** Accounts for `bytes` of completed I/O. Resolves when more I/O may start, and rejects if the signal is aborted. */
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
