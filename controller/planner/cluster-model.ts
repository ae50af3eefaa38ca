// Builds the planner's input from the metadata and the brokers' load reports.

import { declaredHost, hostOfBroker, needlesslyColocatedIn } from '../../src/lib/metadata/broker-host.ts'
import { isInternalTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import { isActive, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/lib/metadata/image.ts'
import { pendingTarget } from '../state/planned-moves.ts'
import type { BrokerLimits } from '../state/replica-capacity.ts'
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
  /** Moves co-located replicas of internal topics to other hosts. See `needsSpreadingIn`. */
  | { readonly kind: 'spread' }
  | { readonly kind: 'decommission'; readonly brokerIds: readonly number[] }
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

/** The combined reports. Partitions are numbered across all topics, in the order of the image. */
interface PartitionLoads {
  /** A size is -1 if no in-sync replica has reported it. */
  readonly sizes: Float64Array
  readonly produced: Float64Array
  readonly fetched: Float64Array
  readonly meanSizeBytes: number
}

export function* modelOf(cluster: ClusterState, goal: Goal): Work<PlannerInput<ModelPartition>> {
  const { image } = cluster
  const ids = new Set(image.brokers.keys())
  const loads = yield* combineLoads(cluster)
  const diskOf = (id: number) => declaredHost(image, id)
  const pendingBytes = new Map<number | string, number>()
  const scope = goal.kind === 'balance' || goal.kind === 'spread' ? 'all' : 'required'
  const isIncluded = goal.kind === 'spread' ? needsSpreadingIn(image) : () => true
  const fenced = new Set([...image.brokers.keys()].filter((id) => image.brokers.get(id)!.fenced))
  const topics: ModelPartition[][] = []
  let count = 0
  for (const topic of image.topics.values()) {
    const estimate = meanSize(loads.sizes, count, topic.partitions.length) ?? loads.meanSizeBytes
    const factor = goal.kind === 'replicationFactor' && goal.topic === topic.name ? goal.replicationFactor : undefined
    const partitions: ModelPartition[] = []
    for (let partition = 0; partition < topic.partitions.length; partition++, count++) {
      if (shouldYieldAt(count)) yield
      const state = topic.partitions[partition]!
      const pending = pendingTarget(image, topic, partition)
      // A queued move that would add a leaving broker is planned anew from the current replicas.
      const isDiscarded = pending?.some((id) => isLeaving(image, goal, id) && !state.replicas.includes(id)) === true
      const replicas = pending === undefined || isDiscarded ? state.replicas : pending
      const size = loads.sizes[count]!
      const sizeBytes = size < 0 ? estimate : size
      let isHealthy = state.leader !== -1
      for (const id of replicas) {
        ids.add(id)
        if (state.isr.includes(id)) continue
        isHealthy &&= isLeaving(image, goal, id)
        if (pending !== undefined) pendingBytes.set(diskOf(id), (pendingBytes.get(diskOf(id)) ?? 0) + sizeBytes)
      }
      const producedBytesPerSecond = loads.produced[count]!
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
        bytesPerSecond: producedBytesPerSecond + loads.fetched[count]!,
        isPinned: !isHealthy || pending !== undefined || (size < 0 && scope === 'all') || !isIncluded(topic, state)
      })
    }
    topics.push(partitions)
  }
  const brokers = [...ids]
    .sort((a, b) => a - b)
    .map((id) => brokerOf(cluster, goal, id, pendingBytes.get(diskOf(id)) ?? 0))
  return { brokers, topics, scope }
}

/**
 * Returns a predicate for the partitions that are spread regardless of balance.mode. An internal topic is created on
 * first use, possibly while only one host is up.
 */
export function needsSpreadingIn(image: MetadataImage): (topic: TopicImage, state: PartitionImage) => boolean {
  const isColocated = needlesslyColocatedIn(image)
  return ({ name }, { replicas }) => isInternalTopic(image, name) && isColocated(replicas)
}

/** A broker that was unregistered while it still had replicas counts as leaving for every goal. */
export function isLeaving(image: MetadataImage, goal: Goal, id: number): boolean {
  if (!image.brokers.has(id)) return true
  return 'brokerIds' in goal && goal.brokerIds.includes(id)
}

function brokerOf(cluster: ClusterState, goal: Goal, id: number, pendingBytes: number): PlannerBroker {
  const { image, limits, loads } = cluster
  const broker = image.brokers.get(id)
  const spareBytes = loads.get(id)?.spareBytes ?? -1
  return {
    id,
    rack: broker?.rack ?? '',
    host: hostOfBroker(broker),
    disk: broker?.hostId,
    status: isLeaving(image, goal, id) ? 'leaving' : isActive(broker) ? 'available' : 'unavailable',
    roomBytes: limits.full.includes(id) ? -1 : spareBytes < 0 ? Infinity : spareBytes * USABLE_SHARE - pendingBytes,
    replicasMax: limits.replicas.get(id) ?? Infinity
  }
}

/**
 * Combines the reports of each partition's replicas. The size is that of the largest in-sync replica. The traffic is
 * the sum over all replicas, because a former leader has served part of it.
 */
function* combineLoads({ image, loads }: ClusterState): Work<PartitionLoads> {
  const firsts = new Map<string, number>()
  const isrs: (readonly number[])[] = []
  const ends: number[] = []
  for (const { id, partitions } of image.topics.values()) {
    firsts.set(id, isrs.length)
    const end = isrs.length + partitions.length
    for (const { isr } of partitions) {
      ends.push(end)
      if (shouldYieldAt(isrs.push(isr))) yield
    }
  }
  const sizes = new Float64Array(isrs.length).fill(-1)
  const produced = new Float64Array(isrs.length)
  const fetched = new Float64Array(isrs.length)
  let count = 0
  for (const [brokerId, { replicas }] of loads) {
    for (const load of replicas) {
      if (shouldYieldAt(++count)) yield
      const first = firsts.get(load.topicId)
      if (first === undefined || first + load.partition >= ends[first]!) continue
      const at = first + load.partition
      produced[at]! += load.producedBytesPerSecond
      fetched[at]! += load.fetchedBytesPerSecond
      if (load.sizeBytes > sizes[at]! && isrs[at]!.includes(brokerId)) sizes[at] = load.sizeBytes
    }
  }
  return { sizes, produced, fetched, meanSizeBytes: meanSize(sizes, 0, sizes.length) ?? 0 }
}

/** Returns the mean of the known sizes among the `count` that start at `first`, or undefined if none is known. */
function meanSize(sizes: Float64Array, first: number, count: number): number | undefined {
  let known = 0
  let total = 0
  for (let at = first; at < first + count; at++) {
    if (sizes[at]! < 0) continue
    known++
    total += sizes[at]!
  }
  return known === 0 ? undefined : Math.round(total / known)
}
