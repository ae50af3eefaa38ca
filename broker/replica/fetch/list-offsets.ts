// Implements Kafka's ListOffsets for the Kafka and gRPC listeners. It looks up the earliest offset, the latest offset
// or the offset for a timestamp.

import { err, errFrom, ok, type Result } from '../../../src/lib/base/error-code.ts'
import { RemoteReadError } from '../../log/tier/remote-records.ts'
import { bucketFault, unknownOutcomesFault } from './read-fault.ts'
import type { Isolation } from './partition-read.ts'
import type { Partition } from '../partition.ts'

export const LATEST = -1
export const EARLIEST = -2
export const MAX_TIMESTAMP = -3
export const EARLIEST_LOCAL = -4
export const LATEST_TIERED = -5
export const EARLIEST_PENDING_UPLOAD = -6

export interface OffsetLookup {
  readonly offset: number
  readonly timestamp: number
  readonly leaderEpoch: number
}

/**
 * Looks up an offset on the leader. A new leader does not know the latest committed offset until its high watermark
 * reaches the start of its epoch, and returns the retriable OFFSET_NOT_AVAILABLE until then (KIP-207).
 */
export async function lookUpOffset(
  partition: Partition,
  timestamp: number,
  isolation: Isolation = 'uncommitted'
): Promise<Result<OffsetLookup>> {
  const { log } = partition
  const result = (offset: number, at = -1, leaderEpoch = partition.leaderEpoch) =>
    ok({ offset, timestamp: at, leaderEpoch })
  if (timestamp === EARLIEST) return result(log.logStartOffset)
  const unknown = isolation === 'committed' ? unknownOutcomesFault(partition) : undefined
  if (unknown !== undefined) return errFrom(unknown)
  const knowsEnd = partition.leader?.knowsCommittedEnd === true
  const notAvailable = err(
    'OFFSET_NOT_AVAILABLE',
    `the high watermark of ${partition.topic}-${partition.index} has not caught up after a leader election`,
    'retry'
  )
  const end = () => (isolation === 'committed' ? log.lastStableOffset : log.highWatermark)
  if (timestamp === LATEST) return knowsEnd ? result(end()) : notAvailable
  if (timestamp !== MAX_TIMESTAMP && timestamp < 0) {
    return err(
      'INVALID_REQUEST',
      `invalid timestamp ${timestamp}: expected Unix milliseconds, -1 (latest), -2 (earliest) or -3 (max timestamp)`
    )
  }
  const { leaderEpoch } = partition
  let found: Awaited<ReturnType<typeof log.timestamps.offsetForTimestamp>>
  try {
    found = await (timestamp === MAX_TIMESTAMP
      ? log.timestamps.offsetOfMaxTimestamp()
      : log.timestamps.offsetForTimestamp(timestamp))
  } catch (error) {
    if (error instanceof RemoteReadError) return errFrom(bucketFault(error.message))
    return err(
      'KAFKA_STORAGE_ERROR',
      `failed to search the log of ${partition.topic}-${partition.index}: ${(error as Error).message}`,
      "check the broker's log output"
    )
  }
  // During the search another replica may have become leader, and this log may have been truncated.
  if (partition.checkLeader(leaderEpoch) !== 0) return notAvailable
  if (found === undefined || found.offset >= end()) return knowsEnd ? result(-1) : notAvailable
  return result(found.offset, found.timestamp, found.leaderEpoch)
}

/** Looks up one of the three offsets that describe the tiers. Returns undefined if the partition has no such offset. */
export async function lookUpTierOffset(
  partition: Partition,
  timestamp: number,
  isolation: Isolation
): Promise<Result<OffsetLookup | undefined>> {
  const found = tierOffset(partition, timestamp)
  const { highWatermark, lastStableOffset } = partition.log
  const end = isolation === 'committed' ? lastStableOffset : highWatermark
  if (found === undefined || timestamp === EARLIEST_LOCAL || found.offset < end) return ok(found)
  // As in Kafka, an offset that cannot be fetched is not reported.
  const latest = await lookUpOffset(partition, LATEST, isolation)
  return latest.ok ? ok(undefined) : latest
}

function tierOffset({ leaderEpoch, log }: Partition, timestamp: number): OffsetLookup | undefined {
  const { endOffset, head } = log.tier
  const { isTiered } = log.retention
  const at = (offset: number) => ({
    offset,
    timestamp: -1,
    leaderEpoch: isTiered ? log.epochs.epochAt(offset) : leaderEpoch
  })
  if (timestamp === EARLIEST_LOCAL) return at(log.localLogStartOffset)
  if (timestamp === LATEST_TIERED)
    return endOffset < 0 ? undefined : { ...at(endOffset - 1), leaderEpoch: head!.lastEpoch }
  return isTiered ? at(Math.max(endOffset, log.logStartOffset)) : undefined
}
