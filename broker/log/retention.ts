// Decides which segments retention removes from a log. Pure.

export interface RetainedSegment {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly sizeBytes: number
  /** See `Segment.newestMs`. With -1 only size and log start offset count. */
  readonly newestMs: number
}

export interface RetentionQuestion {
  /** By offset, the active one last. */
  readonly segments: readonly RetainedSegment[]
  /** -1 = no limit, and so for bytes. */
  readonly retentionMs: number
  readonly retentionBytes: number
  readonly highWatermark: number
  readonly logStartOffset: number
  /** Wall clock. */
  readonly nowMs: number
}

/**
 * Returns how many of the first segments to remove. A segment goes when it ends at or before the log start offset, when
 * the log has `retentionBytes` without it, or when all its records are older than `retentionMs`; but never with a
 * record at or after the high watermark. The active segment may be among them when it has records: roll first.
 */
export function segmentsToDelete(question: RetentionQuestion): number {
  const { segments, retentionMs, retentionBytes, highWatermark, logStartOffset, nowMs } = question
  let bytesLeft = 0
  for (const segment of segments) bytesLeft += segment.sizeBytes
  let count = 0
  for (const segment of segments) {
    const isActive = count === segments.length - 1
    const end = segments[count + 1]?.baseOffset ?? segment.nextOffset
    if (end > highWatermark || (isActive && segment.sizeBytes === 0)) break
    const isBeforeStart = end <= logStartOffset
    const isTooMuch = retentionBytes >= 0 && bytesLeft - segment.sizeBytes >= retentionBytes
    const isTooOld = retentionMs >= 0 && segment.newestMs >= 0 && nowMs - segment.newestMs > retentionMs
    if (!isBeforeStart && !isTooMuch && !isTooOld) break
    bytesLeft -= segment.sizeBytes
    count++
  }
  return count
}
