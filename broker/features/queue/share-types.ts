// The interface through which the listeners consume from the share partitions that this broker leads. A share partition
// is the delivery state of one share group in one partition.

import type { Fault, Result } from '../../../src/lib/base/error-code.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import type { RedriveStepId } from '../../../src/lib/rpc/messages.ts'
import type { ChangedJob, ExpectedJob } from './job-types.ts'

export interface PartitionId {
  readonly topicId: string
  readonly partition: number
}

/** A range of offsets, including both ends. */
export interface OffsetRange {
  readonly first: number
  readonly last: number
}

export interface AcquiredRange extends OffsetRange {
  /** The number of this delivery, starting at 1. */
  readonly deliveryCount: number
}

/**
 * - accept: the records are finished.
 * - gap: there are no records at these offsets.
 * - release: the attempt failed. The records are delivered again after a backoff, until the delivery limit is reached.
 * - reject: the records go to the dead-letter topic.
 * - renew: the lock's timeout starts again.
 * - return: the consumer has not started on the records. They are available at once, and the attempt does not count.
 */
export type AcknowledgeType = 'accept' | 'gap' | 'release' | 'reject' | 'renew' | 'return'

export interface Acknowledgement extends OffsetRange {
  readonly type: AcknowledgeType
  /** For `release`: a delay that replaces the group's backoff. For `return`: a delay before the next delivery. */
  readonly delayMs?: number | undefined
  /** For `release` and `reject`: the message of the dead letter. */
  readonly reason?: string | undefined
}

export interface AcquireLimits {
  readonly maxRecords: number
  /** If false, `maxRecords` is rounded up to the end of a batch. */
  readonly isStrict: boolean
  readonly maxBytes: number
  /** If true, the first batch is returned even if it is larger than `maxBytes`. */
  readonly atLeastOneBatch: boolean
  /** Splits new records into ranges of about this many offsets, at batch boundaries. */
  readonly batchSize?: number | undefined
}

export interface Acquisition {
  /**
   * Batches in offset order, which the caller owns. They may also contain records outside `ranges`. A Kafka consumer
   * gets the stored batches unchanged.
   */
  readonly parts: readonly Uint8Array[]
  readonly bytes: number
  /** In offset order. A range may include offsets without a record, such as transaction markers. */
  readonly ranges: readonly AcquiredRange[]
  /** The number of offsets in `ranges`. */
  readonly count: number
  /** True if a limit ended the acquisition. If false, `onReady` is called when more records may be available. */
  readonly hasMore: boolean
  /** True for a single record on its last attempt, which may be the one that has crashed earlier consumers. */
  readonly isIsolated?: boolean
  /** True if each record with a key blocks the later records of that key. */
  readonly isOrdered?: boolean
  /** Set if the lock can be reclaimed. It lasts at least `durationMs` from its confirmation and from each renewal. */
  readonly lock?: { readonly id: number; readonly durationMs: number } | undefined
  /**
   * The records must not be sent before this resolves with true. False means that the coordinator has not confirmed
   * this broker's state, and that the records are no longer acquired. It resolves within a few seconds.
   */
  readonly confirmed: Promise<boolean>
}

/** Orders the connections over which one member reaches a partition. */
export interface LockEpoch {
  /** The number of the worker's stream. It is random and negative if the worker does not number its streams. */
  readonly stream: number
  /** Increases whenever the stream's broker assigns the partition to a leader. */
  readonly assignment: number
}

export interface Claim {
  readonly offset: number
  readonly lockId: number
}

export interface ReclaimedLock {
  readonly durationMs: number
  readonly isCanceled: boolean
}

export interface Reclaimed {
  /** One entry for each claim, which is undefined if the lock has ended. */
  readonly locks: readonly (ReclaimedLock | undefined)[]
  /** Resolves with true when the result is durable. Otherwise, a lock that has ended may still exist at the next leader. */
  readonly confirmed: Promise<boolean>
}

export interface ConsumerEnd {
  /**
   * - left: the member has stopped working. Its locks end.
   * - dropped: the member has probably crashed. Its locks end, except in an ordered queue, where they must expire.
   * - detached: the member is probably still working. It also keeps the locks that it can reclaim.
   */
  readonly kind: 'left' | 'dropped' | 'detached'
  /** True if the attempts do not count. */
  readonly isBlameless?: boolean
}

export interface ShareConsumerOptions {
  readonly groupId: string
  readonly memberId: string
  /** A worker's label, and its principal as text. No other principal can reclaim its locks. */
  readonly clientId?: string
  readonly principal?: string
  /** Selects the defaults of `share.auto.offset.reset` and `share.retry.backoff.ms`. */
  readonly protocol: 'kafka' | 'grpc'
  /** Acquisitions fail until this broker's metadata has reached this offset, so that the consumer's settings apply. */
  readonly settingsOffset?: number | undefined
  /** Called once, in a later tick, after an acquisition without `hasMore`: the next one may have a different result. */
  onReady(id: PartitionId): void
  /** Called when locks expire. Without `ranges`, the partition has closed, and only `reclaim` recovers locks. */
  onLocksLost?(id: PartitionId, ranges?: readonly OffsetRange[]): void
  /** Called when an operator cancels a record that this consumer holds. It keeps the lock. */
  onCanceled?(id: PartitionId, offset: number): void
}

/**
 * One group member's access to this broker's share partitions. It owns the locks on the records that it acquires. Both
 * requests check the permission to read the topic and that this broker is the leader. The caller checks the group.
 */
