// The timers of one coordinator shard. They are all canceled when the shard stops.

import { schedule, type Slice } from '../../src/lib/base/scheduler.ts'
import type { Timer, Timers } from '../../src/lib/ports.ts'

export class ShardTimers implements Timers {
  readonly #timers: Timers
  readonly #running = new Set<Timer>()
  #closed = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  after(delayMs: number, fire: () => void): Timer {
    const timer = this.#timers.after(delayMs, () => {
      this.#running.delete(timer)
      if (!this.#closed) fire()
    })
    this.#running.add(timer)
    return timer
  }

  cancel(timer: Timer): void {
    this.#running.delete(timer)
    this.#timers.cancel(timer)
  }

  soon(run: () => void): void {
    this.#timers.soon(() => {
      if (!this.#closed) run()
    })
  }

  schedule(slice: Slice): void {
    const run = () => {
      if (!this.#closed) slice.run()
    }
    schedule(this.#timers, { ...slice, run })
  }

  close(): void {
    this.#closed = true
    for (const timer of this.#running) this.#timers.cancel(timer)
    this.#running.clear()
  }
}
