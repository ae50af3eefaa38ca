// The idempotent producer state of one partition (KIP-98). It holds the latest batches of each producer, which are used
// to detect retries, and the open transactions. The state is derived from the log by calling `update` for every
// appended or replayed batch in offset order. Which producers it has evicted differs between replicas.
//
// The batches that a mirror has copied carry the producer ids of another cluster, which this cluster assigns too. Only
// their transactions are tracked. No check ever sees their sequence numbers or epochs.

import { err, ok, type Err, type Result } from '../../../src/lib/base/error-code.ts'
import type { NodeClock } from '../../../src/lib/ports.ts'
import {
  baseOffset,
  baseSequence,
  baseTimestamp,
  deleteHorizonMs,
  isControl,
  isTransactional,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  partitionLeaderEpoch,
  producerEpoch,
  producerId,
  sequenceAfter,
  timestampType
} from '../../../src/lib/records/batch.ts'
import {
  COPIED_COORDINATOR_EPOCH,
  markerAt,
  NO_COORDINATOR_EPOCH,
  type Marker
} from '../../../src/lib/records/record.ts'
import {
  activityNote,
  decodeProducers,
  encodeProducers,
  rangeNotes,
  readNotes,
  type EvictedRange,
  type ProducerActivity,
  type ProducerEntry
} from '../../../src/lib/storage/producer-snapshot.ts'
import type { ProducerChecksums } from '../../../src/lib/storage/replica-state.ts'
import type { AbortedTable } from './aborted-table.ts'
import { AbortedTransactions } from './aborted-transactions.ts'
import { AwaitedBatches } from './awaited-batches.ts'
import { EvictedProducers, type RetryTimestamps } from './evicted-producers.ts'
import { OpenTransactions } from './open-transactions.ts'
import { familyOf, isDerived, isLaterGeneration } from './producer-generations.ts'
import { PRODUCERS_MAX, roundSize, type IdleProducer, type ProducerTable, type TableMember } from './producer-table.ts'
import { TrackedProducer, UNKNOWN_MS, type StoredBatch } from './tracked-producer.ts'

const AHEAD_SECONDS_MAX = 2 ** 31 - 1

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

/** The part of a producer's state that is visible outside this module. */
export type ProducerView = Readonly<Pick<TrackedProducer, 'epoch' | 'coordinatorEpoch'>>

export interface ProducerStateOptions {
  /** The table that counts these producers, and evicts them. Default: none. */
  readonly producerTable?: ProducerTable | undefined
  /** The table that counts the aborted transactions, and limits them. Default: none. */
  readonly abortedTable?: AbortedTable | undefined
  readonly topic?: string
  /** The limit for this partition, at least 1. */
  readonly maxProducers?: number
}

/** How the log that a batch is checked for treats it. */
export interface CheckOptions extends RetryTimestamps {
  /** True for `Records.Publish`, whose epochs start at any sequence number, and which checks for eviction itself. */
  readonly isPublished?: boolean
  /** True if a transaction may begin despite the limit on aborted ones. See `LogCompaction.needsWrite`. */
  readonly needsWrite?: boolean
}

export class ProducerState implements TableMember {
  readonly topic: string
  readonly #maxProducers: number
  #table: ProducerTable | undefined
  /** The sum of `TrackedProducer.bytes`. */
  #bytes = 0
  /** The known producers, keyed by id and ordered from least to most recently active. */
  readonly #producers = new Map<number, TrackedProducer>()
  /** The last entry of `#producers`, unless it has been removed. */
  #newest: TrackedProducer | undefined
  #awaited: AwaitedBatches | undefined
  #evicted: EvictedProducers | undefined
  /** True if a producer or an evicted range may have `UNKNOWN_MS`. */
  #hasUnknownTimes = false
  /** The latest of the derived ids in `#producers`, keyed by family. See producer-generations.ts. */
  #latestGenerations: Map<number, number> | undefined
  readonly transactions: OpenTransactions
  readonly aborted: AbortedTransactions
  /** See `CopyConfig.firstLocalEpoch`. It is 0 if no batch is a copy. */
  firstLocalEpoch = 0
  /** The offset of the newest snapshot file, or 0 if there is none. */
  snapshotOffset = 0
  /** The checksum in that file, or -1 if it is unknown. */
  snapshotChecksum = -1
  /** True if the state was rebuilt without a snapshot of the deleted batches. `clear` and `load` do not reset it. */
  lacksDeletedBatches = false
  /** While this is true, `check` rejects every batch that has a sequence number, because it could be a retry. */
  isAwaitingRepair = false
  /** Transaction outcomes are unknown from this offset onward, because a replay skipped corrupt batches. */
  #unknownFrom: number | undefined

