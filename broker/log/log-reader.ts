// Reads batches from the tail cache or the segments of a partition log, and looks up records by timestamp.

import { DiskError, type Logger, type Metrics, type Timers } from '../../src/lib/ports.ts'
import type { BatchRange, RangeRequest } from './segment/batch-range.ts'
import { baseOffset, batchBytes, maxTimestamp, recordCount } from '../../src/lib/records/batch.ts'
import { walkOffsetsIn } from '../../src/lib/records/record.ts'
import { CorruptRangeError, type KnownEpochs } from './segment/corruption.ts'
import type { TimestampOffset } from './segment/index-file.ts'
import type { LogState } from './log-state.ts'
import type { SegmentList } from './segment/segment-list.ts'
import { SEARCH_BYTES, type SegmentRead, type SegmentReadRequest } from './segment/segment-reader.ts'
import type { Segment } from './segment/segment.ts'
import type { TailCache } from './tail-cache.ts'
import { releaseBuffer } from './buffer-pool.ts'
import type { SearchBatches } from './segment/timestamp-search.ts'

const NO_BYTES = new Uint8Array(0)
/** The tail cache needs neither a read nor a verification, so a file range must be this much larger to be cheaper. */
const CACHED_RANGE_FACTOR = 4

/** A live view of the offsets and leader epochs of the log. */
interface LogBounds extends KnownEpochs {
  readonly localStartOffset: number
  readonly highWatermark: number
  readonly logEndOffset: number
}

export interface LogReaderDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly logger: Logger
  readonly metrics: Metrics
  readonly timers: Timers
  /** Searches very large batches by timestamp. By default, this runs on the event loop. */
  readonly search?: SearchBatches | undefined
  /** Called when corrupt records are found. It may be called more than once for the same records. */
  onCorruption(): void
}

export class LogReader {
  readonly #deps: LogReaderDependencies
  readonly #log: LogBounds
  readonly #state: LogState
  readonly #segments: SegmentList
  readonly #tail: TailCache

  constructor(deps: LogReaderDependencies, log: LogBounds, state: LogState, segments: SegmentList, tail: TailCache) {
    this.#deps = deps
    this.#log = log
    this.#state = state
    this.#segments = segments
    this.#tail = tail
  }

