// Restores the in-memory state of one segment. If the indexes can be trusted, only the last batches are read. Otherwise
// the file is scanned, a torn tail is truncated, and the indexes are rebuilt. The functions in this module reject with
// DiskError.

import { assert } from '../../../src/base/assert.ts'
import { BATCH_HEADER_BYTES, batchBytes, lastOffset, maxTimestamp } from '../../../src/records/batch.ts'
import { headerFault } from '../../../src/storage/batch-format.ts'
import { scanBatches, type BatchBoundary } from './batch-scan.ts'
import {
  earlyEndFault,
  earlyStartFault,
  headerAt,
  isLastBatch,
  findNextValidBatch,
  baseOffsetOrEpochFault,
  type SegmentExpectations,
  type KnownEpochs
} from './corruption.ts'
import type { SegmentContent } from './segment-content.ts'
import { InconsistentSegmentError, SegmentReader } from './segment-reader.ts'

const REWRITE_BYTES = 1024 * 1024

export interface RecoveryRequest {
  /**
   * All batches before this offset are known to have been flushed to disk (default: 0). An invalid batch before this
   * offset is therefore corrupt. Recovery does not truncate such a batch, but keeps it for repair.
   */
  readonly recoveryPoint?: number
  /** The base offset of the next segment, or undefined for the active segment. */
  readonly nextSegment?: number | undefined
  /** The leader epochs of the batches before the recovery point. */
  readonly epochs?: KnownEpochs | undefined
  /** If set, a segment that starts after this offset must not start in the middle of a batch. */
  readonly logStartOffset?: number
  /**
   * If true, the scan starts at an index entry shortly before the recovery point instead of at the start of the file.
   */
  readonly skipsDurable?: boolean
  /** Called for every valid batch that is scanned. `bytes` is valid only during the call. */
  onBatch?(bytes: Uint8Array, at: number): void
}

export interface SegmentRecoveryResult {
  readonly truncatedBytes: number
  /** The reason why the file was truncated, or undefined if it was not. */
  readonly reason: string | undefined
}

/** Validates the order and size of both index files without reading the .log file. Returns the first problem found. */
export async function indexFault({ offsetIndex, timeIndex }: SegmentContent): Promise<string | undefined> {
  return (await offsetIndex.entries.check()).fault ?? (await timeIndex.entries.check()).fault
}

/**
 * Scans the batches after the last index entry to find the segment's end offset and timestamps. Resolves with the first
 * problem found, if any.
 */
export async function readTail(content: SegmentContent): Promise<string | undefined> {
  const { baseOffset, file, offsetIndex, sizeBytes, timeIndex } = content
  const beyond = offsetIndex.endFault(sizeBytes)
  if (beyond !== undefined) return beyond
  const entry = offsetIndex.last
  const from = new SegmentReader(content).boundaryBefore(entry.offset + 1)
  if (from.position < entry.position) {
    return `${offsetIndex.entries.file.path}: the last entry (offset ${entry.offset}) does not match its batch`
  }
  readTimestamps(content)
  content.bytesSinceIndexEntry = sizeBytes - entry.position
  const { end, reason } = await scanBatches(file, baseOffset, {
    from,
    endPosition: sizeBytes,
    batch: (bytes, at) => {
      content.trackTimestamp(bytes, at)
    }
  })
  if (reason !== undefined) return `${file.path} ${reason}`
  content.nextOffset = end.offset
  return timeIndex.endFault(end.offset)
}

/** Loads the largest timestamp from the time index, and the first timestamp from the first batch. */
function readTimestamps(content: SegmentContent): void {
  const { offset, timestamp } = content.timeIndex.last
  content.largestTimestamp = timestamp
  content.offsetOfLargestTimestamp = offset
  content.firstTimestamp = -1
  if (content.sizeBytes === 0) return
  const header = headerAt(content.file, 0)
  if (headerFault(header, 0, content.sizeBytes) === undefined) content.firstTimestamp = maxTimestamp(header)
}

/**
 * Truncates the file at the first torn, corrupt or out-of-order batch at or after the recovery point, and rebuilds both
 * indexes. Nothing is synced.
 *
 * The batches from the recovery point onward are written again, in case an earlier fsync failed. After such a failure
 * the kernel marks the pages as clean. They remain readable until a reboot, but another fsync would not write them to
 * disk.
 */
