// Handles AlterPartition, with which a partition leader proposes a new ISR. The change is a compare-and-set on the
// leader epoch, the partition epoch and the members' broker epochs. The order of the checks determines which error a
// stale leader receives (KIP-497, KIP-903).

import { errFrom, ErrorCode, fault, type Fault } from '../../src/lib/base/error-code.ts'
import { StringSet } from '../../src/lib/base/string-map.ts'
import { canJoinIsr, withChange, type MetadataImage, type PartitionImage } from '../../src/lib/metadata/image.ts'
import { isReassigning } from '../../src/lib/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/lib/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { tracksEligibility } from './eligibility.ts'
import type { Elector } from './leaders/elector.ts'
import { completeReassignment } from './reassignment-commands.ts'
import { accept, type CommandResult } from './command-result.ts'

export interface IsrMember {
  readonly brokerId: number
  readonly brokerEpoch: number
}

export interface IsrProposal {
  readonly topicId: string
  readonly partition: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly newIsr: readonly IsrMember[]
  /** True if an earlier request with this proposal may still arrive or be committed. */
  readonly isRetry?: boolean | undefined
  /** True if the leader is about to commit or delete records without the replicas outside `newIsr`. */
  readonly clearsEligible?: boolean | undefined
  /** True if the leader asks to continue in a new leader epoch. */
  readonly renewsEpoch?: boolean | undefined
}

export interface AlterPartition {
  readonly kind: 'alterPartition'
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly partitions: readonly IsrProposal[]
}

export interface AlterPartitionResult {
  readonly topicId: string
  readonly partition: number
  readonly fault: Fault | undefined
  /** The state after the change, or undefined if there is an error. */
  readonly image: PartitionImage | undefined
}

export function alterPartition(
  image: MetadataImage,
  command: AlterPartition,
  elector: Elector
): CommandResult<readonly AlterPartitionResult[]> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return errFrom(stale)
  const records: MetadataRecord[] = []
  const seen = new StringSet()
  const reply = command.partitions.map((proposal): AlterPartitionResult => {
    const { topicId, partition } = proposal
    const name = `${topicId}/${partition}`
    const error = seen.has(name)
      ? fault('INVALID_REQUEST', `partition ${partition} of ${topicId} appears more than once in the request`)
      : checkTarget(image, proposal)
    seen.add(name)
    if (error !== undefined) return { topicId, partition, fault: error, image: undefined }
    const topic = image.topics.get(topicId)!
    const old = topic.partitions[partition]!
    const isr = old.replicas.filter((id) => proposal.newIsr.some(({ brokerId }) => brokerId === id))
    if (isAlreadyApplied(old, proposal, command.brokerId)) return { topicId, partition, fault: undefined, image: old }
    const invalid = checkEpochs(old, proposal, command.brokerId) ?? checkIsr(image, old, proposal, command.brokerId)
    // After this error, the high watermark no longer waits for the proposed members. A new partition epoch keeps a
    // delayed copy of the proposal from adding them once they are eligible again.
    if (invalid?.code === ErrorCode.INELIGIBLE_REPLICA && proposal.isRetry === true) {
      records.push(...elector.decide(topic, partition, { kind: 'alter', change: {} }).records)
    }
    if (invalid !== undefined) return { topicId, partition, fault: invalid, image: undefined }
    const recovered = old.leaderRecovering ? { leaderRecovering: false } : {}
    const { minIsr } = elector.factsOf(topicId, partition)
    const completed = isReassigning(old) ? completeReassignment({ ...old, isr }, minIsr) : undefined
    const cleared = proposal.clearsEligible === true && tracksEligibility(image) ? { eligible: [] } : {}
    const change = { isr, ...recovered, ...completed, ...cleared }
    const decided = elector.decide(topic, partition, { kind: 'alter', change, renewsEpoch: proposal.renewsEpoch })
    records.push(...decided.records)
    const next = withChange(old, { partitionEpoch: old.partitionEpoch + 1, ...decided.change })
    return { topicId, partition, fault: undefined, image: next }
  })
  return accept(reply, records)
}

