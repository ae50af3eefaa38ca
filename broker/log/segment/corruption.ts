// Detects corruption in a .log file. It validates the two batch fields that the checksum does not cover (base offset
// and leader epoch), and finds where a corrupt range ends.

import type { DiskFile } from '../../../src/ports.ts'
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
} from '../../../src/records/batch.ts'
import { headerFault } from '../../../src/storage/batch-format.ts'
import type { BatchBoundary } from './batch-scan.ts'
import type { LeaderEpochs } from '../leader-epochs.ts'

const SEARCH_BYTES = 256 * 1024

/** A range of consecutive corrupt batches. Its offsets remain part of the log but cannot be read. */
export interface CorruptRange {
  readonly from: BatchBoundary
  /** The exclusive end of the range. */
  readonly to: BatchBoundary
  readonly reason: string
  /** True if a repair attempt found that no other replica has a valid copy. */
  hasNoCopy?: boolean
  /** The progress of a repair that also replaces the earlier batches, so that a retry can resume. */
  replacedOffset?: number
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

/** The parts of a log against which its batches are validated. Without `logStartOffset`, any segment may start early. */
export interface LogExpectations extends KnownEpochs {
  readonly logStartOffset?: number
}

/** A segment file with its expected end position and leader epochs, which are used to validate its batches. */
export interface SegmentExpectations {
  readonly file: DiskFile
  readonly end: BatchBoundary
  readonly epochs: KnownEpochs | undefined
  /** See `earlyStartFault`. Infinity if it is unknown. */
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

/**
 * Returns an error message if a batch starts before `offset`. Only the first batch of a log may start early, because
 * records can be deleted up to the middle of a batch.
 */
export function earlyStartFault(
  bytes: Uint8Array,
  at: number,
  offset: number,
  logStartOffset: number
): string | undefined {
  return baseOffset(bytes, at) < offset && offset > logStartOffset
    ? `base offset ${baseOffset(bytes, at)} is below the next expected offset ${offset}`
    : undefined
}

/**
 * Validates the base offset and leader epoch of the batch that starts at the boundary `before`. Returns an error
 * message if either is invalid. The batch must have passed all other checks. A base offset that is higher than expected
 * is normally accepted, because compaction leaves gaps. It is rejected if the batch's offsets then overlap those of the
 * next batch. Throws DiskError.
 */
export function baseOffsetOrEpochFault(
  bytes: Uint8Array,
  at: number,
  before: BatchBoundary,
  expected: SegmentExpectations
): string | undefined {
  if (baseOffset(bytes, at) > before.offset) {
    const limit = nextBaseOffset(bytes, at, before.position, expected)
    if (lastOffset(bytes, at) >= limit)
      return `base offset ${baseOffset(bytes, at)} makes the batch overlap the next batch at offset ${limit}`
  }
  return earlyStartFault(bytes, at, before.offset, expected.logStartOffset) ?? epochMismatch(bytes, at, expected.epochs)
}

/**
 * Returns an error message if one flipped bit in the base offset explains why the last batch of a sealed segment ends
 * before the next segment. Any other shortfall is more likely a truncated or missing file.
 */
export function earlyEndFault(
  bytes: Uint8Array,
  at: number,
  position: number,
  { end }: SegmentExpectations
): string | undefined {
  if (position + batchBytes(bytes, at) < end.position || lastOffset(bytes, at) + 1 >= end.offset) return undefined
  const shortfall = end.offset - lastOffset(bytes, at) - 1
  // Offsets can exceed 32 bits, which rules out bitwise operators.
  const isPowerOfTwo = 2 ** Math.round(Math.log2(shortfall)) === shortfall
  return isPowerOfTwo && Math.floor(baseOffset(bytes, at) / shortfall) % 2 === 0
    ? `base offset ${baseOffset(bytes, at)} makes the batch end before the next segment at offset ${end.offset}`
    : undefined
}

/** Returns true if no batch follows the one at file position `position`. Throws DiskError. */
export function isLastBatch(bytes: Uint8Array, at: number, position: number, { file }: SegmentExpectations): boolean {
  return nextHeader(bytes, at, position, file).every((byte) => byte === 0)
}

function nextHeader(bytes: Uint8Array, at: number, position: number, file: DiskFile): Uint8Array {
  const size = batchBytes(bytes, at)
  const header = bytes.subarray(at + size, at + size + BATCH_HEADER_BYTES)
  return header.length === BATCH_HEADER_BYTES ? header : headerAt(file, position + size)
}

/**
 * Returns the base offset of the batch after the one at file position `position`, or the expected end offset if no
 * batch follows. Throws DiskError.
 */
function nextBaseOffset(bytes: Uint8Array, at: number, position: number, { end, file }: SegmentExpectations): number {
  const next = nextHeader(bytes, at, position, file)
  return headerFault(next, 0, end.position - position - batchBytes(bytes, at)) === undefined
    ? baseOffset(next)
    : end.offset
}

/**
 * Returns true if the neighbors of a batch contradict its base offset. Either the corrupt batches that start at `from`
 * and the next batch leave exactly enough offsets for it, but not the ones that it claims. Or it overlaps the batch at
 * `from` although there is room after that batch, so that either of the two may have moved. An offset gap alone proves
 * nothing, because compaction leaves gaps. Throws DiskError.
 */
function isMisplaced(batch: Uint8Array, position: number, from: BatchBoundary, expected: SegmentExpectations): boolean {
  const impliedOffset = nextBaseOffset(batch, 0, position, expected) - lastOffsetDelta(batch) - 1
  if (impliedOffset === baseOffset(batch)) return false
  const isAtEnd = (bytes: Uint8Array) => lastOffset(bytes) + 1 === expected.end.offset
  let { offset, position: at } = from
  while (at < position) {
    const header = headerAt(expected.file, at)
    if (headerFault(header, 0, position - at) !== undefined) return false
    // During recovery, `end.offset` can be the recovery point, which does not limit the offsets of later batches.
    // A batch that ends exactly there has not moved, unless the other one claims that end too.
    const hasRoom = isAtEnd(header) || (lastOffset(header) < impliedOffset && !isAtEnd(batch))
    if (hasRoom && baseOffset(batch) <= lastOffset(header)) return true
    // The count is reliable only if none of the records precedes the segment, and compaction has removed none.
    if (at === 0 && baseOffset(header) < offset && offset <= expected.logStartOffset) return false
    if (lastOffsetDelta(header) + 1 !== recordCount(header)) return false
    offset += recordCount(header)
    at += batchBytes(header)
  }
  return offset === impliedOffset
}

/** Reads the batch header at `position`, padded with zeros past the end of the file. Throws DiskError. */
export function headerAt(file: DiskFile, position: number): Uint8Array {
  const header = new Uint8Array(BATCH_HEADER_BYTES)
  file.readNow(header, position)
  return header
}

/** Finds the first valid batch after the corrupt batch at `from`, if there is one. Rejects with DiskError. */
export async function findNextValidBatch(
  from: BatchBoundary,
  expected: SegmentExpectations
): Promise<BatchBoundary | undefined> {
  const { end, file } = expected
  const chunk = new Uint8Array(SEARCH_BYTES + BATCH_HEADER_BYTES)
  const claimedEnd = from.position + batchBytes(headerAt(file, from.position))
  for (let start = from.position + BATCH_HEADER_BYTES; start < end.position; start += SEARCH_BYTES) {
    const got = await file.read(chunk, start)
    for (let at = 0; at < SEARCH_BYTES && at + BATCH_HEADER_BYTES <= got; at++) {
      const position = start + at
      if (magic(chunk, at) !== BATCH_MAGIC || headerFault(chunk, at, end.position - position) !== undefined) continue
      const offset = baseOffset(chunk, at)
      const size = batchBytes(chunk, at)
      // The value of a record can itself contain a valid batch. To rule out such a false match, check that another
      // batch or the end of the data follows.
      if (offset <= from.offset || (position !== claimedEnd && !isBatchEnd(position + size, expected))) continue
      const batch = new Uint8Array(size)
      await file.read(batch, position)
      // A batch that starts at `end.offset` is the one at the recovery point. Its base offset and leader epoch cannot
      // be checked against `expected`.
      const fault =
        checkBatch(batch, 0, size) ??
        (offset === end.offset
          ? undefined
          : baseOffsetOrEpochFault(batch, 0, { position, offset: from.offset }, expected))
      if (fault === undefined && !isMisplaced(batch, position, from, expected)) return { position, offset }
    }
  }
  return undefined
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
