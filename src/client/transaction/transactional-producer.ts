// Transactions: each sends its records through a `WeirProducer` under an epoch of its own, so that nothing sent late
// can get into the next one.
//
// The coordinator decides. Whatever goes wrong, this producer asks for its next epoch: that aborts what is open, waits
// for what was decided, and tells whether another producer has taken over.

import { deferred } from '../../base/async.ts'
import { ErrorCode, weirError, WeirError } from '../../base/error-code.ts'
import type { Transaction as WireTransaction } from '../../rpc/messages.ts'
import { methods } from '../../rpc/protos.ts'
import { checkTransactionFunction } from '../arguments/arguments.ts'
import type { ProducerIdAndEpoch } from '../producer/batches.ts'
import type { ClusterClient } from '../cluster/cluster-client.ts'
import { asWeirError } from '../errors.ts'
import { WeirGroupConsumer } from '../group/group-consumer.ts'
import { Lifetime } from '../lifetime.ts'
import { integerOption } from '../arguments/numeric-options.ts'
import type { PartitionQueue } from '../producer/partition-queue.ts'
import { WeirProducer } from '../producer/producer.ts'
import type { ProducerIdSource } from '../producer/producer-ids.ts'
import type { TransactionOffsets } from './transaction-offsets.ts'
import type {
  Delivery,
  GroupConsumer,
  OutgoingRecord,
  Transaction,
  TransactionalProducer,
  TransactionalProducerOptions
} from '../types.ts'

const ID_LENGTH_MAX = 32_767
const ABORT_TIMEOUT_MS = 10_000
const CLOSE_TIMEOUT_MS = 15_000

/** One transaction. Each partition begins with sequence 0, once. */
class TransactionIds implements ProducerIdSource {
  readonly failure = undefined
  readonly transaction: WireTransaction
  readonly #fail: (error: WeirError) => void
  readonly #queues = new WeakSet<PartitionQueue>()

  /** `fail` is called when a partition would have to begin again: then its leader has refused records. */
  constructor(transactionalId: string, producer: ProducerIdAndEpoch, fail: (error: WeirError) => void) {
    this.transaction = { transactionalId, ...producer }
    this.#fail = fail
  }

  take(queue: PartitionQueue): ProducerIdAndEpoch | undefined {
    if (this.#queues.has(queue)) {
      queueMicrotask(() => {
        this.#fail(refusedError(queue))
      })
      return undefined
    }
    this.#queues.add(queue)
    const { producerEpoch, producerId } = this.transaction
    return { producerEpoch, producerId }
  }
}

function refusedError({ partition, topic }: PartitionQueue): WeirError {
  return weirError(
    'INVALID_TXN_STATE',
    `${topic}-${partition} takes no records of this transaction any more`,
    'it took too long, or another producer has begun: call `transaction` again'
  )
}

class OpenTransaction implements Transaction {
  readonly #producer: WeirProducer
  readonly #isInDoubt: (consumer: WeirGroupConsumer) => boolean
  readonly offsets = new Map<WeirGroupConsumer, TransactionOffsets>()
  failure: WeirError | undefined
  hasSent = false
  #isOver = false

  /** `isInDoubt`: an earlier transaction may have failed with records of this consumer, before it named it. */
  constructor(producer: WeirProducer, isInDoubt: (consumer: WeirGroupConsumer) => boolean) {
    this.#isInDoubt = isInDoubt
    this.#producer = producer
  }

