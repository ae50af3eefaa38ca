// One share group (KIP-932): its members, their sessions and assignments, and its stored delivery states. Members share
// partitions, so a new assignment takes effect at once, without revocation.

import { isSameList } from '../../../src/lib/base/compare.ts'
import { errFrom, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { StringMap } from '../../../src/lib/base/string-map.ts'
import { cachedHeapBytesOf, stringBytes } from '../../coordinator/heap-size.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { JOIN_EPOCH, LEAVE_EPOCH } from '../consumer/consumer-checks.ts'
import { samePartitions, type Partitions } from '../consumer/partition-sets.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'
import { GROUP_BYTES, MEMBER_BYTES } from '../group-sizes.ts'
import { MemberSessions, type SessionMember } from '../member-sessions.ts'
import type { ConsumerHeartbeatResponse, GroupClient, GroupListing } from '../requests.ts'
import { IdleTime } from './idle-time.ts'
import { NO_PERMITS, RateWindow, type PermitRequest, type Permits, type RateRecord } from './rate-window.ts'
import { RedrivePositions } from './redrive-position.ts'
import type { ShareMemberRecord, ShareRecord } from './share-records.ts'
import type { ShareGroupDescription, ShareHeartbeat } from './share-requests.ts'
import { StoredStates } from './stored-states.ts'
import { Subscription } from './subscription.ts'

interface SentState {
  readonly epoch: number
  /** The epoch that was sent before `epoch`. */
  readonly previousEpoch: number
  /** The epoch in the member's last heartbeat. It is older than `previousEpoch` if several responses were lost. */
  readonly reportedEpoch: number
  readonly assignment: Partitions
}

interface ShareMember extends SessionMember {
  readonly id: string
  sessionTimeoutMs: number
  metadata: ShareMemberRecord
  subscription: Subscription<ShareMember>
  /** What this coordinator last told the member. Undefined until its first heartbeat here. */
  sent: SentState | undefined
  /** The stream of a worker that joined last. It is not stored, so after a failover it is the first one to be heard. */
  streamId: string | undefined
}

export class ShareGroup {
  readonly id: string
  readonly states: StoredStates
  readonly idleTime: IdleTime
  readonly redrives = new RedrivePositions()
  readonly #context: ShardContext<GroupRecord>
  readonly #settings: GroupCoordinatorSettings
  readonly #members = new StringMap<ShareMember>()
  readonly #subscriptions = new StringMap<Subscription<ShareMember>>()
  readonly #sessions: MemberSessions<ShareMember>
  #epoch = 0
  #storedRate: RateRecord | null = null
  /** Created from `#storedRate` at the first request for permits. */
  #rate: RateWindow | undefined

  constructor(context: ShardContext<GroupRecord>, settings: GroupCoordinatorSettings, id: string) {
    this.id = id
    this.states = new StoredStates(id)
    this.idleTime = new IdleTime(context, settings, id)
    this.#context = context
    this.#settings = settings
    this.#sessions = new MemberSessions({
      timers: context.timers,
      connectionLossGraceMs: settings.connectionLossGraceMs,
      onExpired: (member) => this.#expire(member)
    })
  }

  get isEmpty(): boolean {
    return this.#members.size === 0
  }

  hasMember(memberId: string): boolean {
    return this.#members.has(memberId)
  }

  /** An estimate of the group's memory. It excludes the pages, which the partition leaders limit. */
  get bytes(): number {
    let bytes = GROUP_BYTES + this.states.bytes
    for (const { key, topicNames } of this.#subscriptions.values())
      bytes += MEMBER_BYTES + stringBytes(key) + cachedHeapBytesOf(topicNames)
    for (const { id, metadata } of this.#members.values())
      bytes += MEMBER_BYTES + stringBytes(id) + stringBytes(metadata.clientId) + stringBytes(metadata.rackId ?? '')
    return bytes
  }

  get listing(): GroupListing {
    return {
      groupId: this.id,
      groupState: this.isEmpty ? 'Empty' : 'Stable',
      groupType: 'share',
      protocolType: 'share'
    }
  }

  get hasWorkers(): boolean {
    for (const { areWorkers } of this.#subscriptions.values()) if (areWorkers) return true
    return false
  }

  get hasFranzGoMember(): boolean {
    return [...this.#members.values()].some(({ isFranzGo }) => isFranzGo)
  }

  /** May contain duplicates. */
  get subscribedTopics(): readonly string[] {
    return [...this.#subscriptions.values()].flatMap(({ topicNames }) => topicNames)
  }

  /** A deleted topic counts under its name, because it can be undeleted. */
  isSubscribedTo(topicId: string): boolean {
    const { deletedTopics, topics } = this.#context.image()
    const name = (topics.get(topicId) ?? deletedTopics.get(topicId)?.topic)?.name ?? ''
    for (const subscription of this.#subscriptions.values()) if (subscription.includes(name)) return true
    return false
  }

  // ---- records ----------------------------------------------------------------------------------------------

  replay(record: ShareRecord): void {
    if (record.kind === 'shareState') this.states.replay(record)
    else if (record.kind === 'sharePage') this.states.pages.replay(record)
    else if (record.kind === 'shareRedrive') this.redrives.replay(record)
    else if (record.kind === 'shareRate') this.#storedRate = record.value
    else if (record.kind === 'shareMember') this.#replayMember(record.memberId, record.value)
    else {
      this.#epoch = record.value?.epoch ?? 0
      this.idleTime.stored = record.value ?? {}
    }
  }

  #replayMember(id: string, value: ShareMemberRecord | null): void {
    const known = this.#members.get(id)
    if (value === null) {
      if (known === undefined) return
      this.#unsubscribe(known)
      this.#sessions.end(known)
      this.#members.delete(id)
      return
    }
    const subscription = this.#subscriptionOf(value)
    // Members with the same subscription share one list of names.
    const metadata = { ...value, subscribedTopicNames: subscription.topicNames }
    const member = known ?? { ...NEW_MEMBER, id, metadata, subscription }
    if (known?.subscription !== subscription) {
      if (known !== undefined) this.#unsubscribe(known)
      subscription.add(member)
    }
    this.#members.set(id, Object.assign(member, { metadata, subscription }))
  }

  #subscriptionOf({ isWorker, subscribedTopicNames }: ShareMemberRecord): Subscription<ShareMember> {
    const key = JSON.stringify([isWorker, subscribedTopicNames])
    let found = this.#subscriptions.get(key)
    if (found === undefined) {
      this.#subscriptions.set(key, (found = new Subscription(key, subscribedTopicNames, isWorker)))
    }
    return found
  }

  #unsubscribe(member: ShareMember): void {
    member.subscription.delete(member)
    if (member.subscription.size === 0) this.#subscriptions.delete(member.subscription.key)
  }

  /** Yields the tombstones of everything that the group stores about the selected topics. */
  *tombstones(isSelected: (topicId: string) => boolean): Generator<ShareRecord> {
    yield* this.states.tombstones(isSelected)
    yield* this.redrives.tombstones(isSelected)
  }

  /** Yields the tombstones that remain after those of all topics. */
  *finalTombstones(): Generator<ShareRecord> {
    if (this.#storedRate !== null) yield { kind: 'shareRate', group: this.id, value: null }
    yield { kind: 'shareGroup', group: this.id, value: null }
  }

  /** A grant is replicated before it is used, so that the next coordinator counts it. */
  async requestPermits(request: PermitRequest): Promise<Result<Permits>> {
    const { rateLimit } = this.#settings.shareSettingsOf(this.id)
    if (rateLimit === undefined) return ok({ granted: request.wanted, waitMs: 0 })
    this.#rate ??= new RateWindow(this.#context.clock, this.#storedRate)
    const isReport = request.wanted <= 0
    const permits = isReport ? NO_PERMITS : this.#rate.take(request, rateLimit)
    if (isReport) this.#rate.report(request, rateLimit)
    else if (permits.granted === 0) return ok(permits)
    const record = { kind: 'shareRate', group: this.id, value: this.#rate.toStored() } as const
    const written = await this.#context.write([record]).replication
    return written.ok ? ok(permits) : written
  }

  /** Call this before the change of members is applied. */
  nextEpoch(): ShareRecord {
    const idle = this.idleTime.restartedExcept(this.states.topicIds.filter((topicId) => !this.isSubscribedTo(topicId)))
    return { kind: 'shareGroup', group: this.id, value: { epoch: this.#epoch + 1, ...idle } }
  }

  idleRestart(): ShareRecord {
    return { kind: 'shareGroup', group: this.id, value: { epoch: this.#epoch, ...this.idleTime.restarted } }
  }

  // ---- members ----------------------------------------------------------------------------------------------

  /** Starts the session timeouts of the members that were loaded from the log. */
  start(): void {
    for (const member of this.#members.values()) {
      member.sessionTimeoutMs = this.#settings.shareSettingsOf(this.id).sessionTimeoutMs
      this.#sessions.renew(member)
    }
  }

  stop(): void {
    for (const member of this.#members.values()) this.#sessions.end(member)
  }

  /** Updates the group synchronously. Only the response waits for replication. */
  async heartbeat(request: ShareHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    const { memberEpoch, memberId, streamId, subscribedTopicNames } = request
    const { assignmentIntervalMs, heartbeatIntervalMs, sessionTimeoutMs } = this.#settings.shareSettingsOf(this.id)
    const known = this.#members.get(memberId)
    const error = this.#checkMember(known, request)
    if (error !== undefined) return errFrom(error)
    if (memberEpoch === LEAVE_EPOCH) {
      const isReplaced = known!.streamId !== undefined && known!.streamId !== streamId
      const left = await (isReplaced ? this.#context.awaitReplication() : this.#remove(memberId))
      return left.ok ? ok({ memberId, memberEpoch, heartbeatIntervalMs: 0, assignment: null }) : left
    }
    const records = this.#changesOf(known?.metadata, request, client)
    const written = records.length === 0 ? undefined : this.#context.write(records)
    if (written?.isAppended === false) return (await written.replication) as Result<never>
    const member = this.#members.get(memberId)!
    member.sessionTimeoutMs = sessionTimeoutMs
    if (memberEpoch === JOIN_EPOCH || member.streamId === undefined) member.streamId = streamId
    this.#sessions.onRequest(member, client)

    const { sent, subscription } = member
    const haveTopicsChanged = subscription.resolve(this.#context.image())
    subscription.rebalance(this.#context.clock.monotonicMs(), assignmentIntervalMs)
    const assignment = subscription.assignmentOf(member)
    const isChanged = sent === undefined || !samePartitions(sent.assignment, assignment)
    // A new assignment always comes with a new epoch, so the next heartbeat shows whether the response has arrived.
    const needsEpoch =
      (isChanged && (sent?.epoch ?? memberEpoch) === this.#epoch) || (haveTopicsChanged && written === undefined)
    const bumped = needsEpoch ? this.#context.write([this.nextEpoch()]) : undefined
    if (bumped?.isAppended === false) return (await bumped.replication) as Result<never>
    const epoch = this.#epoch
    const previousEpoch = sent?.epoch === epoch ? sent.previousEpoch : (sent?.epoch ?? memberEpoch)
    member.sent = { epoch, previousEpoch, reportedEpoch: memberEpoch, assignment }

    const replicated = await ((bumped ?? written)?.replication ?? this.#context.awaitReplication())
    if (!replicated.ok) return replicated
    const mustSend = isChanged || memberEpoch !== sent.epoch || subscribedTopicNames !== null
    return ok({ memberId, memberEpoch: epoch, heartbeatIntervalMs, assignment: mustSend ? assignment : null })
  }

  #checkMember(member: ShareMember | undefined, { memberEpoch, memberId }: ShareHeartbeat): Fault | undefined {
    const { membersMax } = this.#settings.shareSettingsOf(this.id)
    if (member === undefined && memberEpoch !== LEAVE_EPOCH && this.#members.size >= membersMax) {
      const limit = `group.share.max.size=${membersMax}`
      return fault('GROUP_MAX_SIZE_REACHED', `group ${this.id} has reached its maximum size (${limit})`)
    }
    if (memberEpoch === JOIN_EPOCH) return undefined
    if (member === undefined) {
      const problem = `unknown member ${memberId.slice(0, 100)} in group ${this.id}`
      return fault('UNKNOWN_MEMBER_ID', problem, 'rejoin the group')
    }
    const { sent } = member
    // After a failover, the member may have any epoch that the previous coordinator could have sent.
    const isValid =
      sent === undefined
        ? memberEpoch <= this.#epoch
        : [sent.epoch, sent.previousEpoch, sent.reportedEpoch].includes(memberEpoch)
    if (isValid || memberEpoch === LEAVE_EPOCH) return undefined
    return fault(
      'FENCED_MEMBER_EPOCH',
      `member epoch ${memberEpoch} is fenced: the current epoch is ${sent?.epoch ?? this.#epoch}`,
      'rejoin the group'
    )
  }

  #changesOf(before: ShareMemberRecord | undefined, request: ShareHeartbeat, client: GroupClient): ShareRecord[] {
    const names = request.subscribedTopicNames?.toSorted().filter((name, at, all) => name !== all[at - 1])
    const value: ShareMemberRecord = {
      isWorker: client.protocol === 'grpc',
      rackId: request.rackId ?? before?.rackId ?? null,
      clientId: client.clientId,
      clientHost: client.host,
      subscribedTopicNames: names ?? before!.subscribedTopicNames
    }
    const record: ShareRecord = { kind: 'shareMember', group: this.id, memberId: request.memberId, value }
    if (
      before?.isWorker !== value.isWorker ||
      (names !== undefined && !isSameList(names, before.subscribedTopicNames))
    ) {
      return [this.nextEpoch(), record]
    }
    return (['rackId', 'clientId', 'clientHost'] as const).some((field) => before[field] !== value[field])
      ? [record]
      : []
  }

  #remove(memberId: string): Promise<Result<undefined>> {
    const tombstone: ShareRecord = { kind: 'shareMember', group: this.id, memberId, value: null }
    return this.#context.write([tombstone, this.nextEpoch()]).replication
  }

  #expire(member: ShareMember): void {
    if (this.#members.get(member.id) !== member) return
    this.#context.spawn(this.#remove(member.id))
    // If the removal could not be written, try again after another session timeout.
    if (this.#members.has(member.id)) this.#sessions.renew(member)
  }

  describe(): ShareGroupDescription {
    const { topics } = this.#context.image()
    const members = Array.from(this.#members.values(), ({ id, metadata, sent }) => ({
      ...metadata,
      memberId: id,
      memberEpoch: sent?.epoch ?? this.#epoch,
      assignment: (sent?.assignment ?? []).flatMap(({ partitions, topicId }) =>
        topics.has(topicId) ? [{ topic: topics.get(topicId)!.name, partitions }] : []
      )
    }))
    return { ...this.listing, epoch: this.#epoch, members }
  }
}

const NEW_MEMBER = {
  instanceId: null,
  sessionTimeoutMs: 0,
  session: undefined,
  connection: undefined,
  sent: undefined,
  streamId: undefined
}
