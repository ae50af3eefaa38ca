// One .log file and its two indexes: create, open, append, truncate, close. segment-reader.ts reads it, and
// segment-recovery.ts finds out what it holds.
//
// Appends are writes into the page cache on the caller's turn; `sync` makes them durable. A DiskError leaves the
// segment in an unknown state: use it no more.
//
// The indexes of an empty log are made with its first batch, since a file is the largest cost of a new partition.

import { assert } from '../../../src/base/assert.ts'
import { noop } from '../../../src/base/async.ts'
import { DiskError } from '../../../src/ports.ts'
import { BATCH_HEADER_BYTES, batchBytes, lastOffset } from '../../../src/records/batch.ts'
import { preallocation } from '../../../src/records/preallocation.ts'
import { offsetFault } from '../../../src/storage/batch-format.ts'
import {
  DELETED_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetFileName,
  TIME_INDEX_SUFFIX,
  type CLEANED_SUFFIX
} from '../../../src/storage/file-names.ts'
import type { SegmentSummary } from '../../../src/storage/log-summaries.ts'
import type { Damage, KnownEpochs } from './corruption.ts'
import type { FilePool, PooledFile } from './file-pool.ts'
import type { TimestampOffset } from './index-file.ts'
import { SegmentContent } from './segment-content.ts'
import { Contradiction, SegmentReader, type SegmentRead, type SegmentReadRequest } from './segment-reader.ts'
import { indexFault, readTail, recoverContent, type Recovered, type RecoveryRequest } from './segment-recovery.ts'

export interface SegmentPlace {
  readonly files: FilePool
  readonly dir: string
  readonly baseOffset: number
  /** Appended to the names of all three files until `takeName`: the files are new and not yet part of the log. */
  readonly suffix?: typeof CLEANED_SUFFIX
  /** Index entries are about this many bytes of the log apart (>= 0). */
  readonly indexIntervalBytes: number
  /** True when every append is synced: preallocation makes that faster (see src/records/preallocation.ts). */
  readonly preallocates: boolean
}

const KINDS = [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX] as const

function isIndex(kind: number): boolean {
  return KINDS[kind] !== LOG_SUFFIX
}

function filePaths({ dir, baseOffset }: SegmentPlace, suffix: string): readonly string[] {
  // A joined string is one piece, where a template would keep all its parts in memory.
  return KINDS.map((kind) => [dir, '/', offsetFileName(baseOffset, kind), suffix].join(''))
}

export class Segment {
  readonly #place: SegmentPlace
  readonly #content: SegmentContent
  #needsRecovery: string | undefined
  /** A truncation or recovery runs: no append. */
  #changing = false
  /** Nothing has changed since a clean shutdown sealed it, so the next one need not open its files. */
  #isAsSummarized = false
  /** Wall clock times of the first append in this process and of the last append; -1 while unknown. */
  #firstWriteMs = -1
  #lastWriteMs = -1

  /** `fileOf` is asked for the files in the order of `KINDS`. When it throws, none stays open. */
  private constructor(place: SegmentPlace, fileOf: (path: string, kind: number) => PooledFile) {
    const files: PooledFile[] = []
    try {
      for (const path of filePaths(place, place.suffix ?? '')) files.push(fileOf(path, files.length))
    } catch (error) {
      for (const file of files) file.close().catch(noop)
      throw error
    }
    this.#place = place
    this.#content = new SegmentContent([files[0]!, files[1]!, files[2]!], place.baseOffset, place.indexIntervalBytes)
  }

  /** An empty segment, at once; durable after `syncDir` of its directory. Throws DiskError EEXIST when there is one. */
  static createNow(place: SegmentPlace): Segment {
    return new Segment(place, (path) => place.files.create(path))
  }

  /** As `createNow`, for a log without records. */
  static createFirst(place: SegmentPlace): Segment {
    return new Segment(place, (path, kind) => (isIndex(kind) ? place.files.deferred(path) : place.files.create(path)))
  }

