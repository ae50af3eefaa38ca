// Rebuilds the in-memory state of one segment. If the indexes can be trusted, only the last batches are read. Otherwise
// the file is scanned, a torn tail is truncated, and the indexes are rebuilt. The functions in this module reject with
// DiskError.

import { assert } from '../../../src/lib/base/assert.ts'
import { batchBytes, lastOffset, maxTimestamp } from '../../../src/lib/records/batch.ts'
import { headerFault } from '../../../src/lib/storage/batch-format.ts'
import type { SealedSegment } from '../../../src/lib/storage/log-layout.ts'
import { scanBatches, type BatchBoundary } from './batch-scan.ts'
import { preload, whenCached } from './cold-reads.ts'
import {
  headerAt,
  findEndOfCorruption,
  baseOffsetOrEpochFault,
  type SegmentExpectations,
  type KnownEpochs
} from './corruption.ts'
import type { SegmentContent } from './segment-content.ts'
import { InconsistentSegmentError, SegmentReader } from './segment-reader.ts'
import type { ReadableFile } from './salvaging-reader.ts'

const REWRITE_BYTES = 1024 * 1024

export interface InvalidTail {
  readonly file: ReadableFile
  readonly from: BatchBoundary
  readonly reason: string
  /** True if the tail has a sector that cannot be read, which a torn write does not explain. */
  readonly isUnreadable: boolean
}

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
  /** See `SegmentExpectations.isProtected`. */
  readonly isProtected?: boolean
  /** True for a compacted log that is not protected. */
  readonly hasUnlistedGaps?: boolean
  /** Returns an error message if the leader epoch of a batch that `epochs` does not cover is wrong. */
  epochFault?(bytes: Uint8Array, at: number): string | undefined
  /** Awaited before the tail of the file is removed. */
  beforeTruncation?(tail: InvalidTail): Promise<void>
  /** Called for every valid batch that is scanned. `bytes` is valid only during the call. */
  onBatch?(bytes: Uint8Array, at: number): void
}

export interface SegmentRecoveryResult {
  readonly truncatedBytes: number
  /** The reason why the file was truncated, or undefined if it was not. */
  readonly reason: string | undefined
}

/** Validates the order and size of the index files without reading the .log file. Returns the first problem found. */
export async function indexFault({ gaps, offsetIndex, timeIndex }: SegmentContent): Promise<string | undefined> {
  return (await offsetIndex.entries.check()).fault ?? (await timeIndex.entries.check()).fault ?? gaps.fault()
}

/**
 * Scans the batches after the last index entry to find the segment's end offset and timestamps. Resolves with the first
 * problem found, if any.
 */
export async function readTail(content: SegmentContent): Promise<string | undefined> {
  const { baseOffset, file, offsetIndex, readable, sizeBytes, timeIndex } = content
  const beyond = await whenCached(() => offsetIndex.endFault(sizeBytes))
  if (beyond !== undefined) return beyond
  const entry = offsetIndex.last
  const from = await whenCached(() => new SegmentReader(content).boundaryBefore(entry.offset + 1))
  if (from.position < entry.position) {
    return `${offsetIndex.entries.file.path}: the last entry (offset ${entry.offset}) does not match its batch`
  }
  await whenCached(() => readTimestamps(content))
  content.bytesSinceIndexEntry = sizeBytes - entry.position
  const { end, reason } = await scanBatches(readable, baseOffset, {
    from,
    endPosition: sizeBytes,
    batch: (bytes, at) => {
      content.trackTimestamp(bytes, at)
    }
  })
  if (reason !== undefined) return `${file.path} ${reason}`
  content.nextOffset = end.offset
  const agrees = await isLastTimeEntryValid(content)
  const mismatch = `${timeIndex.entries.file.path}: the last entry does not match its batch`
  return timeIndex.endFault(end.offset) ?? (agrees ? undefined : mismatch)
}

function isLastTimeEntryValid(content: SegmentContent): boolean | Promise<boolean> {
  const { timeIndex } = content
  return timeIndex.entries.count === 0 || whenCached(() => new SegmentReader(content).agreesWith(timeIndex.last))
}

/** Returns the batch boundary from which a scan finds every timestamp that the time index lacks. */
function afterLastTimeEntry(content: SegmentContent): BatchBoundary | Promise<BatchBoundary> {
  return whenCached(() => new SegmentReader(content).boundaryBefore(content.timeIndex.last.offset + 1))
}

/**
 * Returns an error message if an index has lost its last entries. Unless the checkpoint confirms the largest timestamp,
 * this reads all batches after the one that has it. Call it after `readTail`.
 */
