// Reads a partition log: batches from an offset on, out of the tail cache or a segment, and records by their timestamp.

import { DiskError, type Logger } from '../../src/ports.ts'
import { baseOffset, batchBytes, maxTimestamp } from '../../src/records/batch.ts'
import { walkRecordsIn } from '../../src/records/record.ts'
import { DamageError, type KnownEpochs } from './segment/corruption.ts'
import type { TimestampOffset } from './segment/index-file.ts'
import type { LogState } from './log-state.ts'
import type { SegmentList } from './segment/segment-list.ts'
import { SEARCH_BYTES, type SegmentRead, type SegmentReadRequest } from './segment/segment-reader.ts'
import type { Segment } from './segment/segment.ts'
import type { TailCache } from './tail-cache.ts'

const NOTHING = new Uint8Array(0)

/** The offsets and leader epochs of the log as they are now. */
interface LogBounds extends KnownEpochs {
  readonly logStartOffset: number
  readonly highWatermark: number
  readonly logEndOffset: number
}

export interface LogReaderDependencies {
  readonly topic: string
  readonly partition: number
  readonly dir: string
  readonly logger: Logger
  /** The log has damaged records, perhaps new ones. */
  onDamage(): void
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
  read(wanted: SegmentReadRequest, usesCache = true): SegmentRead | Promise<SegmentRead> {
    const endOffset = Math.min(wanted.endOffset, this.#log.logEndOffset)
    const nothing = { bytes: NOTHING, nextOffset: wanted.offset }
    if (wanted.offset >= endOffset || this.#state.isOffline) return nothing
    const request = { ...wanted, endOffset }
    if (usesCache && wanted.offset < this.#log.highWatermark) this.#tail.consumed()
    const cached = usesCache ? this.#tail.read(request) : undefined
    if (cached !== undefined) return cached
    const segment = this.#segments.find(wanted.offset)
    const read = segment.read(request, this.#log)
    if (!(read instanceof Promise)) return read
    return read
      .catch((error: unknown) => {
        this.#readFailed(segment, error)
        return nothing
      })
      .finally(() => {
        this.#reportDamage(segment)
      })
  }

  #reportDamage(segment: Segment): void {
    if (segment.damage.length > 0) this.#deps.onDamage()
  }

  /** An error in a segment that has left the log meanwhile does not count. */
  #readFailed(segment: Segment, error: unknown): void {
    if (this.#segments.all.includes(segment) && !this.#state.isClosed) this.#state.fail(error)
    else if (!(error instanceof DiskError)) throw error
  }

  /** The first record with this or a later timestamp. Rejects with DamageError or DiskError. */
  async offsetForTimestamp(timestamp: number): Promise<TimestampOffset | undefined> {
    const { dir } = this.#deps
    if (this.#state.isOffline) throw new DiskError('EIO', dir, `${dir}: the log is offline`)
    for (const segment of [...this.#segments.all]) {
      if (segment.largestTimestamp < timestamp || segment.nextOffset <= this.#log.logStartOffset) continue
      const found = await this.#findTimestamp(segment, timestamp)
      if (found !== undefined) return found
    }
    return undefined
  }

  /** Reads the rest of the segment in which the log starts. -1 without records. Rejects as `read` does. */
  async largestTimestampSinceStart(): Promise<number> {
    const whole = this.#segments.all.filter((segment) => segment.baseOffset >= this.#log.logStartOffset)
    const endOffset = whole[0]?.baseOffset ?? this.#log.logEndOffset
    let largest = largestTimestampOf(whole)
    for (let next = 0; ; ) {
      const offset = Math.max(next, this.#log.logStartOffset)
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
      return await segment.offsetForTimestamp(timestamp, this.#log.logStartOffset)
    } catch (error) {
      if (error instanceof DamageError) throw error
      if (!(error instanceof DiskError)) {
        this.#deps.logger.error('a batch cannot be searched for a timestamp', {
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
      this.#reportDamage(segment)
    }
  }
}

export function largestTimestampOf(segments: readonly Segment[]): number {
  return segments.reduce((max, { largestTimestamp }) => Math.max(max, largestTimestamp), -1)
}

/** Decodes only a batch that begins before `fromOffset`. */
function largestTimestampIn(bytes: Uint8Array, fromOffset: number): number {
  let largest = -1
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    if (baseOffset(bytes, at) >= fromOffset) largest = Math.max(largest, maxTimestamp(bytes, at))
    else {
      for (const { offset, timestamp } of walkRecordsIn(bytes.subarray(at, at + batchBytes(bytes, at)))) {
        if (offset >= fromOffset) largest = Math.max(largest, timestamp)
      }
    }
  }
  return largest
}
