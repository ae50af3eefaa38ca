// Judges a follower whose log starts after its leader's. If that follower were elected, all replicas would adopt its log
// start offset. That is harmless only if the records in between have expired, or if an earlier leader has deleted them.

import { DiskError } from '../../../src/lib/ports.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import { CorruptRangeError } from '../../log/segment/corruption.ts'

/** Records that expire this soon count as expired, because clocks differ. It is at most a tenth of retention.ms. */
const EXPIRY_MARGIN_MS = 60_000

/**
 * Resolves with true if retention would keep a record of the leader's `log` before `followerStart`. Each replica has its
 * own segment boundaries, so the timestamps of the records decide.
 */
export async function lacksRetainedRecords(log: PartitionLog, followerStart: number): Promise<boolean> {
  // In every release, only the leader moves the log start of a tiered log.
  if (log.retention.isTiered) return false
  // When a tier is discarded, each replica starts at its own first segment.
  if (followerStart <= (log.tier.head?.discardedOffset ?? 0)) return false
  const { nowMs, retentionBytes, retentionMs, segments } = log.retention.input
  const bytesAfter = segments.reduce((sum, one) => sum + (one.nextOffset > followerStart ? one.sizeBytes : 0), 0)
  if (retentionBytes >= 0 && bytesAfter >= retentionBytes) return false
  if (retentionMs < 0) return true
  const keptSinceMs = Math.max(nowMs - retentionMs + Math.min(retentionMs / 10, EXPIRY_MARGIN_MS), 0)
  // This also covers records without timestamps.
  const lacked = segments.filter(({ nextOffset }) => nextOffset > log.logStartOffset && nextOffset <= followerStart)
  if (lacked.some(({ newestMs }) => newestMs >= keptSinceMs)) return true
  try {
    const firstKept = await log.timestamps.offsetForTimestamp(Math.ceil(keptSinceMs))
    return firstKept !== undefined && firstKept.offset < followerStart
  } catch (error) {
    // A follower must not be given up for a log that cannot be read.
    if (error instanceof CorruptRangeError || error instanceof DiskError) return false
    throw error
  }
}
