// The public types of the SDK for transactions.

import type { GroupConsumer } from '../consumer/consumer-types.ts'
import type { Delivery, OutgoingRecord, ProducerOptions } from '../producer/producer-types.ts'
import type { TopicPartition } from '../../base/topic-partition.ts'

export interface TransactionalProducerOptions extends Omit<ProducerOptions, 'acks' | 'idempotent'> {
  /**
   * The name of this producer, which it keeps when it restarts. A new producer with the same name ends what the one
   * before has left open, and nothing that the old one still sends counts.
   */
  readonly transactionalId: string
  /** How long a transaction may take, ms; then the cluster aborts it. Default 60000. */
  readonly transactionTimeoutMs?: number
}

export interface Transaction {
  /**
   * As `send` of a producer; the record counts once the transaction is committed. A failed `send` makes the transaction
   * fail, so it need not be awaited.
   */
  send(record: OutgoingRecord): Promise<Delivery>
  /**
   * Commits what `consumer` has handed out until now, together with the records. After a failure it comes again. The
   * consumer needs `autoCommit: false`.
   *
   * Call it after each poll: from the first call until the transaction ends, no partition is revoked. If a partition
   * with uncommitted records was revoked earlier, the transaction fails with STALE_MEMBER_EPOCH.
   */
  commitOffsets(consumer: GroupConsumer): void
}

export interface TransactionalProducer extends AsyncDisposable {
  /**
   * Calls `run` and commits when it returns, aborts when it throws. Resolves with its result once the transaction is
   * committed; rejects with its error, or with what made the transaction fail. One at a time.
   *
   * After REQUEST_TIMED_OUT the transaction may have been committed. After PRODUCER_FENCED another producer has taken
   * over the transactional id, and this one is of no further use.
   */
  transaction<T>(run: (transaction: Transaction) => T | Promise<T>): Promise<T>
  /** Aborts an open transaction. */
  close(): Promise<void>
}

export interface TransactionListing {
  readonly transactionalId: string
  /** Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort. */
  readonly state: string
  readonly producerId: number
  /** Ms since the Unix epoch; -1 = none is open. */
  readonly startTime: number
}

export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number
  readonly timeoutMs: number
  /** Those in the open transaction. Offsets of groups count as records of `__consumer_offsets`. */
  readonly partitions: readonly TopicPartition[]
}
