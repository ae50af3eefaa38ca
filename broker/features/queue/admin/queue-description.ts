// Describes the queues of this coordinator, from their stored states and from what the partition leaders report.

import type { Access } from '../../../../src/lib/access/authorizer.ts'
import { yieldToEventLoop } from '../../../../src/lib/base/async.ts'
import { valueOf, type Fault } from '../../../../src/lib/base/error-code.ts'
import { NODE } from '../../../../src/lib/base/principal.ts'
import { StringSet } from '../../../../src/lib/base/string-map.ts'
import type { Clock, Timers } from '../../../../src/lib/ports.ts'
import { wireMember } from '../../../../src/lib/rpc/member-codec.ts'
import type {
  DescribeQueueResponse,
  InspectedShare,
  QueuePartition,
  QueueSummary,
  ShareInspection
} from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { faultOf, okStatus, statusOf } from '../../../../src/lib/rpc/status-codec.ts'
import type { BrokerCaller, BrokerCalls } from '../../../cluster/broker-calls.ts'
import { listsJobs, PageKind, startOffsetOf, totalsOf } from '../../../group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../../group/share/share-settings.ts'
import type { SharePartitionState } from '../../../group/share/share-requests.ts'
import { countDeadJobs } from './index-redrive.ts'
import { countFinished, countsOf, parkedCounts, totalOf } from './queue-counts.ts'
import { isWorkerQueue, QUEUES_PER_TURN, readQueue, type ShareGroupReader, type StoredQueue } from './stored-queue.ts'

export interface QueueDescriptionDependencies {
  readonly brokerId: number
  readonly clock: Clock
  readonly timers: Timers
  readonly access: Access
  readonly brokerCalls: BrokerCalls
  readonly groups: ShareGroupReader
  settingsOf(groupId: string, isWorkerQueue?: boolean): ShareGroupSettings
}

export interface InspectedQueue {
  readonly summary: QueueSummary
  readonly partitions: readonly QueuePartition[]
  /** The most finished or dead jobs that are still in the log. */
  readonly finished: number
}

/** Reports only whether the queue has the defaults of workers. Waits for a coordinator that is loading. */
export async function describeKind(
  { groups }: QueueDescriptionDependencies,
  groupId: string,
  { principal }: BrokerCaller
): Promise<DescribeQueueResponse> {
  const partitions = valueOf(await groups.readShareStates(groupId, principal))
  const group = valueOf(groups.describeShareGroup(groupId, principal))
  const workerQueue = isUsedByWorkers({ ...group, partitions })
  const unclaimed = !workerQueue && partitions.some(({ isUnclaimed }) => isUnclaimed)
  return { summary: null, workers: [], partitions: [], workerQueue, unclaimed }
}

/** A worker whose topics do not exist yet has left no mark in any partition. */
export function isUsedByWorkers({ members, partitions }: Pick<StoredQueue, 'members' | 'partitions'>): boolean {
  return (
    isWorkerQueue(partitions) ||
    partitions.some(({ isForWorkers }) => isForWorkers) ||
    members.some(({ isWorker }) => isWorker)
  )
}

/** Throws a WeirError if the queue does not exist on this broker. */
export async function describeQueue(
  deps: QueueDescriptionDependencies,
  groupId: string,
  { principal, timeoutMs }: BrokerCaller
): Promise<DescribeQueueResponse> {
  const queue = valueOf(await readQueue(deps.groups, groupId, principal))
  const [inspected] = await inspectQueues(deps, [queue], timeoutMs)
  const seesSettings = deps.access.isAuthorized(principal, 'describeGroupConfigs', groupId)
  const workerQueue = isUsedByWorkers(queue)
  const { autoOffsetReset, deadLetterTopic, keepsDeadJobs } = deps.settingsOf(groupId, workerQueue)
  // The error names the dead-letter topic, which is one of the group's settings.
  const redacted = ({ deadLetterStatus, ...partition }: QueuePartition): QueuePartition => {
    const error = faultOf(deadLetterStatus)
    return {
      ...partition,
      deadLetterStatus: statusOf(
        error && { code: error.code, message: 'the dead-letter topic does not accept the records' }
      )
    }
  }
  return {
    summary: inspected!.summary,
    workerQueue,
    replayedIfDeleted: autoOffsetReset === 'latest' ? 0 : inspected!.finished,
    workers: queue.members.map(wireMember),
    partitions: seesSettings ? inspected!.partitions : inspected!.partitions.map(redacted),
    ...(seesSettings && { deadLetterTopic, keepsDeadJobs: keepsDeadJobs || deadLetterTopic !== '' })
  }
}

/**
 * Computes the counts of every partition. It also makes the leaders write pending dead letters, which would otherwise
 * wait for the next worker after a leader change.
 */
