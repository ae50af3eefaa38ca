// What a coordinator is made of: a state machine for each partition of an internal topic, which keeps all that must
// survive as records of that partition. Consumer groups are one kind, transactions another.

import type { Result } from '../../src/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/base/producer-id-and-epoch.ts'
import type { MetadataDelta } from '../../src/metadata/delta.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import type { Clock, Logger, Metrics, Random, Timers } from '../../src/ports.ts'

/**
 * The state that one partition holds, on the broker that leads it. `replay` alone changes what must survive: a shard
 * that has replayed the same records is the same shard. Everything else, such as who waits for an answer, may be lost.
 */
export interface Shard<R> {
  /** Applies one record, in the order of the log. */
  replay(record: R, offset: number): void
  /** A record that counts once its transaction is committed. Only shards whose topic has transactions need it. */
  replayInTransaction?(producerId: number, record: R, offset: number): void
  endTransaction?(producerId: number, isCommitted: boolean): void
  /** All records are replayed. Requests come from now on. */
  start(): void
  /** This broker no longer leads the partition: whoever waits is told NOT_COORDINATOR. The last call. */
  stop(): void
  /** Topics, partitions or brokers changed. Only between `start` and `stop`. */
  metadataChanged(delta: MetadataDelta, previous: MetadataImage, next: MetadataImage): void
}

/** The outcome of `ShardContext.write`. */
export interface ShardWrite {
  /** True if the records are in the local log and the shard has replayed them. If false, nothing has changed. */
  readonly isAppended: boolean
  /**
   * Resolves when the records are replicated, or with the error that prevented the append. After a successful append,
   * an error means that the outcome is unknown: the records may still be committed.
   */
  readonly replication: Promise<Result<undefined>>
}

/** What a shard may use. */
export interface ShardContext<R> {
  readonly partition: number
  readonly leaderEpoch: number
  readonly clock: Clock
  /** None of these fires after `stop`. */
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  image(): MetadataImage
  /** Takes a promise that nobody awaits. If it rejects, or if a timer throws, the shard is loaded again. */
  spawn(task: Promise<unknown>): void
  /**
   * Synchronously appends `records` as one atomic batch and replays them. If `producer` is given, the records belong to
   * its open transaction. The append can fail with COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR or RECORD_LIST_TOO_LARGE.
   * An empty list appends nothing, and its `replication` is that of the earlier writes.
   */
  write(records: readonly R[], producer?: ProducerIdAndEpoch): ShardWrite
  /** Resolves when all records that this shard has replayed so far are replicated. */
  awaitReplication(): Promise<Result<undefined>>
  /**
   * Like `awaitReplication`, but also confirms that no other broker was the coordinator at the time of the call. A
   * response that reports state without writing a record waits for this barrier.
   */
  readBarrier(): Promise<Result<undefined>>
}

/** Bytes of the records of one internal topic. */
export interface RecordCodec<R> {
  encode(record: R): { readonly key: Uint8Array; readonly value: Uint8Array | null }
  /** Undefined for a kind of record that this release does not know. A fault when it is damaged. */
  decode(key: Uint8Array, value: Uint8Array | null): Result<R | undefined>
}

/** A partition of an internal topic, as long as this broker leads it. */
export interface CoordinatorLog {
  readonly index: number
  readonly leaderEpoch: number
  readonly logStartOffset: number
  readonly logEndOffset: number
  /** Size of the largest batch that `append` accepts. */
  readonly batchBytesMax: number
  /** Whole batches from `offset` on, at least one; empty when the log cannot be read. */
  read(offset: number): Promise<{ readonly bytes: Uint8Array; readonly nextOffset: number }>
  /** Appends a batch; the value is the new log end offset. */
  append(batch: Uint8Array): Result<number>
  /**
   * Calls `wake` when everything before `endOffset` is replicated, with 0, or with why it will not be. Returns a
   * function that gives up waiting, or undefined when too many wait.
   */
  awaitReplicas(endOffset: number, wake: (code: number) => void): (() => void) | undefined
  /** Resolves with false when another broker led the partition at the time of the call. */
  confirmLeadership(): Promise<boolean>
  /** Calls `lost` once, when this broker no longer leads the partition in this epoch. */
  onLost(listener: () => void): void
}
