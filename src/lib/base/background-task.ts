// Repeats work in the background: `BackgroundTask` for asynchronous work, and `every` for a synchronous check.

import { deferred } from './async.ts'

/** The Timers port or an error boundary. Without a boundary, a failed background run is an unhandled rejection. */
interface TaskTimers {
  after(delayMs: number, fire: () => void): unknown
  cancel(timer: unknown): void
  spawn?(run: Promise<unknown>): void
}

/** Runs never overlap. A pause lasts from the end of one run, even a failed one, to the start of the next. */
export class BackgroundTask<T = void> {
  readonly #timers: TaskTimers
  readonly #pauseMs: () => number
  readonly #act: () => Promise<T> | T
  #pause: { readonly timer: unknown; readonly ms: number } | undefined
  /** Defined during a run. It never rejects. */
  #running: Promise<void> | undefined
  #requested: Promise<T> | undefined
  #isRepeating = false

  constructor(timers: TaskTimers, pauseMs: () => number, act: () => Promise<T> | T) {
    this.#timers = timers
    this.#pauseMs = pauseMs
    this.#act = act
  }

  /** Starts repeating with a pause, which replaces the current one. */
  start(): this {
    this.#isRepeating = true
    if (this.#running === undefined) this.#startPause()
    return this
  }

  /** Starts repeating with a run. */
  startNow(): void {
    this.#isRepeating = true
    this.#spawn(this.run())
  }

  /** Settles like a run that begins after this call, even if the task is stopped. Concurrent callers share the run. */
  run(): Promise<T> {
    this.#cancelPause()
    return (this.#requested ??= this.idle().then(() => {
      this.#requested = undefined
      return this.#runOnce()
    }))
  }

  /** Restarts the current pause if its length has changed. */
  reschedule(): void {
    if (this.#pause !== undefined && this.#pause.ms !== this.#pauseMs()) this.#startPause()
  }

  /** Stops repeating. A current or requested run still completes. */
  stop(): void {
    this.#isRepeating = false
    this.#cancelPause()
  }

  /** Resolves once the current run, if any, has finished. */
  idle(): Promise<void> {
    return this.#running ?? Promise.resolve()
  }

  async #runOnce(): Promise<T> {
    this.#cancelPause()
    const finished = deferred<void>()
    this.#running = finished.promise
    try {
      return await this.#act()
    } finally {
      this.#running = undefined
      finished.resolve()
      if (this.#isRepeating) this.#startPause()
    }
  }

  #spawn(run: Promise<T>): void {
    this.#timers.spawn?.(run)
  }

  #startPause(): void {
    this.#cancelPause()
    const ms = this.#pauseMs()
    const timer = this.#timers.after(ms, () => {
      this.#pause = undefined
      this.#spawn(this.#runOnce())
    })
    this.#pause = { timer, ms }
  }

  #cancelPause(): void {
    if (this.#pause !== undefined) this.#timers.cancel(this.#pause.timer)
    this.#pause = undefined
  }
}

/** Calls `tick` after each interval, even if it has thrown, until the returned function is called. */
export function every(timers: TaskTimers, intervalMs: number, tick: () => void): () => void {
  const fire = () => {
    timer = timers.after(intervalMs, fire)
    tick()
  }
  let timer = timers.after(intervalMs, fire)
  return () => timers.cancel(timer)
}
