// Leader and ISR changes: when a broker comes, goes or drains, to balance leaders, and when an admin requests
// elections.

import { fault, ok, refuse, type Fault, type Result } from '../../src/base/error-code.ts'
import { topicSetting } from '../../src/config/keys.ts'
import {
  NO_CONFIGS,
  topicByName,
  type MetadataImage,
  type PartitionImage,
  type TopicImage
} from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import { activeIn, electLeader, uncleanElectionEnabled, unfencedIn, type CanLead, type Elected } from './election.ts'
import { accept, type CommandResult, type Decision, type KeepAlive } from './command-result.ts'

/** Changes to one partition. A missing field leaves its value as it is. */
export type Change = Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition' | 'partitionEpoch'>

export function partitionChange(topic: TopicImage, partition: number, change: Change): PartitionChangeRecord {
  const partitionEpoch = topic.partitions[partition]!.partitionEpoch + 1
  return { kind: 'partitionChange', topicId: topic.id, partition, partitionEpoch, ...change }
}

/** Makes `elected` the leader. An unclean leader starts with an ISR of its own, since no other replica has its log. */
export function electedChange(elected: Elected, isr: readonly number[] | undefined): Change {
  if (elected.unclean) return { leader: elected.leader, isr: [elected.leader], leaderRecovering: true }
  return isr === undefined ? { leader: elected.leader } : { leader: elected.leader, isr }
}

export interface Removal {
  /** The broker leaves an ISR even as its last member. Only an unclean election gives that partition a leader again. */
  readonly diskLost: boolean
  /** A new process of the broker has registered. See `resumesAlone`. */
  readonly restarted?: boolean
  /**
   * If set, the broker leaves only the ISRs that keep one of these brokers, unfenced. The members of another ISR may
   * all be failing, or cut off from this controller, and it is unknown which of them will return.
   */
  readonly responsive?: readonly number[] | undefined
}

/**
 * Removes `brokerId` from all leaderships, and from the ISRs that have other members. The last member of an ISR stays
 * in it, since it alone has all acknowledged records: the partition has no leader until that broker is back.
 */
export function removeFromPartitions(
  image: MetadataImage,
  brokerId: number,
  { diskLost, responsive, restarted }: Removal,
  keepAlive: KeepAlive
): PartitionChangeRecord[] {
  const active = activeIn(image)
  const canLead: CanLead = (id) => id !== brokerId && active(id)
  const remaining = responsive && new Set(responsive.filter(unfencedIn(image)))
  return changePartitions(image, (topic, old) => {
    keepAlive()
    const inIsr = old.isr.includes(brokerId)
    const leads = old.leader === brokerId
    if (!inIsr && !leads) return undefined
    const others = old.isr.filter((id) => id !== brokerId)
    const isr =
      restarted && !diskLost && resumesAlone(image, topic, old, brokerId)
        ? [brokerId]
        : diskLost || others.some((id) => remaining?.has(id) ?? true)
          ? others
          : old.isr
    const shrunk = isr.length < old.isr.length ? isr : undefined
    if (!leads) return shrunk === undefined ? undefined : { isr: shrunk }
    const elected = electLeader({ replicas: old.replicas, isr }, canLead, uncleanElectionEnabled(image, topic.id))
    // The ISR of a leaderless partition ends with its last leader.
    const isKeptLeaderless = elected.leader === -1 && shrunk === undefined && others.length > 0
    return electedChange(elected, isKeptLeaderless ? [...others, brokerId] : shrunk)
  })
}

/**
 * Whether a restarted broker becomes the only member of the ISR instead of leaving it: it led last, and all other
 * members are fenced. Otherwise the partition would wait for every member, even one that never returns. With
 * flush.mode=replicated it does wait, since only a member that has not restarted is sure to have all committed records.
 */
function resumesAlone(image: MetadataImage, topic: TopicImage, old: PartitionImage, brokerId: number): boolean {
  const lastLeader = old.leader === -1 ? old.isr.at(-1) : old.leader
  return (
    lastLeader === brokerId &&
    !old.isr.some((id) => id !== brokerId && unfencedIn(image)(id)) &&
    topicSetting(image.configs.topics.get(topic.id) ?? NO_CONFIGS, 'flush.mode') === 'sync'
  )
}

/** Removes the fenced brokers from the ISRs of `brokerId`, which is responsive. See `Removal`. */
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
          // The leader is fenced only between the entries of a divided command.
          const isr = old.isr.filter((id) => id === old.leader || isUnfenced(id))
          return isr.length < old.isr.length ? { isr } : undefined
        })
  )
}

