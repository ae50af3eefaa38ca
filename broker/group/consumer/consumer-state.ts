// A group of the new protocol as its records tell it. Replaying them is the only way to change it, so every coordinator
// of the group comes to the same state.

import { StringMap } from '../../../src/base/string-map.ts'
import { difference, intersection, union, type Partitions } from './partition-sets.ts'
import { UNASSIGNED } from './reconciliation.ts'
import type { ConsumerMemberRecord, CurrentAssignment, GroupRecord } from '../group-records.ts'

/** Replaced when it changes, never written to. */
export interface ConsumerMember {
  readonly id: string
  /** What it told about itself. */
  readonly metadata: ConsumerMemberRecord
  readonly current: CurrentAssignment
  /** What it shall have. */
  readonly target: Partitions
  /**
   * Its assigned and unrevoked partitions, by the epoch since which it has held them. After compaction of the records
   * that epoch may be a later one.
   */
  readonly held: readonly { readonly since: number; readonly partitions: Partitions }[]
}

export type ConsumerRecord = Exclude<GroupRecord, { readonly kind: 'classicGroup' | 'offset' }>
type MemberRecord = Extract<ConsumerRecord, { readonly memberId: string }>
type ExpressionRecord = Extract<ConsumerRecord, { readonly kind: 'regularExpression' }>

export type ResolvedExpression = NonNullable<ExpressionRecord['value']>

const UNKNOWN_METADATA: ConsumerMemberRecord = {
  instanceId: null,
  rackId: null,
  clientId: '',
  clientHost: '',
  subscribedTopicNames: [],
  subscribedTopicRegex: null,
  rebalanceTimeoutMs: -1,
  serverAssignor: null,
  classicMemberMetadata: null
}

export function blankMember(id: string): ConsumerMember {
  return { id, metadata: UNKNOWN_METADATA, current: UNASSIGNED, target: [], held: [] }
}

export class ConsumerState {
  /** Rises whenever the partitions must be assigned anew; 0 = there is no group. */
  epoch = 0
  /** Of the subscribed topics, as the last assignment found them. */
  metadataHash = 0
  /** Epoch of the targets. */
  assignmentEpoch = 0
  readonly members: Map<string, ConsumerMember>
  readonly expressions: Map<string, ResolvedExpression>
  /** Built when it is first needed after a change of the members. */
  #idByInstance: Map<string, string> | undefined

  constructor(from?: ConsumerState) {
    this.epoch = from?.epoch ?? 0
    this.metadataHash = from?.metadataHash ?? 0
    this.assignmentEpoch = from?.assignmentEpoch ?? 0
    this.members = new StringMap(from?.members)
    this.expressions = new Map(from?.expressions)
  }

  replay(record: ConsumerRecord): void {
    switch (record.kind) {
      case 'groupEpoch':
        this.epoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0
        return
      case 'targetAssignmentEpoch':
        this.assignmentEpoch = record.value?.assignmentEpoch ?? 0
        return
      case 'regularExpression':
        if (record.value === null) this.expressions.delete(record.regularExpression)
        else this.expressions.set(record.regularExpression, record.value)
        return
      case 'partitionMetadata':
        return
      case 'member':
      case 'targetAssignment':
      case 'currentAssignment':
        return this.#replayMember(record)
    }
  }

  /** Compaction may leave a member's later records without the first. */
  #replayMember(record: MemberRecord): void {
    const { memberId } = record
    const known = this.members.get(memberId)
    if (record.kind === 'member') this.#idByInstance = undefined
    if (record.kind === 'member' && record.value === null) {
      this.members.delete(memberId)
      return
    }
    if (known === undefined && record.value === null) return
    const member = known ?? blankMember(memberId)
    this.members.set(memberId, { ...member, ...changeOf(record, member) })
  }

  /** The member that is `instanceId` now. */
  ofInstance(instanceId: string): ConsumerMember | undefined {
    if (this.#idByInstance === undefined) {
      this.#idByInstance = new StringMap()
      for (const {
        id,
        metadata: { instanceId: held }
      } of this.members.values()) {
        if (held !== null && !this.#idByInstance.has(held)) this.#idByInstance.set(held, id)
      }
    }
    const memberId = this.#idByInstance.get(instanceId)
    return memberId === undefined ? undefined : this.members.get(memberId)
  }
}

function changeOf(record: MemberRecord, { current: before, held }: ConsumerMember): Partial<ConsumerMember> {
  switch (record.kind) {
    case 'member':
      return { metadata: record.value ?? UNKNOWN_METADATA }
    case 'targetAssignment':
      return { target: record.value?.topicPartitions ?? [] }
    case 'currentAssignment': {
      const current = record.value ?? UNASSIGNED
      const now = ownedBy(current)
      return {
        current,
        held: [
          ...held.map(({ partitions, since }) => ({ since, partitions: intersection(partitions, now) })),
          { since: current.memberEpoch, partitions: difference(now, ownedBy(before)) }
        ].filter(({ partitions }) => partitions.length > 0)
      }
    }
  }
}

function ownedBy({ assignedPartitions, partitionsPendingRevocation }: CurrentAssignment): Partitions {
  return union(assignedPartitions, partitionsPendingRevocation)
}

// ---- changes ----------------------------------------------------------------------------------------------

/** A change in the making: what the group would be after `records`, while the group itself stays as it is. */
export class ConsumerDraft extends ConsumerState {
  readonly records: GroupRecord[] = []

  add(record: ConsumerRecord): void {
    this.records.push(record)
    this.replay(record)
  }
}

/** The records that remove a member. */
export function memberTombstones(group: string, memberId: string): readonly MemberRecord[] {
  return (['currentAssignment', 'targetAssignment', 'member'] as const).map((kind) => ({
    kind,
    group,
    memberId,
    value: null
  }))
}
