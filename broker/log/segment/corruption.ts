// Detects corruption in a .log file. It validates the two batch fields that the checksum does not cover (base offset
// and leader epoch), and finds where a corrupt range ends.

import {
  BATCH_HEADER_BYTES,
  BATCH_MAGIC,
  baseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  lastOffsetDelta,
  magic,
  partitionLeaderEpoch,
  recordCount
} from '../../../src/lib/records/batch.ts'
import { headerFault } from '../../../src/lib/storage/batch-format.ts'
import type { BatchBoundary } from './batch-scan.ts'
import { whenCached } from './cold-reads.ts'
import type { LeaderEpochs } from '../leader-epochs.ts'
import type { GapIndex } from './gap-index.ts'
import type { ReadableFile } from './salvaging-reader.ts'

const SEARCH_BYTES = 256 * 1024

/** A range of corrupt, unreadable or missing batches. Its offsets remain part of the log but cannot be read. */
export interface CorruptRange {
  readonly from: BatchBoundary
  /** The exclusive end of the range. */
  readonly to: BatchBoundary
  readonly reason: string
  /** True if a repair attempt found that no other replica has the range intact. */
  hasNoIntactReplica?: boolean
}

/** Thrown when a read starts within a corrupt range. */
export class CorruptRangeError extends Error {
  readonly range: CorruptRange

  constructor(range: CorruptRange) {
    super(`offsets ${range.from.offset} to ${range.to.offset - 1} are corrupt (${range.reason})`)
    this.name = 'CorruptRangeError'
    this.range = range
  }
}

export type KnownEpochs = Pick<LeaderEpochs, 'epochAt'>

/** What the batches of a log are validated against. Without `localStartOffset`, any segment may start early. */
export interface LogExpectations extends KnownEpochs {
  readonly localStartOffset?: number
}

/** A segment file, and what is known about its batches from other sources. */
export interface SegmentExpectations {
  readonly file: ReadableFile
  readonly gaps: GapIndex
  readonly end: BatchBoundary
  /** True during recovery if `end.offset` is only the recovery point, so that more batches may follow it. */
  readonly hasTail?: boolean
  /** The base offset of the next segment, if `hasTail` is set and there is one. */
  readonly nextSegment?: number | undefined
  /** True if all gaps after the recovery point were listed before their batches were flushed. */
  readonly isProtected?: boolean
  readonly epochs: KnownEpochs | undefined
  /** Only the batch that contains this offset may start before its segment. Infinity if it is unknown. */
  readonly logStartOffset: number
}

/**
 * Returns the reason if a batch's leader epoch differs from the known epoch at its offset. The check is skipped if
 * either epoch is -1: a batch may have no epoch, and no epochs are known before the log start offset.
 */
export function epochMismatch(bytes: Uint8Array, at: number, epochs: KnownEpochs | undefined): string | undefined {
  const epoch = partitionLeaderEpoch(bytes, at)
  const known = epochs?.epochAt(lastOffset(bytes, at)) ?? -1
  return epoch === known || epoch === -1 || known === -1
    ? undefined
    : `the batch has leader epoch ${epoch}, but leader-epoch-checkpoint has ${known}`
}

/** Returns the base offset of the batch that follows a batch with the end offset `offset`. Throws DiskError. */
export function baseOffsetAfter(offset: number, gaps: Pick<GapIndex, 'find'>): number {
  const gap = gaps.find(offset)
  return gap?.[0] === offset ? gap[1] : offset
}

/**
 * Returns an error message if the batch at the boundary `before` has the wrong base offset. `bytes` must hold its valid
 * header, and nothing but data of the file after it. Throws DiskError.
 */
export function baseOffsetFault(
  bytes: Uint8Array,
  at: number,
  before: BatchBoundary,
  expected: SegmentExpectations
): string | undefined {
  const base = baseOffsetAfter(before.offset, expected.gaps)
  if (baseOffset(bytes, at) !== base && (base !== before.offset || !isUnlistedGap(bytes, at, before, expected))) {
    return `the batch has base offset ${baseOffset(bytes, at)}, expected ${base}`
  }
  return expected.hasTail === true || lastOffset(bytes, at) < expected.end.offset
    ? undefined
    : `the batch overlaps the next one, which starts at offset ${expected.end.offset}`
}

/** Combines `baseOffsetFault` and `epochMismatch`. */
export function baseOffsetOrEpochFault(
  bytes: Uint8Array,
  at: number,
  before: BatchBoundary,
  expected: SegmentExpectations
): string | undefined {
  return baseOffsetFault(bytes, at, before, expected) ?? epochMismatch(bytes, at, expected.epochs)
}

/**
 * Returns true if there is room for an unlisted gap before a batch. There never is if the gap index is complete, because
 * the batches and the listed gaps then account for every offset.
 */
function isUnlistedGap(bytes: Uint8Array, at: number, before: BatchBoundary, expected: SegmentExpectations): boolean {
  const { end, gaps, hasTail = false, isProtected = false, logStartOffset } = expected
  const isInTail = hasTail && before.offset >= end.offset
  const startsEarly = baseOffset(bytes, at) < before.offset
  if ((isInTail && isProtected) || (startsEarly && before.offset > logStartOffset)) return false
  const limit = endLimit(bytes, at, before, expected)
  const fitsWithoutGap = before.offset + lastOffsetDelta(bytes, at) + 1 === limit
  if (fitsWithoutGap && (!startsEarly || gaps.isEnabled)) return false
  const isAtEnd = lastOffset(bytes, at) + 1 === end.offset
  // A header after the recovery point may be torn, in which case its base offset is far too low.
  if (isInTail || (hasTail && isAtEnd && limit <= before.offset)) return true
  if (limit < Infinity) return lastOffset(bytes, at) < limit
  // Below feature level 3, compaction may have removed the batch that ended at the recovery point.
  return isAtEnd || (!isProtected && lastOffset(bytes, at) + 1 === expected.nextSegment)
}

