// Converts network errors to WeirError, and classifies errors as retriable or not.

import { ErrorCode, fault, WeirError } from '../lib/base/error-code.ts'
import { NetworkError } from '../lib/ports.ts'
import { mismatchOf } from '../lib/rpc/recipient.ts'

/** Converts a NetworkError to a WeirError. Any other value is returned unchanged. */
export function asWeirError(error: unknown): unknown {
  if (!(error instanceof NetworkError)) return error
  switch (error.code) {
    case 'TIMEOUT':
      return new WeirError(
        fault('REQUEST_TIMED_OUT', error.message, 'retry, or increase timeoutMs if the cluster is slow'),
        error
      )
    case 'OVERSIZE':
      return new WeirError(fault('MESSAGE_TOO_LARGE', error.message, 'reduce the size of the request'), error)
    case 'INVALID_ADDRESS':
      return new WeirError(fault('INVALID_REQUEST', error.message, 'specify addresses as host:port'), error)
    case 'UNAVAILABLE':
    case 'CANCELLED':
    case 'EADDRINUSE':
    case 'EACCES':
      return new WeirError(
        fault('NETWORK_EXCEPTION', error.message, 'check that the node is running and its address is correct'),
        error
      )
    default:
      return error
  }
}

/** Returns true if the cluster rejected this client's password or token. */
export function isAuthenticationError(error: unknown): error is WeirError {
  return error instanceof WeirError && error.code === ErrorCode.SASL_AUTHENTICATION_FAILED
}

/** Returns true if a retry, possibly on another node, may succeed. */
export function isRetriableError(error: unknown): boolean {
  if (error instanceof NetworkError) return error.code !== 'OVERSIZE' && error.code !== 'INVALID_ADDRESS'
  return error instanceof WeirError && error.retriable
}

/** Returns a short reason for a failure. Prefers the system error code, because gRPC's messages are long. */
export function failureReason(error: unknown): string {
  const cause = error instanceof WeirError ? error.cause : error
  if (cause instanceof NetworkError && cause.code === 'TIMEOUT') return 'timed out'
  const { message } = error as Error
  return (
    mismatchOf(error)?.reason ?? /\bE(?:CONN[A-Z]+|HOSTUNREACH|NETUNREACH|NOTFOUND)\b/.exec(message)?.[0] ?? message
  )
}
