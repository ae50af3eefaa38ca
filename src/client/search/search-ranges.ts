// Resolves the options or the cursor of a search to a range of offsets in each partition.

import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import type { Isolation } from '../../lib/rpc/messages.ts'
import { resolvePositions } from '../consumer/offset-lookup.ts'
import type { Position } from '../consumer/consumer-types.ts'
import { formatCursor, type OffsetRange, type SearchCursor } from './search-cursor.ts'
import type { SearchSession } from './search-session.ts'
import type { SearchOptions } from './search-types.ts'

const ATTEMPT_MS = 2_000

export interface SearchRanges {
  readonly topicId: string
  readonly partitionCount: number
  readonly ranges: readonly OffsetRange[]
  readonly tailCursor: string | undefined
  /** The partitions that have no range, because they have no leader that could report their offsets. */
  readonly unresolved: readonly number[]
  /** The offsets that are missing from the end of `ranges` because of an open transaction. */
  readonly hidden: readonly OffsetRange[]
}

export async function resolveRanges(
  session: SearchSession,
  options: SearchOptions,
  cursor: SearchCursor | undefined,
  isolation: Isolation
): Promise<SearchRanges> {
  const { topic } = session
  const { partitions: all, topicId } = await session.refreshTopic()
  const selected = [...new Set(options.partitions ?? all.keys())]
  const missing = [...selected, ...(cursor?.ranges ?? []).map(({ partition }) => partition)].find(
    (partition) => all[partition] === undefined
  )
  if (missing !== undefined) {
    throw weirError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `partition ${missing} does not exist: topic ${topic} has partitions 0 to ${all.length - 1}`
    )
  }
  const partitionCount = all.length
  if (cursor?.isTail === false)
    return { topicId, partitionCount, ranges: cursor.ranges, tailCursor: undefined, unresolved: [], hidden: [] }
  const { ends, highWatermarks, led, logEnds, logStarts, starts } = await lookUpOffsets(session, selected, {
    ...(cursor === undefined ? options : {}),
    topicId,
    isolation,
    isTail: cursor !== undefined
  })
  const hasLeader = new Set(led)
  const unresolved = selected.filter((partition) => !hasLeader.has(partition))
  const tail = new Map(cursor?.ranges.map(({ partition, start }) => [partition, start]))
  const ranges = led.map((partition, index) => {
    const end = Math.min(logEnds[index]!.offset, ends[index]?.offset ?? Infinity)
    const start = tail.get(partition) ?? Math.max(logStarts[index]?.offset ?? 0, starts[index]?.offset ?? 0)
    // A new leader may briefly report an earlier end. The tail must not move back, because it would repeat records.
    tail.set(partition, Math.max(end, tail.get(partition) ?? 0))
    return { partition, start: Math.min(start, end), end }
  })
  const untilOffset = cursor === undefined && typeof options.until === 'number' ? options.until : Infinity
  const hidden = highWatermarks.flatMap(({ offset }, index) => {
    const { end: start, partition } = ranges[index]!
    const end = Math.min(offset, untilOffset)
    return start === logEnds[index]!.offset && start < end ? [{ partition, start, end }] : []
  })
  const tailRanges = [...tail].map(([partition, start]) => ({ partition, start, end: start }))
  return {
    topicId,
    partitionCount,
    ranges,
    unresolved,
    hidden,
    tailCursor: formatCursor({ topicId, isTail: true, ranges: tailRanges })
  }
}

interface OffsetLookup extends Pick<SearchOptions, 'from' | 'until'> {
  readonly topicId: string
  readonly isolation: Isolation
  readonly isTail: boolean
}

/** Queries the partitions that have a leader. If an attempt times out, the next one checks again which those are. */
async function lookUpOffsets(session: SearchSession, selected: readonly number[], lookup: OffsetLookup) {
  const { cluster, deadlineMs, topic } = session
  const { from = 'start', isolation, isTail, topicId, until = 'end' } = lookup
  for (;;) {
    const led = selected.filter((partition) => session.leaderOf(partition) !== '')
    const attemptEndMs = Math.min(deadlineMs, cluster.nowMs + ATTEMPT_MS)
    const resolve = (position: Position, level = isolation) => {
      const queries = led.map((partition) => ({ topic, topicId, partition, position, isolation: level }))
      return resolvePositions(cluster, queries, attemptEndMs)
    }
    try {
      // This comes first, so that a record written between the lookups does not appear to be hidden.
      const highWatermarks = isolation === 0 ? [] : await session.wait(resolve('end', 0))
      const [logStarts, logEnds, starts, ends] = await session.wait(
        Promise.all([
          isTail ? [] : resolve('start'),
          resolve('end'),
          from === 'start' ? [] : resolve(from),
          until === 'end' ? [] : resolve(until)
        ])
      )
      return { led, highWatermarks, logStarts, logEnds, starts, ends }
    } catch (error) {
      const isTimeout = error instanceof WeirError && error.code === ErrorCode.REQUEST_TIMED_OUT
      if (!isTimeout || attemptEndMs === deadlineMs) throw error
    }
  }
}
