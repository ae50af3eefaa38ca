// Builds the planner's input from the metadata and the brokers' load reports.

import { hostOf } from '../../src/base/address.ts'
import { isActive, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/metadata/image.ts'
import { pendingTarget } from '../state/planned-moves.ts'
import type { BrokerLimits } from '../state/replica-capacity.ts'
import { countsOfCluster } from '../state/replica-counts.ts'
import { shouldYieldAt } from './layout.ts'
import type { PlannerBroker, PlannerInput, PlannerPartition, Work } from './types.ts'

/** The share of a broker's spare disk space that a plan may use. The rest is left for logs that grow meanwhile. */
const USABLE_SHARE = 0.8

export interface ReplicaLoad {
  readonly topicId: string
  readonly partition: number
  readonly sizeBytes: number
  /** The traffic of this replica's clients. It does not include replication. */
  readonly producedBytesPerSecond: number
  readonly fetchedBytesPerSecond: number
}

export interface BrokerLoad {
  /** The bytes that can be written before moves to the broker pause, or -1 if that is unknown. */
  readonly spareBytes: number
  /** The broker's throttles for the data that it sends to and receives for new replicas. */
  readonly sendBytesPerSecond: number
  readonly receiveBytesPerSecond: number
  readonly replicas: readonly ReplicaLoad[]
}

export interface ClusterState {
  readonly image: MetadataImage
  readonly limits: BrokerLimits
  /** The load reports, keyed by broker id. */
  readonly loads: ReadonlyMap<number, BrokerLoad>
}

export type Goal =
  | { readonly kind: 'balance' }
  | { readonly kind: 'decommission'; readonly brokerId: number }
  /** Replaces the replicas of brokers that are gone, in the partitions that still have a leader. */
  | { readonly kind: 'replace'; readonly brokerIds: readonly number[] }
  | { readonly kind: 'replicationFactor'; readonly topic: string; readonly replicationFactor: number }

export interface ModelPartition extends PlannerPartition {
  readonly topic: TopicImage
  readonly partition: number
  readonly state: PartitionImage
  /** The target of the partition's running or queued move, if it has one. */
  readonly pending: readonly number[] | undefined
  readonly producedBytesPerSecond: number
}

/** The measurements of one topic, indexed by partition. A size is -1 if no in-sync replica has reported it. */
interface TopicLoad {
  readonly sizes: number[]
  readonly produced: number[]
  readonly fetched: number[]
}

export function* modelOf(cluster: ClusterState, goal: Goal): Work<PlannerInput<ModelPartition>> {
  const { image } = cluster
  const leaving = leavingBrokers(image, goal)
  const loads = yield* loadsByTopic(cluster)
  const pendingBytes = new Map<number, number>()
  const ids = new Set(image.brokers.keys())
  const fenced = new Set([...ids].filter((id) => image.brokers.get(id)!.fenced))
  const topics: ModelPartition[][] = []
  let count = 0
  for (const topic of image.topics.values()) {
    const load = loads.byTopic.get(topic.id)
    const estimate = meanSize(load?.sizes ?? []) ?? loads.meanSizeBytes
    const factor = goal.kind === 'replicationFactor' && goal.topic === topic.name ? goal.replicationFactor : undefined
    const partitions: ModelPartition[] = []
    for (let partition = 0; partition < topic.partitions.length; partition++) {
      if (shouldYieldAt(++count)) yield
      const state = topic.partitions[partition]!
      const pending = pendingTarget(image, topic, partition)
      // A queued move that would add a leaving broker is planned anew from the current replicas.
      const isDiscarded = pending?.some((id) => leaving.includes(id) && !state.replicas.includes(id)) === true
      const replicas = pending === undefined || isDiscarded ? state.replicas : pending
      const size = load?.sizes[partition] ?? -1
      const sizeBytes = size < 0 ? estimate : size
      let isHealthy = state.leader !== -1
      for (const id of replicas) {
        ids.add(id)
        if (state.isr.includes(id)) continue
        isHealthy &&= leaving.includes(id)
        if (pending !== undefined) pendingBytes.set(id, (pendingBytes.get(id) ?? 0) + sizeBytes)
      }
      const producedBytesPerSecond = load?.produced[partition] ?? 0
      partitions.push({
        topic,
        partition,
        state,
        pending,
        replicas,
        // The ISR may still list a fenced broker, whose replica must not be preferred to one that is available.
        isr: fenced.size === 0 ? state.isr : state.isr.filter((id) => !fenced.has(id)),
        replicationFactor: factor ?? (pending ?? replicas).length,
        sizeBytes,
        producedBytesPerSecond,
        bytesPerSecond: producedBytesPerSecond + (load?.fetched[partition] ?? 0),
        isPinned: !isHealthy || pending !== undefined || (size < 0 && goal.kind === 'balance')
      })
    }
    topics.push(partitions)
  }
  const brokers = [...ids]
    .sort((a, b) => a - b)
    .map((id) => brokerOf(cluster, id, leaving.includes(id), pendingBytes.get(id) ?? 0))
  return { brokers, topics, scope: goal.kind === 'balance' ? 'all' : 'required' }
}

/** A broker that was unregistered while it still had replicas counts as leaving for every goal. */
export function leavingBrokers(image: MetadataImage, goal: Goal): readonly number[] {
  const named = goal.kind === 'decommission' ? [goal.brokerId] : goal.kind === 'replace' ? goal.brokerIds : []
  return [...named, ...[...countsOfCluster(image).keys()].filter((id) => !image.brokers.has(id))]
}

function brokerOf(cluster: ClusterState, id: number, isLeaving: boolean, pendingBytes: number): PlannerBroker {
  const { image, limits, loads } = cluster
  const broker = image.brokers.get(id)
  const spareBytes = loads.get(id)?.spareBytes ?? -1
  return {
    id,
    rack: broker?.rack ?? '',
    host: hostOf(broker?.address ?? ''),
    status: isLeaving ? 'leaving' : isActive(broker) ? 'available' : 'unavailable',
    roomBytes: limits.full.includes(id) ? -1 : spareBytes < 0 ? Infinity : spareBytes * USABLE_SHARE - pendingBytes,
    replicasMax: limits.replicas.get(id) ?? Infinity
  }
}

/**
 * Combines the reports of each partition's replicas. The size is that of the largest in-sync replica. The traffic is
 * the sum over all replicas, because a former leader has served part of it.
 */
function* loadsByTopic({
  image,
  loads
}: ClusterState): Work<{ readonly byTopic: ReadonlyMap<string, TopicLoad>; readonly meanSizeBytes: number }> {
  const byTopic = new Map<string, TopicLoad>()
  let count = 0
  let measured = 0
  let totalBytes = 0
  for (const [brokerId, { replicas }] of loads) {
    for (const { topicId, partition, sizeBytes, producedBytesPerSecond, fetchedBytesPerSecond } of replicas) {
      if (shouldYieldAt(++count)) yield
      const partitions = image.topics.get(topicId)?.partitions
      const state = partitions?.[partition]
      if (state === undefined) continue
      let load = byTopic.get(topicId)
      if (load === undefined) {
        const filled = (value: number) => partitions!.map(() => value)
        byTopic.set(topicId, (load = { sizes: filled(-1), produced: filled(0), fetched: filled(0) }))
      }
      load.produced[partition]! += producedBytesPerSecond
      load.fetched[partition]! += fetchedBytesPerSecond
      if (!state.isr.includes(brokerId)) continue
      load.sizes[partition] = Math.max(load.sizes[partition]!, sizeBytes)
      measured++
      totalBytes += sizeBytes
    }
  }
  return { byTopic, meanSizeBytes: Math.round(totalBytes / Math.max(measured, 1)) }
}

function meanSize(sizes: readonly number[]): number | undefined {
  const known = sizes.filter((size) => size >= 0)
  return known.length === 0 ? undefined : Math.round(known.reduce((sum, size) => sum + size, 0) / known.length)
}
