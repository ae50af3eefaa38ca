// The durable state of a consumer protocol group. It changes only by replaying records, so every coordinator that loads
// the group arrives at the same state.

import { StringMap } from '../../../src/lib/base/string-map.ts'
import { difference, intersection, union, type Partitions } from './partition-sets.ts'
import { UNASSIGNED } from './reconciliation.ts'
import type {
  ConsumerMemberRecord,
  CurrentAssignment,
  EmptySince,
  GroupRecord,
  OutsideFetch
} from '../group-records.ts'
import type { ShareRecord } from '../share/share-records.ts'

/** A member's durable state. The object is immutable and is replaced on every change. */
export interface ConsumerMember {
  readonly id: string
  /** The subscription and client details from the member's requests. */
  readonly metadata: ConsumerMemberRecord
  readonly current: CurrentAssignment
  /** The member's target assignment. */
  readonly target: Partitions
  /**
   * The partitions that the member owns, including those pending revocation, grouped by the member epoch in which they
   * were assigned. After log compaction, `since` may be later than the actual assignment epoch.
   */
  readonly held: readonly { readonly since: number; readonly partitions: Partitions }[]
}

export type ConsumerRecord = Exclude<GroupRecord, ShareRecord | { readonly kind: 'classicGroup' | 'offset' }>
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
  /** The group epoch, bumped whenever a new target assignment is needed. It is 0 if the group does not exist. */
  epoch = 0
  /** The hash of the subscribed topics' metadata at the time of the last target assignment. */
  metadataHash = 0
  /** The group epoch for which the target assignment was computed. */
  assignmentEpoch = 0
  emptySince: EmptySince = {}
  outsideFetches: readonly OutsideFetch[] | undefined
  readonly members: Map<string, ConsumerMember>
  readonly expressions: Map<string, ResolvedExpression>
  /** An index from instance id to member id, rebuilt lazily after the members change. */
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
        this.emptySince = record.value ?? {}
        this.outsideFetches = record.value?.outsideFetches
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

  /** Applies a member's record. After compaction, its assignment records may precede its metadata record. */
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

  /** Returns the static member that currently holds `instanceId`. */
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
      // A partition that was pending revocation and is assigned again has been released in between.
      const regained = intersection(current.assignedPartitions, before.partitionsPendingRevocation)
      const kept = difference(intersection(now, ownedBy(before)), regained)
      return {
        current,
        held: [
          ...held.map(({ partitions, since }) => ({ since, partitions: intersection(partitions, kept) })),
          { since: current.memberEpoch, partitions: difference(now, kept) }
        ].filter(({ partitions }) => partitions.length > 0)
      }
    }
  }
}

function ownedBy({ assignedPartitions, partitionsPendingRevocation }: CurrentAssignment): Partitions {
  return union(assignedPartitions, partitionsPendingRevocation)
}

// ---- changes ----------------------------------------------------------------------------------------------

/** A working copy of a group's state that collects the records of a change. The group itself is not modified. */
export class ConsumerDraft extends ConsumerState {
  readonly records: GroupRecord[] = []

  add(record: ConsumerRecord): void {
    this.records.push(record)
    this.replay(record)
  }
}

/** Returns the tombstones that remove a member. */
export function memberTombstones(group: string, memberId: string): readonly MemberRecord[] {
  return (['currentAssignment', 'targetAssignment', 'member'] as const).map((kind) => ({
    kind,
    group,
    memberId,
    value: null
  }))
}
