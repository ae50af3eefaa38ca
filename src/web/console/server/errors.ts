// Converts errors into responses. A handler throws an `ApiError`, or lets a `WeirError` of the SDK propagate.

import { asApiError, type ApiError } from '../../http/server/api-error.ts'
import type { ErrorBody } from '../api/responses.ts'
import type { ConsoleContext } from './context.ts'

/** Reports an unexpected error to the broker's log, and replaces it with one that reveals no details. */
export function toApiError(c: ConsoleContext, thrown: unknown): ApiError {
  // After an abort, a handler fails with whatever its interrupted call throws.
  const signal = c.var.signal as AbortSignal | undefined
  const error: unknown = signal?.aborted === true ? signal.reason : thrown
  return asApiError(error, () => {
    c.env.reportInternalError(error, `${c.req.method} ${c.req.path}`)
  })
}

export function errorBody({ code, hint, message }: ApiError): ErrorBody {
  return { error: { code, message, ...(hint === undefined ? {} : { hint }) } }
}
