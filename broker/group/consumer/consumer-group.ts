// A group that uses the consumer protocol (KIP-848), in which the coordinator assigns the partitions.
//
// When a member joins, leaves or changes its subscription, the group epoch is bumped and a new target assignment is
// computed, usually in the same write. Each member then reconciles independently, one step per request (see
// reconciliation.ts), until it reaches its target assignment and the group epoch. Consumer protocol members are handled
// in consumer-heartbeats.ts, and classic protocol members are handled in classic-member-requests.ts.

import { isSameList } from '../../../src/lib/base/compare.ts'
import { fault, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import type { StringSet } from '../../../src/lib/base/string-map.ts'
import type { Timer } from '../../../src/lib/ports.ts'
import { cachedHeapBytesOf, stringBytes } from '../../coordinator/heap-size.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { ShardContext, ShardWrite } from '../../coordinator/shard.ts'
import { deliveryAfter, mustSendAssignment } from './assignment-delivery.ts'
import { MemberLiveness } from './member-liveness.ts'
import {
  ConsumerDraft,
  ConsumerState,
  memberTombstones,
  type ConsumerMember,
  type ConsumerRecord
} from './consumer-state.ts'
import { describeConsumerGroup, hasSameSubscription } from './consumer-view.ts'
import type { Group } from '../group.ts'
import { GROUP_BYTES, MEMBER_BYTES } from '../group-sizes.ts'
import { PartitionOwners } from './partition-owners.ts'
import { includedIn, samePartitions, union, type Partitions } from './partition-sets.ts'
import { RebalanceHistory } from '../rebalance-history.ts'
import { isReconciled, reconcile, UNASSIGNED } from './reconciliation.ts'
import {
  MemberState,
  type ConsumerMemberRecord,
  type CurrentAssignment,
  type EmptySince,
  type GroupRecord,
  type OutsideFetch
} from '../group-records.ts'
import type { RegexPermissions } from './regex-permissions.ts'
import type {
  CommitRequest,
  GroupClient,
  GroupDescription,
  GroupState,
  OffsetFetchRequest,
  RebalanceCause
} from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'
import { assignPartitions, subscribedTopics, subscriptionHash } from './target-assignment.ts'

/**
 * Each member adds this many ms to the minimum interval between two target assignments, because an assignment costs
 * more in a larger group. The longer interval lets one assignment cover hundreds of members that join at once.
 */
const WAIT_PER_MEMBER_MS = 0.2
const WAIT_MIN_MS = 20
/** The delay before retrying a target assignment that could not be written. */
const RETRY_MS = 1_000
/**
 * The maximum total length of the ids in one batch of member removals. Each removal writes three tombstones, and this
 * limit keeps the batch well below 1 MiB.
 */
const REMOVAL_CHARACTERS_MAX = 32_000
const RECORD_OVERHEAD_BYTES = 20
/** The memory of the indexes that a group has only while it has members. */
const ACTIVE_BYTES = 1_500

export interface ConsumerGroupDependencies {
  readonly context: ShardContext<GroupRecord>
  readonly settings: GroupCoordinatorSettings
  readonly permissions: RegexPermissions
  /** Called when all remaining members use the classic protocol. */
  onOnlyClassic(group: ConsumerGroup): void
}

/** The names of the matching topics for each regular expression. */
export type MatchingTopics = ReadonlyMap<string, readonly string[]>
export const NO_EXPRESSIONS: MatchingTopics = new Map()

/** The input from one member's request to a reconciliation step. */
export interface MemberStep {
  /** The member's state before the request, or its initial state if it is new. */
  readonly member: ConsumerMember
  /** The static member that this member replaces. */
  readonly replaced?: ConsumerMember
  /** The member's metadata with the request's changes applied. */
  readonly metadata: ConsumerMemberRecord
  /** The partitions that the member reports as owned, or null if the request omits them. */
  readonly owned: Partitions | null
  readonly expressions: MatchingTopics
}

export interface MemberStepResult {
  /** The member's assignment after the step. It is valid only if `written` resolves successfully. */
  readonly current: CurrentAssignment
  /** True if the response must include `current.assignedPartitions`, because the member may not know them. */
  readonly mustSend: boolean
  readonly written: Promise<Result<undefined>>
}

export class ConsumerGroup implements Group {
  readonly id: string
  readonly type = 'consumer'
  readonly protocolType = 'consumer'
  readonly #deps: ConsumerGroupDependencies
  readonly #state = new ConsumerState()
  readonly #owners = new PartitionOwners()
  readonly #liveness: MemberLiveness
  readonly #history: RebalanceHistory
  /**
   * The regex matches that were recomputed after a topic was created or deleted. The matches are kept here until the
   * resulting assignment has been written.
   */
  #unwrittenMatches: MatchingTopics | undefined
  /** The time of the last target assignment, on the monotonic clock. */
  #assignedMs = -Infinity
  /** The timer for a delayed target assignment. */
  #assignmentTimer: Timer | undefined

  constructor(deps: ConsumerGroupDependencies, id: string) {
    const { context, settings } = deps
    this.id = id
    this.#deps = deps
    this.#history = new RebalanceHistory(context)
    this.#liveness = new MemberLiveness({
      groupId: id,
      timers: context.timers,
      settings,
      onExpired: (memberId, cause) => {
        this.removeInBackground([memberId], cause)
      },
      needsReconciliation: (memberId) => this.needsReconciliation(memberId)
    })
  }

  replay(record: ConsumerRecord): void {
    const memberId = 'memberId' in record ? record.memberId : undefined
    const before = memberId === undefined ? undefined : this.#state.members.get(memberId)
    this.#state.replay(record)
    if (memberId !== undefined) {
      this.#owners.update(memberId, before?.current, this.#state.members.get(memberId)?.current)
    }
  }

  /** Starts the group after its records are replayed. Every member gets a full session timeout to reconnect. */
  start(): void {
    for (const member of this.#state.members.values()) this.#liveness.resume(member)
    if (this.#state.members.size > 0 && this.#state.epoch > this.#state.assignmentEpoch) this.#assignLater(0)
  }

  /** True if the group has been written to the log. */
  get exists(): boolean {
    return this.#state.epoch > 0
  }
  get epoch(): number {
    return this.#state.epoch
  }
  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.#state.members
  }
  get expressions(): Iterable<string> {
    return this.#state.expressions.keys()
  }
  /** While no valid time is stored, this is the current time, so that offsets never expire early. */
  get emptySinceMs(): number | undefined {
    if (this.#state.members.size > 0) return undefined
    return (this.#lacksEmptySince ? this.#emptyNow() : this.#state.emptySince).emptySinceMs
  }

  get #lacksEmptySince(): boolean {
    const { emptySinceMs, restoreEpoch } = this.#state.emptySince
    return emptySinceMs === undefined || restoreEpoch !== this.#deps.context.image().restore?.epochBase
  }

  #emptyNow(): EmptySince {
    const { context } = this.#deps
    return { emptySinceMs: Math.floor(context.clock.wallMs()), restoreEpoch: context.image().restore?.epochBase }
  }

  /** Returns the record that starts the retention period of an empty group that has no valid start, if any. */
  missingEmptySince(): readonly GroupRecord[] {
    const { epoch, members, metadataHash } = this.#state
    if (members.size > 0 || !this.#lacksEmptySince) return []
    return [{ kind: 'groupEpoch', group: this.id, value: { epoch, metadataHash, ...this.#emptyNow() } }]
  }

  get outsideFetches(): readonly OutsideFetch[] {
    return this.#state.outsideFetches ?? []
  }

  outsideFetchesRecord(outsideFetches: readonly OutsideFetch[]): GroupRecord {
    const { emptySince, epoch, metadataHash } = this.#state
    return { kind: 'groupEpoch', group: this.id, value: { ...emptySince, epoch, metadataHash, outsideFetches } }
  }

  get bytes(): number {
    const { expressions, members, outsideFetches } = this.#state
    let bytes = GROUP_BYTES + this.#history.bytes + (members.size > 0 ? ACTIVE_BYTES : 0)
    if (outsideFetches !== undefined) bytes += cachedHeapBytesOf(outsideFetches)
    for (const member of members.values()) bytes += MEMBER_BYTES + cachedHeapBytesOf(member)
    for (const [text, resolved] of expressions) bytes += stringBytes(text) + cachedHeapBytesOf(resolved)
    return bytes
  }

  get state(): GroupState {
    const { assignmentEpoch, epoch, members } = this.#state
    if (members.size === 0) return 'Empty'
    if (epoch > assignmentEpoch) return 'Assigning'
    for (const { current } of members.values()) if (!isReconciled(current, assignmentEpoch)) return 'Reconciling'
    return 'Stable'
  }

  ofInstance(instanceId: string): ConsumerMember | undefined {
    return this.#state.ofInstance(instanceId)
  }

  // ---- members ----------------------------------------------------------------------------------------------

  /** Applies the member's request and runs one reconciliation step. The records in `before` are written first. */
  advance(step: MemberStep, client: GroupClient, before: readonly GroupRecord[] = []): MemberStepResult {
    const { member, owned, replaced } = step
    const draft = this.#draftAfter(step)
    const state = draft ?? this.#state
    const next = this.#reconcile(state, { ...member, target: state.members.get(member.id)!.target }, owned)
    const delivery = this.#liveness.deliveryOf(member.id)
    // Postpone the revocation until the member confirms its previous assignment. If that assignment was lost in
    // transit, the member would not know that it owns the partitions, and would never acknowledge their revocation.
    const isPostponed = delivery === 'sent' && owned === null && next.state === MemberState.unrevokedPartitions
    const current = isPostponed ? member.current : next
    const records = [...before, ...(draft?.records ?? [])]
    if (current !== member.current) records.push(this.#currentRecord(member.id, current))
    const bumpsEpoch = state.epoch > this.#state.epoch
    const { isAppended, replication } = this.#write(records)
    if (isAppended && bumpsEpoch) this.#beginRebalance(causeOf(step), member.id)
    if (isAppended && replaced !== undefined && replaced.id !== member.id) this.#liveness.remove(replaced.id)
    const after = this.#state.members.get(member.id)
    if (after !== undefined) {
      this.#liveness.renewSession(after, client)
      this.#liveness.setDelivery(
        after,
        deliveryAfter(delivery, { before: member.current, after: after.current, owned })
      )
      if (current !== member.current) this.#liveness.cancelRebalanceTimeout(after.id)
      if (next.state === MemberState.unrevokedPartitions) this.#liveness.scheduleRebalanceTimeout(after)
    }
    const mustSend = mustSendAssignment(delivery, { before: member.current, after: current, owned })
    return { current, mustSend, written: replication }
  }

  /** Returns a draft of the group with the member's new metadata applied, or undefined if nothing changes. */
  #draftAfter({ expressions, member, metadata, replaced }: MemberStep): ConsumerDraft | undefined {
    const { id: memberId } = member
    const group = this.id
    const isNew = replaced === undefined && !this.#state.members.has(memberId)
    const isSame = metadata === member.metadata && replaced === undefined && !isNew
    if (isSame && this.#unwrittenMatches === undefined) return undefined
    const draft = new ConsumerDraft(this.#state)
    if (replaced !== undefined) {
      for (const record of memberTombstones(group, replaced.id)) draft.add(record)
      draft.add({ kind: 'targetAssignment', group, memberId, value: { topicPartitions: member.target } })
    }
    if (!isSame) draft.add({ kind: 'member', group, memberId, value: metadata })
    if (isNew || this.#unwrittenMatches !== undefined || !hasSameSubscription(metadata, member.metadata))
      this.#assign(draft, expressions)
    return draft
  }

  #reconcile(
    state: ConsumerState,
    { current, id, target }: ConsumerMember,
    owned: Partitions | null
  ): CurrentAssignment {
    return reconcile({
      current,
      target,
      assignmentEpoch: state.assignmentEpoch,
      owned,
      isFree: this.#owners.freeFor(id, state.members)
    })
  }

  /** Marks a static member as temporarily gone. It keeps its partitions until it rejoins or its session expires. */
  leaveTemporarily({ current, id }: ConsumerMember, memberEpoch: number): Promise<Result<undefined>> {
    return this.#write([
      this.#currentRecord(id, {
        ...current,
        memberEpoch,
        previousMemberEpoch: current.memberEpoch,
        state: MemberState.stable,
        partitionsPendingRevocation: []
      })
    ]).replication
  }

  remove(memberId: string, cause: RebalanceCause): Promise<Result<undefined>> {
    const { isAppended, replication } = this.#removeInOneWrite([memberId], cause)
    if (isAppended) this.#reportIfOnlyClassic()
    return replication
  }

  /** Removes several members without waiting for replication. */
  removeInBackground(memberIds: readonly string[], cause: RebalanceCause): void {
    let hasRemoved = false
    const idLengthMax = memberIds.reduce((max, { length }) => Math.max(max, length), 0)
    const perWrite = Math.ceil(REMOVAL_CHARACTERS_MAX / (this.id.length + idLengthMax + RECORD_OVERHEAD_BYTES))
    for (let at = 0; at < memberIds.length; at += perWrite) {
      const { isAppended, replication } = this.#removeInOneWrite(memberIds.slice(at, at + perWrite), cause)
      this.#deps.context.spawn(replication)
      hasRemoved ||= isAppended
    }
    if (hasRemoved) this.#reportIfOnlyClassic()
  }

  #removeInOneWrite(memberIds: readonly string[], cause: RebalanceCause): ShardWrite {
    const draft = new ConsumerDraft(this.#state)
    for (const record of memberIds.flatMap((memberId) => memberTombstones(this.id, memberId))) draft.add(record)
    this.#assign(draft, NO_EXPRESSIONS)
    const write = this.#write(draft.records)
    if (!write.isAppended) return write
    for (const memberId of memberIds) this.#liveness.remove(memberId)
    this.#beginRebalance(cause, memberIds[0]!)
    return write
  }

  #reportIfOnlyClassic(): void {
    const { members } = this.#state
    const isClassic = ({ metadata }: ConsumerMember) => metadata.classicMemberMetadata !== null
    if (members.size > 0 && [...members.values()].every(isClassic)) this.#deps.onOnlyClassic(this)
  }

  /** Returns true if the member's next heartbeat would change its assignment or epoch, or if it has been removed. */
  needsReconciliation(memberId: string): boolean {
    const member = this.#state.members.get(memberId)
    return member === undefined || this.#reconcile(this.#state, member, null) !== member.current
  }

  /** Calls `onChange` whenever the member needs reconciliation. Returns a function that stops watching. */
  watch(memberId: string, onChange: () => void): () => void {
    return this.#liveness.watch(memberId, onChange)
  }

  /**
   * Returns true if the member can finish reconciling in one step, because no other member owns its target partitions.
   */
  canComplete(member: ConsumerMember): boolean {
    const next = this.#reconcile(this.#state, member, null)
    return next !== member.current && next.state === MemberState.stable
  }

  get hasFranzGoMember(): boolean {
    return this.#liveness.hasFranzGoMember
  }
  isDisconnected({ id }: ConsumerMember): boolean {
    return this.#liveness.isDisconnected(id)
  }
  renewSession(member: ConsumerMember, client: GroupClient): void {
    this.#liveness.renewSession(member, client)
  }
  /** Removes the member unless it completes its part of the rebalance within its rebalance timeout. */
  scheduleRebalanceTimeout(member: ConsumerMember): void {
    this.#liveness.scheduleRebalanceTimeout(member)
  }
  cancelRebalanceTimeout({ id }: ConsumerMember): void {
    this.#liveness.cancelRebalanceTimeout(id)
  }

  // ---- assignment -------------------------------------------------------------------------------------------

  /**
   * Called when topics are created or deleted, partitions are added, or ACLs change. Recomputes the assignment if the
   * change affects this group.
   */
  onTopicsChanged(expressions: MatchingTopics): void {
    if (this.#state.members.size === 0) return
    const draft = new ConsumerDraft(this.#state)
    this.#matchTopics(draft, expressions)
    if (subscriptionHash(draft, this.#deps.context.image(), this.#deps.permissions) === this.#state.metadataHash) {
      // Store the new regex matches even though the assignment is unchanged. A member that joins later may have access
      // to topics that are hidden from the current members.
      if (draft.records.length > 0) this.#deps.context.spawn(this.#write(draft.records).replication)
      return
    }
    this.#assign(draft, expressions)
    this.#unwrittenMatches = expressions
    this.#deps.context.spawn(this.#write(draft.records).replication)
    if (this.#state.epoch === draft.epoch) this.#beginRebalance('topics changed', '')
  }

  /** Bumps the group epoch and computes a new target assignment. In a large group, the computation may be delayed. */
  #assign(draft: ConsumerDraft, expressions: MatchingTopics): void {
    this.#matchTopics(draft, new Map([...(this.#unwrittenMatches ?? []), ...expressions]))
    const waitMs = this.#assignedMs + draft.members.size * WAIT_PER_MEMBER_MS - this.#deps.context.clock.monotonicMs()
    if (waitMs < WAIT_MIN_MS) return this.#assignNow(draft)
    this.#assignLater(waitMs)
    // If an assignment is already pending, the epoch has already been bumped for it.
    if (draft.epoch > draft.assignmentEpoch) return
    const { epoch, metadataHash } = draft
    draft.add({ kind: 'groupEpoch', group: this.id, value: { epoch: epoch + 1, metadataHash } })
  }

  #assignLater(waitMs: number): void {
    this.#assignmentTimer ??= this.#deps.context.timers.after(waitMs, () => {
      this.#assignmentTimer = undefined
      if (this.#state.epoch === this.#state.assignmentEpoch) return
      const draft = new ConsumerDraft(this.#state)
      this.#assignNow(draft)
      const { isAppended, replication } = this.#write(draft.records)
      this.#deps.context.spawn(replication)
      if (!isAppended) this.#assignLater(RETRY_MS)
    })
  }

  #assignNow(draft: ConsumerDraft): void {
    const group = this.id
    const image = this.#deps.context.image()
    const { permissions } = this.#deps
    const epoch = draft.epoch + 1
    const metadataHash = subscriptionHash(draft, image, permissions)
    const emptySince = draft.members.size === 0 ? this.#emptyNow() : {}
    draft.add({ kind: 'groupEpoch', group, value: { epoch, metadataHash, ...emptySince } })
    for (const [memberId, topicPartitions] of assignPartitions(draft, image, permissions)) {
      if (samePartitions(draft.members.get(memberId)!.target, topicPartitions)) continue
      draft.add({ kind: 'targetAssignment', group, memberId, value: { topicPartitions } })
    }
    draft.add({ kind: 'targetAssignmentEpoch', group, value: { assignmentEpoch: epoch } })
  }

  /** Stores the matching topics of each subscribed regex, and deletes every regex that has no subscribers. */
  #matchTopics(draft: ConsumerDraft, expressions: MatchingTopics): void {
    if (draft.expressions.size === 0 && expressions.size === 0) return
    const { context } = this.#deps
    const used = new Set([...draft.members.values()].map(({ metadata }) => metadata.subscribedTopicRegex))
    for (const regularExpression of [...draft.expressions.keys()]) {
      if (used.has(regularExpression)) continue
      draft.add({ kind: 'regularExpression', group: this.id, regularExpression, value: null })
    }
    for (const [regularExpression, topics] of expressions) {
      if (!used.has(regularExpression) || isSameList(draft.expressions.get(regularExpression)?.topics, topics)) continue
      draft.add({
        kind: 'regularExpression',
        group: this.id,
        regularExpression,
        value: {
          topics,
          version: context.image().offset,
          timestamp: context.clock.wallMs()
        }
      })
    }
  }

  #write(records: readonly GroupRecord[]): ShardWrite {
    const { context } = this.#deps
    if (records.length === 0) return { isAppended: false, replication: context.awaitReplication() }
    const { assignmentEpoch } = this.#state
    const write = context.write(records)
    if (this.#state.assignmentEpoch > assignmentEpoch) {
      this.#unwrittenMatches = undefined
      this.#assignedMs = context.clock.monotonicMs()
    }
    this.#endRebalance()
    this.#liveness.notify()
    return write
  }

  #currentRecord(memberId: string, value: CurrentAssignment): GroupRecord {
    return { kind: 'currentAssignment', group: this.id, memberId, value }
  }

  #beginRebalance(cause: RebalanceCause, memberId: string): void {
    this.#history.begin(cause, memberId)
    this.#endRebalance()
  }

  #endRebalance(): void {
    const { state } = this
    if (state === 'Stable' || state === 'Empty') this.#history.end(this.#state.epoch, this.#state.members.size)
  }

  // ---- offsets and administration ---------------------------------------------------------------------------

  subscribedTopics(): StringSet {
    return subscribedTopics(this.#state, this.#deps.permissions)
  }

  checkCommit(request: CommitRequest): Fault | undefined {
    const { generationIdOrMemberEpoch: memberEpoch, memberId, offsets } = request
    if (memberEpoch < 0 && this.#state.members.size === 0) return undefined
    const member = this.#state.members.get(memberId)
    if (request.isClassicOnly === true && member?.metadata.classicMemberMetadata === null) {
      return fault(
        'UNSUPPORTED_VERSION',
        'members that use the consumer protocol require OffsetCommit version 9 or later'
      )
    }
    // Accept an earlier epoch for partitions that the member has owned continuously since that epoch (KIP-1251).
    if (member !== undefined && memberEpoch < member.current.memberEpoch) {
      const image = this.#deps.context.image()
      const isKept = includedIn(
        member.held.reduce<Partitions>((all, one) => (one.since <= memberEpoch ? union(all, one.partitions) : all), [])
      )
      const isValid = offsets.every(
        (one) =>
          checkPartitionExists(image, one) !== undefined || isKept(image.topicIdByName.get(one.topic)!, one.partition)
      )
      if (isValid) return undefined
    }
    return this.#checkMember(memberId, memberEpoch)
  }

  checkFetch({ memberEpoch, memberId }: Omit<OffsetFetchRequest, 'partitions'>): Fault | undefined {
    return memberId === null && memberEpoch < 0 ? undefined : this.#checkMember(memberId ?? '', memberEpoch)
  }

  #checkMember(memberId: string, memberEpoch: number): Fault | undefined {
    const member = this.#state.members.get(memberId)
    if (member === undefined) {
      return fault(
        'UNKNOWN_MEMBER_ID',
        `unknown member ${memberId.slice(0, 100)} in group ${this.id}`,
        'rejoin the group'
      )
    }
    if (memberEpoch === member.current.memberEpoch) return undefined
    const isClassic = member.metadata.classicMemberMetadata !== null
    return fault(
      isClassic ? 'ILLEGAL_GENERATION' : 'STALE_MEMBER_EPOCH',
      `invalid epoch ${memberEpoch} for member ${memberId}: the current epoch is ${member.current.memberEpoch}`,
      'get the current epoch from the coordinator and retry'
    )
  }

  describe(): GroupDescription {
    const rebalances = this.#history.list(this.#state.epoch, this.#state.members.size)
    return describeConsumerGroup(this, this.#state, this.#deps.context.image(), rebalances)
  }

  tombstones(): readonly GroupRecord[] {
    if (!this.exists) return []
    const group = this.id
    return [
      ...[...this.#state.members.keys()].flatMap((memberId) => memberTombstones(group, memberId)),
      ...[...this.#state.expressions.keys()].map(
        (regularExpression): GroupRecord => ({ kind: 'regularExpression', group, regularExpression, value: null })
      ),
      { kind: 'targetAssignmentEpoch', group, value: null },
      { kind: 'groupEpoch', group, value: null }
    ]
  }

  stop(): void {
    if (this.#assignmentTimer !== undefined) this.#deps.context.timers.cancel(this.#assignmentTimer)
    this.#liveness.stop()
  }
}

function causeOf({ member, replaced }: MemberStep): RebalanceCause {
  if (replaced !== undefined) return 'restarted'
  return member.current === UNASSIGNED ? 'joined' : 'subscription changed'
}