export async function shortIndexFault(content: SegmentContent, known?: SealedSegment): Promise<string | undefined> {
  const { baseOffset, file, largestTimestamp, offsetIndex, readable, sizeBytes, timeIndex } = content
  const fault = `an index of ${file.path} is incomplete`
  if (timeIndex.last.timestamp < largestTimestamp) return fault
  if (known?.sizeBytes === sizeBytes) {
    const isSame = known.largestTimestamp === largestTimestamp && known.indexBytes === offsetIndex.entries.sizeBytes
    return isSame ? undefined : fault
  }
  const { reason } = await scanBatches(readable, baseOffset, {
    from: await afterLastTimeEntry(content),
    batch: (bytes, at) => content.trackTimestamp(bytes, at)
  })
  return content.largestTimestamp === largestTimestamp ? reason : fault
}

/** Loads the largest timestamp from the time index, and the first timestamp from the first batch. */
function readTimestamps(content: SegmentContent): void {
  const { offset, timestamp } = content.timeIndex.last
  const header = content.sizeBytes === 0 ? undefined : headerAt(content.readable, 0)
  const isValid = header !== undefined && headerFault(header, 0, content.sizeBytes) === undefined
  content.largestTimestamp = timestamp
  content.offsetOfLargestTimestamp = offset
  content.firstTimestamp = isValid ? maxTimestamp(header) : -1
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
  const { file, gaps, readable } = content
  const fileBytes = file.size()
  const durableEnd = Math.min(recoveryPoint, nextSegment ?? Infinity)
  const isSealed = durableEnd === nextSegment
  const expected: SegmentExpectations = {
    file: readable,
    gaps,
    epochs,
    logStartOffset,
    end: { position: fileBytes, offset: durableEnd },
    hasTail: !isSealed,
    nextSegment,
    isProtected: request.isProtected === true
  }
  const fault = (bytes: Uint8Array, at: number, before: BatchBoundary) => {
    const endsEarly =
      isSealed && before.position + batchBytes(bytes, at) === fileBytes && lastOffset(bytes, at) + 1 < durableEnd
    // Either later batches are missing, or this one has moved into an unlisted gap.
    if (endsEarly && request.hasUnlistedGaps === true) return `the batch ends before the next segment, ${durableEnd}`
    return baseOffsetOrEpochFault(bytes, at, before, expected) ?? request.epochFault?.(bytes, at)
  }
  await gaps.dropInvalid()
  await rewind(content, skipsDurable ? recoveryPoint : 0)
  let unsyncedFrom: number | undefined
  for (;;) {
    const start = content.end
    const { end: from, reason } = await scanBatches(readable, content.baseOffset, {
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
    if ((reason !== undefined || isSealed) && from.offset < durableEnd) {
      // The range must include the compaction gap before the batch, which a scan from an index entry has not seen.
      if (from.position === start.position && start.position > 0 && content.corruptRanges.length === 0) {
        await rewind(content, start.offset)
        continue
      }
      const to = await findEndOfCorruption(from, expected)
      content.addCorruptRange({ from, to, reason: reason ?? 'the batches are missing' })
      content.hasUnknownTimestamps = true
      content.end = to
      continue
    }
    if (reason !== undefined) {
      const isUnreadable = readable.unreadableEnd > from.position
      await request.beforeTruncation?.({ file: readable, from, reason, isUnreadable })
      await file.truncate(from.position)
    }
    await gaps.truncateTo(from.offset)
    if (unsyncedFrom !== undefined) await rewriteFrom(content, unsyncedFrom)
    return { truncatedBytes: fileBytes - file.size(), reason }
  }
}

/** Rewinds the segment state to a batch boundary before `offset`. It uses the last boundary that both indexes cover. */
async function rewind(content: SegmentContent, offset: number): Promise<void> {
  const { baseOffset, offsetIndex, timeIndex } = content
  content.removeCorruptRanges(() => true)
  for (const index of [offsetIndex, timeIndex]) {
    if (index.entries.count + index.entries.file.size() === 0) continue
    await index.entries.truncate(offset > baseOffset ? (await index.entries.check()).rising : 0)
    await preload(() => index.requireTruncatable(offset))
    await index.truncateTo(offset)
  }
  if (!(await isLastTimeEntryValid(content))) await timeIndex.entries.truncate(0)
  // A crash may have lost more entries from the time index than from the offset index. The scan must start at the last
  // time index entry, because later timestamps are unknown.
  const from = await afterLastTimeEntry(content)
  const countKept = () => offsetIndex.entries.countWhile(([, position]) => position <= from.position)
  await offsetIndex.entries.truncate(from.position === 0 ? 0 : await whenCached(countKept))
  content.end = from
  content.bytesSinceIndexEntry = 0
  content.emptiedTimestamp = -1
  await whenCached(() => readTimestamps(content))
}

async function rewriteFrom({ file, sizeBytes: end }: SegmentContent, from: number): Promise<void> {
  const chunk = new Uint8Array(Math.min(REWRITE_BYTES, end - from))
  for (let position = from; position < end;) {
    const got = await file.read(chunk.subarray(0, end - position), position)
    if (got === 0) throw new InconsistentSegmentError(file.path, position, 'unexpected end of file')
    file.writeNow([chunk.subarray(0, got)], position)
    position += got
  }
}
