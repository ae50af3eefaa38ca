// Finds offsets by position or time, behind every listener: Kafka's ListOffsets.

import { ok, refuse, type Result } from '../../src/base/error-code.ts'
import type { Isolation } from './partition-read.ts'
import type { Partition } from './partition.ts'

export const LATEST = -1
export const EARLIEST = -2
export const MAX_TIMESTAMP = -3

export interface OffsetAnswer {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

/**
 * To be called on a leader. Until its high watermark has passed the start of its epoch, the end of the committed
 * records is unknown: OFFSET_NOT_AVAILABLE, retriable (KIP-207).
 */
export async function offsetFor(
  partition: Partition,
  timestamp: number,
  isolation: Isolation = 'uncommitted'
): Promise<Result<OffsetAnswer>> {
  const { log } = partition
  const answer = (offset: number, at = -1, leaderEpoch = partition.leaderEpoch) =>
    ok({ offset, timestamp: at, leaderEpoch })
  if (timestamp === EARLIEST) return answer(log.logStartOffset)
  const knowsEnd = partition.leader?.knowsCommittedEnd === true
  const notAvailable = refuse(
    'OFFSET_NOT_AVAILABLE',
    `the new leader of ${partition.topic}-${partition.index} does not know the committed end yet`,
    'retry'
  )
  const end = () => (isolation === 'committed' ? log.lastStableOffset : log.highWatermark)
  if (timestamp === LATEST) return knowsEnd ? answer(end()) : notAvailable
  if (timestamp !== MAX_TIMESTAMP && timestamp < 0) {
    return refuse(
      'INVALID_REQUEST',
      `timestamp ${timestamp}: expected milliseconds, -1 (end), -2 (start) or -3 (largest timestamp)`
    )
  }
  const { leaderEpoch } = partition
  let found: Awaited<ReturnType<typeof log.offsetForTimestamp>>
  try {
    found = await (timestamp === MAX_TIMESTAMP ? log.offsetOfMaxTimestamp() : log.offsetForTimestamp(timestamp))
  } catch (error) {
    return refuse(
      'KAFKA_STORAGE_ERROR',
      `the log of ${partition.topic}-${partition.index} cannot be searched: ${(error as Error).message}`,
      'see the log of this broker'
    )
  }
  // During the search another replica may have become leader, and this log may have been truncated.
  if (partition.checkLeader(leaderEpoch) !== 0) return notAvailable
  if (found === undefined || found.offset >= end()) return knowsEnd ? answer(-1) : notAvailable
  return answer(found.offset, found.timestamp, found.leaderEpoch)
}
