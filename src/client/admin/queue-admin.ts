// The admin operations for queues. A request can go to any broker, which forwards it to the group coordinator.

import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import type { QueueSummary as WireSummary, RedriveCursor } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { errorOf } from '../../lib/rpc/status-codec.ts'
import { integerOption, TIMEOUT_MS } from '../arguments/numeric-options.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { asWeirError, failureReason } from '../errors.ts'
import { callBroker } from './admin-caller.ts'
import type {
  JobCountEnd,
  QueueDescription,
  QueueSummary,
  RedriveOptions,
  RedriveResult,
  SkippedDeadLetter,
  UnfinishedJobs
} from './queue-types.ts'

const LIMIT = { name: 'limit', min: 1, max: Number.MAX_SAFE_INTEGER, defaultValue: Number.MAX_SAFE_INTEGER }
const STEP_RECORDS = 1_000
const SKIPPED_LISTED_MAX = 1_000
const STALL_RETRY_MS = 100
const COUNT_TIMEOUT_MS = 5_000

export async function listQueues(cluster: ClusterClient): Promise<readonly QueueSummary[]> {
  return (await callBroker(cluster, methods.queues.listQueues, {})).queues.map(toSummary)
}

export async function describeQueue(cluster: ClusterClient, group: string): Promise<QueueDescription> {
  const { deadLetterTopic, keepsDeadJobs, partitions, replayedIfDeleted, summary, workers } = await callBroker(
    cluster,
    methods.queues.describeQueue,
    {
      group
    }
  )
  return {
    ...toSummary(summary!),
    deadLetterTopic: deadLetterTopic ?? undefined,
    ...(typeof keepsDeadJobs === 'boolean' && { keepsDeadJobs }),
    ...(typeof replayedIfDeleted === 'number' && { replayedIfDeleted }),
    workers,
    partitions: partitions.map(({ counts, deadLetterStatus, status, ...partition }) => ({
      ...partition,
      ...counts!,
      deadLetterError: errorOf(deadLetterStatus),
      error: errorOf(status)
    }))
  }
}

export async function countUnfinishedJobs(
  cluster: ClusterClient,
  topic: string,
  before?: readonly JobCountEnd[]
): Promise<UnfinishedJobs> {
  if (before?.length === 0) return { queues: [] }
  const deadlineMs = cluster.nowMs + Math.min(cluster.timeoutMs, COUNT_TIMEOUT_MS)
  try {
    const request = { topic, before: before ?? [] }
    const { lacksQueue, queues } = await cluster.callBroker(methods.queues.countUnfinishedJobs, request, deadlineMs)
    if (!lacksQueue || queues.length > 0) return { queues }
    return { queues, unknown: 'the topic may have delayed jobs, but has no queue that counts them' }
  } catch (caught) {
    cluster.lifetime.throwIfEnded()
    const error = asWeirError(caught)
    if (!(error instanceof WeirError)) throw error
    return { queues: [], unknown: failureReason(error) }
  }
}

/** Adds up the jobs of one queue in several topics. */
export function jobsOfQueue(group: string, counts: readonly UnfinishedJobs[]): UnfinishedJobs {
  const failed = counts.find(({ unknown }) => unknown !== undefined)
  if (failed !== undefined) return failed
  const own = counts.flatMap(({ queues }) => queues).filter((one) => one.group === group)
  const jobs = own.reduce((sum, one) => sum + one.jobs, 0)
  return { queues: jobs === 0 ? [] : [{ group, jobs, exact: own.every(({ exact }) => exact) }] }
}

export async function deleteQueue(cluster: ClusterClient, group: string): Promise<void> {
  await callBroker(cluster, methods.queues.deleteQueue, { group })
}

/** Rejects only if the redrive cannot start. A later error is part of the result, so that the counts are not lost. */
export async function redriveQueue(
  cluster: ClusterClient,
  group: string,
  options: RedriveOptions = {}
): Promise<RedriveResult> {
  const limit = integerOption(options.limit, LIMIT)
  const stallMs = integerOption(options.stallTimeoutMs, {
    ...TIMEOUT_MS,
    name: 'stallTimeoutMs',
    defaultValue: cluster.timeoutMs
  })
  const begin = () => callBroker(cluster, methods.queues.redriveQueue, { group, cursor: null, limit: 0 })
  const first = await begin()
  let { cursor } = first
  const totalOffsets = offsetsIn(cursor)
  const progress = { redriven: 0, skipped: 0, totalOffsets, remainingOffsets: totalOffsets }
  const skippedLetters: SkippedDeadLetter[] = []
  let expiredOffsets = 0
  let error: WeirError | undefined
  let progressMs = cluster.nowMs
  try {
    while (cursor !== null && progress.redriven < limit && options.signal?.aborted !== true) {
      // Without a limit, a partition that does not respond holds up no others.
      const stepLimit = options.limit === undefined ? 0 : Math.min(limit - progress.redriven, STEP_RECORDS)
      const request = { group, cursor, limit: stepLimit }
      const step = await callBroker(cluster, methods.queues.redriveQueue, request)
      cursor = step.cursor
      const remainingOffsets = offsetsIn(cursor)
      const hasProgress = step.redriven + step.skipped.length > 0 || remainingOffsets < progress.remainingOffsets
      progress.redriven += step.redriven
      progress.skipped += step.skipped.length
      progress.remainingOffsets = remainingOffsets
      expiredOffsets += step.expiredOffsets
      skippedLetters.push(...step.skipped.slice(0, SKIPPED_LISTED_MAX - skippedLetters.length))
      options.onProgress?.({ ...progress })
      const last = cursor === null ? errorOf(step.status) : undefined
      if (last?.code === ErrorCode.POLICY_VIOLATION) throw last
      if (hasProgress) progressMs = cluster.nowMs
      else if (cluster.nowMs - progressMs < stallMs) await cluster.lifetime.sleep(STALL_RETRY_MS)
      else
        throw errorOf(step.status) ?? weirError('REQUEST_TIMED_OUT', `the redrive made no progress for ${stallMs} ms`)
    }
    // A redrive that finds nothing to read removes the skipped and deleted letters from the queue's count.
    if (cursor === null && totalOffsets > 0) await begin()
  } catch (caught) {
    if (!(caught instanceof WeirError)) throw caught
    error = caught
  }
  return { deadLetterTopic: first.deadLetterTopic, ...progress, skippedLetters, expiredOffsets, error }
}

function offsetsIn(cursor: RedriveCursor | null): number {
  return (cursor?.ranges ?? []).reduce((sum, { endOffset, offset }) => sum + endOffset - offset, 0)
}

function toSummary({ counts, ...summary }: WireSummary): QueueSummary {
  return { ...summary, ...counts! }
}
