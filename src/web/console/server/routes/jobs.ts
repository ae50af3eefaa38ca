// The routes for single jobs of a queue.

import { yieldToEventLoop } from '../../../../lib/base/async.ts'
import { JOB_STATES } from '../../../../lib/base/job-state.ts'
import { decodeJob } from '../../../../client/admin/job-decoding.ts'
import { foundParts } from '../../../../client/search/decoded-forms.ts'
import type { QueueJob } from '../../../../client/types.ts'
import { integer, oneOf, optional, text } from '../../../http/server/fields.ts'
import { Hono } from '../../../http/server/hono-package.ts'
import type { JobRow, JobRows } from '../../api/queues.ts'
import type { ConsoleContext, ConsoleEnv } from '../context.ts'
import { bodyOf, queryOf } from '../parameters.ts'
import { contentOf, DETAIL_BYTES, LISTED_BYTES } from '../records/record-content.ts'
import { ID } from './queues.ts'
import { DECODE } from './records.ts'

const JOBS_PER_PAGE = 25
const JOB = { id: ID, topic: text(249, 1), partition: integer(0, 2 ** 31 - 1), offset: integer() }

type DecodedParts = ReturnType<typeof foundParts>

export const jobRoutes = new Hono<ConsoleEnv>()
  .get('/queue/jobs', async (c) => {
    const { decode, id, state, topic, ...position } = queryOf(c, {
      id: ID,
      state: oneOf(...JOB_STATES),
      topic: optional(JOB.topic),
      partition: optional(JOB.partition, 0),
      offset: optional(JOB.offset, 0),
      decode: DECODE
    })
    const from = topic === undefined ? undefined : { topic, ...position }
    const { jobs, next, unavailable } = await c.var.weir.admin.listJobs(id, { state, from, limit: JOBS_PER_PAGE })
    return c.json({
      items: decode ? await decodedRows(c, id, jobs) : jobs.map((job) => rowOf(job)),
      next,
      unavailable: unavailable.map((one) => `${one.topic}:${one.partition} (${one.error.message})`)
    } satisfies JobRows)
  })
  .get('/queue/job', async (c) => {
    const { decode, id, ...position } = queryOf(c, { ...JOB, decode: DECODE })
    const job = await c.var.weir.admin.describeJob(id, position)
    if (!decode || job.content === undefined) return c.json(rowOf(job))
    const decoded = await decodeJob(c.env.decoders.get(c.var.weir), job.topic, job.content)
    return c.json(rowOf(job, foundParts(decoded, DETAIL_BYTES)))
  })
  .post('/queue/job/retry', async (c) => {
    const { id, ...job } = await bodyOf(c, JOB)
    return c.json(await c.var.weir.admin.retryJob(id, job))
  })
  .delete('/queue/job', async (c) => {
    const { id, ...job } = await bodyOf(c, JOB)
    return c.json(await c.var.weir.admin.cancelJob(id, job))
  })

function rowOf({ content, contentError, ...job }: QueueJob, decoded?: DecodedParts): JobRow {
  return { ...job, content: content && contentOf({ ...content, ...decoded }), contentError: contentError?.message }
}

/** Decodes one job at a time, because even a small one can take much time and memory. */
async function decodedRows(c: ConsoleContext, id: string, jobs: readonly QueueJob[]): Promise<readonly JobRow[]> {
  const { signal, weir } = c.var
  const decoder = c.env.decoders.get(weir)
  const rows: JobRow[] = []
  for (const job of jobs) {
    signal.throwIfAborted()
    const { content, offset, partition, topic } = job
    const describe = () => weir.admin.describeJob(id, { topic, partition, offset })
    rows.push(rowOf(job, content && foundParts(await decodeJob(decoder, topic, content, describe), LISTED_BYTES)))
    await yieldToEventLoop(c.env.timers)
  }
  return rows
}
