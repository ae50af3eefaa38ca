// Holds the classic and consumer protocol groups of one `__consumer_offsets` partition, dispatches member requests to
// them, and migrates groups between the two protocols.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { assert } from '../../src/lib/base/assert.ts'
import { err, errFrom, ErrorCode, fault, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import type { MetadataImage, TopicImage } from '../../src/lib/metadata/image.ts'
import { isRollbackPending } from '../../src/lib/metadata/rollback.ts'
import type { ShardContext } from '../coordinator/shard.ts'
import { ClassicGroup, type ClassicGroupDependencies } from './classic/classic-group.ts'
import { checkProtocolCount, joinErrorResponse } from './classic/classic-join.ts'
import {
  heartbeatToConsumerGroup,
  joinConsumerGroup,
  leaveConsumerGroup,
  syncWithConsumerGroup
} from './consumer/classic-member-requests.ts'
import { JOIN_EPOCH, checkHeartbeat } from './consumer/consumer-checks.ts'
import { ConsumerGroup, type ConsumerGroupDependencies } from './consumer/consumer-group.ts'
import { heartbeat } from './consumer/consumer-heartbeats.ts'
import type { ConsumerRecord } from './consumer/consumer-state.ts'
import type { Group } from './group.ts'
import { isLargeSubscription, type GroupLimits } from './group-sizes.ts'
import { checkSubscriptionFits } from './subscription-size.ts'
import { allowsDowngrade, classicRecordOf, upgradeRecords } from './migration.ts'
import type { ClassicGroupRecord, GroupRecord } from './group-records.ts'
import { RegexPermissions } from './consumer/regex-permissions.ts'
import type {
  ConsumerHeartbeat,
  ConsumerHeartbeatResponse,
  GroupClient,
  ClassicJoinResponse,
  ClassicJoinRequest,
  LeavingMember,
  MemberLeaveResult,
  MemberIdentity,
  ClassicSyncResponse,
  ClassicSyncRequest
} from './requests.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'
import { TopicExpressions, type TopicPattern } from './consumer/regex-subscriptions.ts'
import { lacksAddedPartition } from './rollback/removed-partitions.ts'
import { notConsumerGroup } from './share/share-checks.ts'

const STOPPED = fault(
  'NOT_COORDINATOR',
  'this broker is no longer the coordinator of the group',
  'rediscover the coordinator and retry'
)

export class GroupRegistry {
  readonly #context: ShardContext<GroupRecord>
  readonly #deps: ClassicGroupDependencies & ConsumerGroupDependencies
  readonly #expressions: TopicExpressions
  readonly #isShareGroup: (id: string) => boolean
  readonly #groups = new StringMap<Group>()
  /** The records of classic groups that have been replayed but not yet loaded as `ClassicGroup` objects. */
  readonly #saved = new StringMap<ClassicGroupRecord>()

  constructor(
    context: ShardContext<GroupRecord>,
    settings: GroupCoordinatorSettings,
    compile: (text: string) => Result<TopicPattern>,
    access: Access,
    limits: GroupLimits,
    isShareGroup: (id: string) => boolean
  ) {
    this.#isShareGroup = isShareGroup
    this.#context = context
    const permissions = new RegexPermissions(access, () => context.image())
    this.#deps = {
      context,
      settings,
      limits,
      permissions,
      onOnlyClassic: (group) => {
        this.#downgrade(group)
      }
    }
    this.#expressions = new TopicExpressions(context.timers, () => context.image(), compile)
  }

  get size(): number {
    return this.#groups.size
  }
  get all(): Iterable<Group> {
    return this.#groups.values()
  }
  get(id: string): Group | undefined {
    return this.#groups.get(id)
  }

  /** Returns the group, creating an empty classic group if it does not exist. */
  getOrCreate(id: string): Group {
    let group = this.#groups.get(id)
    if (group !== undefined) return group
    this.#groups.set(id, (group = new ClassicGroup(this.#deps, id)))
    this.#deps.limits.onChanged(id)
    return group
  }

  // ---- lifecycle --------------------------------------------------------------------------------------------

  replay(record: ConsumerRecord | Extract<GroupRecord, { readonly kind: 'classicGroup' }>): void {
    if (record.kind !== 'classicGroup') return this.#replayConsumer(record)
    const { group: id, value } = record
    // An active classic group updates its state before it writes the record, so there is nothing to apply.
    if (this.#groups.has(id)) return
    if (value === null) this.#saved.delete(id)
    else this.#saved.set(id, value)
  }

  #replayConsumer(record: ConsumerRecord): void {
    const { group: id, value } = record
    let group = this.#groups.get(id)
    if (!(group instanceof ConsumerGroup)) {
      if (value === null) return
      this.#groups.set(id, (group = new ConsumerGroup(this.#deps, id)))
    }
    ;(group as ConsumerGroup).replay(record)
    if (record.kind === 'groupEpoch' && value === null) this.#groups.delete(id)
  }

  start(): void {
    for (const group of this.#groups.values()) {
      if (!(group instanceof ConsumerGroup)) continue
      group.start()
      this.#context.spawn(this.#matchTopics(group))
    }
    for (const id of [...this.#saved.keys()]) this.#loadClassicGroup(id)
    // During a pending rollback, the members must rejoin anyway.
    this.#assignAddedPartitions([...this.#context.image().topics.values()].filter((one) => !isRollbackPending(one)))
  }

  #loadClassicGroup(id: string): ClassicGroup | undefined {
    const saved = this.#saved.get(id)
    if (saved === undefined) return undefined
    const group = ClassicGroup.fromRecord(this.#deps, id, saved)
    this.#saved.delete(id)
    this.#groups.set(id, group)
    return group
  }

  stop(): void {
    this.#expressions.close()
    for (const group of this.#groups.values()) group.stop(STOPPED)
    this.#groups.clear()
  }

  /** Removes a group from memory. Its records, if it had any, must already be deleted. */
  remove(group: Group): void {
    if (this.#groups.get(group.id) === group) this.#groups.delete(group.id)
    this.#deps.limits.onChanged(group.id)
    group.stop(fault('UNKNOWN_MEMBER_ID', `group ${group.id} was deleted`))
  }

  // ---- topics -----------------------------------------------------------------------------------------------

  metadataChanged(delta: MetadataChanges, previous: MetadataImage, next: MetadataImage): void {
    const sizeIn = (image: MetadataImage, topicId: string) => image.topics.get(topicId)?.partitions.length
    const hasGrown = [...delta.changedTopicIds].some((topicId) => sizeIn(previous, topicId) !== sizeIn(next, topicId))
    if (!hasGrown && delta.deletedTopics.size === 0 && previous.acls === next.acls) return
    for (const group of this.#groups.values()) {
      if (group instanceof ConsumerGroup) this.#context.spawn(this.#matchTopics(group))
    }
    const grown = [...delta.changedTopicIds].filter(
      (id) => (sizeIn(previous, id) ?? Infinity) < (sizeIn(next, id) ?? 0)
    )
    this.#assignAddedPartitions(grown.map((id) => next.topics.get(id)!))
  }

  /** The partitions that a rollback has removed can return. See removed-partitions.ts. */
  #assignAddedPartitions(topics: readonly TopicImage[]): void {
    const rolledBack = topics.filter(({ rollback }) => rollback !== undefined)
    if (rolledBack.length === 0) return
    for (const group of this.#groups.values())
      if (group instanceof ClassicGroup && lacksAddedPartition(group, rolledBack))
        group.requestRebalance('topics changed')
  }

  async #matchTopics(group: ConsumerGroup): Promise<void> {
    const matching = new Map<string, readonly string[]>()
    for (const expression of group.expressions) {
      const topics = await this.#expressions.topicsOf(expression)
      if (topics.ok) matching.set(expression, topics.value)
    }
    if (this.#groups.get(group.id) === group) group.onTopicsChanged(matching)
  }

  // ---- classic protocol -------------------------------------------------------------------------------------

  /** Handles JoinGroup. The read barrier prevents a deposed coordinator from handing out a new generation. */
  async join(request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const response = await this.#join(request, client)
    if (response.fault !== undefined) return response
    const confirmed = await this.#context.readBarrier()
    return confirmed.ok ? response : joinErrorResponse(confirmed.fault, response.memberId)
  }

  #join(request: ClassicJoinRequest, client: GroupClient): Promise<ClassicJoinResponse> {
    const { groupId, memberId, sessionTimeoutMs } = request
    const { sessionTimeoutMaxMs: max, sessionTimeoutMinMs: min } = this.#deps.settings
    const reject = (reason: Fault) => Promise.resolve(joinErrorResponse(reason, memberId))
    if (sessionTimeoutMs < min || sessionTimeoutMs > max) {
      return reject(
        fault(
          'INVALID_SESSION_TIMEOUT',
          `invalid session timeout of ${sessionTimeoutMs} ms: expected ${min} ` +
            `(group.min.session.timeout.ms) to ${max} (group.max.session.timeout.ms)`
        )
      )
    }
    if (this.#isShareGroup(groupId)) {
      return reject({ ...notConsumerGroup(groupId), code: ErrorCode.INCONSISTENT_GROUP_PROTOCOL })
    }
    const known = this.#groups.get(groupId)
    const exceeded = checkProtocolCount(request) ?? this.#checkJoinLimits(known, request)
    if (exceeded !== undefined) return reject(exceeded)
    if (known instanceof ConsumerGroup && known.members.size > 0) {
      return joinConsumerGroup(this.#classicDeps, known, request, client)
    }
    if (memberId !== '' && !(known instanceof ClassicGroup)) return reject(unknownMember(groupId))
    // An empty consumer protocol group can be replaced by a classic group.
    if (known instanceof ConsumerGroup && !this.#tryAppend(known.tombstones())) return reject(notWritable(groupId))
    const group = this.getOrCreate(groupId)
    assert(group instanceof ClassicGroup, 'expected a classic group, but found a group that uses the consumer protocol')
    return group.join(request, client)
  }

  #checkJoinLimits(known: Group | undefined, { groupId, memberId, protocols }: ClassicJoinRequest): Fault | undefined {
    const { limits } = this.#deps
    if (known === undefined) return memberId === '' ? limits.admit() : undefined
    const isNew = known instanceof ConsumerGroup ? !known.members.has(memberId) : memberId === ''
    return isNew || isLargeSubscription(protocols) ? limits.checkGrowth(groupId) : undefined
  }

  sync(request: ClassicSyncRequest, client: GroupClient): Promise<Result<ClassicSyncResponse>> {
    const group = this.#groups.get(request.groupId)
    if (group instanceof ConsumerGroup) {
      return Promise.resolve(syncWithConsumerGroup(this.#classicDeps, group, request, client))
    }
    return group instanceof ClassicGroup
      ? group.sync(request, client)
      : Promise.resolve(errFrom(unknownMember(request.groupId)))
  }

  heartbeat(request: MemberIdentity, client: GroupClient): Fault | undefined {
    const group = this.#groups.get(request.groupId)
    if (group instanceof ConsumerGroup) return heartbeatToConsumerGroup(group, request, client)
    return group instanceof ClassicGroup ? group.heartbeat(request, client) : unknownMember(request.groupId)
  }

  leave(groupId: string, members: readonly LeavingMember[]): readonly MemberLeaveResult[] {
    const group = this.#groups.get(groupId)
    if (group instanceof ConsumerGroup) return leaveConsumerGroup(group, members)
    return group instanceof ClassicGroup
      ? group.leave(members)
      : members.map(({ groupInstanceId, memberId }) => ({ memberId, groupInstanceId, fault: unknownMember(groupId) }))
  }

  get #classicDeps() {
    const { random } = this.#context
    return { random, settings: this.#deps.settings, image: () => this.#context.image() }
  }

  // ---- consumer protocol ------------------------------------------------------------------------------------

  async consumerHeartbeat(request: ConsumerHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    const error =
      checkHeartbeat(request, client.clientId) ?? checkSubscriptionFits(request, this.#context.batchBytesMax())
    if (error !== undefined) return errFrom(error)
    const { groupId, subscribedTopicRegex: expression } = request
    const expressions = new Map<string, readonly string[]>()
    if (expression !== null && expression !== '') {
      const topics = await this.#expressions.topicsOf(expression)
      if (!topics.ok) return topics
      expressions.set(expression, topics.value)
    }
    const subscriber = this.#deps.permissions.subscriberOf(client.principal)
    const deps = { random: this.#context.random, settings: this.#deps.settings, expressions, subscriber }
    const known = this.#groups.get(groupId)
    const isJoining =
      request.memberEpoch === JOIN_EPOCH && !(known instanceof ConsumerGroup && known.members.has(request.memberId))
    const mayGrow = known !== undefined && (isJoining || isLargeSubscription(request.subscribedTopicNames))
    const tooLarge = mayGrow ? this.#deps.limits.checkGrowth(groupId) : undefined
    if (tooLarge !== undefined) return errFrom(tooLarge)
    if (known instanceof ConsumerGroup) return heartbeat(deps, known, request, client)
    if (this.#isShareGroup(groupId)) return errFrom(notConsumerGroup(groupId))
    if (request.memberEpoch !== JOIN_EPOCH)
      return err('GROUP_ID_NOT_FOUND', `group ${groupId} does not exist`, 'join with member epoch 0')
    if (known instanceof ClassicGroup && known.state !== 'Empty') {
      const upgraded = this.#upgrade(known)
      return upgraded.ok ? heartbeat(deps, upgraded.value, request, client) : upgraded
    }
    const exceeded = known === undefined ? this.#deps.limits.admit() : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    const group = new ConsumerGroup(this.#deps, groupId)
    this.#groups.set(groupId, group)
    const response = heartbeat(deps, group, request, client, known?.tombstones())
    if (group.exists) known?.stop(changedProtocol(groupId))
    else if (known === undefined) this.#groups.delete(groupId)
    else this.#groups.set(groupId, known)
    return response
  }

  /**
   * Registers `onChange` as a listener for changes that affect a group member. Returns a function that removes the
   * listener, or undefined if `groupId` is not a consumer protocol group.
   */
  watchMember(groupId: string, memberId: string, onChange: () => void): (() => void) | undefined {
    const group = this.#groups.get(groupId)
    return group instanceof ConsumerGroup ? group.watch(memberId, onChange) : undefined
  }

  // ---- migration --------------------------------------------------------------------------------------------

  #upgrade(classic: ClassicGroup): Result<ConsumerGroup> {
    const records = upgradeRecords(classic, this.#deps.settings, this.#context.image())
    if (!records.ok) return records
    if (!this.#tryAppend(records.value)) return errFrom(notWritable(classic.id))
    const group = this.#groups.get(classic.id)
    assert(group instanceof ConsumerGroup, 'the group upgrade did not create a consumer protocol group')
    classic.stop(changedProtocol(classic.id))
    group.start()
    this.#context.logger.info('upgraded group to the consumer protocol', { group: group.id })
    return { ok: true, value: group }
  }

  #downgrade(group: ConsumerGroup): void {
    if (!allowsDowngrade(this.#deps.settings)) return
    const { clock } = this.#context
    const value = classicRecordOf(group, this.#context.image(), clock.wallMs())
    if (!this.#tryAppend([...group.tombstones(), { kind: 'classicGroup', group: group.id, value }])) return
    const classic = this.#loadClassicGroup(group.id)
    if (classic === undefined) return
    group.stop()
    classic.requestRebalance('left')
    this.#context.logger.info('downgraded group to the classic protocol', { group: group.id })
  }

  /** Writes `records` without waiting for replication. Returns true if they were appended. */
  #tryAppend(records: readonly GroupRecord[]): boolean {
    const { isAppended, replication } = this.#context.write(records)
    this.#context.spawn(replication)
    return isAppended
  }
}

function notWritable(groupId: string): Fault {
  return fault('COORDINATOR_NOT_AVAILABLE', `failed to write the state of group ${groupId}`, 'retry')
}

function changedProtocol(groupId: string): Fault {
  return fault('REBALANCE_IN_PROGRESS', `group ${groupId} is migrating to the consumer protocol`, 'rejoin the group')
}

function unknownMember(groupId: string): Fault {
  return fault('UNKNOWN_MEMBER_ID', `unknown member in group ${groupId}`, 'rejoin the group')
}
