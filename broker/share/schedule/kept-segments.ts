// Limits how much of a log retention and compaction spare for the sake of jobs.

import type { Timers } from '../../../src/ports.ts'
import type { Cleanup } from '../../log/cleanup-holds.ts'
import type { Partition } from '../../replica/partition.ts'
import { unlessBucketFails } from '../../replica/status/optional-read.ts'

export type LogRetention = Partition['log']['retention']

/** A job is kept for as long as its dead letter would be by default. */
const KEPT_DAYS_MAX = 30
const KEPT_MS_MAX = KEPT_DAYS_MAX * 86_400_000

/** Describes the limits for a log message. */
export function keptLimits(bytesMax: number): string {
  return `${KEPT_DAYS_MAX} days, group.share.delayed.retention.bytes=${bytesMax}`
}

/** Returns the lowest offset from which the segments before `end` are within the limits on age and size. */
export function firstKeptOffset(log: LogRetention, cleanup: Cleanup, end: number, bytesMax: number): number {
  const { nowMs, retentionMs, segments } = log.input
  const usualMs = cleanup === 'compaction' ? 0 : retentionMs < 0 ? Infinity : retentionMs
  const removable = segments.filter(({ baseOffset }) => baseOffset < end)
  let bytes = removable.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  for (const { baseOffset, newestMs, sizeBytes } of removable) {
    const isTooOld = newestMs >= 0 && nowMs - newestMs > usualMs + KEPT_MS_MAX
    if (!isTooOld && bytes <= bytesMax) return baseOffset
    bytes -= sizeBytes
  }
  return end
}

/** Replaces `firstKeptOffset` for a tiered log. Records in the bucket cannot fill a disk, so only their age counts. */
export async function firstKeptTieredOffset(timers: Timers, log: LogRetention, end: number): Promise<number> {
  const retentionMs = Math.max(log.retentionMs, 0) + KEPT_MS_MAX
  const expiry = await unlessBucketFails(timers, () => log.predict({ retentionMs, retentionBytes: -1 }))
  return Math.min(expiry?.offset ?? 0, end)
}
