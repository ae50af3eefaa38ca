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
import type { MarkerWriter } from './markers.ts'
import type { TransactionRecord, TransactionState } from './transaction-records.ts'
import {
  prepareFenceAndAbort,
  prepareComplete,
  prepareEndTxn,
  checkNotCompleting,
  producerFenced,
  hasUsableEpoch,
  hasPartition,
  prepareIncrementEpoch,
  isEpochExhausted,
  prepareAddPartitions,
  initialState,
  producerOf,
  unknownProducer,
  type EndTxnRequest
} from './transitions.ts'

export interface TransactionSettings {
  /** transaction.max.timeout.ms */
  readonly timeoutMaxMs: number
  /** transactional.id.expiration.ms */
  readonly expirationMs: number
}

export interface TransactionShardDependencies {
  readonly settings: TransactionSettings
  readonly markers: MarkerWriter
  /** Why no transactional id may be registered now. */
  readonly checkLimit: IdLimit
  newProducerId(): Promise<Result<number>>
}

const RETRY_MS = 50
/** How long a request waits for the markers of the transaction before. Then the client asks again. */
const COMPLETION_WAIT_MS = 1_000
const EXPIRY_CHECK_MS = 3_600_000
const TOMBSTONES_MAX = 1_000

/** One transactional id. */
interface TransactionEntry {
  readonly id: string
  state: TransactionState
  /** The epoch before the present one; it may ask again what made the present one. */
  previousEpoch: number
  timer: Timer | undefined
  /** Woken when the transaction before is over. */
  completionWaiters: (() => void)[]
}

export interface TransactionListing {
  readonly transactionalId: string
  readonly state: TransactionState
}

export class TransactionShard implements Shard<TransactionRecord> {
  readonly #context: ShardContext<TransactionRecord>
  readonly #deps: TransactionShardDependencies
  readonly #transactions = new StringMap<TransactionEntry>()

  constructor(context: ShardContext<TransactionRecord>, deps: TransactionShardDependencies) {
    this.#context = context
    this.#deps = deps
  }

  // ---- shard ------------------------------------------------------------------------------------------------

  replay({ transactionalId: id, value }: TransactionRecord): void {
    const known = this.#transactions.get(id)
    if (value === null) this.#transactions.delete(id)
    else if (known === undefined) {
      this.#transactions.set(id, { id, state: value, previousEpoch: -1, timer: undefined, completionWaiters: [] })
    } else known.state = value
  }

