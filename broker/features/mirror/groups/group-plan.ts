// Decides which offsets to store for a group, and what to report about it. It performs no I/O.

import { ErrorCode, errorName, type Fault } from '../../../../src/lib/base/error-code.ts'
import type { CopiedEnds } from './copied-ends.ts'
import type { GroupProgress } from './group-report.ts'
import type { SourceGroup } from './source-groups.ts'
import type { SourceOffset } from './source-offsets.ts'

export interface PlannedOffset {
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  readonly metadata: string
}

/**
 * An offset that is ahead of the copy is lowered to its end. Otherwise, after a forced promotion, the consumer would
 * apply `auto.offset.reset` or skip new records. The metadata is then dropped, because it describes the other offset.
 */
export function offsetsToStore(offsets: readonly SourceOffset[], ends: CopiedEnds): readonly PlannedOffset[] {
  return offsets.flatMap((one) => {
    const end = ends(one)
    if (one.errorCode !== 0 || end === undefined) return []
    const offset = Math.min(one.offset, end.offset)
    return {
      topicId: end.topicId,
      partition: one.partition,
      offset,
      metadata: offset === one.offset ? one.metadata : ''
    }
  })
}

export function progressOf(
  source: SourceGroup,
  offsets: readonly SourceOffset[],
  ends: CopiedEnds,
  hasMoved: (topic: string) => boolean
): GroupProgress {
  const { group, isActive, isQueue } = source
  const common = { group, isQueue, isActive, topics: topicsOf(offsets) }
  const copied = offsets.filter(({ topic }) => !hasMoved(topic))
  if (copied.length === 0) return { ...common, state: 'moved', reason: 'the group has been used in this cluster' }
  const problems = copied.flatMap((one) => problemOf(one, ends) ?? [])
  const worst = problems.find(({ state }) => state === 'failed') ?? problems[0]
  if (worst !== undefined) return { ...common, ...worst }
  const moved = common.topics.find(hasMoved)
  const finished = isActive ? 0 : copied.reduce((sum, one) => sum + finishedAfter(one, ends(one)!.offset), 0)
  const dead = copied.reduce((sum, { deadJobs = 0 }) => sum + deadJobs, 0)
  const notes = [
    ...(source.type === 'streams'
      ? ['Weir does not support group.protocol=streams, so restart the application with group.protocol=classic']
      : []),
    ...(dead === 0
      ? []
      : [`its dead jobs (${dead}) are not copied into the queue, so redrive or save them at the source`]),
    ...(moved === undefined ? [] : [`the group has been used in this cluster for topic ${moved}`]),
    ...(finished === 0
      ? []
      : [`up to ${finished} finished jobs will be delivered again, because the queue has unfinished ones`])
  ]
  return { ...common, state: 'copied', reason: notes.join('; ') }
}

export function failureOf(
  { group, isActive, isQueue }: Omit<SourceGroup, 'brokerId'>,
  { message }: Fault,
  offsets: readonly SourceOffset[] = []
): GroupProgress {
  return { group, isQueue, isActive, topics: topicsOf(offsets), state: 'failed', reason: message }
}

function problemOf(one: SourceOffset, ends: CopiedEnds): Pick<GroupProgress, 'state' | 'reason'> | undefined {
  const end = ends(one)
  const name = `${one.topic}-${one.partition}`
  if (one.errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT)
    return { state: 'behind', reason: `the offset of ${name} is in an open transaction` }
  if (one.errorCode !== 0)
    return {
      state: 'failed',
      reason: `failed to read the offset of ${name} at the source: ${errorName(one.errorCode)}`
    }
  if (end === undefined) return { state: 'failed', reason: `the copy of ${name} is unavailable` }
  // No record will ever be copied for an offset that is beyond the source's own end.
  if (one.offset <= end.offset || end.isSourceEnd) return undefined
  return {
    state: 'behind',
    reason: `offset ${one.offset} of ${name} is ahead of the copy, which ends at ${end.offset}`
  }
}

function finishedAfter({ lag, offset }: SourceOffset, endOffset: number): number {
  return lag < 0 ? 0 : Math.max(endOffset - offset - lag, 0)
}

function topicsOf(offsets: readonly SourceOffset[]): readonly string[] {
  return [...new Set(offsets.map(({ topic }) => topic))]
}
