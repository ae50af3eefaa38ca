// Holds the share groups of one `__consumer_offsets` partition, and handles the requests for them. A share group never
// expires, and is never converted to or from another kind of group.

import { err, errFrom, ErrorCode, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { StringMap, StringSet } from '../../../src/lib/base/string-map.ts'
import { isPurged } from '../../../src/lib/metadata/deleted-topics.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../src/lib/metadata/mirror.ts'
import { BATCH_HEADER_BYTES } from '../../../src/lib/records/batch.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { JOIN_EPOCH } from '../consumer/consumer-checks.ts'
import { isLargeSubscription, type GroupLimits } from '../group-sizes.ts'
import { checkSubscriptionFits } from '../subscription-size.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'
import type { CopiedGroup, CopyOutcome } from '../offsets/copy-requests.ts'
import type { ConsumerHeartbeatResponse, GroupClient, GroupListing, PartitionCommitResult } from '../requests.ts'
import { checkNotRollingBack } from '../rollback/pending-rollback.ts'
import { DELETED_QUEUES, keepPositions } from './deleted-queues.ts'
import type { PermitRequest, Permits } from './rate-window.ts'
import type { PositionRecord } from './redrive-position.ts'
import { checkShareGroupsEnabled } from './share-checks.ts'
import { ShareGroup } from './share-group.ts'
import { recordBytesOf, SHARE_BATCH_BYTES, type ShareRecord, type ShareStateRecord } from './share-records.ts'
import {
  NOT_OPENED,
  type OpenedState,
  type ShareHeartbeat,
  type SharePosition,
  type ShareStateUpdate,
  type ShareTopicResult
} from './share-requests.ts'
import {
  afterUpdate,
  movedFrom,
  StoredStates,
  stateOf,
  type StoredPartition,
  type StoredTopic
} from './stored-states.ts'

/** Every record contains the group id, so a small request with a long id could write hundreds of MiB. */
const RESET_ID_BYTES_MAX = 8 * 1024 * 1024

/** The other kinds of groups in the shard, with which share groups have the ids and the limits in common. */
export interface OtherGroups {
  has(groupId: string): boolean
  readonly limits: GroupLimits
}

export type StateReader<T> = (states: StoredStates, isCopy: (topicId: string) => boolean) => T

export class ShareGroups {
  readonly #context: ShardContext<GroupRecord>
  readonly #settings: GroupCoordinatorSettings
  readonly #others: OtherGroups
  readonly #groups = new StringMap<ShareGroup>()
  readonly #deleted = new StoredStates(DELETED_QUEUES)

  constructor(context: ShardContext<GroupRecord>, settings: GroupCoordinatorSettings, others: OtherGroups) {
    this.#context = context
    this.#settings = settings
    this.#others = others
  }

  get size(): number {
    return this.#groups.size
  }
  has(groupId: string): boolean {
    return this.#groups.has(groupId)
  }
  get ids(): Iterable<string> {
    return this.#groups.keys()
  }
  get(groupId: string): ShareGroup | undefined {
    return this.#groups.get(groupId)
  }
  list(): readonly GroupListing[] {
    return Array.from(this.#groups.values(), ({ listing }) => listing)
  }

  topics(isSelected: (topicId: string) => boolean): readonly StoredTopic[] {
    const ofGroups = [...this.#groups.values()].flatMap((group) =>
      group.states
        .topics(this.#context.image(), isSelected)
        .map((topic) =>
          group.isSubscribedTo(topic.topicId)
            ? topic
            : { ...topic, isIdle: group.idleTime.hasExpired(topic.topicId), isUnsubscribed: !group.isEmpty }
        )
    )
    return [...ofGroups, ...this.#deleted.topics(this.#context.image(), isSelected)]
  }

  topicsOf(groupId: string): readonly StoredTopic[] {
    return this.#groups.get(groupId)?.states.topics(this.#context.image(), () => true) ?? []
  }

  /** Succeeds if the current states are committed, and no other coordinator has taken over. */
  confirm(): Promise<Result<undefined>> {
    return this.#context.readBarrier()
  }

  find(groupId: string): Result<ShareGroup> {
    const group = this.#groups.get(groupId)
    if (group !== undefined) return ok(group)
    return errFrom(this.#others.has(groupId) ? notShareGroup(groupId) : unknownGroup(groupId))
  }

  /** A new group is added to the shard when its first record is written. */
  #findOrPrepare(groupId: string): Result<ShareGroup> {
    if (this.#groups.has(groupId) || this.#others.has(groupId)) return this.find(groupId)
    const error = checkShareGroupsEnabled(this.#context.image()) ?? this.#others.limits.admit()
    return error === undefined ? ok(new ShareGroup(this.#context, this.#settings, groupId)) : errFrom(error)
  }

  // ---- lifecycle --------------------------------------------------------------------------------------------

  replay(record: ShareRecord): void {
    if (record.kind === 'shareState' && record.group === DELETED_QUEUES) return this.#deleted.replay(record)
    let group = this.#groups.get(record.group)
    if (group === undefined) {
      if (record.value === null) return
      // After compaction, the group's own record may follow those of its members and states.
      this.#groups.set(record.group, (group = new ShareGroup(this.#context, this.#settings, record.group)))
    }
    group.replay(record)
    if (record.kind === 'shareGroup' && record.value === null) this.#groups.delete(record.group)
  }

  start(): void {
    for (const group of this.#groups.values()) group.start()
    this.updateIdleTimes()
  }

  /** A group whose record cannot be written does not count as idle until a later call succeeds. */
  updateIdleTimes(): void {
    const outdated = [...this.#groups.values()].filter(({ idleTime }) => idleTime.isOutdated)
    if (outdated.length > 0) this.#context.spawn(this.#write(outdated.map((group) => [group.idleRestart()])))
  }

  stop(): void {
    for (const group of this.#groups.values()) group.stop()
  }

  /** The states of a deleted topic stay until it is purged. Requests ignore them from the deletion on. */
  deleteStatesOfDeletedTopics(): void {
    const isDeleted = (topicId: string) => isPurged(this.#context.image(), topicId)
    const affected = [...this.#groups.values()].filter(
      (group) => hasAny(group.tombstones(isDeleted)) || hasAny(group.states.obsoletePages(isDeleted))
    )
    const deleteAll = async () => {
      for (const group of affected) {
        await this.#writeInSteps(group.tombstones(isDeleted))
        await this.#deletePages(() => group.states.obsoletePages(isDeleted))
      }
      if (hasAny(this.#deleted.tombstones(isDeleted))) await this.#writeInSteps(this.#deleted.tombstones(isDeleted))
    }
    this.#context.spawn(deleteAll())
  }

  /**
   * Writes any number of records, and waits for each batch before it takes the next record. `records` should therefore
   * compute them from the current state. If `emptyGroup` is given, the write stops when it is deleted or gets a member.
   */
  async #writeInSteps(records: Iterable<ShareRecord>, emptyGroup?: ShareGroup): Promise<Result<undefined>> {
    let batch: ShareRecord[] = []
    let bytes = 0
    for (const record of records) {
      batch.push(record)
      bytes += sizeOf(record)
      // Once the group's tombstone is written, there is no group left to check.
      if (bytes < SHARE_BATCH_BYTES || record.kind === 'shareGroup') continue
      const written = await this.#write(separately(batch))
      if (!written.ok) return written
      if (emptyGroup !== undefined && this.#groups.get(emptyGroup.id) !== emptyGroup) {
        return errFrom(unknownGroup(emptyGroup.id))
      }
      if (emptyGroup?.isEmpty === false) return errFrom(hasMembers(emptyGroup))
      batch = []
      bytes = 0
    }
    return this.#write(separately(batch))
  }

  /** The pages that remain after a failure have no effect, and are deleted when their state is opened. */
  async #deletePages(tombstones: () => Generator<ShareRecord>): Promise<Result<undefined>> {
    return hasAny(tombstones()) ? this.#writeInSteps(tombstones()) : ok(undefined)
  }

  /** Resets or deletes states of an empty group, and then deletes the pages that they no longer use. */
  async #replaceStates(records: Iterable<ShareRecord>, group: ShareGroup): Promise<Result<undefined>> {
    const written = await this.#writeInSteps(records, group)
    return written.ok ? this.#deletePages(() => group.states.obsoletePages(() => true)) : written
  }

  /**
   * Appends the changes in order, each within one batch, and stops at the first batch that fails. With or without
   * changes, success means that this broker is still the coordinator and that its state is replicated.
   */
  async #write(changes: readonly (readonly ShareRecord[])[]): Promise<Result<undefined>> {
    if (changes.length === 0) return this.#context.readBarrier()
    const replications: Promise<Result<undefined>>[] = []
    for (const batch of batchesOf(changes, Math.min(SHARE_BATCH_BYTES, this.#roomInBatch))) {
      const { isAppended, replication } = this.#context.write(batch)
      replications.push(replication)
      if (!isAppended) break
    }
    return (await Promise.all(replications)).find((result) => !result.ok) ?? ok(undefined)
  }

  get #roomInBatch(): number {
    return this.#context.batchBytesMax() - BATCH_HEADER_BYTES
  }

  // ---- members and partition leaders ------------------------------------------------------------------------

  async heartbeat(request: ShareHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    const { groupId, memberEpoch } = request
    const tooLarge = checkSubscriptionFits(request, this.#context.batchBytesMax())
    if (tooLarge !== undefined) return errFrom(tooLarge)
    const found = memberEpoch === JOIN_EPOCH ? this.#findOrPrepare(groupId) : this.find(groupId)
    if (!found.ok) return found
    const isNew = !this.#groups.has(groupId)
    const isJoining = memberEpoch === JOIN_EPOCH && !found.value.hasMember(request.memberId)
    const mayGrow = !isNew && (isJoining || isLargeSubscription(request.subscribedTopicNames))
    const exceeded = mayGrow ? this.#others.limits.checkGrowth(groupId) : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    if (isNew) this.#groups.set(groupId, found.value)
    const response = found.value.heartbeat(request, client)
    if (isNew && found.value.isEmpty) this.#groups.delete(groupId)
    return response
  }

  /** Resolves with the stored state for each update that opens one, and with an empty one for the others. */
  async sync(groupId: string, requested: readonly ShareStateUpdate[]): Promise<Result<readonly Result<OpenedState>[]>> {
    const found = this.find(groupId)
    const { topics } = this.#context.image()
    const updates = requested.map((update) => this.#stageIfLarge(groupId, update))
    const staged: (readonly ShareRecord[])[] = []
    const changed = new Map<string, Extract<ShareRecord, { readonly kind: 'shareState' }>>()
    const pages = new Map<string, readonly ShareRecord[]>()
    const unclaimed = new Map<string, boolean>()
    const results = updates.map((update): Result<OpenedState> => {
      const { partition, sequence, topicId } = update
      if (!found.ok) return found
      if (topics.get(topicId)?.partitions[partition] === undefined) {
        return err('UNKNOWN_TOPIC_ID', `partition ${partition} of topic id ${topicId.slice(0, 100)} does not exist`)
      }
      const isNew = found.value.states.get(topicId, partition) === undefined
      const refusal =
        checkNotRollingBack(topics.get(topicId)) ?? (isNew ? this.#others.limits.checkGrowth(groupId) : undefined)
      // The leader retries this error.
      if (refusal !== undefined) return errFrom({ ...refusal, code: ErrorCode.COORDINATOR_NOT_AVAILABLE })
      if (sequence === 0) this.#addMissing(found.value, topicId, changed)
      const key = `${topicId} ${partition}`
      const before = changed.get(key)?.value ?? found.value.states.get(topicId, partition)
      const after = afterUpdate(before, update)
      if (!after.ok) return after
      if (after.value === before) return ok(NOT_OPENED)
      const isUnread = !found.value.isSubscribedTo(topicId)
      if (isUnread && hasFewerDeadJobs(after.value, before)) staged.push([found.value.idleRestart()])
      // A leader also opens states to describe a queue or to clean its log, which does not move the queue.
      const topic = topics.get(topicId)!
      const hasMoved = isMirrored(topic) && !isUnread
      let value = hasMoved ? { ...after.value, ...movedFrom(before) } : after.value
      const { hasWorkers, isEmpty } = found.value
      if (!isEmpty && hasWorkers !== (value.isForWorkers ?? false)) value = { ...value, isForWorkers: hasWorkers }
      // A leader that opens a state without a member rewrites it in format 1, as if it were a Kafka group's.
      const isUnclaimed = isEmpty && getOrCreate(unclaimed, topicId, () => found.value.states.isUnclaimed(topicId))
      if (isUnclaimed !== value.isUnclaimed) value = { ...value, isUnclaimed }
      changed.set(key, { kind: 'shareState', group: groupId, topicId, partition, value })
      const records = sequence === 0 ? [] : found.value.states.pages.recordsOf(update, before?.generation ?? 0)
      if (update.isStaged) for (const record of records) staged.push([record])
      else if (records.length > 0) pages.set(key, records)
      return ok(NOT_OPENED)
    })
    const changes = Array.from(changed, ([key, record]) => [...(pages.get(key) ?? []), record])
    // Errors wait too, because a leader gives up its locks when it is fenced.
    const written = await this.#write([...staged, ...changes])
    if (!written.ok) return written
    const openedOrCommitted = updates.filter(
      ({ isStaged, sequence, state }, at) => results[at]!.ok && (sequence === 0 || (isStaged && state.length > 0))
    )
    if (!found.ok || openedOrCommitted.length === 0) return ok(results)
    const { states } = found.value
    // An owner starts only after this, because its next generation would put an earlier owner's staged pages into effect.
    const deleted = await this.#deletePages(() => states.obsoletePagesOf(openedOrCommitted))
    if (!deleted.ok) return deleted
    const open = (update: ShareStateUpdate) => states.opened(update, isMirrored(topics.get(update.topicId)))
    return ok(results.map((one, at) => (one.ok && updates[at]!.sequence === 0 ? open(updates[at]!) : one)))
  }

  /** The leader's limit on an update is too high if `max.message.bytes` has been lowered. */
  #stageIfLarge(groupId: string, update: ShareStateUpdate): ShareStateUpdate {
    const { pages, state } = update
    if (pages.length === 0 || state.length === 0) return update
    const bytes = pages.reduce((sum, { content }) => sum + recordBytesOf(groupId, content.length), 0)
    return bytes + recordBytesOf(groupId, state.length) <= this.#roomInBatch ? update : { ...update, isStaged: true }
  }

  async requestPermits(groupId: string, request: PermitRequest): Promise<Result<Permits>> {
    const found = this.find(groupId)
    return found.ok ? found.value.requestPermits(request) : found
  }

  /** See `StoredStates.missing`. The keys of `records` consist of the topic id and the partition. */
  #addMissing({ states }: ShareGroup, topicId: string, records: Map<string, ShareRecord>): void {
    const { length } = this.#context.image().topics.get(topicId)!.partitions
    if (records.has(`${topicId} ${length - 1}`)) return
    for (const [partition, value] of states.missing(topicId, length)) {
      records.set(`${topicId} ${partition}`, states.record(topicId, partition, value))
    }
  }

  // ---- administration ---------------------------------------------------------------------------------------

  /** Returns all partitions of the topics that have a stored state or a subscriber, once the states are replicated. */
  async read(groupId: string): Promise<Result<readonly StoredPartition[]>> {
    const found = this.find(groupId)
    if (!found.ok) return found
    const { states, subscribedTopics } = found.value
    const { topicIdByName, topics } = this.#context.image()
    const topicIds = new Set([...states.topicIds, ...subscribedTopics.map((name) => topicIdByName.get(name) ?? '')])
    const stored = [...topicIds].flatMap((topicId) => {
      const topic = topics.get(topicId)
      const partitions = topic?.partitions ?? []
      const firstAdded =
        partitions.length - (states.has(topicId) ? states.missing(topicId, partitions.length).length : 0)
      const isUnclaimed = states.isUnclaimed(topicId)
      const isCopy = this.#isCopy(found.value, topicId)
      return partitions.map((_partition, partition) => ({
        topic: topic!.name,
        topicId,
        partition,
        record: states.get(topicId, partition),
        ...(isUnclaimed && { isUnclaimed }),
        ...(isCopy && { isCopy }),
        ...(partition >= firstAdded && { isAdded: true })
      }))
    })
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? ok(stored) : replicated
  }

  /** Creates a group without members or positions, unless it exists. */
  async create(groupId: string): Promise<Result<undefined>> {
    const found = this.#findOrPrepare(groupId)
    return found.ok ? this.#write(this.has(groupId) ? [] : [[found.value.nextEpoch()]]) : found
  }

  /** Sets the positions of an empty group, and creates the group if it does not exist. */
  async reset(groupId: string, positions: readonly SharePosition[]): Promise<Result<readonly PartitionCommitResult[]>> {
    const idBytes = Buffer.byteLength(groupId)
    if (idBytes * positions.length > RESET_ID_BYTES_MAX) {
      const limit = `limit ${Math.floor(RESET_ID_BYTES_MAX / idBytes)} for a group id of ${idBytes} bytes`
      return err(
        'INVALID_REQUEST',
        `too many partitions in one request: ${positions.length} (${limit})`,
        'split the request'
      )
    }
    const found = ifEmpty(this.#findOrPrepare(groupId))
    if (!found.ok) return found
    const image = this.#context.image()
    const isNew = ({ partition, topic }: SharePosition) =>
      found.value.states.get(image.topicIdByName.get(topic) ?? '', partition) === undefined
    const exceeded = positions.some(isNew) ? this.#others.limits.checkGrowth(groupId) : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    const results = positions.map(({ offset, partition, topic }) => ({
      topic,
      partition,
      fault:
        checkPartitionExists(image, { topic, partition }) ??
        checkNotRollingBack(topicByName(image, topic)) ??
        checkOffset(offset)
    }))
    if (!this.has(groupId)) {
      // As in Kafka, a request that names no existing topic does not create the group.
      if (!positions.some(({ topic }) => image.topicIdByName.has(topic))) return ok(results)
      const { isAppended, replication } = this.#context.write([found.value.nextEpoch()])
      if (!isAppended) return (await replication) as Result<never>
      this.#context.spawn(replication)
    }
    const group = this.#groups.get(groupId)!
    const valid = positions.filter((_position, at) => results[at]!.fault === undefined)
    function* records(): Generator<ShareRecord> {
      yield group.idleRestart()
      yield* group.states.resets(valid, image)
    }
    const written = await this.#replaceStates(records(), group)
    return written.ok ? ok(results) : written
  }

  /** Sets the positions that a mirror has copied, except in the topics that the group has used here. */
  async copy({ group: groupId, isKafkaGroup, keepsStates, topics }: CopiedGroup): Promise<Result<CopyOutcome>> {
    const found = this.#findOrPrepare(groupId)
    if (!found.ok) return found
    const { isEmpty, states, subscribedTopics } = found.value
    const image = this.#context.image()
    const isUnclaimed = isKafkaGroup !== true
    const movedTopicIds: string[] = []
    const positions: SharePosition[] = []
    const relabeled: ShareRecord[] = []
    for (const { offsets, topicId } of topics) {
      const topic = image.topics.get(topicId)!.name
      const hasMoved = states.hasMoved(topicId) || subscribedTopics.includes(topic)
      if (hasMoved) movedTopicIds.push(topicId)
      for (const { offset, partition } of hasMoved ? [] : offsets) {
        const stored = states.get(topicId, partition)
        const position = states.positionOf(topicId, partition) ?? -1
        const isKept = position === offset || (keepsStates === true && position >= 0 && offset >= 0)
        if (stored === undefined || !isKept) positions.push({ topic, partition, offset })
        else if (stored.isUnclaimed !== isUnclaimed)
          relabeled.push(states.record(topicId, partition, { ...stored, isUnclaimed }))
      }
    }
    // The states of a deleted topic stay until its purge, and must not stop the copying of settings after a failback.
    const isInUse = !isEmpty || states.topicIds.some((id) => image.topics.has(id) && !this.#isCopy(found.value, id))
    const creation = this.has(groupId) || positions.length === 0 ? [] : [found.value.nextEpoch()]
    // The pages of the replaced states have no effect, and are deleted when their state is opened.
    const resets = states.resets(positions, image, { isUnclaimed })
    const written = await this.#write(separately([...creation, ...relabeled, ...resets]))
    return written.ok ? ok({ movedTopicIds, isInUse }) : written
  }

  /** Like `sync`, for a mirror's manager, which owns a copied state in the place of the partition's leader. */
  async syncCopies(
    groupId: string,
    updates: readonly ShareStateUpdate[]
  ): Promise<Result<readonly Result<OpenedState>[]>> {
    const found = this.find(groupId)
    if (!found.ok) return found
    if (![...new Set(updates.map(({ topicId }) => topicId))].every((id) => this.#isCopy(found.value, id)))
      return err('FENCED_STATE_EPOCH', `queue ${groupId} has been used in this cluster`)
    const epochOf = (one: ShareStateUpdate) => found.value.states.get(one.topicId, one.partition)?.leaderEpoch ?? 0
    return this.sync(
      groupId,
      updates.map((update) => ({ ...update, leaderEpoch: epochOf(update) }))
    )
  }

  /** Accepts `DELETED_QUEUES` too. */
  statesOf(groupId: string): StoredStates | undefined {
    return groupId === DELETED_QUEUES ? this.#deleted : this.#groups.get(groupId)?.states
  }

  /** Appends the records of a rollback in this tick, and re-creates the groups that have been deleted. */
  import(records: readonly ShareRecord[]): Promise<Result<undefined>> {
    const deleted = [...new StringSet(records.map(({ group }) => group))].filter((id) => !this.statesOf(id))
    const creations = deleted.map((id) => new ShareGroup(this.#context, this.#settings, id).nextEpoch())
    return this.#write(separately([...creations, ...records]))
  }

  /** Calls `read` at once, and resolves with its result once the states that it has seen are replicated. */
  async inspect<T>(groupId: string, read: StateReader<T>): Promise<Result<T>> {
    const found = this.find(groupId)
    const result = found.ok ? ok(read(found.value.states, (id) => this.#isCopy(found.value, id))) : found
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? result : replicated
  }

  #isCopy(group: ShareGroup, topicId: string): boolean {
    const isUsed = () => group.states.hasMoved(topicId) || group.isSubscribedTo(topicId)
    return isMirrored(this.#context.image().topics.get(topicId)) && !isUsed()
  }

  async deleteStates(groupId: string, topics: readonly string[]): Promise<Result<readonly ShareTopicResult[]>> {
    const found = ifEmpty(this.find(groupId))
    if (!found.ok) return found
    const { states } = found.value
    const { topicIdByName } = this.#context.image()
    const topicIds = new Set<string>()
    const results = topics.map((topic): ShareTopicResult => {
      const topicId = topicIdByName.get(topic) ?? ''
      if (states.has(topicId)) topicIds.add(topicId)
      const problem = `the group has no position in topic ${topic.slice(0, 249)}`
      return { topic, fault: states.has(topicId) ? undefined : fault('UNKNOWN_TOPIC_OR_PARTITION', problem) }
    })
    const written = await this.#replaceStates(
      this.#keepPositions(
        found.value,
        states.tombstones((topicId) => topicIds.has(topicId))
      ),
      found.value
    )
    return written.ok ? ok(results) : written
  }

  #keepPositions({ id, states }: ShareGroup, tombstones: Iterable<ShareRecord>): Iterable<ShareRecord> {
    if (!supports(this.#context.image(), 'queueHolds')) return tombstones
    return keepPositions(tombstones, states, this.#deleted, this.#settings.shareSettingsOf(id).isDelayEnabled)
  }

  async storeRedrivePosition(record: PositionRecord): Promise<Fault | undefined> {
    const found = this.find(record.group)
    const written = found.ok ? await this.#write([[record]]) : found
    return written.ok ? undefined : written.fault
  }

  async delete(groupId: string): Promise<Fault | undefined> {
    const found = ifEmpty(this.find(groupId))
    if (!found.ok) return found.fault
    const group = found.value
    if (hasAny(group.states.pages.partitions())) {
      const emptied = await this.#replaceStates(
        this.#keepPositions(
          group,
          group.tombstones(() => true)
        ),
        group
      )
      // The group may have changed in the meantime, so the checks are repeated.
      return emptied.ok ? this.delete(groupId) : emptied.fault
    }
    function* records(): Generator<ShareRecord> {
      yield* group.tombstones(() => true)
      yield* group.finalTombstones()
    }
    const written = await this.#writeInSteps(this.#keepPositions(group, records()), group)
    return written.ok ? undefined : written.fault
  }
}

/** This is how a coordinator sees that jobs were redriven. */
function hasFewerDeadJobs(after: ShareStateRecord, before: ShareStateRecord | undefined): boolean {
  return after.state !== before?.state && (stateOf(after)?.deadLetters ?? 0) < (stateOf(before)?.deadLetters ?? 0)
}

function notShareGroup(groupId: string): Fault {
  return fault(
    'GROUP_ID_NOT_FOUND',
    `group ${groupId} is a consumer group, not a queue (share group)`,
    'use another group id'
  )
}

function unknownGroup(groupId: string): Fault {
  return fault('GROUP_ID_NOT_FOUND', `queue ${groupId} does not exist`, 'run `weir queue list` to see all queues')
}

function hasMembers({ id }: ShareGroup): Fault {
  return fault('NON_EMPTY_GROUP', `queue ${id} has active members`, 'stop its workers and consumers first')
}

function ifEmpty(found: Result<ShareGroup>): Result<ShareGroup> {
  return !found.ok || found.value.isEmpty ? found : errFrom(hasMembers(found.value))
}

function checkOffset(offset: number): Fault | undefined {
  if (Number.isSafeInteger(offset) && offset >= -1) return undefined
  return fault('INVALID_REQUEST', `invalid offset ${offset}: expected -1 to ${Number.MAX_SAFE_INTEGER}`)
}

/** Returns each record as a change of its own, so that a batch may end after any of them. */
function separately(records: readonly ShareRecord[]): readonly (readonly ShareRecord[])[] {
  return records.map((record) => [record])
}

function hasAny(items: Iterator<unknown>): boolean {
  return items.next().done !== true
}

function* batchesOf(changes: readonly (readonly ShareRecord[])[], bytesMax: number): Generator<readonly ShareRecord[]> {
  let batch: ShareRecord[] = []
  let bytes = 0
  for (const records of changes) {
    const size = records.reduce((sum, record) => sum + sizeOf(record), 0)
    if (bytes > 0 && bytes + size > bytesMax) {
      yield batch
      batch = []
      bytes = 0
    }
    for (const record of records) batch.push(record)
    bytes += size
  }
  yield batch
}

function sizeOf({ group, kind, value }: ShareRecord): number {
  const content = kind === 'shareState' ? value?.state : kind === 'sharePage' ? value?.content : undefined
  return recordBytesOf(group, content?.length ?? 0)
}
