// Holds the share groups of one `__consumer_offsets` partition, and handles the requests for them. A share group never
// expires, and is never converted to or from another kind of group.

import { err, errFrom, fault, ok, type Fault, type Result } from '../../../src/base/error-code.ts'
import { StringMap } from '../../../src/base/string-map.ts'
import type { ShareStateUpdate } from '../../../src/rpc/messages.ts'
import { checkPartitionExists } from '../../coordinator/partition-check.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { JOIN_EPOCH } from '../consumer/consumer-checks.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupCoordinatorSettings } from '../group-settings.ts'
import type { ConsumerHeartbeatResponse, GroupClient, GroupListing, PartitionCommitResult } from '../requests.ts'
import type { PositionRecord } from './redrive-position.ts'
import { checkShareGroupsEnabled } from './share-checks.ts'
import { ShareGroup } from './share-group.ts'
import type { ShareRecord } from './share-records.ts'
import type { ShareHeartbeat, SharePartitionState, SharePosition, ShareTopicResult } from './share-requests.ts'
import { afterReset, afterUpdate, NO_STATE, stateOf } from './stored-states.ts'

/** The approximate size at which a write is split into several batches. */
const BATCH_BYTES = 256 * 1024
/** An upper bound on the size of a record without its group id and its delivery state. */
const RECORD_BYTES = 128

/** The other kinds of groups in the shard, with which share groups have the ids and the limit in common. */
export interface OtherGroups {
  has(groupId: string): boolean
  /** After a failover, a group that has only pending offsets does not exist until their transaction commits. */
  hasPendingOffsets(groupId: string): boolean
  checkLimit(): Fault | undefined
}

