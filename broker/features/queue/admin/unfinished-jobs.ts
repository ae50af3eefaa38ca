// Counts the unfinished jobs that the queues of this coordinator would lose with a topic or its oldest records.

import { ErrorCode, valueOf, WeirError } from '../../../../src/lib/base/error-code.ts'
import { groupByKey } from '../../../../src/lib/base/maps.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import type {
  CountUnfinishedJobsRequest,
  CountUnfinishedJobsResponse,
  QueueJobCount,
  ShareInspection
} from '../../../../src/lib/rpc/messages.ts'
import type { BrokerCaller } from '../../../cluster/broker-calls.ts'
import {
  listsJobs,
  PageKind,
  startOffsetOf,
  totalsOf,
  type DeliveryState
} from '../../../group/share/delivery-state.ts'
import { countListed, countRedriven } from './queue-counts.ts'
import { askLeaders, type QueueDescriptionDependencies } from './queue-description.ts'
import { readQueues } from './stored-queue.ts'

/** Rejects with a WeirError if a state or a leader is unavailable, because a partial count would look harmless. */
export async function countUnfinishedJobs(
  deps: QueueDescriptionDependencies,
  { before, topic }: CountUnfinishedJobsRequest,
  { principal, timeoutMs }: BrokerCaller
): Promise<CountUnfinishedJobsResponse> {
  const groupIds = valueOf(deps.groups.listShareGroups(NODE)).map(({ groupId }) => groupId)
  const queues = (await readQueues(deps, groupIds, NODE)).flatMap((found) => {
    if (found.ok) return [found.value]
    if (found.fault.code === ErrorCode.GROUP_ID_NOT_FOUND) return []
    // The original message may name a group that the caller may not describe.
    throw new WeirError({ code: found.fault.code, message: 'the state of a queue is unavailable' })
  })
  const ends = new Map(before.map(({ offset, partition }) => [partition, offset]))
  const affected = queues.flatMap(({ groupId: group, partitions }) =>
    partitions
      .filter((one) => one.topic === topic)
      .flatMap(({ partition, state, topicId }) => {
        const countBefore = before.length === 0 ? Number.MAX_SAFE_INTEGER : (ends.get(partition) ?? -1)
        const startOffset = state === undefined ? -1 : startOffsetOf(state)
        const refresh = state?.pages?.some(listsJobs) === true
        const share = { group, topic, topicId, partition, startOffset, countBefore, refresh, resume: false }
        return startOffset < countBefore ? [{ share, state }] : []
      })
  )
  const reports = await askLeaders(
    deps,
    affected.map(({ share }) => share),
    timeoutMs
  )
  const counts = affected.map(({ share, state }, index): QueueJobCount => {
    const report = reports[index]!
    if (!('status' in report))
      throw new WeirError({ code: report.code, message: `the leader of ${topic}:${share.partition} is unavailable` })
    // Without a refresh, the leader may still hold the state from before a reset.
    const jobs = share.refresh ? report.loaded?.unfinishedBefore : undefined
    const count = typeof jobs === 'number' ? { jobs, exact: true } : countStored(state, report, share.countBefore)
    return { group: share.group, ...count }
  })
  // The letter of a redriven job can be its only copy.
  for (const { groupId: group, partitions } of queues) {
    if (deps.settingsOf(group).deadLetterTopic !== topic) continue
    counts.push({ group, jobs: partitions.reduce((sum, { state }) => sum + countRedriven(state), 0), exact: false })
  }
  const visible = sumByQueue(counts).map((one) =>
    deps.access.isAuthorized(principal, 'describeGroup', one.group) ? one : { ...one, group: '' }
  )
  const isRead = queues.some(({ partitions }) => partitions.some((one) => one.topic === topic))
  return { queues: visible, lacksQueue: !isRead }
}

function countStored(
  state: DeliveryState | undefined,
  { highWatermark, logStartOffset }: ShareInspection,
  before: number
) {
  const end = Math.min(before, highWatermark)
  const records = Math.max(end - logStartOffset, 0)
  if (state === undefined) return { jobs: records, exact: false }
  const { firstOffset = end, unfinished = 0 } = totalsOf(state, PageKind.parked) ?? {}
  const parked = firstOffset < end ? unfinished : 0
  return { jobs: Math.min(countListed(state, logStartOffset, end) + parked, records), exact: parked === 0 }
}

export function sumByQueue(counts: readonly QueueJobCount[]): QueueJobCount[] {
  const byGroup = groupByKey(
    counts.filter(({ jobs }) => jobs > 0),
    ({ group }) => group
  )
  return Array.from(byGroup, ([group, all]) => ({
    group,
    jobs: all.reduce((sum, { jobs }) => sum + jobs, 0),
    exact: all.every(({ exact }) => exact)
  })).sort((a, b) => (a.group < b.group ? -1 : 1))
}
