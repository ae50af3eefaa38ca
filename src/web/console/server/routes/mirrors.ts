// The routes that list, describe, pause and resume mirrors.

import type { MirrorStatus } from '../../../../client/types.ts'
import { boolean, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { MirrorOverview, MirrorRow } from '../../api/mirrors.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'

const NAME = text(100, 1)
const NOTICES_MAX = 3

export const mirrorRoutes = new Hono<ConsoleEnv>()
  .get('/mirrors', async (c) => {
    const mirrors = await c.var.weir.admin.listMirrors()
    const rows = mirrors.map((mirror): MirrorRow => ({ ...mirror, source: mirror.source.bootstrap }))
    return c.json(pageOf(c, rows, { text: ({ name }) => name, sorts: { name: ({ name }) => name } }))
  })
  .get('/mirror/topics', async (c) => {
    const status = await statusOf(c)
    const page = pageOf(c, status.topics, {
      text: ({ name }) => name,
      sorts: {
        name: ({ name }) => name,
        state: attentionOrder,
        lag: ({ progress }) => progress.lagOffsets,
        size: ({ progress }) => progress.sizeBytes
      }
    })
    return c.json({ ...page, mirror: overviewOf(status) })
  })
  .get('/mirror/groups', async (c) => {
    const status = await statusOf(c)
    const page = pageOf(c, status.groups, {
      text: ({ group }) => group,
      sorts: { name: ({ group }) => group, state: attentionOrder }
    })
    return c.json({ ...page, mirror: overviewOf(status) })
  })
  .post('/mirror/pause', async (c) => {
    const { name, paused } = await bodyOf(c, { name: NAME, paused: boolean })
    const { admin } = c.var.weir
    await (paused ? admin.pauseMirror(name) : admin.resumeMirror(name))
    return c.json({})
  })

function statusOf(c: ConsoleContext): Promise<MirrorStatus> {
  const { name } = queryOf(c, { name: NAME })
  return c.var.weir.admin.describeMirror(name)
}

/** Sorts the items that have a problem first. */
function attentionOrder({ reason, state }: { readonly reason: string; readonly state: string }): string {
  return `${Number(reason === '')} ${state}`
}

function overviewOf({ groups, problems, source, topics, warnings, ...rest }: MirrorStatus): MirrorOverview {
  return {
    ...rest,
    source: source.bootstrap,
    topicCount: topics.length,
    groupCount: groups.length,
    problems: problems.toSorted((a, b) => Number(b.needsAction) - Number(a.needsAction)).slice(0, NOTICES_MAX),
    warnings: warnings.slice(0, NOTICES_MAX),
    omittedNotices: Math.max(problems.length - NOTICES_MAX, 0) + Math.max(warnings.length - NOTICES_MAX, 0)
  }
}
