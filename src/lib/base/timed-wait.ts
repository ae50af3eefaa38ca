// Adds a timeout to parked requests. A parked request waits in a bounded queue for an event. For example, a produce
// request waits for the high watermark to reach its offset.

/** Removes a parked request from its queue. Has no effect once the request has been woken. */
export type Unpark = () => void

/**
 * Parks a request. `wake` is called at most once, possibly synchronously, with 0 on success or an error code. Returns
 * undefined, and never calls `wake`, if the queue is full.
 */
export type Park = (wake: (code: number) => void) => Unpark | undefined

interface CancelableTimers<Timer> {
  after(delayMs: number, fire: () => void): Timer
  cancel(timer: Timer): void
}

/** One or more parked requests that share a timeout. */
export class TimedWait<Timer> {
  readonly #timers: CancelableTimers<Timer>
  readonly #unparks: Unpark[] = []
  #timer: Timer | undefined
  #isClosed = false

  constructor(timers: CancelableTimers<Timer>) {
    this.#timers = timers
  }

  /** Tracks the result of a `Park` call. Returns false if the request was not parked because the queue is full. */
  add(unpark: Unpark | undefined): boolean {
    if (unpark !== undefined) this.#unparks.push(unpark)
    return unpark !== undefined
  }

  /** Calls `onTimeout` after `timeoutMs`, unless `close` is called first. */
  startTimer(timeoutMs: number, onTimeout: () => void): void {
    if (!this.#isClosed) this.#timer = this.#timers.after(timeoutMs, onTimeout)
  }

  /** Cancels the timer and removes the requests that are still parked. */
  close(): void {
    this.#isClosed = true
    if (this.#timer !== undefined) this.#timers.cancel(this.#timer)
    for (const unpark of this.#unparks) unpark()
  }
}

/** Builds the result of `awaitParked` for each way in which the wait can finish. */
export interface WaitResults<T> {
  woken(code: number): T
  timedOut(): T
  queueFull(): T
}

/**
 * Parks a single request. The promise resolves when the request is woken, when the timeout expires, or immediately if
 * the request cannot be parked.
 */
export function awaitParked<T, Timer>(
  timers: CancelableTimers<Timer>,
  timeoutMs: number,
  park: Park,
  results: WaitResults<T>
): Promise<T> {
  return new Promise((resolve) => {
    const wait = new TimedWait(timers)
    const finish = (result: T) => {
      wait.close()
      resolve(result)
    }
    const unpark = park((code) => {
      finish(results.woken(code))
    })
    if (!wait.add(unpark)) return finish(results.queueFull())
    wait.startTimer(timeoutMs, () => {
      finish(results.timedOut())
    })
  })
}
