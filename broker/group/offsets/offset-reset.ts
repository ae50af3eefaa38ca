// Resets the committed offsets of a group, or computes the new offsets for a dry run.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import { runAuthorized } from '../../../src/lib/access/batch-authorization.ts'
import { auditChange } from '../../../src/lib/access/operation-audit.ts'
import { fault, valueOf, weirError, type Fault, type WeirError } from '../../../src/lib/base/error-code.ts'
import { pacer } from '../../../src/lib/base/pacer.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { TopicPartition } from '../../../src/lib/base/topic-partition.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import type { GroupCoordinator } from '../group-coordinator.ts'
import { NOT_A_MEMBER, type FetchedOffset, type MemberDescription } from '../requests.ts'

/** The maximum number of members listed in an error message. */
const NAMED_MAX = 5
/** The special ListOffsets timestamps for the end and the start of a partition. */
const END = -1
const START = -2
/** The partition number that selects every partition of a topic. */
const ALL = -1

export interface OffsetResetDependencies {
  readonly groups: GroupCoordinator
  readonly access: Access
  readonly timers: Timers
  image(): MetadataImage
}

/** Asks the partition leaders for the offset at `timestamp`. Resolves with an offset or an error for each partition. */
export type ListOffsets = (
  partitions: readonly TopicPartition[],
  timestamp: number
) => Promise<readonly (number | Fault)[]>

/** Exactly one of `timestamp`, `offset` and `shift` must be set. */
export interface OffsetResetRequest {
  readonly group: string
  /** An empty list selects every partition for which the group has a committed offset. */
  readonly partitions: readonly TopicPartition[]
  readonly timestamp?: number | undefined
  readonly offset?: number | undefined
  readonly shift?: number | undefined
  /** False for a dry run. */
  readonly execute: boolean
}

interface SelectedPartition extends TopicPartition {
  /** The committed offset before the reset, or -1 if there is none. */
  readonly oldOffset: number
}

export interface PartitionReset extends SelectedPartition {
  /** The offset after the reset, or -1 if it could not be determined. */
  readonly newOffset: number
  readonly fault: Fault | undefined
}

export interface OffsetResetResult {
  readonly partitions: readonly PartitionReset[]
  /** The group's current members. If the group has members, only a dry run can succeed. */
  readonly members: readonly MemberDescription[]
}

/** Must run on the group's coordinator. Throws a WeirError if the request fails as a whole. */
export async function resetOffsets(
  deps: OffsetResetDependencies,
  request: OffsetResetRequest,
  principal: Principal,
  listOffsets: ListOffsets
): Promise<OffsetResetResult> {
  const { execute, group: groupId } = request
  const found = deps.groups.describe(groupId, principal)
  // The group does not need to exist. Resetting a new group sets the offsets at which its first members start.
  const members = found.ok ? found.value.members : []
  if (execute && members.length > 0) {
    const error = nonEmptyGroupError(groupId, members)
    auditChange(deps.access, principal, 'Groups/ResetOffsets', { name: groupId, request, fault: error.fault() })
    throw error
  }
  const committed = valueOf(await deps.groups.fetchOffsets({ groupId, ...NOT_A_MEMBER, partitions: null }, principal))
  const image = deps.image()
  const { access } = deps
  const selection = selectPartitions(request, committed, (topic) =>
    access.isAuthorized(principal, 'describeTopic', topic) ? (topicByName(image, topic)?.partitions.length ?? 0) : 0
  )
  const planned = await runAuthorized(selection, {
    authorize: ({ topic }) => access.authorize(principal, 'describeTopic', topic),
    denied: (selectedPartition, reason): PartitionReset => ({ ...selectedPartition, fault: reason, newOffset: -1 }),
    run: (allowed) => planReset(allowed, request, listOffsets, deps.timers)
  })
  const partitions = execute ? await applyReset(deps, { groupId, image }, planned, principal) : planned
  return { partitions, members }
}

function nonEmptyGroupError(groupId: string, members: readonly MemberDescription[]): WeirError {
  const names = members
    .slice(0, NAMED_MAX)
    .map(({ clientHost, clientId, memberId }) => `${clientId === '' ? memberId : clientId} at ${clientHost}`)
  const more = members.length > NAMED_MAX ? ` and ${members.length - NAMED_MAX} more` : ''
  return weirError(
    'NON_EMPTY_GROUP',
    `cannot reset the offsets of group ${groupId} while it has ` +
      `${members.length} active members: ${names.join(', ')}${more}`,
    'stop the members of the group first'
  )
}

