// Repeats a task in the background and on request, one round at a time.

import { SerialQueue } from '../../../src/lib/base/async.ts'
import type { ErrorBoundary } from '../../../src/lib/error-boundary.ts'
import type { Clock, Timer } from '../../../src/lib/ports.ts'

/** The pause after a slow round is this many times its duration, which limits the load on a large source. */
const PAUSE_FACTOR = 5
const PAUSE_MS_MAX = 15_000

export class Rounds<T> {
  readonly #queue = new SerialQueue()
  readonly #clock: Clock
  readonly #boundary: ErrorBoundary
  readonly #pauseMs: number
  readonly #task: () => Promise<T>
  #next: Promise<T> | undefined
  #timer: Timer | undefined
  #isRepeating = false

  constructor(clock: Clock, boundary: ErrorBoundary, pauseMs: number, task: () => Promise<T>) {
    this.#clock = clock
    this.#boundary = boundary
    this.#pauseMs = pauseMs
    this.#task = task
  }

  start(): void {
    this.#isRepeating = true
    this.#boundary.spawn(this.run())
  }

  /** Resolves with the result of a round that begins after this call. Concurrent callers share it. */
  run(): Promise<T> {
    return (this.#next ??= this.#queue.run(() => this.#round()))
  }

  stop(): void {
    this.#isRepeating = false
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
  }

  async #round(): Promise<T> {
    this.#next = undefined
    if (this.#timer !== undefined) this.#boundary.cancel(this.#timer)
    const startMs = this.#clock.monotonicMs()
    try {
      return await this.#task()
    } finally {
      const pauseMs = Math.min(this.#pauseMs + PAUSE_FACTOR * (this.#clock.monotonicMs() - startMs), PAUSE_MS_MAX)
      if (this.#isRepeating) this.#timer = this.#boundary.after(pauseMs, () => this.#boundary.spawn(this.run()))
    }
  }
}
