// Reads batches from one segment and looks up records by timestamp. Appends may run concurrently with a read. A read
// that overlaps a truncation is restarted.
//
// Every batch is validated before it is returned. If validation fails, a scan determines the corrupt range. Later reads
// stop before that range, and reads that start after it succeed.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { Priority } from '../../../src/lib/base/scheduler.ts'
import { DiskError, type Timers } from '../../../src/lib/ports.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  maxTimestamp
} from '../../../src/lib/records/batch.ts'
import { headerFault, offsetFault } from '../../../src/lib/storage/batch-format.ts'
import { HeaderWindow, scanBatches, type BatchBoundary } from './batch-scan.ts'
import { CacheMiss, ifCached, uninterrupted, whenCached } from './cold-reads.ts'
import {
  CorruptRangeError,
  baseOffsetFault,
  findEndOfCorruption,
  baseOffsetOrEpochFault,
  type SegmentExpectations,
  type KnownEpochs,
  type LogExpectations
} from './corruption.ts'
import type { TimestampOffset } from './index-file.ts'
import { borrowBuffer } from '../buffer-pool.ts'
import type { SegmentContent } from './segment-content.ts'
import { searchTimestamp, type SearchBatches } from './timestamp-search.ts'

export interface SegmentReadRequest {
  readonly offset: number
  /** The exclusive end offset. A batch with a record at or after this offset is not returned. */
  readonly endOffset: number
  readonly maxBytes: number
  /** If true, the first batch is returned even if it is larger than `maxBytes`. */
  readonly atLeastOneBatch: boolean
  /** If true, the result may use a pooled buffer, which the caller should release (see buffer-pool.ts). */
  readonly borrows?: boolean
  /** If true, the batches are read from the file even if they are in the tail cache. */
  readonly skipsCache?: boolean
  /** If true, a read that cannot be served synchronously returns no batches. */
  readonly onlyIfImmediate?: boolean
  /** Called with the size of the read before memory is allocated. If it returns false, no batches are returned. */
  readonly admit?: ((bytes: number) => boolean) | undefined
}

/** Complete batches in a buffer that the caller owns. The first batch may start before the requested offset. */
export interface SegmentRead {
  readonly bytes: Uint8Array
  readonly nextOffset: number
}

/** The start, size and last offset of a batch. `bytes` is 0 at the end of the file and within a corrupt range. */
export interface BatchLocation extends BatchBoundary {
  readonly bytes: number
  readonly lastOffset: number
}

interface ReadRange {
  readonly from: BatchBoundary
  readonly length: number
}

/** The end of the batches that have been validated. */
interface ValidatedEnd extends BatchBoundary {
  /** True if validation stopped at its limit on the number of batches. */
  readonly isPaused: boolean
}

const NO_BYTES = new Uint8Array(0)
export const READ_NOW_BYTES = 64 * 1024
/** The number of batches that a large read validates per event loop iteration. */
const BATCHES_PER_TICK = 1_000
export const SEARCH_BYTES = 256 * 1024
export const WALK_BYTES = 8 * 1024
/** A scratch buffer shared by all segments, for synchronous searches only. */
const walkBuffer = new Uint8Array(WALK_BYTES)

/** Thrown when a segment file is inconsistent at or shortly before `position`. */
export class InconsistentSegmentError extends DiskError {
  readonly position: number

  constructor(path: string, position: number, reason: string) {
    super('EBADMSG', path, `${path} is corrupt at position ${position}: ${reason}`)
    this.position = position
  }
}

export class SegmentReader {
  readonly #content: SegmentContent
  readonly #epochs: KnownEpochs | undefined
  /** The value at the start of the read, so that the scan for a corrupt range applies the same rules as the read. */
  readonly #logStartOffset: number
  readonly #timers: Timers | undefined

