// The production implementations of the Clock, Timers and Random ports.

import { randomBytes } from 'node:crypto'

import { assert } from '../base/assert.ts'
import { fromSeed } from '../base/seeded-random.ts'
import { createScheduler } from '../base/scheduler.ts'
import type { NodeClock, Random, Timer, Timers } from '../ports.ts'

/** The maximum delay of setTimeout. With a longer delay, Node.js fires the timer immediately. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1
/**
 * If a timer's delay is at least this long, 1 ms is added to the delay. A Node.js timer that fires too early has to be
 * set again, which wakes the process a second time.
 */
const PADDED_MS_MIN = 20

/** All timers of a thread share one scheduler, because they share its event loop. */
const schedule = createScheduler(setImmediate, () => performance.now())

function soon(run: () => void): void {
  setImmediate(run)
}

/**
 * In the packages, `Date.now` is always the real one (see real-globals.ts). A test that fakes only the date still moves
 * Weir's time. One that also stops the timers does not, because Weir's timers would run on while its time stood still.
 */
function wallMs(): number {
  const { Date: shown } = globalThis
  return shown.now === Date.now || areTimersStopped() ? Date.now() : shown.now()
}

/** Sinon's fakes, on which Jest's and Vitest's are based, have a clock. Those of `node:test` are bound functions. */
function areTimersStopped(): boolean {
  const { clock, name } = globalThis.setTimeout as {
    readonly name: string
    readonly clock?: { readonly attachedInterval?: unknown }
  }
  return clock === undefined ? name.startsWith('bound ') : clock.attachedInterval === undefined
}

export function systemClock(): NodeClock {
  return { monotonicMs: () => performance.now(), wallMs, agreedMs: wallMs, machineMs: wallMs }
}

/** Returns timers that keep the process alive until they fire or are canceled. */
export function systemTimers(): Timers {
  return {
    after: (delayMs, fire) => {
      assert(delayMs >= 0, () => `timer delay must not be negative, got ${delayMs} ms`)
      return new SystemTimer(performance.now() + delayMs, fire)
    },
    cancel: (timer) => {
      if (timer instanceof SystemTimer) timer.cancel()
    },
    soon,
    schedule
  }
}

class SystemTimer implements Timer {
  readonly #dueMs: number
  readonly #fire: () => void
  #timeout: NodeJS.Timeout
  #isUnreferenced = false

  constructor(dueMs: number, fire: () => void) {
    this.#dueMs = dueMs
    this.#fire = fire
    this.#timeout = this.#arm()
  }

  get id(): NodeJS.Timeout {
    return this.#timeout
  }

  cancel(): void {
    clearTimeout(this.#timeout)
  }

  unref(): void {
    this.#isUnreferenced = true
    this.#timeout.unref()
  }

  #arm(): NodeJS.Timeout {
    // Node.js emits a warning for a negative delay.
    const leftMs = Math.max(Math.ceil(this.#dueMs - performance.now()), 0)
    const delayMs = leftMs < PADDED_MS_MIN ? leftMs : leftMs + 1
    const timeout = setTimeout(
      () => {
        this.#elapsed()
      },
      Math.min(delayMs, LONGEST_TIMEOUT_MS)
    )
    return this.#isUnreferenced ? timeout.unref() : timeout
  }

  /** Node.js timers have millisecond resolution and may fire slightly early, in which case the timer is re-armed. */
  #elapsed(): void {
    if (performance.now() >= this.#dueMs) this.#fire()
    else this.#timeout = this.#arm()
  }
}

/**
 * Returns the system's `Random` implementation. It generates ids with `crypto.randomBytes`, and numbers with a
 * pseudorandom generator that is seeded from `crypto.randomBytes`.
 */
export function systemRandom(): Random {
  const seed = randomBytes(16)
  const word = (index: number) => seed.readUInt32LE(index * 4)
  const generator = fromSeed([word(0), word(1), word(2), word(3)])
  return {
    uint32: () => generator.uint32(),
    below: (bound) => generator.below(bound),
    id: () => randomBytes(16).toString('hex'),
    fork: (name) => generator.fork(name)
  }
}

/** Blocks the event loop for `ms`. Use it only when the process is about to exit. */
export function blockFor(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
