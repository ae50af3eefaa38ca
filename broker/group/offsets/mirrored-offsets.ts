// Stores the offsets that mirrors copy into one shard, and decides when offsets in mirrored topics may expire.
//
// A group has moved here, as to one topic, if a member subscribes to the topic or if one of its offsets there is not a
// copy. Its offsets in that topic are then left alone. Deleting the group or those offsets resumes the copying.

import { errFrom, fault, ok, type Fault, type Result } from '../../../src/lib/base/error-code.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { topicByName, type TopicImage } from '../../../src/lib/metadata/image.ts'
import { isMirrored } from '../../../src/lib/metadata/mirror.ts'
import type { ShardContext } from '../../coordinator/shard.ts'
import type { GroupLimits } from '../group-sizes.ts'
import type { CommittedOffset, GroupRecord } from '../group-records.ts'
import type { GroupRegistry } from '../group-registry.ts'
import { notConsumerGroup } from '../share/share-checks.ts'
import type { ShareGroups } from '../share/share-groups.ts'
import type { OpenedState } from '../share/share-requests.ts'
import type { CommittedOffsets, StoredOffset } from './committed-offsets.ts'
import type { CopiedGroup, CopiedStates, CopiedTopic, CopyOutcome, CopyRound, MirroredUse } from './copy-requests.ts'
import type { DisplacedOffsets } from './displaced-offsets.ts'
import type { OffsetRecord, PendingOffsets } from './pending-offsets.ts'

/** An unchanged copy is written again after this part of the retention, so that the next coordinator knows its age. */
const RENEWAL_PART = 1 / 8

export interface MirroredOffsetsDependencies {
  readonly context: ShardContext<GroupRecord>
  readonly groups: GroupRegistry
  readonly shares: ShareGroups
  readonly limits: GroupLimits
  readonly offsets: CommittedOffsets
  readonly pending: PendingOffsets
  readonly displaced: DisplacedOffsets
  retentionMs(): number
  checkMetadata(metadata: string): Fault | undefined
}

interface CompletedRound {
  readonly round: CopyRound
  /** The monotonic time at which it ended. */
  readonly atMs: number
  /** False for the first round after loading, which may have delivered some groups to the previous coordinator. */
  readonly isWhole: boolean
}

export class MirroredOffsets {
  readonly #deps: MirroredOffsetsDependencies
  /** The latest round of each mirror. It need not be durable, because a request is valid in one leader epoch. */
  readonly #rounds = new Map<string, CopyRound>()
  /** The latest complete round of each mirror. */
  readonly #completed = new Map<string, CompletedRound>()
  /** When the source last had offsets of the same group and topic. The default is `#loadedMs`. */
  readonly #seen = new WeakMap<CommittedOffset, { readonly atMs: number; readonly round: CopyRound }>()
  readonly #loadedMs: number

  constructor(deps: MirroredOffsetsDependencies) {
    this.#deps = deps
    this.#loadedMs = deps.context.clock.monotonicMs()
  }