  start(): void {
    for (const transaction of this.#transactions.values()) this.#onStateChanged(transaction)
    this.#scheduleExpiry()
  }

  stop(): void {
    for (const { completionWaiters: waiting } of this.#transactions.values())
      for (const wake of waiting.splice(0)) wake()
    this.#transactions.clear()
  }

  metadataChanged(): void {
    /* the markers look for their leaders themselves */
  }

  /** What the present state of the transaction demands: a time limit, or markers. */
  #onStateChanged(transaction: TransactionEntry): void {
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
        this.#onTimeout(transaction)
      })
    } else if (status === 'PrepareCommit' || status === 'PrepareAbort') this.#context.spawn(this.#complete(transaction))
    if (checkNotCompleting(transaction.state) !== undefined) return
    for (const wake of transaction.completionWaiters.splice(0)) wake()
  }

  /** Resolves when the transaction before has all its markers: that takes a few ms, a retry of the client longer. */
  #awaitCompletion(transaction: TransactionEntry): Promise<void> {
    if (checkNotCompleting(transaction.state) === undefined) return Promise.resolve()
    const { timers } = this.#context
    return new Promise((resolve) => {
      const timer = timers.after(COMPLETION_WAIT_MS, resolve)
      transaction.completionWaiters.push(() => {
        timers.cancel(timer)
        resolve()
      })
    })
  }

  #onTimeout(transaction: TransactionEntry): void {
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
  async #abort(transaction: TransactionEntry): Promise<Result<undefined>> {
    const { isAppended, replication } = this.#save(
      transaction,
      prepareFenceAndAbort(transaction.state, this.#context.clock.wallMs())
    )
    if (!isAppended) {
      transaction.timer = this.#context.timers.after(RETRY_MS, () => {
        this.#onTimeout(transaction)
      })
    }
    return replication
  }

  /** Writes markers until the transaction is over. Ends with the shard. */
  async #complete(transaction: TransactionEntry): Promise<void> {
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
        raisesEpoch: state.bumpsEpoch
      },
      state.partitions,
      timers
    )
    for (;;) {
      const { isAppended, replication } = this.#save(transaction, prepareComplete(state, clock.wallMs()))
      if (isAppended) return this.#context.spawn(replication)
      await sleep(timers, RETRY_MS)
    }
  }

  /** Writes the new state. If the append fails, `transaction.state` is unchanged when this call returns. */
  #save(transaction: TransactionEntry, state: TransactionState): ShardWrite {
    const { id, state: before } = transaction
    const write = this.#context.write([{ transactionalId: id, value: state }])
    if (write.isAppended) {
      if (state.producerEpoch !== before.producerEpoch) transaction.previousEpoch = before.producerEpoch
      this.#onStateChanged(transaction)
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
    const expired = [...this.#transactions.values()].filter(
      ({ state }) =>
        state.lastUpdateMs < beforeMs && state.status !== 'Ongoing' && checkNotCompleting(state) === undefined
    )
    for (let at = 0; at < expired.length; at += TOMBSTONES_MAX) {
      const batch = expired.slice(at, at + TOMBSTONES_MAX)
      this.#context.spawn(
        this.#context.write(batch.map(({ id }) => ({ transactionalId: id, value: null }))).replication
      )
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
    expected: ProducerIdAndEpoch | undefined
  ): Promise<Result<ProducerIdAndEpoch>> {
    const { timeoutMaxMs } = this.#deps.settings
    if (timeoutMs <= 0 || timeoutMs > timeoutMaxMs) {
      return refuse(
        'INVALID_TRANSACTION_TIMEOUT',
        `a time limit of ${timeoutMs} ms: 1 to transaction.max.timeout.ms=${timeoutMaxMs}`
      )
    }
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return this.#registerTransactionalId(id, timeoutMs)
    if (transaction.state.status === 'Ongoing' && isExpectedProducer(transaction, expected)) {
      const written = await this.#abort(transaction)
      if (!written.ok) return written
    }
    await this.#awaitCompletion(transaction)
    const { state } = transaction
    if (!isExpectedProducer(transaction, expected)) return refuseWith(producerFenced(expected!, state))
    const concurrent = checkNotCompleting(state)
    if (concurrent !== undefined) return refuseWith(concurrent)
    if (state.status === 'Ongoing') return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    // The producer already has its next epoch: the abort raised it, or the response to this request was lost.
    if (
      expected?.producerId === state.producerId &&
      expected.producerEpoch !== state.producerEpoch &&
      hasUsableEpoch(state)
    ) {
      const isReady = state.status === 'Empty' && state.timeoutMs === timeoutMs
      return this.#producerAfter(
        isReady
          ? this.#context.readBarrier()
          : this.#save(transaction, {
              ...prepareIncrementEpoch(state, timeoutMs, this.#context.clock.wallMs(), undefined, true),
              producerEpoch: state.producerEpoch
            }).replication,
        transaction
      )
    }
    const newId = isEpochExhausted(state) ? await this.#deps.newProducerId() : ok(undefined)
    if (!newId.ok) return newId
    if (transaction.state !== state) return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    const { replication } = this.#save(
      transaction,
      prepareIncrementEpoch(state, timeoutMs, this.#context.clock.wallMs(), newId.value, expected !== undefined)
    )
    // No instance before this one may go on.
    if (expected === undefined) transaction.previousEpoch = -1
    return this.#producerAfter(replication, transaction)
  }

  async #registerTransactionalId(id: string, timeoutMs: number): Promise<Result<ProducerIdAndEpoch>> {
    const newId = await this.#deps.newProducerId()
    if (!newId.ok) return newId
    if (this.#transactions.has(id)) return refuse('CONCURRENT_TRANSACTIONS', 'another instance was faster', 'retry')
    const exceeded = this.#deps.checkLimit()
    if (exceeded !== undefined) return refuseWith(exceeded)
    const value = initialState(newId.value, timeoutMs, this.#context.clock.wallMs())
    const written = await this.#context.write([{ transactionalId: id, value }]).replication
    return written.ok ? ok(producerOf(value)) : written
  }

  async #producerAfter(
    written: Promise<Result<undefined>>,
    { state }: TransactionEntry
  ): Promise<Result<ProducerIdAndEpoch>> {
    const result = await written
    return result.ok ? ok(producerOf(state)) : result
  }

  /** Resolves when the partitions are in the transaction for good: then they will get a marker. */
  async addPartitions(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartitions: readonly TopicPartition[]
  ): Promise<Fault | undefined> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return unknownProducer(id)
    await this.#awaitCompletion(transaction)
    const next = prepareAddPartitions(id, transaction.state, producer, topicPartitions, this.#context.clock.wallMs())
    if (!next.ok) return next.fault
    const written = await (next.value === transaction.state
      ? this.#context.readBarrier()
      : this.#save(transaction, next.value).replication)
    return written.ok ? undefined : written.fault
  }

  /** Why this producer may not write to `place` now. */
  async verifyPartition(
    id: string,
    producer: ProducerIdAndEpoch,
    topicPartition: TopicPartition
  ): Promise<Fault | undefined> {
    const state = this.#transactions.get(id)?.state
    if (state?.producerId !== producer.producerId) return unknownProducer(id)
    if (state.producerEpoch !== producer.producerEpoch) return producerFenced(producer, state)
    if (state.status !== 'Ongoing' || !hasPartition(state, topicPartition)) {
      return (
        checkNotCompleting(state) ??
        fault('INVALID_TXN_STATE', `${topicPartition.topic}-${topicPartition.partition} is in no open transaction`)
      )
    }
    const replicated = await this.#context.readBarrier()
    return replicated.ok ? undefined : replicated.fault
  }

  /** Resolves when the end is decided; the markers follow. */
  async end(id: string, end: EndTxnRequest): Promise<Result<ProducerIdAndEpoch>> {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return refuseWith(unknownProducer(id))
    await this.#awaitCompletion(transaction)
    const { state } = transaction
    const nextId = end.bumpsEpoch && isEpochExhausted(state) ? await this.#deps.newProducerId() : ok(undefined)
    if (!nextId.ok) return nextId
    const next = prepareEndTxn(id, transaction.state, end, this.#context.clock.wallMs(), nextId.value)
    if (!next.ok) return next
    return this.#producerAfter(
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
        checkNotCompleting(state) ??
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
function isExpectedProducer(
  { previousEpoch: formerEpoch, state }: TransactionEntry,
  expected: ProducerIdAndEpoch | undefined
): boolean {
  if (expected === undefined) return true
  const { producerEpoch, producerId } = expected
  if (producerId !== state.producerId) return producerId === state.previousProducerId
  return producerEpoch === state.producerEpoch || producerEpoch === formerEpoch
}
