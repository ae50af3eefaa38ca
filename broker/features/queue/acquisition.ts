// Performs one acquisition: reads the batches that contain available records, and locks those records.

import type { Fault } from '../../../src/lib/base/error-code.ts'
import { baseOffset, lastOffset } from '../../../src/lib/records/batch.ts'
import { isPadding } from '../../../src/lib/records/padding.ts'
import {
  hasRecords,
  headerBytesOf,
  needsDecoding,
  type Batch,
  type BatchRead,
  type BatchReader
} from './batch-reader.ts'
import { DecodedBatch } from './decoded-batch.ts'
import { sizeOf, type Lock } from './record-runs.ts'
import type { Eligibility, Finder, RecordStates } from './record-states.ts'
import type { AcquiredRange, AcquireLimits, OffsetRange } from './share-types.ts'

export interface AcquisitionSource<Holder> {
  readonly states: RecordStates<Holder>
  readonly reader: BatchReader
  /** If true, large and compressed batches are reduced to the acquired records. */
  readonly extractsRecords: boolean
  /** The offset before which available records may be acquired. */
  deliverableEnd(): number
  /** False once the consumer or the share partition is closed. */
  isActive(): boolean
}

const READ_BYTES_MIN = 4 * 1024
const READ_BYTES_MAX = 1024 * 1024
/** Limits the work of an acquisition that finds scattered retries, or passes a long series of aborted transactions. */
const READS_MAX = 64
/** The number of further downloads that start while an acquisition waits for its first batch. */
const PREFETCHES_MAX = 15
const DECODED_BYTES_MAX = 4 * 1024 * 1024

type Extensible<Range extends OffsetRange> = Omit<Range, 'last'> & { last: number }

export class AcquisitionBuilder<Holder> {
  readonly parts: Uint8Array[] = []
  readonly ranges: Extensible<AcquiredRange>[] = []
  bytes = 0
  count = 0
  hasMore = false
  isIsolated = false
  /** True if offsets without a deliverable record were finished. */
  hasSkipped = false
  /** The error of the last read. */
  fault: Fault | undefined
  readonly #source: AcquisitionSource<Holder>
  readonly #rules: Eligibility<Holder>
  readonly #lock: Lock<Holder>
  readonly #limits: AcquireLimits
  /** The offset after the last batch that was examined. */
  #position = 0

  constructor(
    source: AcquisitionSource<Holder>,
    rules: Eligibility<Holder>,
    lock: Lock<Holder>,
    limits: AcquireLimits
  ) {
    this.#source = source
    this.#rules = rules
    this.#lock = lock
    this.#limits = limits
  }