  /** Checks and appends synchronously, so that neither a commit nor a later round can come in between. */
  async copy(round: CopyRound, request: CopiedGroup): Promise<Result<CopyOutcome>> {
    const error =
      this.#checkEpoch(request) ??
      this.#enter(round) ??
      this.#deps.displaced.settle() ??
      request.topics.map((one) => this.#checkTopic(round, one, request.isQueue)).find(Boolean)
    if (error !== undefined) return errFrom(error)
    return request.isQueue ? this.#deps.shares.copy(request) : this.#copyOffsets(round, request)
  }

  /** Like `copy`, for the complete states of a queue. */
  async copyStates(round: CopyRound, request: CopiedStates): Promise<Result<readonly Result<OpenedState>[]>> {
    const error =
      this.#checkEpoch(request) ??
      this.#enter(round) ??
      request.partitions.map(({ topicId }) => this.#checkTopic(round, { topicId, offsets: [] }, true)).find(Boolean)
    return error === undefined ? this.#deps.shares.syncCopies(request.group, request.partitions) : errFrom(error)
  }

  /** Records that `round` has delivered every group that the source has. */
  complete(round: CopyRound): void {
    if (this.#enter(round) !== undefined) return
    const previous = this.#completed.get(round.mirror)
    const isWhole = previous !== undefined && (previous.isWhole || isBefore(previous.round, round))
    this.#completed.set(round.mirror, { atMs: this.#deps.context.clock.monotonicMs(), isWhole, round })
  }

  /**
   * An offset in a mirrored topic expires only if the source is known to have been without it for `retentionMs`. A copy
   * in a promoted topic is renewed first, because its timestamp says nothing about when its group was last active.
   *
   * After a failover, the stored timestamp stands in for the time at which the source last had the offset. That of a
   * local commit is never renewed, so this coordinator must also have seen that the source lacks the offset now.
   */
  mayExpire({ committed }: StoredOffset, retentionMs: number): boolean {
    const topic = this.#topicOf(committed)
    if (!isMirrored(topic)) return committed.isCopied !== true
    const completed = this.#completed.get(topic!.mirror!.name)
    const seen = this.#seen.get(committed)
    if (topic!.mirror!.state !== 'copying' || completed === undefined) return false
    if (seen !== undefined && !isBefore(seen.round, completed.round)) return false
    if (completed.atMs - (seen?.atMs ?? this.#loadedMs) >= retentionMs) return true
    const { context } = this.#deps
    const hasUsableTimestamp =
      committed.isCopied === true ? supports(context.image(), 'renewedCopies') : completed.isWhole && seen === undefined
    if (!hasUsableTimestamp) return false
    const completedWallMs = (context.clock.agreedMs() ?? 0) - (context.clock.monotonicMs() - completed.atMs)
    return completedWallMs - committed.commitTimestamp >= retentionMs * (1 + RENEWAL_PART)
  }

  /** Returns the records that turn the copies in promoted topics into offsets that were committed now. */
  renewals(group: string, offsets: readonly StoredOffset[]): readonly OffsetRecord[] {
    const commitTimestamp = this.#deps.context.clock.wallMs()
    return offsets.flatMap(({ committed: { isCopied, ...value }, partition, topic }) =>
      isCopied === true && this.#topicOf(value)?.mirror?.state === 'promoted'
        ? [{ kind: 'offset' as const, group, topic, partition, value: { ...value, commitTimestamp } }]
        : []
    )
  }

  /** Returns the field that a commit in a mirrored topic inherits from the offset that it replaces. */
  lastCopied(group: string, topic: string, partition: number): Pick<CommittedOffset, 'lastCopiedOffset'> | undefined {
    const copy = topicByName(this.#deps.context.image(), topic)
    if (!isMirrored(copy)) return undefined
    const stored = this.#deps.offsets.get(group, topic, partition)
    return stored?.topicId === copy!.id ? lastCopiedOf(stored) : { lastCopiedOffset: -1 }
  }

  /** Lists the unpromoted topics of `mirror` in which a group has offsets or members. */
  describe(group: string, mirror: string): readonly MirroredUse[] {
    const { context, groups, offsets } = this.#deps
    const names = new Set([...offsets.topicsOf(group), ...(groups.get(group)?.subscribedTopics() ?? [])])
    return [...names].flatMap((name) => {
      const topic = topicByName(context.image(), name)
      if (topic?.mirror?.name !== mirror || !isMirrored(topic)) return []
      const hasMoved = this.#hasMoved(group, topic)
      const stored = [...topic.partitions.keys()].flatMap((partition) => {
        const committed = offsets.get(group, name, partition)
        return committed?.topicId === topic.id
          ? { partition, offset: committed.offset, ...lastCopiedOf(committed) }
          : []
      })
      return hasMoved || stored.length > 0
        ? { group, topicId: topic.id, hasMoved, offsets: hasMoved ? stored : [] }
        : []
    })
  }

  isForcedCopy(committed: CommittedOffset): boolean {
    return committed.isCopied === true && this.#topicOf(committed)?.mirror?.wasForced === true
  }

  #topicOf({ topicId }: { readonly topicId: string }): TopicImage | undefined {
    return this.#deps.context.image().topics.get(topicId)
  }

  #checkEpoch({ coordinatorEpoch }: Pick<CopiedGroup, 'coordinatorEpoch'>): Fault | undefined {
    const { leaderEpoch } = this.#deps.context
    if (coordinatorEpoch === leaderEpoch) return undefined
    return fault('NOT_COORDINATOR', `the coordinator epoch is ${leaderEpoch}, not ${coordinatorEpoch}`)
  }

  #enter(round: CopyRound): Fault | undefined {
    const { mirrors } = this.#deps.context.image()
    const latest = this.#rounds.get(round.mirror)
    if (mirrors.get(round.mirror)?.manager.epoch !== round.managerEpoch || (latest && isBefore(round, latest))) {
      return fault('NOT_COORDINATOR', 'the offsets are not from the latest round of the current manager', 'retry')
    }
    for (const name of this.#rounds.keys()) {
      if (!mirrors.has(name)) for (const byMirror of [this.#rounds, this.#completed]) byMirror.delete(name)
    }
    this.#rounds.set(round.mirror, round)
    return undefined
  }

  #checkTopic({ mirror }: CopyRound, copied: CopiedTopic, isQueue: boolean): Fault | undefined {
    const topic = this.#topicOf(copied)
    if (topic?.mirror?.name !== mirror || topic.mirror.state !== 'copying') {
      return fault('UNKNOWN_TOPIC_ID', `mirror ${mirror} is not copying topic id ${copied.topicId.slice(0, 100)}`)
    }
    for (const { metadata, offset, partition } of copied.offsets) {
      if (topic.partitions[partition] === undefined || !Number.isSafeInteger(offset) || offset < (isQueue ? -1 : 0)) {
        return fault('UNKNOWN_TOPIC_OR_PARTITION', `offset ${offset} of ${topic.name}-${partition} does not exist`)
      }
      const error = this.#deps.checkMetadata(metadata)
      if (error !== undefined) return error
    }
    return undefined
  }

  async #copyOffsets(round: CopyRound, { group, topics }: CopiedGroup): Promise<Result<CopyOutcome>> {
    const { context, groups, limits, offsets, shares } = this.#deps
    if (shares.has(group)) return errFrom(notConsumerGroup(group))
    const limit = groups.get(group) === undefined ? limits.admit() : undefined
    if (limit !== undefined) return errFrom(limit)
    const moved = new Set(topics.filter((one) => this.#hasMoved(group, this.#topicOf(one)!)))
    const records = topics.flatMap((one) => (moved.has(one) ? [] : this.#changes(group, one)))
    const exceeded = records.some((one) => offsets.growthOf(one) > 0) ? limits.checkGrowth(group) : undefined
    if (exceeded !== undefined) return errFrom(exceeded)
    if (records.length > 0) groups.getOrCreate(group)
    const replication = records.length > 0 ? context.write(records).replication : context.readBarrier()
    const seen = { atMs: context.clock.monotonicMs(), round }
    for (const one of topics)
      for (const stored of this.#stored(group, this.#topicOf(one)!)) this.#seen.set(stored, seen)
    const written = await replication
    return written.ok ? ok({ movedTopicIds: Array.from(moved, ({ topicId }) => topicId), isInUse: false }) : written
  }

  #stored(group: string, { id, name, partitions }: TopicImage): readonly CommittedOffset[] {
    return partitions
      .flatMap((_state, partition) => this.#deps.offsets.get(group, name, partition) ?? [])
      .filter(({ topicId }) => topicId === id)
  }

  #hasMoved(groupId: string, topic: TopicImage): boolean {
    const { groups, pending } = this.#deps
    const group = groups.get(groupId)
    if (group === undefined) return false
    return (
      (group.state !== 'Empty' && (group.subscribedTopics()?.has(topic.name) ?? true)) ||
      this.#stored(groupId, topic).some(({ isCopied }) => isCopied !== true) ||
      topic.partitions.some((_state, partition) => pending.get(groupId, topic.name, partition).length > 0)
    )
  }

  #changes(group: string, { offsets, topicId }: CopiedTopic): readonly OffsetRecord[] {
    const topic = this.#topicOf({ topicId })!.name
    const copy = { topicId, commitTimestamp: this.#deps.context.clock.wallMs(), expireTimestamp: -1 }
    return offsets.flatMap(({ metadata, offset, partition }): OffsetRecord[] => {
      const stored = this.#deps.offsets.get(group, topic, partition)
      const isSame = stored?.topicId === topicId && stored.offset === offset && stored.metadata === metadata
      if (isSame && copy.commitTimestamp - stored.commitTimestamp < this.#deps.retentionMs() * RENEWAL_PART) return []
      // Java's consumer would wait for this cluster to reach the source's leader epoch.
      const value = { ...copy, offset, metadata, leaderEpoch: -1, isCopied: true }
      return [{ kind: 'offset', group, topic, partition, value }]
    })
  }
}

function lastCopiedOf(committed: CommittedOffset): Pick<CommittedOffset, 'lastCopiedOffset'> | undefined {
  const lastCopiedOffset = committed.isCopied === true ? committed.offset : committed.lastCopiedOffset
  return lastCopiedOffset === undefined ? undefined : { lastCopiedOffset }
}

function isBefore(a: CopyRound, b: CopyRound): boolean {
  return (a.metadataOffset - b.metadataOffset || a.startedMs - b.startedMs) < 0
}
