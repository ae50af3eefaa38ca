// Reads and installs what the groups of one shard store about a topic. An installation writes only what the topic lacks,
// and only while its rollback is pending. No position can move then, so a repeated or late request changes nothing.

import { err, errFrom, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import type { TopicImage } from '../../../src/lib/metadata/image.ts'
import { isRollbackPending } from '../../../src/lib/metadata/rollback.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import { ClassicGroup } from '../classic/classic-group.ts'
import type { GroupRecord } from '../group-records.ts'
import type { GroupRegistry } from '../group-registry.ts'
import type { CommittedOffsets } from '../offsets/committed-offsets.ts'
import type { DisplacedOffsets } from '../offsets/displaced-offsets.ts'
import type { OffsetRecord } from '../offsets/pending-offsets.ts'
import type { CommitRequest, OffsetToCommit } from '../requests.ts'
import { PageKind } from '../share/delivery-state.ts'
import type { ShareGroups } from '../share/share-groups.ts'
import type { ShareRecord } from '../share/share-records.ts'
import { UNOPENED } from '../share/stored-states.ts'
import { STREAMS_PROTOCOL } from './classic-partitions.ts'
import { checkNotRollingBack } from './pending-rollback.ts'
import type { StaleMembers } from './stale-members.ts'
import { offsetEntry, queueEntries, splitEntries, type TopicGroupEntry } from './topic-entries.ts'

export interface TopicGroupsDependencies {
  readonly context: ShardContext<GroupRecord>
  readonly groups: GroupRegistry
  readonly shares: ShareGroups
  readonly offsets: CommittedOffsets
  readonly displaced: DisplacedOffsets
  readonly staleMembers: StaleMembers
}

export class TopicGroups {
  readonly #deps: TopicGroupsDependencies
  /** The ids of the topics whose entries are complete in this shard. */
  readonly #installed = new Set<string>()

  constructor(deps: TopicGroupsDependencies) {
    this.#deps = deps
  }

  /** The topic may have been deleted. The responses together are a snapshot only if the groups are idle. */
  read(topicId: string, skip: number): { readonly entries: readonly TopicGroupEntry[]; readonly hasMore: boolean } {
    const { context, offsets, shares } = this.#deps
    const { deletedTopics, topics } = context.image()
    const count = (topics.get(topicId) ?? deletedTopics.get(topicId)?.topic)?.partitions.length ?? 0
    const ofQueues = [...shares.ids].flatMap((id) => [...queueEntries(id, shares.get(id)!.states, topicId, count)])
    const all = [
      ...offsets.find((committed) => committed.topicId === topicId).map((record) => this.#liveEntry(record)),
      ...ofQueues.filter(({ page }) => !page || page.kind === PageKind.parked),
      ...this.#franzGoGroups(topicId).map((group) => ({ group, partition: 0, hasFranzGoMember: true }))
    ]
    const [entries = [], ...rest] = splitEntries(all.slice(skip))
    return { entries, hasMore: rest.length > 0 }
  }

  #franzGoGroups(topicId: string): readonly string[] {
    const { context, groups, shares } = this.#deps
    const { deletedTopics, topics } = context.image()
    const name = (topics.get(topicId) ?? deletedTopics.get(topicId)?.topic)?.name ?? ''
    const queues = [...shares.ids].map((id) => shares.get(id)!)
    return [
      ...[...groups.all].filter((group) => group.hasFranzGoMember && group.subscribedTopics()?.has(name)),
      ...queues.filter((queue) => queue.hasFranzGoMember && queue.isSubscribedTo(topicId))
    ].map(({ id }) => id)
  }

  #liveEntry(record: OffsetRecord): TopicGroupEntry {
    const entry = offsetEntry(record)
    const group = this.#deps.groups.get(record.group)
    const isMemberless = group?.state === 'Empty' && record.value!.commitTimestamp > (group.emptySinceMs ?? -1)
    const isStreams = group instanceof ClassicGroup && group.members.size > 0 && group.protocol === STREAMS_PROTOCOL
    return {
      ...entry,
      offset: { ...entry.offset!, ...(isMemberless && { isMemberless }), ...(isStreams && { isStreams }) }
    }
  }

  /**
   * Resolves with the number of stale members, once the entries are replicated. It ignores the limits on groups, because
   * the rollback could otherwise never finish.
   */
  async install(topicId: string, entries: readonly TopicGroupEntry[], isLast = false): Promise<Result<number>> {
    const { context, displaced, staleMembers } = this.#deps
    const topic = context.image().topics.get(topicId)
    if (topic?.rollback?.isPending === false) return ok(0)
    const stale = staleMembers.count(topicId)
    if (!isRollbackPending(topic) || stale === undefined)
      return err('COORDINATOR_LOAD_IN_PROGRESS', 'a coordinator has not seen the rollback yet', 'retry')
    const invalid = entries.find(({ partition }) => topic!.partitions[partition] === undefined)
    if (invalid !== undefined) return err('INVALID_REQUEST', `the topic has no partition ${invalid.partition}`)
    // The offsets of the replaced topic have the same keys until they are moved.
    const unsettled = displaced.settle()
    if (unsettled !== undefined) return errFrom(unsettled)
    const accepted = entries.filter((entry) => this.#hasSameKind(entry, topic!))
    if (!this.#installOffsets(topic!, accepted))
      return err('COORDINATOR_NOT_AVAILABLE', 'failed to write the offsets of a rollback', 'retry')
    const written = await this.#installQueues(topicId, accepted)
    const confirmed = written.ok ? await context.readBarrier() : written
    if (!confirmed.ok) return confirmed
    for (const id of this.#installed) if (!isRollbackPending(context.image().topics.get(id))) this.#installed.delete(id)
    if (isLast) this.#installed.add(topicId)
    return ok(stale)
  }

  /**
   * Offsets can be read as soon as this shard has them all. A client such as KafkaJS sends no heartbeat while it retries
   * that read, so it would otherwise keep the rollback waiting for itself.
   */
  checkReadable(topic: TopicImage | undefined): Fault | undefined {
    return topic !== undefined && this.#installed.has(topic.id) ? undefined : checkNotRollingBack(topic)
  }

  /**
   * While the rollback is pending, a member may commit only the position at which it starts. Java's consumer does that in
   * every rebalance, and would stall its group with retries. Any other position is probably one in the replaced topic.
   */
  checkCommit(
    request: CommitRequest,
    topic: TopicImage | undefined,
    { offset, partition }: OffsetToCommit
  ): Fault | undefined {
    const pending = checkNotRollingBack(topic)
    if (pending === undefined || request.memberId === '' || !this.#installed.has(topic!.id)) return pending
    const { id, name, restored } = topic!
    const installed = this.#deps.offsets.get(request.groupId, name, partition)
    const starts =
      installed?.topicId === id
        ? [installed.offset]
        : [restored?.startOffsets[partition], restored?.endOffsets[partition]]
    if (starts.includes(offset)) return undefined
    if (request.hasPositionsByTopicId !== true) this.#deps.staleMembers.markAgain(request, id)
    return pending
  }

  #hasSameKind({ group, offset, page, partition }: TopicGroupEntry, { name }: TopicImage): boolean {
    const { context, groups, shares } = this.#deps
    if (offset ? !shares.has(group) : groups.get(group) === undefined) return true
    const fields = { group, topic: name, partition }
    if (!page) context.logger.warn('not rolling back a group that has changed its kind since the restore point', fields)
    return false
  }

  #installOffsets({ id: topicId, name: topic }: TopicImage, entries: readonly TopicGroupEntry[]): boolean {
    const { context, displaced, groups, offsets } = this.#deps
    const commitTimestamp = context.clock.wallMs()
    const records = entries.flatMap(({ group, offset, partition }): OffsetRecord[] => {
      if (!offset || offsets.get(group, topic, partition)?.topicId === topicId) return []
      const { leaderEpoch, metadata, retentionMs } = offset
      const expireTimestamp = retentionMs < 0 ? -1 : Math.min(commitTimestamp + retentionMs, Number.MAX_SAFE_INTEGER)
      const value = { offset: offset.offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp, topicId }
      return [{ kind: 'offset', group, topic, partition, value }]
    })
    for (const { group } of records) groups.getOrCreate(group)
    return displaced.append(records)
  }

  async #installQueues(topicId: string, entries: readonly TopicGroupEntry[]): Promise<Result<undefined>> {
    const { shares } = this.#deps
    const absent = entries.filter(({ group, partition }) => !shares.statesOf(group)?.get(topicId, partition))
    const pages = absent.flatMap(({ group, page, partition }): ShareRecord[] => {
      if (!page) return []
      // The bytes are copied, because a view would keep the whole request in memory.
      const value = { content: new Uint8Array(page.content) }
      const key = { group, topicId, partition, pageKind: page.kind, page: page.number, generation: 0 }
      return [{ kind: 'sharePage', ...key, value }]
    })
    const pagesWritten = shares.import(pages)
    const states: ShareRecord[] = []
    for (const { group, partition, queue } of absent) {
      if (!queue) continue
      const { isForWorkers, isUnclaimed, pageCount, state } = queue
      const value = {
        ...UNOPENED,
        state: new Uint8Array(state),
        ...(isForWorkers && { isForWorkers }),
        ...(isUnclaimed !== undefined && { isUnclaimed })
      }
      // Until its state is written, a page counts as obsolete, and an operation on the queue may have deleted it.
      if ((shares.statesOf(group)?.pages.usedBy(topicId, partition, value).length ?? 0) !== pageCount) {
        const written = await pagesWritten
        return written.ok ? err('COORDINATOR_NOT_AVAILABLE', 'a queue changed during its rollback', 'retry') : written
      }
      states.push({ kind: 'shareState', group, topicId, partition, value })
    }
    return (await Promise.all([pagesWritten, shares.import(states)])).find((one) => !one.ok) ?? ok(undefined)
  }
}