/** Returns the offset at which the next listed gap or the next batch starts, or Infinity if neither is known. */
function endLimit(bytes: Uint8Array, at: number, before: BatchBoundary, expected: SegmentExpectations): number {
  const size = batchBytes(bytes, at)
  const buffered = bytes.subarray(at + size, at + size + BATCH_HEADER_BYTES)
  const next = buffered.length === BATCH_HEADER_BYTES ? buffered : headerAt(expected.file, before.position + size)
  const isValid = headerFault(next, 0, expected.end.position - before.position - size) === undefined
  return Math.min(expected.gaps.find(before.offset)?.[0] ?? Infinity, isValid ? baseOffset(next) : Infinity)
}

/** Reads the batch header at `position`, padded with zeros past the end of the file. Throws DiskError. */
export function headerAt(file: ReadableFile, position: number): Uint8Array {
  const header = new Uint8Array(BATCH_HEADER_BYTES)
  file.readNow(header, position)
  return header
}

/**
 * Returns the end of the corrupt range that starts at `from`. The predecessor of the next valid batch cannot confirm its
 * base offset, so that batch must end exactly where a batch, a listed gap or the next segment starts. The range never
 * extends past the recovery point, because other replicas may not have the later batches. Rejects with DiskError.
 */
export async function findEndOfCorruption(from: BatchBoundary, expected: SegmentExpectations): Promise<BatchBoundary> {
  const { end, epochs, file, gaps, hasTail = false } = expected
  const chunk = new Uint8Array(SEARCH_BYTES + BATCH_HEADER_BYTES)
  const header = await whenCached(() => headerAt(file, from.position))
  const claimedEnd = from.position + batchBytes(header)
  // If the corrupt batch also claims to end at the recovery point, that offset confirms no other batch.
  const isEndDisputed =
    hasTail &&
    expected.isProtected !== true &&
    headerFault(header, 0, end.position - from.position) === undefined &&
    lastOffset(header) + 1 === end.offset
  let tailPosition: number | undefined
  for (let start = from.position + 1; start < end.position; start += SEARCH_BYTES) {
    const got = await file.read(chunk, start)
    for (let at = 0; at < SEARCH_BYTES && at + BATCH_HEADER_BYTES <= got; at++) {
      const position = start + at
      if (magic(chunk, at) !== BATCH_MAGIC || headerFault(chunk, at, end.position - position) !== undefined) continue
      const offset = baseOffset(chunk, at)
      const size = batchBytes(chunk, at)
      // The value of a record can itself contain a valid batch. To rule out such a false match, check that another
      // batch or the end of the data follows.
      if (offset <= from.offset) continue
      if (position !== claimedEnd && !(await whenCached(() => isBatchEnd(position + size, expected)))) continue
      const batch = new Uint8Array(size)
      if (checkBatch(batch, 0, await file.read(batch, position)) !== undefined) continue
      if (hasTail && offset === (await whenCached(() => baseOffsetAfter(end.offset, gaps)))) tailPosition ??= position
      const next = await whenCached(() => endLimit(batch, 0, { position, offset }, expected))
      const limit = Math.min(next, isEndDisputed ? Infinity : end.offset)
      if (limit > end.offset) continue
      if (lastOffset(batch) + 1 === limit && epochMismatch(batch, 0, epochs) === undefined) return { position, offset }
    }
  }
  if (!hasTail) return end
  // The file may end in preallocated space or a torn write. If this position is wrong, the repair rewrites the segment.
  const position =
    (await countToEnd(from, expected)) ?? tailPosition ?? Math.max(claimedEnd, from.position + BATCH_HEADER_BYTES)
  return { position: Math.min(position, end.position), offset: end.offset }
}

/** Returns the position at which the record counts of the batches from `from` onward add up to `end.offset`, if any. */
async function countToEnd(from: BatchBoundary, { end, file, gaps }: SegmentExpectations): Promise<number | undefined> {
  let { offset, position } = from
  while (offset < end.offset) {
    const header = await whenCached(() => headerAt(file, position))
    if (headerFault(header, 0, end.position - position) !== undefined) return undefined
    if (recordCount(header) !== lastOffsetDelta(header) + 1) return undefined
    offset = (await whenCached(() => baseOffsetAfter(offset, gaps))) + recordCount(header)
    position += batchBytes(header)
    // The count is wrong if it starts at an unlisted gap.
    if (position === from.position + batchBytes(header) && lastOffset(header) + 1 !== offset) return undefined
  }
  return offset === end.offset ? position : undefined
}

/** Returns true if `position` is the start of a batch or of preallocated space, or is the end of the file. */
function isBatchEnd(position: number, { end, file }: SegmentExpectations): boolean {
  const header = headerAt(file, position)
  return (
    position === end.position ||
    headerFault(header, 0, end.position - position) === undefined ||
    header.every((byte) => byte === 0)
  )
}
