// The transactional producer. Each transaction uses a new producer epoch, so that a delayed request cannot become part
// of the next transaction. The records are sent through a `WeirProducer`.
//
// The coordinator determines the outcome. After any failure, the producer requests a new epoch. That request aborts the
// transaction if it is still open, or waits for its commit or abort to complete. The response also shows whether the
// producer has been fenced.

import { deferred } from '../../lib/base/async.ts'
import { ErrorCode, weirError, WeirError } from '../../lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../lib/base/producer-id-and-epoch.ts'
import type { Transaction as WireTransaction } from '../../lib/rpc/messages.ts'
import { methods } from '../../lib/rpc/protos.ts'
import { checkTransactionFunction } from '../arguments/arguments.ts'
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

/**
 * Supplies the producer id for one transaction. Each partition gets the id only once, because sequence numbers cannot
 * be reset within a transaction.
 */
class TransactionIds implements ProducerIdSource {
  readonly failure = undefined
  readonly transaction: WireTransaction
  readonly #fail: (error: WeirError) => void
  readonly #queues = new WeakSet<PartitionQueue>()

  /**
   * `fail` is called if a partition leader rejects records and the producer cannot continue without resetting its
   * sequence numbers.
   */
  constructor(transactionalId: string, producer: ProducerIdAndEpoch, fail: (error: WeirError) => void) {
    this.transaction = { transactionalId, ...producer }
    this.#fail = fail
  }

  take(queue: PartitionQueue): ProducerIdAndEpoch | undefined {
    if (this.#queues.has(queue)) {
      queueMicrotask(() => {
        this.#fail(partitionRejectedError(queue))
      })
      return undefined
    }
    this.#queues.add(queue)
    const { producerEpoch, producerId } = this.transaction
    return { producerEpoch, producerId }
  }
}

function partitionRejectedError({ partition, topic }: PartitionQueue): WeirError {
  return weirError(
    'INVALID_TXN_STATE',
    `${topic}-${partition} no longer accepts records for this transaction`,
    'the transaction timed out or the producer was fenced; call `transaction` again'
  )
}

class OpenTransaction implements Transaction {
  readonly #producer: WeirProducer
  readonly #isInDoubt: (consumer: WeirGroupConsumer) => boolean
  readonly offsets = new Map<WeirGroupConsumer, TransactionOffsets>()
  failure: WeirError | undefined
  hasSent = false
  #hasEnded = false

  /**
   * `isInDoubt` returns true if an earlier transaction failed without adding the consumer's offsets through
   * `commitOffsets`. That transaction may have processed some of the consumer's records.
   */
  constructor(producer: WeirProducer, isInDoubt: (consumer: WeirGroupConsumer) => boolean) {
    this.#isInDoubt = isInDoubt
    this.#producer = producer
  }

