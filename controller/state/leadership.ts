// Computes leader and ISR changes for brokers that join, leave or drain, for leader rebalancing, and for elections that
// an admin requests.

import { err, fault, ok, type Fault, type Result } from '../../src/base/error-code.ts'
import { topicSetting } from '../../src/config/resolver.ts'
import { topicByName, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import {
  activeIn,
  electLeader,
  electSuccessor,
  uncleanElectionEnabled,
  unfencedIn,
  type CanLead,
  type ElectionOutcome
} from './election.ts'
import { accept, type CommandResult, type Decision, type KeepAlive } from './command-result.ts'

/** The changes to one partition. Absent fields are left unchanged. */
export type PartitionUpdate = Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition' | 'partitionEpoch'>

export function partitionChange(topic: TopicImage, partition: number, change: PartitionUpdate): PartitionChangeRecord {
  const partitionEpoch = topic.partitions[partition]!.partitionEpoch + 1
  return { kind: 'partitionChange', topicId: topic.id, partition, partitionEpoch, ...change }
}

/** Returns the change that makes `elected` the leader. After an unclean election, the ISR contains only the leader. */
export function electedChange(elected: ElectionOutcome, isr: readonly number[] | undefined): PartitionUpdate {
  if (elected.unclean) return { leader: elected.leader, isr: [elected.leader], leaderRecovering: true }
  return isr === undefined ? { leader: elected.leader } : { leader: elected.leader, isr }
}

export interface RemovalOptions {
  /**
   * If true, the broker is removed from an ISR even if it is the last member. A partition whose ISR becomes empty needs
   * an unclean election.
   */
  readonly diskLost: boolean
  /** True if a new incarnation of the broker has registered. See `canResumeAlone`. */
  readonly restarted?: boolean
  /**
   * The brokers that have a working connection to the controller. If this list is set, a broker is removed from an ISR
   * only if the ISR has another broker that is unfenced and in this list. Otherwise the ISR is kept, because any of its
   * brokers could be the first to come back online.
   */
  readonly responsive?: readonly number[] | undefined
}

/**
 * Removes `brokerId` as the leader of all its partitions, and removes it from every ISR that has other members. If the
 * broker is the last member of an ISR, it stays there, because no other replica has all acknowledged records. Such a
 * partition has no leader until the broker returns.
 */
export function removeFromPartitions(
  image: MetadataImage,
  brokerId: number,
  { diskLost, responsive, restarted }: RemovalOptions,
  keepAlive: KeepAlive
): PartitionChangeRecord[] {
  const remaining = responsive && new Set(responsive.filter(unfencedIn(image)))
  return changePartitions(image, (topic, old) => {
    keepAlive()
    const inIsr = old.isr.includes(brokerId)
    const leads = old.leader === brokerId
    if (!inIsr && !leads) return undefined
    const others = old.isr.filter((id) => id !== brokerId)
    const isr =
      restarted && !diskLost && canResumeAlone(image, topic, old, brokerId)
        ? [brokerId]
        : diskLost || others.some((id) => remaining?.has(id) ?? true)
          ? others
          : old.isr
    const shrunk = isr.length < old.isr.length ? isr : undefined
    if (!leads) return shrunk === undefined ? undefined : { isr: shrunk }
    const elected = electSuccessor(
      image,
      { replicas: old.replicas, isr },
      brokerId,
      uncleanElectionEnabled(image, topic.id)
    )
    // By convention, the last element of a leaderless partition's ISR is its most recent leader.
    const isKeptLeaderless = elected.leader === -1 && shrunk === undefined && others.length > 0
    return electedChange(elected, isKeptLeaderless ? [...others, brokerId] : shrunk)
  })
}

/**
 * True if a restarted broker should become the only ISR member instead of leaving the ISR. The broker must have been
 * the last leader, and all other members must be fenced. Without this rule, the partition could wait forever for a
 * member that never returns. The rule does not apply with flush.mode=replicated, where a restarted broker may have lost
 * committed records.
 */
function canResumeAlone(image: MetadataImage, topic: TopicImage, old: PartitionImage, brokerId: number): boolean {
  const lastLeader = old.leader === -1 ? old.isr.at(-1) : old.leader
  return (
    lastLeader === brokerId &&
    !old.isr.some((id) => id !== brokerId && unfencedIn(image)(id)) &&
    topicSetting(image, topic.id, 'flush.mode') === 'sync'
  )
}

/**
 * Removes fenced brokers from every ISR that contains `brokerId`. The broker `brokerId` must have a working connection
 * to the controller; see `RemovalOptions`.
 */
export interface RemoveFencedPeers {
  readonly kind: 'removeFencedPeers'
  readonly brokerId: number
}

export function removeFencedPeers(
  image: MetadataImage,
  { brokerId }: RemoveFencedPeers,
  keepAlive: KeepAlive
): CommandResult<undefined> {
  const isUnfenced = unfencedIn(image)
  return accept(
    undefined,
    !isUnfenced(brokerId)
      ? []
      : changePartitions(image, (_topic, old) => {
          keepAlive()
          if (!old.isr.includes(brokerId)) return undefined
          // Keep the leader even if it is fenced, which happens only while a multi-entry command is incomplete.
          const isr = old.isr.filter((id) => id === old.leader || isUnfenced(id))
          return isr.length < old.isr.length ? { isr } : undefined
        })
  )
}

/** Elects `brokerId`, which has just become eligible, for each leaderless partition that it is allowed to lead. */
export function electWhereLeaderless(
  image: MetadataImage,
  brokerId: number,
  keepAlive: KeepAlive
): PartitionChangeRecord[] {
  return changePartitions(image, (topic, old) => {
    keepAlive()
    if (old.leader !== -1 || !old.replicas.includes(brokerId) || awaitsLogEnds(old)) return undefined
    const elected = electLeader(old, (id) => id === brokerId, uncleanElectionEnabled(image, topic.id))
    return elected.leader === -1 ? undefined : electedChange(elected, undefined)
  })
}

export interface DrainReply {
  /** The number of partitions whose leadership moved to another broker. */
  readonly moved: number
  /** The number of partitions that the broker still leads because no other broker is eligible yet. */
  readonly remaining: number
}

/**
 * Transfers the leaderships of broker `brokerId` to other ISR members. Also removes the broker from the ISR of each
 * partition that another broker leads. The broker stays in the ISR of a leaderless partition, because the other members
 * may never come back online.
 */
export function transferLeaderships(
  image: MetadataImage,
  brokerId: number,
  keepAlive: KeepAlive
): Decision<DrainReply> {
  const active = activeIn(image)
  const canLead: CanLead = (id) => id !== brokerId && active(id)
  let moved = 0
  let remaining = 0
  const records = changePartitions(image, (_topic, old) => {
    keepAlive()
    const others = old.isr.filter((id) => id !== brokerId)
    if (old.leader !== brokerId) return old.leader !== -1 && old.isr.includes(brokerId) ? { isr: others } : undefined
    const { leader } = electLeader({ replicas: old.replicas, isr: others }, canLead, false)
    if (leader === -1) {
      remaining++
      return undefined
    }
    moved++
    return { leader, isr: others }
  })
  return { reply: { moved, remaining }, records }
}

/** True if any partition that `brokerId` leads has another replica on an active broker, whether in sync or not. */
export function canTransferAny(image: MetadataImage, brokerId: number): boolean {
  const active = activeIn(image)
  for (const { partitions } of image.topics.values()) {
    for (const { leader, replicas } of partitions) {
      if (leader === brokerId && replicas.some((id) => id !== brokerId && active(id))) return true
    }
  }
  return false
}

/** Elects leaders for the leaderless partitions of a topic for which unclean elections have just been enabled. */
export function electUncleanly(image: MetadataImage, topic: TopicImage): PartitionChangeRecord[] {
  return changeTopicPartitions(topic, (old) => {
    const elected = old.leader === -1 && !awaitsLogEnds(old) ? electLeader(old, activeIn(image), true) : undefined
    return elected === undefined || elected.leader === -1 ? undefined : electedChange(elected, undefined)
  })
}

// ---- requested elections --------------------------------------------------------------------------------

export interface ElectLeaders {
  readonly kind: 'electLeaders'
  /** The partitions, without duplicates. An empty list selects all partitions that need an election. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
  /** If true, elect any active replica for a leaderless partition. If false, elect the preferred leader. */
  readonly unclean: boolean
}

export interface ElectResult {
  readonly topic: string
  readonly partition: number
  readonly fault: Fault | undefined
}

export function electLeaders(
  image: MetadataImage,
  command: ElectLeaders,
  keepAlive: KeepAlive
): CommandResult<readonly ElectResult[]> {
  const active = activeIn(image)
  const reply: ElectResult[] = []
  const records: PartitionChangeRecord[] = []
  const all = command.partitions.length === 0
  for (const { topic: name, partition } of all ? allPartitions(image) : command.partitions) {
    keepAlive()
    const topic = topicByName(image, name)
    const old = topic?.partitions[partition]
    if (topic === undefined || old === undefined) {
      const unknown = fault('UNKNOWN_TOPIC_OR_PARTITION', `partition ${partition} of topic ${name} does not exist`)
      reply.push({ topic: name, partition, fault: unknown })
      continue
    }
    const change = command.unclean ? electAnyReplica(old, active) : electPreferred(old, active)
    if (change.ok) records.push(partitionChange(topic, partition, change.value))
    if (change.ok || !all) reply.push({ topic: name, partition, fault: change.ok ? undefined : change.fault })
  }
  return accept(reply, records)
}

function electPreferred(old: PartitionImage, canLead: CanLead): Result<PartitionUpdate> {
  const preferred = old.replicas[0]!
  if (old.leader === preferred) {
    return err('ELECTION_NOT_NEEDED', `the preferred leader ${preferred} is already the leader`)
  }
  if (!old.isr.includes(preferred) || !canLead(preferred)) {
    return err(
      'PREFERRED_LEADER_NOT_AVAILABLE',
      `the preferred leader ${preferred} is ${canLead(preferred) ? 'not in the ISR' : 'fenced or draining'}`,
      'retry once the preferred leader is active and in sync'
    )
  }
  return ok({ leader: preferred })
}

function electAnyReplica(old: PartitionImage, canLead: CanLead): Result<PartitionUpdate> {
  if (old.leader !== -1) {
    return err('ELECTION_NOT_NEEDED', `the partition already has a leader, broker ${old.leader}`)
  }
  const elected = electLeader(old, canLead, true)
  if (elected.leader === -1) {
    return err(
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      `none of the replicas ${old.replicas.join(', ')} is active`,
      'start one of these brokers'
    )
  }
  return ok(electedChange(elected, undefined))
}

export interface RebalanceLeaders {
  readonly kind: 'rebalanceLeaders'
  /** The brokers that have been unfenced for long enough to become leaders again. */
  readonly brokers: readonly number[]
  /** The maximum number of leaders that this command may change. */
  readonly max: number
}

/**
 * Moves leadership of up to `max` partitions back to their preferred leaders. Replies with the number of leaders
 * changed.
 */
export function rebalanceLeaders(image: MetadataImage, command: RebalanceLeaders): CommandResult<number> {
  const active = activeIn(image)
  const canLead: CanLead = (id) => command.brokers.includes(id) && active(id)
  let left = command.max
  const records = changePartitions(image, (_topic, old) => {
    if (left === 0 || old.leader === -1) return undefined
    const change = electPreferred(old, canLead)
    if (!change.ok) return undefined
    left--
    return change.value
  })
  return accept(records.length, records)
}

/** Moves leadership from brokers whose disks are full to other ISR members. */
export interface MoveLeadersOffFullBrokers {
  readonly kind: 'moveLeadersOffFullBrokers'
  readonly full: readonly number[]
  /** Brokers that must not become leaders, because their disks were full recently. */
  readonly excluded: readonly number[]
}

/**
 * Moves leadership away from brokers with a full disk, and replies with the number of leaders changed. Such a broker
 * remains the leader if no other ISR member has disk space.
 */
export function moveLeadersOffFullBrokers(
  image: MetadataImage,
  { full, excluded }: MoveLeadersOffFullBrokers,
  keepAlive: KeepAlive
): CommandResult<number> {
  const active = activeIn(image)
  const canLead: CanLead = (id) => !full.includes(id) && !excluded.includes(id) && active(id)
  const records = changePartitions(image, (_topic, old) => {
    keepAlive()
    if (!full.includes(old.leader)) return undefined
    const { leader } = electLeader(old, canLead, false)
    return leader === -1 ? undefined : { leader }
  })
  return accept(records.length, records)
}

// ---- iteration ------------------------------------------------------------------------------------------

export function changePartitions(
  image: MetadataImage,
  decide: (topic: TopicImage, old: PartitionImage) => PartitionUpdate | undefined
): PartitionChangeRecord[] {
  const records: PartitionChangeRecord[] = []
  for (const topic of image.topics.values()) records.push(...changeTopicPartitions(topic, (old) => decide(topic, old)))
  return records
}

function changeTopicPartitions(
  topic: TopicImage,
  decide: (old: PartitionImage) => PartitionUpdate | undefined
): PartitionChangeRecord[] {
  const records: PartitionChangeRecord[] = []
  for (const [partition, old] of topic.partitions.entries()) {
    const change = decide(old)
    if (change !== undefined) records.push(partitionChange(topic, partition, change))
  }
  return records
}

function* allPartitions(image: MetadataImage): Generator<{ topic: string; partition: number }> {
  for (const topic of image.topics.values()) {
    for (const partition of topic.partitions.keys()) yield { topic: topic.name, partition }
  }
}
