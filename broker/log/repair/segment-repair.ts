// Replaces the corrupt batches of a segment with those of another replica while the log stays online.
//
// Replicas are usually identical byte for byte, so its batches are written over the corrupt range in place. If the
// broker crashes during the write, the remaining corruption is detected again. The segment is rewritten to new files if
// bytes are missing, a sector is unreadable, or its batches do not match the indexes.

import {
  baseOffset as batchBaseOffset,
  batchBytes,
  checkBatch,
  lastOffset,
  maxTimestamp,
  recordCount
} from '../../../src/lib/records/batch.ts'
import { isPadding, isSubstituteMarker, paddingBatch } from '../../../src/lib/records/padding.ts'
import { offsetFault } from '../../../src/lib/storage/batch-format.ts'
import { CleanedSegment, type CleanedSegmentOptions } from '../compaction/cleaned-segment.ts'
import { whenCached } from '../segment/cold-reads.ts'
import {
  baseOffsetAfter,
  CorruptRangeError,
  epochMismatch,
  type CorruptRange,
  type KnownEpochs
} from '../segment/corruption.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogCompaction } from '../compaction/log-compaction.ts'
import type { Segment } from '../segment/segment.ts'

const REPAIR_READ_BYTES = 1024 * 1024
/** Positions in the offset index are signed 32-bit integers for Kafka's tools. */
const SEGMENT_BYTES_MAX = 2 ** 31 - 1

export interface ReplicaReadRequest {
  readonly offset: number
  readonly endOffset: number
  /**
   * The leader epoch of the last record before `endOffset`. If another replica has the same epoch at that offset, the
   * two logs are identical up to there.
   */
  readonly leaderEpoch: number
  /**
   * The replica that provides the batches must have compacted its log up to this offset. Otherwise they could bring
   * back deleted keys or aborted records after this log has purged their tombstones and markers.
   */
  readonly minCleanedOffset: number
  /**
   * If set, the replica must have all tombstones and markers from this offset onward, because this log or a follower
   * may still have the records that they apply to.
   */
  readonly maxPurgedOffset?: number | undefined
}

/**
 * Fetches the first batches of an offset range from another replica. Resolves with empty bytes if compaction removed
 * all batches in the range, and with undefined if no replica has valid batches.
 */
export type FetchFromReplica = (request: ReplicaReadRequest) => Promise<Uint8Array | undefined>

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
  /** Durably discards the producer state from this segment on, which may contradict the batches that replace it. */
  invalidateProducers(): Promise<void>
  readonly compaction: LogCompaction
}

/** What a first pass over another replica's batches for a range has found. */
interface ReplicaSurvey {
  readonly sizeBytes: number
  readonly isSameSize: boolean
  readonly matchesIndexes: boolean
  readonly hasSubstitutes: boolean
}

export class SegmentRepair {
  readonly #segment: Segment
  readonly #log: SegmentRepairDependencies
  readonly #fetch: FetchFromReplica
  /** This log lacks the tombstones and markers before this offset, so an identical replica may lack them too. */
  readonly #maxPurgedOffset: number

  constructor(segment: Segment, log: SegmentRepairDependencies, fetch: FetchFromReplica) {
    this.#maxPurgedOffset = log.compaction.purgedOffset
    this.#segment = segment
    this.#log = log
    this.#fetch = fetch
  }