  send(record: OutgoingRecord, extra?: unknown): Promise<Delivery> {
    if (this.#hasEnded) return Promise.reject(transactionEndedError())
    this.hasSent = true
    const delivery = this.#producer.send(record, extra)
    delivery.catch((error: unknown) => {
      this.fail(error)
    })
    return delivery
  }

  commitOffsets(consumer: Omit<GroupConsumer, 'batches'>): void {
    if (this.#hasEnded) throw transactionEndedError()
    if (!(consumer instanceof WeirGroupConsumer)) {
      throw weirError(
        'INVALID_REQUEST',
        'commitOffsets requires a group consumer',
        'create the consumer with the `group` option, and with the same package as the producer'
      )
    }
    const earlier = this.offsets.get(consumer)
    const offsets = consumer.offsetsForTransaction(earlier)
    this.offsets.set(consumer, offsets)
    if (earlier !== undefined || !offsets.includesEarlierPolls || !this.#isInDoubt(consumer)) return
    this.fail(
      weirError(
        'TRANSACTION_ABORTABLE',
        'an earlier transaction consumed records but failed before `commitOffsets` was called, ' +
          'so committing these offsets would skip those records',
        'poll again: all uncommitted records will be redelivered'
      )
    )
  }

  get isEmpty(): boolean {
    return !this.hasSent && this.offsets.size === 0
  }

  /** Fails the transaction and discards its unacknowledged records, which no longer need to be retried. */
  fail(error: unknown): void {
    if (this.failure !== undefined) return
    this.failure = error instanceof WeirError ? error : weirError('UNKNOWN_SERVER_ERROR', String(error))
    this.#producer.discard(this.failure)
  }

  end(): void {
    this.#hasEnded = true
  }
}

function transactionEndedError(): WeirError {
  return weirError(
    'INVALID_TXN_STATE',
    'the transaction has already ended',
    'await all operations inside the transaction callback'
  )
}

export class WeirTransactionalProducer implements TransactionalProducer {
  readonly #cluster: ClusterClient
  readonly #lifetime: Lifetime
  readonly #options: TransactionalProducerOptions
  readonly #timeoutMs: number
  /**
   * The producer id and epoch for the next transaction, or undefined if they must be requested from the coordinator.
   */
  #next: ProducerIdAndEpoch | undefined
  /** The most recent producer id and epoch that the coordinator assigned to this producer. */
  #latest: ProducerIdAndEpoch | undefined
  #fenced: WeirError | undefined
  #producer: WeirProducer | undefined
  /**
   * The consumers passed to `commitOffsets` since the last failed transaction. Undefined if no transaction has failed.
   */
  #consumersSinceFailure: WeakSet<WeirGroupConsumer> | undefined
  #open: OpenTransaction | undefined
  /** Resolved when no transaction is open. */
  #idle = deferred<void>()
  #closing: Promise<void> | undefined
  readonly #stopWatching: () => void

  constructor(cluster: ClusterClient, options: TransactionalProducerOptions) {
    const { transactionalId } = options
    if (typeof transactionalId !== 'string' || transactionalId === '' || transactionalId.length > ID_LENGTH_MAX) {
      throw weirError('INVALID_REQUEST', `transactionalId: expected a string of 1 to ${ID_LENGTH_MAX} characters`)
    }
    this.#cluster = cluster
    this.#lifetime = new Lifetime(cluster.ports.clock, cluster.ports.timers)
    this.#options = options
    this.#timeoutMs = integerOption(options.transactionTimeoutMs, {
      name: 'transactionTimeoutMs',
      min: 1,
      max: 2 ** 31 - 1,
      defaultValue: 60_000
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
    const rejection = this.#checkCanBegin()
    if (rejection !== undefined) throw rejection
    this.#producer ??= this.#newProducer()
    const transaction = new OpenTransaction(
      this.#producer,
      (consumer) => this.#consumersSinceFailure?.has(consumer) === false
    )
    this.#open = transaction
    return this.#run(transaction, run).finally(() => {
      this.#open = undefined
      this.#idle.resolve()
    })
  }

  #checkCanBegin(): WeirError | undefined {
    if (this.#closing !== undefined)
      return weirError('INVALID_REQUEST', 'the producer is closed', 'create a new producer')
    if (this.#open !== undefined) {
      return weirError(
        'INVALID_TXN_STATE',
        `producer ${this.#options.transactionalId} already has an open transaction`,
        'wait for the open transaction to finish, or use a separate producer for each concurrent transaction'
      )
    }
    return this.#lifetime.endError ?? this.#fenced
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
      this.#consumersSinceFailure = new WeakSet()
      if (!transaction.isEmpty) await this.#abort(transaction, error)
      throw this.#fenced ?? asWeirError(error)
    } finally {
      for (const [consumer, offsets] of transaction.offsets) {
        await offsets.settle(isCommitted)
        this.#consumersSinceFailure?.add(consumer)
      }
    }
  }

  /**
   * Tries to abort the transaction. If the attempt fails, the coordinator aborts the transaction later: either on its
   * timeout, or when the producer starts another transaction.
   */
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
    // The coordinator never saw this transaction, so the next transaction can reuse its epoch.
    if (!hasBegun) return
    this.#next = await this.#cluster.callBroker(
      methods.transactions.endTransaction,
      { transaction: wire, commit: true },
      deadlineMs
    )
    this.#latest = this.#next
  }

  /** Requests a new epoch, which completes any transaction left open by this producer or a predecessor. */
  async #initialize(timeoutMs: number): Promise<ProducerIdAndEpoch> {
    const { transactionalId } = this.#options
    try {
      this.#next = await this.#cluster.callBroker(
        methods.transactions.initProducerId,
        { transactionalId, timeoutMs: this.#timeoutMs, ...this.#latest },
        this.#cluster.nowMs + timeoutMs
      )
    } catch (error) {
      if (error instanceof WeirError && error.code === ErrorCode.PRODUCER_FENCED) this.#fenced = error
      throw error
    }
    this.#latest = this.#next
    return this.#next
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Calls `run` once when the producer is closed for any reason. */
  onEnd(run: () => void): void {
    this.#lifetime.onEnd(run)
  }

  async #close(): Promise<void> {
    if (this.#open !== undefined) {
      this.#idle = deferred<void>()
      this.#open.end()
      this.#open.fail(weirError('INVALID_REQUEST', 'the producer is closed', 'create a new producer'))
      const cancelTimeout = this.#lifetime.after(CLOSE_TIMEOUT_MS, () => {
        this.#idle.resolve()
      })
      await this.#idle.promise
      cancelTimeout()
    }
    await this.#producer?.close()
    this.#end()
  }

  #end(): void {
    if (this.#lifetime.endError !== undefined) return
    this.#stopWatching()
    this.#lifetime.end('producer')
    this.#idle.resolve()
  }
}
