// The routes for single jobs of a queue.

import { Hono } from 'hono'

import { JOB_STATES } from '../../../base/job-state.ts'
import type { JobContent, QueueJob } from '../../../client/types.ts'
import { integer, oneOf, optional, text } from '../../../http/server/fields.ts'
import type { JobRow, JobRows } from '../../api/queues.ts'
import type { ConsoleEnv } from '../context.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { ID } from './queues.ts'
import { bytesOf } from './records.ts'

const JOBS_PER_PAGE = 25
const JOB = { id: ID, topic: text(249, 1), partition: integer(0, 2 ** 31 - 1), offset: integer() }

export const jobRoutes = new Hono<ConsoleEnv>()
  .get('/queue/jobs', async (c) => {
    const { id, state, topic, ...position } = queryOf(c, {
      id: ID,
      state: oneOf(...JOB_STATES),
      topic: optional(JOB.topic),
      partition: optional(JOB.partition, 0),
      offset: optional(JOB.offset, 0)
    })
    const from = topic === undefined ? undefined : { topic, ...position }
    const { jobs, next, unavailable } = await c.var.weir.admin.listJobs(id, { state, from, limit: JOBS_PER_PAGE })
    return c.json({
      items: jobs.map(rowOf),
      next,
      unavailable: unavailable.map((one) => `${one.topic}:${one.partition} (${one.error.message})`)
    } satisfies JobRows)
  })
  .get('/queue/job', async (c) => {
    const { id, ...job } = queryOf(c, JOB)
    return c.json(rowOf(await c.var.weir.admin.describeJob(id, job)))
  })
  .post('/queue/job/retry', async (c) => {
    const { id, ...job } = await bodyOf(c, JOB)
    return c.json(await c.var.weir.admin.retryJob(id, job))
  })
  .delete('/queue/job', async (c) => {
    const { id, ...job } = await bodyOf(c, JOB)
    return c.json(await c.var.weir.admin.cancelJob(id, job))
  })

function rowOf({ content, contentError, ...job }: QueueJob): JobRow {
  return { ...job, content: content && contentOf(content), contentError: contentError?.message }
}

function contentOf({ headers, headersTruncated, key, keyBytes, timestamp, value, valueBytes }: JobContent) {
  return {
    timestamp,
    key: bytesOf(key, keyBytes),
    value: bytesOf(value, valueBytes),
    headers: headers.map((header) => ({ key: header.key, value: bytesOf(header.value, header.value?.length ?? 0) })),
    headersTruncated,
    truncated: headersTruncated || keyBytes > (key?.length ?? 0) || valueBytes > (value?.length ?? 0)
  }
}