  /**
   * If `log` is omitted, the leader epochs of batches are not validated. If `timers` is omitted, a read validates all
   * its batches without yielding to the event loop.
   */
  constructor(content: SegmentContent, log?: LogExpectations, timers?: Timers) {
    this.#timers = timers
    this.#content = content
    this.#epochs = log
    this.#logStartOffset = log?.localStartOffset ?? Infinity
  }

  /**
   * Finds the batch that contains `offset`, or else the first batch after it. Throws DiskError, including
   * InconsistentSegmentError.
   */
  find(offset: number): BatchLocation {
    return this.#walk(offset, this.#expectedAt(offset))
  }

  /** Finds the first batch from `first` onward that ends after the position or offset of `limit`. Throws like `find`. */
  findFirstBeyond(first: BatchBoundary, limit: BatchBoundary): Omit<BatchLocation, 'lastOffset'> {
    const { end, offsetIndex, readable } = this.#content
    if (end.position <= limit.position && end.offset <= limit.offset) return { ...end, bytes: 0 }
    const window = new HeaderWindow(readable, walkBuffer)
    // The indexed batch may itself cross the limit, and its header does not tell where the previous batch ends.
    const entry = offsetIndex.lastBefore(limit, 1)
    const usesEntry = entry.position > first.position && entry.position < limit.position
    let { offset, position } = usesEntry ? { ...entry, offset: first.offset } : first
    while (position < end.position) {
      const at = window.loadHeader(position)
      this.#check(
        position,
        at < 0 ? 'the header is incomplete' : this.#headerFault(window.bytes, at, { offset, position })
      )
      const bytes = batchBytes(window.bytes, at)
      const last = lastOffset(window.bytes, at)
      const isBeyond = position + bytes > limit.position || last >= limit.offset
      if (usesEntry && position === entry.position && (isBeyond || last !== entry.offset))
        this.#check(position, 'the batch does not match its index entry')
      if (isBeyond) return { offset, position, bytes }
      offset = last + 1
      position += bytes
    }
    return { offset, position, bytes: 0 }
  }

  /** Without `expected`, the base offsets of the batches on the way are not verified. */
  #walk(offset: number, expected?: SegmentExpectations): BatchLocation {
    const content = this.#content
    const corruptRange = content.corruptRangeAt(offset)
    if (corruptRange !== undefined) return { ...corruptRange.from, bytes: 0, lastOffset: -1 }
    const window = new HeaderWindow(content.readable, walkBuffer)
    let { position, offset: nextOffset } = this.boundaryBefore(offset, window)
    let previous = position
    while (position < content.sizeBytes) {
      const at = window.loadHeader(position)
      const before = { position, offset: nextOffset }
      this.#check(
        position,
        at < 0 ? 'the file ends within a batch header' : this.#headerFault(window.bytes, at, before)
      )
      if (expected !== undefined) this.#check(position, baseOffsetFault(window.filled, at, before, expected))
      const last = lastOffset(window.bytes, at)
      const bytes = batchBytes(window.bytes, at)
      if (last >= offset) {
        if (baseOffset(window.bytes, at) > offset) this.#checkSkipped(previous, position)
        return { position, offset: nextOffset, bytes, lastOffset: last }
      }
      previous = position
      nextOffset = last + 1
      position += bytes
    }
    if (nextOffset < content.nextOffset) this.#check(previous, `the batches end prematurely at offset ${nextOffset}`)
    return { position, offset: nextOffset, bytes: 0, lastOffset: -1 }
  }

  /**
   * Verifies the checksum of the batch that precedes an apparent offset gap. Only its header has been read so far. If
   * that header is corrupt, the batch may actually contain the requested offset.
   */
  #checkSkipped(from: number, to: number): void {
    if (from === to) return
    const batch = Buffer.allocUnsafe(to - from)
    this.#check(from, checkBatch(batch, 0, this.#content.readable.readNow(batch, from)))
  }

  /**
   * Returns a batch boundary from which a forward scan reaches `offset` without crossing known corruption. Throws
   * DiskError on an I/O failure.
   */
  boundaryBefore(offset: number, window = new HeaderWindow(this.#content.readable, walkBuffer)): BatchBoundary {
    const { baseOffset: segmentBase, corruptRanges, offsetIndex, sizeBytes } = this.#content
    const first = corruptRanges.findLast(({ to }) => to.offset <= offset)?.to ?? { position: 0, offset: segmentBase }
    // If an index entry and its batch disagree, either may be corrupt. Falling back to an earlier entry handles both
    // cases.
    for (let steps = 0; ; steps = 2 * steps + 1) {
      const { offset: last, position } = offsetIndex.lookup(offset - 1, steps)
      if (position <= first.position) return first
      const at = window.loadHeader(position)
      const agrees =
        at >= 0 &&
        headerFault(window.bytes, at, sizeBytes - position) === undefined &&
        lastOffset(window.bytes, at) === last
      if (agrees && last < offset) return { position, offset: baseOffset(window.bytes, at) }
    }
  }

  #headerFault(bytes: Uint8Array, at: number, before: BatchBoundary): string | undefined {
    return (
      headerFault(bytes, at, this.#content.sizeBytes - before.position) ??
      offsetFault(bytes, at, { nextOffset: before.offset, segmentBase: this.#content.baseOffset })
    )
  }

  #check(position: number, fault: string | undefined): void {
    if (fault !== undefined) throw new InconsistentSegmentError(this.#content.file.path, position, fault)
  }

  /** Returns the expectations for the batches from `offset` to the next corrupt range. */
  #expectedAt(offset: number): SegmentExpectations {
    const { corruptRanges, gaps, readable: file } = this.#content
    const end = corruptRanges.find(({ from }) => from.offset > offset)?.from ?? this.#content.end
    return { file, gaps, end, epochs: this.#epochs, logStartOffset: this.#logStartOffset }
  }

  /**
   * Reads complete batches up to the limits `endOffset` and `maxBytes`. The read starts with the batch that contains
   * `offset`, or with the next batch if `offset` is in a gap. Reads of at most 64 KiB are served synchronously if
   * they are cached. Never throws synchronously; DiskError and CorruptRangeError are delivered as rejections.
   */
  read(request: SegmentReadRequest): SegmentRead | Promise<SegmentRead> {
    const admit = request.admit && admittingOnce(request.admit)
    const start = () => this.#startRead(request, admit)
    return request.onlyIfImmediate === true ? (ifCached(start) ?? nothingAt(request)) : whenCached(start)
  }

  #startRead(request: SegmentReadRequest, admit: SegmentReadRequest['admit']): SegmentRead | Promise<SegmentRead> {
    try {
      const range = this.#rangeOf(request)
      if (
        range === undefined ||
        (range.length > READ_NOW_BYTES && request.onlyIfImmediate === true) ||
        admit?.(range.length) === false
      )
        return nothingAt(request)
      if (range.length > READ_NOW_BYTES) return this.#readAsync(request, range)
      const bytes = Buffer.allocUnsafe(range.length)
      this.#checkComplete(range, this.#content.readable.readNow(bytes, range.from.position))
      return resultOf(request, range, bytes, this.#validate(request, range.from, bytes, Infinity))
    } catch (error) {
      if (error instanceof CacheMiss) throw error
      return uninterrupted(() => this.#retryRead(request, error))
    }
  }

  #rangeOf(request: SegmentReadRequest): ReadRange | undefined {
    const content = this.#content
    if (content.isClosed || request.offset >= Math.min(request.endOffset, content.nextOffset)) return undefined
    const corruptRange = content.corruptRangeAt(request.offset)
    if (corruptRange !== undefined) throw new CorruptRangeError(corruptRange)
    const from = this.find(request.offset)
    if (from.bytes === 0) return undefined
    // Read the batch even if it appears to end after `endOffset`, because its header may be corrupt.
    if (from.lastOffset >= request.endOffset) return { from, length: from.bytes }
    if (from.bytes > request.maxBytes) return request.atLeastOneBatch ? { from, length: from.bytes } : undefined
    const limit = Math.min(
      content.offsetIndex.positionAtOrAfter(request.endOffset) ?? Infinity,
      content.corruptRanges.find((range) => range.from.offset > request.offset)?.from.position ?? content.sizeBytes
    )
    return { from, length: Math.max(from.bytes, Math.min(request.maxBytes, limit - from.position)) }
  }

  async #readAsync(request: SegmentReadRequest, range: ReadRange): Promise<SegmentRead> {
    const { from, length } = range
    const { readable: file, generation } = this.#content
    const bytes = request.borrows === true ? borrowBuffer(length) : Buffer.allocUnsafe(length)
    const trust = this.#epochs && this.#content.file.trusted?.beginVerification()
    const got = await file.read(bytes, from.position)
    if (length === request.maxBytes) this.#content.file.readAhead(from.position + length, length)
    try {
      for (let start = from; generation === this.#content.generation;) {
        this.#checkComplete(range, got)
        const rest = bytes.subarray(start.position - from.position)
        // The validation looks up gaps.
        const validated = whenCached(() =>
          generation === this.#content.generation ? this.#validate(request, start, rest, BATCHES_PER_TICK) : undefined
        )
        const end = validated instanceof Promise ? await validated : validated
        if (end === undefined || generation !== this.#content.generation) break
        trust?.(start.position, end.position)
        if (!end.isPaused) return resultOf(request, range, bytes, end)
        start = end
        if (this.#timers !== undefined) await yieldToEventLoop(this.#timers, Priority.node)
      }
    } catch (error) {
      return this.#retryRead(request, error)
    }
    return this.read(request)
  }

  #checkComplete({ from, length }: ReadRange, got: number): void {
    if (got < length) this.#check(from.position + got, `short read: got ${got} of ${length} bytes`)
  }

  /** Validates up to `batchesMax` complete batches in `bytes`, which starts at `from`. */
  #validate(request: SegmentReadRequest, from: BatchBoundary, bytes: Uint8Array, batchesMax: number): ValidatedEnd {
    const expected = this.#expectedAt(request.offset)
    const { length } = bytes
    let { offset } = from
    let at = 0
    let count = 0
    for (; count < batchesMax && length - at >= BATCH_HEADER_BYTES && offset < request.endOffset; count++) {
      const before = { position: from.position + at, offset }
      this.#check(before.position, this.#headerFault(bytes, at, before))
      if (batchBytes(bytes, at) > length - at) break
      this.#check(before.position, checkBatch(bytes, at, length) ?? baseOffsetOrEpochFault(bytes, at, before, expected))
      if (lastOffset(bytes, at) >= request.endOffset) break
      offset = lastOffset(bytes, at) + 1
      at += batchBytes(bytes, at)
    }
    return { position: from.position + at, offset, isPaused: count === batchesMax }
  }

  async #retryRead(request: SegmentReadRequest, error: unknown): Promise<SegmentRead> {
    await this.#locateCorruption(request.offset, error)
    return this.read({ ...request, onlyIfImmediate: false })
  }

  /**
   * Locates and records the corrupt range that caused `error` during a read of `offset`, so that the caller can retry.
   * Rejects with `error` if it was not caused by corruption.
   */
  async #locateCorruption(offset: number, error: unknown): Promise<void> {
    if (!(error instanceof InconsistentSegmentError)) throw error
    const content = this.#content
    const { generation } = content
    const expected = this.#expectedAt(offset)
    const boundaryBefore = (before: number) =>
      whenCached(() => (generation === content.generation ? this.boundaryBefore(before) : undefined))
    const start = await boundaryBefore(offset)
    if (start === undefined) return
    let left = error.position - start.position
    const { end: from, reason: fault } = await scanBatches(content.readable, content.baseOffset, {
      from: start,
      endPosition: expected.end.position,
      fault: (bytes, at, before) => baseOffsetOrEpochFault(bytes, at, before, expected),
      chunkDone: (bytes) => Promise.resolve((left -= bytes) >= 0)
    })
    const reason = fault ?? (from.position === expected.end.position ? 'the batches are missing' : undefined)
    const to = reason === undefined ? undefined : await findEndOfCorruption(from, expected)
    if (generation !== content.generation) return
    if (reason === undefined || to === undefined || to.offset <= from.offset) throw error
    // The range must include the compaction gap before the batch, which a scan from an index entry has not seen.
    const earlier = from.position === start.position ? await boundaryBefore(start.offset) : start
    if (earlier === undefined || generation !== content.generation) return
    if (earlier.position < start.position) return this.#locateCorruption(start.offset, error)
    content.addCorruptRange({ from, to, reason })
  }

  /**
   * Checks a time index entry against the log. Returns true if a batch ends at `offset` and its largest timestamp is
   * `timestamp`. Throws DiskError on an I/O failure.
   */
  agreesWith({ offset, timestamp }: TimestampOffset): boolean {
    try {
      const found = this.#walk(offset)
      if (found.lastOffset !== offset) return false
      const window = new HeaderWindow(this.#content.readable, walkBuffer)
      return maxTimestamp(window.bytes, window.loadHeader(found.position)) === timestamp
    } catch (error) {
      if (error instanceof InconsistentSegmentError) return false
      throw error
    }
  }

  /**
   * Finds the first record at or after `fromOffset` whose timestamp is at least `timestamp`. Rejects with the same
   * errors as `read`, and with WeirError CORRUPT_MESSAGE if a batch cannot be decoded.
   */
  async offsetForTimestamp(
    timestamp: number,
    fromOffset: number,
    inThread?: SearchBatches
  ): Promise<TimestampOffset | undefined> {
    const { baseOffset: segmentBase, generation, isClosed, nextOffset: endOffset, timeIndex } = this.#content
    if (isClosed) return undefined
    // All batches before the indexed batch have smaller timestamps, so they can be skipped.
    const lookup = whenCached(() => {
      if (generation !== this.#content.generation) return segmentBase
      const entry = timeIndex.lookup(timestamp)
      return this.agreesWith(entry) && !this.#content.hasUnknownTimestamps ? entry.offset : segmentBase
    })
    const indexed = lookup instanceof Promise ? await lookup : lookup
    for (let offset = Math.max(indexed, fromOffset); ;) {
      const { bytes, nextOffset } = await this.read({
        offset,
        endOffset,
        maxBytes: SEARCH_BYTES,
        atLeastOneBatch: true
      })
      const found = await searchTimestamp({ bytes, timestamp, fromOffset }, inThread)
      if (generation !== this.#content.generation) return this.offsetForTimestamp(timestamp, fromOffset, inThread)
      if (found !== undefined || bytes.length === 0) return found
      offset = nextOffset
    }
  }
}

function nothingAt({ offset }: SegmentReadRequest): SegmentRead {
  return { bytes: NO_BYTES, nextOffset: offset }
}

/** A read that is repeated after a cache miss must not lease its memory again. */
function admittingOnce(admit: (bytes: number) => boolean): (bytes: number) => boolean {
  let admittedBytes = 0
  return (bytes) => {
    if (bytes > admittedBytes && !admit(bytes - admittedBytes)) return false
    admittedBytes = Math.max(admittedBytes, bytes)
    return true
  }
}

function resultOf(request: SegmentReadRequest, range: ReadRange, bytes: Uint8Array, end: BatchBoundary): SegmentRead {
  const length = end.position - range.from.position
  return {
    bytes: length === bytes.length ? bytes : bytes.subarray(0, length),
    nextOffset: Math.max(end.offset, request.offset)
  }
}
