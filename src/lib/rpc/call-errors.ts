// Converts errors to gRPC statuses. A WeirError keeps its code, and any other error becomes UNKNOWN_SERVER_ERROR.

import type { StatusObject } from '@grpc/grpc-js'

import { fault, WeirError } from '../base/error-code.ts'
import { isError } from '../base/realms.ts'
import { ErrorBoundary, INTERNAL_ERROR } from '../error-boundary.ts'
import type { Ports } from '../ports.ts'
import { statusOfFault } from './grpc-status.ts'
import { TIMERS } from './time.ts'

export class ErrorResponses {
  readonly #onInternalError: Ports['onInternalError']

  constructor(onInternalError: Ports['onInternalError']) {
    this.#onInternalError = onInternalError
  }

  /**
   * Returns the gRPC status for an error that a handler threw. Any error other than WeirError is a bug. It is reported
   * as an internal error, and the client receives only a generic status.
   */
  fromError(error: unknown, path: string): StatusObject {
    if (error instanceof WeirError) return statusOfFault(error.fault(), path)
    this.#onInternalError(error, { method: path })
    return internalErrorStatus(path)
  }

  /** Creates the error boundary of a call. After an error, `reject` is called to terminate the call. */
  boundary(path: string, reject: (status: StatusObject) => void): ErrorBoundary {
    return new ErrorBoundary({ timers: TIMERS, onInternalError: this.#onInternalError }, { method: path }, () => {
      reject(internalErrorStatus(path))
    })
  }

  fromDecodingError(error: unknown, path: string): StatusObject {
    return isError(error, RangeError) ? this.malformed(error.message, path) : this.fromError(error, path)
  }

  malformed(reason: string, path: string): StatusObject {
    return statusOfFault(fault('INVALID_REQUEST', `${path}: ${reason}`), path)
  }

  timedOut(path: string, timeoutMs: number): StatusObject {
    return statusOfFault(
      fault(
        'REQUEST_TIMED_OUT',
        `${path} timed out after ${timeoutMs} ms, the default for calls without a deadline`,
        'set a longer deadline (the grpc-timeout header)'
      ),
      path
    )
  }
}

function internalErrorStatus(path: string): StatusObject {
  return statusOfFault({ ...INTERNAL_ERROR, message: `${path} failed: ${INTERNAL_ERROR.message}` }, path)
}
