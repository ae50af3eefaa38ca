// Reads one segment: whole batches from an offset on, and the first record with a timestamp. Appends may run meanwhile.
// After a truncation a read starts again.
//
// Every batch is checked before it is returned. When something is wrong, a second look finds out which batches are
// damaged. From then on reads end before them, and go on behind them.

import { DiskError } from '../../../src/ports.ts'
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  maxTimestamp
} from '../../../src/records/batch.ts'
import { walkRecordsIn } from '../../../src/records/record.ts'
import { headerFault, offsetFault } from '../../../src/storage/batch-format.ts'
import { HeaderWindow, scanBatches, type Boundary } from './batch-scan.ts'
import { DamageError, nextSoundBatch, placeFault, type Expected, type KnownEpochs } from './corruption.ts'
import type { TimestampOffset } from './index-file.ts'
import { borrow } from '../buffer-pool.ts'
import type { SegmentContent } from './segment-content.ts'

export interface SegmentReadRequest {
  readonly offset: number
  /** Exclusive: no batch that ends behind it is returned. */
  readonly endOffset: number
  readonly maxBytes: number
  /** Return the first batch even if larger than `maxBytes`. */
  readonly atLeastOneBatch: boolean
  /** The reader gives the bytes back; see `buffer-pool.ts`. */
  readonly borrows?: boolean
}

/** Whole batches in a buffer of the caller's; the first may begin before the asked offset. */
export interface SegmentRead {
  readonly bytes: Uint8Array
  readonly nextOffset: number
}

/** The place before a batch, and what its header says. At the end of the file and in damage `bytes` is 0. */
export interface Found extends Boundary {
  readonly bytes: number
  readonly lastOffset: number
}

interface Range {
  readonly from: Boundary
  readonly length: number
}

const NOTHING = new Uint8Array(0)
const READ_NOW_BYTES = 64 * 1024
export const SEARCH_BYTES = 256 * 1024
/** Shared by all segments, for searches that end in the turn they begin in. */
const walkBuffer = new Uint8Array(8 * 1024)

/** The file contradicts itself, at this position or shortly before it. */
export class Contradiction extends DiskError {
  readonly position: number

  constructor(path: string, position: number, reason: string) {
    super('EBADMSG', path, `${path} is damaged at position ${position}: ${reason}`)
    this.position = position
  }
}

export class SegmentReader {
  readonly #content: SegmentContent
  readonly #epochs: KnownEpochs | undefined

  /** Without `epochs` the leader epochs of batches are not checked. */
  constructor(content: SegmentContent, epochs?: KnownEpochs) {
    this.#content = content
    this.#epochs = epochs
  }

  /** The batch that contains `offset`, or the first behind it. Throws DiskError, among them Contradiction. */
  find(offset: number): Found {
    const content = this.#content
    const damage = content.damageAt(offset)
    if (damage !== undefined) return { ...damage.from, bytes: 0, lastOffset: -1 }
    const window = new HeaderWindow(content.file, walkBuffer)
    let { position, offset: nextOffset } = this.boundaryBefore(offset, window)
    let previous = position
    while (position < content.sizeBytes) {
      const at = window.now(position)
      this.#check(
        position,
        at < 0 ? 'the file ends within a header' : this.#headerFault(window.bytes, at, { position, offset: nextOffset })
      )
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
    if (nextOffset < content.nextOffset) this.#check(previous, `the batches end at offset ${nextOffset}`)
    return { position, offset: nextOffset, bytes: 0, lastOffset: -1 }
  }

