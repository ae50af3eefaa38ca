// AlterPartition: a partition leader proposes another ISR. The change is a compare-and-set on leader epoch, partition
// epoch and the broker epochs of the members. The order of the checks decides which error a stale leader gets (KIP-497,
// KIP-903).

import { fault, refuseWith, type Fault } from '../../src/base/error-code.ts'
import { withChange, type MetadataImage, type PartitionImage } from '../../src/metadata/image.ts'
import { isReassigning } from '../../src/metadata/reassignment.ts'
import type { MetadataRecord } from '../../src/metadata/records.ts'
import { checkBrokerEpoch } from './broker-epoch.ts'
import { partitionChange } from './leadership.ts'
import { completion } from './reassignment-commands.ts'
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
  /** State after the change; undefined with a fault. */
  readonly image: PartitionImage | undefined
}

export function alterPartition(
  image: MetadataImage,
  command: AlterPartition
): CommandResult<readonly AlterPartitionResult[]> {
  const stale = checkBrokerEpoch(image, command.brokerId, command.brokerEpoch)
  if (stale !== undefined) return refuseWith(stale)
  const records: MetadataRecord[] = []
  const seen = new Set<string>()
  const reply = command.partitions.map((proposal): AlterPartitionResult => {
    const { topicId, partition } = proposal
    const name = `${topicId}/${partition}`
    const refused = seen.has(name)
      ? fault('INVALID_REQUEST', `partition ${partition} of ${topicId} is named twice`)
      : checkTarget(image, proposal)
    seen.add(name)
    if (refused !== undefined) return { topicId, partition, fault: refused, image: undefined }
    const topic = image.topics.get(topicId)!
    const old = topic.partitions[partition]!
    const isr = old.replicas.filter((id) => proposal.newIsr.some(({ brokerId }) => brokerId === id))
    if (isAnswered(old, proposal, command.brokerId)) return { topicId, partition, fault: undefined, image: old }
    const bad = checkEpochs(old, proposal, command.brokerId) ?? checkIsr(image, old, proposal, command.brokerId)
    if (bad !== undefined) return { topicId, partition, fault: bad, image: undefined }
    const recovered = old.leaderRecovering ? { leaderRecovering: false } : {}
    const arrived = isReassigning(old) ? completion(image, { ...old, isr }) : undefined
    const change = partitionChange(topic, partition, { isr, ...recovered, ...arrived })
    records.push(change)
    return { topicId, partition, fault: undefined, image: withChange(old, change) }
  })
  return accept(reply, records)
}

function checkTarget(image: MetadataImage, { topicId, partition }: IsrProposal): Fault | undefined {
  const topic = image.topics.get(topicId)
  if (topic === undefined) return fault('UNKNOWN_TOPIC_ID', `there is no topic with id ${topicId}`)
  if (topic.partitions[partition] === undefined) {
    return fault('UNKNOWN_TOPIC_OR_PARTITION', `topic ${topic.name} has no partition ${partition}`)
  }
  return undefined
}

/**
 * Whether the partition has the proposed ISR already: the proposal changes nothing, or repeats one whose reply was lost
 * (KAFKA-14144). True only for the leader of this epoch, and never for a partition epoch ahead of ours.
 */
function isAnswered(old: PartitionImage, proposal: IsrProposal, senderId: number): boolean {
  const asked = proposal.newIsr.map(({ brokerId }) => brokerId)
  return (
    senderId === old.leader &&
    proposal.leaderEpoch === old.leaderEpoch &&
    proposal.partitionEpoch <= old.partitionEpoch &&
    !old.leaderRecovering &&
    asked.length === old.isr.length &&
    new Set(asked).size === asked.length &&
    asked.every((id) => old.isr.includes(id))
  )
}

function checkEpochs(old: PartitionImage, proposal: IsrProposal, senderId: number): Fault | undefined {
  const { leaderEpoch, partitionEpoch } = proposal
  if (leaderEpoch > old.leaderEpoch || partitionEpoch > old.partitionEpoch) {
    return fault(
      'NOT_CONTROLLER',
      `epochs (${leaderEpoch}, ${partitionEpoch}) are ahead of (${old.leaderEpoch}, ${old.partitionEpoch}) here`,
      'ask the active controller'
    )
  }
  if (leaderEpoch < old.leaderEpoch) {
    return fault('FENCED_LEADER_EPOCH', `leader epoch ${leaderEpoch} is over, ${old.leaderEpoch} is current`)
  }
  if (senderId !== old.leader) {
    return fault('INVALID_REQUEST', `broker ${senderId} does not lead this partition, ${old.leader} does`)
  }
  if (partitionEpoch < old.partitionEpoch) {
    return fault(
      'INVALID_UPDATE_VERSION',
      `partition epoch ${partitionEpoch} is over, ${old.partitionEpoch} is current`,
      'wait for the metadata'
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
  const asked = newIsr.map(({ brokerId }) => brokerId)
  const text = `ISR [${asked.join(', ')}]`
  if (new Set(asked).size !== asked.length) return fault('INVALID_REQUEST', `${text} names a broker twice`)
  if (!asked.every((id) => old.replicas.includes(id))) {
    return fault('INVALID_REQUEST', `${text} is no part of the replicas [${old.replicas.join(', ')}]`)
  }
  if (!asked.includes(leaderId)) return fault('INVALID_REQUEST', `${text} is without the leader ${leaderId}`)
  if (old.leaderRecovering && asked.length > 1) {
    return fault('INVALID_REQUEST', `${text}: a recovering leader first asks for an ISR of its own`)
  }
  for (const member of newIsr) {
    const reason = ineligible(image, member, old.isr)
    if (reason !== undefined) return fault('INELIGIBLE_REPLICA', `broker ${member.brokerId} ${reason}`)
  }
  return undefined
}

function ineligible(
  image: MetadataImage,
  { brokerId, brokerEpoch }: IsrMember,
  isr: readonly number[]
): string | undefined {
  const broker = image.brokers.get(brokerId)
  if (broker === undefined) return 'is not registered'
  if (broker.fenced) return 'is fenced'
  // A draining member may stay, since it can hand over only once other replicas are in sync.
  if (broker.draining && !isr.includes(brokerId)) return 'is draining'
  // A follower that restarted has a new broker epoch, and the progress of the old process proves nothing for it.
  if (broker.epoch !== brokerEpoch) return `has broker epoch ${broker.epoch}, not ${brokerEpoch}`
  return undefined
}
