// The routes for queues: the list, one queue with its partitions and workers, pause, redrive and deletion.

import type { QueueCounts, QueueSummary } from '../../../../client/types.ts'
import { boolean, integer, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { QueueOverview, QueuePartitionRow, QueueRow, QueueWorkerRow, RedriveOutcome } from '../../api/queues.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { pageOf } from '../paging.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { TOPICS_SHOWN } from './group-views.ts'

export const ID = text(32_767, 1)
/** A redrive stops after this long, so that its request ends before the browser's timeout. */
const REDRIVE_MS = 15_000

const COUNT_SORTS = {
  ready: ({ ready }: QueueCounts) => ready,
  inFlight: ({ inFlight }: QueueCounts) => inFlight,
  waiting: ({ waiting }: QueueCounts) => waiting,
  scheduled: ({ scheduled }: QueueCounts) => scheduled,
  blocked: ({ blocked }: QueueCounts) => blocked,
  dead: ({ dead, deadPending }: QueueCounts) => dead + deadPending,
  oldest: ({ oldestMs }: QueueCounts) => oldestMs
}

export const queueRoutes = new Hono<ConsoleEnv>()
  .get('/queues', async (c) => {
    const { items, total } = pageOf(c, await c.var.weir.admin.listQueues(), {
      text: ({ group, topics }) => `${group} ${topics.join(' ')}`,
      sorts: { name: ({ group }) => group, workers: ({ workerCount }) => workerCount, ...COUNT_SORTS }
    })
    return c.json({ items: items.map(rowOf), total })
  })
  .get('/unfinished-jobs', async (c) =>
    c.json(await c.var.weir.admin.countUnfinishedJobs(queryOf(c, { topic: ID }).topic))
  )
  .get('/queue', async (c) => {
    const { deadLetterTopic, partitions, workers: _workers, ...summary } = await describe(c)
    return c.json({ ...rowOf(summary), deadLetterTopic, partitionCount: partitions.length } satisfies QueueOverview)
  })
  .get('/queue/partitions', async (c) => {
    const rows = (await describe(c)).partitions.map(
      ({ deadLetterError, error, ...partition }): QueuePartitionRow => ({
        ...partition,
        error: error?.message,
        deadLetterError: deadLetterError?.message
      })
    )
    const nameOf = ({ partition, topic }: QueuePartitionRow) => `${topic}:${partition}`
    return c.json(pageOf(c, rows, { text: nameOf, sorts: { partition: nameOf, ...COUNT_SORTS } }))
  })
  .get('/queue/workers', async (c) => {
    const rows = (await describe(c)).workers.map(
      ({ clientId, host, memberId, partitions }): QueueWorkerRow => ({
        clientId,
        host,
        memberId,
        partitions: partitions.length
      })
    )
    return c.json(
      pageOf(c, rows, {
        text: ({ clientId, host, memberId }) => `${clientId} ${memberId} ${host}`,
        sorts: { client: ({ clientId, memberId }) => `${clientId} ${memberId}`, host: ({ host }) => host }
      })
    )
  })
  .post('/queue/redrive', async (c) => {
    const { id, limit } = await bodyOf(c, { id: ID, limit: optional(integer(1)) })
    const deadlineMs = c.env.clock.monotonicMs() + REDRIVE_MS
    const stop = new AbortController()
    const { error, redriven, remainingOffsets, skipped } = await c.var.weir.admin.redriveQueue(id, {
      ...(limit === undefined ? {} : { limit }),
      signal: stop.signal,
      onProgress: () => {
        if (c.var.signal.aborted || c.env.clock.monotonicMs() > deadlineMs) stop.abort()
      }
    })
    return c.json({ redriven, skipped, remainingOffsets, error: error?.message } satisfies RedriveOutcome)
  })
  .post('/queue/pause', async (c) => {
    const { id, paused } = await bodyOf(c, { id: ID, paused: boolean })
    await c.var.weir.admin[paused ? 'pauseQueue' : 'resumeQueue'](id)
    return c.json({})
  })
  .delete('/queue', async (c) => {
    await c.var.weir.admin.deleteQueue((await bodyOf(c, { id: ID })).id)
    return c.json({})
  })

function describe(c: ConsoleContext) {
  return c.var.weir.admin.describeQueue(queryOf(c, { id: ID }).id)
}

function rowOf(summary: QueueSummary): QueueRow {
  return { ...summary, topics: summary.topics.slice(0, TOPICS_SHOWN), topicCount: summary.topics.length }
}
