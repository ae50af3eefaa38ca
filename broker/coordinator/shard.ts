// The interfaces of a coordinator. A coordinator runs one state machine (shard) for each partition of an internal topic
// and stores its durable state as records in that partition. Groups, transactions and schemas each have one.

import type { Result } from '../../src/lib/base/error-code.ts'
import type { ProducerIdAndEpoch } from '../../src/lib/base/producer-id-and-epoch.ts'
import type { MetadataChanges } from '../../src/lib/metadata/changes.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import type { NodeClock, Logger, Metrics, Random, Timers } from '../../src/lib/ports.ts'

/**
 * The in-memory state of one partition, held by the partition's leader. Only `replay` may change durable state, so two
 * shards that have replayed the same records are equivalent. All other state, such as pending requests, may be lost.
 */
export interface Shard<R> {
  /** Adopts a state that was replayed earlier, if there is one, and resolves with the offset at which loading resumes. */
  resume?(): Promise<number | undefined>
  /** Applies one record. Records are replayed in log order. */
  replay(record: R, offset: number): void
  /** Applies a record that takes effect when its transaction commits. Needed only if the topic has transactions. */
  replayInTransaction?(producer: ProducerIdAndEpoch, record: R, offset: number): void
  endTransaction?(producerId: number, isCommitted: boolean): void
  /** Called during loading in place of `count` offsets whose loss an operator has accepted. */
  replayLoss?(count: number): void
  /** Called when the whole log has been replayed, before the first request. */
  start(): void
  /**
   * Called when this broker stops leading the partition. No other method is called afterward. Pending requests must
   * fail with NOT_COORDINATOR.
   */
  stop(): void
  /** Called when the cluster metadata changes, and only between `start` and `stop`. */
  metadataChanged(delta: MetadataChanges, previous: MetadataImage, next: MetadataImage): void
}

/** The outcome of `ShardContext.write`. */
export interface ShardWrite {
  /** True if the records are in the local log and the shard has replayed them. If false, nothing has changed. */
  readonly isAppended: boolean
  /**
   * Resolves when the records are replicated. If the append failed, the promise resolves with that error. An error
   * after a successful append means that the outcome is unknown: the records may still be committed.
   */
  readonly replication: Promise<Result<undefined>>
}

/** The services that the coordinator runtime provides to a shard. */
export interface ShardContext<R> {
  readonly partition: number
  readonly leaderEpoch: number
  readonly clock: NodeClock
  /** Timers that never fire after the shard has stopped. */
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  image(): MetadataImage
  /** The size of the largest batch that `write` accepts, in bytes. */
  batchBytesMax(): number
  /** Runs a background task. If the task rejects, or if a timer callback throws, the shard is reloaded. */
  spawn(task: Promise<unknown>): void
  /**
   * Synchronously appends `records` as one atomic batch and replays them. If `producer` is given, the records belong to
   * its open transaction. The append can fail with COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR or RECORD_LIST_TOO_LARGE.
   * If `records` is empty, nothing is appended and `replication` waits for the earlier writes.
   */
  write(records: readonly R[], producer?: ProducerIdAndEpoch): ShardWrite
  /** Resolves when all records that this shard has replayed so far are replicated. */
  awaitReplication(): Promise<Result<undefined>>
  /**
   * Like `awaitReplication`, but also confirms that no other broker was the coordinator at the time of the call.
   * Handlers of read-only requests wait for this barrier before they respond.
   */
  readBarrier(): Promise<Result<undefined>>
}

/** Encodes and decodes the records of one internal topic. */
export interface RecordCodec<R> {
  encode(record: R): { readonly key: Uint8Array; readonly value: Uint8Array | null }
  /** Returns undefined for a record type that this release does not know, and an error for a corrupt record. */
  decode(key: Uint8Array, value: Uint8Array | null): Result<R | undefined>
}

/** The log of a partition of an internal topic. It is valid while this broker is the partition's leader. */
export interface CoordinatorLog {
  readonly index: number
  readonly leaderEpoch: number
  readonly logStartOffset: number
  readonly logEndOffset: number
  /** The size of the largest batch that `append` accepts, in bytes. */
  readonly batchBytesMax: number
  /** Reads one or more whole batches starting at `offset`. `bytes` is empty if the log cannot be read. */
  read(offset: number, maxBytes: number): Promise<{ readonly bytes: Uint8Array; readonly nextOffset: number }>
  /** Appends a batch and returns the new log end offset. */
  append(batch: Uint8Array): Result<number>
  /**
   * Calls `wake` with 0 when all records before `endOffset` are replicated, or with an error code if the wait fails.
   * Returns a function that cancels the wait, or undefined if too many requests are already waiting.
   */
  awaitReplicas(endOffset: number, wake: (code: number) => void): (() => void) | undefined
  /**
   * Resolves with true if no other broker was the partition's leader at the time of the call. Resolves with false if
   * this broker has lost leadership.
   */
  confirmLeadership(): Promise<boolean>
  /** Calls `listener` once, when this broker stops being the partition's leader for this leader epoch. */
  onLost(listener: () => void): void
}
