// Pure functions that compute the cleanable range of a log, decide whether compaction is due, and group the segments to
// merge.

const RELATIVE_OFFSET_MAX = 2 ** 31 - 1

export interface CompactionRules {
  /** The dirty ratio above which compaction is due (min.cleanable.dirty.ratio). */
  readonly minDirtyRatio: number
  /** The minimum age of a record before it is compacted (min.compaction.lag.ms). */
  readonly minLagMs: number
  /** The record age above which compaction is due regardless of the dirty ratio (max.compaction.lag.ms). */
  readonly maxLagMs: number
}

export interface CleanableSegment {
  readonly baseOffset: number
  readonly sizeBytes: number
  /** The age of the oldest record in the segment. */
  readonly oldestAgeMs: number
  readonly newestAgeMs: number
}

export interface CleanableRange {
  /** The first dirty offset. All records before it are already compacted. */
  readonly firstOffset: number
  /** The base offset of the first segment that must not be compacted. */
  readonly endOffset: number
  /** The total size of the segments with records in [`firstOffset`, `endOffset`). */
  readonly dirtyBytes: number
  /** `dirtyBytes` as a fraction of the log size up to `endOffset`. */
  readonly dirtyRatio: number
  readonly isDue: boolean
}

/**
 * Returns the range of the log that can be compacted. `segments` excludes the active segment, whose base offset is
 * `activeBase`. Only segments that end at or before `stableEnd` are cleanable, because later records may still be
 * truncated.
 */
export function cleanableRange(
  segments: readonly CleanableSegment[],
  log: {
    readonly activeBase: number
    readonly cleanedOffset: number
    readonly stableEnd: number
  },
  rules: CompactionRules
): CleanableRange {
  let cleanBytes = 0
  let dirtyBytes = 0
  let oldestAgeMs = 0
  const startOffset = segments[0]?.baseOffset ?? log.activeBase
  let endOffset = startOffset
  for (const [index, segment] of segments.entries()) {
    const end = segments[index + 1]?.baseOffset ?? log.activeBase
    if (end <= log.cleanedOffset) {
      cleanBytes += segment.sizeBytes
    } else {
      if (end > log.stableEnd || segment.newestAgeMs < rules.minLagMs) break
      dirtyBytes += segment.sizeBytes
      oldestAgeMs = Math.max(oldestAgeMs, segment.oldestAgeMs)
    }
    endOffset = end
  }
  const dirtyRatio = dirtyBytes === 0 ? 0 : dirtyBytes / (cleanBytes + dirtyBytes)
  return {
    firstOffset: Math.min(Math.max(log.cleanedOffset, startOffset), endOffset),
    endOffset,
    dirtyBytes,
    dirtyRatio,
    isDue: dirtyBytes > 0 && (dirtyRatio > rules.minDirtyRatio || oldestAgeMs > rules.maxLagMs)
  }
}

interface SizedSegment {
  readonly baseOffset: number
  readonly nextOffset: number
  readonly sizeBytes: number
  readonly indexBytes: number
}

/** Splits `segments` into groups of consecutive segments, each small enough to merge within the topic's limits. */
export function groupSegments<T extends SizedSegment>(
  segments: readonly T[],
  limits: {
    readonly segmentBytes: number
    readonly segmentIndexBytes: number
  }
): readonly (readonly T[])[] {
  const groups: T[][] = []
  let sizeBytes = 0
  let indexBytes = 0
  for (const segment of segments) {
    const group = groups.at(-1)
    sizeBytes += segment.sizeBytes
    indexBytes += segment.indexBytes
    if (
      group !== undefined &&
      sizeBytes <= limits.segmentBytes &&
      indexBytes <= limits.segmentIndexBytes &&
      segment.nextOffset - 1 - group[0]!.baseOffset <= RELATIVE_OFFSET_MAX
    ) {
      group.push(segment)
    } else {
      groups.push([segment])
      sizeBytes = segment.sizeBytes
      indexBytes = segment.indexBytes
    }
  }
  return groups
}
