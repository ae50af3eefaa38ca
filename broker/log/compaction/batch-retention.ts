// Decides which records of each batch survive compaction.
//
// Tombstones and transaction markers are purged in two steps. When a compaction pass removes the last record that a
// tombstone or marker applies to, it sets a delete horizon. A pass that runs after the horizon then removes the
// tombstone or marker. The delay ensures that a consumer that has read the older records also sees the tombstone or
// marker.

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
} from '../../../src/lib/records/batch.ts'
import {
  emptiedBatch,
  filterBatch,
  withDeleteHorizon,
  type RecordFilter
} from '../../../src/lib/records/filter-batch.ts'
import { isLossPadding } from '../../../src/lib/records/padding.ts'
import { catchUnreadable, markerAt } from '../../../src/lib/records/record.ts'
import type { RecordKeyWalker } from '../../../src/lib/records/record-key-walker.ts'
import { UnreadableBatchError } from '../../../src/lib/records/unreadable-batch.ts'
import type { AbortedTransaction } from '../../../src/lib/storage/aborted-index.ts'
import type { EvictedRange } from '../../../src/lib/storage/producer-snapshot.ts'
import type { RemovedRecords } from '../cleanup/hold.ts'
import { EvictedProducers } from '../producer/evicted-producers.ts'
import { AbortedBatches } from './aborted-batches.ts'
import type { OffsetMap } from './offset-map.ts'

/**
 * The latest allowed delete horizon (about 70,000 years after 1970). Record timestamps are stored as deltas from the
 * horizon, and the limit keeps those deltas within the safe integer range.
 */
const HORIZON_MAX_MS = 2 ** 51
const REMOVED_RANGES_MAX = 1_024

export interface RetentionRules {
  /** The base offset of the segment that follows the segments being merged. */
  readonly endOffset: number
  /** The last offset of each batch that holds the state of an active producer. */
  readonly producerEnds: readonly number[]
  /** The producers that would still be active if they had not been evicted. */
  readonly evictedRanges: readonly EvictedRange[]
  /**
   * The current epoch of each active producer, keyed by producer id. A producer is listed only if it has not yet
   * written a batch in its current epoch.
   */
  readonly markerEpochs: ReadonlyMap<number, number>
  readonly deleteRetentionMs: number
  /** Tombstones and markers at or after this offset are not purged, because a follower may still need them. */
  readonly purgeLimit: number
  /** The current wall clock time. */
  readonly nowMs: number
  /** All of the log's aborted transactions whose abort markers precede `endOffset`. */
  readonly aborted: readonly AbortedTransaction[]
}

/** The state of a compaction pass, carried from one segment to the next. */
export interface CompactionPass {
  /** The latest offset of every key in [`mapStart`, `mapEnd`). Earlier passes compacted the log up to `mapStart`. */
  readonly map: OffsetMap
  readonly mapStart: number
  readonly mapEnd: number
  /**
   * Tracks each producer's current transaction, keyed by producer id. The value is true if compaction has retained any
   * batch of that transaction. A producer has no entry if it has written no transactional batch since its last marker.
   */
  readonly keepsTransaction: Map<number, boolean>
  /**
   * The base offset of the first unreadable batch. It stays whole, because other decoders can read it. No later
   * tombstone is purged, because it may apply to a key in that batch.
   */
  unreadableOffset?: number
}

export class BatchRetention implements RecordFilter {
  /** The delete horizon of the current batch. */
  horizonMs = 0
  /** The offset after the last purged tombstone or marker, or 0 if none was purged. */
  purgedOffset = 0
  /** The offsets of the retained abort markers. */
  readonly abortMarkers = new Set<number>()
  /** See `Removal.ranges`. */
  readonly removed: RemovedRecords[] = []
  /** See `Removal.committedRanges`. */
  readonly removedCommitted: RemovedRecords[] = []
  readonly #pass: CompactionPass
  readonly #rules: RetentionRules
  readonly #producerEnds: ReadonlySet<number>
  readonly #evicted = new EvictedProducers()
  readonly #aborted: AbortedBatches
  /** True if the tombstones or the marker in the current batch may be purged. */
  #canPurge = false
  /** The leader epoch of the previous batch. */
  #epoch: number | undefined

  constructor(pass: CompactionPass, rules: RetentionRules) {
    this.#pass = pass
    this.#rules = rules
    this.#producerEnds = new Set(rules.producerEnds)
    for (const range of rules.evictedRanges) this.#evicted.add(range)
    this.#aborted = new AbortedBatches(rules.aborted)
  }

