// Reports the offsets of this broker's replicas, what its leaders know about their followers, and the state that
// decides retention and compaction. Only the holds of queues need requests to other brokers.

import { forEachYielding, withTimeout } from '../../../src/lib/base/async.ts'
import { valueOf, weirError } from '../../../src/lib/base/error-code.ts'
import { pacer } from '../../../src/lib/base/pacer.ts'
import { isStalled } from '../../../src/lib/base/stall.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { findTopic } from '../../../src/lib/access/visible-topics.ts'
import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import type { Clock, Timers } from '../../../src/lib/ports.ts'
import type {
  ConfigEntry,
  DescribeReplicasRequest,
  DescribeReplicasResponse,
  FollowerProgress,
  LocalReplica,
  PartitionReplica,
  ReplicaStorage,
  SegmentDescription
} from '../../../src/lib/rpc/messages.ts'
import { partitionMetadata } from '../../../src/lib/rpc/topic-metadata.ts'
import type { RetainedSegment } from '../../log/retention.ts'
import type { FollowerSyncState } from '../replication/isr.ts'
import type { LookupDependencies } from '../lookup.ts'
import type { Partition } from '../partition.ts'
import { refreshJobHolds, reportHolds, visibleHolds } from './hold-report.ts'

const PARTITIONS_MAX = 10_000
/** A slow coordinator must not make this broker look unreachable. The last known holds are then reported. */
const HOLDS_WAIT_MS = 1_000
const CORRUPT_RANGES_MAX = 10
/** A follower counts as throttled for this long after a throttle has held back its records. */
const THROTTLED_MS = 5_000

const TOPIC_SETTINGS = [
  'cleanup.policy',
  'max.compaction.lag.ms',
  'min.cleanable.dirty.ratio',
  'min.compaction.lag.ms',
  'min.insync.replicas',
  'retention.bytes',
  'retention.ms',
  'segment.bytes',
  'segment.ms'
] as const
/** These are reported only to a principal that may describe the cluster's settings. */
const BROKER_SETTINGS = ['log.retention.check.interval.ms', 'replica.lag.time.max.ms'] as const

export interface ReplicaStatusDependencies extends LookupDependencies {
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly timers: Timers
  readonly peers: { readonly disconnected: Iterable<number> }
}

/** Rejects with a WeirError if the topic does not exist, or if the principal is not authorized to describe it. */
export async function describeReplicas(
  deps: ReplicaStatusDependencies,
  principal: Principal,
  request: DescribeReplicasRequest
): Promise<DescribeReplicasResponse> {
  const { access, clock, config, replicas, timers } = deps
  if (request.partitions.length > PARTITIONS_MAX) {
    throw weirError(
      'INVALID_REQUEST',
      `too many partitions in one request: ${request.partitions.length} (limit ${PARTITIONS_MAX})`
    )
  }
  const image = deps.image()
  if (image.offset < 0) throw weirError('LEADER_NOT_AVAILABLE', 'this broker has not loaded the cluster metadata yet')
  const topic = valueOf(findTopic(access, principal, image, request.topic))
  const hasStorage = request.includeStorage && access.isAuthorized(principal, 'describeTopicConfigs', topic.name)
  const indexes = request.partitions.length === 0 ? [...topic.partitions.keys()] : [...new Set(request.partitions)]
  if (hasStorage) await refreshHolds(deps, topic.id, indexes)
  const partitions: PartitionReplica[] = []
  let sample: Partition | undefined
  await forEachYielding(timers, indexes, 1, (index) => {
    const assigned = topic.partitions[index]
    if (assigned === undefined) return
    const hosted = replicas.partition(topic.id, index)
    sample ??= hosted
    partitions.push({
      metadata: partitionMetadata(index, assigned),
      replica: hosted === undefined ? null : describeReplica(deps, principal, hosted, hasStorage)
    })
  })
  return {
    brokerId: config['node.id'],
    metadataOffset: image.offset,
    topicId: topic.id,
    partitionCount: topic.partitions.length,
    timeMs: Math.round(clock.wallMs()),
    diskFull: sample?.log.health.isDiskFull ?? false,
    fencedBrokers: [...image.brokers.values()].filter(({ fenced }) => fenced).map(({ id }) => id),
    canWrite: access.isAuthorized(principal, 'produce', topic.name),
    canRead: access.isAuthorized(principal, 'fetch', topic.name),
    partitions,
    settings: hasStorage && sample !== undefined ? settingsOf(deps, principal, sample) : []
  }
}

async function refreshHolds(
  { replicas, timers }: ReplicaStatusDependencies,
  topicId: string,
  indexes: readonly number[]
): Promise<void> {
  const led = indexes
    .flatMap((index) => replicas.partition(topicId, index) ?? [])
    .filter(({ leader }) => leader !== undefined)
  const timeout = new Error()
  await withTimeout(timers, pacer(timers)(led, refreshJobHolds), HOLDS_WAIT_MS, () => timeout).catch(
    (error: unknown) => {
      if (error !== timeout) throw error
    }
  )
}

