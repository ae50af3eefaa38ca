// The public types of the SDK for transactions.

import type { GroupConsumer } from '../consumer/consumer-types.ts'
import type { Delivery, OutgoingRecord, ProducerOptions } from '../producer/producer-types.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

/** Options for a transactional producer, which is always idempotent and uses `acks: 'all'`. */
export interface TransactionalProducerOptions extends Omit<ProducerOptions, 'acks' | 'idempotent'> {
  /**
   * An id that identifies this producer across restarts. A new producer with the same id aborts the open transaction of
   * the previous producer and fences it, so that its further writes are rejected.
   */
  readonly transactionalId: string
  /** The time after which the cluster aborts an open transaction, in milliseconds. Default: 60000. */
  readonly transactionTimeoutMs?: number
}

/** An open transaction, as passed to the callback of `TransactionalProducer.transaction`. */
export interface Transaction {
  /**
   * Sends a record as part of the transaction. `read_committed` consumers see the record once the transaction commits.
   * A failed `send` fails the whole transaction, so the promise does not need to be awaited.
   */
  send(record: OutgoingRecord): Promise<Delivery>
  /**
   * Adds the consumer's offsets to the transaction. The offsets cover all records that `consumer` has delivered so far.
   * If the transaction fails, those records are redelivered. The consumer must have `autoCommit: false`.
   *
   * Call this method after each poll. From the first call until the transaction completes, no partition is revoked. If
   * a partition with uncommitted records was revoked before the first call, the transaction fails with
   * STALE_MEMBER_EPOCH.
   */
  // Programs written for release 0.2 may pass a value whose type has no `batches`.
  commitOffsets(consumer: Omit<GroupConsumer, 'batches'>): void
}

/** A producer that writes records and consumer offsets atomically. */
export interface TransactionalProducer extends AsyncDisposable {
  /**
   * Runs `run` in a transaction, which is committed if `run` returns and aborted if it throws. Resolves with the result
   * of `run` after the commit. Rejects with the error that `run` threw or that made the transaction fail. A producer
   * can run only one transaction at a time.
   *
   * After REQUEST_TIMED_OUT, the transaction may have been committed, as it may after any error if the cluster reports
   * a data loss in `__transaction_state`. After PRODUCER_FENCED, another producer has taken over the transactional id,
   * and this producer can no longer be used.
   */
  transaction<T>(run: (transaction: Transaction) => T | Promise<T>): Promise<T>
  /** Closes the producer and aborts its open transaction, if any. */
  close(): Promise<void>
}

export interface TransactionListing {
  readonly transactionalId: string
  /** The transaction state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort. */
  readonly state: string
  readonly producerId: number
  /** The start time of the open transaction, in milliseconds since the Unix epoch, or -1 if none is open. */
  readonly startTime: number
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number
  readonly timeoutMs: number
  /** The partitions in the open transaction. Consumer offsets appear as partitions of `__consumer_offsets`. */
  readonly partitions: readonly TopicPartition[]
}
