// Runs incremental tasks in the scheduler's slices, one task at a time, which preserves their order and bounds the
// memory that they hold. Callers limit the number of tasks.

import { Priority, schedule, type EventLoop } from './scheduler.ts'

export interface Task<T> {
  /** Identifies the task's owner for `has`. */
  readonly key?: unknown
  /** Each yield ends a slice. If it yields a promise, the task continues once that has resolved. */
  readonly steps: Iterator<unknown, T>
  /** Returns the fraction of a slice that the finished task has used. Small tasks share a slice. Default: 1. */
  readonly weight?: () => number
  /** Neither callback may throw. */
  done(value: T): void
  failed(error: unknown): void
}

export class TaskQueue {
  readonly #tasks = new Set<Task<unknown>>()
  readonly #countByKey = new Map<unknown, number>()
  readonly #scheduleSlice: () => void
  #isRunning = false

  constructor(loop: EventLoop, priority: number = Priority.client) {
    this.#scheduleSlice = () => schedule(loop, { priority, run: () => this.#runSlice() })
  }

  has(key: unknown): boolean {
    return this.#tasks.size > 0 && this.#countByKey.has(key)
  }

  /** Queues `task`, and returns a function that cancels it. */
  add<T>(task: Task<T>): () => void {
    this.#tasks.add(task)
    this.#countByKey.set(task.key, (this.#countByKey.get(task.key) ?? 0) + 1)
    if (!this.#isRunning) this.#scheduleSlice()
    this.#isRunning = true
    return () => {
      this.#remove(task)
    }
  }

  /** Runs the first step synchronously, and queues the others if there are any. */
  run<T>(steps: Generator<unknown, T, undefined>): T | Promise<T> {
    const first = steps.next()
    if (first.done === true) return first.value
    return new Promise((done, failed) => {
      this.add({ steps: remainingSteps(first.value, steps), done, failed })
    })
  }

  #runSlice(): void {
    let used = 0
    for (const task of this.#tasks) {
      if (used >= 1) return this.#scheduleSlice()
      const fail = (error: unknown) => {
        if (this.#remove(task)) task.failed(error)
        this.#scheduleSlice()
      }
      let step
      try {
        step = task.steps.next()
      } catch (error) {
        return fail(error)
      }
      if (step.done !== true) {
        if (step.value instanceof Promise) step.value.then(this.#scheduleSlice, fail)
        else this.#scheduleSlice()
        return
      }
      this.#remove(task)
      used += task.weight?.() ?? 1
      task.done(step.value)
    }
    this.#isRunning = false
  }

  #remove(task: Task<unknown>): boolean {
    if (!this.#tasks.delete(task)) return false
    const count = this.#countByKey.get(task.key)! - 1
    if (count === 0) this.#countByKey.delete(task.key)
    else this.#countByKey.set(task.key, count)
    return true
  }
}

function* remainingSteps<T>(awaited: unknown, steps: Generator<unknown, T, undefined>) {
  if (awaited !== undefined) yield awaited
  const value = yield* steps
  // The caller processes the result in a separate slice.
  yield
  return value
}
