// Elects leaders for partitions that have no ISR member left, from the logs that their replicas report. See "Recovery
// decisions" in docs/internals/fault-model.md.

import { err, ok, type Result } from '../../src/base/error-code.ts'
import { eligibleOf, type MetadataImage, type PartitionImage, type TopicImage } from '../../src/metadata/image.ts'
import type { MetadataRecord, UnverifiedElection } from '../../src/metadata/records.ts'
import { awaitsLogEnds } from '../../src/metadata/recovered-partition.ts'
import { accept, type CommandResult, type Decision, type KeepAlive } from './command-result.ts'
import { lossRecords } from './data-loss-commands.ts'
import { canReach, connectedReplicas, type Disconnections } from './disconnected-brokers.ts'
import { activeIn, uncleanElectionEnabled, unfencedIn } from './election.ts'
import { completeReplicas, tracksEligibility } from './eligibility.ts'
import {
  areIndependent,
  commonEnd,
  compareLogs,
  covers,
  epochBefore,
  isIntact,
  type LogComparison,
  type LogReport
} from './log-comparison.ts'
import { electedChange, partitionChange, type PartitionUpdate } from './partition-change.ts'

/** A report is valid only while its `brokerEpoch` and `leaderEpoch` are current. */
export interface ReportedLog extends LogReport {
  readonly brokerEpoch: number
  readonly leaderEpoch: number
  /** True if the replica has waited leader.recovery.timeout.ms for the other replicas. */
  readonly hasTimedOut: boolean
}

export interface ElectNewestLogs {
  readonly kind: 'electNewestLogs'
  /** The partitions to elect leaders for, without duplicates. */
  readonly partitions: readonly {
    readonly topicId: string
    readonly partition: number
    readonly logs: readonly ReportedLog[]
  }[]
  readonly disconnections?: Disconnections
}

/** Elects a leader for each partition whose reports suffice. The reply is the number of leaders elected. */
export function electNewestLogs(
  image: MetadataImage,
  command: ElectNewestLogs,
  keepAlive: KeepAlive
): CommandResult<number> {
  const { disconnections = new Map() } = command
  const records: MetadataRecord[] = []
  for (const { topicId, partition, logs: reported } of command.partitions) {
    keepAlive()
    const topic = image.topics.get(topicId)
    const old = topic?.partitions[partition]
    if (topic === undefined || old?.leader !== -1) continue
    const logs = currentLogs(image, old, reported)
    if (logs.length === 0) continue
    const change = awaitsLogEnds(old)
      ? electAfterQuorumRecovery(image, old, logs)
      : electCleanly(image, topicId, old, { logs, disconnections })
    if (change !== undefined) records.push(partitionChange(topic, partition, change))
    else if (mayForceElection(image, topic, old, logs)) {
      const forced = forceElection(image, topic, partition, { logs })
      if (forced.ok) records.push(...forced.value.records)
    }
  }
  return accept(records.filter((record) => 'leader' in record).length, records)
}

/** Returns the valid reports of unfenced brokers, in order of leadership preference. */
export function currentLogs(
  image: MetadataImage,
  { leaderEpoch, replicas }: PartitionImage,
  logs: readonly ReportedLog[]
): readonly ReportedLog[] {
  const rank = ({ brokerId }: ReportedLog) =>
    replicas.indexOf(brokerId) + (image.brokers.get(brokerId)!.draining ? replicas.length : 0)
  return logs
    .filter((log) => {
      const broker = image.brokers.get(log.brokerId)
      const isCurrent = broker?.epoch === log.brokerEpoch && log.leaderEpoch === leaderEpoch
      return isCurrent && !broker.fenced && replicas.includes(broker.id)
    })
    .sort((a, b) => rank(a) - rank(b))
}