  /** An offset seems to be missing. It may be in the batch before, whose header was believed without its checksum. */
  #checkSkipped(from: number, to: number): void {
    if (from === to) return
    const batch = Buffer.allocUnsafe(to - from)
    this.#check(from, checkBatch(batch, 0, this.#content.file.readNow(batch, from)))
  }

  /** A place from which a walk reaches `offset` without meeting known damage. Throws DiskError. */
  boundaryBefore(offset: number, window = new HeaderWindow(this.#content.file, walkBuffer)): Boundary {
    const { baseOffset: segmentBase, damage, offsetIndex, sizeBytes } = this.#content
    const first = damage.findLast(({ to }) => to.offset <= offset)?.to ?? { position: 0, offset: segmentBase }
    // When an entry and its batch disagree, either may be damaged: an earlier entry helps in both cases.
    for (let steps = 0; ; steps = 2 * steps + 1) {
      const { offset: last, position } = offsetIndex.lookup(offset - 1, steps)
      if (position <= first.position) return first
      const at = window.now(position)
      const agrees =
        at >= 0 &&
        headerFault(window.bytes, at, sizeBytes - position) === undefined &&
        lastOffset(window.bytes, at) === last
      if (agrees && last < offset) return { position, offset: baseOffset(window.bytes, at) }
    }
  }

  #headerFault(bytes: Uint8Array, at: number, before: Boundary): string | undefined {
    return (
      headerFault(bytes, at, this.#content.sizeBytes - before.position) ??
      offsetFault(bytes, at, { nextOffset: before.offset, segmentBase: this.#content.baseOffset })
    )
  }

  #check(position: number, fault: string | undefined): void {
    if (fault !== undefined) throw new Contradiction(this.#content.file.path, position, fault)
  }

  get #expected(): Expected {
    return { file: this.#content.file, end: this.#content.end, epochs: this.#epochs }
  }

  /**
   * Whole batches from the one that contains `offset` (or the first behind it) on, up to the last that ends before
   * `endOffset` and fits `maxBytes`. At once from the page cache when they are at most 64 KiB. Never throws: DiskError
   * and DamageError come as rejections.
   */
  read(wanted: SegmentReadRequest): SegmentRead | Promise<SegmentRead> {
    try {
      const range = this.#rangeOf(wanted)
      if (range === undefined) return { bytes: NOTHING, nextOffset: wanted.offset }
      if (range.length > READ_NOW_BYTES) return this.#readLater(wanted, range)
      const bytes = Buffer.allocUnsafe(range.length)
      return this.#wholeBatches(wanted, range.from, bytes, this.#content.file.readNow(bytes, range.from.position))
    } catch (error) {
      return this.#readAgain(wanted, error)
    }
  }

  #rangeOf(wanted: SegmentReadRequest): Range | undefined {
    const content = this.#content
    if (content.isClosed || wanted.offset >= Math.min(wanted.endOffset, content.nextOffset)) return undefined
    const damage = content.damageAt(wanted.offset)
    if (damage !== undefined) throw new DamageError(damage)
    const from = this.find(wanted.offset)
    if (from.bytes === 0) return undefined
    // A batch that seems to end too late is read all the same: its header may be damaged.
    if (from.lastOffset >= wanted.endOffset) return { from, length: from.bytes }
    if (from.bytes > wanted.maxBytes) return wanted.atLeastOneBatch ? { from, length: from.bytes } : undefined
    const limit = Math.min(
      content.offsetIndex.positionAtOrAfter(wanted.endOffset) ?? Infinity,
      content.damage.find((one) => one.from.offset > wanted.offset)?.from.position ?? content.sizeBytes
    )
    return { from, length: Math.max(from.bytes, Math.min(wanted.maxBytes, limit - from.position)) }
  }

  async #readLater(wanted: SegmentReadRequest, { from, length }: Range): Promise<SegmentRead> {
    const { file, generation } = this.#content
    const bytes = wanted.borrows === true ? borrow(length) : Buffer.allocUnsafe(length)
    const got = await file.read(bytes, from.position)
    if (generation !== this.#content.generation) return this.read(wanted)
    try {
      return this.#wholeBatches(wanted, from, bytes, got)
    } catch (error) {
      return this.#readAgain(wanted, error)
    }
  }

  #wholeBatches(wanted: SegmentReadRequest, from: Boundary, bytes: Uint8Array, got: number): SegmentRead {
    if (got < bytes.length) this.#check(from.position + got, `the file gave ${got} of ${bytes.length} bytes`)
    const expected = this.#expected
    let { offset } = from
    let at = 0
    while (got - at >= BATCH_HEADER_BYTES && offset < wanted.endOffset) {
      const before = { position: from.position + at, offset }
      this.#check(before.position, this.#headerFault(bytes, at, before))
      if (batchBytes(bytes, at) > got - at) break
      this.#check(before.position, checkBatch(bytes, at, got) ?? placeFault(bytes, at, before, expected))
      if (lastOffset(bytes, at) >= wanted.endOffset) break
      offset = lastOffset(bytes, at) + 1
      at += batchBytes(bytes, at)
    }
    return { bytes: at === got ? bytes : bytes.subarray(0, at), nextOffset: Math.max(offset, wanted.offset) }
  }

  async #readAgain(wanted: SegmentReadRequest, error: unknown): Promise<SegmentRead> {
    await this.#locateDamage(wanted.offset, error)
    return this.read(wanted)
  }

  /**
   * Records the damage that caused `error` on the way to `offset` or behind it; the caller then tries again. Rejects
   * with `error` when damage is not its cause.
   */
  async #locateDamage(offset: number, error: unknown): Promise<void> {
    if (!(error instanceof Contradiction)) throw error
    const content = this.#content
    const { generation } = content
    const expected = {
      ...this.#expected,
      end: content.damage.find(({ from }) => from.offset > offset)?.from ?? content.end
    }
    const start = this.boundaryBefore(offset)
    let left = error.position - start.position
    const { end: from, reason } = await scanBatches(content.file, content.baseOffset, {
      from: start,
      endPosition: expected.end.position,
      fault: (bytes, at, before) => placeFault(bytes, at, before, expected),
      chunkDone: (bytes) => Promise.resolve((left -= bytes) >= 0)
    })
    const to = reason === undefined ? undefined : ((await nextSoundBatch(from, expected)) ?? expected.end)
    if (generation !== content.generation) return
    if (reason === undefined || to === undefined || to.offset <= from.offset) throw error
    content.addDamage({ from, to, reason })
  }

  /** True when the batch that an entry of the time index names has its timestamp. Throws DiskError. */
  agreesWith({ offset, timestamp }: TimestampOffset): boolean {
    try {
      const found = this.find(offset)
      if (found.lastOffset !== offset) return false
      const window = new HeaderWindow(this.#content.file, walkBuffer)
      return maxTimestamp(window.bytes, window.now(found.position)) === timestamp
    } catch (error) {
      if (error instanceof Contradiction) return false
      throw error
    }
  }

  /**
   * The first record at or behind `fromOffset` with this or a later timestamp. Rejects as `read` does, and with
   * WeirError CORRUPT_MESSAGE when the batch cannot be decoded.
   */
  async offsetForTimestamp(timestamp: number, fromOffset: number): Promise<TimestampOffset | undefined> {
    const { baseOffset: segmentBase, generation, isClosed, nextOffset: endOffset, timeIndex } = this.#content
    if (isClosed) return undefined
    // Batches before the entry's one hold nothing as late as it.
    const entry = timeIndex.lookup(timestamp)
    for (let offset = Math.max(this.agreesWith(entry) ? entry.offset : segmentBase, fromOffset); ; ) {
      const { bytes, nextOffset } = await this.read({
        offset,
        endOffset,
        maxBytes: SEARCH_BYTES,
        atLeastOneBatch: true
      })
      if (generation !== this.#content.generation) return this.offsetForTimestamp(timestamp, fromOffset)
      const found = firstRecordSince(bytes, timestamp, fromOffset)
      if (found !== undefined || bytes.length === 0) return found
      offset = nextOffset
    }
  }
}

function firstRecordSince(bytes: Uint8Array, timestamp: number, fromOffset: number): TimestampOffset | undefined {
  for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
    if (maxTimestamp(bytes, at) < timestamp) continue
    for (const record of walkRecordsIn(bytes.subarray(at, at + batchBytes(bytes, at)))) {
      if (record.timestamp >= timestamp && record.offset >= fromOffset) {
        return { offset: record.offset, timestamp: record.timestamp }
      }
    }
  }
  return undefined
}
