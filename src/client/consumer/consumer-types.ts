// The public types of the SDK for standalone consumers and group consumers.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

/**
 * A position in a partition:
 * - `'start'`: the earliest available offset.
 * - `'end'`: the end of the currently readable records.
 * - A number: that offset.
 * - `{ timestamp }`: the first record with this timestamp or a later one, or the end if there is none.
 * - `{ fromEnd }`: that number of records before the end.
 */
export type Position = 'start' | 'end' | number | { readonly timestamp: number } | { readonly fromEnd: number }

/** The transaction isolation level of a consumer. */
export type Isolation = 'read_committed' | 'read_uncommitted'

/** Options for a standalone consumer, which reads the given partitions and does not commit offsets. */
export interface ConsumerOptions {
  /** The topics to consume. The consumer reads all of their partitions. */
  readonly topics?: readonly string[]
  /**
   * Individual partitions to consume. If an entry has an `offset` property, the consumer starts at that offset, unless
   * `from` is set on the entry or on the consumer.
   */
  readonly partitions?: readonly { readonly topic: string; readonly partition: number; readonly from?: Position }[]
  /** The start position for partitions that do not specify their own `from`. Default: `'end'`. */
  readonly from?: Position
  /**
   * The exclusive end position, resolved once at startup. Iteration finishes when every partition has reached it. By
   * default, the consumer reads indefinitely.
   */
  readonly until?: Position
  /**
   * The maximum number of bytes to prefetch. A `poll` or a batch also stops collecting records once their
   * decompressed size reaches this limit. Range: 64 KiB to 1 GiB. Default: 16 MiB.
   */
  readonly maxBufferedBytes?: number
  /** If true, records have the methods `text`, `json` and `header`, instead of being plain objects. Default: false. */
  readonly accessors?: boolean
  /** If true, transaction control records are delivered as well. Default: false. */
  readonly raw?: boolean
  /**
   * With `'read_committed'`, the consumer skips records of aborted transactions and does not read past the start of an
   * open transaction. Default: `'read_uncommitted'`, or `'read_committed'` if `group` is set.
   */
  readonly isolation?: Isolation
  /** Aborting this signal closes the consumer and makes pending and future reads reject. */
  readonly signal?: AbortSignal
  /** The id of a consumer group to join. See `GroupConsumerOptions`. */
  readonly group?: string
}

/**
 * Options for a member of a consumer group. Each partition is assigned to one member, which resumes from the group's
 * committed offset.
 *
 * A record is considered processed when the application requests the next one, and only processed records are
 * committed. Unprocessed records are redelivered after a crash, a `throw` or a `break`. Delivery is therefore at least
 * once by default, and duplicates are rare.
 */
export interface GroupConsumerOptions {
  /** The id of the consumer group. */
  readonly group: string
  /** The topics to subscribe to. */
  readonly topics: readonly string[]
  /** The start position for partitions that have no committed offset. Default: `'start'`. */
  readonly from?: Position
  /** The exclusive end position. Iteration finishes when every partition assigned to this member has reached it. */
  readonly until?: Position
  /**
   * The delivery guarantee. With `'at-most-once'`, the consumer commits the offsets of up to 500 records before
   * delivering them. No record is delivered twice, but a crash loses any of those records that were not yet processed.
   * No records are lost on `close` or during a rebalance. Default: `'at-least-once'`.
   */
  readonly delivery?: 'at-least-once' | 'at-most-once'
  /**
   * If false, offsets are committed only when the application calls `commit`. Manual commits are useful for processing
   * records in batches. Default: true.
   */
  readonly autoCommit?: boolean
  /** The interval between automatic commits, in milliseconds. Range: 10 to 3600000. Default: 1000. */
  readonly commitIntervalMs?: number
  /**
   * Called when partitions are assigned, never while a record is being processed. Records of these partitions are
   * delivered only after the callback has completed.
   */
  readonly onAssigned?: (partitions: readonly TopicPartition[]) => void | Promise<void>
  /**
   * Called before partitions are reassigned to other members, never while a record is being processed. This is the last
   * opportunity to `commit` their offsets.
   */
  readonly onRevoked?: (partitions: readonly TopicPartition[]) => void | Promise<void>
  /**
   * Called when an automatic commit fails. The next automatic commit tries to commit the offsets again. If the callback
   * throws, the consumer fails and does not retry. By default, a process warning with the code WEIR_COMMIT_FAILED is
   * emitted once per series of failures.
   */
  readonly onCommitError?: (error: WeirError) => void | Promise<void>
  /**
   * Called once per outage when the group coordinator has been unavailable for the connection's `timeoutMs`.
   * `hasJoined` is true if this member has joined the group before. The consumer keeps retrying unless the callback
   * throws, in which case the consumer fails. By default, a process warning with the code WEIR_COORDINATOR_TIMEOUT is
   * emitted.
   */
  readonly onCoordinatorTimeout?: (error: WeirError, member: { readonly hasJoined: boolean }) => void | Promise<void>
  /**
   * The maximum time that a rebalance waits for this member to finish processing a record, in milliseconds. After that,
   * the member's partitions are reassigned. Default: 60000.
   */
  readonly rebalanceTimeoutMs?: number
  /**
   * The time without heartbeats after which this member loses its partitions, in milliseconds. Heartbeats stop when the
   * event loop is blocked or the network is down. If a process exits after sending heartbeats normally, this timeout
   * does not apply and its partitions are reassigned immediately. Range: 6000 to 1800000. Default: 60000.
   */
  readonly sessionTimeoutMs?: number
  /** Enables static membership. A member that restarts with the same instance id keeps its partitions. */
  readonly instanceId?: string
  /** A label that identifies this client in group descriptions. Default: `'weir'`. */
  readonly clientId?: string
  /** The maximum number of bytes to prefetch. Range: 64 KiB to 1 GiB. Default: 16 MiB. */
  readonly maxBufferedBytes?: number
  /** If true, records have the methods `text`, `json` and `header`, instead of being plain objects. Default: false. */
  readonly accessors?: boolean
  /** The transaction isolation level. See `ConsumerOptions.isolation`. Default: `'read_committed'`. */
  readonly isolation?: Isolation
  /** Aborting this signal closes the consumer and makes pending and future reads reject. */
  readonly signal?: AbortSignal
}

