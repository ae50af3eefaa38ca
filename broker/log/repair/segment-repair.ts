// Replaces the corrupt batches of a segment with copies from another replica while the log stays online.
//
// Replicas are usually identical byte for byte, so the copy is written over the corrupt range in place. If the broker
// crashes during the write, the remaining corruption is detected again. If the sizes differ, because of compaction or
// missing bytes, the whole segment is rewritten.

import { BATCH_HEADER_BYTES, batchBytes, checkBatch, lastOffset, writeBatchHeader } from '../../../src/records/batch.ts'
import { offsetFault } from '../../../src/storage/batch-format.ts'
import { CleanedSegment, type CleanedSegmentOptions } from '../compaction/cleaned-segment.ts'
import { CorruptRangeError, epochMismatch, type CorruptRange, type KnownEpochs } from '../segment/corruption.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogCompaction } from '../compaction/log-compaction.ts'
import type { Segment } from '../segment/segment.ts'

const COPY_BYTES = 1024 * 1024

export interface CopyRequest {
  readonly offset: number
  readonly endOffset: number
  /**
   * The leader epoch of the last record before `endOffset`. If another replica has the same epoch at that offset, the
   * two logs are identical up to there.
   */
  readonly leaderEpoch: number
  /**
   * The replica that provides the copy must have compacted its log up to this offset. Otherwise the copy could bring
   * back deleted keys or aborted records after this log has purged their tombstones and markers.
   */
  readonly minCleanedOffset: number
  /**
   * If set, the copy must have all tombstones and markers from this offset onward, because this log or a follower
   * may still have the records that they apply to.
   */
  readonly maxPurgedOffset?: number | undefined
}

/**
 * Fetches the first batches of an offset range from another replica. Resolves with empty bytes if compaction removed
 * all batches in the range, and with undefined if no replica has a valid copy.
 */
export type FetchCopy = (request: CopyRequest) => Promise<Uint8Array | undefined>

/** The operations that a segment repair needs from the partition log. */
export interface SegmentRepairDependencies {
  readonly files: FilePool
  readonly epochs: KnownEpochs
  readonly logStartOffset: number
  readonly segmentOptions: Omit<CleanedSegmentOptions, 'segments' | 'endOffset'>
  /**
   * Runs `act` under the lock shared by flushes, truncations and retention. Does nothing if the segment was removed or
   * the log is closed.
   */
  runExclusive(act: () => Promise<void> | void): Promise<void>
  /** Rolls the log if this segment is the active one, and flushes the log. */
  seal(): Promise<void>
  readonly compaction: LogCompaction
}

export class SegmentRepair {
  readonly #segment: Segment
  readonly #log: SegmentRepairDependencies
  readonly #fetch: FetchCopy
  /** A copy may lack the tombstones and markers before this offset. It is read before the repair lowers it. */
  readonly #maxPurgedOffset: number

  constructor(segment: Segment, log: SegmentRepairDependencies, fetch: FetchCopy) {
    this.#maxPurgedOffset = Math.min(log.compaction.appliedOffset, log.compaction.purgedOffset)
    this.#segment = segment
    this.#log = log
    this.#fetch = fetch
  }

