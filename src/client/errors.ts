// Turns network errors into WeirError, and says which errors another attempt may mend.

import { ErrorCode, fault, WeirError } from '../base/error-code.ts'
import { NetworkError } from '../ports.ts'

/** Converts a NetworkError; everything else is returned as it is. */
export function asWeirError(error: unknown): unknown {
  if (!(error instanceof NetworkError)) return error
  switch (error.code) {
    case 'TIMEOUT':
      return new WeirError(
        fault('REQUEST_TIMED_OUT', error.message, 'retry; raise timeoutMs if the cluster is slow'),
        error
      )
    case 'OVERSIZE':
      return new WeirError(fault('MESSAGE_TOO_LARGE', error.message, 'send less at once'), error)
    case 'INVALID_ADDRESS':
      return new WeirError(fault('INVALID_REQUEST', error.message, 'give addresses as host:port'), error)
    case 'UNAVAILABLE':
    case 'CANCELLED':
    case 'EADDRINUSE':
    case 'EACCES':
      return new WeirError(
        fault('NETWORK_EXCEPTION', error.message, 'check that the node runs and the address is right'),
        error
      )
    default:
      return error
  }
}

/** True when the cluster does not take the password or the token of this client. */
export function isLoginRefusal(error: unknown): error is WeirError {
  return error instanceof WeirError && error.code === ErrorCode.SASL_AUTHENTICATION_FAILED
}

/** True when another attempt, or another node, may succeed. */
export function worthRetrying(error: unknown): boolean {
  if (error instanceof NetworkError) return error.code !== 'OVERSIZE' && error.code !== 'INVALID_ADDRESS'
  return error instanceof WeirError && error.retriable
}