function checkTarget(image: MetadataImage, { topicId, partition }: IsrProposal): Fault | undefined {
  const topic = image.topics.get(topicId)
  if (topic === undefined) return fault('UNKNOWN_TOPIC_ID', `topic id ${topicId} does not exist`)
  if (topic.partitions[partition] === undefined) {
    return fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} has no partition ${partition}`)
  }
  return undefined
}

/**
 * True if the partition already has the proposed ISR, because the proposal is a no-op or a retry after a lost response
 * (KAFKA-14144). The sender must be the current leader, and its partition epoch must not be ahead of the controller's.
 */
function isAlreadyApplied(old: PartitionImage, proposal: IsrProposal, senderId: number): boolean {
  const proposed = proposal.newIsr.map(({ brokerId }) => brokerId)
  return (
    senderId === old.leader &&
    proposal.leaderEpoch === old.leaderEpoch &&
    proposal.partitionEpoch <= old.partitionEpoch &&
    !old.leaderRecovering &&
    proposal.renewsEpoch !== true &&
    (proposal.clearsEligible !== true || old.eligible === undefined) &&
    proposed.length === old.isr.length &&
    new Set(proposed).size === proposed.length &&
    proposed.every((id) => old.isr.includes(id))
  )
}

function checkEpochs(old: PartitionImage, proposal: IsrProposal, senderId: number): Fault | undefined {
  const { leaderEpoch, partitionEpoch } = proposal
  if (leaderEpoch > old.leaderEpoch || partitionEpoch > old.partitionEpoch) {
    return fault(
      'NOT_CONTROLLER',
      `the request has leader epoch ${leaderEpoch} and partition epoch ${partitionEpoch}, but on this controller ` +
        `the partition has only reached leader epoch ${old.leaderEpoch} and partition epoch ${old.partitionEpoch}`,
      'send the request to the active controller'
    )
  }
  if (leaderEpoch < old.leaderEpoch) {
    return fault(
      'FENCED_LEADER_EPOCH',
      `leader epoch ${leaderEpoch} is older than the current epoch ${old.leaderEpoch}`
    )
  }
  if (senderId !== old.leader) {
    return fault(
      'INVALID_REQUEST',
      `broker ${senderId} is not the leader of this partition, the leader is ${old.leader}`
    )
  }
  if (partitionEpoch < old.partitionEpoch) {
    return fault(
      'INVALID_UPDATE_VERSION',
      `partition epoch ${partitionEpoch} is older than the current epoch ${old.partitionEpoch}`,
      'retry after the next metadata update'
    )
  }
  return undefined
}

function checkIsr(
  image: MetadataImage,
  old: PartitionImage,
  { newIsr }: IsrProposal,
  leaderId: number
): Fault | undefined {
  const proposed = newIsr.map(({ brokerId }) => brokerId)
  const text = `ISR [${proposed.join(', ')}]`
  if (new Set(proposed).size !== proposed.length) return fault('INVALID_REQUEST', `${text} contains a duplicate broker`)
  if (!proposed.every((id) => old.replicas.includes(id))) {
    return fault('INVALID_REQUEST', `${text} is not a subset of the replicas [${old.replicas.join(', ')}]`)
  }
  if (!proposed.includes(leaderId)) return fault('INVALID_REQUEST', `${text} does not contain the leader ${leaderId}`)
  if (old.leaderRecovering && proposed.length > 1) {
    return fault('INVALID_REQUEST', `${text} must contain only the leader while the leader is recovering`)
  }
  for (const member of newIsr) {
    const reason = ineligibilityReason(image, member, old.isr)
    if (reason !== undefined) return fault('INELIGIBLE_REPLICA', `broker ${member.brokerId} ${reason}`)
  }
  return undefined
}

function ineligibilityReason(
  image: MetadataImage,
  { brokerId, brokerEpoch }: IsrMember,
  isr: readonly number[]
): string | undefined {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return 'is not registered'
  if (broker.fenced) return 'is fenced'
  // A drained broker may not join the ISR. If it is already a member, it may stay, because it may have to remain the
  // leader until other replicas are in sync.
  if (!canJoinIsr(broker) && !isr.includes(brokerId)) return 'is draining'
  // A restarted follower has a new broker epoch, and the progress of its previous process no longer applies.
  if (broker.epoch !== brokerEpoch) return `has broker epoch ${broker.epoch}, not ${brokerEpoch}`
  return undefined
}