export class ShareGroups {
  readonly #context: ShardContext<GroupRecord>
  readonly #settings: GroupCoordinatorSettings
  readonly #others: OtherGroups
  readonly #groups = new StringMap<ShareGroup>()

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
  list(): readonly GroupListing[] {
    return Array.from(this.#groups.values(), ({ listing }) => listing)
  }

  find(groupId: string): Result<ShareGroup> {
    const group = this.#groups.get(groupId)
    if (group !== undefined) return ok(group)
    return this.#others.has(groupId)
      ? errFrom(notShareGroup(groupId))
      : err('GROUP_ID_NOT_FOUND', `queue ${groupId} does not exist`, 'run `weir queue list` to see all queues')
  }

  /** A new group is added to the shard when its first record is written. */
  #findOrPrepare(groupId: string): Result<ShareGroup> {
    if (this.#groups.has(groupId) || this.#others.has(groupId)) return this.find(groupId)
    if (this.#others.hasPendingOffsets(groupId)) return errFrom(notShareGroup(groupId))
    const error = checkShareGroupsEnabled(this.#context.image()) ?? this.#others.checkLimit()
    return error === undefined ? ok(new ShareGroup(this.#context, this.#settings, groupId)) : errFrom(error)
  }

  // ---- lifecycle --------------------------------------------------------------------------------------------

  replay(record: ShareRecord): void {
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
  }

  stop(): void {
    for (const group of this.#groups.values()) group.stop()
  }

  /** The write may fail, so requests also ignore the states of topics that no longer exist. */
  deleteStatesOfDeletedTopics(): void {
    const { topics } = this.#context.image()
    const tombstones = [...this.#groups.values()].flatMap(({ redrives, states }) => [
      ...states.topicIds.flatMap((topicId) => (topics.has(topicId) ? [] : states.tombstones(topicId))),
      ...redrives.tombstones((topicId) => !topics.has(topicId))
    ])
    if (tombstones.length > 0) this.#context.spawn(this.#write(tombstones))
  }

  /**
   * Appends the records in order, in as many batches as necessary, and stops at the first batch that fails. With or
   * without records, success means that this broker is still the coordinator and that its state is replicated.
   */
  async #write(records: readonly ShareRecord[]): Promise<Result<undefined>> {
    if (records.length === 0) return this.#context.readBarrier()
    const replications: Promise<Result<undefined>>[] = []
    for (let start = 0, end = 0; start < records.length; start = end) {
      for (let bytes = 0; end < records.length && bytes < BATCH_BYTES; end++) bytes += sizeOf(records[end]!)
      const { isAppended, replication } = this.#context.write(records.slice(start, end))
      replications.push(replication)
      if (!isAppended) break
    }
    return (await Promise.all(replications)).find((result) => !result.ok) ?? ok(undefined)
  }

  // ---- members and partition leaders ------------------------------------------------------------------------

  async heartbeat(request: ShareHeartbeat, client: GroupClient): Promise<Result<ConsumerHeartbeatResponse>> {
    const { groupId, memberEpoch } = request
    const found = memberEpoch === JOIN_EPOCH ? this.#findOrPrepare(groupId) : this.find(groupId)
    if (!found.ok) return found
    const isNew = !this.#groups.has(groupId)
    if (isNew) this.#groups.set(groupId, found.value)
    const response = found.value.heartbeat(request, client)
    if (isNew && found.value.isEmpty) this.#groups.delete(groupId)
    return response
  }

  /** Resolves with the stored state for each update that opens one, and with no bytes for the others. */
  async sync(groupId: string, updates: readonly ShareStateUpdate[]): Promise<Result<readonly Result<Uint8Array>[]>> {
    const found = this.find(groupId)
    const { topics } = this.#context.image()
    const changed = new Map<string, Extract<ShareRecord, { readonly kind: 'shareState' }>>()
    const results = updates.map((update): Result<Uint8Array> => {
      const { partition, sequence, topicId } = update
      if (!found.ok) return found
      if (topics.get(topicId)?.partitions[partition] === undefined) {
        return err('UNKNOWN_TOPIC_ID', `partition ${partition} of topic id ${topicId.slice(0, 100)} does not exist`)
      }
      if (sequence === 0) this.#addMissing(found.value, topicId, changed)
      const key = `${topicId} ${partition}`
      const before = changed.get(key)?.value ?? found.value.states.get(topicId, partition)
      const after = afterUpdate(before, update)
      if (!after.ok) return after
      const { value } = after
      if (value !== before) changed.set(key, { kind: 'shareState', group: groupId, topicId, partition, value })
      return ok(sequence === 0 ? value.state : NO_STATE)
    })
    // Errors wait too, because a leader gives up its locks when it is fenced.
    const written = await this.#write([...changed.values()])
    return written.ok ? ok(results) : written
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
  async read(groupId: string): Promise<Result<readonly SharePartitionState[]>> {
    const found = this.find(groupId)
    if (!found.ok) return found
    const { states, subscribedTopics } = found.value
    const { topicIdByName, topics } = this.#context.image()
    const topicIds = new Set([...states.topicIds, ...subscribedTopics.map((name) => topicIdByName.get(name) ?? '')])
    const read = [...topicIds].flatMap((topicId) => {
      const topic = topics.get(topicId)
      return (topic?.partitions ?? []).map((_partition, partition): SharePartitionState => {
        const stored = states.get(topicId, partition)
        return { topic: topic!.name, topicId, partition, leaderEpoch: stored?.leaderEpoch ?? 0, state: stateOf(stored) }
      })
    })
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? ok(read) : replicated
  }

  /** Sets the positions of an empty group, and creates the group if it does not exist. */
  async reset(groupId: string, positions: readonly SharePosition[]): Promise<Result<readonly PartitionCommitResult[]>> {
    const found = ifEmpty(this.#findOrPrepare(groupId))
    if (!found.ok) return found
    const { states } = found.value
    const image = this.#context.image()
    const records = new Map<string, ShareRecord>([['', found.value.nextEpoch()]])
    const results = positions.map(({ offset, partition, topic }) => {
      const error = checkPartitionExists(image, { topic, partition }) ?? checkOffset(offset)
      if (error === undefined) {
        const topicId = image.topicIdByName.get(topic)!
        this.#addMissing(found.value, topicId, records)
        const value = afterReset(states.get(topicId, partition), offset)
        records.set(`${topicId} ${partition}`, states.record(topicId, partition, value))
      }
      return { topic, partition, fault: error }
    })
    const written = await this.#write([...records.values()])
    return written.ok ? ok(results) : written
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
    const written = await this.#write([...topicIds].flatMap((topicId) => states.tombstones(topicId)))
    return written.ok ? ok(results) : written
  }

  async storeRedrivePosition(record: PositionRecord): Promise<Fault | undefined> {
    const found = this.find(record.group)
    const written = found.ok ? await this.#write([record]) : found
    return written.ok ? undefined : written.fault
  }

  async delete(groupId: string): Promise<Fault | undefined> {
    const found = ifEmpty(this.find(groupId))
    if (!found.ok) return found.fault
    const { redrives, states } = found.value
    const written = await this.#write([
      ...redrives.tombstones(() => true),
      ...states.topicIds.flatMap((topicId) => states.tombstones(topicId)),
      { kind: 'shareGroup', group: groupId, value: null }
    ])
    return written.ok ? undefined : written.fault
  }
}

function notShareGroup(groupId: string): Fault {
  return fault(
    'GROUP_ID_NOT_FOUND',
    `group ${groupId} is a consumer group, not a queue (share group)`,
    'use another group id'
  )
}

function ifEmpty(found: Result<ShareGroup>): Result<ShareGroup> {
  if (!found.ok || found.value.isEmpty) return found
  return err('NON_EMPTY_GROUP', `queue ${found.value.id} has active members`, 'stop its workers and consumers first')
}

function checkOffset(offset: number): Fault | undefined {
  if (Number.isSafeInteger(offset) && offset >= -1) return undefined
  return fault('INVALID_REQUEST', `invalid offset ${offset}: expected -1 to ${Number.MAX_SAFE_INTEGER}`)
}

function sizeOf(record: ShareRecord): number {
  const stateBytes = record.kind === 'shareState' ? (record.value?.state.length ?? 0) : 0
  return RECORD_BYTES + 3 * record.group.length + stateBytes
}
