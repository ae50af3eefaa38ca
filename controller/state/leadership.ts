// Computes leader and ISR changes for brokers that join, leave or drain, and for leader rebalancing.

import { err, ok, type Result } from '../../src/base/error-code.ts'
import { LINEAGE_LEVEL } from '../../src/metadata/feature-level.ts'
import { eligibleOf, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import { accept, type CommandResult, type Decision, type KeepAlive } from './command-result.ts'
import { withDirectoryChange, type DirectoryChange } from './displaced-replicas.ts'
import { activeIn, electLeader, electSuccessor, successionOrder, unfencedIn, type CanLead } from './election.ts'
import { completeReplicas, tracksEligibility } from './eligibility.ts'
import { legacyElection, legacyRemoval } from './legacy-elections.ts'
import { changePartitions, type PartitionUpdate } from './partition-change.ts'
import { isSoleEligible } from './recovery-elections.ts'

export interface RemovalOptions {
  /** If true, the broker's replicas are gone, so it is not eligible to lead either. */
  readonly diskLost: boolean
  /** True if a new incarnation of the broker has registered. */
  readonly restarted?: boolean
  /** Set by a registration. It has no effect below `LINEAGE_LEVEL`. */
  readonly directory?: DirectoryChange | undefined
  /**
   * The brokers that have a working connection to the controller. If none of them remains in an ISR, the removed broker
   * stays eligible, because it could be the first to come back online. By default, all brokers count as responsive.
   */
  readonly responsive?: readonly number[] | undefined
}

/** Removes `brokerId` from every ISR, and elects a successor wherever it was the leader. */
export function removeFromPartitions(
  image: MetadataImage,
  brokerId: number,
  { directory, diskLost, responsive, restarted = false }: RemovalOptions,
  keepAlive: KeepAlive
): PartitionChangeRecord[] {
  const remaining = responsive && new Set(responsive.filter(unfencedIn(image)))
  const isResponsivePeer = (id: number) => id !== brokerId && (remaining?.has(id) ?? true)
  const remove = (topic: TopicImage, old: PartitionImage) => {
    keepAlive()
    if (!old.isr.includes(brokerId) && !(diskLost && eligibleOf(old).includes(brokerId))) return undefined
    const hasResponsivePeer = old.isr.some(isResponsivePeer)
    return tracksEligibility(image)
      ? removeReplica(image, old, { brokerId, diskLost, hasResponsivePeer })
      : legacyRemoval(image, topic, old, { brokerId, diskLost, hasResponsivePeer, restarted })
  }
  if (directory === undefined || image.featureLevel < LINEAGE_LEVEL) return changePartitions(image, remove)
  return changePartitions(image, (topic, old) => withDirectoryChange(old, brokerId, directory, remove(topic, old)))
}

/** Returns the change that takes a replica out of service. If the ISR becomes empty, the logs will be compared. */
export function removeReplica(
  image: MetadataImage,
  old: PartitionImage,
  removal: { readonly brokerId: number; readonly diskLost: boolean; readonly hasResponsivePeer: boolean }
): PartitionUpdate {
  const { brokerId, diskLost, hasResponsivePeer } = removal
  const isr = old.isr.filter((id) => id !== brokerId)
  const change =
    old.leader === brokerId
      ? { leader: electSuccessor(image, { replicas: successionOrder(image, old), isr }, brokerId, false).leader, isr }
      : { isr }
  if (diskLost) return { ...change, eligible: eligibleOf(old).filter((id) => id !== brokerId) }
  return hasResponsivePeer ? change : { eligible: completeReplicas(old).filter((id) => !isr.includes(id)), ...change }
}

/** Elects brokers that have just become available for each leaderless partition that needs no log comparison. */
export function electWhereLeaderless(
  image: MetadataImage,
  brokerIds: readonly number[],
  keepAlive: KeepAlive
): PartitionChangeRecord[] {
  const isAvailable = (id: number) => brokerIds.includes(id)
  return changePartitions(image, (topic, old) => {
    keepAlive()
    if (old.leader !== -1 || !old.replicas.some(isAvailable)) return undefined
    const leader = old.isr.find(isAvailable)
    if (leader !== undefined) return { leader }
    if (isSoleEligible(old)) return { leader: old.replicas[0]!, isr: old.replicas, eligible: [] }
    return legacyElection(image, topic, old, isAvailable)
  })
}

export interface DrainReply {
  /** The number of partitions whose leadership moved to another broker. */
  readonly moved: number
  /** The number of partitions that the broker still leads because no other broker is eligible yet. */
  readonly remaining: number
}

/**
 * Transfers the leaderships of the given brokers to other ISR members. Also removes the brokers from the ISR of each
 * partition that another broker leads. A broker stays in the ISR of a leaderless partition, because the other members
 * may never come back online.
 */
export function transferLeaderships(
  image: MetadataImage,
  brokerIds: readonly number[],
  keepAlive: KeepAlive
): Decision<DrainReply> {
  const active = activeIn(image)
  let moved = 0
  let remaining = 0
  const records = changePartitions(image, (_topic, old) => {
    keepAlive()
    const others = old.isr.filter((id) => !brokerIds.includes(id))
    if (!brokerIds.includes(old.leader))
      return old.leader !== -1 && others.length < old.isr.length ? { isr: others } : undefined
    const { leader } = electLeader({ replicas: successionOrder(image, old), isr: others }, active, false)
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

export function electPreferred(old: PartitionImage, canLead: CanLead): Result<PartitionUpdate> {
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
