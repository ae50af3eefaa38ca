// Replaces the damaged batches of a segment by those of another replica, while the log serves.
//
// Replicas are mostly equal byte for byte, so the copy is written over the damage. A crash in between leaves damage
// that is found again. Where compaction has made them differ, or bytes are missing, the segment is written anew.

import { BATCH_HEADER_BYTES, batchBytes, checkBatch, lastOffset, writeBatchHeader } from '../../../src/records/batch.ts'
import { offsetFault } from '../../../src/storage/batch-format.ts'
import { CleanedSegment, type CleanedSegmentPlace } from '../compaction/cleaned-segment.ts'
import { DamageError, epochMismatch, type Damage, type KnownEpochs } from '../segment/corruption.ts'
import type { FilePool } from '../segment/file-pool.ts'
import type { LogCompaction } from '../compaction/log-compaction.ts'
import type { Segment } from '../segment/segment.ts'

const COPY_BYTES = 1024 * 1024

export interface CopyRequest {
  readonly offset: number
  readonly endOffset: number
  /** Of the record before `endOffset`. A replica that has it in this epoch has the same records up to there. */
  readonly leaderEpoch: number
  /**
   * The other replica must have compacted its log up to here. Otherwise its copy may have deleted keys or aborted
   * records whose tombstones and markers this log has purged.
   */
  readonly minCleanedOffset: number
}

/**
 * Resolves with the first batches that another replica has of a range; with no bytes when compaction has left none
 * there, and with undefined when there is no good copy.
 */
export type FetchCopy = (request: CopyRequest) => Promise<Uint8Array | undefined>

/** What a repair sees of the log. */
export interface RepairedLog {
  readonly files: FilePool
  readonly epochs: KnownEpochs
  readonly logStartOffset: number
  readonly place: Omit<CleanedSegmentPlace, 'segments' | 'endOffset'>
  /** Runs `act` between flushes, truncations and retention, unless the segment has left the log or that is closed. */
  runExclusive(act: () => Promise<void> | void): Promise<void>
  /** Lets another segment take the appends, if this one does. */
  seal(): Promise<void>
  readonly compaction: Pick<LogCompaction, 'insteadOfPass' | 'markDirtyFrom' | 'purgedOffset' | 'replace'>
}

export class SegmentRepair {
  readonly #segment: Segment
  readonly #log: RepairedLog
  readonly #fetch: FetchCopy

  constructor(segment: Segment, log: RepairedLog, fetch: FetchCopy) {
    this.#segment = segment
    this.#log = log
    this.#fetch = fetch
  }

  /**
   * The damage may still be there afterwards, when the log changed meanwhile. Rejects with DamageError when there is no
   * good copy, and with DiskError.
   */
  async run(damage: Damage): Promise<void> {
    let sizeBytes = 0
    for await (const bytes of this.#copyOf(damage)) sizeBytes += bytes.length
    await this.#log.compaction.markDirtyFrom(damage.from.offset)
    if (sizeBytes === damage.to.position - damage.from.position) await this.#overwrite(damage)
    else await this.#log.compaction.insteadOfPass(() => this.#rewrite())
  }

  async #overwrite(damage: Damage): Promise<void> {
    const segment = this.#segment
    let { position } = damage.from
    for await (const bytes of this.#copyOf(damage)) {
      if (position + bytes.length > damage.to.position) return
      await this.#log.runExclusive(() => {
        if (segment.damage.includes(damage)) segment.overwrite(damage, position, bytes)
      })
      position += bytes.length
    }
    if (position < damage.to.position) return
    await this.#log.runExclusive(async () => {
      await segment.sync()
      segment.repaired(damage)
    })
  }

  async #rewrite(): Promise<void> {
    await this.#log.seal()
    const segment = this.#segment
    const { baseOffset, generation, nextOffset: endOffset } = segment
    const { epochs, files, place } = this.#log
    const isUnchanged = () => segment.generation === generation && segment.nextOffset === endOffset
    const fresh = await CleanedSegment.create(files.disk, { ...place, segments: [baseOffset], endOffset })
    const add = async (bytes: Uint8Array) => {
      if (isUnchanged()) fresh.add(bytes)
      await fresh.write()
    }
    try {
      for (let offset = baseOffset; offset < endOffset && isUnchanged(); ) {
        const damage = segment.damage.find(({ from }) => from.offset === offset)
        if (damage === undefined) {
          const read = await segment.read({ offset, endOffset, maxBytes: COPY_BYTES, atLeastOneBatch: true }, epochs)
          if (read.bytes.length === 0) return await fresh.remove()
          await add(read.bytes)
          offset = read.nextOffset
        } else {
          for await (const bytes of this.#copyOf(damage)) await add(bytes)
          offset = damage.to.offset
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

  /** The batches that belong in the place of `damage`, checked. */
  async *#copyOf(damage: Damage): AsyncIterable<Uint8Array> {
    const { compaction, epochs, logStartOffset } = this.#log
    const endOffset = damage.to.offset
    const leaderEpoch = epochs.epochAt(endOffset - 1)
    let nextOffset = damage.from.offset
    while (Math.max(nextOffset, logStartOffset) < endOffset) {
      const offset = Math.max(nextOffset, logStartOffset)
      const minCleanedOffset = offset < compaction.purgedOffset ? compaction.purgedOffset : 0
      const bytes = await this.#fetch({ offset, endOffset, leaderEpoch, minCleanedOffset })
      if (bytes === undefined) throw new DamageError(damage)
      if (bytes.length === 0) break
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
        const fault =
          checkBatch(bytes, at, bytes.length) ??
          epochMismatch(bytes, at, epochs) ??
          offsetFault(bytes, at, { nextOffset, segmentBase: this.#segment.baseOffset })
        if (fault !== undefined || lastOffset(bytes, at) >= endOffset) throw new DamageError(damage)
        nextOffset = lastOffset(bytes, at) + 1
      }
      yield bytes
    }
    // No offset may be missing between two segments.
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