  /**
   * Returns the retained part of the batch at `at`, or undefined if the whole batch is removed. Must be called for
   * every batch, in offset order. The following batches are retained even if all of their records are removed:
   *   - The latest batches of each active producer, from which a new replica recognizes retries. If the producer
   *     has no batch in its current epoch, the marker that records the epoch is retained instead.
   *   - The batches that an evicted producer may retry, for the same reason.
   *   - The first batch of each leader epoch, because followers and recovery derive the epoch's start offset from it. A
   *     later start offset could hide the divergence of a replica that rejoins.
   *   - The last batch of a segment, because there must be no offset gap between two segments.
   */
  apply(bytes: Uint8Array, at: number): Uint8Array | undefined {
    const last = lastOffset(bytes, at)
    const id = producerId(bytes, at)
    const isNeeded = partitionLeaderEpoch(bytes, at) !== this.#epoch || last + 1 === this.#rules.endOffset
    this.#epoch = partitionLeaderEpoch(bytes, at)
    if (isControl(bytes, at)) {
      const marker = this.#retainedMarker(bytes, at, isNeeded)
      if (marker === undefined) this.purgedOffset = last + 1
      else if (markerAt(bytes, at)?.type === 'ABORT') this.abortMarkers.add(last)
      return marker
    }
    // A coordinator that loads the log must learn where records were lost.
    if (isLossPadding(bytes, at)) return wholeBatch(bytes, at)
    const mustStay = isNeeded || (id >= 0 && (this.#producerEnds.has(last) || this.#isOfEvicted(bytes, at)))
    const retained = this.#retainedBatch(bytes, at) ?? (mustStay ? emptiedBatch(bytes, at) : undefined)
    const { keepsTransaction } = this.#pass
    if (isTransactional(bytes, at))
      keepsTransaction.set(id, retained !== undefined || keepsTransaction.get(id) === true)
    return retained
  }

  /** A transactional batch is retried only within its transaction, during which its producer is not evicted. */
  #isOfEvicted(bytes: Uint8Array, at: number): boolean {
    return !isTransactional(bytes, at) && this.#evicted.mayContain(bytes, at)
  }

  #retainedBatch(bytes: Uint8Array, at: number): Uint8Array | undefined {
    if (this.#aborted.has(bytes, at)) {
      if (recordCount(bytes, at) > 0) addRange(this.removed, baseOffset(bytes, at), lastOffset(bytes, at))
      return undefined
    }
    if (baseOffset(bytes, at) >= this.#pass.mapEnd) return wholeBatch(bytes, at)
    this.#chooseHorizon(bytes, at, false)
    if (recordCount(bytes, at) === 0) return undefined
    const filtered = catchUnreadable(() => filterBatch(bytes, at, this))
    if (!(filtered instanceof UnreadableBatchError)) return filtered
    this.#pass.unreadableOffset ??= filtered.firstOffset
    return wholeBatch(bytes, at)
  }

  /**
   * Retains a marker as long as any batch of its transaction is retained. Without the marker, the transaction would
   * appear to be open.
   */
  #retainedMarker(bytes: Uint8Array, at: number, isNeeded: boolean): Uint8Array | undefined {
    const id = producerId(bytes, at)
    const keepsTransaction = this.#pass.keepsTransaction.get(id)
    this.#pass.keepsTransaction.delete(id)
    if (keepsTransaction === true || !isTransactional(bytes, at)) return wholeBatch(bytes, at)
    this.#chooseHorizon(bytes, at, keepsTransaction === false)
    const hasProducerEpoch = this.#rules.markerEpochs.get(id) === producerEpoch(bytes, at)
    return this.#canPurge && !isNeeded && !hasProducerEpoch ? undefined : withDeleteHorizon(bytes, at, this.horizonMs)
  }

  /**
   * Sets the delete horizon for the batch at `at`. The horizon stored in the batch is ignored in two cases:
   * - `isRenewed` is true.
   * - This replica is compacting the batch for the first time. The stored horizon then came from the leader, and this
   *   replica may still have the records that the batch's tombstones or markers apply to.
   */
  #chooseHorizon(bytes: Uint8Array, at: number, isRenewed: boolean): void {
    const { deleteRetentionMs, nowMs, purgeLimit } = this.#rules
    const last = lastOffset(bytes, at)
    const storedMs = isRenewed || last >= this.#pass.mapStart ? undefined : deleteHorizonMs(bytes, at)
    this.horizonMs = storedMs ?? Math.min(nowMs + deleteRetentionMs, HORIZON_MAX_MS)
    this.#canPurge = storedMs !== undefined && storedMs <= nowMs && baseOffset(bytes, at) < purgeLimit
  }

  /** Retains a record if it is the latest one for its key. Records without a key are removed. */
  keeps({ bytes, hasValue, keyFrom, keyLength, offset }: RecordKeyWalker): boolean {
    if (offset >= this.#pass.mapEnd) return true
    if (keyLength < 0 || offset < this.#pass.map.get(bytes, keyFrom, keyLength)) return this.#remove(offset)
    if (hasValue || !this.#canPurge) return true
    if (offset >= this.#rules.purgeLimit || this.#pass.unreadableOffset !== undefined) return true
    this.purgedOffset = offset + 1
    return this.#remove(offset)
  }

  #remove(offset: number): false {
    addRange(this.removed, offset, offset)
    addRange(this.removedCommitted, offset, offset)
    return false
  }
}

function addRange(ranges: { first: number; last: number }[], first: number, last: number): void {
  const previous = ranges.at(-1)
  if (previous !== undefined && first <= previous.last + 1) previous.last = Math.max(previous.last, last)
  else ranges.push({ first, last })
  // The oldest ranges are merged, because they are the least likely to have unfinished jobs.
  if (ranges.length > REMOVED_RANGES_MAX) ranges[0]!.last = ranges.splice(1, REMOVED_RANGES_MAX / 2).at(-1)!.last
}

function wholeBatch(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.subarray(at, at + batchBytes(bytes, at))
}
