// Lets many shards load their logs without blocking the broker. Only one shard runs per event loop iteration, so
// requests, timers and controller heartbeats are processed in between.

import type { Timers } from '../../src/ports.ts'

export class LoadScheduler {
  readonly #timers: Timers
  /** The callbacks of the waiting loads, keyed by registration number. */
  readonly #waiting = new Map<number, () => void>()
  #loads = 0
  #isScheduled = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /**
   * Registers a load and returns a function that waits for an event loop iteration reserved for that load. Earlier
   * loads have priority, so their groups are served while later loads are still waiting.
   */
  register(): () => Promise<void> {
    const load = ++this.#loads
    return () =>
      new Promise((resolve) => {
        this.#waiting.set(load, resolve)
        this.#schedule()
      })
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.size === 0) return
    this.#isScheduled = true
    this.#timers.soon(() => {
      this.#isScheduled = false
      const load = Math.min(...this.#waiting.keys())
      const resolve = this.#waiting.get(load)!
      this.#waiting.delete(load)
      resolve()
      this.#schedule()
    })
  }
}
