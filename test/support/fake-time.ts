// A virtual clock and timers for unit tests. Time passes only when a test advances it, and timers fire one at a time.
//
// Before each timer fires, all work that takes no virtual time is completed: promises, `soon` callbacks, and the
// operations of the in-memory disks and stores, which use `soon` and `io`.

import type { NodeClock, Timer, Timers } from '../../src/lib/ports.ts'

/** The default timeout of `until` and `result`, in ms of virtual time. */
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

export class FakeTime implements NodeClock, Timers {
  #nowMs = 1_000
  #lastId = 0
  readonly #timers = new Set<FakeTimer>()
  #soon: (() => void)[] = []
  #io = 0

  // ---- Clock and Timers ports ---------------------------------------------------------------------------

  monotonicMs(): number {
    return this.#nowMs
  }
  wallMs(): number {
    return 1_700_000_000_000 + Math.floor(this.#nowMs)
  }
  agreedMs(): number | undefined {
    return this.wallMs()
  }
  machineMs(): number {
    return this.wallMs()
  }

  after(delayMs: number, fire: () => void): Timer {
    if (!(delayMs >= 0)) throw new Error(`timer delay must be >= 0, got ${delayMs}`)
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

  // ---- test controls ------------------------------------------------------------------------------------

  /** The number of timers that have not yet fired or been canceled. */
  get pending(): number {
    return this.#timers.size
  }

  /** Registers work that needs real event loop iterations but no virtual time, so that `settle` waits for it. */
  async io<T>(work: Promise<T>): Promise<T> {
    this.#io++
    try {
      return await work
    } finally {
      this.#io--
    }
  }

  /** Runs all pending work that takes no virtual time. */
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

  /** Advances the clock by `ms`, firing the due timers in order. */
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

  /** Advances the clock by `ms` as if the process were suspended. Due timers fire late, at the next `advance`. */
  advanceWithoutTimers(ms: number): void {
    this.#nowMs += ms
  }

  /**
   * Advances the clock until `holds()` is true, and throws after `limitMs`. The clock moves 1 ms at a time instead of
   * jumping to the next timer, so that a test can act while another `until` runs in the background.
   */
  async until(what: string, holds: () => boolean, limitMs = LIMIT_MS): Promise<void> {
    const endMs = this.#nowMs + limitMs
    await this.settle()
    while (!holds()) {
      if (this.#nowMs >= endMs) throw new Error(`timed out after ${limitMs} ms waiting until ${what}`)
      await this.advance(1)
      await this.settle()
    }
  }

  /** Advances the clock until `promise` settles, and returns its result. Throws after `limitMs`. */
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

/** Returns a clock whose time is always agreed. */
export function clockOf({ monotonicMs, wallMs }: Pick<NodeClock, 'monotonicMs' | 'wallMs'>): NodeClock {
  return { monotonicMs, wallMs, agreedMs: wallMs, machineMs: wallMs }
}
