// Decides what compaction leaves of each batch.
//
// A tombstone or a transaction marker is purged in two steps. The pass that removes the last record which it cancels or
// ends gives it a delete horizon. A pass after that time removes it, so that a reader of those records still finds it.

import {
  baseOffset,
  batchBytes,
  deleteHorizonMs,
  isControl,
  isTransactional,
  lastOffset,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  recordCount
} from '../../../src/records/batch.ts'
import { emptiedBatch, filterBatch, withDeleteHorizon, type RecordFilter } from '../../../src/records/filter-batch.ts'
import { markerAt } from '../../../src/records/record.ts'
import type { RecordWalk } from '../../../src/records/record-walk.ts'
import type { AbortedTransaction } from '../../../src/storage/aborted-index.ts'
import { AbortedBatches } from './aborted-batches.ts'
import type { OffsetMap } from './offset-map.ts'

/** Timestamps are stored as differences from the horizon, which must stay exact. About 70,000 years after 1970. */
const HORIZON_MAX_MS = 2 ** 51

export interface RetentionRules {
  /** Base offset of the segment after those that become one. */
  readonly endOffset: number
  /** Last offset of the newest batch of each live producer. */
  readonly producerEnds: readonly number[]
  /** Epochs of the live producers that have no batch in their epoch yet, by producer id. */
  readonly markerEpochs: ReadonlyMap<number, number>
  readonly deleteRetentionMs: number
  /** Tombstones and markers from this offset on are not purged, because a follower may still need them. */
  readonly purgeLimit: number
  /** Wall clock. */
  readonly nowMs: number
  /** All transactions of the log that were aborted before `endOffset`. */
  readonly aborted: readonly AbortedTransaction[]
}

/** The state of a pass, which is carried from one segment to the next. */
export interface Pass {
  /** The last offsets of all keys with records in [`mapStart`, `mapEnd`). Earlier passes have reached `mapStart`. */
  readonly map: OffsetMap
  readonly mapStart: number
  readonly mapEnd: number
  /** By producer id: whether a batch that it wrote since its last marker stays. Absent when there is no such batch. */
  readonly keepsTransaction: Map<number, boolean>
}

export class BatchRetention implements RecordFilter {
  /** Delete horizon of the current batch. */
  horizonMs = 0
  /** Offset after the last tombstone or marker that was purged; 0 when there is none. */
  purgedOffset = 0
  /** Offsets of the abort markers that stay. */
  readonly abortMarkers = new Set<number>()
  readonly #pass: Pass
  readonly #rules: RetentionRules
  readonly #producerEnds: ReadonlySet<number>
  readonly #aborted: AbortedBatches
  /** Whether the tombstones or the marker in the current batch may be purged. */
  #canPurge = false
  /** Leader epoch of the batch before. */
  #epoch: number | undefined

  constructor(pass: Pass, rules: RetentionRules) {
    this.#pass = pass
    this.#rules = rules
    this.#producerEnds = new Set(rules.producerEnds)
    this.#aborted = new AbortedBatches(rules.aborted)
  }

  /**
   * Returns what is left of the batch at `at`, undefined when that is nothing. Call it for each batch, in order. These
   * stay even without records:
   *   - the newest batch of each live producer, which has its last sequence number, or else the marker with its epoch
   *   - the first one of each leader epoch: followers and recovery learn from it where the epoch began, and a later
   *     start would hide that a returning replica has other records there
   *   - the last one of a segment, without which offsets would be missing between two segments.
   */
  apply(bytes: Uint8Array, at: number): Uint8Array | undefined {
    const last = lastOffset(bytes, at)
    const id = producerId(bytes, at)
    const isNeeded = partitionLeaderEpoch(bytes, at) !== this.#epoch || last + 1 === this.#rules.endOffset
    this.#epoch = partitionLeaderEpoch(bytes, at)
    if (isControl(bytes, at)) {
      const marker = this.#leftOfMarker(bytes, at, isNeeded)
      if (marker === undefined) this.purgedOffset = last + 1
      else if (markerAt(bytes, at)?.type === 'ABORT') this.abortMarkers.add(last)
      return marker
    }
    const mustStay = isNeeded || (id >= 0 && this.#producerEnds.has(last))
    const left = this.#leftOf(bytes, at) ?? (mustStay ? emptiedBatch(bytes, at) : undefined)
    const { keepsTransaction } = this.#pass
    if (isTransactional(bytes, at)) keepsTransaction.set(id, left !== undefined || keepsTransaction.get(id) === true)
    return left
  }

  #leftOf(bytes: Uint8Array, at: number): Uint8Array | undefined {
    if (this.#aborted.has(bytes, at)) return undefined
    if (baseOffset(bytes, at) >= this.#pass.mapEnd) return wholeBatch(bytes, at)
    this.#chooseHorizon(bytes, at, false)
    return recordCount(bytes, at) === 0 ? undefined : filterBatch(bytes, at, this)
  }

  /** A marker stays as long as a batch of its transaction does: without it the transaction would seem open. */
  #leftOfMarker(bytes: Uint8Array, at: number, isNeeded: boolean): Uint8Array | undefined {
    const id = producerId(bytes, at)
    const keepsTransaction = this.#pass.keepsTransaction.get(id)
    this.#pass.keepsTransaction.delete(id)
    if (keepsTransaction === true || !isTransactional(bytes, at)) return wholeBatch(bytes, at)
    this.#chooseHorizon(bytes, at, keepsTransaction === false)
    const hasProducerEpoch = this.#rules.markerEpochs.get(id) === producerEpoch(bytes, at)
    return this.#canPurge && !isNeeded && !hasProducerEpoch ? undefined : withDeleteHorizon(bytes, at, this.horizonMs)
  }

  /**
   * A follower may have copied a horizon from its leader and still have the older records. The stored horizon is
   * therefore replaced in the first pass over a batch, and when `isRenewed`.
   */
  #chooseHorizon(bytes: Uint8Array, at: number, isRenewed: boolean): void {
    const { deleteRetentionMs, nowMs, purgeLimit } = this.#rules
    const last = lastOffset(bytes, at)
    const storedMs = isRenewed || last >= this.#pass.mapStart ? undefined : deleteHorizonMs(bytes, at)
    this.horizonMs = storedMs ?? Math.min(nowMs + deleteRetentionMs, HORIZON_MAX_MS)
    this.#canPurge = storedMs !== undefined && storedMs <= nowMs && last < purgeLimit
  }

  /** A record stays when it is the last one of its key. Records without a key cannot be told apart, and are removed. */
  keeps({ bytes, hasValue, keyFrom, keyLength, offset }: RecordWalk): boolean {
    if (offset >= this.#pass.mapEnd) return true
    if (keyLength < 0 || offset < this.#pass.map.get(bytes, keyFrom, keyLength)) return false
    if (hasValue || !this.#canPurge) return true
    this.purgedOffset = offset + 1
    return false
  }
}

function wholeBatch(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.subarray(at, at + batchBytes(bytes, at))
}