export interface ConsumedHeader {
  readonly key: string
  readonly value: Uint8Array | null
}

/**
 * A record read from a partition. The key, value and headers are never overwritten, so the application may keep them.
 * They may share an underlying buffer with other records.
 */
export interface ConsumedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The record's timestamp, in milliseconds since the Unix epoch. */
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly ConsumedHeader[]
}

/** A job, or a record from a consumer with `accessors: true`. Spreading or cloning it copies only its fields. */
export interface ReadableRecord extends ConsumedRecord {
  /** Returns the value as UTF-8 text, which is empty if the value is null. */
  text(): string
  /** Parses the value, without checking it against `T`. Throws a SyntaxError if the value is null or not JSON. */
  json<T = unknown>(): T
  /** Returns the last header with this name as UTF-8 text, or undefined if there is none. */
  header(name: string): string | undefined
}

/**
 * One or more consecutive records of one partition. A key, value or header is decoded only when it is requested.
 * Iterating over the batch yields the same objects as `poll`. The application may keep the batch.
 *
 * An `index` ranges from 0 to `length - 1`. The methods throw INVALID_REQUEST for any other index.
 */
export interface ConsumedBatch<Item = ConsumedRecord> extends Iterable<Item> {
  readonly topic: string
  readonly partition: number
  /** The offset of the first record. */
  readonly firstOffset: number
  /** The offset of the last record. Compaction and transactions leave gaps between offsets. */
  readonly lastOffset: number
  /** The number of records, which is at least 1. */
  readonly length: number
  offset(index: number): number
  /** Returns a record's timestamp, in milliseconds since the Unix epoch. */
  timestamp(index: number): number
  key(index: number): Uint8Array | null
  value(index: number): Uint8Array | null
  headers(index: number): readonly ConsumedHeader[]
  /** Returns a whole record as a new object. */
  record(index: number): Item
}

/** Options for `Consumer.batches`. */
export interface BatchOptions {
  /** The maximum number of records in a batch. Range: 1 to 10000. Default: 10000. */
  readonly maxRecords?: number
}

/** Reads records from partitions, with `for await`, `batches` or `poll`. */
export interface Consumer<Item = ConsumedRecord> extends AsyncIterable<Item>, AsyncDisposable {
  /**
   * Returns the buffered records immediately if there are any. Otherwise waits up to `maxWaitMs` (0 or more) for
   * records to arrive. Resolves with an empty array if the wait times out, if the consumer has reached its `until`
   * position, or if the consumer is closed.
   */
  poll(maxWaitMs: number): Promise<readonly Item[]>
  /**
   * Iterates over batches of the records that have already arrived, without waiting for a batch to fill. A batch is
   * delivered as a whole: `position` moves past it, and `seek` and `pause` affect only later batches. In a group, a
   * batch is considered processed when the next one is requested, and is redelivered after a `break` or a `throw`.
   */
  batches(options?: BatchOptions): AsyncIterableIterator<ConsumedBatch<Item>>
  /** Moves to `position` in a partition and discards the partition's prefetched records. */
  seek(topic: string, partition: number, position: Position): Promise<void>
  /** Stops fetching and delivering the records of a partition until `resume` is called. */
  pause(topic: string, partition: number): void
  /** Resumes a paused partition from its current position. */
  resume(topic: string, partition: number): void
  /** Returns the offset of the next record to be delivered, or undefined if the partition is not assigned. */
  position(topic: string, partition: number): number | undefined
  /** Returns the high watermark from the latest fetch response, or undefined if there has been none. */
  highWatermark(topic: string, partition: number): number | undefined
  /** True if `until` is set and every partition has reached it. */
  readonly finished: boolean
  /** Closes the consumer. A group consumer also leaves its group. */
  close(): Promise<void>
}

/** A consumer that is a member of a consumer group. */
export interface GroupConsumer<Item = ConsumedRecord> extends Consumer<Item> {
  /**
   * Commits the offsets of all records delivered so far, and resolves once the commit is replicated and will survive a
   * broker failover. Rejects with STALE_MEMBER_EPOCH if a partition has been reassigned in the meantime. The new owner
   * of that partition then resumes from the last committed offset.
   */
  commit(): Promise<void>
  /** The partitions currently assigned to this member. */
  readonly assignment: readonly TopicPartition[]
}
