// The routes for consumer groups: the list, one group with its partitions and members, offset resets and deletion.

import type { GroupListing, GroupReset, GroupSummary, ResetTarget } from '../../../../client/types.ts'
import { ApiError, badRequest } from '../../../http/server/api-error.ts'
import { integer, oneOf, optional, text } from '../../../http/server/fields.ts'
import { crc32c } from '../../../../lib/records/crc32c.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { GroupFilter, GroupList, GroupRow, ResetRequest, ResetResult, ResetRow } from '../../api/groups.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { changesNothing } from '../read-only.ts'
import { memberRows, overviewOf, partitionRows, TOPICS_SHOWN } from './group-views.ts'

const ID = text(32_767)
const TOPIC = text(249, 1)

export const groupRoutes = new Hono<ConsoleEnv>()
  .get('/groups', async (c) => c.json(await listGroups(c)))
  .get('/group', async (c) => c.json(overviewOf(await describe(c))))
  .get('/group/partitions', async (c) =>
    c.json(
      pageOf(c, partitionRows(await describe(c)), {
        text: ({ member, partition, topic }) =>
          `${topic}:${partition} ${member?.clientId ?? ''} ${member?.memberId ?? ''}`,
        sorts: {
          // The description is already sorted by topic and partition.
          partition: ({ index }) => index,
          lag: ({ lag }) => lag,
          behind: ({ behindMs }) => behindMs,
          member: ({ member }) => member?.clientId
        }
      })
    )
  )
  .get('/group/members', async (c) =>
    c.json(
      pageOf(c, memberRows(await describe(c)), {
        text: ({ clientId, host, instanceId, memberId }) => `${clientId} ${memberId} ${instanceId} ${host}`,
        sorts: {
          client: ({ clientId, memberId }) => `${clientId} ${memberId}`,
          host: ({ host }) => host,
          partitions: ({ partitions }) => partitions,
          lag: ({ lag }) => lag
        }
      })
    )
  )
  .post('/group/reset/preview', changesNothing, async (c) => c.json(await reset(c, false)))
  .post('/group/reset', async (c) => c.json(await reset(c, true)))
  .delete('/group', async (c) => {
    await c.var.weir.admin.deleteGroup((await bodyOf(c, { id: ID })).id)
    return c.json({})
  })

function describe(c: ConsoleContext) {
  return c.var.weir.admin.describeGroup(queryOf(c, { id: optional(ID, '') }).id)
}

/** Summarizes only the groups on the page, unless the order depends on the summaries or a topic is selected. */
async function listGroups(c: ConsoleContext): Promise<GroupList> {
  const { admin } = c.var.weir
  const { sort, state, topic } = queryOf(c, {
    sort: optional(text(), ''),
    state: optional(oneOf('stable', 'rebalancing', 'empty')),
    topic: optional(TOPIC)
  })
  // A missing or hidden topic is an error, not a topic without groups.
  if (topic !== undefined) await admin.describeTopic(topic)
  const needsAll = topic !== undefined || /^-?(lag|members)$/.test(sort)
  const all = needsAll ? await admin.summarizeGroups(topic === undefined ? {} : { topic }) : undefined
  const listed: readonly GroupListing[] = topic === undefined ? await admin.listGroups() : (all ?? [])
  const byName = (summaries: readonly GroupSummary[]) => new Map(summaries.map((one) => [one.group, one]))
  const known = byName(all ?? [])
  const { items, total } = pageOf(
    c,
    listed.filter((one) => state === undefined || filterOf(one) === state),
    {
      text: ({ group }) => group,
      sorts: {
        name: ({ group }) => group,
        state: (one) => one.state,
        members: ({ group }) => known.get(group)?.members,
        lag: ({ group }) => known.get(group)?.lag
      }
    }
  )
  const summaries = needsAll ? known : byName(await admin.summarizeGroups({ groups: items.map(({ group }) => group) }))
  const counts = { stable: 0, rebalancing: 0, empty: 0 }
  for (const one of listed) counts[filterOf(one)]++
  return { items: items.map((one) => rowOf(one, summaries.get(one.group))), total, counts }
}

function filterOf({ state }: GroupListing): GroupFilter {
  return state === 'Stable' ? 'stable' : state === 'Empty' || state === 'Dead' ? 'empty' : 'rebalancing'
}

function rowOf(listing: GroupListing, summary: GroupSummary | undefined): GroupRow {
  if (summary === undefined) return listing
  const { lag, members, partitions, topics, unavailablePartitions, uncommittedPartitions, ...current } = summary
  const shown = { topics: topics.slice(0, TOPICS_SHOWN), topicCount: topics.length }
  return { ...current, summary: { lag, members, partitions, unavailablePartitions, uncommittedPartitions, ...shown } }
}

async function reset(c: ConsoleContext, execute: boolean): Promise<ResetResult> {
  const request = await bodyOf(c, {
    id: ID,
    to: oneOf('start', 'end', 'timestamp', 'offset', 'shift'),
    value: optional(integer(Number.MIN_SAFE_INTEGER)),
    topic: optional(TOPIC),
    partition: optional(integer(0, 2 ** 31 - 1)),
    revision: optional(text())
  })
  const { id, partition, revision, topic } = request
  if (topic === undefined && partition !== undefined) throw badRequest('partition requires topic')
  const { admin } = c.var.weir
  const target = targetOf(request)
  const selection = {
    partitions: topic === undefined ? [] : [partition === undefined ? { topic } : { topic, partition }]
  }
  if (execute && revision !== undefined && revision !== revisionOf(await admin.resetGroup(id, target, selection))) {
    const message = 'the partitions or their committed offsets have changed since the preview, so nothing was reset'
    throw new ApiError(409, 'STALE_PREVIEW', message, 'preview the reset again')
  }
  const result = await admin.resetGroup(id, target, { ...selection, execute })
  const { members, partitions } = result
  const rows = partitions.map(
    ({ error, newOffset, oldOffset, ...place }): ResetRow => ({
      ...place,
      oldOffset: oldOffset < 0 ? undefined : oldOffset,
      newOffset: error === undefined ? newOffset : undefined,
      error: error?.message
    })
  )
  const changes = rows.map(changeOf)
  const weightOf = (row: ResetRow) => (row.error === undefined ? Math.abs(changeOf(row)) : Number.MAX_SAFE_INTEGER)
  return {
    ...pageOf(
      c,
      rows.toSorted((a, b) => weightOf(b) - weightOf(a))
    ),
    rewound: changes.reduce((sum, change) => sum + Math.max(-change, 0), 0),
    skipped: changes.reduce((sum, change) => sum + Math.max(change, 0), 0),
    failed: rows.filter(({ error }) => error !== undefined).length,
    members: members.length,
    revision: revisionOf(result)
  }
}

/** Leaves out the new offsets, because the start and the end of a log keep moving. */
function revisionOf({ partitions }: GroupReset): string {
  const ready = partitions.filter(({ error }) => error === undefined)
  const names = ready.map(({ oldOffset, partition, topic }) => `${topic}:${partition}@${oldOffset}`)
  return crc32c(new TextEncoder().encode(names.sort().join())).toString(16)
}

function changeOf({ newOffset, oldOffset }: ResetRow): number {
  return newOffset === undefined || oldOffset === undefined ? 0 : newOffset - oldOffset
}

function targetOf({ to, value }: ResetRequest): ResetTarget {
  if (to === 'start' || to === 'end') return to
  if (value === undefined) throw badRequest(`value is missing: expected the ${to} as an integer`)
  return to === 'offset' ? value : to === 'shift' ? { shift: value } : { timestamp: value }
}