  /**
   * Repairs one corrupt range. The range may remain corrupt if the log changed during the repair. Rejects with
   * CorruptRangeError if no replica has a valid copy, and with DiskError on an I/O failure.
   */
  async run(range: CorruptRange): Promise<void> {
    let sizeBytes = 0
    for await (const bytes of this.#fetchCopy(range)) sizeBytes += bytes.length
    await this.#log.compaction.markDirtyFrom(range.from.offset)
    if (sizeBytes === range.to.position - range.from.position) await this.#overwrite(range)
    else await this.#log.compaction.runInsteadOfPass(() => this.#rewrite())
  }

  /**
   * Replaces all batches up to the end of `range`, which lies in this segment or a later one, with a copy that may lack
   * tombstones. Call it within `runInsteadOfPass`, and only after the earlier segments have been replaced.
   */
  async replaceThrough(range: CorruptRange): Promise<void> {
    const { baseOffset, nextOffset, sizeBytes } = this.#segment
    const to = range.to.offset < nextOffset ? range.to : { offset: nextOffset, position: sizeBytes }
    await this.#rewrite({ ...range, from: { offset: baseOffset, position: 0 }, to })
  }

  async #overwrite(range: CorruptRange): Promise<void> {
    const segment = this.#segment
    let { position } = range.from
    for await (const bytes of this.#fetchCopy(range)) {
      if (position + bytes.length > range.to.position) return
      await this.#log.runExclusive(() => {
        if (segment.corruptRanges.includes(range)) segment.overwrite(range, position, bytes)
      })
      position += bytes.length
    }
    if (position < range.to.position) return
    await this.#log.runExclusive(async () => {
      await segment.sync()
      segment.markRepaired(range)
    })
  }

  async #rewrite(prefix?: CorruptRange): Promise<void> {
    await this.#log.seal()
    const segment = this.#segment
    const { baseOffset, generation, nextOffset: endOffset } = segment
    const { epochs, files, segmentOptions } = this.#log
    const isUnchanged = () => segment.generation === generation && segment.nextOffset === endOffset
    const fresh = await CleanedSegment.create(files.disk, { ...segmentOptions, segments: [baseOffset], endOffset })
    const add = async (bytes: Uint8Array) => {
      if (isUnchanged()) fresh.add(bytes)
      await fresh.write()
    }
    try {
      for (let offset = baseOffset; offset < endOffset && isUnchanged(); ) {
        const range = [prefix, ...segment.corruptRanges].find((one) => one?.from.offset === offset)
        if (range === undefined) {
          const read = await segment.read({ offset, endOffset, maxBytes: COPY_BYTES, atLeastOneBatch: true }, epochs)
          if (read.bytes.length === 0) return await fresh.remove()
          await add(read.bytes)
          offset = read.nextOffset
        } else {
          for await (const bytes of this.#fetchCopy(range, range === prefix)) await add(bytes)
          offset = range.to.offset
        }
      }
      if (!isUnchanged()) return await fresh.remove()
      await fresh.finish()
    } catch (error) {
      await fresh.remove()
      throw error
    }
    await this.#log.compaction.replace([segment], isUnchanged)
  }

  /** Fetches and validates the batches that replace a corrupt range. */
  async *#fetchCopy(range: CorruptRange, isPrefix = false): AsyncIterable<Uint8Array> {
    const { compaction, epochs, logStartOffset } = this.#log
    const endOffset = range.to.offset
    const leaderEpoch = epochs.epochAt(endOffset - 1)
    const needsTombstones = !isPrefix && this.#maxPurgedOffset < endOffset
    let nextOffset = range.from.offset
    while (Math.max(nextOffset, logStartOffset) < endOffset) {
      const offset = Math.max(nextOffset, logStartOffset)
      const minCleanedOffset = offset < compaction.purgedOffset ? compaction.purgedOffset : 0
      const maxPurgedOffset = needsTombstones ? Math.max(offset, this.#maxPurgedOffset) : undefined
      const bytes = await this.#fetch({ offset, endOffset, leaderEpoch, minCleanedOffset, maxPurgedOffset })
      if (bytes === undefined) throw new CorruptRangeError(range)
      if (bytes.length === 0) break
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
        const fault =
          checkBatch(bytes, at, bytes.length) ??
          epochMismatch(bytes, at, epochs) ??
          offsetFault(bytes, at, { nextOffset, segmentBase: this.#segment.baseOffset })
        if (fault !== undefined || lastOffset(bytes, at) >= endOffset) throw new CorruptRangeError(range)
        nextOffset = lastOffset(bytes, at) + 1
      }
      yield bytes
    }
    // Pad with an empty batch, because there must be no offset gap between two segments.
    if (nextOffset < endOffset && endOffset === this.#segment.nextOffset) yield emptyBatch(endOffset - 1, leaderEpoch)
  }
}

function emptyBatch(baseOffset: number, leaderEpoch: number): Uint8Array {
  const bytes = new Uint8Array(BATCH_HEADER_BYTES)
  writeBatchHeader(bytes, 0, {
    baseOffset,
    leaderEpoch,
    batchBytes: bytes.length,
    attributes: 0,
    lastOffsetDelta: 0,
    baseTimestamp: -1,
    maxTimestamp: -1,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordCount: 0
  })
  return bytes
}
