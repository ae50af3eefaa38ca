// The transactional ids of one partition of `__transaction_state`. A transaction is decided once its `Prepare…` record
// is replicated: then its markers are written, by this coordinator or the next one, until every partition has one.

import { sleep } from '../../src/base/async.ts'
import { fault, ok, refuse, refuseWith, type Fault, type Result } from '../../src/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import { StringMap } from '../../src/base/string-map.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'
import type { Timer } from '../../src/ports.ts'
import type { IdLimit } from '../coordinator/id-limit.ts'
import type { Shard, ShardContext, ShardWrite } from '../coordinator/shard.ts'
import type { TransactionMarkers } from './markers.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import {
  aborted,
  completed,
  ended,
  ending,
  fenced,
  hasUsableEpoch,
  includes,
  initialized,
  isExhausted,
  joined,
  newState,
  producerOf,
  unknownProducer,
  type End
} from './transitions.ts'

export interface TransactionSettings {
  /** transaction.max.timeout.ms */
  readonly timeoutMaxMs: number
  /** transactional.id.expiration.ms */
  readonly expirationMs: number
}

export interface TransactionDependencies {
  readonly settings: TransactionSettings
  readonly markers: TransactionMarkers
  /** Why no transactional id may be registered now. */
  readonly checkLimit: IdLimit
  newProducerId(): Promise<Result<number>>
}

const RETRY_MS = 50
/** How long a request waits for the markers of the transaction before. Then the client asks again. */
const OVER_WITHIN_MS = 1_000
const EXPIRY_CHECK_MS = 3_600_000
const TOMBSTONES_MAX = 1_000

/** One transactional id. */
interface Transaction {
  readonly id: string
  state: TransactionState
  /** The epoch before the present one; it may ask again what made the present one. */
  formerEpoch: number
  timer: Timer | undefined
  /** Woken when the transaction before is over. */
  waiting: (() => void)[]
}

export interface TransactionListing {
  readonly transactionalId: string
  readonly state: TransactionState
}

export class TransactionShard implements Shard<TransactionRecord> {
  readonly #context: ShardContext<TransactionRecord>
  readonly #deps: TransactionDependencies
  readonly #transactions = new StringMap<Transaction>()

  constructor(context: ShardContext<TransactionRecord>, deps: TransactionDependencies) {
    this.#context = context
    this.#deps = deps
  }

  // ---- shard ------------------------------------------------------------------------------------------------

  replay({ transactionalId: id, value }: TransactionRecord): void {
    const known = this.#transactions.get(id)
    if (value === null) this.#transactions.delete(id)
    else if (known === undefined) {
      this.#transactions.set(id, { id, state: value, formerEpoch: -1, timer: undefined, waiting: [] })
    } else known.state = value
  }

  start(): void {
    for (const transaction of this.#transactions.values()) this.#goOn(transaction)
    this.#scheduleExpiry()
  }

  stop(): void {
    for (const { waiting } of this.#transactions.values()) for (const wake of waiting.splice(0)) wake()
    this.#transactions.clear()
  }

  metadataChanged(): void {
    /* the markers look for their leaders themselves */
  }

  /** What the present state of the transaction demands: a time limit, or markers. */
  #goOn(transaction: Transaction): void {
    const {
      state: { startMs, status, timeoutMs },
      timer
    } = transaction
    const { clock, timers } = this.#context
    if (timer !== undefined) timers.cancel(timer)
    transaction.timer = undefined
    if (status === 'Ongoing') {
      const leftMs = Math.max(startMs + timeoutMs - clock.wallMs(), 0)
      transaction.timer = timers.after(leftMs, () => {
        this.#timedOut(transaction)
      })
    } else if (status === 'PrepareCommit' || status === 'PrepareAbort') this.#context.spawn(this.#complete(transaction))
    if (ending(transaction.state) !== undefined) return
    for (const wake of transaction.waiting.splice(0)) wake()
  }

  /** Resolves when the transaction before has all its markers: that takes a few ms, a retry of the client longer. */
  #whenOver(transaction: Transaction): Promise<void> {
    if (ending(transaction.state) === undefined) return Promise.resolve()
    const { timers } = this.#context
    return new Promise((resolve) => {
      const timer = timers.after(OVER_WITHIN_MS, resolve)
      transaction.waiting.push(() => {
        timers.cancel(timer)
        resolve()
      })
    })
  }

