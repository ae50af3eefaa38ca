// What one partition knows of its idempotent producers: the last batches of each, by which a retry is told from new
// data, and their open transactions (KIP-98). The state is a fold over the log: `update` for every batch, live or
// replayed, in order.

import { ok, refuse, type Refused, type Result } from '../../../src/base/error-code.ts'
import {
  baseOffset,
  baseSequence,
  isControl,
  isTransactional,
  lastOffset,
  lastOffsetDelta,
  maxTimestamp,
  producerEpoch,
  producerId,
  sequenceAfter
} from '../../../src/records/batch.ts'
import { markerAt, type Marker } from '../../../src/records/record.ts'
import {
  decodeProducers,
  encodeProducers,
  NO_COORDINATOR_EPOCH,
  type ProducerEntry
} from '../../../src/storage/producer-snapshot.ts'
import { AbortedTransactions } from './aborted-transactions.ts'
import { OpenTransactions } from './open-transactions.ts'

/** As many batches as a producer may have in flight. */
const WINDOW = 5
const PRODUCERS_MAX = 50_000
/** How long a client takes at most to send a refused batch again. */
const AWAITED_MS = 10_000
const AWAITED_MAX = 1_000

/** Snapshots of format v1 (commit 53e3f92) may have an entry with this epoch, which names no producer. */
const NO_PRODUCER_EPOCH = -1

/** A batch that is in the log already. */
export interface DuplicateBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  /** The largest of its records. */
  readonly timestamp: number
}

/** Shared, since nearly every check ends with it. */
const APPEND = ok(undefined)

/** As Kafka's tools show it. */
export interface ActiveProducer {
  readonly producerId: number
  readonly producerEpoch: number
  /** -1 = none in this epoch. */
  readonly lastSequence: number
  /** Largest timestamp of its newest batch, ms since the Unix epoch. */
  readonly lastTimestamp: number
  /** Of the last transaction marker; -1 = there was none. */
  readonly coordinatorEpoch: number
  /** First offset of its open transaction; -1 = it has none here. */
  readonly currentTxnStartOffset: number
}

interface StoredBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  /** Records less one, in offsets and in sequences. */
  readonly offsetDelta: number
  readonly timestamp: number
}

/** What others may know of a producer. */
export type ProducerView = Readonly<Pick<Producer, 'epoch' | 'coordinatorEpoch'>>

interface Producer {
  epoch: number
  /** Oldest first, all of `epoch`; empty after a marker with a new epoch. */
  batches: StoredBatch[]
  lastSeenMs: number
  coordinatorEpoch: number
}

/** The first batch of an unknown producer, refused for now. */
interface AwaitedBatch {
  readonly epoch: number
  readonly sequence: number
  readonly untilMs: number
}

export class ProducerState {
  readonly #maxProducers: number
  /** Least recently seen first. */
  readonly #producers = new Map<number, Producer>()
  /** By producer id. */
  #awaited: Map<number, AwaitedBatch> | undefined
  readonly transactions = new OpenTransactions()
  readonly aborted = new AbortedTransactions()
  /** Offset of the newest snapshot file; 0 without one. */
  snapshotOffset = 0
  /** From here on it is not known how transactions ended, since a replay left out damaged batches. */
  #unknownFrom: number | undefined

  /** `maxProducers` (>= 1): beyond it the producer that has been silent longest is forgotten. */
  constructor(maxProducers = PRODUCERS_MAX) {
    this.#maxProducers = maxProducers
  }

  get count(): number {
    return this.#producers.size
  }

  /** False when a replay has left out damaged batches: this state must not be saved. */
  get isComplete(): boolean {
    return this.#unknownFrom === undefined
  }

  /** When the producer that has been silent longest was seen; Infinity without any. */
  get oldestSeenMs(): number {
    const [oldest] = this.#producers.values()
    return oldest?.lastSeenMs ?? Infinity
  }

  /** A replay goes on behind damaged batches that begin at `offset`. */
  missed(offset: number): void {
    this.#unknownFrom ??= Math.min(offset, this.transactions.firstOffset)
  }

  /** How far committed records may be read, when everything before `highWatermark` is replicated. */
  stableBefore(highWatermark: number): number {
    const stable = this.transactions.stableBefore(highWatermark)
    return this.#unknownFrom !== undefined && this.hasMarkers ? Math.min(stable, this.#unknownFrom) : stable
  }

