// Lets many shards load their logs without blocking the broker. Only one shard runs per event loop iteration, so
// requests, timers and controller heartbeats are processed in between.

import type { Timers } from '../../src/ports.ts'

export class LoadScheduler {
  readonly #timers: Timers
  /** The callbacks that resume the waiting shards, keyed by the order in which the shards registered. */
  readonly #waiting = new Map<number, () => void>()
  #loads = 0
  #isScheduled = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /**
   * Registers a shard that is about to load its log. Returns a function that waits for an event loop iteration in which
   * this shard may run. Shards that registered earlier have priority, so they can start serving requests while the
   * others are still waiting.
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
