// The virtual clock of unit tests, with its timers. Time passes only when a test says so; due timers fire one by one.
//
// Between two timers all work that takes no time is finished: promises, `soon` callbacks, and operations of the
// in-memory disks and stores, which use `soon` and `io`.

import type { Clock, Timer, Timers } from '../../src/ports.ts'

/** Virtual time in which `until` and `result` must be done, ms. */
const LIMIT_MS = 60_000

class FakeTimer implements Timer {
  readonly id: number
  readonly dueMs: number
  readonly fire: () => void

  constructor(id: number, dueMs: number, fire: () => void) {
    this.id = id
    this.dueMs = dueMs
    this.fire = fire
  }
}

export class FakeTime implements Clock, Timers {
  #nowMs = 1_000
  #lastId = 0
  readonly #timers = new Set<FakeTimer>()
  #soon: (() => void)[] = []
  #io = 0

  // ---- the ports ----------------------------------------------------------------------------------------

  monotonicMs(): number {
    return this.#nowMs
  }
  wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.#nowMs)
  }

  after(delayMs: number, fire: () => void): Timer {
    if (!(delayMs >= 0)) throw new Error(`timer delay ${delayMs} is not >= 0`)
    const timer = new FakeTimer(++this.#lastId, this.#nowMs + delayMs, fire)
    this.#timers.add(timer)
    return timer
  }

  cancel(timer: Timer): void {
    this.#timers.delete(timer as FakeTimer)
  }

  soon(run: () => void): void {
    this.#soon.push(run)
  }

  // ---- for tests ----------------------------------------------------------------------------------------

  /** Timers that neither fired nor were cancelled. */
  get pending(): number {
    return this.#timers.size
  }

  /** Runs work that takes turns of the real event loop, but no virtual time. `settle` waits for it. */
  async io<T>(work: Promise<T>): Promise<T> {
    this.#io++
    try {
      return await work
    } finally {
      this.#io--
    }
  }

  /** Finishes all work that takes no time. */
  async settle(): Promise<void> {
    for (;;) {
      await new Promise<void>((resolve) => {
        setImmediate(resolve)
      })
      const ready = this.#soon
      this.#soon = []
      for (const run of ready) run()
      if (ready.length === 0 && this.#io === 0) return
    }
  }

  /** Lets `ms` pass, timer by timer. */
  async advance(ms: number): Promise<void> {
    const untilMs = this.#nowMs + ms
    for (;;) {
      await this.settle()
      const next = this.#next()
      if (next === undefined || next.dueMs > untilMs) break
      this.#timers.delete(next)
      this.#nowMs = Math.max(this.#nowMs, next.dueMs)
      next.fire()
    }
    this.#nowMs = Math.max(this.#nowMs, untilMs)
  }

  /** Lets `ms` pass as if the process were stopped: timers that become due fire late, at the next `advance`. */
  standStill(ms: number): void {
    this.#nowMs += ms
  }

  /**
   * Lets time pass until `holds()`, a millisecond at a time. Throws after `limitMs`. Time does not jump to the next
   * timer, so that a test can act while another `until` runs in the background.
   */
  async until(what: string, holds: () => boolean, limitMs = LIMIT_MS): Promise<void> {
    const endMs = this.#nowMs + limitMs
    await this.settle()
    while (!holds()) {
      if (this.#nowMs >= endMs) throw new Error(`after ${limitMs} ms it is not so that ${what}`)
      await this.advance(1)
      await this.settle()
    }
  }

  /** Lets time pass until `promise` settles, and settles as it does. Throws after `limitMs`. */
  async result<T>(promise: Promise<T>, limitMs = LIMIT_MS): Promise<T> {
    let settled = false
    promise.then(
      () => {
        settled = true
      },
      () => {
        settled = true
      }
    )
    await this.until('the promise is settled', () => settled, limitMs)
    return promise
  }

  #next(): FakeTimer | undefined {
    let next: FakeTimer | undefined
    for (const timer of this.#timers) {
      if (next === undefined || timer.dueMs < next.dueMs) next = timer
    }
    return next
  }
}