  #timedOut(transaction: Transaction): void {
    const { id, state } = transaction
    if (state.status !== 'Ongoing') return
    this.#context.logger.info('a transaction took too long, and is aborted', {
      transactionalId: id,
      producerId: state.producerId,
      timeoutMs: state.timeoutMs
    })
    this.#context.spawn(this.#abort(transaction))
  }

  /** Fences the producer. What cannot be written now is tried again, since nothing else would end the transaction. */
  async #abort(transaction: Transaction): Promise<Result<undefined>> {
    const { isAppended, replication } = this.#save(
      transaction,
      aborted(transaction.state, this.#context.clock.wallMs())
    )
    if (!isAppended) {
      transaction.timer = this.#context.timers.after(RETRY_MS, () => {
        this.#timedOut(transaction)
      })
    }
    return replication
  }

  /** Writes markers until the transaction is over. Ends with the shard. */
  async #complete(transaction: Transaction): Promise<void> {
    const { state } = transaction
    const { clock, timers } = this.#context
    // Whoever sees a marker must never hear of another decision. A replicated one is final whoever leads by now, so the
    // replicas need not be asked for that.
    while (!(await this.#context.awaitReplication()).ok) await sleep(timers, RETRY_MS)
    if (transaction.state !== state) return
    await this.#deps.markers.write(
      {
        producerId: state.producerId,
        producerEpoch: state.producerEpoch,
        isCommitted: state.status === 'PrepareCommit',
        coordinatorEpoch: this.#context.leaderEpoch,
        raisesEpoch: state.raisesEpoch
      },
      state.partitions,
      timers
    )
    for (;;) {
      const { isAppended, replication } = this.#save(transaction, completed(state, clock.wallMs()))
      if (isAppended) return this.#context.spawn(replication)
      await sleep(timers, RETRY_MS)
    }
  }

  /** Writes the new state. If the append fails, `transaction.state` is unchanged when this call returns. */
  #save(transaction: Transaction, state: TransactionState): ShardWrite {
    const { id, state: before } = transaction
    const write = this.#context.write([{ transactionalId: id, value: state }])
    if (write.isAppended) {
      if (state.producerEpoch !== before.producerEpoch) transaction.formerEpoch = before.producerEpoch
      this.#goOn(transaction)
    }
    return write
  }

  #scheduleExpiry(): void {
    this.#context.timers.after(EXPIRY_CHECK_MS, () => {
      this.#expire()
      this.#scheduleExpiry()
    })
  }

  #expire(): void {
    const beforeMs = this.#context.clock.wallMs() - this.#deps.settings.expirationMs
    const over = [...this.#transactions.values()].filter(
      ({ state }) => state.lastUpdateMs < beforeMs && state.status !== 'Ongoing' && ending(state) === undefined
    )
    for (let at = 0; at < over.length; at += TOMBSTONES_MAX) {
      const some = over.slice(at, at + TOMBSTONES_MAX)
      this.#context.spawn(this.#context.write(some.map(({ id }) => ({ transactionalId: id, value: null }))).replication)
    }
  }

  // ---- producers --------------------------------------------------------------------------------------------

  /**
   * A new instance of a producer fences those before it, and ends what they left open. `former`: the producer itself,
   * which goes on after an error.
   */
  async initialize(
    id: string,
    timeoutMs: number,
    former: ProducerIdAndEpoch | undefined
  ): Promise<Result<ProducerIdAndEpoch>> {
    const { timeoutMaxMs } = this.#deps.settings
    if (timeoutMs <= 0 || timeoutMs > timeoutMaxMs) {
      return refuse(
        'INVALID_TRANSACTION_TIMEOUT',
        `a time limit of ${timeoutMs} ms: 1 to transaction.max.timeout.ms=${timeoutMaxMs}`
      )
    }
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return this.#begin(id, timeoutMs)
    if (transaction.state.status === 'Ongoing' && isCurrent(transaction, former)) {
      const written = await this.#abort(transaction)
      if (!written.ok) return written
    }
    await this.#whenOver(transaction)
    const { state } = transaction
    if (!isCurrent(transaction, former)) return refuseWith(fenced(former!, state))
    const wait = ending(state)
    if (wait !== undefined) return refuseWith(wait)
    if (state.status === 'Ongoing') return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    // The producer already has its next epoch: the abort raised it, or the response to this request was lost.
    if (
      former?.producerId === state.producerId &&
      former.producerEpoch !== state.producerEpoch &&
      hasUsableEpoch(state)
    ) {
      const isReady = state.status === 'Empty' && state.timeoutMs === timeoutMs
      return this.#answer(
        isReady
          ? this.#context.readBarrier()
          : this.#save(transaction, {
              ...initialized(state, timeoutMs, this.#context.clock.wallMs(), undefined, true),
              producerEpoch: state.producerEpoch
            }).replication,
        transaction
      )
    }
    const newId = isExhausted(state) ? await this.#deps.newProducerId() : ok(undefined)
    if (!newId.ok) return newId
    if (transaction.state !== state) return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    const { replication } = this.#save(
      transaction,
      initialized(state, timeoutMs, this.#context.clock.wallMs(), newId.value, former !== undefined)
    )
    // No instance before this one may go on.
    if (former === undefined) transaction.formerEpoch = -1
    return this.#answer(replication, transaction)
  }

  async #begin(id: string, timeoutMs: number): Promise<Result<ProducerIdAndEpoch>> {
    const newId = await this.#deps.newProducerId()
    if (!newId.ok) return newId
    if (this.#transactions.has(id)) return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    const exceeded = this.#deps.checkLimit()
    if (exceeded !== undefined) return refuseWith(exceeded)
    const value = newState(newId.value, timeoutMs, this.#context.clock.wallMs())
    const written = await this.#context.write([{ transactionalId: id, value }]).replication
    return written.ok ? ok(producerOf(value)) : written
  }

  async #answer(written: Promise<Result<undefined>>, { state }: Transaction): Promise<Result<ProducerIdAndEpoch>> {
    const result = await written
    return result.ok ? ok(producerOf(state)) : result
  }

  /** Resolves when the partitions are in the transaction for good: then they will get a marker. */
  async join(id: string, producer: ProducerIdAndEpoch, places: readonly TopicPartition[]): Promise<Fault | undefined> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return unknownProducer(id)
    await this.#whenOver(transaction)
    const next = joined(id, transaction.state, producer, places, this.#context.clock.wallMs())
    if (!next.ok) return next.fault
    const written = await (next.value === transaction.state
      ? this.#context.readBarrier()
      : this.#save(transaction, next.value).replication)
    return written.ok ? undefined : written.fault
  }

  /** Why this producer may not write to `place` now. */
  async verify(id: string, producer: ProducerIdAndEpoch, place: TopicPartition): Promise<Fault | undefined> {
    const state = this.#transactions.get(id)?.state
    if (state?.producerId !== producer.producerId) return unknownProducer(id)
    if (state.producerEpoch !== producer.producerEpoch) return fenced(producer, state)
    if (state.status !== 'Ongoing' || !includes(state, place)) {
      return ending(state) ?? fault('INVALID_TXN_STATE', `${place.topic}-${place.partition} is in no open transaction`)
    }
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? undefined : replicated.fault
  }

  /** Resolves when the end is decided; the markers follow. */
  async end(id: string, end: End): Promise<Result<ProducerIdAndEpoch>> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return refuseWith(unknownProducer(id))
    await this.#whenOver(transaction)
    const { state } = transaction
    const nextId = end.raisesEpoch && isExhausted(state) ? await this.#deps.newProducerId() : ok(undefined)
    if (!nextId.ok) return nextId
    const next = ended(id, transaction.state, end, this.#context.clock.wallMs(), nextId.value)
    if (!next.ok) return next
    return this.#answer(
      next.value === transaction.state ? this.#context.readBarrier() : this.#save(transaction, next.value).replication,
      transaction
    )
  }

  // ---- administration ---------------------------------------------------------------------------------------

  get size(): number {
    return this.#transactions.size
  }

  list(): readonly TransactionListing[] {
    return Array.from(this.#transactions.values(), ({ id, state }) => ({ transactionalId: id, state }))
  }

  describe(id: string): TransactionState | undefined {
    return this.#transactions.get(id)?.state
  }

  /** Ends an open transaction, whoever it belongs to. */
  async abort(id: string): Promise<Fault | undefined> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return unknownId(id)
    const { state } = transaction
    if (state.status !== 'Ongoing') {
      return (
        ending(state) ??
        fault(
          'INVALID_TXN_STATE',
          `transactional id ${id} has no open transaction`,
          'if a partition still has one, use `weir transaction abort PRODUCER_ID --partition TOPIC:P`'
        )
      )
    }
    const written = await this.#abort(transaction)
    return written.ok ? undefined : written.fault
  }
}

export function unknownId(id: string): Fault {
  return fault(
    'TRANSACTIONAL_ID_NOT_FOUND',
    `there is no transactional id ${JSON.stringify(id.slice(0, 249))}`,
    '`weir transaction list` shows all'
  )
}

/** Whether `former` may go on: it is this producer, or none was named. */
function isCurrent({ formerEpoch, state }: Transaction, former: ProducerIdAndEpoch | undefined): boolean {
  if (former === undefined) return true
  const { producerEpoch, producerId } = former
  if (producerId !== state.producerId) return producerId === state.previousProducerId
  return producerEpoch === state.producerEpoch || producerEpoch === formerEpoch
}
