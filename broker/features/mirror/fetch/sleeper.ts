// A sleep that can be cut short. It serves one waiter, which checks its condition before each sleep.

import type { Timers } from '../../../../src/lib/ports.ts'

export class Sleeper {
  readonly #timers: Timers
  #wake: (() => void) | undefined

  constructor(timers: Timers) {
    this.#timers = timers
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#timers.after(delayMs, () => this.wake())
      this.#wake = () => {
        this.#wake = undefined
        this.#timers.cancel(timer)
        resolve()
      }
    })
  }

  /** Ends the current sleep, if there is one. */
  wake(): void {
    this.#wake?.()
  }
}
