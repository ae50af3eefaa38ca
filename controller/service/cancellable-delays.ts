// Delays for request handlers. All pending delays resolve immediately when the node shuts down.

import type { Timer, Timers } from '../../src/lib/ports.ts'

export class CancellableDelays {
  readonly #timers: Timers
  readonly #waiting = new Map<Timer, () => void>()
  #closed = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  get closed(): boolean {
    return this.#closed
  }

  /** Resolves after `delayMs`, or as soon as `close` is called. */
  for(delayMs: number): Promise<void> {
    if (this.#closed) return Promise.resolve()
    return new Promise((resolve) => {
      const timer = this.#timers.after(delayMs, () => {
        this.#waiting.delete(timer)
        resolve()
      })
      this.#waiting.set(timer, resolve)
    })
  }

  close(): void {
    this.#closed = true
    for (const [timer, resolve] of this.#waiting) {
      this.#timers.cancel(timer)
      resolve()
    }
    this.#waiting.clear()
  }
}
