// Lists, retries and cancels the jobs of a queue. The group's coordinator authorizes each request, and then calls the
// partition leaders.

import { auditChange } from '../../../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../../../src/lib/access/operations.ts'
import {
  ErrorCode,
  fault,
  throwIf,
  valueOf,
  WeirError,
  weirError,
  type Fault
} from '../../../../src/lib/base/error-code.ts'
import { FEATURE_LEVELS } from '../../../../src/lib/base/features.ts'
import {
  countJobs,
  countUnfinished,
  isJobState,
  JOB_STATES,
  jobName,
  JOBS_PER_PAGE_MAX,
  type JobState
} from '../../../../src/lib/base/job-state.ts'
import { NODE, type Principal } from '../../../../src/lib/base/principal.ts'
import { checkFeatureLevel } from '../../../../src/lib/metadata/feature-level.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import type {
  AlterJobResponse,
  JobPosition,
  JobRequest,
  ListJobsRequest,
  ListJobsResponse,
  QueueJob,
  UnlistedPartition
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import { inspectQueues, type QueueDescriptionDependencies as Dependencies } from './queue-description.ts'
import { copiedJobsFault, readQueue, type StoredQueue } from './stored-queue.ts'

const JOBS_PER_PAGE = 50
const TOPIC_LENGTH_MAX = 249
const START: JobPosition = { topic: '', partition: 0, offset: 0 }
const HIDDEN = statusOf(
  fault('TOPIC_AUTHORIZATION_FAILED', 'the content and the error of a job need READ on its topic')
)

export function checkJobsEnabled(image: { readonly featureLevel: number }): Fault | undefined {
  const error = checkFeatureLevel(image, FEATURE_LEVELS.jobQueues, 'access to single jobs')
  return error && { ...error, code: ErrorCode.UNSUPPORTED_VERSION }
}

/** Returns the state, or throws a WeirError. */
export function checkJobQuery(state: string, limit: number): JobState {
  if (limit < 1 || limit > JOBS_PER_PAGE_MAX)
    throw weirError('INVALID_REQUEST', `invalid limit ${limit}: expected 1 to ${JOBS_PER_PAGE_MAX}`)
  if (isJobState(state)) return state
  throw weirError('INVALID_REQUEST', `invalid job state "${state.slice(0, 40)}": expected ${JOB_STATES.join(', ')}`)
}

export function jobNotFound(job: JobRequest): WeirError {
  const name = jobName({ ...job, topic: job.topic.slice(0, TOPIC_LENGTH_MAX) })
  return weirError('RESOURCE_NOT_FOUND', `queue ${job.group} has no job ${name}`, 'it may be finished or canceled')
}

export async function listJobs(
  deps: Dependencies,
  request: ListJobsRequest,
  { principal, timeoutMs }: BrokerCaller
): Promise<ListJobsResponse> {
  const group = request.group
  const from = request.from ?? START
  const limit = request.limit || JOBS_PER_PAGE
  throwIf(deps.access.authorize(principal, actionOf('Queues/ListJobs'), group))
  const state = checkJobQuery(request.state, limit)
  // The counts, the series of calls and the last call each get a share of the timeout.
  const caller = { principal: NODE, timeoutMs: Math.ceil(timeoutMs / 3) }
  const queue = valueOf(await readQueue(deps.groups, group, principal))
  const partitions = queue.partitions.filter(({ partition, topic }) =>
    topic === from.topic ? partition >= from.partition : topic > from.topic
  )
  const [inspected] = await inspectQueues(deps, [{ ...queue, partitions }], timeoutMs / 2)
  const deadlineMs = deps.clock.monotonicMs() + timeoutMs / 4
  const page = { jobs: [] as QueueJob[], unavailable: [] as UnlistedPartition[] }
  for (const [index, { partition, topic, topicId }] of partitions.entries()) {
    const { counts, status } = inspected!.partitions[index]!
    const offset = topic === from.topic && partition === from.partition ? from.offset : 0
    const failure = faultOf(status)
    // While a partition is loading, its stored counts can be outdated in all but their sum.
    const candidates = state === 'dead' ? countJobs(counts!, state) : countUnfinished(counts!)
    if (failure === undefined && candidates === 0) continue
    const room = limit - page.jobs.length
    if (room === 0 || page.unavailable.length === JOBS_PER_PAGE_MAX || deps.clock.monotonicMs() > deadlineMs)
      return { ...page, next: { topic, partition, offset } }
    try {
      throwIf(failure)
      const query = { group, topic, topicId, partition, offset, state, limit: room }
      const { jobs, nextOffset } = await deps.brokerCalls.callLeader(methods.replica.listShareJobs, query, caller)
      page.jobs.push(...jobs.map((job) => present(deps, queue, job, principal)))
      if (nextOffset >= 0) return { ...page, next: { topic, partition, offset: nextOffset } }
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      page.unavailable.push({ topic, partition, status: statusOf(error.fault()) })
    }
  }
  return { ...page, next: null }
}