export async function recoverContent(
  content: SegmentContent,
  request: RecoveryRequest
): Promise<SegmentRecoveryResult> {
  const { epochs, logStartOffset = Infinity, nextSegment, recoveryPoint = 0, skipsDurable = false } = request
  const { file } = content
  const fileBytes = file.size()
  const durableEnd = Math.min(recoveryPoint, nextSegment ?? Infinity)
  const expected: SegmentExpectations = {
    file,
    epochs,
    logStartOffset,
    end: { position: fileBytes, offset: nextSegment ?? recoveryPoint }
  }
  const isSealed = durableEnd === nextSegment
  const fault = (bytes: Uint8Array, at: number, before: BatchBoundary) => {
    if (before.offset >= durableEnd) {
      // A batch that starts early would end the log in the middle of the leader's batch. If it has a successor, it is
      // kept, because a read then finds it and it is repaired.
      const earlyStart = earlyStartFault(bytes, at, before.offset, logStartOffset)
      return earlyStart !== undefined && isLastBatch(bytes, at, before.position, expected) ? earlyStart : undefined
    }
    const known = lastOffset(bytes, at) < durableEnd ? expected : { ...expected, epochs: undefined }
    return (
      baseOffsetOrEpochFault(bytes, at, before, known) ??
      (isSealed ? earlyEndFault(bytes, at, before.position, expected) : undefined)
    )
  }
  await rewind(content, skipsDurable ? recoveryPoint : 0)
  let unsyncedFrom: number | undefined
  for (;;) {
    const start = content.end
    const { end: from, reason } = await scanBatches(file, content.baseOffset, {
      from: start,
      fault,
      batch: (bytes, at, position) => {
        if (lastOffset(bytes, at) >= recoveryPoint) unsyncedFrom ??= position
        content.appended(bytes, at)
        request.onBatch?.(bytes, at)
      }
    })
    assert(
      from.position === content.sizeBytes,
      () => `the scan ended at position ${from.position}, but the segment size is ${content.sizeBytes}`
    )
    if (reason !== undefined && from.offset < durableEnd) {
      // The range must include the compaction gap before the batch, which a scan from an index entry has not seen.
      if (from.position === start.position && start.position > 0 && content.corruptRanges.length === 0) {
        await rewind(content, start.offset)
        continue
      }
      const to = await findEndOfCorruption(from, { durableEnd, isSealed }, expected)
      content.addCorruptRange({ from, to, reason })
      content.end = to
      continue
    }
    if (reason !== undefined) await file.truncate(from.position)
    if (unsyncedFrom !== undefined) await rewriteFrom(content, unsyncedFrom)
    return { truncatedBytes: fileBytes - file.size(), reason }
  }
}

/** Rewinds the segment state to a batch boundary before `offset`. It uses the last boundary that both indexes cover. */
async function rewind(content: SegmentContent, offset: number): Promise<void> {
  const { baseOffset, offsetIndex, timeIndex } = content
  const reader = new SegmentReader(content)
  content.removeCorruptRanges(() => true)
  for (const index of [offsetIndex, timeIndex]) {
    if (index.entries.count + index.entries.file.size() === 0) continue
    await index.entries.truncate(offset > baseOffset ? (await index.entries.check()).rising : 0)
    await index.truncateTo(offset)
  }
  if (timeIndex.entries.count > 0 && !reader.agreesWith(timeIndex.last)) await timeIndex.entries.truncate(0)
  // A crash may have lost more entries from the time index than from the offset index. The scan must start at the last
  // time index entry, because later timestamps are unknown.
  const from = reader.boundaryBefore(timeIndex.last.offset + 1)
  await offsetIndex.entries.truncate(
    from.position === 0 ? 0 : offsetIndex.entries.countWhile(([, position]) => position <= from.position)
  )
  content.end = from
  content.bytesSinceIndexEntry = 0
  content.emptiedTimestamp = -1
  readTimestamps(content)
}

/**
 * Returns the end of the corrupt range that starts at `from`. The range never extends past `durableEnd`, because other
 * replicas may not have the later batches.
 */
async function findEndOfCorruption(
  from: BatchBoundary,
  {
    durableEnd,
    isSealed
  }: {
    readonly durableEnd: number
    readonly isSealed: boolean
  },
  expected: SegmentExpectations
): Promise<BatchBoundary> {
  const next = await findNextValidBatch(from, expected)
  if (next !== undefined && next.offset <= durableEnd) return next
  const { end, file } = expected
  if (isSealed) return end
  // The file may end in preallocated space or a torn write, so use the batch's length field to find the end of the
  // range. If that field is corrupt too, the repair rewrites the whole segment.
  const claimedEnd = from.position + Math.max(batchBytes(headerAt(file, from.position)), BATCH_HEADER_BYTES)
  // End the range at least one byte before the next valid batch. If the range ended exactly at that batch, the scan
  // would accept the batch and mistake the missing offsets for a compaction gap.
  return { position: Math.min(claimedEnd, next === undefined ? end.position : next.position - 1), offset: durableEnd }
}

async function rewriteFrom({ file, sizeBytes: end }: SegmentContent, from: number): Promise<void> {
  const chunk = new Uint8Array(Math.min(REWRITE_BYTES, end - from))
  for (let position = from; position < end; ) {
    const got = await file.read(chunk.subarray(0, end - position), position)
    if (got === 0) throw new InconsistentSegmentError(file.path, position, 'unexpected end of file')
    file.writeNow([chunk.subarray(0, got)], position)
    position += got
  }
}
