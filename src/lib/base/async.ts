// Helpers for promises: deferred, queues, long loops, sleep and timeout.

import { Fifo } from './fifo.ts'
import { Priority, schedule, type EventLoop } from './scheduler.ts'

const DONE: Promise<unknown> = Promise.resolve()
/** The number of items that `forEachYielding` processes before it yields to the event loop. */
const ITEMS_PER_TICK = 256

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

  /**
   * Queues `task` and returns its result. A failed task does not prevent later tasks from running. The queue handles the
   * rejection too, so a caller that ignores the result must use `start`, or the error is lost.
   */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task, task)
    this.#last = result.then(noop, noop)
    return result
  }

  /** Queues a task that nobody waits for. Its failure is an unhandled rejection. */
  start(task: () => Promise<void>): void {
    void this.run(task).then(noop)
  }

  /** Resolves when everything queued before the call has settled. */
  async idle(): Promise<void> {
    await this.#last
  }
}

/**
 * Limits the number of concurrent tasks. Excess tasks wait in an unbounded FIFO queue, so callers must limit how many
 * tasks they submit.
 */
export class Semaphore {
  readonly #waiting = new Fifo<() => void>(Infinity)
  #free: number

  constructor(tasksMax: number) {
    this.#free = tasksMax
  }

  get hasFreeSlot(): boolean {
    return this.#free > 0
  }

  /** Runs `task`, starting it synchronously if a slot is free. */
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
 * Calls `action` for every item in order, with up to `concurrency` calls in progress. Periodically yields to the event
 * loop so that timers and I/O can run, even if `action` is synchronous.
 */
export async function forEachYielding<T>(
  timers: EventLoop,
  items: readonly T[],
  concurrency: number,
  action: (item: T) => Promise<void> | void
): Promise<void> {
  let next = 0
  let pendingYield: Promise<void> | undefined
  const work = async () => {
    while (next < items.length) {
      const item = items[next++]!
      if (next % ITEMS_PER_TICK === 0) pendingYield = yieldToEventLoop(timers, Priority.node)
      if (pendingYield !== undefined) await pendingYield
      await action(item)
    }
  }
  await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, work))
}

export function noop(): void {
  // Intentionally empty.
}

/** The part of the Timers port that `sleep` and `withTimeout` use. */
interface DelayTimers<T> {
  after(delayMs: number, fire: () => void): T
  cancel(timer: T): void
}

export function sleep<T>(timers: DelayTimers<T>, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(delayMs, resolve)
  })
}

/** Ends the current slice of a long task. Resolves in a later event loop iteration, when the scheduler resumes it. */
export function yieldToEventLoop(timers: EventLoop, priority: number = Priority.client): Promise<void> {
  return new Promise((run) => {
    schedule(timers, { priority, run })
  })
}

/** Runs each slice of `work` in a separate event loop iteration, and yields once more before resolving. */
export async function runSliced<T>(timers: EventLoop, work: Iterator<unknown, T>): Promise<T> {
  await yieldToEventLoop(timers)
  for (;;) {
    const step = work.next()
    await yieldToEventLoop(timers)
    if (step.done === true) return step.value
  }
}

/** Returns the result of `promise`, or rejects with `createError()` after `timeoutMs`. `promise` is not canceled. */
export function withTimeout<V, T>(
  timers: DelayTimers<T>,
  promise: Promise<V>,
  timeoutMs: number,
  createError: () => Error
): Promise<V> {
  return new Promise((resolve, reject) => {
    const timer = timers.after(timeoutMs, () => {
      reject(createError())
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
