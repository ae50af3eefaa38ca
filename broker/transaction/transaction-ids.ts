// The transactional ids of one shard, with their memory, and the eviction of provisional ones (see id-limit.ts).
//
// A producer whose id is unknown may normally register it again. After an eviction, that would let a fenced instance take
// over from its successor. The shard therefore stores the range of the evicted producer ids, and fences all of them.

import { fault, type Fault } from '../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import { StringMap } from '../../src/lib/base/string-map.ts'
import type { Timer } from '../../src/lib/ports.ts'
import { stringBytes } from '../coordinator/heap-size.ts'
import { isProvisional, type EvictableId, type LimitedShard } from '../coordinator/id-limit.ts'
import type { SampledId } from '../coordinator/id-summary.ts'
import type { ShardContext } from '../coordinator/shard.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import { checkNotCompleting, initialState } from './transitions.ts'

/**
 * No client can use the empty id. Its record has the evicted producer ids, from `previousProducerId` to `producerId`,
 * and the time of the last eviction. Needs feature level 5.
 */
const EVICTED_RANGE = ''
/** A producer that has missed the response to its commit can still learn the outcome for this long. */
const IDLE_MS_MIN = 120_000
/** The measured overheads on 64-bit Node.js, in bytes. */
const ID_BYTES = 400
const TOPIC_BYTES = 800
const PARTITION_BYTES = 60

/** The in-memory state of one transactional id. */
export interface TransactionEntry {
  readonly id: string
  state: TransactionState
  timer: Timer | undefined
  /** The monotonic time at which the open transaction times out. */
  deadlineMs?: number | undefined
  /** The metadata offset at which the last transaction began, or undefined if that was before the shard was loaded. */
  beganAt?: number
  /** If set, the id expires once its transaction is complete. */
  isRetired?: true
  /** Callbacks of the requests that are waiting for the previous transaction to complete. */
  completionWaiters: (() => void)[]
  /** An estimate of the entry's memory. */
  bytes: number
  /** The monotonic time of the last request on this coordinator. */
  requestedMs: number
}

export class TransactionIds implements LimitedShard {
  readonly #context: ShardContext<TransactionRecord>
  readonly #expirationMs: () => number
  readonly #entries = new StringMap<TransactionEntry>()
  #evicted: TransactionState | null = null
  #bytes = 0

  constructor(context: ShardContext<TransactionRecord>, expirationMs: () => number) {
    this.#context = context
    this.#expirationMs = expirationMs
  }

  get size(): number {
    return this.#entries.size
  }
  get bytes(): number {
    return this.#bytes
  }
  ids(): Iterable<string> {
    return this.#entries.keys()
  }
  values(): Iterable<TransactionEntry> {
    return this.#entries.values()
  }
  get(id: string): TransactionEntry | undefined {
    return this.#entries.get(id)
  }

  /** Like `get`, and keeps the entry from being evicted while a request holds it. */
  use(id: string): TransactionEntry | undefined {
    const entry = this.#entries.get(id)
    if (entry !== undefined) entry.requestedMs = this.#context.clock.monotonicMs()
    return entry
  }

  replay({ transactionalId: id, value: state }: TransactionRecord): void {
    if (id === EVICTED_RANGE) {
      this.#evicted = state
      return
    }
    const known = this.#entries.get(id)
    const bytes = state === null ? 0 : bytesOf(id, state)
    this.#bytes += bytes - (known?.bytes ?? 0)
    if (state === null) this.#entries.delete(id)
    else if (known !== undefined) Object.assign(known, { state, bytes })
    else {
      const entry = {
        id,
        state,
        bytes,
        requestedMs: -Infinity,
        timer: undefined,
        completionWaiters: []
      }
      this.#entries.set(id, entry)
    }
  }

  clear(): void {
    this.#entries.clear()
    this.#bytes = 0
  }

  sample(id: string): SampledId {
    const { bytes, state } = this.#entries.get(id)!
    return { id, bytes, isActive: isOpen(state) }
  }

  *evictable(): Iterable<EvictableId> {
    const isEvictable = this.#evictionTest()
    for (const entry of this.#entries.values())
      if (isEvictable(entry)) yield { id: entry.id, usedMs: entry.state.lastUpdateMs, isBlank: entry.state.startMs < 0 }
  }

  evict(id: string): boolean {
    const entry = this.#entries.get(id)
    if (entry === undefined || !this.#evictionTest()(entry)) return false
    const { producerId } = entry.state
    const before = this.#evictedRange()
    const range = {
      ...initialState(Math.max(producerId, before?.producerId ?? 0), 0, this.#context.clock.wallMs()),
      previousProducerId: Math.min(producerId, before?.previousProducerId ?? Infinity)
    }
    const { isAppended, replication } = this.#context.write([
      { transactionalId: EVICTED_RANGE, value: range },
      { transactionalId: id, value: null }
    ])
    this.#context.spawn(replication)
    if (isAppended)
      this.#context.logger.info('evicted an idle transactional id to make room for a new one', {
        transactionalId: id,
        producerId
      })
    return isAppended
  }

  /** Returns an error if an existing producer instance may not register its unknown id again. */
  checkNotEvicted({ producerId }: ProducerIdAndEpoch): Fault | undefined {
    const range = this.#evictedRange()
    if (range === undefined || producerId < range.previousProducerId || producerId > range.producerId) return undefined
    return fault(
      'PRODUCER_FENCED',
      'producer fenced: its idle transactional id was evicted from a full broker, so a newer producer cannot be ruled out',
      'create a new producer, and run `weir cluster health` to see what fills the broker'
    )
  }

  /** The range ends when the evicted ids would have expired anyway. */
  #evictedRange(): TransactionState | undefined {
    const range = this.#evicted
    return range !== null && (this.#context.clock.agreedMs() ?? 0) - range.lastUpdateMs <= this.#expirationMs()
      ? range
      : undefined
  }

  #evictionTest(): (entry: TransactionEntry) => boolean {
    const { clock } = this.#context
    const agreedMs = clock.agreedMs() ?? 0
    const monotonicMs = clock.monotonicMs()
    return ({ requestedMs, state }) =>
      isProvisional(state.provisionalSinceMs, state.lastUpdateMs) &&
      !isOpen(state) &&
      Math.min(agreedMs - state.lastUpdateMs, monotonicMs - requestedMs) >= IDLE_MS_MIN
  }
}

/** Returns true if the transaction is ongoing, or its markers are being written. */
export function isOpen(state: TransactionState): boolean {
  return state.status === 'Ongoing' || checkNotCompleting(state) !== undefined
}

function bytesOf(id: string, { partitions }: TransactionState): number {
  let bytes = ID_BYTES + stringBytes(id)
  for (const [topic, indexes] of partitions) bytes += TOPIC_BYTES + stringBytes(topic) + indexes.size * PARTITION_BYTES
  return bytes
}
