// Limits the impact of unexpected errors. Work that outlives the call that started it (timers, unawaited promises,
// callbacks from the log) runs inside the error boundary of its owner: a request, a stream, a connection, a coordinator
// shard or a background task. An error outside any boundary terminates the process. Only the log, replication and Raft
// run outside a boundary.

import { fault } from './base/error-code.ts'
import { schedule, type Slice } from './base/scheduler.ts'
import type { LogFields, MessageStream, Ports, Timer, Timers } from './ports.ts'

/** The error returned to the client. The stack trace appears only in the node's log. */
export const INTERNAL_ERROR = fault(
  'UNKNOWN_SERVER_ERROR',
  'an internal error occurred',
  'see the server log for details'
)

export type BoundaryDependencies = Pick<Ports, 'timers' | 'onInternalError'>

/** Catches and reports errors. Also implements `Timers`, running each timer callback inside the boundary. */
export class ErrorBoundary implements Timers {
  readonly #deps: BoundaryDependencies
  readonly #context: LogFields
  readonly #onFailure: (() => void) | undefined

  /**
   * Reports each error with the log fields in `context`, then calls `onFailure` to close or restart whatever owns this
   * boundary, such as a connection or a background task.
   */
  constructor(deps: BoundaryDependencies, context: LogFields, onFailure?: () => void) {
    this.#deps = deps
    this.#context = context
    this.#onFailure = onFailure
  }

  run(task: () => void): void {
    try {
      task()
    } catch (error) {
      this.fail(error)
    }
  }

  /** Wraps `callback` so that its errors are reported instead of thrown. */
  guard<A extends unknown[]>(callback: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        callback(...args)
      } catch (error) {
        this.fail(error)
      }
    }
  }

  /** Reports the rejection of a promise that is not awaited. */
  spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => {
      this.fail(error)
    })
  }

  fail(error: unknown): void {
    this.#deps.onInternalError(error, this.#context)
    try {
      this.#onFailure?.()
    } catch (second) {
      this.#deps.onInternalError(second, this.#context)
    }
  }

  after(delayMs: number, fire: () => void): Timer {
    return this.#deps.timers.after(delayMs, this.guard(fire))
  }
  cancel(timer: Timer): void {
    this.#deps.timers.cancel(timer)
  }
  soon(run: () => void): void {
    this.#deps.timers.soon(this.guard(run))
  }
  schedule(slice: Slice): void {
    schedule(this.#deps.timers, { ...slice, run: this.guard(slice.run) })
  }
}

/** Returns a boundary that destroys only `stream` when an error occurs. */
export function streamBoundary(
  deps: BoundaryDependencies,
  method: string,
  stream: Pick<MessageStream<never, never>, 'destroy'>
): ErrorBoundary {
  return new ErrorBoundary(deps, { method }, () => {
    stream.destroy(`${INTERNAL_ERROR.message}: ${INTERNAL_ERROR.hint}`)
  })
}
