// The gRPC status of a failed call: a WeirError keeps its code, everything else becomes UNKNOWN_SERVER_ERROR.

import type { StatusObject } from '@grpc/grpc-js'

import { fault, WeirError } from '../base/error-code.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../error-boundary.ts'
import type { Ports } from '../ports.ts'
import { statusOfFault } from './grpc-status.ts'
import { TIMERS } from './time.ts'

export class ErrorResponses {
  readonly #onInternalError: Ports['onInternalError']

  constructor(onInternalError: Ports['onInternalError']) {
    this.#onInternalError = onInternalError
  }

  /** For any error of a handler. One that is not a WeirError is a bug, whose details the caller must not see. */
  of(error: unknown, path: string): StatusObject {
    if (error instanceof WeirError) return statusOfFault(error.fault())
    this.#onInternalError(error, { method: path })
    return internalErrorStatus(path)
  }

  /** The error boundary of one call. `refuse` ends the call. */
  boundary(path: string, refuse: (how: StatusObject) => void): ErrorBoundary {
    return new ErrorBoundary({ timers: TIMERS, onInternalError: this.#onInternalError }, { method: path }, () => {
      refuse(internalErrorStatus(path))
    })
  }

  ofDecoding(error: unknown, path: string): StatusObject {
    return error instanceof RangeError ? this.malformed(error.message, path) : this.of(error, path)
  }

  malformed(reason: string, path: string): StatusObject {
    return statusOfFault(fault('INVALID_REQUEST', `${path}: ${reason}`))
  }

  timedOut(path: string, timeoutMs: number): StatusObject {
    return statusOfFault(
      fault(
        'REQUEST_TIMED_OUT',
        `${path} took longer than ${timeoutMs} ms, the limit of calls without a deadline`,
        'set a deadline (the grpc-timeout header) that allows more'
      )
    )
  }
}

function internalErrorStatus(path: string): StatusObject {
  return statusOfFault({ ...INTERNAL_ERROR, message: `${path} failed: ${INTERNAL_ERROR.message}` })
}