  /** True when a transaction of a known producer has ended here. */
  get hasMarkers(): boolean {
    for (const one of this.#producers.values()) if (one.coordinatorEpoch !== NO_COORDINATOR_EPOCH) return true
    return false
  }

  /** Those who may go on writing, longest silent first. */
  get active(): readonly ActiveProducer[] {
    return [...this.#producers].map(([id, { epoch, batches, coordinatorEpoch, lastSeenMs }]) => {
      const newest = batches.at(-1)
      return {
        producerId: id,
        producerEpoch: epoch,
        lastSequence: newest?.lastSequence ?? -1,
        lastTimestamp: newest?.timestamp ?? lastSeenMs,
        coordinatorEpoch,
        currentTxnStartOffset: this.transactions.firstOffsetOf(id) ?? -1
      }
    })
  }

  find(id: number): ProducerView | undefined {
    return this.#producers.get(id)
  }

  /** Of the newest batch of each producer: it has the sequence number after which the producer goes on. */
  get lastOffsets(): readonly number[] {
    return [...this.#producers.values()].flatMap(({ batches }) => batches.at(-1)?.lastOffset ?? [])
  }

  /** Epochs of the producers that have no batch in their epoch yet, by producer id: only a marker records these. */
  get markerEpochs(): ReadonlyMap<number, number> {
    const marked = [...this.#producers].filter(([, { batches }]) => batches.length === 0)
    return new Map(marked.map(([id, { epoch }]) => [id, epoch]))
  }

  /**
   * Undefined when a client's batch is to be appended. Refused with INVALID_PRODUCER_EPOCH (a newer instance is known)
   * or OUT_OF_ORDER_SEQUENCE_NUMBER (a batch before it is missing, or it is a retry older than five batches). A
   * producer that is not known here begins with any sequence, as with Kafka: its topic may have been deleted and made
   * again, its state may have expired, and some clients never recover from a refusal. Only what it sent behind a batch
   * that was refused for now waits for that one: see `awaitFirst`.
   */
  check(bytes: Uint8Array, at: number, nowMs: number): Result<DuplicateBatch | undefined> {
    const id = producerId(bytes, at)
    if (id < 0 || isControl(bytes, at)) return APPEND
    const first = baseSequence(bytes, at)
    const known = this.#producers.get(id)
    const epoch = producerEpoch(bytes, at)
    if (known === undefined) {
      const awaited = this.#awaited?.get(id)
      const isBehind = awaited !== undefined && awaited.epoch === epoch && awaited.sequence < first
      return isBehind && nowMs <= awaited.untilMs ? outOfOrder(id, first, awaited.sequence) : APPEND
    }
    if (epoch < known.epoch) {
      return refuse(
        'INVALID_PRODUCER_EPOCH',
        `producer ${id} has epoch ${epoch}, epoch ${known.epoch} has written here`,
        'a newer instance of this producer is at work: stop this one'
      )
    }
    if (this.transactions.has(id) && !isTransactional(bytes, at)) {
      return refuse(
        'INVALID_TXN_STATE',
        `producer ${id} has an open transaction here, and this batch is in none`,
        'end the transaction first'
      )
    }
    // The coordinator lets no transaction begin before all markers are written, so another leader has got this one.
    if (this.transactions.has(id) && epoch > known.epoch) {
      return refuse(
        'NOT_LEADER_OR_FOLLOWER',
        `producer ${id} has epoch ${epoch}, and this log lacks the end of its transaction of epoch ${known.epoch}`,
        "find the partition's leader again"
      )
    }
    // Coordinators write in transactions of others, and count nothing.
    if (first < 0) return APPEND
    if (epoch > known.epoch) return first === 0 ? APPEND : outOfOrder(id, first, 0)
    return this.#checkSequence(id, known.batches, first, sequenceAfter(first, lastOffsetDelta(bytes, at)))
  }

  /**
   * Clients of the old protocol of transactions may use the sequence numbers of an aborted transaction again: their
   * records are new ones then, and no retry.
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
   * A batch of a client was refused and will come again. If its producer is not known here, the next one on its way
   * would be taken for the first, and this one for a gap that no client gets over.
   */
  awaitFirst(bytes: Uint8Array, at: number, nowMs: number): void {
    const id = producerId(bytes, at)
    if (id < 0 || this.#producers.has(id)) return
    const epoch = producerEpoch(bytes, at)
    const sequence = baseSequence(bytes, at)
    this.#awaited ??= new Map()
    const before = this.#awaited.get(id)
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
   * Takes an appended batch into account, without a check: what is in the log counts. `seenMs`: when it came, for
   * `expire`; by default the largest timestamp in it.
   */
  update(bytes: Uint8Array, at: number, seenMs = maxTimestamp(bytes, at)): void {
    const id = producerId(bytes, at)
    if (id < 0) return
    const epoch = producerEpoch(bytes, at)
    const known = this.#producers.get(id)
    const producer = known ?? { epoch, batches: [], lastSeenMs: seenMs, coordinatorEpoch: NO_COORDINATOR_EPOCH }
    if (producer.epoch !== epoch) {
      producer.epoch = epoch
      producer.batches = []
    }
    producer.lastSeenMs = Math.max(producer.lastSeenMs, seenMs)
    if (isControl(bytes, at)) {
      const marker = markerAt(bytes, at)
      if (marker !== undefined) this.#endTransaction(id, producer, marker, lastOffset(bytes, at))
    } else {
      if (isTransactional(bytes, at)) this.transactions.begin(id, baseOffset(bytes, at))
      const offsetDelta = lastOffsetDelta(bytes, at)
      if (baseSequence(bytes, at) >= 0) {
        if (producer.batches.length === WINDOW) producer.batches.shift()
        producer.batches.push({
          lastSequence: sequenceAfter(baseSequence(bytes, at), offsetDelta),
          lastOffset: lastOffset(bytes, at),
          offsetDelta,
          timestamp: maxTimestamp(bytes, at)
        })
      }
    }
    if (known === undefined) this.#awaited?.delete(id)
    else this.#producers.delete(id)
    this.#add(id, producer)
  }

  #endTransaction(id: number, producer: Producer, marker: Marker, markerOffset: number): void {
    producer.coordinatorEpoch = marker.coordinatorEpoch
    const firstOffset = this.transactions.end(id, markerOffset)
    if (firstOffset === undefined || marker.type === 'COMMIT') return
    this.aborted.add({
      producerId: id,
      firstOffset,
      lastOffset: markerOffset,
      lastStableOffset: Math.min(this.transactions.firstOffset, markerOffset + 1)
    })
  }

  #add(id: number, producer: Producer): void {
    this.#producers.set(id, producer)
    if (this.#producers.size <= this.#maxProducers) return
    for (const oldest of this.#producers.keys()) {
      if (this.transactions.has(oldest)) continue
      this.#producers.delete(oldest)
      return
    }
  }

  /** Forgets producers that were last seen before `beforeMs`, and have no open transaction. */
  expire(beforeMs: number): void {
    for (const [id, { lastSeenMs }] of this.#producers) {
      if (lastSeenMs < beforeMs && !this.transactions.has(id)) this.#producers.delete(id)
    }
  }

  clear(): void {
    this.snapshotOffset = 0
    this.#unknownFrom = undefined
    this.#producers.clear()
    this.#awaited = undefined
    this.transactions.clear()
  }

  // ---- snapshot files -------------------------------------------------------------------------------------

  /** Content of a snapshot file, with the last batches of each producer, oldest first. The caller owns the bytes. */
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
   * Replaces the state by that of a snapshot file. Producers count as seen at `seenMs` or later. Returns what is wrong
   * with `bytes`; the state is empty then.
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
    if (known.batches.length === WINDOW) known.batches.shift()
    known.batches.push(batch)
    known.lastSeenMs = Math.max(known.lastSeenMs, batch.timestamp)
  }
}

function noBatch(timestamp: number): StoredBatch {
  return { lastSequence: -1, lastOffset: -1, offsetDelta: 0, timestamp }
}

function firstSequence({ lastSequence, offsetDelta }: StoredBatch): number {
  return sequenceAfter(lastSequence, -offsetDelta)
}

function outOfOrder(id: number, sequence: number, expected: number): Refused {
  return refuse(
    'OUT_OF_ORDER_SEQUENCE_NUMBER',
    `producer ${id} sent sequence ${sequence}, ${expected} is next`,
    'send the batches in between first, or begin again with a new producer id or epoch'
  )
}