  /** The segment that had this `summary`, without a look at its files. */
  static summarized(place: SegmentPlace, summary: SegmentSummary): Segment {
    const { baseOffset: _base, sizeBytes, indexBytes, timeIndexBytes, ...known } = summary
    const sizes = [sizeBytes, indexBytes, timeIndexBytes]
    const segment = new Segment(place, (path, kind) =>
      isIndex(kind) && sizeBytes === 0 ? place.files.deferred(path) : place.files.known(path, sizes[kind]!)
    )
    Object.assign(segment.#content, known)
    segment.#isAsSummarized = true
    return segment
  }

  /**
   * Opens the files as they are. Trusts indexes that look valid, and reads the batches after their last entry. A
   * contradiction sets `needsRecovery`, and so does a `suspicion`. Rejects with DiskError, ENOENT without a .log file.
   */
  static async open(place: SegmentPlace, suspicion?: string): Promise<Segment> {
    let missing: string | undefined
    let log: PooledFile
    const segment = new Segment(place, (path, kind) => {
      if (!isIndex(kind)) return (log = place.files.open(path))
      try {
        return place.files.open(path)
      } catch (error) {
        if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
        if (log.size() === 0) return place.files.deferred(path)
        missing = `the segment lacks an index file, ${path}`
        return place.files.create(path)
      }
    })
    try {
      segment.#needsRecovery =
        suspicion ?? missing ?? (await segment.indexFault()) ?? (await readTail(segment.#content))
      return segment
    } catch (error) {
      await segment.close().catch(noop)
      throw error
    }
  }

  get baseOffset(): number {
    return this.#place.baseOffset
  }
  get sizeBytes(): number {
    return this.#content.sizeBytes
  }
  /** Length of the file, with the preallocation after the last batch. */
  get fileBytes(): number {
    return this.#content.file.size()
  }
  /** Size of the larger one of the two indexes. */
  get indexBytes(): number {
    return Math.max(this.#content.offsetIndex.entries.sizeBytes, this.#content.timeIndex.entries.sizeBytes)
  }

  /** Offset after the last batch; the base offset when empty. */
  get nextOffset(): number {
    return this.#content.nextOffset
  }
  /** -1 when no record has a timestamp. Without any record it is that of the records that were there. */
  get largestTimestamp(): number {
    const { emptiedTimestamp, largestTimestamp } = this.#content
    return largestTimestamp < 0 ? emptiedTimestamp : largestTimestamp
  }

  /** Last offset of the first batch that reaches the largest timestamp; the base offset when there is none. */
  get offsetOfLargestTimestamp(): number {
    return this.#content.offsetOfLargestTimestamp
  }
  /** Largest timestamp of the first batch; undefined when empty, or when that batch has none. */
  get firstTimestamp(): number | undefined {
    return this.#content.firstTimestamp < 0 ? undefined : this.#content.firstTimestamp
  }

  /** Why the segment must be recovered before any other use; its other fields mean nothing until then. */
  get needsRecovery(): string | undefined {
    return this.#needsRecovery
  }
  /** What reads and recovery have found so far, ordered by offset. */
  get damage(): readonly Damage[] {
    return this.#content.damage
  }
  /** Stays the same as long as batches are only appended. */
  get generation(): number {
    return this.#content.generation
  }

  /** True to the files after `seal`. */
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

  /** Paths of the files as they are now. */
  files(): readonly string[] {
    return this.#content.files.map(({ path }) => path)
  }
  /** Throws DiskError when a file that is not open is missing or has another size. */
  confirmFiles(): void {
    for (const file of this.#content.files) file.confirm()
  }
  /** Reads both indexes, and resolves with what is wrong with them. No truncation may run meanwhile. */
  indexFault(): Promise<string | undefined> {
    return indexFault(this.#content)
  }

  /** True when an index may not take the entries of one more batch within `maxBytes` (setting segment.index.bytes). */
  isIndexFull(maxBytes: number): boolean {
    const { offsetIndex, timeIndex } = this.#content
    // The time index keeps room for the entry that `sealIndexes` adds.
    return offsetIndex.entries.sizeBytes + 8 > maxBytes || timeIndex.entries.sizeBytes + 2 * 12 > maxBytes
  }

  // ---- age ------------------------------------------------------------------------------------------------

  get firstWriteMs(): number {
    return this.#firstWriteMs
  }
  /** The largest timestamp or, when no record has one, the time of the last write; -1 while that is unknown. */
  get newestMs(): number {
    return this.largestTimestamp < 0 ? this.#lastWriteMs : this.largestTimestamp
  }

  written(nowMs: number): void {
    if (this.#firstWriteMs < 0) this.#firstWriteMs = nowMs
    this.#lastWriteMs = nowMs
  }

  /** True when `newestMs` is unknown until `loadWriteTime` has resolved. */
  get needsWriteTime(): boolean {
    return this.newestMs < 0 && this.sizeBytes > 0
  }

  /** Reads the modification time of the file. A disk that keeps none yields `nowMs`. */
  async loadWriteTime(nowMs: number): Promise<void> {
    const modifiedMs = (await this.#place.files.disk.modifiedMs?.(this.#content.file.path)) ?? nowMs
    this.#lastWriteMs = Math.max(this.#lastWriteMs, Math.min(modifiedMs, nowMs))
  }

  /** For a segment that replaces others: rewriting records without a timestamp must not renew them. */
  async inheritWriteTime(replaced: readonly Segment[], nowMs: number): Promise<void> {
    if (this.largestTimestamp >= 0) return
    for (const segment of replaced) {
      if (segment.needsWriteTime) await segment.loadWriteTime(nowMs)
      this.#lastWriteMs = Math.max(this.#lastWriteMs, segment.newestMs)
    }
    await this.#place.files.disk.setModifiedMs?.(this.#content.file.path, Math.min(this.#lastWriteMs, nowMs))
  }

  // ---- append ---------------------------------------------------------------------------------------------

  /** Appends the whole batch of `length` bytes at `at`; its offsets must follow. Throws DiskError. */
  append(bytes: Uint8Array, at: number, length: number): void {
    this.#checkAppend(bytes, at, length, this.nextOffset)
    this.#write(at === 0 && length === bytes.length ? bytes : bytes.subarray(at, at + length))
    this.#content.appended(bytes, at)
  }

  /** Appends the whole batches in `bytes` with one write; their offsets must follow. Throws DiskError. */
  appendAll(bytes: Uint8Array): void {
    let next = this.nextOffset
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      this.#checkAppend(bytes, at, batchBytes(bytes, at), next)
      next = lastOffset(bytes, at) + 1
    }
    this.#write(bytes)
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) this.#content.appended(bytes, at)
  }

  #write(bytes: Uint8Array): void {
    const { file, sizeBytes } = this.#content
    if (sizeBytes === 0) for (const index of this.#content.files.slice(1)) index.make()
    this.#isAsSummarized = false
    const zeros = this.#place.preallocates ? preallocation(sizeBytes, bytes.length, file.size()) : undefined
    file.writeNow(zeros === undefined ? [bytes] : [bytes, zeros], sizeBytes)
  }

  #checkAppend(bytes: Uint8Array, at: number, length: number, next: number): void {
    assert(
      this.#needsRecovery === undefined && !this.#changing && !this.#content.isClosed,
      () => `${this.#content.file.path} is ready for appends (${this.#needsRecovery ?? 'it changes or is closed'})`
    )
    assert(
      length >= BATCH_HEADER_BYTES && length === batchBytes(bytes, at) && at + length <= bytes.length,
      () => `one whole batch in the ${length} bytes at ${at}`
    )
    const fault = offsetFault(bytes, at, { nextOffset: next, segmentBase: this.baseOffset })
    assert(fault === undefined, () => `offsets follow: ${fault}`)
  }

  /** For a segment that gets no more appends, or is about to be closed: the time index ends with its largest time. */
  sealIndexes(): void {
    const { largestTimestamp, offsetOfLargestTimestamp, timeIndex } = this.#content
    timeIndex.append(largestTimestamp, offsetOfLargestTimestamp)
  }

  // ---- recover and repair ---------------------------------------------------------------------------------

  /** See `recoverContent`. The batches are durable when it resolves, and so are the indexes of a sealed segment. */
  async recover(request: RecoveryRequest = {}): Promise<Recovered> {
    this.#begin()
    const recovered = await recoverContent(this.#content, request)
    if (request.nextSegment !== undefined) await this.seal()
    else if (this.nextOffset !== request.recoveryPoint || recovered.truncatedBytes > 0) await this.sync()
    this.#needsRecovery = undefined
    this.#changing = false
    return recovered
  }

  #begin(): void {
    assert(!this.#changing && !this.#content.isClosed, 'one change of a segment at a time')
    this.#changing = true
    this.#isAsSummarized = false
    this.#content.generation++
  }

  /** Writes sound batches over a part of `damage`. Throws DiskError. */
  overwrite(damage: Damage, position: number, bytes: Uint8Array): void {
    assert(
      this.damage.includes(damage) && position >= damage.from.position && position + bytes.length <= damage.to.position,
      'only damage is overwritten'
    )
    this.#content.file.writeNow([bytes], position)
  }

  /** All of `damage` is overwritten and synced: it may be read again. */
  repaired(damage: Damage): void {
    this.#content.forgetDamage((one) => one === damage)
  }

  // ---- look up and read -----------------------------------------------------------------------------------

  /** Position of the batch that contains `offset`, or of the first behind it; `sizeBytes` when there is none. */
  positionOf(offset: number): number {
    return new SegmentReader(this.#content).find(offset).position
  }

  /** Where the segment would end after `truncateTo(offset)`. Throws DiskError. */
  endBefore(offset: number): number {
    return new SegmentReader(this.#content).find(offset).offset
  }

  /** See `SegmentReader.read`. */
  read(wanted: SegmentReadRequest, epochs?: KnownEpochs): SegmentRead | Promise<SegmentRead> {
    return new SegmentReader(this.#content, epochs).read(wanted)
  }

  /** See `SegmentReader.offsetForTimestamp`. */
  async offsetForTimestamp(timestamp: number, fromOffset: number): Promise<TimestampOffset | undefined> {
    if (timestamp > this.#content.largestTimestamp) return undefined
    return new SegmentReader(this.#content).offsetForTimestamp(timestamp, fromOffset)
  }

  // ---- truncate -------------------------------------------------------------------------------------------

  /**
   * Removes the batches whose last offset is `offset` or more, also one that begins before it. Resolves with the bytes
   * removed. No append may run meanwhile; reads may.
   */
  async truncateTo(offset: number): Promise<number> {
    const content = this.#content
    assert(this.#needsRecovery === undefined, () => `${content.file.path} is recovered before it is truncated`)
    const end = new SegmentReader(content).find(offset)
    const removed = content.sizeBytes - end.position
    if (removed === 0) return 0
    this.#begin()
    content.end = end
    content.forgetDamage(({ from }) => from.position >= end.position)
    // Indexes first: after a crash in between they must not point behind the end of the log.
    await content.offsetIndex.truncateTo(end.offset)
    await content.timeIndex.truncateTo(end.offset)
    await content.file.truncate(end.position)
    const fault = await readTail(content)
    if (fault !== undefined) throw new Contradiction(content.file.path, end.position, fault)
    this.#changing = false
    return removed
  }

  // ---- end ------------------------------------------------------------------------------------------------

  /** Makes a segment durable that gets no more appends, without its preallocation. */
  async seal(): Promise<void> {
    if (this.#isAsSummarized) return
    this.sealIndexes()
    if (this.fileBytes > this.sizeBytes) await this.#content.file.truncate(this.sizeBytes)
    await this.sync()
    await this.syncIndexes()
  }

  /** Makes the batches appended before the call durable. */
  sync(): Promise<void> {
    return this.#content.file.sync()
  }

  async syncIndexes(): Promise<void> {
    await this.#content.offsetIndex.entries.sync()
    await this.#content.timeIndex.entries.sync()
  }

  /** Renames the files to *.deleted. Reads go on. */
  markDeleted(): Promise<void> {
    return this.#rename(DELETED_SUFFIX)
  }

  /** Renames the files of a new segment to the names of a segment in use. */
  takeName(): Promise<void> {
    return this.#rename('')
  }

  async #rename(suffix: string): Promise<void> {
    for (const [kind, path] of filePaths(this.#place, suffix).entries()) await this.#content.files[kind]!.rename(path)
  }

  /** Gives only the .log file another name in its directory. */
  renameLog(name: string): Promise<void> {
    return this.#content.file.rename(`${this.#place.dir}/${name}`)
  }

  /** Closes the files without a sync. Reads from now on find nothing. A second close does nothing. */
  async close(): Promise<void> {
    if (this.#content.isClosed) return
    this.#content.isClosed = true
    this.#content.generation++
    for (const file of this.#content.files) await file.close()
  }

  /** Closes and removes the files, the log first: indexes without a log are swept at the next start. */
  async remove(): Promise<void> {
    await this.close()
    for (const path of this.files()) await this.#place.files.disk.remove(path)
  }
}
