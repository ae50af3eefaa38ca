// Applies the broker's limit on groups (see id-limit.ts) to one shard: measures its groups, and evicts them. Share groups
// are never evicted, because they hold jobs.

import type { Fault } from '../../src/lib/base/error-code.ts'
import { stringBytes } from '../coordinator/heap-size.ts'
import { isProvisional, type EvictableId, type IdAdmission, type LimitedShard } from '../coordinator/id-limit.ts'
import type { SampledId } from '../coordinator/id-summary.ts'
import type { ShardContext } from '../coordinator/shard.ts'
import { ClassicGroup } from './classic/classic-group.ts'
import type { Group } from './group.ts'
import type { GroupRecord } from './group-records.ts'
import type { GroupRegistry } from './group-registry.ts'
import { GroupSizes, type GroupLimits } from './group-sizes.ts'
import { offsetTombstone, type CommittedOffsets } from './offsets/committed-offsets.ts'
import type { PendingOffsets } from './offsets/pending-offsets.ts'
import type { ShareGroups } from './share/share-groups.ts'

/** Covers a restart of the consumer, and the pauses between the commits of one that is not a member. */
const IDLE_MS_MIN = 60_000
const LOGGED_OFFSETS_MAX = 100

export interface GroupCapacityDependencies {
  readonly context: ShardContext<GroupRecord>
  readonly limit: IdAdmission
  readonly offsets: CommittedOffsets
  readonly pending: PendingOffsets
  groups(): GroupRegistry
  shares(): ShareGroups
}

export class GroupCapacity implements GroupLimits, LimitedShard {
  readonly #deps: GroupCapacityDependencies
  readonly #sizes = new GroupSizes((id) => this.#measure(id))

  constructor(deps: GroupCapacityDependencies) {
    this.#deps = deps
  }

  start(): void {
    this.#sizes.start(this.ids())
  }

  onChanged(groupId: string): void {
    this.#sizes.onChanged(groupId)
  }

  admit(): Fault | undefined {
    return this.#deps.limit.admit()
  }

  checkGrowth(groupId: string): Fault | undefined {
    return this.#deps.limit.checkGrowth(this.#sizes.of(groupId))
  }

  /** Returns `CommittedOffset.provisionalSinceMs` for a commit at `nowMs`. The group must exist. */
  provisionalSince(groupId: string, nowMs: number): number | undefined {
    const first = this.#deps.offsets.firstOf(groupId)
    if (first === undefined) return this.#deps.limit.isCrowded(true) ? nowMs : undefined
    return isProvisional(first.provisionalSinceMs, nowMs) ? first.provisionalSinceMs : undefined
  }

  get size(): number {
    return this.#deps.groups().size + this.#deps.shares().size
  }
  get bytes(): number {
    return this.#sizes.bytes
  }

  *ids(): Iterable<string> {
    for (const { id } of this.#deps.groups().all) yield id
    yield* this.#deps.shares().ids
  }

  sample(id: string): SampledId {
    const isEmpty = this.#deps.shares().get(id)?.isEmpty ?? this.#deps.groups().get(id)?.state === 'Empty'
    return { id, bytes: this.#sizes.of(id), isActive: !isEmpty }
  }

  *evictable(): Iterable<EvictableId> {
    const nowMs = this.#deps.context.clock.agreedMs() ?? 0
    for (const group of this.#deps.groups().all) {
      const found = this.#asEvictable(group, nowMs)
      if (found !== undefined) yield found
    }
  }

  evict(id: string): boolean {
    const { context, offsets } = this.#deps
    const group = this.#deps.groups().get(id)
    if (group === undefined || this.#asEvictable(group, context.clock.agreedMs() ?? 0) === undefined) return false
    const lost = offsets.of(id)
    const records = [...lost.map((one) => offsetTombstone(id, one)), ...group.tombstones()]
    if (records.length > 0) {
      const { isAppended, replication } = context.write(records)
      context.spawn(replication)
      if (!isAppended) return false
    }
    this.#deps.groups().remove(group)
    const listed = lost
      .slice(0, LOGGED_OFFSETS_MAX)
      .map(({ committed, partition, topic }) => `${topic}:${partition}=${committed.offset}`)
    context.logger[lost.length > 0 ? 'warn' : 'info']('evicted an idle group to make room for a new one', {
      group: id,
      offsets: listed.join(','),
      offsetCount: lost.length
    })
    return true
  }

  #asEvictable(group: Group, nowMs: number): EvictableId | undefined {
    const { context, offsets, pending } = this.#deps
    const { id } = group
    const first = offsets.firstOf(id)
    if (first !== undefined && first.provisionalSinceMs === undefined) return undefined
    if (group.state !== 'Empty' || pending.has(id)) return undefined
    const isClassic = group instanceof ClassicGroup
    // A pending member is about to resume from the offsets. Without offsets, it only has to join again.
    if (first !== undefined && isClassic && group.members.pendingCount > 0) return undefined
    const createdMs = isClassic && first === undefined ? group.stateSinceMs : 0
    const usedMs = Math.max(offsets.lastCommitMs(id), group.emptySinceMs ?? createdMs)
    const { deletedTopics } = context.image()
    const isEvictable =
      nowMs - usedMs >= IDLE_MS_MIN &&
      offsets
        .of(id)
        .every(
          ({ committed: { provisionalSinceMs, topicId } }) =>
            isProvisional(provisionalSinceMs, usedMs) && !deletedTopics.has(topicId)
        )
    return isEvictable ? { id, usedMs, isBlank: first === undefined } : undefined
  }

  #measure(id: string): number {
    const { offsets, pending } = this.#deps
    const group = this.#deps.groups().get(id) ?? this.#deps.shares().get(id)
    return group === undefined ? 0 : 2 * stringBytes(id) + group.bytes + offsets.bytesOf(id) + pending.bytesOf(id)
  }
}
