// The coordinator shard for one `__consumer_offsets` partition: its groups and their committed offsets.

import type { Access } from '../../src/lib/access/authorizer.ts'
import { every } from '../../src/lib/base/background-task.ts'
import { err, errFrom, fault, ok, type Fault, type Result } from '../../src/lib/base/error-code.ts'
import { indexedItems, indexPartitions } from '../../src/lib/base/partition-index.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import { isPurged } from '../../src/lib/metadata/deleted-topics.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import { topicByName, type MetadataImage } from '../../src/lib/metadata/image.ts'
import { isProvisional, type IdAdmission } from '../coordinator/id-limit.ts'
import { checkPartitionExists } from '../coordinator/partition-check.ts'
import type { Shard, ShardContext } from '../coordinator/shard.ts'
import { ClassicGroup } from './classic/classic-group.ts'
import { STRING_BYTES_MAX } from './consumer/consumer-checks.ts'
import { ConsumerGroup } from './consumer/consumer-group.ts'
import { GroupCapacity } from './group-capacity.ts'
import { expiredOffsets } from './offsets/offset-expiration.ts'
import { GroupRegistry } from './group-registry.ts'
import { CommittedOffsets, offsetTombstone, type StoredOffset } from './offsets/committed-offsets.ts'
import { displacedName, DisplacedOffsets } from './offsets/displaced-offsets.ts'
import { MirroredOffsets } from './offsets/mirrored-offsets.ts'
import { PendingOffsets } from './offsets/pending-offsets.ts'
import type { UncheckedOffset } from './offsets/trimmed-offsets.ts'
import type { CommittedOffset, GroupRecord } from './group-records.ts'
import type {
  PartitionCommitResult,
  CommitRequest,
  FetchedOffset,
  GroupActivity,
  GroupDescription,
  GroupListing,
  OffsetFetchRequest,
  OffsetToCommit
} from './requests.ts'
import type { GroupCoordinatorSettings } from './group-settings.ts'
import type { TopicPattern } from './consumer/regex-subscriptions.ts'
import { CommitGuard } from './rollback/commit-guard.ts'
import { StaleMembers } from './rollback/stale-members.ts'
import { TopicGroups } from './rollback/topic-groups.ts'
import { notConsumerGroup } from './share/share-checks.ts'
import { ShareGroups } from './share/share-groups.ts'
import { isShareRecord } from './share/share-records.ts'

/** A commit with more offsets than this is deduplicated first, because encoding 200,000 records takes seconds. */
const UNCHECKED_OFFSETS_MAX = 1_000

type OffsetRecord = Extract<GroupRecord, { readonly kind: 'offset' }>

const UNSTABLE = fault('UNSTABLE_OFFSET_COMMIT', 'an open transaction has a pending offset for this partition', 'retry')
/** The maximum number of records in one background write. */
const BATCH_RECORDS_MAX = 1_000
/** A longer check interval could otherwise keep a coordinator that often restarts from ever expiring anything. */
const FIRST_EXPIRY_MS_MAX = 600_000

export class GroupShard implements Shard<GroupRecord> {
  readonly #context: ShardContext<GroupRecord>
  readonly #settings: GroupCoordinatorSettings
  /** The groups of this shard. Member requests go directly to this registry. */
  readonly groups: GroupRegistry
  readonly shares: ShareGroups
  readonly mirrored: MirroredOffsets
  readonly capacity: GroupCapacity
  readonly staleMembers: StaleMembers
  readonly topicGroups: TopicGroups
  readonly #offsets = new CommittedOffsets()
  readonly #pending = new PendingOffsets()
  readonly #displaced: DisplacedOffsets
  readonly #commitGuard: CommitGuard
  #isStarted = false
  #expiryCheck: { readonly stop: () => void; readonly intervalMs: number } | undefined