  async run(): Promise<void> {
    const { reader } = this.#source
    const decodedBytesMax = reader.decodedBytes + DECODED_BYTES_MAX
    for (let reads = 0; !this.hasMore && this.#source.isActive(); reads++) {
      const next = this.#finder()(this.#position)
      if (next === undefined) return
      this.hasMore = reads === READS_MAX || this.count >= this.#limits.maxRecords
      if (this.hasMore) return
      const read = await this.#read(next)
      if (read.isDeferred === true) return this.#prefetchAfter(next)
      this.fault = read.fault
      if (read.nextOffset === next.first || !this.#source.isActive()) return
      this.#position = next.first
      await this.#addRead(read, decodedBytesMax)
    }
  }

  #read(range: OffsetRange): Promise<BatchRead> {
    const { extractsRecords, reader, states } = this.#source
    // Under ordering, consecutive records are separate ranges.
    const size = states.runAt(range.last + 1) === undefined ? sizeOf(range) : this.#rules.unfinishedMax
    // The first batch is read whatever its size.
    const wanted = size === 1 ? 0 : Math.min(size, this.#limits.maxRecords - this.count) * reader.recordBytes
    return reader.read(range.first, Math.min(Math.ceil(wanted) + READ_BYTES_MIN, READ_BYTES_MAX), extractsRecords, true)
  }

  /** Without this, scattered jobs would come from the bucket at one per round trip. */
  async #prefetchAfter(range: OffsetRange): Promise<void> {
    let from = range.last + 1
    for (let left = Math.min(this.#limits.maxRecords - this.count - sizeOf(range), PREFETCHES_MAX); left > 0; left--) {
      const next = this.#finder()(from)
      if (next === undefined || (next.first > from && (await this.#read(next)).isDeferred !== true)) return
      from = next.last + 1
    }
  }

  /** The result is valid until the next `await`, during which acknowledgements may change the states. */
  #finder(): Finder {
    const find = this.#source.states.finder(this.#rules)
    const end = this.#source.deliverableEnd()
    return (from) => {
      const next = find(from)
      return next !== undefined && next.first < end ? next : undefined
    }
  }

  async #addRead({ batches, nextOffset }: BatchRead, decodedBytesMax: number): Promise<void> {
    const { extractsRecords, reader, states } = this.#source
    let find = this.#finder()
    for (let batch of batches) {
      const header = headerBytesOf(batch)
      // Padding can span billions of offsets, so it is skipped like a gap instead of being delivered.
      if (isPadding(header)) continue
      this.#skipTo(baseOffset(header))
      if (extractsRecords && needsDecoding(batch) && (find(this.#position)?.first ?? Infinity) <= lastOffset(header)) {
        this.hasMore = this.count >= this.#limits.maxRecords || reader.decodedBytes >= decodedBytesMax
        if (this.hasMore) break
        states.commit()
        batch = await reader.decode(batch)
        if (!this.#source.isActive()) return
        find = this.#finder()
      }
      this.#addBatch(batch, find)
      if (this.hasMore) break
    }
    if (!this.hasMore) this.#skipTo(nextOffset)
    states.commit()
  }

  /** Finishes the offsets that compaction has removed, or that belong to aborted transactions. */
  #skipTo(offset: number): void {
    const { states } = this.#source
    if (offset <= this.#position || this.#position > states.endOffset) return
    states.skip({ first: this.#position, last: offset - 1 })
    this.#position = offset
    this.hasSkipped = true
  }

  #addBatch(batch: Batch, find: Finder): void {
    const { atLeastOneBatch, isStrict, maxBytes, maxRecords } = this.#limits
    const header = headerBytesOf(batch)
    const end = lastOffset(header)
    const countBefore = this.count
    // A record from a dead letter can be within the next batch, and consumers expect ascending offsets.
    this.hasMore = this.parts.length > 0 && baseOffset(header) <= lastOffset(this.parts.at(-1)!)
    if (this.hasMore) return
    const taken: Extensible<OffsetRange>[] = []
    let bytesLeft = maxBytes - this.bytes - header.length
    const fitsInPart = batch instanceof DecodedBatch && batch.memoryBytes > bytesLeft
    for (let next = find(this.#position); next !== undefined && next.first <= end; next = find(this.#position)) {
      const room = isStrict || countBefore >= maxRecords ? maxRecords - this.count : Infinity
      let lastFitting = bytesLeft >= 0 || (atLeastOneBatch && this.bytes === 0) ? end : -1
      if (fitsInPart) {
        const isFirst = atLeastOneBatch && this.count === 0
        lastFitting = Math.max(batch.lastWithin(next.first, bytesLeft), isFirst ? next.first : -1)
      }
      this.hasMore = lastFitting < next.first || room <= 0 || (next.isIsolated && this.count > 0)
      if (this.hasMore) break
      const range = { first: next.first, last: Math.min(next.last, lastFitting, next.first + room - 1) }
      const deliveryCount = this.#source.states.acquire(range, this.#lock, !hasRecords(header))
      if (fitsInPart) bytesLeft -= batch.bytesOf(range)
      const previous = taken.at(-1)
      if (previous?.last === range.first - 1) previous.last = range.last
      else taken.push(range)
      this.#addRange({ first: range.first, last: range.last, deliveryCount }, this.count === countBefore)
      this.#position = range.last + 1
      this.isIsolated = next.isIsolated
      this.hasMore = next.isIsolated
      if (this.hasMore) break
    }
    this.#position = Math.max(this.#position, end + 1)
    if (this.count === countBefore) return
    const part = batch instanceof DecodedBatch ? batch.extract(taken) : batch
    this.parts.push(part)
    this.bytes += part.length
  }

  #addRange(range: AcquiredRange, startsBatch: boolean): void {
    const previous = this.ranges.at(-1)
    const continues =
      previous?.last === range.first - 1 &&
      previous.deliveryCount === range.deliveryCount &&
      !(startsBatch && sizeOf(previous) >= (this.#limits.batchSize ?? Infinity))
    if (continues) previous.last = range.last
    else this.ranges.push(range)
    this.count += sizeOf(range)
  }
}
