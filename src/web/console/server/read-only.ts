// Enforces read-only mode for all routes. Every method but GET and HEAD counts as a change, unless its route is marked.

import { ApiError } from '../../http/server/api-error.ts'
import { type MiddlewareHandler, matchedRoutes } from '../../http/server/hono-package.ts'
import type { ConsoleEnv } from './context.ts'

/**
 * Marks a route that also works in read-only mode, such as a preview or a search. It must be the route's first handler:
 * `routes.post('/groups/reset/preview', changesNothing, handler)`.
 */
export const changesNothing: MiddlewareHandler<ConsoleEnv> = (_c, next) => next()

export const enforceReadOnly: MiddlewareHandler<ConsoleEnv> = (c, next) => {
  const { method } = c.req
  const { readOnlyReason } = c.env.settings
  if (readOnlyReason === undefined || method === 'GET' || method === 'HEAD') return next()
  // Only the first matching route counts, because its handler is the one that responds.
  if (matchedRoutes(c).find((route) => route.method === method)?.handler === changesNothing) return next()
  throw new ApiError(403, 'READ_ONLY', `the console is read-only: ${readOnlyReason}`)
}
