// The admin operations for jobs. A request can go to any broker, which forwards it to the group coordinator.

import { JOB_SAMPLE_SIZE, JOBS_PER_PAGE_MAX } from '../../lib/base/job-state.ts'
import type { Method } from '../../lib/ports.ts'
import type {
  CancelJobsRequest,
  JobContent as WireContent,
  JobCursor,
  JobRequest,
  QueueJob as WireJob,
  UnlistedPartition
} from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { callBroker, deadlineOf } from './admin-caller.ts'
import { isJobId } from './job-arguments.ts'
import type {
  CanceledJobs,
  CancelJobsOptions,
  JobAdmin,
  JobContent,
  JobFilter,
  JobId,
  JobPosition,
  JobState,
  QueueJob
} from './job-types.ts'
import { checksOf, warnOfOtherTimestamp } from './saved-position.ts'

const LIMIT = { name: 'limit', min: 1, max: JOBS_PER_PAGE_MAX, defaultValue: 50 }
const PARTITION = { name: 'partition', min: 0, max: 2 ** 31 - 1, defaultValue: 0 }

export function jobAdmin(cluster: ClusterClient): JobAdmin {
  const alter = (name: 'retryJob' | 'cancelJob') => async (group: string, job: JobPosition | JobId) => {
    const request = requestOf(group, job)
    const { createdQueue, previousState, timestamp } = await callForJob(cluster, methods.queues[name], request)
    warnOfOtherTimestamp(name, request, timestamp)
    return { previousState: previousState as JobState, ...(createdQueue === true && { createdQueue }) }
  }
  return {
    listJobs: async (group, { from, limit, state }) => {
      const request = { group, state, from: from ? positionOf(from) : null, limit: integerOption(limit, LIMIT) }
      const { jobs, next, unavailable } = await callBroker(cluster, methods.queues.listJobs, request)
      return {
        jobs: jobs.map(toJob),
        next: next ?? undefined,
        unavailable: unavailable.map(toUnavailable)
      }
    },
    describeJob: async (group: string, job: JobPosition | JobId) =>
      toJob(await callForJob(cluster, methods.queues.describeJob, requestOf(group, job))),
    retryJob: alter('retryJob'),
    cancelJob: alter('cancelJob'),
    cancelJobs: (group, filter, options) => cancelJobs(cluster, group, filter, options)
  }
}

/** A broker cannot tell a mistyped topic from a new one, so its error would be retried until the timeout. */
async function callForJob<Res>(cluster: ClusterClient, method: Method<JobRequest, Res>, job: JobRequest): Promise<Res> {
  const deadlineMs = deadlineOf(cluster)
  if (job.deduplicationId !== undefined) await cluster.trackTopic(job.topic, deadlineMs)
  return cluster.callBroker(method, job, deadlineMs)
}

function requestOf(group: string, job: JobPosition | JobId): JobRequest {
  // A broker that ignores the id must not find a job at the position.
  if (isJobId(job)) return { group, topic: job.topic, partition: 0, offset: -1, deduplicationId: job.deduplicationId }
  return { group, ...positionOf(job), ...checksOf(job) }
}

async function cancelJobs(
  cluster: ClusterClient,
  group: string,
  { dueFromMs, dueToMs, fromMs, headers = {}, key, states = [], toMs, topic }: JobFilter,
  { dryRun = false, onProgress }: CancelJobsOptions = {}
): Promise<CanceledJobs> {
  const filter = {
    states,
    fromMs,
    toMs,
    dueFromMs,
    dueToMs,
    key: key === undefined ? undefined : Buffer.from(key),
    headers: Object.entries(headers).map(([name, value]) => ({ key: name, value: Buffer.from(value) }))
  }
  await cluster.trackTopic(topic, deadlineOf(cluster))
  let result: CanceledJobs = { count: 0, sample: [], unavailable: [], createdQueue: false }
  let cursor: JobCursor | null | undefined = null
  do {
    const request: CancelJobsRequest = { group, topic, filter, dryRun, cursor }
    const step = await callBroker(cluster, methods.queues.cancelJobs, request)
    const totalPartitions = step.partitionCount
    cursor = step.cursor
    result = {
      count: result.count + step.count,
      sample: [...result.sample, ...step.sample.map(toJob)].slice(0, JOB_SAMPLE_SIZE),
      unavailable: [...result.unavailable, ...step.unavailable.map(toUnavailable)],
      createdQueue: result.createdQueue || step.createdQueue
    }
    onProgress?.({ count: result.count, searchedPartitions: cursor?.partition ?? totalPartitions, totalPartitions })
  } while (cursor)
  return result
}

function toUnavailable({ partition, status, topic }: UnlistedPartition) {
  return { topic, partition, error: errorOf(status)! }
}

/** A partition number that overflows on the wire would name another job. */
function positionOf({ offset, partition, topic }: JobPosition): JobPosition {
  return { topic, partition: integerOption(partition, PARTITION), offset }
}

function toJob(job: WireJob): QueueJob {
  return {
    ...positionOf(job),
    ...(job.deduplicationId !== undefined && { deduplicationId: job.deduplicationId }),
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