export interface ShareConsumer {
  /**
   * Acquires available records without waiting for any. It returns nothing while the share partition is loading.
   * Acknowledgements and acquisitions in the same tick share one write to the coordinator.
   */
  acquire(principal: Principal, id: PartitionId, limits: AcquireLimits): Promise<Result<Acquisition>>
  /**
   * Applies all acknowledgements synchronously, or none. They must be in offset order and must not overlap. Resolves
   * when they are durable. After COORDINATOR_NOT_AVAILABLE or NOT_LEADER_OR_FOLLOWER, the outcome is unknown.
   * Deleted records that the consumer does not hold are skipped.
   */
  acknowledge(principal: Principal, id: PartitionId, acks: readonly Acknowledgement[]): Promise<Fault | undefined>
  /**
   * Takes over the member's stored locks in `claims`, without renewing them, and ends its others at no attempt. Later
   * acquisitions are stored with `epoch`. While the share partition is loading, it returns undefined, and `onReady` follows.
   */
  reclaim(
    principal: Principal,
    id: PartitionId,
    epoch: LockEpoch,
    claims: readonly Claim[]
  ): Result<Reclaimed | undefined>
  /** Stops notifications for the partition until the next acquisition. The consumer keeps its locks. */
  forget(id: PartitionId): void
  /** By default, all records that this consumer holds are available at once, and their attempts count. */
  close(end?: ConsumerEnd): void
}

/** The number of records in each state. Offsets without a record count until a consumer has passed them. */
export interface ShareCounts {
  readonly ready: number
  readonly inFlight: number
  /** Records that wait for a retry. */
  readonly waiting: number
  /** Records that are not due yet, or have been deferred. */
  readonly scheduled: number
  /** Records that wait for an earlier record of their key. */
  readonly blocked: number
  /** Dead records that have not been written to the dead-letter topic yet. */
  readonly deadPending: number
  readonly deadLetters: number
}

export interface SharePartitionStatus extends ShareCounts {
  /** The lowest offset that is not finished. */
  readonly startOffset: number
  /** Why the last write to the dead-letter topic failed. Undefined if it succeeded. */
  readonly deadLetterFault: Fault | undefined
  /** Set while new records are not delivered, because too many records are waiting. */
  readonly limitFault?: Fault | undefined
  /** Set while jobs wait because their records cannot be read. */
  readonly unreadable?: string | undefined
}

/** `QueuePartition` in queues.proto describes the fields. */
export interface DeliveryStatus {
  readonly sinceDeliveryMs: number
  readonly rateLimited: boolean
}

export interface LetterPosition extends PartitionId {
  readonly offset: number
}

/** A job, and where its dead letter is. */
export interface IndexEntry {
  readonly offset: number
  readonly letter: LetterPosition
  /** True if the letter has a copy of the record. */
  readonly hasCopy: boolean
}

export interface Redriven {
  readonly offsets: readonly number[]
  /** The jobs that were removed instead, because they have neither a record nor a copy. */
  readonly deleted: readonly IndexEntry[]
  /** Why further jobs have to wait. */
  readonly fault: Fault | undefined
}

export interface RedriveOutcome {
  /** The number of jobs that the step has sent back. */
  readonly redriven: number
  readonly deleted: readonly Omit<IndexEntry, 'hasCopy'>[]
  /** The number of jobs that were removed first, because their letters have been deleted. */
  readonly expired: number
  /** The jobs that this attempt has sent back or deleted. A repeated step has none. */
  readonly offsets: readonly number[]
  readonly fault: Fault | undefined
}

export interface Shares {
  open(options: ShareConsumerOptions): ShareConsumer
  /** Returns the group's `share.record.lock.duration.ms`. */
  lockDurationMs(groupId: string): number
  /** Returns undefined if the share partition is not loaded. Its stored state is then complete. */
  statusOf(groupId: string, id: PartitionId): (SharePartitionStatus & DeliveryStatus) | undefined
  /** Returns the approximate number of records that the partition can deliver now. */
  availableIn(groupId: string, id: PartitionId): number
  /** Loads a share partition that has no consumer, so that its pending dead letters are written. */
  resume(groupId: string, id: PartitionId): void
  /**
   * Resolves once the change is durable, or with undefined if there is no such job.
   * Rejects with a WeirError, after which the outcome is unknown unless it is INVALID_RECORD_STATE.
   */
  changeJob(
    groupId: string,
    id: PartitionId,
    offset: number,
    change: 'retry' | 'cancel',
    options?: ExpectedJob & { readonly isForWorkers?: boolean | undefined }
  ): Promise<ChangedJob | undefined>
  /**
   * Makes finished records available again with a delivery count of 0, and resolves when that is durable. `ranges` are
   * single offsets in ascending order, each in the log or in `copies`. Unfinished ones are skipped. Resolves with the number of
   * leading ranges that were handled, which is lower than their count if the partition has no room for more, or if a
   * record's dead letter is still pending. The count of dead letters is reduced by the records and by `forgotten`.
   */
  requeue(
    principal: Principal,
    groupId: string,
    id: PartitionId,
    ranges: readonly OffsetRange[],
    forgotten?: number,
    copies?: readonly IndexEntry[]
  ): Promise<Result<number>>
  /**
   * Sends back up to `limit` of the oldest indexed dead jobs, unless `step` has already done so. The change is durable
   * once `stored` resolves without an error.
   */
  redriveOldest(
    groupId: string,
    id: PartitionId,
    limit: number,
    step?: RedriveStepId
  ): Promise<Result<RedriveOutcome & { readonly stored: Promise<Fault | undefined> }>>
}
