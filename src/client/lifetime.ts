// The lifetime of a client object, such as a connection or producer. When the lifetime ends, its timers are canceled,
// its pending promises reject, and its listeners are called.

import { weirError, type WeirError } from '../base/error-code.ts'
import type { Clock, Timer, Timers } from '../ports.ts'

export class Lifetime {
  readonly clock: Clock
  readonly #timers: Timers
  readonly #ends = new Set<(error: WeirError) => void>()
  #over: WeirError | undefined

  constructor(clock: Clock, timers: Timers) {
    this.clock = clock
    this.#timers = timers
  }

  /** The error that describes why the lifetime ended, or undefined if it has not ended. */
  get over(): WeirError | undefined {
    return this.#over
  }

  check(): void {
    if (this.#over !== undefined) throw this.#over
  }

  /** Calls `fire` after `delayMs`. The timer is canceled when the lifetime ends or the returned function is called. */
  after(delayMs: number, fire: () => void): () => void {
    if (this.#over !== undefined)
      return () => {
        /* nothing to cancel */
      }
    let timer: Timer | undefined = this.#timers.after(Math.max(delayMs, 0), () => {
      timer = undefined
      this.#ends.delete(cancel)
      fire()
    })
    const cancel = () => {
      this.#ends.delete(cancel)
      if (timer !== undefined) this.#timers.cancel(timer)
      timer = undefined
    }
    this.#ends.add(cancel)
    return cancel
  }

  soon(run: () => void): void {
    this.#timers.soon(() => {
      if (this.#over === undefined) run()
    })
  }

  /** Resolves after `delayMs`, or rejects if the lifetime ends first. */
  sleep(delayMs: number): Promise<void> {
    return this.within(
      new Promise((resolve) => {
        this.after(delayMs, resolve)
      })
    )
  }

  /**
   * Settles like `promise`, but rejects if the lifetime ends or the deadline passes first. The operation behind
   * `promise` is not canceled.
   */
  within<T>(promise: Promise<T>, deadline?: { readonly atMs: number; error(): Error }): Promise<T> {
    if (this.#over !== undefined) {
      promise.catch(() => {
        /* the caller receives `endError` instead */
      })
      return Promise.reject(this.#over)
    }
    return new Promise((resolve, reject) => {
      const cancel =
        deadline === undefined
          ? () => {
              /* no timer */
            }
          : this.after(deadline.atMs - this.clock.monotonicMs(), () => {
              reject(deadline.error())
            })
      const forget = this.onEnd(reject)
      const settle = (tell: () => void) => {
        cancel()
        forget()
        tell()
      }
      promise.then(
        (value) => {
          settle(() => {
            resolve(value)
          })
        },
        (error: unknown) => {
          settle(() => {
            reject(error)
          })
        }
      )
    })
  }

  /** Calls `run` when the lifetime ends, or immediately if it has ended. Returns a function that unregisters `run`. */
  onEnd(run: (error: WeirError) => void): () => void {
    if (this.#over !== undefined) {
      run(this.#over)
      return () => {
        /* the listener has already run */
      }
    }
    this.#ends.add(run)
    return () => {
      this.#ends.delete(run)
    }
  }

  /** Ends the lifetime. Further calls have no effect. `objectName` is used in the error message. */
  end(what: string, cause?: unknown): void {
    if (this.#over !== undefined) return
    const why = cause === undefined ? 'closed' : `aborted: ${cause instanceof Error ? cause.message : String(cause)}`
    const over = weirError('INVALID_REQUEST', `the ${what} is ${why}`, `create a new ${what}`)
    this.#over = over
    for (const run of [...this.#ends]) run(over)
    this.#ends.clear()
  }
}
