// A log segment, consisting of one .log file and its indexes. This module creates, opens, appends to, truncates and
// closes segments. See segment-reader.ts for reads and segment-recovery.ts for recovery.
//
// Appends write synchronously to the page cache or to a write-behind buffer, and `sync` makes them durable. After a
// DiskError the segment is in an unknown state and must no longer be used.
//
// A new log does not create its index files until the first batch is appended, because file creation is the main cost
// of a new partition.

import { assert } from '../../../src/lib/base/assert.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { DiskError, isOutOfSpace, type Timers } from '../../../src/lib/ports.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset as batchBaseOffset,
  batchBytes,
  lastOffset
} from '../../../src/lib/records/batch.ts'
import { preallocation } from '../../../src/lib/records/preallocation.ts'
import { headerFault, offsetFault } from '../../../src/lib/storage/batch-format.ts'
import {
  DELETED_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX,
  type CLEANED_SUFFIX
} from '../../../src/lib/storage/file-names.ts'
import type { SegmentSummary } from '../../../src/lib/storage/log-summaries.ts'
import type { ListedSegment, SealedSegment } from '../../../src/lib/storage/log-layout.ts'
import { findBatchRange, type BatchRange, type RangeDependencies, type RangeRequest } from './batch-range.ts'
import { preload, whenCached } from './cold-reads.ts'
import { headerAt, type CorruptRange, type LogExpectations } from './corruption.ts'
import type { PooledFile } from './pooled-file.ts'
import type { TimestampOffset } from './index-file.ts'
import { SegmentContent } from './segment-content.ts'
import {
  InconsistentSegmentError,
  SEARCH_BYTES,
  SegmentReader,
  type SegmentRead,
  type SegmentReadRequest
} from './segment-reader.ts'
import {
  indexFault,
  readTail,
  recoverContent,
  shortIndexFault,
  type SegmentRecoveryResult,
  type RecoveryRequest
} from './segment-recovery.ts'
import type { GapIndex, GapIndexOptions } from './gap-index.ts'
import { checkIndexes } from './index-check.ts'
import { SalvagingReader } from './salvaging-reader.ts'
import type { SearchBatches } from './timestamp-search.ts'

export interface SegmentOptions extends GapIndexOptions {
  /**
   * A suffix for the names of the segment's files. The suffix shows that the segment is not yet part of the log.
   * `renameToFinalNames` removes the suffix.
   */
  readonly suffix?: typeof CLEANED_SUFFIX
  /** The approximate number of log bytes between two index entries (at least 0). */
  readonly indexIntervalBytes: number
  /**
   * Whether to preallocate file space, which is faster if every append is synced (see src/lib/records/preallocation.ts).
   */
  readonly preallocates: boolean
}

/**
 * How an append is written:
 *   - `synced`: to the page cache, and a sync of this file will make it durable.
 *   - `journaled`: to the page cache, and the journal will make it durable, so preallocation would be wasted.
 *   - `write-behind`: like `journaled`, but it may be lost if the process is killed before it is flushed.
 */
export type WriteMode = 'synced' | 'journaled' | 'write-behind'

const KINDS = [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX] as const

function isIndex(kind: number): boolean {
  return KINDS[kind] !== LOG_SUFFIX
}

function filePaths({ dir, baseOffset }: SegmentOptions, suffix: string): readonly string[] {
  // join() produces a flat string, whereas a template literal would keep all of its parts in memory.
  return KINDS.map((kind) => [dir, '/', offsetFileName(baseOffset, kind), suffix].join(''))
}

