// The group coordinator's API for all listeners. It authorizes each request and passes it to the group's shard.

import type { ActionName } from '../../src/lib/access/actions.ts'
import type { Access } from '../../src/lib/access/authorizer.ts'
import { mergeDenials } from '../../src/lib/access/batch-authorization.ts'
import { auditChange, type AuditedOperation } from '../../src/lib/access/operation-audit.ts'
import { actionOf } from '../../src/lib/access/operations.ts'
import { yieldToEventLoop } from '../../src/lib/base/async.ts'
import { err, errFrom, ErrorCode, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { pacer } from '../../src/lib/base/pacer.ts'
import type { Principal } from '../../src/lib/base/principal.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import type { Timers } from '../../src/lib/ports.ts'
import type { CoordinatorRuntime } from '../coordinator/runtime.ts'
import { asFault, callShard, callShardAsync, type ShardHandle } from '../coordinator/shard-calls.ts'
import { joinErrorResponse } from './classic/classic-join.ts'
import { unknownGroup, type GroupShard } from './group-shard.ts'
import type { GroupRecord } from './group-records.ts'
import type { CopiedGroup, CopiedStates, CopyOutcome, CopyRound, MirroredUse } from './offsets/copy-requests.ts'
import { mayBeTrimmed, raiseTrimmed, type FetchLogStarts } from './offsets/trimmed-offsets.ts'
import type {
  PartitionCommitResult,
  CommitRequest,
  ConsumerHeartbeat,
  ConsumerHeartbeatResponse,
  FetchedOffset,
  GroupActivity,
  GroupClient,
  GroupListing,
  ClassicJoinResponse,
  ClassicJoinRequest,
  LeavingMember,
  MemberLeaveResult,
  MemberIdentity,
  OffsetFetchRequest,
  ClassicSyncResponse,
  ClassicSyncRequest
} from './requests.ts'
import type { TopicGroups } from './rollback/topic-groups.ts'
import type { PermitRequest, Permits } from './share/rate-window.ts'
import type { RedrivePosition, RedrivePositions } from './share/redrive-position.ts'
import { checkMemberId, checkShareHeartbeat, notConsumerGroup } from './share/share-checks.ts'
import type { StateReader } from './share/share-groups.ts'
import type {
  OpenedState,
  ShareHeartbeat,
  SharePartitionState,
  SharePosition,
  ShareStateUpdate,
  ShareTopicResult,
  VisibleShareGroup
} from './share/share-requests.ts'
import { decodePartition, type StoredTopic } from './share/stored-states.ts'
import { visibleDescription, visibleShareGroup, type VisibleDescription } from './visible-description.ts'
import type { UndeleteBarrier } from './offsets/undelete-barrier.ts'

/** The maximum length of a string in Kafka's record format, in bytes. */
export const GROUP_ID_BYTES_MAX = 32_767
/** The reason that Kafka's admin client gives by default when it removes members. */
const ADMIN_REASON = 'member was removed by an admin'
const AUDIT_LINES_PER_TURN = 1_000
const TOPICS_PER_TURN = 5_000
const SHARE_UPDATES_MAX = 1_000
/** For pacing, decoding this many bytes of a delivery state counts as one item. */
const STATE_BYTES_PER_ITEM = 256
const MOVED = fault(
  'NOT_COORDINATOR',
  'the group has moved to another coordinator',
  'rediscover the coordinator and retry'
)

type GroupShardLookup = Result<ShardHandle<GroupShard>>

/** The transaction and producer that a transactional offset commit belongs to. */
export interface CommitTransaction extends ProducerIdAndEpoch {
  readonly transactionalId: string
  /**
   * True if the client has already added the offsets partition to the transaction, so that the coordinator only
   * verifies it. False with KIP-890, where the coordinator adds it.
   */
  readonly verifyOnly: boolean
}

/** Holds back a transactional offset commit until the group's offsets partition is part of the transaction. */
export interface GroupAdmission {
  mustWait(producer: ProducerIdAndEpoch): boolean
  run(
    producer: ProducerIdAndEpoch,
    ask: () => Promise<Fault | undefined>,
    admit: (error: Fault | undefined) => void
  ): Promise<void>
  ask(transaction: CommitTransaction, producer: ProducerIdAndEpoch): Promise<Fault | undefined>
}

export interface ShareGroupHooks {
  /** Precedes a reset or a deletion of a share group's states, and prevents it by resolving with an error. */
  beforeDiscard(topics: readonly StoredTopic[]): Promise<Fault | undefined>
  /** A reset of a share group responds only after this has resolved. */
  afterReset(topics: readonly StoredTopic[]): Promise<void>
}

export class GroupCoordinator {
  /** See `Feature.shareGroupHooks`. */
  shareHooks: ShareGroupHooks | undefined
  readonly #runtime: CoordinatorRuntime<GroupRecord, GroupShard>
  readonly #access: Access
  readonly #timers: Timers
  readonly #fetchLogStarts: FetchLogStarts
  readonly #awaitUndeletes: UndeleteBarrier
  readonly #admission: (groupId: string) => GroupAdmission | undefined

  /**
   * `admission` returns the `GroupAdmission` of a group's `__consumer_offsets` partition, or undefined if that
   * partition is not on this broker.
   */
  constructor(
    runtime: CoordinatorRuntime<GroupRecord, GroupShard>,
    access: Access,
    admission: (groupId: string) => GroupAdmission | undefined,
    timers: Timers,
    cluster: { readonly fetchLogStarts: FetchLogStarts; readonly awaitUndeletes: UndeleteBarrier }
  ) {
    this.#fetchLogStarts = cluster.fetchLogStarts
    this.#awaitUndeletes = cluster.awaitUndeletes
    this.#timers = timers
    this.#runtime = runtime
    this.#access = access
    this.#admission = admission
  }

  /**
   * Checks that `principal` may perform `action` on the group, and returns the group's shard. `mayBeEmpty` allows an
   * empty group id, which is valid for a group that only commits offsets.
   */
  #authorizeAndFindShard(
    principal: Principal,
    action: ActionName,
    groupId: string,
    mayBeEmpty = false
  ): GroupShardLookup {
    const error = this.#access.authorize(principal, action, groupId)
    return error === undefined ? this.#findShard(groupId, mayBeEmpty) : errFrom(error)
  }

  #findShard(groupId: string, mayBeEmpty = false): GroupShardLookup {
    const bytes = Buffer.byteLength(groupId)
    if ((bytes === 0 && !mayBeEmpty) || bytes > GROUP_ID_BYTES_MAX) {
      return err('INVALID_GROUP_ID', `invalid group id length of ${bytes} bytes: expected 1 to ${GROUP_ID_BYTES_MAX}`)
    }
    return this.#runtime.find(groupId)
  }

  /**
   * Calls `use` with the group's shard. The call is synchronous unless the shard is still loading, in which case this
   * method first waits briefly for the shard to load.
   */
  #whenLoaded<T>(
    principal: Principal,
    action: ActionName,
    groupId: string,
    use: (shard: GroupShardLookup) => Promise<T>
  ): Promise<T> {
    const shard = this.#authorizeAndFindShard(principal, action, groupId, action !== 'joinGroup')
    const isLoading = !shard.ok && shard.fault.code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    return isLoading ? this.#runtime.findLoaded(groupId).then(use) : use(shard)
  }

  // ---- classic protocol -------------------------------------------------------------------------------------

  join(request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    return this.#whenLoaded(client.principal, actionOf('Groups/Join'), request.groupId, (shard) =>
      callShardAsync(
        shard,
        ({ groups, staleMembers }) => {
          const fenced = staleMembers.beforeJoin(request)
          if (fenced) return Promise.resolve(joinErrorResponse(fenced, ''))
          return groups.join(staleMembers.withoutMissingPartitions(request), client)
        },
        (error) => joinErrorResponse(error, request.memberId)
      )
    )
  }

  sync(request: ClassicSyncRequest, client: GroupClient): Promise<Result<ClassicSyncResponse>> {
    const shard = this.#authorizeAndFindShard(client.principal, actionOf('Groups/Join'), request.groupId)
    return callShardAsync(
      shard,
      async ({ groups, staleMembers }) => staleMembers.afterSync(request, await groups.sync(request, client)),
      errFrom
    )
  }

  heartbeat(request: MemberIdentity, client: GroupClient): Fault | undefined {
    const shard = this.#authorizeAndFindShard(client.principal, actionOf('Groups/Join'), request.groupId)
    return callShard(
      shard,
      ({ groups, staleMembers }) => staleMembers.afterHeartbeat(request, groups.heartbeat(request, client)),
      asFault
    )
  }

  leave(
    groupId: string,
    members: readonly LeavingMember[],
    principal: Principal
  ): Result<readonly MemberLeaveResult[]> {
    const shard = this.#authorizeAndFindShard(principal, actionOf('LeaveGroup'), groupId)
    const left = callShard(
      shard,
      ({ groups }): Result<readonly MemberLeaveResult[]> => ok(groups.leave(groupId, members)),
      errFrom
    )
    if (!left.ok) return left
    for (const [index, member] of members.entries()) {
      // Audit only removals by an administrator. A member that leaves on its own always sends its member id.
      const isRemoved = member.memberId === '' || member.reason === ADMIN_REASON
      if (isRemoved) this.#audit(principal, 'LeaveGroup', groupId, left.value[index]!.fault, member)
    }
    return left
  }

  // ---- consumer protocol ------------------------------------------------------------------------------------

  consumerHeartbeat(request: ConsumerHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    const { groupId } = request
    return this.#ifMaySubscribe(request, client.principal, () =>
      this.#whenLoaded(client.principal, actionOf('Groups/Join'), groupId, (shard) =>
        callShardAsync(
          shard,
          ({ groups, staleMembers }) => {
            // A gRPC member keeps its positions by topic id, so the rollback need not wait for its handlers.
            if (client.protocol === 'grpc') staleMembers.unmark(request)
            return groups.consumerHeartbeat(request, client)
          },
          errFrom
        )
      )
    )
  }

  /** Calls `use` if `principal` may join the group and describe the topics. The call is synchronous for a short list. */
  async #ifMaySubscribe<T>(
    { groupId, subscribedTopicNames }: Pick<ConsumerHeartbeat, 'groupId' | 'subscribedTopicNames'>,
    principal: Principal,
    use: () => Promise<Result<T>>
  ): Promise<Result<T>> {
    const names = subscribedTopicNames ?? []
    let forbidden = this.#access.authorize(principal, 'joinGroup', groupId)
    for (let index = 0; index < names.length && forbidden === undefined; index++) {
      if (index > 0 && index % TOPICS_PER_TURN === 0) await yieldToEventLoop(this.#timers)
      forbidden = this.#access.authorize(principal, 'describeTopic', names[index])
    }
    return forbidden === undefined ? use() : errFrom(forbidden)
  }

  /**
   * Calls `onChange` asynchronously whenever the member's next heartbeat would report a change. A change is a new
   * assignment, a new epoch, the removal of the member or its group, or a move to another coordinator. Returns a
   * function that stops watching.
   */
  watchMember(groupId: string, memberId: string, onChange: () => void): () => void {
    const shard = this.#findShard(groupId)
    const unwatch = callShard(
      shard,
      ({ groups }) => groups.watchMember(groupId, memberId, onChange),
      () => undefined
    )
    if (unwatch !== undefined) return unwatch
    let isWatching = true
    queueMicrotask(() => {
      if (isWatching) onChange()
    })
    return () => {
      isWatching = false
    }
  }

  // ---- share groups -----------------------------------------------------------------------------------------

  /** A member whose client uses gRPC is a worker. */
  shareHeartbeat(request: ShareHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    // As in Kafka, the member id is checked after the permission for the group, but before those for the topics.
    const subscription =
      checkMemberId(request.memberId, client.protocol) === undefined
        ? request
        : { ...request, subscribedTopicNames: null }
    return this.#ifMaySubscribe(subscription, client.principal, async () => {
      const invalid = checkShareHeartbeat(request, client)
      if (invalid !== undefined) return errFrom(invalid)
      return this.#whenLoaded(client.principal, actionOf('ShareGroupHeartbeat'), request.groupId, (shard) =>
        callShardAsync(shard, ({ shares }) => shares.heartbeat(request, client), errFrom)
      )
    })
  }

  /** Opens, writes or confirms delivery states for a partition leader. The caller must be a broker. */
  async syncShareStates(
    groupId: string,
    updates: readonly ShareStateUpdate[]
  ): Promise<Result<readonly Result<OpenedState>[]>> {
    const error = checkUpdateCount(updates)
    if (error !== undefined) return errFrom(error)
    return callShardAsync(this.#findShard(groupId), ({ shares }) => shares.sync(groupId, updates), errFrom)
  }

  /** Grants permits under the group's rate limit, or takes the report of their use. The caller must be a broker. */
  requestPermits(groupId: string, request: PermitRequest): Promise<Result<Permits>> {
    return callShardAsync(this.#findShard(groupId), ({ shares }) => shares.requestPermits(groupId, request), errFrom)
  }

  listShareGroups(principal: Principal): Result<readonly GroupListing[]> {
    return this.#listVisible(principal, ({ shares }) => shares.list())
  }

  /** Returns the states of all share groups in the selected topics. They may not be committed yet. */
  listShareTopics(isSelected: (topicId: string) => boolean): Result<readonly StoredTopic[]> {
    return this.#runtime.listAll(({ shares }) => shares.topics(isSelected))
  }

  /** Succeeds once the result of a `listShareTopics` in the same tick is known to be committed and current. */
  async confirmShareTopics(): Promise<Result<undefined>> {
    const pending = this.#runtime.listAll(({ shares }) => [shares.confirm()])
    return pending.ok ? ((await Promise.all(pending.value)).find((one) => !one.ok) ?? ok(undefined)) : pending
  }

  describeShareGroup(groupId: string, principal: Principal): Result<VisibleShareGroup> {
    return callShard(
      this.#authorizeAndFindShard(principal, actionOf('Queues/DescribeQueue'), groupId),
      ({ shares }): Result<VisibleShareGroup> => {
        const found = shares.find(groupId)
        return found.ok ? ok(visibleShareGroup(found.value.describe(), this.#topicFilter(principal))) : found
      },
      errFrom
    )
  }

  /** Returns the group's state in each partition of its topics, except the topics that `principal` may not describe. */
  async readShareStates(groupId: string, principal: Principal): Promise<Result<readonly SharePartitionState[]>> {
    const read = await this.#whenLoaded(principal, 'fetchOffsets', groupId, (found) =>
      callShardAsync(found, ({ shares }) => shares.read(groupId), errFrom)
    )
    const isVisible = this.#topicFilter(principal)
    if (!read.ok) return read
    const visible = read.value.filter(({ topic }) => isVisible(topic))
    return ok(
      await pacer(this.#timers)(
        visible,
        decodePartition,
        ({ record }) => 1 + (record?.state.length ?? 0) / STATE_BYTES_PER_ITEM
      )
    )
  }

  /** See `ShareGroups.create`. */
  createShareGroup(groupId: string, principal: Principal): Promise<Result<undefined>> {
    return this.#whenLoaded(principal, 'alterJob', groupId, (found) =>
      callShardAsync(found, ({ shares }) => shares.create(groupId), errFrom)
    )
  }

  /** See `ShareGroups.inspect`. The caller authorizes the topics. */
  exportShareStates<T>(groupId: string, principal: Principal, read: StateReader<T>): Promise<Result<T>> {
    return this.#whenLoaded(principal, 'exportQueue', groupId, (found) =>
      callShardAsync(found, ({ shares }) => shares.inspect(groupId, read), errFrom)
    )
  }

  /** Sets the positions of a share group without members. Its unfinished records and delivery counts are forgotten. */
  async resetShareStates(
    groupId: string,
    positions: readonly SharePosition[],
    principal: Principal
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const found = this.#authorizeAndFindShard(principal, actionOf('Queues/ResetQueue'), groupId)
    if (!found.ok) return found
    const faults = positions.map(({ topic }) => this.#access.authorize(principal, 'fetch', topic))
    const allowed = positions.filter((_position, index) => faults[index] === undefined)
    const preparing = this.#prepareDiscard(groupId)
    const refusal = preparing && (await preparing)
    const reset = refusal
      ? errFrom(refusal)
      : await callShardAsync(found, ({ shares }) => shares.reset(groupId, allowed), errFrom)
    if (reset.ok)
      await this.shareHooks?.afterReset(
        callShard(
          found,
          ({ shares }) => shares.topicsOf(groupId),
          () => []
        )
      )
    await this.#auditEach(principal, 'Queues/ResetQueue', groupId, allowed, reset)
    return reset.ok ? ok(mergeDenials(positions, faults, reset.value, partitionError)) : reset
  }

  async deleteShareStates(
    groupId: string,
    topics: readonly string[],
    principal: Principal
  ): Promise<Result<readonly ShareTopicResult[]>> {
    const found = this.#authorizeAndFindShard(principal, actionOf('DeleteShareGroupOffsets'), groupId)
    if (!found.ok) return found
    const faults = topics.map((topic) => this.#access.authorize(principal, 'fetch', topic))
    const allowed = topics.filter((_topic, index) => faults[index] === undefined)
    const preparing = this.#prepareDiscard(groupId)
    const refusal = preparing && (await preparing)
    const deleted = refusal
      ? errFrom(refusal)
      : await callShardAsync(found, ({ shares }) => shares.deleteStates(groupId, allowed), errFrom)
    await this.#auditEach(
      principal,
      'DeleteShareGroupOffsets',
      groupId,
      allowed.map((topic) => ({ topic })),
      deleted
    )
    return deleted.ok
      ? ok(mergeDenials(topics, faults, deleted.value, (topic, error) => ({ topic, fault: error })))
      : deleted
  }

  /** Returns undefined unless the group is a share group that has states and no members. */
  #prepareDiscard(groupId: string): Promise<Fault | undefined> | undefined {
    const topics = callShard(
      this.#findShard(groupId),
      ({ shares }) => {
        const found = shares.find(groupId)
        return found.ok && found.value.isEmpty ? shares.topicsOf(groupId) : []
      },
      () => []
    )
    return topics.length === 0 ? undefined : this.shareHooks?.beforeDiscard(topics)
  }

  /** Returns the same object for as long as the group stays loaded. The caller authorizes the redrive. */
  redrivePositions(groupId: string): Result<Pick<RedrivePositions, 'get'>> {
    return callShard(
      this.#findShard(groupId),
      ({ shares }): Result<RedrivePositions> => {
        const found = shares.find(groupId)
        return found.ok ? ok(found.value.redrives) : found
      },
      errFrom
    )
  }

  storeRedrivePosition(
    group: string,
    topicId: string,
    partition: number,
    value: RedrivePosition
  ): Promise<Fault | undefined> {
    const record = { kind: 'shareRedrive', group, topicId, partition, value } as const
    return callShardAsync(this.#findShard(group), ({ shares }) => shares.storeRedrivePosition(record), asFault)
  }

  /** Returns a test of whether `principal` may describe a topic, which checks each topic only once. */
  #topicFilter(principal: Principal): (topic: string) => boolean {
    const known = new StringMap<boolean>()
    return (topic) => {
      if (!known.has(topic)) known.set(topic, this.#access.isAuthorized(principal, 'describeTopic', topic))
      return known.get(topic)!
    }
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  /** Commits offsets. If `transaction` is given, they take effect only when that transaction commits. */
  async commit(
    request: CommitRequest,
    principal: Principal,
    transaction?: CommitTransaction
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const error = transaction && this.#access.authorize(principal, 'commitInTransaction', transaction.transactionalId)
    if (error !== undefined) return errFrom(error)
    const faults = request.offsets.map(({ topic }) => this.#access.authorize(principal, 'fetch', topic))
    const allowed = { ...request, offsets: request.offsets.filter((_offset, index) => faults[index] === undefined) }
    const committed = await this.#whenLoaded(principal, 'commitOffsets', request.groupId, (found) =>
      this.#commit(found, allowed, transaction)
    )
    return committed.ok ? ok(mergeDenials(request.offsets, faults, committed.value, partitionError)) : committed
  }

  #commit(
    found: GroupShardLookup,
    request: CommitRequest,
    transaction: CommitTransaction | undefined
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const commit = (producer?: ProducerIdAndEpoch) =>
      callShardAsync(found, (shard) => shard.commit(request, producer), errFrom)
    if (transaction === undefined || !found.ok) return commit()
    const admission = this.#admission(request.groupId)
    if (admission === undefined) return Promise.resolve(errFrom(MOVED))
    const producer = { producerId: transaction.producerId, producerEpoch: transaction.producerEpoch }
    if (!admission.mustWait(producer)) return commit(producer)
    return new Promise((resolve, reject) => {
      admission
        .run(
          producer,
          () => admission.ask(transaction, producer),
          (error) => {
            resolve(error === undefined ? commit(producer) : errFrom(error))
          }
        )
        .catch(reject)
    })
  }

  async fetchOffsets(request: OffsetFetchRequest, principal: Principal): Promise<Result<readonly FetchedOffset[]>> {
    const { groupId, partitions } = request
    const faults = partitions?.map(({ topic }) => this.#access.authorize(principal, 'describeTopic', topic)) ?? []
    const allowed = partitions?.filter((_partition, index) => faults[index] === undefined) ?? null
    const barrier = this.#awaitUndeletes(allowed ?? [])
    const stale = barrier && (await barrier)
    if (stale !== undefined) return errFrom(stale)
    let fetched = await this.#whenLoaded(principal, 'fetchOffsets', groupId, (found) =>
      callShardAsync(found, (shard) => shard.fetch({ ...request, partitions: allowed }), errFrom)
    )
    if (fetched.ok && fetched.value.some(mayBeTrimmed)) {
      fetched = await raiseTrimmed(fetched.value, this.#fetchLogStarts, partitions === null)
    }
    if (!fetched.ok) return fetched
    return ok(
      partitions === null
        ? fetched.value.filter(({ topic }) => this.#access.isAuthorized(principal, 'describeTopic', topic))
        : mergeDenials(partitions, faults, fetched.value, (topicPartition, error) => ({
            ...partitionError(topicPartition, error),
            offset: -1,
            leaderEpoch: -1,
            metadata: ''
          }))
    )
  }

  async deleteOffsets(
    groupId: string,
    partitions: readonly TopicPartition[],
    principal: Principal
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const found = this.#authorizeAndFindShard(principal, actionOf('OffsetDelete'), groupId)
    if (!found.ok) return found
    const faults = partitions.map(({ topic }) => this.#access.authorize(principal, 'fetch', topic))
    const allowed = partitions.filter((_partition, index) => faults[index] === undefined)
    const deleted = await callShardAsync(found, (shard) => shard.deleteOffsets(groupId, allowed), errFrom)
    for (const [index, { partition, topic }] of allowed.entries()) {
      if (index > 0 && index % AUDIT_LINES_PER_TURN === 0) await yieldToEventLoop(this.#timers)
      const failure = deleted.ok ? deleted.value[index]!.fault : deleted.fault
      this.#audit(principal, 'OffsetDelete', groupId, failure, { topic, partition })
    }
    return deleted.ok ? ok(mergeDenials(partitions, faults, deleted.value, partitionError)) : deleted
  }

  /** Stores the offsets that a mirror has read from its source. The caller must be a broker. */
  async copyGroup(round: CopyRound, copied: CopiedGroup): Promise<Result<CopyOutcome>> {
    const found = this.#findShard(copied.group, !copied.isQueue)
    const isLoading = !found.ok && found.fault.code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    const shard = isLoading ? await this.#runtime.findLoaded(copied.group) : found
    return callShardAsync(shard, ({ mirrored }) => mirrored.copy(round, copied), errFrom)
  }

  /** Returns a function for each consumer group, which describes its use of the mirror's topics. */
  describeMirrored(mirror: string): Result<readonly (() => Result<readonly MirroredUse[]>)[]> {
    return this.#runtime.listAll(({ groups }) =>
      Array.from(
        groups.all,
        ({ id }) =>
          () =>
            callShard(this.#findShard(id), ({ mirrored }) => ok(mirrored.describe(id, mirror)), errFrom)
      )
    )
  }

  /** Opens or writes the states of a copied queue. The caller must be a broker. */
  async copyShareStates(round: CopyRound, copied: CopiedStates): Promise<Result<readonly Result<OpenedState>[]>> {
    const error = checkUpdateCount(copied.partitions)
    if (error !== undefined) return errFrom(error)
    return callShardAsync(this.#findShard(copied.group), ({ mirrored }) => mirrored.copyStates(round, copied), errFrom)
  }

  /** Calls `use` with a part of the shard of a `__consumer_offsets` partition. The caller must be a broker. */
  withTopicGroups<T>(shard: number, use: (groups: TopicGroups) => Promise<Result<T>>): Promise<Result<T>> {
    return callShardAsync(this.#runtime.findAt(shard), ({ topicGroups }) => use(topicGroups), errFrom)
  }

  completeCopyRound(round: CopyRound): void {
    this.#runtime.listAll(({ mirrored }) => {
      mirrored.complete(round)
      return []
    })
  }

  // ---- administration ---------------------------------------------------------------------------------------

  /** Lists the groups that this broker coordinates and that `principal` may describe, except share groups. */
  list(principal: Principal): Result<readonly GroupListing[]> {
    return this.#listVisible(principal, (shard) => shard.list())
  }

  /** Lists the groups with committed offsets for this broker's metrics. */
  listActivity(): Result<readonly GroupActivity[]> {
    return this.#runtime.listAll((shard) => shard.listActivity())
  }

  #listVisible(
    principal: Principal,
    list: (shard: GroupShard) => readonly GroupListing[]
  ): Result<readonly GroupListing[]> {
    const listed = this.#runtime.listAll(list)
    if (!listed.ok) return listed
    const groups = listed.value
    const seesAll = this.#access.isAuthorized(principal, 'describeCluster')
    return ok(
      seesAll ? groups : groups.filter(({ groupId }) => this.#access.isAuthorized(principal, 'describeGroup', groupId))
    )
  }

  describe(groupId: string, principal: Principal): Result<VisibleDescription> {
    return callShard(
      this.#authorizeAndFindShard(principal, actionOf('Groups/DescribeGroups'), groupId, true),
      (shard) => {
        const group = shard.describe(groupId)
        return group === undefined
          ? errFrom(shard.shares.has(groupId) ? notConsumerGroup(groupId) : unknownGroup(groupId))
          : ok(visibleDescription(group, (topic) => this.#access.isAuthorized(principal, 'describeTopic', topic)))
      },
      errFrom
    )
  }

  async delete(groupId: string, principal: Principal): Promise<Fault | undefined> {
    const found = this.#authorizeAndFindShard(principal, actionOf('Groups/DeleteGroups'), groupId, true)
    if (!found.ok) return found.fault
    const preparing = this.#prepareDiscard(groupId)
    const failure =
      (preparing && (await preparing)) ?? (await callShardAsync(found, (shard) => shard.delete(groupId), asFault))
    this.#audit(principal, 'Groups/DeleteGroups', groupId, failure)
    return failure
  }

  hasOffsets(groupId: string): boolean {
    return callShard(
      this.#findShard(groupId, true),
      (shard) => shard.hasOffsets(groupId),
      () => false
    )
  }

  /** Returns true if any offset in the request is lower than the group's committed offset for that partition. */
  movesBack(request: CommitRequest): boolean {
    return callShard(
      this.#findShard(request.groupId, true),
      (shard) => shard.movesBack(request),
      () => false
    )
  }

  /**
   * Like `commit`, but for an administrator who resets a group's offsets. Writes an audit log line for each partition,
   * unless `isLogged` returns false for the outcome. `isRoutine` is that of `AuditedChange`.
   */
  async reset(
    request: CommitRequest,
    principal: Principal,
    isLogged: (outcome: Result<readonly PartitionCommitResult[]>) => boolean = () => true,
    isRoutine = false
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const { groupId, offsets } = request
    const isCoordinator = this.#findShard(groupId, true).ok
    const committed = await this.commit(request, principal)
    if ((!committed.ok && !isCoordinator) || !isLogged(committed)) return committed
    for (const [index, { offset, partition, topic }] of offsets.entries()) {
      if (index > 0 && index % AUDIT_LINES_PER_TURN === 0) await yieldToEventLoop(this.#timers)
      const failure = committed.ok ? committed.value[index]!.fault : committed.fault
      const change = { name: groupId, request: { topic, partition, offset }, fault: failure, isRoutine }
      auditChange(this.#access, principal, 'Groups/ResetOffsets', change)
    }
    return committed
  }

  /** Writes an audit log line for each of `requests`. `outcome` has their results in the same order. */
  async #auditEach(
    principal: Principal,
    operation: AuditedOperation,
    groupId: string,
    requests: readonly object[],
    outcome: Result<readonly { readonly fault: Fault | undefined }[]>
  ): Promise<void> {
    for (const [index, request] of requests.entries()) {
      if (index > 0 && index % AUDIT_LINES_PER_TURN === 0) await yieldToEventLoop(this.#timers)
      this.#audit(principal, operation, groupId, outcome.ok ? outcome.value[index]!.fault : outcome.fault, request)
    }
  }

  #audit(
    principal: Principal,
    operation: AuditedOperation,
    groupId: string,
    failure: Fault | undefined,
    request = {}
  ): void {
    auditChange(this.#access, principal, operation, { name: groupId, request, fault: failure })
  }
}

function partitionError({ partition, topic }: TopicPartition, error: Fault): PartitionCommitResult {
  return { topic, partition, fault: error }
}

function checkUpdateCount({ length }: readonly ShareStateUpdate[]): Fault | undefined {
  if (length <= SHARE_UPDATES_MAX) return undefined
  return fault('INVALID_REQUEST', `the request has ${length} updates, the limit is ${SHARE_UPDATES_MAX}`)
}
