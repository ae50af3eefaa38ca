// A pure function that applies the retention policy to a log and decides which segments to delete.

export interface RetainedSegment {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly sizeBytes: number
  /** See `Segment.newestMs`. If it is -1, time-based retention does not apply to the segment. */
  readonly newestMs: number
}

export interface RetentionInput {
  /** The segments in offset order, with the active segment last. */
  readonly segments: readonly RetainedSegment[]
  /** For `retentionMs` and `retentionBytes`, -1 means no limit. */
  readonly retentionMs: number
  readonly retentionBytes: number
  readonly highWatermark: number
  readonly logStartOffset: number
  /** The current wall clock time. */
  readonly nowMs: number
}

/**
 * Returns the number of leading segments to delete. A segment is deleted if it ends at or before the log start offset,
 * if the log would still hold `retentionBytes` without it, or if all of its records are older than `retentionMs`. A
 * segment with a record at or after the high watermark is never deleted. The count may include a non-empty active
 * segment, in which case the caller must roll the log first.
 */
export function segmentsToDelete(input: RetentionInput): number {
  const { segments, retentionMs, retentionBytes, highWatermark, logStartOffset, nowMs } = input
  let bytesLeft = 0
  for (const segment of segments) bytesLeft += segment.sizeBytes
  let count = 0
  for (const segment of segments) {
    const isActive = count === segments.length - 1
    const end = segments[count + 1]?.baseOffset ?? segment.nextOffset
    if (end > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isBeforeStart = end <= logStartOffset
    const isOverSizeLimit = retentionBytes >= 0 && bytesLeft - segment.sizeBytes >= retentionBytes
    const isTooOld = retentionMs >= 0 && segment.newestMs >= 0 && nowMs - segment.newestMs > retentionMs
    if (!isBeforeStart && !isOverSizeLimit && !isTooOld) break
    bytesLeft -= segment.sizeBytes
    count++
  }
  return count
}
