// The error with which a handler rejects a request, and the HTTP status for each error of the SDK.

import { errorName, WeirError, type ErrorName } from '../../../lib/base/error-code.ts'
import { INTERNAL_ERROR } from '../../../lib/error-boundary.ts'
import type { ContentfulStatusCode } from './hono-package.ts'

export class ApiError extends Error {
  readonly status: ContentfulStatusCode
  readonly code: string
  readonly hint: string | undefined

  constructor(status: ContentfulStatusCode, code: string, message: string, hint?: string) {
    super(message)
    this.status = status
    this.code = code
    this.hint = hint
  }
}

export function badRequest(message: string, hint?: string): ApiError {
  return new ApiError(400, 'INVALID_REQUEST', message, hint)
}

export function notFound(message: string, hint?: string): ApiError {
  return new ApiError(404, 'NOT_FOUND', message, hint)
}

/** The first match applies. Any other error is 503 if it is retriable, and 400 otherwise. */
const STATUSES: readonly (readonly [RegExp, ContentfulStatusCode])[] = [
  [/_AUTHORIZATION_FAILED$/, 403],
  [/^UNKNOWN_TOPIC_|_NOT_FOUND$|^BROKER_ID_NOT_REGISTERED$/, 404],
  [/_ALREADY_EXISTS$|_IN_PROGRESS$|^NON_EMPTY_GROUP$|^GROUP_SUBSCRIBED_TO_TOPIC$|^DUPLICATE_/, 409],
  [/_TOO_LARGE$/, 413],
  [/^THROTTLING_QUOTA_EXCEEDED$/, 429],
  [/^UNSUPPORTED_VERSION$/, 501],
  // The cluster rejected the host's connection. A 401 would make the client ask for a login, which cannot help.
  [/^UNKNOWN_SERVER_ERROR$|^SASL_AUTHENTICATION_FAILED$/, 502],
  [/^REQUEST_TIMED_OUT$/, 504]
]

function statusOf(name: ErrorName, isRetriable: boolean): ContentfulStatusCode {
  if (name === 'COORDINATOR_LOAD_IN_PROGRESS' || name === 'BROKER_NOT_AVAILABLE') return 503
  return STATUSES.find(([pattern]) => pattern.test(name))?.[1] ?? (isRetriable ? 503 : 400)
}

/** Passes an unexpected error to `report`, and replaces it with one that reveals no details. */
export function asApiError(error: unknown, report: () => void): ApiError {
  if (error instanceof ApiError) return error
  if (error instanceof WeirError) {
    return new ApiError(statusOf(error.name, error.retriable), error.name, error.message, error.hint)
  }
  report()
  return new ApiError(500, errorName(INTERNAL_ERROR.code), INTERNAL_ERROR.message, INTERNAL_ERROR.hint)
}
