// The idempotent producer state of one partition (KIP-98). It holds the latest batches of each producer, which are used
// to detect retries, and the open transactions. The state is derived from the log by calling `update` for every
// appended or replayed batch in offset order.
//
// The batches that a mirror has copied carry the producer ids of another cluster, which this cluster assigns too. Only
// their transactions are tracked. No check ever sees their sequence numbers or epochs.

import { err, ok, type Err, type Result } from '../../../src/lib/base/error-code.ts'
import {
  baseOffset,
  baseSequence,
  isControl,
  isTransactional,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  sequenceAfter
} from '../../../src/lib/records/batch.ts'
import {
  COPIED_COORDINATOR_EPOCH,
  markerAt,
  NO_COORDINATOR_EPOCH,
  type Marker
} from '../../../src/lib/records/record.ts'
import { decodeProducers, encodeProducers, type ProducerEntry } from '../../../src/lib/storage/producer-snapshot.ts'
import type { ProducerChecksums } from '../../../src/lib/storage/replica-state.ts'
import { AbortedTransactions } from './aborted-transactions.ts'
import { OpenTransactions } from './open-transactions.ts'
import { familyOf, isDerived, isLaterGeneration } from './producer-generations.ts'

/** The number of batches remembered per producer. It equals the maximum number that a producer may have in flight. */
export const PRODUCER_WINDOW = 5
export const PRODUCERS_MAX = 50_000
/** How long to wait for a client to retry a rejected batch. */
const AWAITED_MS = 10_000
const AWAITED_MAX = 1_000

/** Snapshots of format version 1 may contain a placeholder entry with this epoch, which is ignored. */
const NO_PRODUCER_EPOCH = -1

/** A batch that has already been appended to the log. */
export interface DuplicateBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  /** The largest record timestamp in the batch. */
  readonly timestamp: number
}

/** Nearly every check returns this same result, so one instance is shared to avoid allocations. */
const APPEND = ok(undefined)

/** The state of a producer, with the fields that Kafka's DescribeProducers API reports. */
export interface ActiveProducer {
  readonly producerId: number
  readonly producerEpoch: number
  /** The last sequence number, or -1 if the producer has written no batch in this epoch. */
  readonly lastSequence: number
  /** The largest timestamp in the producer's newest batch or marker, in milliseconds since the Unix epoch. */
  readonly lastTimestamp: number
  /** The coordinator epoch of the last transaction marker, or -1 if there has been no marker. */
  readonly coordinatorEpoch: number
  /** The first offset of the producer's open transaction, or -1 if it has none in this partition. */
  readonly currentTxnStartOffset: number
}

interface StoredBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  /** The number of records minus one. It is the delta for both offsets and sequence numbers. */
  readonly offsetDelta: number
  readonly timestamp: number
}

/** The part of a producer's state that is visible outside this module. */
export type ProducerView = Readonly<Pick<TrackedProducer, 'epoch' | 'coordinatorEpoch'>>

interface TrackedProducer {
  epoch: number
  /** The latest batches written in `epoch`, oldest first. Empty after a marker that bumps the epoch. */
  batches: StoredBatch[]
  lastSeenMs: number
  coordinatorEpoch: number
}

/**
 * Identifies a batch that a producer is expected to resend. It was the producer's first batch, and it was rejected with
 * a retriable error.
 */
interface AwaitedBatch {
  readonly epoch: number
  readonly sequence: number
  readonly untilMs: number
}

export class ProducerState {
  readonly #maxProducers: number
  /** The known producers, keyed by id and ordered from least to most recently active. */
  readonly #producers = new Map<number, TrackedProducer>()
  /** The last entry of `#producers`, unless it has been removed. */
  #newest: TrackedProducer | undefined
  /** The batch that each new producer is expected to resend after a retriable error, keyed by producer id. */
  #awaited: Map<number, AwaitedBatch> | undefined
  /** The latest of the derived ids in `#producers`, keyed by family. See producer-generations.ts. */
  #latestGenerations: Map<number, number> | undefined
  readonly transactions = new OpenTransactions()
  readonly aborted = new AbortedTransactions()
  /** See `CopyConfig.firstLocalEpoch`. It is 0 if no batch is a copy. */
  firstLocalEpoch = 0
  /** The offset of the newest snapshot file, or 0 if there is none. */
  snapshotOffset = 0
  /** The checksum in that file, or -1 if it is unknown. */
  snapshotChecksum = -1
  /** True if the state was rebuilt without a snapshot of the deleted batches. `clear` and `load` do not reset it. */
  lacksDeletedBatches = false
  /** While this is true, `check` rejects every batch that has a sequence number, because it could be a retry. */
  isAwaitingRestore = false
  /** Transaction outcomes are unknown from this offset onward, because a replay skipped corrupt batches. */
  #unknownFrom: number | undefined