  /** See `PartitionLog.read`. */
  read(request: SegmentReadRequest, usesCache = request.skipsCache !== true): SegmentRead | Promise<SegmentRead> {
    const endOffset = Math.min(request.endOffset, this.#log.logEndOffset)
    const nothing = { bytes: NO_BYTES, nextOffset: request.offset }
    if (request.offset >= endOffset || this.#state.isOffline) return nothing
    const bounded = { ...request, endOffset }
    if (usesCache && request.offset < this.#log.highWatermark) this.#tail.consumed()
    const cached = usesCache ? this.#tail.read(bounded) : undefined
    if (cached !== undefined) {
      if (cached.bytes.length === 0 || request.admit?.(cached.bytes.length) !== false) return cached
      releaseBuffer(cached.bytes)
      return nothing
    }
    const segment = this.#segments.find(request.offset)
    const read = segment.read(bounded, this.#log, this.#deps.timers)
    if (!(read instanceof Promise)) return read
    return read
      .catch((error: unknown) => {
        this.#readFailed(segment, error)
        return nothing
      })
      .finally(() => {
        this.#reportCorruption(segment)
      })
      .then((result) =>
        result.bytes.length === 0 && this.#wasReplaced(segment, request.offset)
          ? this.read({ ...request, onlyIfImmediate: false }, usesCache)
          : result
      )
  }

  /** See `PartitionLog.findRange`. */
  findRange(request: RangeRequest): BatchRange | undefined {
    const endOffset = Math.min(request.endOffset, this.#log.highWatermark)
    if (request.offset < this.#log.localStartOffset || request.offset >= endOffset || !this.#state.isOpen)
      return undefined
    const minBytes = request.minBytes * (this.#tail.has(request.offset) ? CACHED_RANGE_FACTOR : 1)
    return this.#segments.find(request.offset).findRange(this.#deps, this.#log, { ...request, endOffset, minBytes })
  }

  /** True if another segment now holds `offset`, for example after compaction. */
  #wasReplaced(segment: Segment, offset: number): boolean {
    return !this.#state.isClosed && offset >= this.#log.localStartOffset && !this.#segments.all.includes(segment)
  }

  #reportCorruption(segment: Segment): void {
    if (segment.corruptRanges.length > 0) this.#deps.onCorruption()
  }

  /**
   * Takes the log offline after a failed read. The log is left as it is if the segment was removed or the log was
   * closed during the read.
   */
  #readFailed(segment: Segment, error: unknown): void {
    if (this.#segments.all.includes(segment) && !this.#state.isClosed) this.#state.fail(error)
    else if (!(error instanceof DiskError)) throw error
  }

  /**
   * Finds the first record with a timestamp at or after `timestamp`. Rejects with CorruptRangeError if the search
   * reaches corrupt batches, and with DiskError on an I/O failure or if the log is offline.
   */
  async offsetForTimestamp(timestamp: number): Promise<TimestampOffset | undefined> {
    const { dir } = this.#deps
    if (this.#state.isOffline) throw new DiskError('EIO', dir, `${dir}: the log is offline`)
    for (const segment of [...this.#segments.all]) {
      const isOlder = segment.largestTimestamp < timestamp && !segment.hasUnknownTimestamps
      if (isOlder || segment.nextOffset <= this.#log.localStartOffset) continue
      const found = await this.#findTimestamp(segment, timestamp)
      if (found !== undefined) return found
      if (this.#wasReplaced(segment, segment.nextOffset - 1)) return this.offsetForTimestamp(timestamp)
    }
    return undefined
  }

  /**
   * Returns the largest timestamp among the records from the log start offset onward, or -1 if the log is empty. This
   * reads the segment that contains the log start offset. Rejects with the same errors as `read`.
   */
  async largestTimestampSinceStart(): Promise<number> {
    const whole = this.#segments.all.filter((segment) => segment.baseOffset >= this.#log.localStartOffset)
    const endOffset = whole[0]?.baseOffset ?? this.#log.logEndOffset
    let largest = largestTimestampOf(whole)
    for (let next = 0; ;) {
      const offset = Math.max(next, this.#log.localStartOffset)
      const { bytes, nextOffset } = await this.read(
        { offset, endOffset, maxBytes: SEARCH_BYTES, atLeastOneBatch: true },
        false
      )
      if (bytes.length === 0) return largest
      largest = Math.max(largest, largestTimestampIn(bytes, offset))
      next = nextOffset
    }
  }

  async #findTimestamp(segment: Segment, timestamp: number): Promise<TimestampOffset | undefined> {
    try {
      return await segment.offsetForTimestamp(timestamp, this.#log.localStartOffset, this.#log, this.#deps.search)
    } catch (error) {
      if (error instanceof CorruptRangeError) throw error
      if (!(error instanceof DiskError)) {
        this.#deps.logger.error('failed to decode a batch during a timestamp lookup', {
          topic: this.#deps.topic,
          partition: this.#deps.partition,
          timestamp,
          reason: (error as Error).message
        })
        throw error
      }
      this.#readFailed(segment, error)
      if (this.#state.isOffline) throw error
      return undefined
    } finally {
      this.#reportCorruption(segment)
    }
  }
}

export function largestTimestampOf(segments: readonly Segment[]): number {
  return segments.reduce((max, segment) => Math.max(max, segment.largestRetainedTimestamp), -1)
}

/**
 * Returns the largest timestamp of the records at or after `fromOffset`. The batch headers usually provide the
 * timestamps. A batch is decoded only if some of its records precede `fromOffset` and must be excluded.
 */
export function largestTimestampIn(bytes: Uint8Array, fromOffset: number): number {
  let largest = -1
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    if (recordCount(bytes, at) === 0) continue
    if (baseOffset(bytes, at) >= fromOffset) largest = Math.max(largest, maxTimestamp(bytes, at))
    else {
      for (const { offset, timestamp } of walkOffsetsIn(bytes.subarray(at, at + batchBytes(bytes, at)))) {
        if (offset >= fromOffset) largest = Math.max(largest, timestamp)
      }
    }
  }
  return largest
}