function electCleanly(
  image: MetadataImage,
  topicId: string,
  old: PartitionImage,
  { disconnections, logs }: { readonly disconnections: Disconnections; readonly logs: readonly ReportedLog[] }
): PartitionUpdate | undefined {
  if (!tracksEligibility(image)) return undefined
  if (isSoleEligible(old)) return { leader: old.replicas[0]!, isr: old.replicas }
  const compared = compareLogs(image, logs, old)
  const { certain, isCertain, newest, trusted } = compared
  const connected = disconnections.has(newest.brokerId) ? connectedReplicas(image, disconnections, topicId, old) : []
  if (!connected.includes(newest.brokerId)) {
    // The newest log's broker could not commit. Records that a complete log lacks are uncommitted, so that log may lead.
    // A log that has stayed open has every acknowledged deletion, but one from a rolled-back disk may not.
    const hasDeletions = (log: LogReport) => log.condition === 'open' || log.startOffset >= newest.startOffset
    const leader = certain.find((log) => connected.includes(log.brokerId) && log.corruptEnd === 0 && hasDeletions(log))
    if (leader !== undefined) {
      const reached = logs.filter(
        (log) => canReach(disconnections, leader.brokerId, log.brokerId) && log.endOffset <= leader.endOffset
      )
      return cleanChange(image, old, reached, { ...compared, newest: leader })
    }
    const isAwaited = (id: number) => connected.includes(id) && !logs.some((log) => log.brokerId === id)
    if (eligibleOf(old).some(isAwaited) && !logs.some((log) => log.hasTimedOut))
      return withoutDisproved(old, compared, [])
  }
  const hasWaited = logs.length === old.replicas.length || logs.some((log) => log.hasTimedOut && trusted.includes(log))
  if (isCertain || (hasWaited && trusted.length > 0)) return cleanChange(image, old, logs, compared)
  return withoutDisproved(old, compared, [])
}

/** Stores that a replica lacks committed records, because the replica that proves it may be absent next time. */
function withoutDisproved(
  old: PartitionImage,
  { disproved }: LogComparison,
  isr: readonly number[]
): PartitionUpdate | undefined {
  if (!eligibleOf(old).some((id) => disproved.includes(id))) return undefined
  return { eligible: eligibleOf(old).filter((id) => !disproved.includes(id) && !isr.includes(id)) }
}

/** True if there is no other log to compare with. A sole replica that has lost records leads, and reports the loss. */
export function isSoleEligible(partition: PartitionImage): boolean {
  return partition.replicas.length === 1 && eligibleOf(partition).length === 1
}

/** Eligible replicas with the same log as the leader start in the ISR, so that writes can resume immediately. */
function cleanChange(
  image: MetadataImage,
  old: PartitionImage,
  logs: readonly LogReport[],
  compared: LogComparison
): PartitionUpdate {
  const leader = compared.newest
  const isInSync = (log: LogReport) =>
    eligibleOf(old).includes(log.brokerId) && activeIn(image)(log.brokerId) && isIntact(log) && covers(log, leader)
  const isr = logs.filter((log) => log === leader || isInSync(log)).map(({ brokerId }) => brokerId)
  const unverified =
    compared.isCertain || !tracksEligibility(image) ? undefined : unverifiedElection(image, old, logs, leader)
  return {
    leader: leader.brokerId,
    isr,
    ...withoutDisproved(old, compared, isr),
    ...(unverified !== undefined && { unverified }),
    ...(old.leaderRecovering && { leaderRecovering: false })
  }
}

/** Describes an election whose winner may lack records. Returns undefined if no other replica can have more. */
function unverifiedElection(
  image: MetadataImage,
  old: PartitionImage,
  logs: readonly LogReport[],
  { brokerId: winner, endOffset }: LogReport
): UnverifiedElection | undefined {
  const absent = old.replicas.filter((id) => !logs.some(({ brokerId }) => brokerId === id))
  const longer = logs.filter((log) => log.endOffset > endOffset && log.corruptEnd === 0).map(({ brokerId }) => brokerId)
  if (absent.length === 0 && longer.length === 0) return undefined
  // A replica may have been absent since an earlier unverified election. A witness must then verify both.
  const earlier: Omit<UnverifiedElection, 'leaderEpoch'> = old.unverified ?? {
    endOffset,
    uncompared: [],
    witnesses: []
  }
  const verifiesEarlier = (id: number) => earlier.uncompared.length === 0 || earlier.witnesses.includes(id)
  return {
    leaderEpoch: old.leaderEpoch + 1,
    endOffset: Math.min(endOffset, earlier.endOffset),
    uncompared: [...new Set([...earlier.uncompared, ...absent, ...longer])],
    witnesses: absent.filter(
      (id) => eligibleOf(old).includes(id) && areIndependent(image, old, [winner, id]) && verifiesEarlier(id)
    )
  }
}