  /**
   * Repairs one corrupt range. The range may remain corrupt if the log changed during the repair. Rejects with
   * CorruptRangeError if no replica has valid batches, and with DiskError on an I/O failure.
   */
  async run(range: CorruptRange): Promise<void> {
    const segment = this.#segment
    const { compaction } = this.#log
    const survey = await this.#survey(range)
    // Only compaction can make a replica's batches differ from the original batches, which a socket may still refer to.
    const mayChangeSentBytes = segment.wasSentFromCache && compaction.isEnabled
    if (survey.isSameSize && survey.matchesIndexes && !segment.hasReadErrors && !mayChangeSentBytes) {
      await compaction.markDirtyFrom(range.from.offset)
      return this.#overwrite(range)
    }
    const surveys = new Map<CorruptRange, ReplicaSurvey>()
    let { sizeBytes } = segment
    for (const one of segment.corruptRanges) {
      surveys.set(one, one === range ? survey : await this.#survey(one))
      sizeBytes += surveys.get(one)!.sizeBytes - (one.to.position - one.from.position)
    }
    // A range can span several missing segments.
    if (sizeBytes > SEGMENT_BYTES_MAX) throw new CorruptRangeError(range)
    await compaction.markDirtyFrom(segment.baseOffset)
    await compaction.runInsteadOfPass(() => this.#rewrite(surveys))
  }

  /** Rejects with CorruptRangeError unless a replica's batches have the same size, or all tombstones and markers. */
  async #survey(range: CorruptRange, mayBePurged = true): Promise<ReplicaSurvey> {
    const segment = this.#segment
    const { gaps } = segment
    let { offset } = range.from
    let sizeBytes = 0
    let timestamp = -1
    let matchesGaps = true
    let hasPadding = false
    let hasMarkers = false
    const nextBaseOffset = () => whenCached(() => baseOffsetAfter(offset, gaps))
    for await (const bytes of this.#fetchFromReplica(range, mayBePurged)) {
      sizeBytes += bytes.length
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
        matchesGaps &&= batchBaseOffset(bytes, at) === (await nextBaseOffset())
        if (recordCount(bytes, at) > 0) timestamp = Math.max(timestamp, maxTimestamp(bytes, at))
        hasPadding ||= isPadding(bytes, at)
        hasMarkers ||= isSubstituteMarker(bytes, at)
        offset = lastOffset(bytes, at) + 1
      }
    }
    matchesGaps &&= offset === range.to.offset || (await nextBaseOffset()) === range.to.offset
    const isSameSize = sizeBytes > 0 && sizeBytes === range.to.position - range.from.position
    if (!isSameSize && mayBePurged && range.from.offset < this.#maxPurgedOffset) return this.#survey(range, false)
    const matchesIndexes =
      (matchesGaps || !gaps.isEnabled) && (await whenCached(() => segment.coversTimestamp(timestamp, range.to.offset)))
    // Padding of the same size has replaced no records. Mirrors write such padding too.
    const hasSubstitutes = hasMarkers || (hasPadding && !isSameSize)
    return { sizeBytes, isSameSize, matchesIndexes: matchesIndexes && !hasSubstitutes, hasSubstitutes }
  }

  async #overwrite(range: CorruptRange): Promise<void> {
    const segment = this.#segment
    let { position } = range.from
    for await (const bytes of this.#fetchFromReplica(range, true)) {
      if (position + bytes.length > range.to.position) return
      await this.#log.runExclusive(async () => {
        await segment.prepareOverwrite(position, bytes.length)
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

  async #rewrite(surveys: ReadonlyMap<CorruptRange, ReplicaSurvey>): Promise<void> {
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
      for (let offset = baseOffset; offset < endOffset && isUnchanged();) {
        const range = segment.corruptRanges.find(({ from }) => from.offset === offset)
        if (range === undefined) {
          const read = await segment.read(
            { offset, endOffset, maxBytes: REPAIR_READ_BYTES, atLeastOneBatch: true },
            epochs
          )
          if (read.bytes.length === 0) return await fresh.remove()
          await add(read.bytes)
          offset = read.nextOffset
        } else {
          for await (const bytes of this.#fetchFromReplica(range, surveys.get(range)?.isSameSize === true))
            await add(bytes)
          offset = range.to.offset
        }
      }
      if (!isUnchanged()) return await fresh.remove()
      await fresh.finish()
      if ([...surveys.values()].some(({ hasSubstitutes }) => hasSubstitutes)) await this.#log.invalidateProducers()
      await this.#log.compaction.allowReplacement([segment])
    } catch (error) {
      await fresh.remove()
      throw error
    }
    await this.#log.compaction.replace([segment], isUnchanged)
  }

  /** Fetches and validates the batches that replace a corrupt range. */
  async *#fetchFromReplica(range: CorruptRange, mayBePurged: boolean): AsyncIterable<Uint8Array> {
    const { compaction, epochs, logStartOffset } = this.#log
    const endOffset = range.to.offset
    const leaderEpoch = epochs.epochAt(endOffset - 1)
    const purgedOffset = mayBePurged ? this.#maxPurgedOffset : 0
    let nextOffset = range.from.offset
    while (Math.max(nextOffset, logStartOffset) < endOffset) {
      const offset = Math.max(nextOffset, logStartOffset)
      const minCleanedOffset = offset < compaction.purgedOffset ? compaction.purgedOffset : 0
      const maxPurgedOffset = purgedOffset < endOffset ? Math.max(offset, purgedOffset) : undefined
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
    if (nextOffset < endOffset && endOffset === this.#segment.nextOffset)
      yield paddingBatch(endOffset - 1, endOffset, leaderEpoch)
  }
}
