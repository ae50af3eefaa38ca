// The real Clock, Timers and Random ports.

import { randomBytes } from 'node:crypto'

import { assert } from '../base/assert.ts'
import { fromSeed } from '../base/seeded-random.ts'
import type { Clock, Random, Timer, Timers } from '../ports.ts'

/** Longest delay of setTimeout; with a longer one Node would fire at once. */
const LONGEST_TIMEOUT_MS = 2 ** 31 - 1
/** From this delay on a timer is set a millisecond later: if it fired early, the process would have to wake twice. */
const PADDED_MS_MIN = 20

export function systemClock(): Clock {
  return { monotonicMs: () => performance.now(), wallMs: () => Date.now() }
}

/** A timer keeps the process alive until it fires or is cancelled. */
export function systemTimers(): Timers {
  return {
    after: (delayMs, fire) => {
      assert(delayMs >= 0, () => `timer delay ${delayMs} ms >= 0`)
      return new SystemTimer(performance.now() + delayMs, fire)
    },
    cancel: (timer) => {
      if (timer instanceof SystemTimer) timer.cancel()
    },
    soon: (run) => {
      setImmediate(run)
    }
  }
}

class SystemTimer implements Timer {
  readonly #dueMs: number
  readonly #fire: () => void
  #timeout: NodeJS.Timeout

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

  #arm(): NodeJS.Timeout {
    // Node warns of a negative delay.
    const leftMs = Math.max(Math.ceil(this.#dueMs - performance.now()), 0)
    const delayMs = leftMs < PADDED_MS_MIN ? leftMs : leftMs + 1
    return setTimeout(
      () => {
        this.#elapsed()
      },
      Math.min(delayMs, LONGEST_TIMEOUT_MS)
    )
  }

  /** Node counts whole milliseconds and may fire slightly early; then wait for the rest. */
  #elapsed(): void {
    if (performance.now() >= this.#dueMs) this.#fire()
    else this.#timeout = this.#arm()
  }
}

/** Numbers come from a generator seeded by the system's secure source, ids directly from that source. */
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

/** Blocks the whole process for `ms`. Use it only before an exit. */
export function blockFor(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
