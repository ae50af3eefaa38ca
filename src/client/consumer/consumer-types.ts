// The public types of the SDK for consumers, on their own and in groups.

import type { WeirError } from '../../base/error-code.ts'
import type { TopicPartition } from '../../base/topic-partition.ts'

/**
 * A place in a partition: 'start' and 'end' of what is readable now, an offset, the first record with this or a
 * later timestamp (the end when there is none), or so many records before the end.
 */
export type Position = 'start' | 'end' | number | { readonly timestamp: number } | { readonly fromEnd: number }

export type Isolation = 'read_committed' | 'read_uncommitted'

export interface ConsumerOptions {
  /** Every partition of these topics. */
  readonly topics?: readonly string[]
  /** An entry with an `offset` starts there, unless it or the consumer has a `from`. */
  readonly partitions?: readonly { readonly topic: string; readonly partition: number; readonly from?: Position }[]
  /** Where to begin, for partitions without a `from` of their own. Default 'end'. */
  readonly from?: Position
  /** Iteration ends when every partition has been read up to here (exclusive; resolved once at the start). */
  readonly until?: Position
  /** Bytes fetched ahead, and decompressed bytes at which a poll ends; 64 KiB to 1 GiB. Default 16 MiB. */
  readonly maxBufferedBytes?: number
  /** Control records of transactions, too. */
  readonly raw?: boolean
  /**
   * 'read_committed' leaves out transactions that were aborted, and waits at those that are open. Default
   * 'read_uncommitted', for members of a group 'read_committed'.
   */
  readonly isolation?: Isolation
  readonly signal?: AbortSignal
  /** Shares `topics` with the other members of this group: see `GroupConsumerOptions`. */
  readonly group?: string
}

/**
 * A member of a consumer group. Each partition is read by one member, which goes on where the group has committed.
 *
 * A record is done when the next one is asked for, and only then committed: what was not done comes again after a
 * crash, a `throw` or a `break`. So each record is processed at least once, and seldom twice.
 */
export interface GroupConsumerOptions {
  readonly group: string
  readonly topics: readonly string[]
  /** Where to begin in a partition of which the group has committed nothing. Default 'start'. */
  readonly from?: Position
  /** As in `ConsumerOptions`, for the partitions of this member. */
  readonly until?: Position
  /**
   * 'at-most-once' commits up to 500 records before it delivers them: none is delivered twice, and a crash loses those
   * that were not processed yet. `close` and rebalances lose none. Default 'at-least-once'.
   */
  readonly delivery?: 'at-least-once' | 'at-most-once'
  /** Default true. With false only `commit` commits: for records that are processed many at a time. */
  readonly autoCommit?: boolean
  /** Time between two automatic commits, ms, 10 to 3600000. Default 1000. */
  readonly commitIntervalMs?: number
  /** Called between two records; the records of these partitions follow when it is done. */
  readonly onAssigned?: (partitions: readonly TopicPartition[]) => void | Promise<void>
  /** Called between two records, before others get these partitions: the last moment to `commit`. */
  readonly onRevoked?: (partitions: readonly TopicPartition[]) => void | Promise<void>
  /**
   * Called when an automatic commit fails. The next one tries again; if this throws, the consumer fails instead.
   * Default: a process warning with code WEIR_COMMIT_FAILED, once until a commit succeeds.
   */
  readonly onCommitError?: (error: WeirError) => void | Promise<void>
  /**
   * Called once for each outage in which the group has no coordinator for the connection's `timeoutMs`. `hasJoined`
   * tells whether this member ever had one. It keeps trying; if this throws, the consumer fails instead. Default: a
   * process warning with code WEIR_COORDINATOR_TIMEOUT.
   */
  readonly onCoordinatorTimeout?: (error: WeirError, member: { readonly hasJoined: boolean }) => void | Promise<void>
  /** How long one record may take while others wait for partitions, ms; then they get them. Default 60000. */
  readonly rebalanceTimeoutMs?: number
  /**
   * How long this member may be silent, because its event loop is blocked or the network is down, before it loses its
   * partitions, ms, 6000 to 1800000. A process that exits while responsive loses them at once. Default 60000.
   */
  readonly sessionTimeoutMs?: number
  /** A name that this member keeps when it restarts: it then finds its partitions as it left them. */
  readonly instanceId?: string
  /** Shown to people who look at the group. Default 'weir'. */
  readonly clientId?: string
  readonly maxBufferedBytes?: number
  /** As in `ConsumerOptions`. Default 'read_committed'. */
  readonly isolation?: Isolation
  readonly signal?: AbortSignal
}

export interface ConsumedHeader {
  readonly key: string
  readonly value: Uint8Array | null
}

/** Key, value and headers are the reader's: nothing overwrites them. They may share memory with their neighbours. */
export interface ConsumedRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly ConsumedHeader[]
}

export interface Consumer extends AsyncIterable<ConsumedRecord>, AsyncDisposable {
  /**
   * The records at hand, at once when there are some, else what comes first within `maxWaitMs` (>= 0). Empty: nothing
   * came, or `until` is reached, or the consumer is closed.
   */
  poll(maxWaitMs: number): Promise<readonly ConsumedRecord[]>
  /** What was fetched ahead of this partition is dropped; the next record is the one at `position`. */
  seek(topic: string, partition: number, position: Position): Promise<void>
  pause(topic: string, partition: number): void
  resume(topic: string, partition: number): void
  /** Offset of the next record to hand out; undefined for a partition not (yet) assigned. */
  position(topic: string, partition: number): number | undefined
  /** As of the latest answer of the leader. */
  highWatermark(topic: string, partition: number): number | undefined
  /** True when `until` was given and every partition has reached it. */
  readonly finished: boolean
  close(): Promise<void>
}

export interface GroupConsumer extends Consumer {
  /**
   * Says that all records handed out so far are done, and resolves when no change of brokers can take that back.
   * Rejects with STALE_MEMBER_EPOCH when another member has got a partition meanwhile: its records come again there.
   */
  commit(): Promise<void>
  /** The partitions that this member reads now. */
  readonly assignment: readonly TopicPartition[]
}
