// The route that lists the metadata history.

import { HISTORY_PAGE_MAX, HISTORY_TYPES } from '../../../../lib/base/history-kinds.ts'
import { integer, listOf, oneOf, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { ConsoleEnv } from '../context.ts'
import { queryOf } from '../parameters.ts'

export const historyRoutes = new Hono<ConsoleEnv>().get('/history', async (c) => {
  const { withinMs, ...query } = queryOf(c, {
    topic: optional(text(249, 1)),
    broker: optional(integer(0, 2 ** 31 - 1)),
    types: optional(listOf(oneOf(...HISTORY_TYPES))),
    withinMs: optional(integer(1)),
    before: optional(integer(1)),
    limit: optional(integer(1, HISTORY_PAGE_MAX), 50)
  })
  const sinceMs = withinMs === undefined ? undefined : Math.max(0, c.env.clock.wallMs() - withinMs)
  return c.json(await c.var.weir.admin.listHistory({ ...query, sinceMs }))
})
