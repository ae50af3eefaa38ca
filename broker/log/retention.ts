// Pure functions that apply the retention policy to a log and decide which segments to delete.

export interface RetainedSegment {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly sizeBytes: number
  /** See `Segment.newestMs`. If it is -1, time-based retention does not apply to the segment. */
  readonly newestMs: number
  /** See `Segment.writtenMs`. */
  readonly writtenMs?: number
  /** See `Segment.firstTimestamp`. It does not affect retention. */
  readonly firstTimestamp?: number | undefined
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
  const { segments, highWatermark, logStartOffset } = input
  let bytesLeft = 0
  for (const segment of segments) bytesLeft += segment.sizeBytes
  let count = 0
  for (const segment of segments) {
    const isActive = count === segments.length - 1
    const end = segments[count + 1]?.baseOffset ?? segment.nextOffset
    if (end > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isBeforeStart = end <= logStartOffset
    if (!isBeforeStart && !isExpired(input, segment.newestMs, bytesLeft - segment.sizeBytes)) break
    bytesLeft -= segment.sizeBytes
    count++
  }
  return count
}

/** The time that local retention and the copy lag use. They delete no records, so no timestamp may postpone them. */
export function localNewestMs({ newestMs, writtenMs = -1 }: RetainedSegment): number {
  return writtenMs < 0 ? newestMs : Math.min(newestMs, writtenMs)
}

/** The rule for local and remote segments alike. `bytesAfter` is the size of the log after the segment. */
export function isExpired(
  { nowMs, retentionBytes, retentionMs }: RetentionInput,
  newestMs: number,
  bytesAfter: number
): boolean {
  const isOverSizeLimit = retentionBytes >= 0 && bytesAfter >= retentionBytes
  const isTooOld = retentionMs >= 0 && newestMs >= 0 && nowMs - newestMs > retentionMs
  return isOverSizeLimit || isTooOld
}

export type RetentionLimits = Pick<RetentionInput, 'retentionMs' | 'retentionBytes'>

export const NO_LIMITS: RetentionLimits = { retentionMs: -1, retentionBytes: -1 }

export interface Deletion {
  /** The number of offsets. A compacted log may have fewer records. */
  readonly records: number
  readonly sizeBytes: number
}

/** Returns true if either limit of `next` is lower than that of `current`. */
export function isShorter(next: RetentionLimits, current: RetentionLimits): boolean {
  const isLower = (name: keyof RetentionLimits) => next[name] >= 0 && (current[name] < 0 || next[name] < current[name])
  return isLower('retentionMs') || isLower('retentionBytes')
}