/** Opens the files of an existing segment, and creates missing indexes. `missing` describes such an index. */
async function openFiles(options: SegmentOptions) {
  const files: PooledFile[] = []
  let missing: string | undefined
  try {
    for (const [kind, path] of filePaths(options, options.suffix ?? '').entries()) {
      const file = await options.files.openAsync(path).catch((error: unknown) => {
        if (!isIndex(kind) || !(error instanceof DiskError) || error.code !== 'ENOENT') throw error
        const isEmpty = files[0]!.size() === 0
        if (isEmpty && options.baseOffset === 0) return options.files.deferred(path)
        if (isEmpty) return createOrDefer(options, path)
        missing = `index file ${path} is missing`
        return options.files.create(path)
      })
      files.push(file)
    }
  } catch (error) {
    for (const file of files) file.close().catch(noop)
    throw error
  }
  return { files, missing }
}

/** Creates an empty index. On a full disk it defers that, because the log must open for retention to free space. */
function createOrDefer({ files }: SegmentOptions, path: string): PooledFile {
  try {
    return files.create(path)
  } catch (error) {
    if (!isOutOfSpace(error)) throw error
    return files.deferred(path)
  }
}

/** Returns false if the first sector of a file is unreadable. Such an index is rebuilt in a new file. */
async function isReadable(file: PooledFile): Promise<boolean> {
  const reader = new SalvagingReader(file)
  if (file.size() > 0) await reader.read(new Uint8Array(1), 0)
  return reader.unreadableEnd === 0
}

export class Segment {
  readonly #options: SegmentOptions
  readonly #content: SegmentContent
  #needsRecovery: string | undefined
  /** True during a truncation or recovery, when appends are not allowed. */
  #changing = false
  /** See `isAsSummarized`. */
  #isAsSummarized = false
  /**
   * The wall clock time of this process's first append to the segment, and the time of the latest append. Each is -1 if
   * unknown.
   */
  #firstWriteMs = -1
  #lastWriteMs = -1
  #isWriteTimeUnknown = false
  /** See `markOutdated`. */
  #expected: SealedSegment | undefined
  /** Set before compaction or a repair replaces the segment. */
  mayBeReplaced = false
  /** Set on the first old segment and on the new one while a replacement is being committed. */
  replacement: ListedSegment['replacement']

  /** Calls `fileOf` for each file in the order of `KINDS`. If a call throws, the files opened so far are closed. */
  private constructor(options: SegmentOptions, fileOf: (path: string, kind: number) => PooledFile) {
    const files: PooledFile[] = []
    try {
      for (const path of filePaths(options, options.suffix ?? '')) files.push(fileOf(path, files.length))
    } catch (error) {
      for (const file of files) file.close().catch(noop)
      throw error
    }
    this.#options = options
    this.#content = new SegmentContent([files[0]!, files[1]!, files[2]!], options, options.indexIntervalBytes)
  }

  /**
   * Synchronously creates an empty segment, which is durable once its directory is synced. Throws DiskError EEXIST if
   * the segment already exists.
   */
  static createNow(options: SegmentOptions): Segment {
    return new Segment(options, (path) => options.files.create(path))
  }

  /** Creates the first segment of an empty log. Like `createNow`, but defers creating the index files. */
  static createFirst(options: SegmentOptions): Segment {
    return new Segment(options, (path, kind) =>
      isIndex(kind) ? options.files.deferred(path) : options.files.create(path)
    )
  }