function describeReplica(
  deps: ReplicaStatusDependencies,
  principal: Principal,
  partition: Partition,
  hasStorage: boolean
): LocalReplica {
  const { leader, log } = partition
  return {
    role: log.offline ? 'failed' : partition.role,
    logStartOffset: log.logStartOffset,
    lastStableOffset: log.lastStableOffset,
    highWatermark: log.highWatermark,
    logEndOffset: log.logEndOffset,
    ackableOffset: partition.ackableEnd,
    stalledMs: Math.round(log.health.stalledMs),
    stalled: isStalled(log.health.stalledMs, partition.sinceOutageMs),
    underMinIsr: leader?.hasMinIsr === false,
    ...(partition.heldWrites && { rejectsWrites: true }),
    followers: Array.from(leader?.followers.values() ?? [], (one) => describeFollower(deps, one, partition)),
    corrupt: log.corruptRanges
      .slice(0, CORRUPT_RANGES_MAX)
      .map(({ from, to }) => ({ firstOffset: from.offset, lastOffset: to.offset - 1 })),
    storage: hasStorage && log.isOpen ? describeStorage(deps, principal, partition) : null
  }
}

function describeFollower(
  { clock, peers }: ReplicaStatusDependencies,
  { ackOffset, id, lastCaughtUpMs, rebuildWait, throttledMs }: FollowerSyncState,
  { leader, log: { logEndOffset } }: Partition
): FollowerProgress {
  const nowMs = clock.monotonicMs()
  return {
    brokerId: id,
    acknowledgedOffset: ackOffset,
    // The follower of an idle partition sends no acknowledgements, so its `lastCaughtUpMs` does not advance.
    sinceCaughtUpMs: ackOffset >= logEndOffset ? 0 : lastCaughtUpMs === 0 ? -1 : Math.round(nowMs - lastCaughtUpMs),
    throttled: nowMs - throttledMs < THROTTLED_MS,
    // Any follower that can copy the log again does so at once, or has a reason to wait.
    rebuildWait: rebuildWait ?? (leader!.lacksRecords(id) ? 'upgrade' : undefined),
    disconnected: [...peers.disconnected].includes(id)
  }
}

function describeStorage(
  { access }: ReplicaStatusDependencies,
  principal: Principal,
  { log }: Partition
): ReplicaStorage {
  const { segments } = log.retention.input
  const { plan } = log.cleanup
  const { progress, range } = log.compaction
  const { head } = log.tier
  return {
    sizeBytes: log.sizeBytes,
    segments: segments.length,
    oldestSegment: describeSegment(segments[0]!, segments[1]?.baseOffset),
    activeSegment: describeSegment(segments.at(-1)!),
    deletableSegments: plan.deletedSegments,
    holds: visibleHolds(access, principal, reportHolds(plan)),
    compaction: progress ?? null,
    cleanableOffset: range?.endOffset ?? -1,
    dirtyRatio: range?.dirtyRatio ?? 0,
    compactionDue: log.compaction.releasedRange()?.isDue ?? false,
    ...(log.retention.isTiered && {
      tier: {
        localStartOffset: log.localLogStartOffset,
        endOffset: head?.root ? head.endOffset : -1,
        sizeBytes: head?.bytes ?? 0
      }
    })
  }
}

function describeSegment(segment: RetainedSegment, endOffset = segment.nextOffset): SegmentDescription {
  return {
    baseOffset: segment.baseOffset,
    endOffset,
    sizeBytes: segment.sizeBytes,
    firstTimestamp: clampTimestamp(segment.firstTimestamp ?? -1),
    newestTimestamp: clampTimestamp(segment.newestMs)
  }
}

/** A producer may send any 64-bit timestamp, and the time of a write has a fractional part. */
function clampTimestamp(timestamp: number): number {
  return Math.min(Math.round(timestamp), Number.MAX_SAFE_INTEGER)
}

function settingsOf(deps: ReplicaStatusDependencies, principal: Principal, partition: Partition): ConfigEntry[] {
  const { access, config } = deps
  const brokerSettings = access.isAuthorized(principal, 'describeClusterConfigs') ? BROKER_SETTINGS : []
  return [
    ...TOPIC_SETTINGS.map((key) => ({ key, value: String(partition.config[key]) })),
    ...brokerSettings.map((key) => ({ key, value: String(config[key]) })),
    // This setting overrides the topic's retention and compaction, so it is part of the topic's effective settings.
    { key: 'log.cleanup.paused', value: String(config['log.cleanup.paused']) }
  ]
}