  send(record: OutgoingRecord): Promise<Delivery> {
    if (this.#isOver) return Promise.reject(overError())
    this.hasSent = true
    const delivery = this.#producer.send(record)
    delivery.catch((error: unknown) => {
      this.fail(error)
    })
    return delivery
  }

  commitOffsets(consumer: GroupConsumer): void {
    if (this.#isOver) throw overError()
    if (!(consumer instanceof WeirGroupConsumer)) {
      throw weirError('INVALID_REQUEST', 'offsets are committed for a group', 'give a consumer with `group`')
    }
    const earlier = this.offsets.get(consumer)
    const offsets = consumer.offsetsForTransaction(earlier)
    this.offsets.set(consumer, offsets)
    if (earlier !== undefined || !offsets.includesEarlierPolls || !this.#isInDoubt(consumer)) return
    this.fail(
      weirError(
        'TRANSACTION_ABORTABLE',
        'a transaction failed before its `commitOffsets`, and this one would commit its records as read',
        'poll again: all records that are not committed come again'
      )
    )
  }

  get isEmpty(): boolean {
    return !this.hasSent && this.offsets.size === 0
  }

  /** Records that were sent already need no more attempts. */
  fail(error: unknown): void {
    if (this.failure !== undefined) return
    this.failure = error instanceof WeirError ? error : weirError('UNKNOWN_SERVER_ERROR', String(error))
    this.#producer.discard(this.failure)
  }

  end(): void {
    this.#isOver = true
  }
}

function overError(): WeirError {
  return weirError('INVALID_TXN_STATE', 'the transaction is over', 'await everything in it')
}

export class WeirTransactionalProducer implements TransactionalProducer {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #options: TransactionalProducerOptions
  readonly #timeoutMs: number
  /** With the epoch of the next transaction. Undefined: the coordinator has to be asked. */
  #next: ProducerIdAndEpoch | undefined
  /** The latest that this producer had. */
  #former: ProducerIdAndEpoch | undefined
  #fenced: WeirError | undefined
  #producer: WeirProducer | undefined
  /** The consumers that a transaction has named since the last one failed; undefined while none has failed. */
  #namedSinceFailure: WeakSet<WeirGroupConsumer> | undefined
  #open: OpenTransaction | undefined
  /** Resolved when no transaction is open. */
  #idle = deferred<void>()
  #closing: Promise<void> | undefined
  readonly #stopWatching: () => void

  constructor(cluster: ClusterClient, options: TransactionalProducerOptions) {
    const { transactionalId } = options
    if (typeof transactionalId !== 'string' || transactionalId === '' || transactionalId.length > ID_LENGTH_MAX) {
      throw weirError('INVALID_REQUEST', `transactionalId: expected a text of 1 to ${ID_LENGTH_MAX} characters`)
    }
    this.#cluster = cluster
    this.#lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
    this.#options = options
    this.#timeoutMs = integerOption(options.transactionTimeoutMs, {
      name: 'transactionTimeoutMs',
      min: 1,
      max: 2 ** 31 - 1,
      byDefault: 60_000
    })
    this.#producer = this.#newProducer()
    this.#stopWatching = cluster.lifetime.onEnd(() => {
      this.#end()
    })
  }

  #newProducer(): WeirProducer {
    return new WeirProducer(this.#cluster, { ...this.#options, acks: 'all', idempotent: true })
  }

  async transaction<T>(run: (transaction: Transaction) => T | Promise<T>): Promise<T> {
    checkTransactionFunction(run)
    const refused = this.#refusal()
    if (refused !== undefined) throw refused
    this.#producer ??= this.#newProducer()
    const transaction = new OpenTransaction(this.#producer, (one) => this.#namedSinceFailure?.has(one) === false)
    this.#open = transaction
    return this.#run(transaction, run).finally(() => {
      this.#open = undefined
      this.#idle.resolve()
    })
  }

  #refusal(): WeirError | undefined {
    if (this.#closing !== undefined) return weirError('INVALID_REQUEST', 'the producer is closed', 'make a new one')
    if (this.#open !== undefined) {
      return weirError(
        'INVALID_TXN_STATE',
        `${this.#options.transactionalId} has a transaction open already`,
        'await it, or make another producer for others at the same time'
      )
    }
    return this.#lifetime.over ?? this.#fenced
  }

  async #run<T>(transaction: OpenTransaction, run: (transaction: Transaction) => T | Promise<T>): Promise<T> {
    let isCommitted = false
    try {
      const producer = this.#next ?? (await this.#initialize(this.#cluster.timeoutMs))
      const ids = new TransactionIds(this.#options.transactionalId, producer, (error) => {
        transaction.fail(error)
      })
      this.#producer!.beginTransaction(ids)
      const result = await run(transaction)
      transaction.end()
      if (!transaction.isEmpty) await this.#commit(transaction, ids.transaction)
      isCommitted = true
      return result
    } catch (error) {
      transaction.end()
      this.#namedSinceFailure = new WeakSet()
      if (!transaction.isEmpty) await this.#abort(transaction, error)
      throw this.#fenced ?? asWeirError(error)
    } finally {
      for (const [consumer, offsets] of transaction.offsets) {
        await offsets.settle(isCommitted)
        this.#namedSinceFailure?.add(consumer)
      }
    }
  }

  /** What cannot be aborted now is aborted by the next transaction, or when its time is up. */
  async #abort(transaction: OpenTransaction, error: unknown): Promise<void> {
    transaction.fail(error)
    this.#producer = undefined
    this.#next = undefined
    try {
      await this.#initialize(ABORT_TIMEOUT_MS)
    } catch (failure) {
      if (!(failure instanceof WeirError)) throw failure
    }
  }

  async #commit(transaction: OpenTransaction, wire: WireTransaction): Promise<void> {
    await this.#producer!.flush().catch((error: unknown) => {
      transaction.fail(error)
    })
    if (transaction.failure !== undefined) throw transaction.failure
    const deadlineMs = this.#cluster.nowMs + this.#cluster.timeoutMs
    let hasBegun = transaction.hasSent
    for (const offsets of transaction.offsets.values()) {
      const hasCommitted = await offsets.commit(wire, deadlineMs)
      hasBegun ||= hasCommitted
    }
    // The coordinator knows of no transaction, and the next one can have its epoch.
    if (!hasBegun) return
    this.#next = await this.#cluster.callBroker(
      methods.transactions.endTransaction,
      { transaction: wire, commit: true },
      deadlineMs
    )
    this.#former = this.#next
  }

  /** Ends what this producer, or one before it, has left open. */
  async #initialize(timeoutMs: number): Promise<ProducerIdAndEpoch> {
    const { transactionalId } = this.#options
    try {
      this.#next = await this.#cluster.callBroker(
        methods.transactions.initProducerId,
        { transactionalId, timeoutMs: this.#timeoutMs, ...this.#former },
        this.#cluster.nowMs + timeoutMs
      )
    } catch (error) {
      if (error instanceof WeirError && error.code === ErrorCode.PRODUCER_FENCED) this.#fenced = error
      throw error
    }
    this.#former = this.#next
    return this.#next
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Calls `run` once when it is closed, for whatever reason. */
  onEnd(run: () => void): void {
    this.#lifetime.onEnd(run)
  }

  async #close(): Promise<void> {
    if (this.#open !== undefined) {
      this.#idle = deferred<void>()
      this.#open.end()
      this.#open.fail(weirError('INVALID_REQUEST', 'the producer is closed', 'make a new one'))
      const late = this.#lifetime.after(CLOSE_TIMEOUT_MS, () => {
        this.#idle.resolve()
      })
      await this.#idle.promise
      late()
    }
    await this.#producer?.close()
    this.#end()
  }

  #end(): void {
    if (this.#lifetime.over !== undefined) return
    this.#stopWatching()
    this.#lifetime.end('producer')
    this.#idle.resolve()
  }
}
