// Runs a background task repeatedly, with a pause between the end of one run and the start of the next.

import type { Timer, Timers } from '../../src/lib/ports.ts'

export class PeriodicTask {
  readonly #timers: Timers
  readonly #intervalMs: () => number
  readonly #act: () => Promise<void>
  /** The current pause. Undefined while the task is running and after `close`. */
  #pause: { readonly timer: Timer; readonly ms: number } | undefined
  #run: Promise<void> = Promise.resolve()
  #closed = false

  constructor(timers: Timers, intervalMs: () => number, act: () => Promise<void>) {
    this.#timers = timers
    this.#intervalMs = intervalMs
    this.#act = act
    this.#schedule()
  }

  /** Restarts the current pause if the interval has changed. */
  reschedule(): void {
    if (this.#pause === undefined || this.#pause.ms === this.#intervalMs()) return
    this.#timers.cancel(this.#pause.timer)
    this.#schedule()
  }

  close(): void {
    this.#closed = true
    if (this.#pause !== undefined) this.#timers.cancel(this.#pause.timer)
    this.#pause = undefined
  }

  /** Resolves once the current run, if any, has finished. */
  idle(): Promise<void> {
    return this.#run
  }

  #schedule(): void {
    const ms = this.#intervalMs()
    const timer = this.#timers.after(ms, () => {
      this.#pause = undefined
      this.#run = this.#act().finally(() => {
        if (!this.#closed) this.#schedule()
      })
    })
    this.#pause = { timer, ms }
  }
}
