// Selects the partitions that an event affects, and passes them to `decidePartition`.

import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { accept, type CommandResult, type Decision } from './command-result.ts'
import { activeIn, unfencedIn } from './election.ts'
import type { RemovalOptions } from './leaders/decide-partition.ts'
import { Elector } from './leaders/elector.ts'
import type { Handicap, Observations } from './leaders/facts.ts'
import { eligibleSuccessors } from './leaders/reconciliation.ts'
import type { ReportedLog } from './leaders/recovery-elections.ts'

/** Removes `brokerId` from every ISR, and elects a successor wherever it was the leader. */
export function removeFromPartitions(elector: Elector, brokerId: number, options: RemovalOptions): MetadataRecord[] {
  const responsive = options.responsive?.filter(unfencedIn(elector.image))
  const intent = { kind: 'remove', brokerId, ...options, responsive } as const
  return elector.decideAll((old) => old.replicas.includes(brokerId) && intent)
}

/** Elects brokers that have just become available for each leaderless partition that needs no log comparison. */
export function electWhereLeaderless(elector: Elector, brokerIds: readonly number[]): MetadataRecord[] {
  return elector.decideAll((old) => old.leader === -1 && { kind: 'join', brokerIds })
}

export interface DrainReply {
  /** The number of partitions whose leadership moved to another broker. */
  readonly moved: number
  /** The number of partitions that the broker still leads because no other broker is eligible yet. */
  readonly remaining: number
}

/** Transfers the brokers' leaderships to other ISR members, and removes them from the ISRs that other brokers lead. */
export function transferLeaderships(elector: Elector, brokerIds: readonly number[]): Decision<DrainReply> {
  const reply = { moved: 0, remaining: 0 }
  const records = elector.decideAll(
    (old) => old.isr.some((id) => brokerIds.includes(id)) && { kind: 'handOver', brokerIds },
    ({ change }, old) => {
      if (brokerIds.includes(old.leader)) reply[change === undefined ? 'remaining' : 'moved']++
      return true
    }
  )
  return { reply, records }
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
export function rebalanceLeaders(
  _image: MetadataImage,
  { brokers, max }: RebalanceLeaders,
  elector: Elector
): CommandResult<number> {
  let left = max
  const records = elector.decideAll(
    (old) => left > 0 && old.leader !== -1 && brokers.includes(old.replicas[0]!) && { kind: 'preferred' },
    ({ change }) => change !== undefined && left-- > 0
  )
  return accept(records.length, records)
}

export interface ElectNewestLogs {
  readonly kind: 'electNewestLogs'
  /** The partitions to elect leaders for, without duplicates. */
  readonly partitions: readonly {
    readonly topicId: string
    readonly partition: number
    readonly logs: readonly ReportedLog[]
  }[]
}

/** Elects a leader for each partition whose reports suffice. The reply is the number of leaders elected. */
export function electNewestLogs(
  image: MetadataImage,
  command: ElectNewestLogs,
  elector: Elector
): CommandResult<number> {
  const records = command.partitions.flatMap(({ logs, partition, topicId }) => {
    elector.keepAlive()
    const topic = image.topics.get(topicId)
    if (topic?.partitions[partition] === undefined) return []
    return elector.decide(topic, partition, { kind: 'compare', logs }).records
  })
  return accept(records.filter((record) => 'leader' in record).length, records)
}

/**
 * Removes fenced brokers from every ISR that contains `brokerId`. The broker `brokerId` must have a working connection
 * to the controller.
 */
export interface RemoveFencedPeers {
  readonly kind: 'removeFencedPeers'
  readonly brokerId: number
}

export function removeFencedPeers(
  image: MetadataImage,
  { brokerId }: RemoveFencedPeers,
  elector: Elector
): CommandResult<undefined> {
  const isUnfenced = unfencedIn(image)
  const records = elector.decideAll((old) => {
    if (!old.isr.includes(brokerId) || !isUnfenced(brokerId)) return false
    // Keep the leader even if it is fenced, which happens only while a multi-entry command is incomplete.
    const isr = old.isr.filter((id) => id === old.leader || isUnfenced(id))
    return isr.length < old.isr.length && { kind: 'alter', change: { isr } }
  })
  return accept(undefined, records)
}

export interface ReconcileLeaders {
  readonly kind: 'reconcileLeaders'
  readonly cause: Handicap
  /** The partitions whose leader may resign, as keys of `isolatedPartitions`. */
  readonly isolated?: readonly string[]
}

/** Makes the leader and ISR changes that have the given cause. Replies with the number of partitions changed. */
export function reconcileLeaders(
  image: MetadataImage,
  command: ReconcileLeaders,
  elector: Elector
): CommandResult<number> {
  const { cause } = command
  const affected = new Set(handicappedBrokers(image, elector.observed)[cause])
  const isolated = new Set(command.isolated)
  const records = elector.decideAll(
    (old, topic, index) => {
      const isAffected = cause === 'disk-hung' ? old.isr.some((id) => affected.has(id)) : affected.has(old.leader)
      return isAffected && { kind: 'reconcile', mayResign: isolated.size > 0 && isolated.has(`${topic.id}/${index}`) }
    },
    ({ reason }) => reason === cause
  )
  return accept(records.length, records)
}

export function handicappedBrokers(image: MetadataImage, observed: Observations): Record<Handicap, readonly number[]> {
  return {
    'disk-hung': observed.hung,
    disconnection: [...observed.disconnections.keys()],
    'disk-full': observed.full,
    'corrupt-replica': observed.corrupt.map(({ brokerId }) => brokerId),
    standby: [...image.brokers.values()].filter(({ intent }) => intent === 'standby').map(({ id }) => id)
  }
}

export interface IsolatedPartition {
  readonly topicId: string
  readonly index: number
  readonly successors: readonly number[]
}

/** Returns the partitions that only an eligible replica outside the ISR can make writable, keyed by topic id and index. */
export function isolatedPartitions(image: MetadataImage, observed: Observations): Map<string, IsolatedPartition> {
  const elector = new Elector(image, observed)
  const isolated = new Map<string, IsolatedPartition>()
  for (const { id: topicId, partitions } of image.topics.values()) {
    for (const [index, old] of partitions.entries()) {
      if (old.eligible === undefined || !observed.disconnections.has(old.leader)) continue
      const successors = eligibleSuccessors(old, elector.factsOf(topicId, index))
      if (successors.length > 0) isolated.set(`${topicId}/${index}`, { topicId, index, successors })
    }
  }
  return isolated
}
