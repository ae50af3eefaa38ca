// The lifetime of a client object, such as a connection or producer. When the lifetime ends, its timers are canceled,
// its pending promises reject, and its listeners are called.

import { noop } from '../lib/base/async.ts'
import { weirError, type WeirError } from '../lib/base/error-code.ts'
import { isError } from '../lib/base/realms.ts'
import type { Clock, Timer, Timers } from '../lib/ports.ts'

export class Lifetime {
  readonly clock: Clock
  readonly #timers: Timers
  readonly #endListeners = new Set<(error: WeirError) => void>()
  #endError: WeirError | undefined

  constructor(clock: Clock, timers: Timers) {
    this.clock = clock
    this.#timers = timers
  }

  /** The error that describes why the lifetime ended, or undefined if it has not ended. */
  get endError(): WeirError | undefined {
    return this.#endError
  }

  throwIfEnded(): void {
    if (this.#endError !== undefined) throw this.#endError
  }

  /** Calls `fire` after `delayMs`. The timer is canceled when the lifetime ends or the returned function is called. */
  after(delayMs: number, fire: () => void): () => void {
    if (this.#endError !== undefined) return noop
    let timer: Timer | undefined = this.#timers.after(Math.max(delayMs, 0), () => {
      timer = undefined
      this.#endListeners.delete(cancel)
      fire()
    })
    const cancel = () => {
      this.#endListeners.delete(cancel)
      if (timer !== undefined) this.#timers.cancel(timer)
      timer = undefined
    }
    this.#endListeners.add(cancel)
    return cancel
  }

  /** Cancels a result of `after`. With this method, a lifetime can serve as the timers of a background task. */
  cancel(timer: () => void): void {
    timer()
  }

  soon(run: () => void): void {
    this.#timers.soon(() => {
      if (this.#endError === undefined) run()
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
    if (this.#endError !== undefined) {
      promise.catch(() => {
        /* the caller receives `endError` instead */
      })
      return Promise.reject(this.#endError)
    }
    return new Promise((resolve, reject) => {
      const cancel =
        deadline === undefined
          ? noop
          : this.after(deadline.atMs - this.clock.monotonicMs(), () => reject(deadline.error()))
      const unregister = this.onEnd(reject)
      const settle = () => {
        cancel()
        unregister()
      }
      promise.then(
        (value) => {
          settle()
          resolve(value)
        },
        (error: unknown) => {
          settle()
          reject(error)
        }
      )
    })
  }

  /** Calls `run` when the lifetime ends, or immediately if it has ended. Returns a function that unregisters `run`. */
  onEnd(run: (error: WeirError) => void): () => void {
    if (this.#endError !== undefined) {
      run(this.#endError)
      return noop
    }
    this.#endListeners.add(run)
    return () => {
      this.#endListeners.delete(run)
    }
  }

  /** Ends the lifetime. Further calls have no effect. `objectName` is used in the error message. */
  end(objectName: string, cause?: unknown): void {
    if (this.#endError !== undefined) return
    const reason = cause === undefined ? 'closed' : `aborted: ${isError(cause) ? cause.message : String(cause)}`
    const error = weirError('INVALID_REQUEST', `the ${objectName} is ${reason}`, `create a new ${objectName}`)
    this.#endError = error
    for (const run of [...this.#endListeners]) run(error)
    this.#endListeners.clear()
  }
}