export async function describeJob(
  deps: Dependencies,
  request: JobRequest,
  { principal, timeoutMs }: BrokerCaller
): Promise<QueueJob> {
  throwIf(deps.access.authorize(principal, actionOf('Queues/DescribeJob'), request.group))
  throwIf(deps.access.authorize(principal, 'describeTopic', request.topic))
  const { found, queue } = await locate(deps, request)
  const query = { ...request, topicId: found.topicId, state: '', limit: 1 }
  const { jobs } = await deps.brokerCalls.callLeader(methods.replica.listShareJobs, query, {
    principal: NODE,
    timeoutMs
  })
  if (jobs[0] === undefined) throw jobNotFound(request)
  return present(deps, queue, jobs[0], principal)
}

/** Needs the permissions of a worker, which could also accept or release the job. */
export async function alterJob(
  deps: Dependencies & { image(): MetadataImage },
  operation: 'Queues/RetryJob' | 'Queues/CancelJob',
  request: JobRequest,
  { principal, timeoutMs }: BrokerCaller
): Promise<AlterJobResponse> {
  const { access, brokerCalls } = deps
  const { group, ...job } = request
  throwIf(access.authorize(principal, actionOf(operation), group))
  throwIf(access.authorize(principal, 'fetch', job.topic))
  const audit = (error?: Fault) =>
    auditChange(access, principal, operation, { name: group, request: job, fault: error })
  try {
    const { found } = await locate(deps, request)
    throwIf(copiedJobsFault(deps.image(), group, found))
    const change = { ...request, topicId: found.topicId, cancel: operation === 'Queues/CancelJob' }
    const response = await brokerCalls.callLeader(methods.replica.alterShareJob, change, { principal: NODE, timeoutMs })
    audit()
    return response
  } catch (error) {
    if (error instanceof WeirError) audit(error.fault())
    throw error
  }
}

/** Rejects a partition in which the queue has no position, because its leader would choose one when it is called. */
async function locate({ groups }: Dependencies, job: JobRequest) {
  const queue = valueOf(await readQueue(groups, job.group, NODE))
  const found = queue.partitions.find(({ partition, topic }) => topic === job.topic && partition === job.partition)
  if (found?.state === undefined) throw jobNotFound(job)
  return { queue, found }
}

/** Names the worker, and removes what `principal` may not read. An error message often quotes the record. */
function present({ access }: Dependencies, { members }: StoredQueue, job: QueueJob, principal: Principal): QueueJob {
  const member = members.find(({ memberId }) => memberId === job.memberId)
  const named = member === undefined ? job : { ...job, worker: `${member.clientId.slice(0, 255)}@${member.clientHost}` }
  if (access.isAuthorized(principal, 'fetch', job.topic)) return named
  return { ...named, lastError: '', content: null, contentStatus: HIDDEN }
}