/** Makes `brokerId`, which may lead from now on, leader of the leaderless partitions in whose ISR it is. */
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
  /** Leaderships moved to other brokers. */
  readonly moved: number
  /** Leaderships that no other broker can take yet. */
  readonly remaining: number
}

/**
 * Moves leaderships of `brokerId` to other ISR members, and removes it from the ISRs of partitions that another broker
 * leads. It stays in the ISR of a leaderless partition, since the other members may never return.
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

/** Whether any partition that `brokerId` leads has another active replica, in sync or not. */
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
    const elected = old.leader === -1 ? electLeader(old, activeIn(image), true) : undefined
    return elected === undefined || elected.leader === -1 ? undefined : electedChange(elected, undefined)
  })
}

// ---- elections asked for --------------------------------------------------------------------------------

export interface ElectLeaders {
  readonly kind: 'electLeaders'
  /** Without repetitions. Empty = all partitions that need an election. */
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
  /** True: a leaderless partition takes any active replica as leader. False: the preferred leader takes over. */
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
      const unknown = fault('UNKNOWN_TOPIC_OR_PARTITION', `there is no partition ${partition} of topic ${name}`)
      reply.push({ topic: name, partition, fault: unknown })
      continue
    }
    const change = command.unclean ? electAnyReplica(old, active) : electPreferred(old, active)
    if (change.ok) records.push(partitionChange(topic, partition, change.value))
    if (change.ok || !all) reply.push({ topic: name, partition, fault: change.ok ? undefined : change.fault })
  }
  return accept(reply, records)
}

function electPreferred(old: PartitionImage, canLead: CanLead): Result<Change> {
  const preferred = old.replicas[0]!
  if (old.leader === preferred) {
    return refuse('ELECTION_NOT_NEEDED', `the preferred leader ${preferred} leads`)
  }
  if (!old.isr.includes(preferred) || !canLead(preferred)) {
    return refuse(
      'PREFERRED_LEADER_NOT_AVAILABLE',
      `the preferred leader ${preferred} is ${canLead(preferred) ? 'not in the ISR' : 'fenced or draining'}`,
      'elect again once it is in sync'
    )
  }
  return ok({ leader: preferred })
}

function electAnyReplica(old: PartitionImage, canLead: CanLead): Result<Change> {
  if (old.leader !== -1) {
    return refuse('ELECTION_NOT_NEEDED', `broker ${old.leader} leads`)
  }
  const elected = electLeader(old, canLead, true)
  if (elected.leader === -1) {
    return refuse(
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      `none of the replicas ${old.replicas.join(', ')} is active`,
      'start one of these brokers'
    )
  }
  return ok(electedChange(elected, undefined))
}

export interface RebalanceLeaders {
  readonly kind: 'rebalanceLeaders'
  /** Brokers that have been unfenced long enough to take leaderships. */
  readonly brokers: readonly number[]
  /** Most leaderships that this command may move. */
  readonly max: number
}

/** Moves up to `max` leaderships back to preferred leaders. The reply is the number moved. */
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

/** Moves leaderships away from brokers whose volumes are full, to other ISR members. */
export interface LeaveFullBrokers {
  readonly kind: 'leaveFullBrokers'
  readonly full: readonly number[]
  /** Brokers that may have no space either. */
  readonly notTo: readonly number[]
}

/** A leadership stays if no other ISR member has space. The reply is the number moved. */
export function leaveFullBrokers(
  image: MetadataImage,
  { full, notTo }: LeaveFullBrokers,
  keepAlive: KeepAlive
): CommandResult<number> {
  const active = activeIn(image)
  const canLead: CanLead = (id) => !full.includes(id) && !notTo.includes(id) && active(id)
  const records = changePartitions(image, (_topic, old) => {
    keepAlive()
    if (!full.includes(old.leader)) return undefined
    const { leader } = electLeader(old, canLead, false)
    return leader === -1 ? undefined : { leader }
  })
  return accept(records.length, records)
}

// ---- walking --------------------------------------------------------------------------------------------

export function changePartitions(
  image: MetadataImage,
  decide: (topic: TopicImage, old: PartitionImage) => Change | undefined
): PartitionChangeRecord[] {
  const records: PartitionChangeRecord[] = []
  for (const topic of image.topics.values()) records.push(...changeTopicPartitions(topic, (old) => decide(topic, old)))
  return records
}

function changeTopicPartitions(
  topic: TopicImage,
  decide: (old: PartitionImage) => Change | undefined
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
