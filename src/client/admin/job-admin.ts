// The admin operations for single jobs. A request can go to any broker, which forwards it to the group coordinator.

import { JOBS_PER_PAGE_MAX } from '../../lib/base/job-state.ts'
import type { JobContent as WireContent, QueueJob as WireJob } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { callBroker } from './admin-caller.ts'
import type { JobAdmin, JobContent, JobPosition, JobState, QueueJob } from './job-types.ts'

const LIMIT = { name: 'limit', min: 1, max: JOBS_PER_PAGE_MAX, defaultValue: 50 }
const PARTITION = { name: 'partition', min: 0, max: 2 ** 31 - 1, defaultValue: 0 }

export function jobAdmin(cluster: ClusterClient): JobAdmin {
  const alter = (name: 'retryJob' | 'cancelJob') => async (group: string, job: JobPosition) => {
    const { previousState } = await callBroker(cluster, methods.queues[name], { group, ...positionOf(job) })
    return { previousState: previousState as JobState }
  }
  return {
    listJobs: async (group, { from, limit, state }) => {
      const request = { group, state, from: from ? positionOf(from) : null, limit: integerOption(limit, LIMIT) }
      const { jobs, next, unavailable } = await callBroker(cluster, methods.queues.listJobs, request)
      return {
        jobs: jobs.map(toJob),
        next: next ?? undefined,
        unavailable: unavailable.map(({ partition, status, topic }) => ({ topic, partition, error: errorOf(status)! }))
      }
    },
    describeJob: async (group, job) =>
      toJob(await callBroker(cluster, methods.queues.describeJob, { group, ...positionOf(job) })),
    retryJob: alter('retryJob'),
    cancelJob: alter('cancelJob')
  }
}

/** A partition number that overflows on the wire would name another job. */
function positionOf({ offset, partition, topic }: JobPosition): JobPosition {
  return { topic, partition: integerOption(partition, PARTITION), offset }
}

function toJob(job: WireJob): QueueJob {
  return {
    ...positionOf(job),
    state: job.state as JobState,
    attempts: job.attempts,
    memberId: job.memberId || undefined,
    worker: job.worker || undefined,
    lastError: job.lastError || undefined,
    dueAt: job.dueAt || undefined,
    since: job.since || undefined,
    canceled: job.canceled,
    content: job.content ? toContent(job.content) : undefined,
    contentError: errorOf(job.contentStatus)
  }
}

function toContent({
  headers,
  headersTruncated,
  key,
  keyBytes,
  timestamp,
  value,
  valueBytes
}: WireContent): JobContent {
  return {
    timestamp,
    key: key ?? null,
    value: value ?? null,
    headers: headers.map((header) => ({ key: header.key, value: header.value ?? null })),
    keyBytes,
    valueBytes,
    headersTruncated
  }
}
