// A group that uses the classic protocol, in which one member, the group leader, assigns the partitions.
//
//   Empty -> PreparingRebalance -> CompletingRebalance -> Stable -> PreparingRebalance …
//
// In PreparingRebalance, JoinGroup requests wait until every member has sent one. In CompletingRebalance, SyncGroup
// requests wait for the leader's assignment, which is replicated before any member receives it. Each rebalance starts a
// new generation, and requests from older generations are rejected.

import { err, errFrom, ErrorCode, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { StringMap, type StringSet } from '../../../src/lib/base/string-map.ts'
import type { Timer } from '../../../src/lib/ports.ts'
import { stringBytes } from '../../coordinator/heap-size.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { checkClassicJoin, joinErrorResponse } from './classic-join.ts'
import {
  selectProtocol,
  metadataOf,
  newMember,
  newMemberId,
  sameProtocols,
  memberFromRecord,
  type ClassicMember
} from './classic-member.ts'
import { ClassicMemberRegistry } from './member-registry.ts'
import {
  classicGroupRecord,
  describeClassicGroup,
  hasSameTopics,
  subscribedTopics,
  type ClassicGroupView
} from './classic-view.ts'
import type { Group } from '../group.ts'
import { GROUP_BYTES, type GroupLimits } from '../group-sizes.ts'
import { MemberSessions } from '../member-sessions.ts'
import { RebalanceHistory } from '../rebalance-history.ts'
import { withoutRemovedPartitions } from '../rollback/removed-partitions.ts'
import type { ClassicGroupRecord, GroupRecord } from '../group-records.ts'
import type {
  CommitRequest,
  GroupClient,
  GroupDescription,
  GroupState,
  ClassicJoinResponse,
  ClassicJoinRequest,
  LeavingMember,
  MemberLeaveResult,
  MemberIdentity,
  RebalanceCause,
  ClassicSyncResponse,
  ClassicSyncRequest
} from '../requests.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'

const NO_BYTES = new Uint8Array(0)
/** How long a rebalance waits for pending members, which have received a member id but have not joined with it yet. */
const PENDING_MEMBER_GRACE_MS = 500
const GENERATION_MAX = 2 ** 31 - 1

export interface ClassicGroupDependencies {
  readonly context: ShardContext<GroupRecord>
  readonly settings: GroupCoordinatorSettings
  readonly limits: GroupLimits
}

export class ClassicGroup implements Group, ClassicGroupView {
  readonly id: string
  readonly type = 'classic'
  readonly members: ClassicMemberRegistry
  readonly #deps: ClassicGroupDependencies
  readonly #sessions: MemberSessions<ClassicMember>
  readonly #history: RebalanceHistory
  /** The ids of the members that have not sent SyncGroup in this generation. */
  readonly #unsynced = new StringMap<true>()
  #state: GroupState = 'Empty'
  #stateSinceMs: number
  #generation = 0
  /** Empty until a member joins. A group that only commits offsets has no protocol type. */
  #protocolType = ''
  #protocol: string | null = null
  #leader: string | null = null
  #emptySinceMs: number | undefined
  /** True if the group has a record in the log, so that deleting the group requires a tombstone. */
  #isSaved = false
  /** The timeout of the current wait for JoinGroup or SyncGroup requests. */
  #deadline: Timer | undefined
  /**
   * The state of the initial rebalance delay, or undefined outside that delay. `leftMs` is the maximum remaining
   * extension, and `newMemberAdded` is true if a member has joined since the delay was started or last extended.
   */
  #initialDelay: { leftMs: number; newMemberAdded: boolean } | undefined
  /** True if all members have joined and the rebalance is waiting only for pending members. */
  #isAwaitingPendingMembers = false
  /** The generation whose assignment is being replicated, or -1 if there is none. */
  #savingGeneration = -1

  constructor(deps: ClassicGroupDependencies, id: string) {
    const { context, settings } = deps
    const { clock, timers } = context
    this.id = id
    this.#deps = deps
    this.members = new ClassicMemberRegistry(timers, () => deps.limits.onChanged(id))
    this.#history = new RebalanceHistory(context)
    this.#stateSinceMs = clock.wallMs()
    this.#sessions = new MemberSessions({
      timers,
      connectionLossGraceMs: settings.connectionLossGraceMs,
      isWaiting: ({ join, sync }) => (join ?? sync) !== undefined,
      onExpired: (member, cause) => {
        if (this.members.has(member)) this.#remove(member, cause)
      }
    })
  }

  /** Creates a group from its stored record. The members keep their generation and assignments. */
  static fromRecord(deps: ClassicGroupDependencies, id: string, saved: ClassicGroupRecord): ClassicGroup {
    const group = new ClassicGroup(deps, id)
    group.#isSaved = true
    group.#generation = saved.generation
    group.#protocolType = saved.protocolType
    group.#protocol = saved.protocol
    group.#leader = saved.leader
    if (saved.currentStateTimestamp >= 0) group.#stateSinceMs = saved.currentStateTimestamp
    for (const from of saved.members) {
      const member = memberFromRecord(from, saved.protocol)
      group.members.add(member)
      group.#sessions.renew(member)
    }
    if (saved.members.length > 0) group.#state = 'Stable'
    else group.#emptySinceMs = group.#stateSinceMs
    return group
  }

  get state(): GroupState {
    return this.#state
  }
  get stateSinceMs(): number {
    return this.#stateSinceMs
  }
  get emptySinceMs(): number | undefined {
    return this.#emptySinceMs
  }
  get bytes(): number {
    return GROUP_BYTES + stringBytes(this.#protocolType) + this.members.bytes + this.#history.bytes
  }
  get hasFranzGoMember(): boolean {
    return this.members.all.some(({ isFranzGo }) => isFranzGo)
  }
  get generation(): number {
    return this.#generation
  }
  get protocolType(): string {
    return this.#protocolType
  }
  get protocol(): string | null {
    return this.#protocol
  }
  get leader(): string | null {
    return this.#leader
  }

  // ---- join -------------------------------------------------------------------------------------------------

  join(request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const { memberId } = request
    const error = checkClassicJoin(this, this.#deps.settings, request)
    if (error !== undefined) return Promise.resolve(joinErrorResponse(error, memberId))
    if (memberId === '') return this.#joinNew(request, client)
    if (this.members.removePendingId(memberId)) return this.#add(memberId, request, client)
    const found = this.members.find(request)
    return found.ok
      ? this.#rejoin(found.value, request, client)
      : Promise.resolve(joinErrorResponse(found.fault, memberId))
  }

  #joinNew(request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const { groupInstanceId } = request
    const memberId = newMemberId(groupInstanceId ?? client.clientId, this.#deps.context.random)
    const known = groupInstanceId === null ? undefined : this.members.ofInstance(groupInstanceId)
    if (known !== undefined) return this.#replaceStaticMember(known, memberId, request, client)
    if (groupInstanceId !== null || !request.requiresKnownMemberId) return this.#add(memberId, request, client)
    this.members.addPendingId(memberId, request.sessionTimeoutMs)
    const idRequired = fault('MEMBER_ID_REQUIRED', 'a member id is required: rejoin with the id in this response')
    return Promise.resolve(joinErrorResponse(idRequired, memberId))
  }

  #add(memberId: string, request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const member = newMember(memberId, request, client)
    if (this.members.size === 0) this.#protocolType = request.protocolType
    this.members.add(member)
    this.#leader ??= memberId
    if (this.#initialDelay !== undefined) this.#initialDelay.newMemberAdded = true
    this.#sessions.onFirstJoin(member, client)
    const response = awaitJoinResponse(member)
    this.#prepareRebalance('joined', memberId)
    return response
  }

  #rejoin(member: ClassicMember, request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const isUnchanged = sameProtocols(member.protocols, request.protocols)
    this.#sessions.onRequest(member, client)
    if (
      isUnchanged &&
      (this.#state === 'CompletingRebalance' || (this.#state === 'Stable' && member.id !== this.#leader))
    ) {
      // The client missed the JoinGroup response for this generation, so send it again.
      return Promise.resolve(this.#joinResponseFor(member))
    }
    this.#deps.limits.onChanged(this.id)
    member.protocols = request.protocols
    member.rebalanceTimeoutMs = request.rebalanceTimeoutMs
    member.sessionTimeoutMs = request.sessionTimeoutMs
    member.clientId = client.clientId
    member.clientHost = client.host
    const response = awaitJoinResponse(member)
    this.#prepareRebalance(isUnchanged ? 'joined' : 'subscription changed', member.id)
    return response
  }

  /**
   * Handles a static member that has rejoined, by replacing its old entry with one that has a new member id. No
   * rebalance is needed if the group is stable, the member subscribes to the same topics, and the selected protocol
   * stays the same.
   */
  #replaceStaticMember(
    old: ClassicMember,
    memberId: string,
    request: ClassicJoinRequest,
    client: GroupClient
  ): Promise<ClassicJoinResponse> {
    const leaderBefore = this.#leader
    this.#evict(old, fault('FENCED_INSTANCE_ID', `static member ${old.instanceId} has rejoined from ${client.host}`))
    const member = { ...newMember(memberId, request, client), assignment: old.assignment }
    this.members.add(member)
    this.#leader = leaderBefore === old.id ? memberId : leaderBefore
    this.#sessions.onRequest(member, client)
    const isSameSubscription = hasSameTopics(this, old, member)
    if (this.#state === 'Stable' && isSameSubscription && selectProtocol(this.members.all) === this.#protocol) {
      return this.#saveReplaced(member, request.supportsSkippingAssignment ? this.#leader : leaderBefore)
    }
    const response = awaitJoinResponse(member)
    this.#prepareRebalance(isSameSubscription ? 'restarted' : 'subscription changed', memberId)
    return response
  }

  /**
   * Writes the group's record after a static member was replaced, and returns the JoinGroup response. If the client
   * does not support `skipAssignment`, pass the previous leader id as `leader`. The client then acts as a follower and
   * does not compute an assignment.
   */
  async #saveReplaced(member: ClassicMember, leader: string | null): Promise<ClassicJoinResponse> {
    const saved = await this.#save()
    if (!saved.ok) return joinErrorResponse(saved.fault, member.id)
    const joined = this.#joinResponseFor(member)
    const isLeader = leader === member.id
    return { ...joined, leader: leader ?? '', skipAssignment: isLeader, members: isLeader ? joined.members : [] }
  }

  #joinResponseFor(member: ClassicMember): ClassicJoinResponse {
    const isLeader = member.id === this.#leader
    return {
      fault: undefined,
      memberId: member.id,
      generationId: this.#generation,
      protocolType: this.#protocolType,
      protocolName: this.#protocol,
      leader: this.#leader ?? '',
      skipAssignment: false,
      members: !isLeader
        ? []
        : this.members.all.map((one) => ({
            memberId: one.id,
            groupInstanceId: one.instanceId,
            metadata: metadataOf(one, this.#protocol)
          }))
    }
  }

  // ---- rebalance --------------------------------------------------------------------------------------------

  /** Starts a rebalance, which makes all members rejoin. */
  requestRebalance(cause: RebalanceCause): void {
    if (this.members.size > 0) this.#prepareRebalance(cause, '')
  }

  #prepareRebalance(cause: RebalanceCause, memberId: string): void {
    if (this.#state !== 'PreparingRebalance') {
      this.#history.begin(cause, memberId)
      if (this.#state === 'CompletingRebalance') {
        for (const member of this.members.all) {
          member.clearedAssignment ??= member.assignment
          member.assignment = NO_BYTES
        }
        this.#respondToSyncs(err('REBALANCE_IN_PROGRESS', `group ${this.id} has started another rebalance`))
      }
      const isFirst = this.#state === 'Empty'
      this.#transitionTo('PreparingRebalance')
      if (isFirst) return this.#delayInitialRebalance()
      this.#setDeadline(this.members.rebalanceTimeoutMs, () => {
        this.#completeJoin()
      })
    }
    this.#maybeCompleteJoin()
  }

  /** Delays an empty group's first rebalance while more members keep joining, for at most the rebalance timeout. */
  #delayInitialRebalance(): void {
    const delayMs = this.#deps.settings.initialRebalanceDelayMs
    const initialDelay = { leftMs: Math.max(this.members.rebalanceTimeoutMs - delayMs, 0), newMemberAdded: false }
    const next = () => {
      if (!initialDelay.newMemberAdded || initialDelay.leftMs === 0) return this.#completeJoin()
      initialDelay.newMemberAdded = false
      const waitMs = Math.min(delayMs, initialDelay.leftMs)
      initialDelay.leftMs -= waitMs
      this.#setDeadline(waitMs, next)
    }
    this.#initialDelay = initialDelay
    this.#setDeadline(delayMs, next)
  }

  #maybeCompleteJoin(): void {
    if (this.#state !== 'PreparingRebalance' || this.#initialDelay !== undefined) return
    if (!this.members.all.every(({ join }) => join !== undefined)) return
    if (this.members.pendingCount === 0) return this.#completeJoin()
    if (this.#isAwaitingPendingMembers) return
    // Wait for the pending members to send their second JoinGroup, which avoids another rebalance. Keep the wait short,
    // because those requests may never arrive.
    this.#isAwaitingPendingMembers = true
    this.#setDeadline(PENDING_MEMBER_GRACE_MS, () => {
      this.#completeJoin()
    })
  }

  /**
   * Completes the join phase. Dynamic members that did not rejoin are removed. Static members may be restarting, so
   * they stay until their session expires.
   */
  #completeJoin(): void {
    for (const member of this.members.all) {
      if (member.join === undefined && member.instanceId === null) {
        this.#evict(member, fault('UNKNOWN_MEMBER_ID', 'the member did not rejoin within the rebalance timeout'))
      }
    }
    const joined = this.members.all.filter(({ join }) => join !== undefined)
    if (joined.length === 0 && this.members.size > 0) {
      this.#initialDelay = undefined
      return this.#setDeadline(this.members.rebalanceTimeoutMs, () => {
        this.#completeJoin()
      })
    }
    this.#generation = this.#generation === GENERATION_MAX ? 1 : this.#generation + 1
    if (joined.length === 0) return this.#becomeEmpty()
    if (!joined.some(({ id }) => id === this.#leader)) this.#leader = joined[0]!.id
    this.#protocol = selectProtocol(this.members.all)
    this.#transitionTo('CompletingRebalance')
    for (const member of this.members.all) {
      this.#unsynced.set(member.id, true)
      member.join?.(this.#joinResponseFor(member))
      member.join = undefined
      this.#sessions.renew(member)
    }
    this.#setDeadline(this.members.rebalanceTimeoutMs, () => {
      this.#removeUnsyncedMembers()
    })
  }

  #becomeEmpty(): void {
    this.#protocol = null
    this.#leader = null
    this.#transitionTo('Empty')
    this.#emptySinceMs = this.#stateSinceMs
    this.#history.end(this.#generation, 0)
    if (this.#isSaved) this.#deps.context.spawn(this.#save())
  }

  #transitionTo(state: GroupState): void {
    this.#cancelDeadline()
    this.#initialDelay = undefined
    this.#isAwaitingPendingMembers = false
    this.#unsynced.clear()
    this.#state = state
    this.#stateSinceMs = this.#deps.context.clock.wallMs()
    this.#emptySinceMs = undefined
  }

  #setDeadline(delayMs: number, onExpired: () => void): void {
    this.#cancelDeadline()
    this.#deadline = this.#deps.context.timers.after(delayMs, onExpired)
  }

  #cancelDeadline(): void {
    if (this.#deadline !== undefined) this.#deps.context.timers.cancel(this.#deadline)
    this.#deadline = undefined
  }

  /**
   * Removes the members that joined but never sent SyncGroup. Such members would otherwise block the group forever
   * (KAFKA-12890).
   */
  #removeUnsyncedMembers(): void {
    const late = this.members.all.filter(({ id }) => this.#unsynced.has(id))
    for (const member of late)
      this.#evict(member, fault('UNKNOWN_MEMBER_ID', 'the member did not send SyncGroup within the rebalance timeout'))
    if (late.length > 0) this.#prepareRebalance('timed out', late[0]!.id)
  }

  // ---- sync -------------------------------------------------------------------------------------------------

  sync(request: ClassicSyncRequest, client: GroupClient): Promise<Result<ClassicSyncResponse>> {
    const found = this.#findInGeneration(request)
    if (!found.ok) return Promise.resolve(found)
    const error = this.#checkProtocol(request)
    if (error !== undefined) return Promise.resolve(errFrom(error))
    const member = found.value
    this.#sessions.onRequest(member, client)
    if (this.#state === 'PreparingRebalance')
      return Promise.resolve(err('REBALANCE_IN_PROGRESS', 'the group is rebalancing and the member must rejoin'))
    this.#unsynced.delete(member.id)
    if (this.#state === 'Stable') {
      if (this.#unsynced.size === 0) this.#cancelDeadline()
      return Promise.resolve(ok(this.#syncResponseFor(member)))
    }
    member.sync?.(err('REBALANCE_IN_PROGRESS', 'superseded by a newer SyncGroup request from the same member'))
    const response = new Promise<Result<ClassicSyncResponse>>((resolve) => {
      member.sync = resolve
    })
    if (member.id === this.#leader && this.#savingGeneration !== this.#generation) {
      this.#deps.context.spawn(this.#assign(request))
    }
    return response
  }

  #checkProtocol({ protocolName, protocolType }: ClassicSyncRequest): Fault | undefined {
    const isSame =
      (protocolType ?? this.#protocolType) === this.#protocolType && (protocolName ?? this.#protocol) === this.#protocol
    return isSame
      ? undefined
      : fault(
          'INCONSISTENT_GROUP_PROTOCOL',
          `protocol mismatch: group ${this.id} uses ${this.#protocolType}/${this.#protocol}`
        )
  }

  async #assign({ assignments }: ClassicSyncRequest): Promise<void> {
    const generation = this.#generation
    const byMember = new StringMap(assignments.map(({ memberId, assignment }) => [memberId, assignment]))
    const image = this.#deps.context.image()
    for (const { id } of this.members.all)
      byMember.set(id, withoutRemovedPartitions(this, image, byMember.get(id) ?? NO_BYTES))
    this.#savingGeneration = generation
    const saved = await this.#save((member) => byMember.get(member.id) ?? NO_BYTES)
    if (this.#savingGeneration === generation) this.#savingGeneration = -1
    if (this.#state !== 'CompletingRebalance' || this.#generation !== generation) return
    if (!saved.ok) {
      this.#respondToSyncs(saved)
      return this.#prepareRebalance('restarted', '')
    }
    for (const member of this.members.all) {
      member.assignment = byMember.get(member.id) ?? NO_BYTES
      member.clearedAssignment = undefined
    }
    this.#state = 'Stable'
    this.#stateSinceMs = this.#deps.context.clock.wallMs()
    this.#history.end(generation, this.members.size)
    this.#deps.limits.onChanged(this.id)
    if (this.#unsynced.size === 0) this.#cancelDeadline()
    for (const member of this.members.all) {
      member.sync?.(ok(this.#syncResponseFor(member)))
      member.sync = undefined
    }
  }

  #respondToSyncs(response: Result<ClassicSyncResponse>): void {
    for (const member of this.members.all) {
      member.sync?.(response)
      member.sync = undefined
    }
  }

  #syncResponseFor({ assignment }: ClassicMember): ClassicSyncResponse {
    return { protocolType: this.#protocolType, protocolName: this.#protocol, assignment }
  }

  /** Writes the group's record and waits for its replication. `assigned` returns the assignment of each member. */
  #save(assigned = ({ assignment }: ClassicMember): Uint8Array => assignment): Promise<Result<undefined>> {
    this.#isSaved = true
    return this.#deps.context.write([
      { kind: 'classicGroup', group: this.id, value: classicGroupRecord(this, assigned) }
    ]).replication
  }

  // ---- members ----------------------------------------------------------------------------------------------

  heartbeat(request: MemberIdentity, client: GroupClient): Fault | undefined {
    const found = this.#findInGeneration(request)
    if (!found.ok) return found.fault
    this.#sessions.onRequest(found.value, client)
    return this.#state === 'PreparingRebalance'
      ? fault('REBALANCE_IN_PROGRESS', `group ${this.id} is rebalancing and the member must rejoin`)
      : undefined
  }

  /** Removes the given members. As in Kafka, a rebalance starts or completes only after all of them have left. */
  leave(leaving: readonly LeavingMember[]): MemberLeaveResult[] {
    let firstId: string | undefined
    const left = leaving.map(({ groupInstanceId, memberId }): MemberLeaveResult => {
      if (this.members.removePendingId(memberId)) return { memberId, groupInstanceId, fault: undefined }
      // An administrator can remove a static member by its instance id alone.
      const holder = groupInstanceId === null ? undefined : this.members.ofInstance(groupInstanceId)
      const found = this.members.find({ groupInstanceId, memberId: memberId === '' ? (holder?.id ?? '') : memberId })
      if (!found.ok) return { memberId, groupInstanceId, fault: found.fault }
      this.#evict(found.value, this.#removedFault('left'))
      firstId ??= found.value.id
      return { memberId, groupInstanceId, fault: undefined }
    })
    if (firstId !== undefined) this.#onMemberRemoved(firstId, 'left')
    else if (left.some((one) => one.fault === undefined)) this.#maybeCompleteJoin()
    return left
  }

  #remove(member: ClassicMember, cause: RebalanceCause): void {
    this.#evict(member, this.#removedFault(cause))
    this.#onMemberRemoved(member.id, cause)
  }

  #removedFault(cause: RebalanceCause): Fault {
    return fault('UNKNOWN_MEMBER_ID', `the member was removed from group ${this.id} (${cause})`)
  }

  #onMemberRemoved(memberId: string, cause: RebalanceCause): void {
    if (this.#state === 'Stable' || this.#state === 'CompletingRebalance') this.#prepareRebalance(cause, memberId)
    else this.#maybeCompleteJoin()
  }

  /** Removes the member without starting a rebalance, and fails its pending requests with `reason`. */
  #evict(member: ClassicMember, reason: Fault): void {
    this.#sessions.end(member)
    this.members.delete(member)
    this.#unsynced.delete(member.id)
    if (this.#leader === member.id) this.#leader = this.members.first?.id ?? null
    member.join?.(joinErrorResponse(reason, reason.code === ErrorCode.UNKNOWN_MEMBER_ID ? '' : member.id))
    member.sync?.(errFrom(reason))
  }

  #findInGeneration(request: MemberIdentity): Result<ClassicMember> {
    const found = this.members.find(request)
    if (!found.ok || request.generationId === this.#generation) return found
    return err(
      'ILLEGAL_GENERATION',
      `invalid generation ${request.generationId}: group ${this.id} is in generation ${this.#generation}`
    )
  }

  // ---- offsets and administration ---------------------------------------------------------------------------

  subscribedTopics(): StringSet | undefined {
    return subscribedTopics(this)
  }

  checkCommit(request: Omit<CommitRequest, 'offsets'>): Fault | undefined {
    const { generationIdOrMemberEpoch: generationId, groupInstanceId, memberId } = request
    const isMember = generationId >= 0 || memberId !== '' || groupInstanceId !== null
    if (this.#state === 'Empty' && generationId < 0) return undefined
    if (!isMember) {
      return fault(
        'UNKNOWN_MEMBER_ID',
        `group ${this.id} is active, so only its members can commit offsets`,
        'stop the members first, or commit as a member'
      )
    }
    const found = this.#findInGeneration({ ...request, generationId })
    if (!found.ok) return found.fault
    this.#sessions.renew(found.value)
    return this.#state === 'CompletingRebalance' && request.isTxnOffsetCommit !== true
      ? fault('REBALANCE_IN_PROGRESS', `group ${this.id} is waiting for the leader's assignment`)
      : undefined
  }

  checkFetch(): undefined {
    return undefined
  }

  describe(): GroupDescription {
    return describeClassicGroup(this, this.#history.list(this.#generation, this.members.size))
  }

  tombstones(): readonly GroupRecord[] {
    return this.#isSaved ? [{ kind: 'classicGroup', group: this.id, value: null }] : []
  }

  stop(reason: Fault): void {
    this.members.clearPendingIds()
    for (const member of this.members.all) this.#evict(member, reason)
    this.#transitionTo('Dead')
  }
}

/** Returns a promise for the member's JoinGroup response. An earlier pending JoinGroup of the member fails. */
function awaitJoinResponse(member: ClassicMember): Promise<ClassicJoinResponse> {
  member.join?.(
    joinErrorResponse(
      fault('REBALANCE_IN_PROGRESS', 'superseded by a newer JoinGroup request from the same member'),
      member.id
    )
  )
  return new Promise((resolve) => {
    member.join = resolve
  })
}