  /** `compile` compiles the regular expressions that members subscribe to. */
  constructor(
    context: ShardContext<GroupRecord>,
    settings: GroupCoordinatorSettings,
    compile: (text: string) => Result<TopicPattern>,
    access: Access,
    limit: IdAdmission
  ) {
    this.#context = context
    this.#settings = settings
    const limits = (this.capacity = new GroupCapacity({
      context,
      limit,
      offsets: this.#offsets,
      pending: this.#pending,
      groups: () => this.groups,
      shares: () => this.shares
    }))
    this.groups = new GroupRegistry(context, settings, compile, access, limits, (id) => this.shares.has(id))
    this.shares = new ShareGroups(context, settings, {
      has: (id) => this.groups.get(id) !== undefined,
      limits
    })
    this.#displaced = new DisplacedOffsets(context, this.#offsets, this.#pending)
    this.staleMembers = new StaleMembers(context, this.groups, this.#offsets)
    this.#commitGuard = new CommitGuard(context, this.groups, this.staleMembers)
    this.topicGroups = new TopicGroups({
      context,
      groups: this.groups,
      shares: this.shares,
      offsets: this.#offsets,
      displaced: this.#displaced,
      staleMembers: this.staleMembers
    })
    this.mirrored = new MirroredOffsets({
      context,
      groups: this.groups,
      shares: this.shares,
      limits,
      offsets: this.#offsets,
      pending: this.#pending,
      displaced: this.#displaced,
      retentionMs: () => settings.offsetsRetentionMs,
      checkMetadata: (metadata) => this.#checkMetadata(metadata)
    })
  }

  // ---- shard ------------------------------------------------------------------------------------------------

  replay(record: GroupRecord, offset: number): void {
    // Most records move an offset, which need not be measured again.
    if (record.kind !== 'offset' || this.#offsets.growthOf(record) !== 0 || this.#pending.has(record.group))
      this.capacity.onChanged(record.group)
    if (isShareRecord(record)) return this.shares.replay(record)
    if (record.kind !== 'offset') return this.groups.replay(record)
    this.#offsets.replay(record)
    this.#pending.replace(record, offset)
  }

  replayInTransaction(producer: ProducerIdAndEpoch, record: GroupRecord, offset: number): void {
    this.capacity.onChanged(record.group)
    if (record.kind === 'offset') this.#pending.add(producer, record, offset)
  }

  endTransaction(producerId: number, isCommitted: boolean): void {
    for (const { offset, record } of this.#pending.end(producerId)) {
      this.capacity.onChanged(record.group)
      if (!isCommitted) continue
      this.replay(record, offset)
      // While the log is loading, do not create the group yet. `start` creates the groups afterward.
      if (this.#isStarted) this.groups.getOrCreate(record.group)
    }
  }

  start(): void {
    this.#isStarted = true
    this.groups.start()
    this.shares.start()
    for (const id of this.#offsets.groups) this.groups.getOrCreate(id)
    for (const { group } of this.#pending.all) this.groups.getOrCreate(group)
    this.capacity.start()
    this.staleMembers.update(this.#context.image())
    this.#addMissingTopicIds()
    this.#deleteOffsetsOfDeletedTopics()
    this.#scheduleExpiry()
    if (this.#settings.offsetsCheckIntervalMs > FIRST_EXPIRY_MS_MAX)
      this.#context.timers.after(FIRST_EXPIRY_MS_MAX, () => this.#expire())
  }

  stop(): void {
    this.groups.stop()
    this.shares.stop()
  }

  metadataChanged(delta: MetadataChanges, previous: MetadataImage, next: MetadataImage): void {
    this.staleMembers.update(next, delta.changedTopicIds)
    if (delta.deletedTopics.size > 0 || next.deletedTopics !== previous.deletedTopics)
      this.#deleteOffsetsOfDeletedTopics()
    if (this.#expiryCheck?.intervalMs !== this.#settings.offsetsCheckIntervalMs) this.#scheduleExpiry()
    if (next.configs.groups !== previous.configs.groups) this.shares.updateIdleTimes()
    this.groups.metadataChanged(delta, previous, next)
  }

  /** Binds each offset that was stored without a topic id to the topic that currently has that name. */
  #addMissingTopicIds(): void {
    const { topicIdByName } = this.#context.image()
    const records = this.#offsets
      .find(({ topicId }) => topicId === '')
      .map((record) => ({ ...record, value: { ...record.value!, topicId: topicIdByName.get(record.topic) ?? '' } }))
    for (const record of records) this.#offsets.replay(record)
    // Skip partitions that have a pending transactional offset, because writing a record now would supersede it.
    this.#writeInBatches(records.filter((record) => !this.#hasPending(record.group, record)))
  }

  /**
   * Writes tombstones for the offsets of purged topics. Requests ignore any offset whose topic id does not exist, so
   * that a re-created topic does not inherit it.
   */
  #deleteOffsetsOfDeletedTopics(): void {
    this.shares.deleteStatesOfDeletedTopics()
    if (this.#displaced.settle() !== undefined) return
    const isObsolete = (value: CommittedOffset | null) => isPurged(this.#context.image(), value?.topicId ?? '')
    const obsolete = [...this.#offsets.find(isObsolete), ...this.#pending.all.filter(({ value }) => isObsolete(value))]
    // If the topic was re-created, a transaction may have a pending offset for the same partition. Skip such
    // partitions, because the tombstone would delete the pending offset too.
    this.#writeInBatches(
      obsolete
        .filter((record) => !this.#hasPending(record.group, record))
        .map((record) => offsetTombstone(record.group, record))
    )
  }

  #topicExists(committed: CommittedOffset | null | undefined): committed is CommittedOffset {
    return this.#context.image().topics.has(committed?.topicId ?? '')
  }

  /** Returns true if `group` has a pending transactional offset for the partition, ignoring deleted topics. */
  #hasPending(group: string, { partition, topic }: TopicPartition): boolean {
    return this.#pending.get(group, topic, partition).some(({ value }) => this.#topicExists(value))
  }

  #scheduleExpiry(): void {
    const { timers } = this.#context
    const intervalMs = this.#settings.offsetsCheckIntervalMs
    this.#expiryCheck?.stop()
    this.#expiryCheck = { stop: every(timers, intervalMs, () => this.#expire()), intervalMs }
  }

  #expire(): void {
    this.shares.updateIdleTimes()
    this.#deleteOffsetsOfDeletedTopics()
    const nowMs = this.#context.clock.agreedMs()
    if (nowMs === undefined) return
    const retentionMs = this.#settings.offsetsRetentionMs
    for (const group of [...this.groups.all]) {
      const offsets = this.#offsets.of(group.id)
      const due = expiredOffsets(group, offsets, { nowMs, retentionMs }).filter(
        (one) => !this.#hasPending(group.id, one) && !this.#context.image().deletedTopics.has(one.committed.topicId)
      )
      const expired = due.filter((one) => this.mirrored.mayExpire(one, retentionMs))
      // Keep the group if a pending member is about to join it.
      const awaitsMember = group instanceof ClassicGroup && group.members.pendingCount > 0
      const isExpired =
        group.state === 'Empty' && !awaitsMember && expired.length === offsets.length && !this.#pending.has(group.id)
      this.#writeInBatches([
        ...this.mirrored.renewals(group.id, due),
        ...expired.map((one) => offsetTombstone(group.id, one)),
        ...(isExpired ? group.tombstones() : group instanceof ConsumerGroup ? group.missingEmptySince() : [])
      ])
      if (isExpired && !this.#offsets.has(group.id)) this.groups.remove(group)
    }
  }

  /**
   * Writes records in the background. If a write fails, the next expiration check or the next coordinator retries it.
   */
  #writeInBatches(records: readonly GroupRecord[]): void {
    for (let at = 0; at < records.length; at += BATCH_RECORDS_MAX) {
      this.#context.spawn(this.#context.write(records.slice(at, at + BATCH_RECORDS_MAX)).replication)
    }
  }

  // ---- offsets ----------------------------------------------------------------------------------------------

  /**
   * Commits offsets and resolves when they are replicated. If `producer` is given, they take effect only when its
   * transaction commits.
   */
  async commit(
    request: CommitRequest,
    producer?: ProducerIdAndEpoch
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const rejection = this.#checkCommit(request) ?? this.#displaced.settle()
    if (rejection !== undefined) return errFrom(rejection)
    const image = this.#context.image()
    const commitTimestamp = this.#context.clock.wallMs()
    const { retentionTimeMs } = request
    const expireTimestamp =
      retentionTimeMs < 0 ? -1 : Math.min(commitTimestamp + retentionTimeMs, Number.MAX_SAFE_INTEGER)
    const records: OffsetRecord[] = []
    const results = request.offsets.map((one): PartitionCommitResult => {
      const { leaderEpoch, metadata, offset, partition, topic } = one
      const { error, topicId } = this.#destinationOf(image, request, one)
      if (topicId !== undefined) {
        const value = { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp, topicId }
        records.push({
          kind: 'offset',
          group: request.groupId,
          topic: image.topics.has(topicId) ? topic : displacedName(topic, topicId),
          partition,
          value: Object.assign(value, this.mirrored.lastCopied(request.groupId, topic, partition))
        })
      }
      return { topic, partition, fault: error }
    })
    if (records.length === 0) return ok(results)
    const isKnown = this.groups.get(request.groupId) !== undefined
    const mayGrow = isKnown && (producer !== undefined || records.some((one) => this.#offsets.growthOf(one) > 0))
    const exceeded = mayGrow ? this.capacity.checkGrowth(request.groupId) : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    this.groups.getOrCreate(request.groupId)
    const provisionalSinceMs = this.capacity.provisionalSince(request.groupId, commitTimestamp)
    // A client that states a retention time, or that takes over from a mirror, expects its offsets to stay.
    if (provisionalSinceMs !== undefined && expireTimestamp < 0)
      for (const { value } of records)
        if (value!.lastCopiedOffset === undefined) Object.assign(value!, { provisionalSinceMs })
    const written = await this.#context.write(
      records.length <= UNCHECKED_OFFSETS_MAX ? records : indexedItems(indexPartitions(records, ({ topic }) => topic)),
      producer
    ).replication
    return written.ok ? ok(results) : written
  }

  /** Returns the id of the topic for which the offset is stored, if any, and the error that the client gets. */
  #destinationOf(
    image: MetadataImage,
    request: CommitRequest,
    one: OffsetToCommit
  ): { readonly topicId: string | undefined; readonly error: Fault | undefined } {
    const live = topicByName(image, one.topic)
    const replacedId = live?.rollback?.replacedTopicId
    if (replacedId !== undefined && request.memberId !== '' && request.hasPositionsByTopicId !== true) {
      // An error would keep a Kafka member from revoking its partitions, or end its application.
      if (one.topicId === replacedId || this.staleMembers.isStale(request, one.topic)) {
        // A stale member can also have the restored position, which must not rewind the replaced topic.
        const stored = this.#offsets.get(request.groupId, displacedName(one.topic, replacedId), one.partition)
        const isRewind = stored !== undefined && one.offset < stored.offset
        return { topicId: isRewind ? undefined : this.#keptForUndelete(image, one, replacedId), error: undefined }
      }
    }
    const error = this.#commitGuard.checkCommit(request, live) ?? this.#checkOffset(image, request, one)
    if (error === undefined) return { topicId: live!.id, error }
    return { topicId: one.ignoresDeletion === true ? this.#keptForUndelete(image, one, one.topicId) : undefined, error }
  }

  /** Returns `topicId` if that topic can be undeleted, and the offset is valid in it. */
  #keptForUndelete(
    image: MetadataImage,
    { metadata, partition, topic }: OffsetToCommit,
    topicId = ''
  ): string | undefined {
    const deleted = image.deletedTopics.get(topicId)?.topic
    const isValid = deleted?.name === topic && partition in deleted.partitions
    return isValid && this.#checkMetadata(metadata) === undefined ? topicId : undefined
  }

  movesBack({ groupId, offsets }: CommitRequest): boolean {
    return offsets.some(({ offset, partition, topic }) => {
      const committed = this.#offsets.get(groupId, topic, partition)
      return this.#topicExists(committed) && offset < committed.offset
    })
  }

  hasOffsets(groupId: string): boolean {
    return this.#offsets.has(groupId)
  }

  #checkCommit(request: CommitRequest): Fault | undefined {
    const { generationIdOrMemberEpoch, groupInstanceId, isTxnOffsetCommit = false, memberId } = request
    if (this.shares.has(request.groupId)) return notConsumerGroup(request.groupId)
    const namesMember = generationIdOrMemberEpoch >= 0 || memberId !== '' || groupInstanceId !== null
    const group = this.groups.get(request.groupId)
    if (group === undefined) {
      if (generationIdOrMemberEpoch < 0) return this.capacity.admit()
      // Classic consumers and producers recover from ILLEGAL_GENERATION, but treat GROUP_ID_NOT_FOUND as fatal.
      const unknown = unknownGroup(request.groupId)
      return isTxnOffsetCommit || request.isClassicOnly === true
        ? fault('ILLEGAL_GENERATION', unknown.message)
        : unknown
    }
    // TxnOffsetCommit has no member fields before version 3, and many clients omit them in later versions too.
    if (isTxnOffsetCommit && !namesMember) return undefined
    // As in Kafka, partition ownership is not checked for an offset with oversized metadata.
    const offsets = request.offsets.filter(({ metadata }) => this.#checkMetadata(metadata) === undefined)
    return group.checkCommit({ ...request, offsets })
  }

  #checkOffset(image: MetadataImage, request: CommitRequest, one: OffsetToCommit): Fault | undefined {
    const { metadata, partition, topic, topicId = '' } = one
    if (topicId !== '' && topicId !== image.topicIdByName.get(topic)) {
      return fault('UNKNOWN_TOPIC_ID', `topic ${topic.slice(0, 249)} with id ${topicId.slice(0, 100)} does not exist`)
    }
    return (
      checkPartitionExists(image, { topic, partition }) ??
      this.topicGroups.checkCommit(request, topicByName(image, topic), one) ??
      this.#checkMetadata(metadata)
    )
  }

  #checkMetadata(metadata: string): Fault | undefined {
    const { metadataBytesMax } = this.#settings
    const bytes = Buffer.byteLength(metadata)
    if (bytes > STRING_BYTES_MAX) {
      return fault(
        'OFFSET_METADATA_TOO_LARGE',
        `the offset metadata has ${bytes} bytes, the limit is ${STRING_BYTES_MAX}`
      )
    }
    // As in Kafka, this limit applies to characters rather than bytes.
    if (metadata.length <= metadataBytesMax) return undefined
    return fault(
      'OFFSET_METADATA_TOO_LARGE',
      `the offset metadata has ${metadata.length} characters (limit: offset.metadata.max.bytes=${metadataBytesMax})`
    )
  }

  /** Returns committed offsets once they are replicated, so that a coordinator failover cannot roll them back. */
  async fetch(request: OffsetFetchRequest): Promise<Result<readonly UncheckedOffset[]>> {
    const { groupId, memberEpoch, memberId, partitions, requireStable = false } = request
    // As in Kafka, a share group has no offsets here. Monitoring tools ask for the offsets of every listed group.
    const error = this.groups.get(groupId)?.checkFetch({ groupId, memberId, memberEpoch }) ?? this.#displaced.settle()
    if (error !== undefined) return errFrom(error)
    const image = this.#context.image()
    const checkRollback = ({ topic }: TopicPartition) => this.topicGroups.checkReadable(topicByName(image, topic))
    const waiting = requireStable ? undefined : partitions?.find(checkRollback)
    if (waiting !== undefined) return errFrom(checkRollback(waiting)!)
    const requested = partitions ?? this.#offsets.of(groupId).filter(({ committed }) => this.#topicExists(committed))
    const found = requested.map(({ partition, topic }): UncheckedOffset => {
      const none = { topic, partition, offset: -1, leaderEpoch: -1, metadata: '' }
      if (requireStable && (this.#hasPending(groupId, none) || checkRollback(none) !== undefined))
        return { ...none, fault: UNSTABLE }
      const committed = this.#offsets.get(groupId, topic, partition)
      if (!this.#topicExists(committed)) return none
      const one = fetched({ topic, partition, committed })
      return this.mirrored.isForcedCopy(committed) ? { ...one, forcedTopicId: committed.topicId } : one
    })
    const unrecorded = this.#commitGuard.recordFetch(request, found)
    if (unrecorded !== undefined) return errFrom(unrecorded)
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? ok(found) : replicated
  }

  async deleteOffsets(
    groupId: string,
    partitions: readonly TopicPartition[]
  ): Promise<Result<readonly PartitionCommitResult[]>> {
    const group = this.groups.get(groupId)
    if (this.shares.has(groupId)) return errFrom(notConsumerGroup(groupId))
    if (group === undefined) return errFrom(unknownGroup(groupId))
    const { state } = group
    if (state !== 'Empty' && group.protocolType !== 'consumer') {
      return err(
        'NON_EMPTY_GROUP',
        `group ${groupId} has active members whose subscriptions are unknown`,
        'stop the members of the group first'
      )
    }
    const unsettled = this.#displaced.settle()
    if (unsettled !== undefined) return errFrom(unsettled)
    const image = this.#context.image()
    const subscribed = group.subscribedTopics()
    const isUnused = (topic: string) => subscribed?.has(topic) === false
    const results = partitions.map(
      (one): PartitionCommitResult => ({
        ...one,
        fault:
          checkPartitionExists(image, one) ??
          (isUnused(one.topic)
            ? undefined
            : fault(
                'GROUP_SUBSCRIBED_TO_TOPIC',
                `group ${groupId} is subscribed to topic ${one.topic}`,
                'stop the members of the group first'
              ))
      })
    )
    const written = await this.#context.write(
      results
        .filter(
          (one) =>
            one.fault === undefined &&
            (this.#offsets.get(groupId, one.topic, one.partition) !== undefined || this.#hasPending(groupId, one))
        )
        .map((one) => offsetTombstone(groupId, one))
    ).replication
    return written.ok ? ok(results) : written
  }

  // ---- administration ---------------------------------------------------------------------------------------

  list(): readonly GroupListing[] {
    return [...this.groups.all].map(({ id, protocolType, state, type }) => ({
      groupId: id,
      groupState: state,
      groupType: type,
      protocolType
    }))
  }

  /** Lists the groups that have committed offsets. */
  listActivity(): readonly GroupActivity[] {
    return Array.from(this.#offsets.groups, (groupId) => {
      const group = this.groups.get(groupId)
      const { provisionalSinceMs } = this.#offsets.firstOf(groupId)!
      const usedMs = Math.max(this.#offsets.lastCommitMs(groupId), group?.emptySinceMs ?? 0)
      const hasMembers = group !== undefined && group.state !== 'Empty'
      return { groupId, hasMembers, usedMs, isProvisional: isProvisional(provisionalSinceMs, usedMs) }
    })
  }

  describe(groupId: string): GroupDescription | undefined {
    return this.groups.get(groupId)?.describe()
  }

  /** Deletes an empty group together with its committed and pending offsets. */
  async delete(groupId: string): Promise<Fault | undefined> {
    if (this.shares.has(groupId)) return this.shares.delete(groupId)
    const group = this.groups.get(groupId)
    if (group === undefined) return unknownGroup(groupId)
    if (group.state !== 'Empty')
      return fault('NON_EMPTY_GROUP', `group ${groupId} has active members`, 'stop the members of the group first')
    const offsets = [...this.#offsets.of(groupId), ...this.#pending.all.filter((record) => record.group === groupId)]
    const written = await this.#context.write([
      ...offsets.map((one) => offsetTombstone(groupId, one)),
      ...group.tombstones()
    ]).replication
    if (!written.ok) return written.fault
    // A member may have joined while the tombstones were being replicated.
    if (group.state === 'Empty') this.groups.remove(group)
    // As in Kafka, an offset that was committed after the tombstones creates a new group.
    if (this.#offsets.has(groupId) || this.#pending.has(groupId)) this.groups.getOrCreate(groupId)
    return undefined
  }
}

function fetched({ committed: { leaderEpoch, metadata, offset }, partition, topic }: StoredOffset): FetchedOffset {
  return { topic, partition, offset, leaderEpoch, metadata }
}

export function unknownGroup(groupId: string): Fault {
  return fault('GROUP_ID_NOT_FOUND', `group ${groupId} does not exist`, 'run `weir group list` to see all groups')
}