  constructor({ abortedTable, maxProducers = PRODUCERS_MAX, producerTable, topic = '' }: ProducerStateOptions = {}) {
    this.topic = topic
    this.#maxProducers = maxProducers
    this.#table = producerTable
    this.transactions = new OpenTransactions(producerTable)
    this.aborted = new AbortedTransactions(topic, abortedTable)
  }

  /** Leaves the broker's tables, because the log is closed. The state can still be read. */
  release(): void {
    this.#awaited?.expire(Infinity)
    this.transactions.release()
    this.aborted.release()
    this.#table?.remove(this, this.#bytes)
    this.#table = undefined
  }

  /**
   * Returns the time at which to record an activity. With this machine's own clock, which may be far behind, producers
   * would expire as soon as the time is agreed. Activities until then get the first agreed time that this method sees.
   */
  stampMs(clock: Pick<NodeClock, 'agreedMs'>): number {
    const nowMs = clock.agreedMs()
    if (nowMs === undefined) return UNKNOWN_MS
    if (this.#hasUnknownTimes) {
      this.#hasUnknownTimes = false
      for (const producer of this.#producers.values())
        if (producer.lastSeenMs === UNKNOWN_MS) producer.lastSeenMs = nowMs
      this.#evicted?.replaceUnknownTimes(nowMs)
    }
    return nowMs
  }

  /** True if the state knows no producer, not even an evicted one. */
  get isEmpty(): boolean {
    return this.count === 0 && this.evictedRanges.length === 0
  }

  get evictedRanges(): readonly EvictedRange[] {
    return this.#evicted?.ranges ?? []
  }

  get count(): number {
    return this.#producers.size
  }

  /** False if a replay skipped corrupt batches. Incomplete state must not be written to a snapshot. */
  get isComplete(): boolean {
    return this.#unknownFrom === undefined
  }

  /** The earliest time that `expire` compares with its argument, or Infinity if nothing can expire. */
  get oldestSeenMs(): number {
    if (this.#hasUnknownTimes) return -Infinity
    const [oldest] = this.#keepsLast ? [] : this.#producers.values()
    return Math.min(
      oldest?.lastSeenMs ?? Infinity,
      this.#awaited?.firstUntilMs ?? Infinity,
      ...this.evictedRanges.map(({ lastSeenMs }) => lastSeenMs)
    )
  }

  /** One producer of a mirrored log never expires, so that backups know that it may have part of a transaction. */
  get #keepsLast(): boolean {
    return this.firstLocalEpoch === Infinity && this.#producers.size === 1
  }

  /**
   * If the producer may have been evicted in `epoch` or a later one, returns a time by which it was last seen. Otherwise
   * returns -Infinity.
   */
  evictedUntilMs(id: number, epoch: number): number {
    const range = this.#evicted?.find(id)
    return range !== undefined && epoch <= range.epoch ? range.lastSeenMs : -Infinity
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

  /** True if the log contains a transaction marker of a known or evicted producer, or a copied transaction. */
  get hasMarkers(): boolean {
    for (const producer of this.#producers.values()) if (producer.coordinatorEpoch !== NO_COORDINATOR_EPOCH) return true
    return this.evictedRanges.some(({ hasMarkers }) => hasMarkers)
  }

  /** The known producers, ordered from least to most recently active. */
  get active(): readonly ActiveProducer[] {
    const listed = [...this.#producers].filter(([id, producer]) => !isCopied(producer) || this.transactions.has(id))
    return listed.map(([id, { epoch, coordinatorEpoch, hasBatches, lastSeenMs, lastSequence, timestamp }]) => {
      const endsWithMarker = coordinatorEpoch !== NO_COORDINATOR_EPOCH && !this.transactions.has(id)
      return {
        producerId: id,
        producerEpoch: epoch,
        lastSequence,
        lastTimestamp: (!hasBatches || endsWithMarker) && lastSeenMs !== UNKNOWN_MS ? lastSeenMs : timestamp,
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
    const marked = [...this.#producers].filter(([, producer]) => !producer.hasBatches && !isCopied(producer))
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
   * Fails with UNKNOWN_PRODUCER_ID if the batch may be the retry of a batch whose producer was evicted, and with
   * KAFKA_STORAGE_ERROR if it would begin a transaction for which the broker has no memory.
   */
  check(bytes: Uint8Array, at: number, nowMs: number, options: CheckOptions = {}): Result<DuplicateBatch | undefined> {
    const checked = this.#checkProducer(bytes, at, nowMs, options)
    if (!checked.ok || checked.value !== undefined) return checked
    if (!isTransactional(bytes, at) || isControl(bytes, at) || options.needsWrite === true) return APPEND
    const rejection = this.transactions.has(producerId(bytes, at)) ? undefined : this.aborted.findRejection()
    if (rejection === undefined) return APPEND
    this.expectRetry(bytes, at, nowMs)
    return err('KAFKA_STORAGE_ERROR', rejection, 'retry when old segments have been deleted, or raise that limit')
  }

  #checkProducer(
    bytes: Uint8Array,
    at: number,
    nowMs: number,
    options: CheckOptions
  ): Result<DuplicateBatch | undefined> {
    const id = producerId(bytes, at)
    if (id < 0 || isControl(bytes, at)) return APPEND
    const first = baseSequence(bytes, at)
    if (this.isAwaitingRepair && first >= 0) {
      this.expectRetry(bytes, at, nowMs)
      return err('KAFKA_STORAGE_ERROR', 'the producer state is being restored from another replica', 'retry')
    }
    const known = this.#findLocal(id)
    const epoch = producerEpoch(bytes, at)
    if (known === undefined) return this.#checkEvicted(bytes, at, options) ?? this.#checkUnknown(bytes, at, nowMs)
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
    if (epoch > known.epoch) return first === 0 || options.isPublished === true ? APPEND : outOfOrder(id, first, 0)
    if (first === sequenceAfter(known.lastSequence, 1) && known.hasBatches) return APPEND
    // A marker can bring back an evicted producer without its batches.
    if (!known.hasBatches && first > 0 && this.evictedUntilMs(id, epoch) > -Infinity)
      return this.#checkEvicted(bytes, at, options) ?? APPEND
    const checked = this.#checkSequence(id, known.batches, first, sequenceAfter(first, lastOffsetDelta(bytes, at)))
    // Clients resend a batch that is out of order in a new epoch.
    return checked.ok || first > known.lastSequence ? checked : (this.#checkEvicted(bytes, at, options) ?? checked)
  }

  #checkEvicted(bytes: Uint8Array, at: number, options: CheckOptions): Err | undefined {
    if (options.isPublished === true || baseSequence(bytes, at) < 0) return undefined
    if (this.#evicted?.mayContain(bytes, at, options) !== true) return undefined
    return err(
      'UNKNOWN_PRODUCER_ID',
      `this batch of producer ${producerId(bytes, at)} may already be in the log: the partition has evicted the ` +
        'state of idle producers, because too many others have written to this broker',
      'check whether the records were written before resending them, and run `weir cluster health` to find the cause'
    )
  }

  #checkUnknown(bytes: Uint8Array, at: number, nowMs: number): Result<undefined> {
    const id = producerId(bytes, at)
    const first = baseSequence(bytes, at)
    const awaited = this.#awaited?.sequenceOf(id, producerEpoch(bytes, at), nowMs)
    if (awaited !== undefined && awaited < first) return outOfOrder(id, first, awaited)
    if (first < 0 || !isTransactional(bytes, at) || this.#table?.admitsTransaction() !== false) return APPEND
    this.expectRetry(bytes, at, nowMs)
    return err(
      'KAFKA_STORAGE_ERROR',
      "open transactions fill this broker's share of memory.budget.bytes for producer state",
      'retry when some of them have ended'
    )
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
   * clients do not recover from that error. The same holds for a known producer that is evicted in the meantime.
   */
  expectRetry(bytes: Uint8Array, at: number, nowMs: number): void {
    const id = producerId(bytes, at)
    if (id < 0) return
    const epoch = producerEpoch(bytes, at)
    const sequence = baseSequence(bytes, at)
    const known = this.#findLocal(id)
    if (known !== undefined && epoch <= known.epoch && sequence !== sequenceAfter(known.lastSequence, 1)) return
    this.#awaited ??= new AwaitedBatches(this.#table ?? { awaited: 0 })
    this.#awaited.add(id, epoch, sequence, nowMs)
  }

  /**
   * Updates the state with a batch that is already in the log, without validating it. `seenMs` is the arrival time used
   * by `expire`, and defaults to the largest timestamp in the batch.
   */
  update(bytes: Uint8Array, at: number, seenMs = maxTimestamp(bytes, at)): void {
    const id = producerId(bytes, at)
    if (id < 0) return
    if (seenMs === UNKNOWN_MS) this.#hasUnknownTimes = true
    const marker = isControl(bytes, at) ? markerAt(bytes, at) : undefined
    if (this.#isCopy(bytes, at, marker)) return this.#updateCopied(bytes, at, marker, seenMs)
    const epoch = producerEpoch(bytes, at)
    const known = this.#findLocal(id)
    // The id passes to a local producer. A copied transaction is still open only if the leader had none of its batches.
    if (known === undefined && this.#producers.has(id)) this.transactions.end(id, baseOffset(bytes, at))
    const producer = known ?? this.#add(id, new TrackedProducer(epoch, seenMs))
    if (producer.epoch !== epoch) {
      producer.epoch = epoch
      producer.clearBatches()
    }
    producer.lastSeenMs = Math.max(producer.lastSeenMs, seenMs)
    this.#awaited?.delete(id)
    if (producer !== this.#newest) {
      this.#producers.delete(id)
      this.#producers.set(id, producer)
      this.#newest = producer
    }
    if (marker !== undefined) {
      producer.coordinatorEpoch = marker.coordinatorEpoch
      this.#endTransaction(id, marker, lastOffset(bytes, at))
    } else if (!isControl(bytes, at)) {
      if (isTransactional(bytes, at)) this.transactions.begin(id, baseOffset(bytes, at))
      if (baseSequence(bytes, at) < 0) return
      const offsetDelta = lastOffsetDelta(bytes, at)
      const lastSequence = sequenceAfter(baseSequence(bytes, at), offsetDelta)
      producer.aheadSeconds = Math.max(producer.aheadSeconds, aheadSeconds(bytes, at))
      this.#addBatch(producer, {
        lastSequence,
        lastOffset: lastOffset(bytes, at),
        offsetDelta,
        timestamp: maxTimestamp(bytes, at)
      })
      // A second batch makes a producer larger.
      if (known !== undefined) this.#table?.makeRoom()
    }
  }

  #addBatch(producer: TrackedProducer, batch: StoredBatch): void {
    const { bytes } = producer
    producer.addBatch(batch.lastSequence, batch.lastOffset, batch.offsetDelta, batch.timestamp)
    if (producer.bytes !== bytes) this.#record(0, producer.bytes - bytes)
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
    this.#add(id, new TrackedProducer(epoch, lastSeenMs)).coordinatorEpoch = COPIED_COORDINATOR_EPOCH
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

  /** Adds or replaces a producer, after evicting others if necessary. */
  #add(id: number, producer: TrackedProducer): TrackedProducer {
    const latest = this.latestGenerationOf(id)
    this.#forget(id)
    if (this.count >= this.#maxProducers) this.#evictRound()
    this.#table?.makeRoom()
    this.#producers.set(id, producer)
    this.#newest = producer
    this.#record(1, producer.bytes)
    if (isDerived(id)) {
      this.#latestGenerations ??= new Map()
      this.#latestGenerations.set(familyOf(id), this.#producers.has(latest) ? latest : id)
    }
    return producer
  }

  #forget(id: number): void {
    const producer = this.#producers.get(id)
    if (producer === undefined) return
    this.#producers.delete(id)
    this.#record(-1, -producer.bytes)
    if (this.#latestGenerations?.get(familyOf(id)) === id) this.#latestGenerations.delete(familyOf(id))
  }

  #record(count: number, bytes: number): void {
    this.#bytes += bytes
    this.#table?.record(this, count, bytes)
  }

  #evictRound(): void {
    // Release 0.5 evicts one producer at a time.
    let left = this.#table?.isEvicting === false ? 1 : roundSize(this.count)
    for (const { id } of this.idle()) {
      this.evict(id)
      if (--left === 0) return
    }
  }

  *idle(): Generator<IdleProducer, void> {
    for (const [id, { lastSeenMs }] of this.#producers) {
      if (this.#keepsLast) return
      if (!this.transactions.has(id)) yield { id, lastSeenMs }
    }
  }

  evict(id: number): void {
    this.#evicted ??= new EvictedProducers()
    this.#evicted.addProducer(id, this.#producers.get(id)!)
    this.#forget(id)
    this.#table?.countEviction()
  }

  /** Removes the producers that were last seen before `beforeMs` and have no open transaction. */
  expire(beforeMs: number): void {
    this.#evicted?.expire(beforeMs)
    this.#awaited?.expire(beforeMs)
    for (const { id, lastSeenMs } of this.idle()) if (lastSeenMs < beforeMs) this.#forget(id)
  }

  clear(): void {
    this.snapshotOffset = 0
    this.snapshotChecksum = -1
    this.#unknownFrom = undefined
    const { count } = this
    this.#producers.clear()
    this.#record(-count, -this.#bytes)
    this.#awaited?.expire(Infinity)
    this.#evicted = undefined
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
    return encodeProducers(
      this.#entries((id, producer) => ({
        batches: producer.hasBatches ? producer.batches : [noBatch(producer.lastSeenMs)],
        currentTxnFirstOffset: this.transactions.firstOffsetOf(id) ?? -1
      }))
    )
  }

  /** The time at which a producer was last seen is rounded up to a second, so that many share one note. */
  #entries(
    select: (id: number, producer: TrackedProducer) => { batches: StoredBatch[]; currentTxnFirstOffset: number }
  ): ProducerEntry[] {
    const entries = this.evictedRanges.flatMap(rangeNotes)
    let noted: ProducerActivity | undefined
    for (const [id, producer] of this.#producers) {
      const { batches, currentTxnFirstOffset } = select(id, producer)
      const { coordinatorEpoch, epoch } = producer
      const lastSeenMs = Math.min(Math.ceil(producer.lastSeenMs / 1000) * 1000, UNKNOWN_MS)
      if (batches.length > 0 && (noted?.lastSeenMs !== lastSeenMs || noted.aheadSeconds !== producer.aheadSeconds)) {
        noted = { lastSeenMs, aheadSeconds: producer.aheadSeconds }
        entries.push(activityNote(noted))
      }
      for (const batch of batches)
        entries.push({ producerId: id, producerEpoch: epoch, ...batch, coordinatorEpoch, currentTxnFirstOffset })
    }
    return entries
  }

  /**
   * Encodes a snapshot of the remembered batches that end before `offset`, for a replica whose log starts there.
   * Returns undefined if there are none. An aborted batch and its predecessors are omitted, because their sequence
   * numbers may be reused. For the same reason, a transaction that began before `offset` and is known to be open stays
   * open, so that its abort marker will cover those batches.
   */
  snapshotBefore(offset: number): Uint8Array | undefined {
    const entries = this.#entries((id, producer) => {
      const { batches, lastSeenMs } = producer
      const earlier = batches.filter((batch) => batch.lastOffset < offset)
      const lastAborted = earlier.findLastIndex((batch) => this.aborted.has(id, batch.lastOffset))
      const openSince = this.transactions.firstOffsetOf(id) ?? Infinity
      const currentTxnFirstOffset = this.isComplete && openSince < offset ? openSince : -1
      // Whichever replica leads after a promotion must abort it for the others.
      const isOpenCopy = isCopied(producer) && currentTxnFirstOffset >= 0
      return { batches: isOpenCopy ? [noBatch(lastSeenMs)] : earlier.slice(lastAborted + 1), currentTxnFirstOffset }
    })
    return entries.length === 0 ? undefined : encodeProducers(entries)
  }

  /**
   * Replaces the state with the content of a snapshot file. If it does not say when a producer was last seen, that is
   * taken to be `seenMs` or later. If `bytes` is invalid, returns the reason and leaves the state empty.
   */
  load(bytes: Uint8Array, seenMs = -1): string | undefined {
    this.clear()
    const { entries, problem } = decodeProducers(bytes)
    if (problem !== undefined) return problem
    const open = entries
      .filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
      .sort((a, b) => a.currentTxnFirstOffset - b.currentTxnFirstOffset)
    for (const entry of open) this.transactions.begin(entry.producerId, entry.currentTxnFirstOffset)
    readNotes(
      entries,
      (entry, activity) =>
        this.#loadEntry(entry, activity ?? { lastSeenMs: Math.max(entry.timestamp, seenMs), aheadSeconds: 0 }),
      (range) => (this.#evicted ??= new EvictedProducers()).add(range)
    )
    this.#hasUnknownTimes = [...this.#producers.values(), ...this.evictedRanges].some(
      (one) => one.lastSeenMs === UNKNOWN_MS
    )
    return undefined
  }

  /**
   * Adds the batches in another replica's `snapshotBefore` the first segment, and returns true if any was missing. The
   * batches of open transactions are skipped, because an abort marker in this log would not cover them.
   */
  merge(bytes: Uint8Array, seenMs: number): boolean {
    const other = new ProducerState()
    other.load(bytes, seenMs)
    this.#hasUnknownTimes ||= other.#hasUnknownTimes
    let hasChanged = other.evictedRanges.length > 0
    for (const range of other.evictedRanges) (this.#evicted ??= new EvictedProducers()).add(range)
    for (const [id, producer] of other.#producers) {
      if (other.transactions.has(id)) continue
      const known = this.#findLocal(id)
      if (known === undefined || known.epoch < producer.epoch) {
        this.#add(id, producer)
        hasChanged = true
      } else if (known.epoch === producer.epoch) {
        const missing = producer.batches.filter((batch) =>
          known.batches.every((own) => own.lastOffset !== batch.lastOffset)
        )
        const batches = [...missing, ...known.batches].sort((a, b) => a.lastOffset - b.lastOffset)
        known.clearBatches()
        for (const batch of batches) this.#addBatch(known, batch)
        hasChanged ||= missing.length > 0
      }
    }
    return hasChanged
  }

  #loadEntry(entry: ProducerEntry, activity: ProducerActivity): void {
    const { coordinatorEpoch, producerEpoch: epoch, producerId: id } = entry
    const known = this.#producers.get(id)
    const producer = known?.epoch === epoch ? known : this.#add(id, new TrackedProducer(epoch, activity.lastSeenMs))
    producer.coordinatorEpoch = coordinatorEpoch
    producer.lastSeenMs = Math.max(producer.lastSeenMs, activity.lastSeenMs)
    producer.aheadSeconds = activity.aheadSeconds
    if (entry.lastSequence >= 0) this.#addBatch(producer, entry)
  }
}

/** See `TrackedProducer.aheadSeconds`. The append time replaces only the largest timestamp in a batch's header. */
function aheadSeconds(bytes: Uint8Array, at: number): number {
  if (timestampType(bytes, at) !== 'LogAppendTime' || deleteHorizonMs(bytes, at) !== undefined) return 0
  const seconds = Math.ceil((baseTimestamp(bytes, at) - maxTimestamp(bytes, at)) / 1000)
  return Math.min(Math.max(seconds, 0), AHEAD_SECONDS_MAX)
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