export async function inspectQueues(
  deps: QueueDescriptionDependencies,
  queues: readonly StoredQueue[],
  timeoutMs: number
): Promise<readonly InspectedQueue[]> {
  const shares = queues.flatMap(({ groupId: group, members, partitions }) =>
    partitions.map((one): InspectedShare => {
      const { isForWorkers, isUnclaimed, partition, state, topic, topicId } = one
      const share = { topic, topicId, partition, group, startOffset: state === undefined ? -1 : startOffsetOf(state) }
      if (isCompleteCopy(one)) return { ...share, resume: false }
      return {
        ...share,
        resume:
          state !== undefined &&
          (countDeadJobs(state) > 0 ||
            state.losses !== undefined ||
            totalsOf(state, PageKind.redriven) !== undefined ||
            (members.length > 0 && needsLeader(deps, group, state))),
        recordsLosses:
          (isForWorkers ?? isUnclaimed ?? state?.isWorkerQueue) === true || deps.settingsOf(group).isHoldEnabled,
        refresh: members.length === 0 && needsLeader(deps, group, state)
      }
    })
  )
  const reports = await askLeaders(deps, shares, timeoutMs)
  const inspected: InspectedQueue[] = []
  let next = 0
  for (const [index, queue] of queues.entries()) {
    if (index > 0 && index % QUEUES_PER_TURN === 0) await yieldToEventLoop(deps.timers)
    const finished = queue.partitions.reduce((sum, { state }, at) => {
      const report = reports[next + at]!
      return sum + countFinished(state, 'status' in report ? report.logStartOffset : 0)
    }, 0)
    const { isHoldEnabled } = deps.settingsOf(queue.groupId, isUsedByWorkers(queue))
    const partitions = queue.partitions.map((one) =>
      describePartition(deps, queue, one, reports[next++]!, isHoldEnabled)
    )
    inspected.push({ summary: summarize(deps, queue, partitions), partitions, finished })
  }
  return inspected
}

/** A mirror keeps such a state current. A leader that loaded it would only make changes that the mirror then undoes. */
function isCompleteCopy({ isCopy, state }: SharePartitionState): boolean {
  return isCopy === true && state?.pages !== undefined
}

/** True if the counts can change without a member, because jobs become due, are scanned, or lose stored locks. */
function needsLeader(
  deps: QueueDescriptionDependencies,
  groupId: string,
  state: SharePartitionState['state']
): boolean {
  if (state === undefined) return false
  const { isDelayEnabled, ordering } = deps.settingsOf(groupId)
  return state.isWorkerQueue === true || state.pages?.some(listsJobs) === true || isDelayEnabled || ordering === 'key'
}

export async function askLeaders(
  { brokerCalls }: QueueDescriptionDependencies,
  shares: readonly InspectedShare[],
  timeoutMs: number
): Promise<readonly (ShareInspection | Fault)[]> {
  // An unresponsive leader must leave time for the response.
  const caller = { principal: NODE, timeoutMs: Math.ceil(timeoutMs / 2) }
  const reports = await brokerCalls.callLeaders(methods.replica.inspectShares, shares, caller)
  return reports.map((report) => ('status' in report ? (faultOf(report.status) ?? report) : report))
}

function describePartition(
  deps: QueueDescriptionDependencies,
  { groupId, members }: StoredQueue,
  stored: SharePartitionState,
  report: ShareInspection | Fault,
  isHoldEnabled: boolean
): QueuePartition {
  const { partition, state, topic } = stored
  const [inspection, error] = 'status' in report ? [report, undefined] : [undefined, report]
  // Without members or a refresh, the leader may still hold the state from before a reset.
  const current =
    inspection && (isCompleteCopy(stored) || (members.length === 0 && !needsLeader(deps, groupId, state)))
      ? { ...inspection, loaded: null }
      : inspection
  const heldBytes = isHoldEnabled ? (inspection?.heldBytes ?? undefined) : undefined
  const counts = { ...countsOf(state, current, deps.clock.wallMs()), ...(heldBytes !== undefined && { expiring: 0 }) }
  const { deadPending, expiring, inFlight } = counts
  const waiting = Math.max(counts.waiting - parkedCounts(state).waiting, 0)
  const { deadLetterTopic, maxRecordLocks } = deps.settingsOf(groupId)
  // Dead jobs that wait for the end of an upgrade use no locks.
  const lockedDead = deadLetterTopic === '' && state?.pages === undefined ? 0 : deadPending
  return {
    topic,
    partition,
    status: statusOf(error),
    startOffset: state === undefined ? -1 : startOffsetOf(state),
    endOffset: inspection?.highWatermark ?? -1,
    counts,
    ...(heldBytes !== undefined && heldBytes > 0 && { heldBytes }),
    atLimit: inFlight + waiting + lockedDead >= maxRecordLocks,
    unreadable: current?.loaded?.unreadable,
    waitingLimit: current?.loaded?.waitingLimit,
    behindTransaction: current?.loaded?.behindTransaction,
    deadBlocking: state && totalsOf(state, PageKind.blockedKeys)?.counts[0],
    rateLimited: current?.loaded?.rateLimited,
    sinceDeliveryMs: current?.loaded?.sinceDeliveryMs,
    deadLetterStatus: deadPending > 0 ? (inspection?.loaded?.deadLetterStatus ?? okStatus) : okStatus,
    expiringSetting: expiring > 0 ? inspection!.expiringSetting : ''
  }
}

function summarize(
  deps: QueueDescriptionDependencies,
  { groupId, groupState, members }: StoredQueue,
  partitions: readonly QueuePartition[]
): QueueSummary {
  const topics = new StringSet([
    ...partitions.map(({ topic }) => topic),
    ...members.flatMap((one) => one.subscribedTopicNames)
  ])
  return {
    group: groupId,
    state: groupState,
    coordinator: deps.brokerId,
    paused: deps.settingsOf(groupId).isPaused,
    workerCount: members.length,
    topics: [...topics].sort(),
    counts: totalOf(partitions.map(({ counts }) => counts!)),
    unavailablePartitions: partitions.filter(({ status }) => faultOf(status) !== undefined).length
  }
}
