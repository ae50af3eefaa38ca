// The lifetime of a client object. When it ends, its timers are cancelled, its waiting promises reject, and its
// listeners are called.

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

  /** The error that says why it ended; undefined while it lasts. */
  get over(): WeirError | undefined {
    return this.#over
  }

  /** Throws when it has ended. */
  check(): void {
    if (this.#over !== undefined) throw this.#over
  }

  /** Calls `fire` after `delayMs` unless the lifetime ends or the returned function is called before. */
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

  /** Rejects when the lifetime ends meanwhile. */
  sleep(delayMs: number): Promise<void> {
    return this.within(
      new Promise((resolve) => {
        this.after(delayMs, resolve)
      })
    )
  }

  /**
   * Settles as `promise` does, but rejects when the lifetime ends or the deadline passes. `promise` is not cancelled.
   */
  within<T>(promise: Promise<T>, deadline?: { readonly atMs: number; error(): Error }): Promise<T> {
    if (this.#over !== undefined) {
      promise.catch(() => {
        /* the caller gets `over` instead */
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

  /** Calls `run` once when the lifetime ends (at once if it has), unless the returned function is called before. */
  onEnd(run: (error: WeirError) => void): () => void {
    if (this.#over !== undefined) {
      run(this.#over)
      return () => {
        /* it ran */
      }
    }
    this.#ends.add(run)
    return () => {
      this.#ends.delete(run)
    }
  }

  /** Ends the lifetime; further calls do nothing. `what` names the object in the error. */
  end(what: string, cause?: unknown): void {
    if (this.#over !== undefined) return
    const why = cause === undefined ? 'closed' : `aborted: ${cause instanceof Error ? cause.message : String(cause)}`
    const over = weirError('INVALID_REQUEST', `the ${what} is ${why}`, 'make a new one')
    this.#over = over
    for (const run of [...this.#ends]) run(over)
    this.#ends.clear()
  }
}
