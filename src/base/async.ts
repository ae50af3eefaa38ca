// Helpers for promises: deferred, queues, long loops, backoff, sleep and timeout.

import { Fifo } from './fifo.ts'

const DONE: Promise<unknown> = Promise.resolve()
/** Items of a long loop between two turns of the event loop. */
const TURN_ITEMS = 256

export interface Deferred<T> {
  readonly promise: Promise<T>
  readonly resolve: (value: T) => void
  readonly reject: (error: unknown) => void
}

export function deferred<T>(): Deferred<T> {
  let resolve!: (value: T) => void
  let reject!: (error: unknown) => void
  const promise = new Promise<T>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise, resolve, reject }
}

/** Runs tasks one at a time, in the order given. */
export class SerialQueue {
  #last = DONE

  /** Settles as `task` does; a failed task does not stop the ones behind it. */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task, task)
    this.#last = result.then(noop, noop)
    return result
  }

  /** Resolves when everything queued before the call has settled. */
  async idle(): Promise<void> {
    await this.#last
  }
}

/** Runs a limited number of tasks at a time. The others wait in order; whoever gives them bounds their number. */
export class Semaphore {
  readonly #waiting = new Fifo<() => void>(Infinity)
  #free: number

  constructor(tasksMax: number) {
    this.#free = tasksMax
  }

  /** Begins `task` in this turn when it may. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#free > 0) this.#free--
    else
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
      })
    try {
      return await task()
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) this.#free++
      else next()
    }
  }
}

/**
 * Calls `act` for all items in order, `concurrency` at a time. Lets timers and I/O in between, even when `act` never
 * waits for anything.
 */
export async function forEachYielding<T>(
  timers: { soon(run: () => void): void },
  items: readonly T[],
  concurrency: number,
  act: (item: T) => Promise<void> | void
): Promise<void> {
  let next = 0
  let turn: Promise<void> | undefined
  const work = async () => {
    while (next < items.length) {
      const item = items[next++]!
      if (next % TURN_ITEMS === 0) turn = nextTurn(timers)
      if (turn !== undefined) await turn
      await act(item)
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work))
}

export function noop(): void {
  /* on purpose: nothing to do */
}

/**
 * Exponential backoff with jitter over the upper half: uniform in [base/2, base), where base is
 * min(first·2^attempt, max). `unit` is uniform in [0, 1).
 */
export function backoffMs(options: {
  readonly attempt: number
  readonly firstMs: number
  readonly maxMs: number
  readonly unit: number
}): number {
  const base = Math.min(options.firstMs * 2 ** Math.min(options.attempt, 30), options.maxMs)
  return base / 2 + (base / 2) * options.unit
}

/** The part of the Timers port that `sleep` and `withTimeout` use. */
interface After<T> {
  after(delayMs: number, fire: () => void): T
  cancel(timer: T): void
}

export function sleep<T>(timers: After<T>, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(delayMs, resolve)
  })
}

/** Resolves in a later turn of the event loop, after pending I/O. */
export function nextTurn(timers: { soon(run: () => void): void }): Promise<void> {
  return new Promise((resolve) => {
    timers.soon(resolve)
  })
}

/** Settles as `promise` does, or rejects with `late()` after `timeoutMs`. `promise` is not cancelled. */
export function withTimeout<V, T>(
  timers: After<T>,
  promise: Promise<V>,
  timeoutMs: number,
  late: () => Error
): Promise<V> {
  return new Promise((resolve, reject) => {
    const timer = timers.after(timeoutMs, () => {
      reject(late())
    })
    promise.then(
      (value) => {
        timers.cancel(timer)
        resolve(value)
      },
      (error: unknown) => {
        timers.cancel(timer)
        reject(error)
      }
    )
  })
}