export function selectPartitions(
  { partitions }: OffsetResetRequest,
  committed: readonly Pick<FetchedOffset, 'topic' | 'partition' | 'offset'>[],
  partitionCount: (topic: string) => number
): readonly SelectedPartition[] {
  if (partitions.length === 0) {
    return committed.map(({ offset, partition, topic }) => ({ topic, partition, oldOffset: offset }))
  }
  const offsets = new Map(committed.map(({ offset, partition, topic }) => [`${topic}-${partition}`, offset]))
  const expanded = new Set<string>()
  return partitions.flatMap(({ partition, topic }) => {
    const length = partition === ALL ? partitionCount(topic) : 0
    if (length > 0) {
      // Each topic is expanded once, so that a small request cannot select millions of partitions.
      if (expanded.has(topic)) return []
      expanded.add(topic)
    }
    const indices = length === 0 ? [partition] : Array.from({ length }, (_, index) => index)
    return indices.map((index) => ({ topic, partition: index, oldOffset: offsets.get(`${topic}-${index}`) ?? -1 }))
  })
}

export async function planReset(
  selection: readonly SelectedPartition[],
  request: OffsetResetRequest,
  listOffsets: ListOffsets,
  timers: Timers
): Promise<readonly PartitionReset[]> {
  const { timestamp } = request
  const [starts, ends, found] = await Promise.all([
    listOffsets(selection, START),
    listOffsets(selection, END),
    typeof timestamp === 'number' && timestamp >= 0 ? listOffsets(selection, timestamp) : undefined
  ])
  return pacer(timers)(selection.entries(), ([index, selectedPartition]): PartitionReset => {
    const start = starts[index]!
    const end = ends[index]!
    const at = found === undefined ? -1 : found[index]!
    const error = [start, end, at].find((one) => typeof one === 'object')
    if (error !== undefined) return { ...selectedPartition, fault: error, newOffset: -1 }
    const requested = targetOffset(request, selectedPartition, {
      start: start as number,
      end: end as number,
      found: at as number
    })
    if (typeof requested === 'object') return { ...selectedPartition, fault: requested, newOffset: -1 }
    return {
      ...selectedPartition,
      fault: undefined,
      newOffset: Math.min(Math.max(requested, start as number), end as number)
    }
  })
}

function targetOffset(
  { offset, shift, timestamp }: OffsetResetRequest,
  { oldOffset, partition, topic }: SelectedPartition,
  { end, found, start }: { readonly start: number; readonly end: number; readonly found: number }
): number | Fault {
  if (typeof offset === 'number') return offset
  if (typeof shift === 'number') {
    return oldOffset >= 0
      ? oldOffset + shift
      : fault(
          'INVALID_REQUEST',
          `${topic}-${partition} has no committed offset to shift`,
          'specify an offset or a timestamp instead'
        )
  }
  if (timestamp === START) return start
  if (timestamp === END) return end
  if (typeof timestamp === 'number' && timestamp >= 0) return found < 0 ? end : found
  return fault('INVALID_REQUEST', 'the request does not specify a target position', 'set timestamp, offset or shift')
}

/**
 * Commits the planned offsets. `image` must be the metadata from which the plan was computed, so that no offsets are
 * committed for a topic that has been re-created since then.
 */
async function applyReset(
  deps: OffsetResetDependencies,
  { groupId, image }: { readonly groupId: string; readonly image: MetadataImage },
  planned: readonly PartitionReset[],
  principal: Principal
): Promise<readonly PartitionReset[]> {
  const ready = planned.filter((one) => one.fault === undefined)
  if (ready.length === 0) return planned
  const committed = valueOf(
    await deps.groups.reset(
      {
        groupId,
        memberId: '',
        groupInstanceId: null,
        generationIdOrMemberEpoch: -1,
        retentionTimeMs: -1,
        offsets: ready.map(({ newOffset, partition, topic }) => ({
          topic,
          topicId: image.topicIdByName.get(topic),
          partition,
          offset: newOffset,
          leaderEpoch: -1,
          metadata: ''
        }))
      },
      principal
    )
  )
  let next = 0
  return planned.map((one) => {
    const error = one.fault === undefined ? committed[next++]!.fault : undefined
    return error === undefined ? one : { ...one, fault: error }
  })
}