  /** When there are more than `maxProducers` (at least 1) producers, the least recently active one is evicted. */
  constructor(maxProducers = PRODUCERS_MAX) {
    this.#maxProducers = maxProducers
  }

  get count(): number {
    return this.#producers.size
  }

  /** False if a replay skipped corrupt batches. Incomplete state must not be written to a snapshot. */
  get isComplete(): boolean {
    return this.#unknownFrom === undefined
  }

  /** The time at which the least recently active producer was last seen, or Infinity if none can expire. */
  get oldestSeenMs(): number {
    if (this.#keepsLast) return Infinity
    const [oldest] = this.#producers.values()
    return oldest?.lastSeenMs ?? Infinity
  }

  /** One producer of a mirrored log never expires, so that backups know that it may have part of a transaction. */
  get #keepsLast(): boolean {
    return this.firstLocalEpoch === Infinity && this.#producers.size === 1
  }

  /**
   * Producers that were last seen at or before this time may have been evicted rather than expired. The time is derived
   * from the state, so a new leader knows it too.
   */
  get evictedUntilMs(): number {
    if (this.#producers.size < this.#maxProducers) return -Infinity
    // A transaction postpones eviction, so only a producer without one shows how far eviction has come.
    for (const [id, { lastSeenMs }] of this.#producers) if (!this.transactions.has(id)) return lastSeenMs
    return Infinity
  }

  /** Notes that a replay skipped corrupt batches starting at `offset`. */
  markIncomplete(offset: number): void {
    this.#unknownFrom ??= Math.min(offset, this.transactions.firstOffset)
  }

  /** Returns the last stable offset for the given high watermark. */
  stableBefore(highWatermark: number): number {
    const stable = this.transactions.stableBefore(highWatermark)
    return this.#unknownFrom !== undefined && this.hasMarkers ? Math.min(stable, this.#unknownFrom) : stable
  }

  /** True if the log contains a transaction marker of a known producer, or a copied transaction. */
  get hasMarkers(): boolean {
    for (const producer of this.#producers.values()) if (producer.coordinatorEpoch !== NO_COORDINATOR_EPOCH) return true
    return false
  }

  /** The known producers, ordered from least to most recently active. */
  get active(): readonly ActiveProducer[] {
    const listed = [...this.#producers].filter(([id, producer]) => !isCopied(producer) || this.transactions.has(id))
    return listed.map(([id, { epoch, batches, coordinatorEpoch, lastSeenMs }]) => {
      const newest = batches.at(-1)
      const endsWithMarker = coordinatorEpoch !== NO_COORDINATOR_EPOCH && !this.transactions.has(id)
      return {
        producerId: id,
        producerEpoch: epoch,
        lastSequence: newest?.lastSequence ?? -1,
        lastTimestamp: newest === undefined || endsWithMarker ? lastSeenMs : newest.timestamp,
        coordinatorEpoch: Math.max(coordinatorEpoch, NO_COORDINATOR_EPOCH),
        currentTxnStartOffset: this.transactions.firstOffsetOf(id) ?? -1
      }
    })
  }

  find(id: number): ProducerView | undefined {
    return this.#findLocal(id)
  }

  /** Returns the latest known producer id that succeeds `id`, or else `id`. */
  latestGenerationOf(id: number): number {
    const latest = this.#latestGenerations?.get(familyOf(id))
    return latest !== undefined && isLaterGeneration(latest, id) ? latest : id
  }

  #findLocal(id: number): TrackedProducer | undefined {
    const producer = this.#producers.get(id)
    return producer === undefined || isCopied(producer) ? undefined : producer
  }

  /** The producers of the copied transactions that have no marker. */
  get openCopies(): readonly ActiveProducer[] {
    if (this.transactions.firstOffset === Infinity) return []
    return this.active.filter((producer) => this.#findLocal(producer.producerId) === undefined)
  }

  /**
   * The last offsets of the batches from which a new replica recognizes retries. A transactional producer needs only
   * its newest batch, because it retries only within an open transaction, which is never compacted.
   */
  get lastOffsets(): readonly number[] {
    return [...this.#producers.values()].flatMap(({ batches, coordinatorEpoch }) =>
      batches.slice(coordinatorEpoch === NO_COORDINATOR_EPOCH ? 0 : -1).map((batch) => batch.lastOffset)
    )
  }

  /**
   * The producers that have not yet written a batch in their current epoch, as a map from producer id to epoch. In the
   * log, such an epoch appears only in a transaction marker.
   */
  get markerEpochs(): ReadonlyMap<number, number> {
    const marked = [...this.#producers].filter(([, producer]) => producer.batches.length === 0 && !isCopied(producer))
    return new Map(marked.map(([id, { epoch }]) => [id, epoch]))
  }

  /**
   * Checks the epoch and sequence number of a client's batch. On success, the result holds undefined if the batch
   * should be appended, or the original batch if this is a retry. Fails with INVALID_PRODUCER_EPOCH if the producer is
   * fenced. Fails with OUT_OF_ORDER_SEQUENCE_NUMBER if an earlier batch is missing, or if the retried batch is not
   * among the producer's last five.
   *
   * As in Kafka, an unknown producer may start with any sequence number. The topic may have been re-created or the
   * producer's state may have expired, and some clients never recover from a rejection. However, if an earlier batch of
   * that producer was rejected with a retriable error, that batch must be resent first (see `expectRetry`).
   *
   * A new epoch starts at sequence 0, unless `mayStartAnywhere` is set.
   */
  check(bytes: Uint8Array, at: number, nowMs: number, mayStartAnywhere = false): Result<DuplicateBatch | undefined> {
    const id = producerId(bytes, at)
    if (id < 0 || isControl(bytes, at)) return APPEND
    const first = baseSequence(bytes, at)
    if (this.isAwaitingRestore && first >= 0) {
      this.expectRetry(bytes, at, nowMs)
      return err('KAFKA_STORAGE_ERROR', 'the producer state is being restored from another replica', 'retry')
    }
    const known = this.#findLocal(id)
    const epoch = producerEpoch(bytes, at)
    if (known === undefined) {
      const awaited = this.#awaited?.get(id)
      const followsAwaited = awaited !== undefined && awaited.epoch === epoch && awaited.sequence < first
      return followsAwaited && nowMs <= awaited.untilMs ? outOfOrder(id, first, awaited.sequence) : APPEND
    }
    if (epoch < known.epoch) {
      return err(
        'INVALID_PRODUCER_EPOCH',
        `producer ${id} is fenced: epoch ${epoch} is older than the current epoch ${known.epoch}`,
        'a newer instance of this producer is running; stop this instance'
      )
    }
    if (this.transactions.has(id) && !isTransactional(bytes, at)) {
      return err(
        'INVALID_TXN_STATE',
        `producer ${id} sent a non-transactional batch while it has an open transaction in this partition`,
        'commit or abort the transaction first'
      )
    }
    // The coordinator starts a new transaction only after all markers of the previous one are written. If the previous
    // transaction is still open in this log, its marker must have gone to a newer leader of the partition.
    if (this.transactions.has(id) && epoch > known.epoch) {
      return err(
        'NOT_LEADER_OR_FOLLOWER',
        `producer ${id} sent epoch ${epoch}, but its transaction from epoch ${known.epoch} is still open in this log`,
        'refresh metadata to find the partition leader, then retry'
      )
    }
    // A batch has no sequence number if a coordinator wrote it as part of a producer's transaction.
    if (first < 0) return APPEND
    if (epoch > known.epoch) return first === 0 || mayStartAnywhere ? APPEND : outOfOrder(id, first, 0)
    return this.#checkSequence(id, known.batches, first, sequenceAfter(first, lastOffsetDelta(bytes, at)))
  }

  /**
   * Checks the sequence numbers of a batch from a known producer. Clients that use the original transaction protocol
   * may reuse the sequence numbers of an aborted transaction. Such a batch is treated as new rather than as a retry.
   */
  #checkSequence(
    id: number,
    batches: readonly StoredBatch[],
    first: number,
    last: number
  ): Result<DuplicateBatch | undefined> {
    const newest = batches.at(-1)
    const expected = newest === undefined ? 0 : sequenceAfter(newest.lastSequence, 1)
    if (first === expected) return APPEND
    const isAborted = (batch: StoredBatch) => this.aborted.has(id, batch.lastOffset)
    const same = batches.findLast((batch) => batch.lastSequence === last && firstSequence(batch) === first)
    if (same !== undefined && !isAborted(same)) {
      const { lastOffset: end, offsetDelta, timestamp } = same
      return ok({ baseOffset: end - offsetDelta, lastOffset: end, timestamp })
    }
    const isRestart =
      newest !== undefined &&
      isAborted(newest) &&
      batches.some((batch) => firstSequence(batch) === first && isAborted(batch))
    return isRestart ? APPEND : outOfOrder(id, first, expected)
  }

  /**
   * Remembers that a batch from an unknown producer was rejected and will be retried. Without this information, the
   * producer's next in-flight batch would be accepted as its first. The retry would then fail as out of order, and
   * clients do not recover from that error.
   */
  expectRetry(bytes: Uint8Array, at: number, nowMs: number): void {
    const id = producerId(bytes, at)
    if (id < 0 || this.#findLocal(id) !== undefined) return
    const epoch = producerEpoch(bytes, at)
    const sequence = baseSequence(bytes, at)
    this.#awaited ??= new Map()
    const before = this.#awaited.get(id)
    // A rejected batch from a fenced instance must not end the wait for its successor's retry.
    if (before !== undefined && epoch < before.epoch && nowMs <= before.untilMs) return
    const first = before?.epoch === epoch ? Math.min(before.sequence, sequence) : sequence
    this.#awaited.delete(id)
    this.#awaited.set(id, { epoch, sequence: first, untilMs: nowMs + AWAITED_MS })
    if (this.#awaited.size <= AWAITED_MAX) return
    for (const oldest of this.#awaited.keys()) {
      this.#awaited.delete(oldest)
      return
    }
  }

  /**
   * Updates the state with a batch that is already in the log, without validating it. `seenMs` is the arrival time used
   * by `expire`, and defaults to the largest timestamp in the batch.
   */
  update(bytes: Uint8Array, at: number, seenMs = maxTimestamp(bytes, at)): void {
    const id = producerId(bytes, at)
    if (id < 0) return
    const marker = isControl(bytes, at) ? markerAt(bytes, at) : undefined
    if (this.#isCopy(bytes, at, marker)) return this.#updateCopied(bytes, at, marker, seenMs)
    const epoch = producerEpoch(bytes, at)
    const known = this.#findLocal(id)
    // The id passes to a local producer. A copied transaction is still open only if the leader had none of its batches.
    if (known === undefined && this.#producers.delete(id)) this.transactions.end(id, baseOffset(bytes, at))
    const producer = known ?? { epoch, batches: [], lastSeenMs: seenMs, coordinatorEpoch: NO_COORDINATOR_EPOCH }
    if (producer.epoch !== epoch) {
      producer.epoch = epoch
      producer.batches = []
    }
    producer.lastSeenMs = Math.max(producer.lastSeenMs, seenMs)
    if (marker !== undefined) {
      producer.coordinatorEpoch = marker.coordinatorEpoch
      this.#endTransaction(id, marker, lastOffset(bytes, at))
    } else if (!isControl(bytes, at)) {
      if (isTransactional(bytes, at)) this.transactions.begin(id, baseOffset(bytes, at))
      const offsetDelta = lastOffsetDelta(bytes, at)
      if (baseSequence(bytes, at) >= 0) {
        if (producer.batches.length === PRODUCER_WINDOW) producer.batches.shift()
        producer.batches.push({
          lastSequence: sequenceAfter(baseSequence(bytes, at), offsetDelta),
          lastOffset: lastOffset(bytes, at),
          offsetDelta,
          timestamp: maxTimestamp(bytes, at)
        })
      }
    }
    if (producer === this.#newest) return
    if (known === undefined) this.#awaited?.delete(id)
    else this.#producers.delete(id)
    this.#add(id, producer)
  }

  /** The abort markers of a promotion identify themselves, because they can outlive the batches that they abort. */
  #isCopy(bytes: Uint8Array, at: number, marker: Marker | undefined): boolean {
    if (marker?.coordinatorEpoch === COPIED_COORDINATOR_EPOCH) return true
    return this.firstLocalEpoch > 0 && partitionLeaderEpoch(bytes, at) < this.firstLocalEpoch
  }

  #updateCopied(bytes: Uint8Array, at: number, marker: Marker | undefined, lastSeenMs: number): void {
    if (!isTransactional(bytes, at)) return
    const id = producerId(bytes, at)
    if (marker !== undefined) this.#endTransaction(id, marker, lastOffset(bytes, at))
    else if (!isControl(bytes, at)) this.transactions.begin(id, baseOffset(bytes, at))
    // Loading a snapshot skips an entry without an epoch, and its transaction could then never be aborted.
    const epoch = Math.max(producerEpoch(bytes, at), 0)
    this.#producers.delete(id)
    this.#add(id, { epoch, batches: [], lastSeenMs, coordinatorEpoch: COPIED_COORDINATOR_EPOCH })
  }

  #endTransaction(id: number, marker: Marker, markerOffset: number): void {
    const firstOffset = this.transactions.end(id, markerOffset)
    if (firstOffset === undefined || marker.type === 'COMMIT') return
    this.aborted.add({
      producerId: id,
      firstOffset,
      lastOffset: markerOffset,
      lastStableOffset: Math.min(this.transactions.firstOffset, markerOffset + 1)
    })
  }

  #add(id: number, producer: TrackedProducer): void {
    this.#producers.set(id, producer)
    this.#newest = producer
    if (isDerived(id)) {
      this.#latestGenerations ??= new Map()
      this.#latestGenerations.set(familyOf(id), this.latestGenerationOf(id))
    }
    if (this.#producers.size <= this.#maxProducers) return
    for (const oldest of this.#producers.keys()) {
      if (this.transactions.has(oldest)) continue
      this.#forget(oldest)
      return
    }
  }

  #forget(id: number): void {
    this.#producers.delete(id)
    if (this.#latestGenerations?.get(familyOf(id)) === id) this.#latestGenerations.delete(familyOf(id))
  }

  /** Removes the producers that were last seen before `beforeMs` and have no open transaction. */
  expire(beforeMs: number): void {
    for (const [id, { lastSeenMs }] of this.#producers) {
      if (this.#keepsLast) return
      if (lastSeenMs < beforeMs && !this.transactions.has(id)) this.#forget(id)
    }
  }

  clear(): void {
    this.snapshotOffset = 0
    this.snapshotChecksum = -1
    this.#unknownFrom = undefined
    this.#producers.clear()
    this.#awaited = undefined
    this.#latestGenerations = undefined
    this.transactions.clear()
  }

  // ---- snapshot files -------------------------------------------------------------------------------------

  /** Identifies the files that hold this state, as far as they cover the offsets [start, recoveryPoint). */
  checksums(start: number, recoveryPoint: number): ProducerChecksums {
    const snapshotOffset = Math.min(this.snapshotOffset, recoveryPoint)
    return {
      snapshotOffset,
      snapshotChecksum: snapshotOffset === this.snapshotOffset ? this.snapshotChecksum : -1,
      abortedChecksum: this.aborted.checksum(start, snapshotOffset)
    }
  }

  /** Encodes a snapshot file with the latest batches of each producer, oldest first. The caller owns the bytes. */
  snapshot(): Uint8Array {
    const entries: ProducerEntry[] = []
    for (const [id, { epoch, batches, coordinatorEpoch, lastSeenMs }] of this.#producers) {
      const currentTxnFirstOffset = this.transactions.firstOffsetOf(id) ?? -1
      for (const batch of batches.length > 0 ? batches : [noBatch(lastSeenMs)]) {
        entries.push({ producerId: id, producerEpoch: epoch, ...batch, coordinatorEpoch, currentTxnFirstOffset })
      }
    }
    return encodeProducers(entries)
  }

  /**
   * Encodes a snapshot of the remembered batches that end before `offset`, for a replica whose log starts there.
   * Returns undefined if there are none. An aborted batch and its predecessors are omitted, because their sequence
   * numbers may be reused. For the same reason, a transaction that began before `offset` and is known to be open stays
   * open, so that its abort marker will cover those batches.
   */
  snapshotBefore(offset: number): Uint8Array | undefined {
    const entries: ProducerEntry[] = []
    for (const [id, producer] of this.#producers) {
      const { epoch, batches, coordinatorEpoch, lastSeenMs } = producer
      const earlier = batches.filter((batch) => batch.lastOffset < offset)
      const lastAborted = earlier.findLastIndex((batch) => this.aborted.has(id, batch.lastOffset))
      const openSince = this.transactions.firstOffsetOf(id) ?? Infinity
      const currentTxnFirstOffset = this.isComplete && openSince < offset ? openSince : -1
      // Whichever replica leads after a promotion must abort it for the others.
      const isOpenCopy = isCopied(producer) && currentTxnFirstOffset >= 0
      for (const batch of isOpenCopy ? [noBatch(lastSeenMs)] : earlier.slice(lastAborted + 1)) {
        entries.push({ producerId: id, producerEpoch: epoch, ...batch, coordinatorEpoch, currentTxnFirstOffset })
      }
    }
    return entries.length === 0 ? undefined : encodeProducers(entries)
  }

  /**
   * Replaces the state with the content of a snapshot file. A producer that was last seen before `seenMs` is treated as
   * seen at `seenMs`. If `bytes` is invalid, returns the reason and leaves the state empty.
   */
  load(bytes: Uint8Array, seenMs = -1): string | undefined {
    this.clear()
    const { entries, problem } = decodeProducers(bytes)
    if (problem !== undefined) return problem
    const open = entries
      .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
      .sort((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset)
    for (const entry of open) this.transactions.begin(entry.producerId, entry.currentTxnFirstOffset)
    for (const entry of entries) this.#loadEntry(entry, seenMs)
    return undefined
  }

  /**
   * Adds the batches in another replica's `snapshotBefore` the first segment, and returns true if any was missing. The
   * batches of open transactions are skipped, because an abort marker in this log would not cover them.
   */
  merge(bytes: Uint8Array, seenMs: number): boolean {
    const other = new ProducerState()
    other.load(bytes, seenMs)
    let hasChanged = false
    for (const [id, producer] of other.#producers) {
      if (other.transactions.has(id)) continue
      const known = this.#findLocal(id)
      if (known === undefined || known.epoch < producer.epoch) {
        this.#producers.delete(id)
        this.#add(id, producer)
        hasChanged = true
      } else if (known.epoch === producer.epoch) {
        const missing = producer.batches.filter((batch) =>
          known.batches.every((own) => own.lastOffset !== batch.lastOffset)
        )
        known.batches = [...missing, ...known.batches]
          .sort((a, b) => a.lastOffset - b.lastOffset)
          .slice(-PRODUCER_WINDOW)
        hasChanged ||= missing.length > 0
      }
    }
    return hasChanged
  }

  #loadEntry(entry: ProducerEntry, seenMs: number): void {
    const { coordinatorEpoch, currentTxnFirstOffset: _opened, producerEpoch: epoch, producerId: id, ...batch } = entry
    if (epoch === NO_PRODUCER_EPOCH) return
    const known = this.#producers.get(id)
    if (known === undefined || known.epoch !== epoch) {
      this.#producers.delete(id)
      this.#add(id, {
        epoch,
        batches: batch.lastSequence < 0 ? [] : [batch],
        lastSeenMs: Math.max(batch.timestamp, seenMs),
        coordinatorEpoch
      })
      return
    }
    if (known.batches.length === PRODUCER_WINDOW) known.batches.shift()
    known.batches.push(batch)
    known.lastSeenMs = Math.max(known.lastSeenMs, batch.timestamp)
  }
}

function isCopied({ coordinatorEpoch }: TrackedProducer): boolean {
  return coordinatorEpoch === COPIED_COORDINATOR_EPOCH
}

function noBatch(timestamp: number): StoredBatch {
  return { lastSequence: -1, lastOffset: -1, offsetDelta: 0, timestamp }
}

function firstSequence({ lastSequence, offsetDelta }: StoredBatch): number {
  return sequenceAfter(lastSequence, -offsetDelta)
}

function outOfOrder(id: number, sequence: number, expected: number): Err {
  return err(
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    `producer ${id} sent sequence number ${sequence}, expected ${expected}`,
    'send the missing batches first, or restart with a new producer id or epoch'
  )
}
