// Lets many coordinators read their logs without holding up the broker: each turn of the event loop belongs to one of
// them, and requests, timers and the heartbeat to the controller come between two.

import type { Timers } from '../../src/ports.ts'

export class LoadScheduler {
  readonly #timers: Timers
  /** By load, in the order in which they began. */
  readonly #waiting = new Map<number, () => void>()
  #loads = 0
  #isScheduled = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /**
   * Begins a load. The result resolves at the beginning of a turn that no other load gets. Loads that began earlier go
   * first: their groups are served while later ones still wait.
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
