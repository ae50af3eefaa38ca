// Reads and validates query parameters and JSON bodies. Invalid input results in a 400 response that names the field.
//
//   const { topic, limit } = queryOf(c, { topic: text(249), limit: optional(integer(1, 100), 20) })
//   const { name, dryRun } = await bodyOf(c, { name: text(249), dryRun: optional(boolean) })
//
// Pass names in the query or the body, not in the path: URL parsers remove the path segments `.` and `..`.

import { ApiError } from '../../http/server/api-error.ts'
import { object, parseJson, parseQuery, type Fields, type ValuesOf } from '../../http/server/fields.ts'
import type { ConsoleContext } from './context.ts'

/** Ignores parameters that are not in `fields`. */
export function queryOf<F extends Fields>(c: ConsoleContext, fields: F): ValuesOf<F> {
  c.env.onInput?.('query', fields)
  return parseQuery(new URL(c.req.url).searchParams, fields)
}

/** Rejects fields that are not in `fields`. The gateway has already limited the size of the body. */
export async function bodyOf<F extends Fields>(c: ConsoleContext, fields: F): Promise<ValuesOf<F>> {
  c.env.onInput?.('body', fields)
  if (!/^application\/json\s*(;|$)/i.test(c.req.header('content-type') ?? '')) {
    throw new ApiError(415, 'UNSUPPORTED_MEDIA_TYPE', 'the request body must have the content type application/json')
  }
  return object(fields)(parseJson(await c.req.text()), '', false)
}
