// Contains unexpected errors. Work that outlives the call that started it (timers, promises that nobody awaits,
// callbacks that the log invokes) runs inside the boundary of its owner: a request, a stream, a connection, a
// coordinator shard or a background task. An error outside every boundary ends the process, which is reserved for the
// log, its replication and Raft.

import { fault } from './base/error-code.ts'
import type { LogFields, MessageStream, Ports, Timer, Timers } from './ports.ts'

/** What a client is told. The stack is in the log of the node. */
export const INTERNAL_ERROR = fault('UNKNOWN_SERVER_ERROR', 'an internal error occurred', 'see the log of the node')

export type BoundaryDependencies = Pick<Ports, 'timers' | 'onInternalError'>

/** As `Timers`, it runs the callbacks inside the boundary. */
export class ErrorBoundary implements Timers {
  readonly #deps: BoundaryDependencies
  readonly #place: LogFields
  readonly #onFailure: (() => void) | undefined

  /** Each error is reported with `place`. Then `onFailure` ends or restarts the owner. */
  constructor(deps: BoundaryDependencies, place: LogFields, onFailure?: () => void) {
    this.#deps = deps
    this.#place = place
    this.#onFailure = onFailure
  }

  run(task: () => void): void {
    try {
      task()
    } catch (error) {
      this.fail(error)
    }
  }

  /** The same callback, which never throws. */
  guard<A extends unknown[]>(callback: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        callback(...args)
      } catch (error) {
        this.fail(error)
      }
    }
  }

  /** Takes a promise that nobody awaits. */
  spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => {
      this.fail(error)
    })
  }

  fail(error: unknown): void {
    this.#deps.onInternalError(error, this.#place)
    try {
      this.#onFailure?.()
    } catch (second) {
      this.#deps.onInternalError(second, this.#place)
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
}

/** An error ends `stream`, and nothing else. */
export function streamBoundary(
  deps: BoundaryDependencies,
  method: string,
  stream: Pick<MessageStream<never, never>, 'destroy'>
): ErrorBoundary {
  return new ErrorBoundary(deps, { method }, () => {
    stream.destroy(`${INTERNAL_ERROR.message}: ${INTERNAL_ERROR.hint}`)
  })
}