  /** Creates a segment from its `summary` without accessing its files. `isSynced` refers to the .log file. */
  static fromSummary(options: SegmentOptions, summary: SegmentSummary, isSynced = true): Segment {
    const { baseOffset: _base, sizeBytes, indexBytes, timeIndexBytes, ...known } = summary
    const sizes = [sizeBytes, indexBytes, timeIndexBytes]
    const segment = new Segment(options, (path, kind) =>
      isIndex(kind) && sizeBytes === 0
        ? options.files.deferred(path)
        : options.files.known(path, sizes[kind]!, isSynced || isIndex(kind))
    )
    Object.assign(segment.#content, known)
    segment.#isAsSummarized = true
    return segment
  }

  /**
   * Opens an existing segment. Indexes that look valid are trusted, and only the batches after their last entry are
   * read. Sets `needsRecovery` if the files are inconsistent or a `recoveryReason` is given. Rejects with DiskError,
   * whose code is ENOENT if the .log file is missing.
   */
  static async open(options: SegmentOptions, recoveryReason?: string): Promise<Segment> {
    const { files, missing } = await openFiles(options)
    const segment = new Segment(options, (_path, kind) => files[kind]!)
    try {
      if (!(await isReadable(files[1]!)) || !(await isReadable(files[2]!))) {
        await segment.close()
        await segment.removeIndexes()
        return await Segment.open(options, recoveryReason)
      }
      segment.#needsRecovery =
        recoveryReason ?? missing ?? (await segment.indexFault()) ?? (await readTail(segment.#content))
      return segment
    } catch (error) {
      await segment.close().catch(noop)
      throw error
    }
  }

  get baseOffset(): number {
    return this.#options.baseOffset
  }
  get sizeBytes(): number {
    return this.#content.sizeBytes
  }
  /** The .log file. */
  get file(): Pick<PooledFile, 'isSynced' | 'readNow' | 'writeOut'> {
    return this.#content.file
  }
  get gaps(): Pick<GapIndex, 'find' | 'isDirty' | 'isEnabled'> {
    return this.#content.gaps
  }
  /** True if a sector of the .log file could not be read. */
  get hasReadErrors(): boolean {
    return this.#content.readable.unreadableEnd > 0
  }
  /** See `SegmentContent.wasSentFromCache`. */
  get wasSentFromCache(): boolean {
    return this.#content.wasSentFromCache
  }
  /** See `SegmentContent.hasUnknownTimestamps`. */
  get hasUnknownTimestamps(): boolean {
    return this.#content.hasUnknownTimestamps
  }
  /** The size of the .log file, including the preallocated space after the last batch. */
  get fileBytes(): number {
    return this.#content.file.size()
  }
  /** The size of the larger of the two indexes. */
  get indexBytes(): number {
    return Math.max(this.#content.offsetIndex.entries.sizeBytes, this.#content.timeIndex.entries.sizeBytes)
  }

  /** The offset after the last batch, or the base offset if the segment is empty. */
  get nextOffset(): number {
    return this.#content.nextOffset
  }
  /**
   * The largest record timestamp, or -1 if there is none. If compaction removed all records, it is the largest
   * timestamp of the removed records.
   */
  get largestTimestamp(): number {
    const { emptiedTimestamp, largestTimestamp } = this.#content
    return largestTimestamp < 0 ? emptiedTimestamp : largestTimestamp
  }

  /** The largest timestamp of the records that compaction has kept, or -1 if there is none. */
  get largestRetainedTimestamp(): number {
    return this.#content.largestTimestamp
  }

  /** The last offset of the first batch that has the largest timestamp, or the base offset if there is no timestamp. */
  get offsetOfLargestTimestamp(): number {
    return this.#content.offsetOfLargestTimestamp
  }
  /** The largest timestamp of the first batch, or undefined if the segment is empty or that batch has no timestamp. */
  get firstTimestamp(): number | undefined {
    return this.#content.firstTimestamp < 0 ? undefined : this.#content.firstTimestamp
  }

  /**
   * The reason why the segment must be recovered before use, if any. The segment's other properties are invalid until
   * it has been recovered.
   */
  get needsRecovery(): string | undefined {
    return this.#needsRecovery
  }
  /** The corrupt ranges found so far by reads and recovery, ordered by offset. */
  get corruptRanges(): readonly CorruptRange[] {
    return this.#content.corruptRanges
  }
  /**
   * A counter that changes when bytes may have been removed or replaced, or when corruption is found. Appends do not
   * change it.
   */
  get generation(): number {
    return this.#content.generation
  }

  /** True if the segment is unchanged since `seal` or since it was loaded from a summary. */
  get isAsSummarized(): boolean {
    return this.#isAsSummarized
  }

  /** A summary of the segment. It matches the files on disk while `isAsSummarized` holds. */
  get summary(): SegmentSummary {
    const {
      baseOffset,
      bytesSinceIndexEntry,
      emptiedTimestamp,
      firstTimestamp,
      largestTimestamp,
      nextOffset,
      offsetIndex,
      offsetOfLargestTimestamp,
      sizeBytes,
      timeIndex
    } = this.#content
    return {
      baseOffset,
      nextOffset,
      sizeBytes,
      indexBytes: offsetIndex.entries.sizeBytes,
      timeIndexBytes: timeIndex.entries.sizeBytes,
      bytesSinceIndexEntry,
      firstTimestamp,
      largestTimestamp,
      offsetOfLargestTimestamp,
      emptiedTimestamp
    }
  }

  /** What recovery may expect of this segment once it is sealed, or undefined if the files may change. */
  get expectation(): SealedSegment | undefined {
    return this.mayBeReplaced ? undefined : (this.#expected ?? (this.hasUnknownTimestamps ? undefined : this.summary))
  }

  get listing(): ListedSegment {
    const { baseOffset, replacement } = this
    return { baseOffset, replacement, mayHaveGaps: replacement !== undefined || this.#content.gaps.mayExist }
  }

  /** Returns the current paths of the three files. */
  files(): readonly string[] {
    return this.#content.files.map(({ path }) => path)
  }
  /** Checks the segment's files that are not open. Rejects with DiskError if one is missing or has the wrong size. */
  async confirmFiles(): Promise<void> {
    for (const file of this.#content.files) await whenCached(() => file.confirm())
  }
  /** Validates both indexes and resolves with the first problem found. Must not run concurrently with a truncation. */
  indexFault(): Promise<string | undefined> {
    return indexFault(this.#content)
  }

  /** See `shortIndexFault`. */
  shortIndexFault(known: SealedSegment | undefined): Promise<string | undefined> {
    return shortIndexFault(this.#content, known)
  }

  /** See `checkIndexes`. `bytes` is the result of a read at `offset`. Must not run concurrently with a truncation. */
  async checkIndexes(offset: number, bytes: Uint8Array): Promise<string | undefined> {
    const content = this.#content
    const { generation } = content
    const checked = whenCached(() =>
      content.generation === generation
        ? checkIndexes(content, new SegmentReader(content).find(offset), bytes)
        : undefined
    )
    const fault = checked instanceof Promise ? await checked : checked
    if (content.gaps.isDirty) await content.gaps.sync()
    return fault
  }

  /** Returns true if the time index is correct for a batch before `endOffset` whose largest timestamp is `timestamp`. */
  coversTimestamp(timestamp: number, endOffset: number): boolean {
    const { largestTimestamp, timeIndex } = this.#content
    return timestamp <= largestTimestamp && timeIndex.lookup(timestamp).offset < endOffset
  }

  /** Deletes the offset and time indexes, so that the next recovery rebuilds them. */
  async removeIndexes(): Promise<void> {
    for (const path of this.files().slice(1)) await this.#options.files.disk.remove(path)
  }

  /** Returns true if indexing one more batch could grow an index beyond `maxBytes` (segment.index.bytes). */
  isIndexFull(maxBytes: number): boolean {
    const { offsetIndex, timeIndex } = this.#content
    // The time index reserves room for the entry that `sealIndexes` adds.
    return offsetIndex.entries.sizeBytes + 8 > maxBytes || timeIndex.entries.sizeBytes + 2 * 12 > maxBytes
  }

  // ---- age ------------------------------------------------------------------------------------------------

  get firstWriteMs(): number {
    return this.#firstWriteMs
  }
  /** The largest record timestamp or, if there is none, the time of the last write. It is -1 if neither is known. */
  get newestMs(): number {
    if (this.hasUnknownTimestamps) return Math.max(this.largestTimestamp, this.#lastWriteMs)
    return this.largestTimestamp < 0 ? this.#lastWriteMs : this.largestTimestamp
  }

  /** The time of the last write, or -1 until `loadWriteTime` if this process has not written to the segment. */
  get writtenMs(): number {
    return this.#lastWriteMs
  }

  recordWriteTime(nowMs: number): void {
    if (this.#firstWriteMs < 0) this.#firstWriteMs = nowMs
    this.#lastWriteMs = nowMs
  }

  /** Makes `loadWriteTime` take the present time. Recovery cannot, because the time is not agreed yet. */
  forgetWriteTime(): void {
    this.#isWriteTimeUnknown = true
  }

  /** True if the segment has records but `newestMs` is still unknown. Call `loadWriteTime` to determine it. */
  get needsWriteTime(): boolean {
    return (this.newestMs < 0 || this.#isWriteTimeUnknown) && this.sizeBytes > 0
  }

  async lastWriteMs(nowMs: number): Promise<number> {
    if (this.#lastWriteMs < 0) await this.loadWriteTime(nowMs)
    return this.#lastWriteMs
  }

  /** Loads the last write time from the file's mtime. Uses `nowMs` if the disk does not track modification times. */
  async loadWriteTime(nowMs: number): Promise<void> {
    const modifiedMs = (await this.#options.files.disk.modifiedMs?.(this.#content.file.path)) ?? nowMs
    this.#lastWriteMs = Math.max(this.#lastWriteMs, this.#isWriteTimeUnknown ? nowMs : Math.min(modifiedMs, nowMs))
    this.#isWriteTimeUnknown = false
  }

  /**
   * Copies the last write time from the `replaced` segments, so that rewriting records without timestamps does not
   * extend their retention.
   */
  async inheritWriteTime(replaced: readonly Segment[], nowMs: number): Promise<void> {
    if (this.largestTimestamp >= 0) return
    for (const segment of replaced) {
      if (segment.needsWriteTime) await segment.loadWriteTime(nowMs)
      this.#lastWriteMs = Math.max(this.#lastWriteMs, segment.newestMs)
    }
    await this.#options.files.disk.setModifiedMs?.(this.#content.file.path, Math.min(this.#lastWriteMs, nowMs))
  }

  // ---- append ---------------------------------------------------------------------------------------------

  /** Interrupts the current lookup (see cold-reads.ts) unless an append would not wait for the disk. */
  requireAppendable(): void {
    const { file, gaps, nextOffset, sizeBytes, timeIndex } = this.#content
    file.requireWritable(sizeBytes)
    timeIndex.entries.requireLast()
    gaps.requireWritable(nextOffset)
  }

  /**
   * Appends one batch, which starts at index `at` in `bytes` and is `length` bytes long. The batch's base offset must
   * be at least `nextOffset`. Throws DiskError.
   */
  append(bytes: Uint8Array, at: number, length: number, mode: WriteMode = 'synced'): void {
    this.#checkAppend(bytes, at, length, this.nextOffset)
    this.#content.gaps.add(this.nextOffset, batchBaseOffset(bytes, at))
    this.#write(at === 0 && length === bytes.length ? bytes : bytes.subarray(at, at + length), mode)
    this.#content.file.trustWritten(this.sizeBytes, this.sizeBytes + length)
    this.#content.appended(bytes, at)
  }

  /** Appends all batches in `bytes` with a single write. They must start at or after `nextOffset`. Throws DiskError. */
  appendAll(bytes: Uint8Array): void {
    let next = this.nextOffset
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      this.#checkAppend(bytes, at, batchBytes(bytes, at), next)
      this.#content.gaps.add(next, batchBaseOffset(bytes, at))
      next = lastOffset(bytes, at) + 1
    }
    this.#write(bytes, 'synced')
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) this.#content.appended(bytes, at)
  }

  #write(bytes: Uint8Array, mode: WriteMode): void {
    const { file, sizeBytes } = this.#content
    if (sizeBytes === 0) for (const index of this.#content.files.slice(1)) index.ensureExists()
    this.#isAsSummarized = false
    this.#content.gaps.writeOut()
    if (mode === 'write-behind') return file.writeBehind(bytes, sizeBytes)
    const preallocates = this.#options.preallocates && mode === 'synced'
    const zeros = preallocates ? preallocation(sizeBytes, bytes.length, file.size()) : undefined
    file.writeNow(zeros === undefined ? [bytes] : [bytes, zeros], sizeBytes)
  }

  #checkAppend(bytes: Uint8Array, at: number, length: number, next: number): void {
    assert(
      this.#needsRecovery === undefined && !this.#changing && !this.#content.isClosed,
      () => `cannot append to ${this.#content.file.path}: ${this.#needsRecovery ?? 'it is closed or being modified'}`
    )
    assert(
      length >= BATCH_HEADER_BYTES && length === batchBytes(bytes, at) && at + length <= bytes.length,
      () => `the ${length} bytes at index ${at} must be exactly one batch`
    )
    const fault = offsetFault(bytes, at, { nextOffset: next, segmentBase: this.baseOffset })
    assert(fault === undefined, () => `cannot append a batch with invalid offsets: ${fault}`)
  }

  /** Appends the largest timestamp to the time index. Called when the segment is rolled or about to be closed. */
  sealIndexes(): void {
    if (this.#isAsSummarized) return
    const { largestTimestamp, offsetOfLargestTimestamp, timeIndex } = this.#content
    timeIndex.append(largestTimestamp, offsetOfLargestTimestamp)
  }

  // ---- recover and repair ---------------------------------------------------------------------------------

  /** Recovers the segment (see `recoverContent`), then syncs its batches and, if it is sealed, its indexes. */
  async recover(request: RecoveryRequest = {}): Promise<SegmentRecoveryResult> {
    this.#begin()
    const recovered = await recoverContent(this.#content, request)
    await this.#content.gaps.sync()
    // Even the batches before the recovery point may be only in the page cache, if the disk has lost the journal.
    if (request.nextSegment !== undefined) await this.seal()
    else if (this.sizeBytes > 0 || this.nextOffset !== request.recoveryPoint || recovered.truncatedBytes > 0)
      await this.sync()
    this.#needsRecovery = undefined
    this.#changing = false
    return recovered
  }

  #begin(): void {
    assert(
      !this.#changing && !this.#content.isClosed,
      'the segment must be open, with no other truncation or recovery in progress'
    )
    this.#changing = true
    this.#expected = undefined
    this.#isAsSummarized = false
    this.#content.generation++
    this.#content.file.trusted?.clear()
  }

  /** Marks all batches as corrupt, because the file is an earlier version of the segment that `expected` describes. */
  markOutdated(expected: SealedSegment): void {
    const content = this.#content
    const reason = `the file has ${this.sizeBytes} bytes, but had ${expected.sizeBytes} after its compaction`
    content.removeCorruptRanges(() => true)
    content.addCorruptRange({ from: { position: 0, offset: this.baseOffset }, to: content.end, reason })
    content.hasUnknownTimestamps = true
    this.#expected = expected
  }

  /** Marks the intact batch at [fromOffset, toOffset) as corrupt, so that a repair replaces it. Throws DiskError. */
  markCorrupt(fromOffset: number, toOffset: number, reason: string): void {
    const { bytes, offset, position } = new SegmentReader(this.#content).find(fromOffset)
    this.#content.addCorruptRange({
      from: { offset, position },
      to: { position: position + bytes, offset: toOffset },
      reason
    })
  }

  /** Resolves with true if the disk now returns the bytes of `range` without an error. */
  async isReadable({ from, to }: CorruptRange): Promise<boolean> {
    const reader = new SalvagingReader(this.#content.file)
    const chunk = new Uint8Array(SEARCH_BYTES)
    for (let { position } = from; position < to.position && reader.unreadableEnd === 0; position += chunk.length) {
      await reader.read(chunk.subarray(0, to.position - position), position)
    }
    return reader.unreadableEnd === 0
  }

  /** Loads what `overwrite` needs. */
  prepareOverwrite(position: number, length: number): Promise<void> | undefined {
    return preload(() => this.#content.file.requireWritable(position, position + length))
  }

  /** Overwrites part of a corrupt range with valid batches. Throws DiskError. */
  overwrite(range: CorruptRange, position: number, bytes: Uint8Array): void {
    assert(
      this.corruptRanges.includes(range) &&
        position >= range.from.position &&
        position + bytes.length <= range.to.position,
      'cannot overwrite bytes outside a range that is marked as corrupt'
    )
    this.#content.beginChange(position)
    this.#content.file.writeNow([bytes], position)
  }

  /** Makes a corrupt range readable again. It must have been completely overwritten and synced. */
  markRepaired(range: CorruptRange): void {
    this.#content.removeCorruptRanges((known) => known === range)
    this.#expected = undefined
  }

  // ---- look up and read -----------------------------------------------------------------------------------

  /** Returns the base offset of the first batch, or undefined if there is no valid header. Throws DiskError. */
  readFirstBatchOffset(): number | undefined {
    if (this.fileBytes === 0) return undefined
    const header = headerAt(this.#content.readable, 0)
    return headerFault(header, 0, this.fileBytes) === undefined ? batchBaseOffset(header) : undefined
  }

  /** Returns the position of the batch that contains or follows `offset`, or `sizeBytes` if there is none. */
  positionOf(offset: number): number {
    return new SegmentReader(this.#content).find(offset).position
  }

  /**
   * Returns the end offset that the segment would have after `truncateTo(offset)`. Throws DiskError on an I/O failure.
   */
  endBefore(offset: number): number {
    return new SegmentReader(this.#content).find(offset).offset
  }

  /** See `SegmentReader.read`. */
  read(request: SegmentReadRequest, log?: LogExpectations, timers?: Timers): SegmentRead | Promise<SegmentRead> {
    return new SegmentReader(this.#content, log, timers).read(request)
  }

  /** See `findBatchRange`. */
  findRange(deps: RangeDependencies, log: LogExpectations, request: RangeRequest): BatchRange | undefined {
    return findBatchRange(deps, this.#content, log, request)
  }

  /** See `SegmentReader.offsetForTimestamp`. */
  async offsetForTimestamp(
    timestamp: number,
    fromOffset: number,
    log?: LogExpectations,
    inThread?: SearchBatches
  ): Promise<TimestampOffset | undefined> {
    if (timestamp > this.#content.largestTimestamp && !this.hasUnknownTimestamps) return undefined
    return new SegmentReader(this.#content, log).offsetForTimestamp(timestamp, fromOffset, inThread)
  }

  // ---- truncate -------------------------------------------------------------------------------------------

  /** Loads what `endBefore`, `positionOf` and `truncateTo` need, because they must not be interrupted. */
  prepareTruncation(offset: number): Promise<void> | undefined {
    const content = this.#content
    return preload(() => {
      const end = new SegmentReader(content).find(this.endBefore(offset))
      content.file.requireWritable(end.position, end.position + 1)
      content.offsetIndex.requireTruncatable(end.offset)
      content.timeIndex.requireTruncatable(end.offset)
    })
  }

  /**
   * Removes every batch with a record at or after `offset`, including a batch that starts before it. Resolves with the
   * number of bytes removed. Reads may run concurrently, but appends must not.
   */
  async truncateTo(offset: number): Promise<number> {
    const content = this.#content
    assert(this.#needsRecovery === undefined, () => `${content.file.path} must be recovered before it is truncated`)
    const end = new SegmentReader(content).find(offset)
    const removed = content.sizeBytes - end.position
    if (removed === 0 && end.offset === content.nextOffset) return 0
    this.#begin()
    const isShared = content.beginChange(end.position)
    content.end = end
    content.removeCorruptRanges(({ from }) => from.position >= end.position)
    // Truncate the indexes first, so that a crash cannot leave them pointing past the end of the log.
    await content.offsetIndex.truncateTo(end.offset)
    await content.timeIndex.truncateTo(end.offset)
    await content.gaps.truncateTo(end.offset)
    await content.file.truncate(end.position, isShared)
    const fault = await readTail(content)
    if (fault !== undefined) throw new InconsistentSegmentError(content.file.path, end.position, fault)
    this.#changing = false
    return removed
  }

  // ---- close ----------------------------------------------------------------------------------------------

  /** Removes the preallocated space, and then syncs all files of the segment. Nothing may be appended meanwhile. */
  async seal(): Promise<void> {
    // See `LoadedLog.mayHaveUnsyncedRemovals`.
    if (this.#isAsSummarized) return this.#content.file.sync()
    this.sealIndexes()
    if (this.fileBytes > this.sizeBytes) {
      const { file } = this.#content
      const loading = preload(() => file.requireWritable(this.sizeBytes, this.sizeBytes))
      if (loading !== undefined) await loading
      await file.truncate(this.sizeBytes)
    }
    await this.#syncAll()
  }

  /**
   * Like `seal`, but appends may run concurrently. It does nothing if the file has preallocated space, because removing
   * that could cut off a new batch.
   */
  async settle(): Promise<void> {
    if (this.#isAsSummarized || this.fileBytes > this.sizeBytes) return
    this.sealIndexes()
    await this.#syncAll()
  }

  async #syncAll(): Promise<void> {
    const { sizeBytes } = this
    await this.sync()
    await this.syncIndexes()
    this.#isAsSummarized = this.sizeBytes === sizeBytes
  }

  /** Flushes to disk all batches that were appended before the call. */
  sync(): Promise<void> {
    return this.#content.file.prepareSync()?.then(() => this.#sync()) ?? this.#sync()
  }

  #sync(): Promise<void> {
    const { file, gaps } = this.#content
    const synced = gaps.isDirty ? gaps.sync().then(() => file.sync()) : file.sync()
    return this.largestTimestamp < 0 && this.#lastWriteMs >= 0 ? synced.then(() => this.#storeWriteTime()) : synced
  }

  /** Records without timestamps expire by the file's mtime, which the system has taken from this machine's clock. */
  async #storeWriteTime(): Promise<void> {
    // The file may have been renamed for deletion since.
    await this.#options.files.disk.setModifiedMs?.(this.#content.file.path, this.#lastWriteMs).catch(noop)
  }

  async syncIndexes(): Promise<void> {
    await this.#content.offsetIndex.entries.sync()
    await this.#content.timeIndex.entries.sync()
  }

  /** Renames the files to *.deleted. The segment remains readable. */
  markDeleted(): Promise<void> {
    return this.#rename(DELETED_SUFFIX)
  }

  /** Renames the files of a cleaned segment to the regular segment file names. */
  renameToFinalNames(): Promise<void> {
    return this.#rename('')
  }

  async #rename(suffix: string): Promise<void> {
    for (const [kind, path] of filePaths(this.#options, suffix).entries()) await this.#content.files[kind]!.rename(path)
    await this.#content.gaps.rename(suffix)
  }

  /** Renames only the .log file, within its directory. */
  renameLog(name: string): Promise<void> {
    return this.#content.file.rename(`${this.#options.dir}/${name}`)
  }

  /** Closes the files without syncing them. Later reads return no batches. Calling it again has no effect. */
  async close(): Promise<void> {
    if (this.#content.isClosed) return
    this.#content.isClosed = true
    this.#content.generation++
    for (const file of this.#content.files) await file.close()
    await this.#content.gaps.close()
  }

  /** Closes and deletes the files. The .log file is deleted first, because startup cleans up orphaned indexes. */
  async remove(): Promise<void> {
    await this.close()
    for (const path of this.files()) await this.#options.files.disk.remove(path)
    await this.#content.gaps.remove()
  }
}
