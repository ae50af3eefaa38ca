// Decides from a log's layout which files in its directory are not part of the log. Removed files come back if a
// directory is copied over an earlier copy of itself, or if a disk is faulty.

import {
  LOG_SUFFIX,
  offsetFileName,
  offsetsOfFiles,
  replacementFileName,
  unfinishedReplacements
} from './file-names.ts'
import type { ListedSegment } from './log-layout.ts'

export interface SegmentListing {
  readonly segments: readonly ListedSegment[]
  /** The list has every segment that starts before this offset: the recovery point, or Infinity if none can follow. */
  readonly completeBefore: number
  readonly localStartOffset: number
}

/** A replacement that was about to be committed when the layout was stored. */
export interface PendingReplacement {
  /** The file that holds the new segment if the replacement was committed. */
  readonly file: string
  readonly baseOffset: number
  readonly endOffset: number
  readonly sizeBytes: number
}

/**
 * Returns the files among `names` that may hold a replacement. One does if it has the expected size and, unless it is a
 * .swap file, the expected end offset.
 */
export function pendingReplacements(names: readonly string[], { segments }: SegmentListing): PendingReplacement[] {
  return segments.flatMap(({ baseOffset, replacement }) => {
    if (replacement === undefined) return []
    return [replacementFileName(baseOffset, replacement.endOffset), offsetFileName(baseOffset, LOG_SUFFIX)]
      .filter((file) => names.includes(file))
      .map((file) => ({ file, baseOffset, ...replacement }))
  })
}

/** Returns the .log and .swap files among `names` that the log had already removed. */
export function leftoverSegments(
  names: readonly string[],
  { completeBefore, localStartOffset, segments }: SegmentListing,
  committed: readonly PendingReplacement[]
): string[] {
  const listed = new Set(segments.map(({ baseOffset }) => baseOffset))
  const bases = offsetsOfFiles(names, LOG_SUFFIX)
  // Recovery replaces a lost first segment with one at the log start.
  if (!bases.some((base) => base <= localStartOffset && listed.has(base))) listed.add(localStartOffset)
  const finished = committed.filter(({ file }) => file.endsWith(LOG_SUFFIX))
  const isMerged = (base: number) => finished.some(({ baseOffset, endOffset }) => base > baseOffset && base < endOffset)
  const removed = bases.filter((base) => (listed.has(base) ? isMerged(base) : base < completeBefore))
  const swaps = unfinishedReplacements(names).filter(({ file }) => !committed.some((one) => one.file === file))
  return [...removed.map((base) => offsetFileName(base, LOG_SUFFIX)), ...swaps.map(({ file }) => file)]
}