/** The recovered quorum does not know which replicas were in sync, so all of them must report. */
function electAfterQuorumRecovery(
  image: MetadataImage,
  old: PartitionImage,
  logs: readonly ReportedLog[]
): PartitionUpdate | undefined {
  if (logs.length < old.replicas.length || logs.some(isAheadOfRecovery)) return undefined
  // As after an unclean election, the ISR initially contains only the leader.
  return electedChange({ leader: compareLogs(image, logs, old).newest.brokerId, unclean: true }, undefined)
}

/**
 * True if a log has records from a leader epoch that is still to come, which an earlier recovery from the same metadata can
 * cause. A leader would reuse those epochs, and replicas could then diverge or truncate acknowledged records.
 */
export function isAheadOfRecovery(log: ReportedLog): boolean {
  return epochBefore(log, Infinity) > log.leaderEpoch
}

/** With unclean.leader.election.enable, a partition waits only for the reports of the brokers that are running. */
function mayForceElection(
  image: MetadataImage,
  topic: TopicImage,
  old: PartitionImage,
  logs: readonly ReportedLog[]
): boolean {
  return (
    tracksEligibility(image) &&
    !awaitsLogEnds(old) &&
    (logs.length === old.replicas.filter(unfencedIn(image)).length || logs.some(({ hasTimedOut }) => hasTimedOut)) &&
    uncleanElectionEnabled(image, topic.id)
  )
}

// ---- unclean elections ----------------------------------------------------------------------------------

export interface OffsetRange {
  readonly fromOffset: number
  /** Exclusive, or -1 if it is unknown. */
  readonly toOffset: number
}

export interface ForcedElection {
  readonly leader: number
  /** The committed records that the leader may lack. Undefined if it is known to have all of them. */
  readonly loss: OffsetRange | undefined
}

/** Elects `broker`, or by default the most recent log, for a leaderless partition without waiting for more reports. */
export function forceElection(
  image: MetadataImage,
  topic: TopicImage,
  partition: number,
  { logs, broker }: { readonly logs: readonly LogReport[]; readonly broker?: number | undefined }
): Result<Decision<ForcedElection>> {
  const old = topic.partitions[partition]!
  const compared = logs.length === 0 ? undefined : compareLogs(image, logs, old)
  // Brokers of release 0.3 and earlier do not report their logs.
  const leader =
    broker ?? compared?.newest.brokerId ?? [...completeReplicas(old), ...old.replicas].find(activeIn(image))
  if (leader === undefined) {
    return err(
      'ELIGIBLE_LEADERS_NOT_AVAILABLE',
      `none of the replicas ${old.replicas.join(', ')} is active`,
      'start one of these brokers'
    )
  }
  const own = logs.find(({ brokerId }) => brokerId === leader)
  const isBounded = own !== undefined && compared !== undefined && compared.trusted.length > 0
  if (isBounded && covers(own, compared.newest)) {
    return accept({ leader, loss: undefined }, [
      partitionChange(topic, partition, cleanChange(image, old, logs, { ...compared, newest: own }))
    ])
  }
  const fromOffset = own === undefined || compared === undefined ? -1 : commonEnd(own, compared.newest)
  const loss = { fromOffset, toOffset: isBounded ? compared.newest.endOffset : -1 }
  return ok(uncleanElection(image, topic, partition, { leader, loss }))
}

/** Makes `leader` the only complete replica, which allows the others to truncate committed records. */
export function uncleanElection(
  image: MetadataImage,
  topic: TopicImage,
  partition: number,
  { leader, loss }: { readonly leader: number; readonly loss: OffsetRange }
): Decision<ForcedElection> {
  const old = topic.partitions[partition]!
  const leaderEpoch = old.leaderEpoch + 1
  const change = partitionChange(topic, partition, {
    ...electedChange({ leader, unclean: true }, undefined),
    ...(tracksEligibility(image) && { eligible: [], unclean: { leaderEpoch, overruled: old.replicas } })
  })
  if (loss.toOffset >= 0 && loss.fromOffset >= loss.toOffset)
    return { reply: { leader, loss: undefined }, records: [change] }
  const lost = { topicId: topic.id, partition, brokerId: leader, leaderEpoch, ...loss }
  return { reply: { leader, loss }, records: [change, ...lossRecords(image, { ...lost, cause: 'unclean-election' })] }
}
