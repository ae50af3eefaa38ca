// The in-memory state of one segment: its end, timestamps, indexes and corrupt ranges. Appends and recovery update this
// state, and reads use it.

import { batchBytes, lastOffset, maxTimestamp, recordCount } from '../../../src/lib/records/batch.ts'
import type { BatchBoundary } from './batch-scan.ts'
import type { CorruptRange } from './corruption.ts'
import type { PooledFile } from './pooled-file.ts'
import { OffsetIndex, TimeIndex } from './index-file.ts'
import { GapIndex, type GapIndexOptions } from './gap-index.ts'
import { SalvagingReader } from './salvaging-reader.ts'

export type SegmentFiles = readonly [log: PooledFile, index: PooledFile, timeIndex: PooledFile]

const NO_CORRUPT_RANGES: readonly CorruptRange[] = []

export class SegmentContent {
  readonly file: PooledFile
  /** Batches are read through this view of `file`. */
  readonly readable: SalvagingReader
  readonly gaps: GapIndex
  readonly offsetIndex: OffsetIndex
  readonly timeIndex: TimeIndex
  readonly baseOffset: number
  readonly #indexIntervalBytes: number
  /** The total size of the batches, excluding preallocated space. */
  sizeBytes: number
  nextOffset: number
  /** The largest record timestamp. Each timestamp field in this class is -1 until it has a value. */
  largestTimestamp = -1
  offsetOfLargestTimestamp: number
  /** The largest timestamp among the batches whose records were all removed by compaction. */
  emptiedTimestamp = -1
  /** The largest timestamp of the first batch. */
  firstTimestamp = -1
  bytesSinceIndexEntry = 0
  /**
   * A counter that is incremented when corruption is found, and when bytes may have been removed or replaced. A read in
   * progress restarts if the counter changes.
   */
  generation = 0
  isClosed = false
  /** True if a socket may refer to pages of the file. */
  wasSentFromCache = false
  /** The end of the bytes that a response may refer to, including responses from before the file was opened. */
  sharedEnd: number
  /** Counts the truncations and overwrites before `sharedEnd`. */
  sharedChanges = 0
  /** True if recovery skipped a corrupt range, whose records may be newer than `largestTimestamp`. */
  hasUnknownTimestamps = false
  /** The known corrupt ranges, ordered by offset. */
  corruptRanges = NO_CORRUPT_RANGES

  constructor([log, index, timeIndex]: SegmentFiles, options: GapIndexOptions, indexIntervalBytes: number) {
    const { baseOffset } = options
    this.file = log
    this.readable = new SalvagingReader(log)
    this.gaps = new GapIndex(options)
    this.offsetIndex = new OffsetIndex(index, baseOffset)
    this.timeIndex = new TimeIndex(timeIndex, baseOffset)
    this.baseOffset = baseOffset
    this.#indexIntervalBytes = indexIntervalBytes
    this.sizeBytes = log.size()
    this.sharedEnd = this.sizeBytes
    this.nextOffset = baseOffset
    this.offsetOfLargestTimestamp = baseOffset
  }

  get files(): SegmentFiles {
    return [this.file, this.offsetIndex.entries.file, this.timeIndex.entries.file]
  }
  get end(): BatchBoundary {
    return { position: this.sizeBytes, offset: this.nextOffset }
  }

  set end({ offset, position }: BatchBoundary) {
    this.sizeBytes = position
    this.nextOffset = offset
  }

  /** Updates the indexes, timestamps and size after a batch was appended. Throws DiskError. */
  appended(bytes: Uint8Array, at: number): void {
    const position = this.sizeBytes
    const last = lastOffset(bytes, at)
    this.trackTimestamp(bytes, at)
    if (position === 0) this.firstTimestamp = maxTimestamp(bytes, at)
    if (this.bytesSinceIndexEntry > this.#indexIntervalBytes) {
      this.offsetIndex.append(last, position)
      this.timeIndex.append(this.largestTimestamp, this.offsetOfLargestTimestamp)
      this.bytesSinceIndexEntry = 0
    }
    this.bytesSinceIndexEntry += batchBytes(bytes, at)
    this.sizeBytes += batchBytes(bytes, at)
    this.nextOffset = last + 1
  }

  trackTimestamp(bytes: Uint8Array, at: number): void {
    const timestamp = maxTimestamp(bytes, at)
    // Empty batches are tracked separately, because a time index entry must point to a record.
    if (recordCount(bytes, at) === 0) this.emptiedTimestamp = Math.max(this.emptiedTimestamp, timestamp)
    else if (timestamp > this.largestTimestamp) {
      this.largestTimestamp = timestamp
      this.offsetOfLargestTimestamp = lastOffset(bytes, at)
    }
  }

  /** Call this before changing bytes from `position` onward. Returns true if a response may refer to them. */
  beginChange(position: number): boolean {
    const isShared = position < this.sharedEnd
    if (isShared) this.sharedChanges++
    return isShared
  }

  corruptRangeAt(offset: number): CorruptRange | undefined {
    return this.corruptRanges.find(({ from, to }) => from.offset <= offset && offset < to.offset)
  }

  addCorruptRange(range: CorruptRange): void {
    this.corruptRanges = [...this.corruptRanges, range].sort((a, b) => a.from.offset - b.from.offset)
    this.file.trusted?.clear()
    this.generation++
  }

  removeCorruptRanges(shouldRemove: (range: CorruptRange) => boolean): void {
    if (this.corruptRanges.length > 0) this.corruptRanges = this.corruptRanges.filter((range) => !shouldRemove(range))
    this.hasUnknownTimestamps &&= this.corruptRanges.length > 0
    this.generation++
  }
}
