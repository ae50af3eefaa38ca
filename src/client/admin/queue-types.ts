// The public types of the admin operations for queues.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'
import type { GroupMember, GroupReset, GroupResetOptions, ResetTarget } from '../group/group-types.ts'

/** All methods need feature level 2. */
export interface QueueAdmin {
  /** Lists the queues that the caller may describe, with their total counts, sorted by name. */
  listQueues(): Promise<readonly QueueSummary[]>
  /** Returns the workers and the counts of a queue. Rejects with GROUP_ID_NOT_FOUND if the queue does not exist. */
  describeQueue(group: string): Promise<QueueDescription>
  /**
   * Counts the unfinished jobs of every queue in a topic or, with `before`, only those before these offsets. If that
   * fails or takes more than 5 s, the result has `unknown`, so that a broken queue does not prevent a deletion.
   */
  countUnfinishedJobs(topic: string, before?: readonly JobCountEnd[]): Promise<UnfinishedJobs>
  /** Stops deliveries to all members of a queue by setting `share.paused`. Running jobs finish. Needs feature level 3. */
  pauseQueue(group: string): Promise<void>
  /** Resumes the deliveries of a paused queue. */
  resumeQueue(group: string): Promise<void>
  /**
   * Sets the start offsets of a queue, and forgets the attempts and backoffs in those partitions. This is a dry run
   * unless `execute` is set. With `execute`, fails with NON_EMPTY_GROUP if the queue has workers.
   */
  resetQueue(group: string, to: ResetTarget, options?: GroupResetOptions): Promise<GroupReset>
  /**
   * Sends the queue's dead letters back to it, starting where the last redrive stopped. Other readers of the topic see
   * no duplicates. Check the `error` of the result, which is set if the redrive stopped early.
   */
  redriveQueue(group: string, options?: RedriveOptions): Promise<RedriveResult>
  /**
   * Deletes a queue that has no workers. Its settings, its topics and its dead-letter topic are not changed, so later
   * workers run its finished jobs again. `describeQueue` reports their number as `replayedIfDeleted`.
   */
  deleteQueue(group: string): Promise<void>
}

/** The number of records in each state. Offsets without a record count as ready until a worker has passed them. */
export interface QueueCounts {
  readonly ready: number
  /** The records that workers hold. */
  readonly inFlight: number
  /** The records that wait for their backoff to end. */
  readonly waiting: number
  /** The records that were delayed or deferred, and are not due yet. */
  readonly scheduled: number
  /** The records that wait for an earlier record with the same key. */
  readonly blocked: number
  /** The records that have failed for good, and are yet to be written to the dead-letter topic. */
  readonly deadPending: number
  /** The records that were written to the dead-letter topic and have not been redriven. */
  readonly dead: number
  /** The unfinished records that have reached 80% of a retention limit, unless the queue holds its records. */
  readonly expiring: number
  /**
   * The age of the oldest unfinished record. It is 0 if there is none, and -1 if that record has no timestamp. The age
   * of a delayed record starts at its due time.
   */
  readonly oldestMs: number
}

export interface QueueSummary extends QueueCounts {
  readonly group: string
  /** Empty or Stable. */
  readonly state: string
  /** The broker id of the group coordinator. */
  readonly coordinator: number
  readonly workerCount: number
  /** The topics to which the workers subscribe, or in which the queue has a position. */
  readonly topics: readonly string[]
  /** The number of partitions whose leaders are unavailable. Their counts are incomplete. */
  readonly unavailablePartitions: number
  /** True if `share.paused` is set. */
  readonly paused: boolean
}

export interface QueuePartition extends TopicPartition, QueueCounts {
  /** The lowest offset that is not finished, or -1 if the queue has no position in the partition yet. */
  readonly startOffset: number
  /** The high watermark, or -1 if it is unknown. */
  readonly endOffset: number
  /** True if no new record is delivered, because `share.partition.max.record.locks` records are unfinished. */
  readonly atLimit: boolean
  /** Set if no new record is read, because too many records are scheduled, retrying or blocked. It names the limit. */
  readonly waitingLimit?: string | undefined
  /** Set while jobs wait because their records cannot be read. It names the first such offsets, and the cause. */
  readonly unreadable?: string | undefined
  /** The number of offsets that an open transaction holds back, if any. They are in no other count. */
  readonly behindTransaction?: number | undefined
  /** The number of dead jobs that block their keys until they are redriven or canceled, if any. */
  readonly deadBlocking?: number | undefined
  /** True if the queue's rate limit is holding back records. */
  readonly rateLimited?: boolean | undefined
  /** The time since the leader last delivered a record, or began to serve the queue. Undefined without workers. */
  readonly sinceDeliveryMs?: number | undefined
  /** The size of the records that the queue keeps from retention and compaction, if any. */
  readonly heldBytes?: number | undefined
  /** If `expiring` is not 0, the topic setting that causes it: `retention.ms` or `retention.bytes`. */
  readonly expiringSetting: string
  /** Why the last write to the dead-letter topic failed. */
  readonly deadLetterError: WeirError | undefined
  /** Set if the leader is unavailable. The counts then cover only the records that have been delivered before. */
  readonly error: WeirError | undefined
}

export interface QueueDescription extends QueueSummary {
  /** Empty if the queue has no dead-letter topic. Undefined if the caller may not describe the group's settings. */
  readonly deadLetterTopic: string | undefined
  /** False if the queue discards its dead jobs. Absent without that permission, and with brokers before 0.4. */
  readonly keepsDeadJobs?: boolean
  /**
   * An upper bound for the finished or dead jobs that would run again if the queue were deleted and its workers
   * restarted. Absent with brokers before 0.5.
   */
  readonly replayedIfDeleted?: number
  readonly workers: readonly GroupMember[]
  readonly partitions: readonly QueuePartition[]
}

export interface JobCountEnd {
  readonly partition: number
  readonly offset: number
}

export interface UnfinishedJobs {
  /** The queues that have such jobs, sorted by name. */
  readonly queues: readonly QueueJobCount[]
  /** Why the jobs could not be counted. `queues` is then empty. */
  readonly unknown?: string
}

export interface QueueJobCount {
  /** Empty for the total of the queues that the caller may not describe. */
  readonly group: string
  /** Offsets without a record count until a worker has passed them. */
  readonly jobs: number
  /** If false, `jobs` is an upper bound. */
  readonly exact: boolean
}

export interface RedriveOptions {
  /** The maximum number of records to send back. Default: no limit. */
  readonly limit?: number
  /**
   * How long to wait without any progress, for example until workers have made room in the queue. Default: the
   * connection's `timeoutMs`.
   */
  readonly stallTimeoutMs?: number
  /** Stops the redrive after the current step. The call then resolves with the progress so far. */
  readonly signal?: AbortSignal
  /** Called after each step. */
  readonly onProgress?: (progress: RedriveProgress) => void
}

export interface RedriveProgress {
  /** The number of records that were sent back. */
  readonly redriven: number
  /** The number of the queue's dead letters that cannot be sent back. Later redrives do not try them again. */
  readonly skipped: number
  /** The number of dead jobs that the redrive covers, plus any offsets of the dead-letter topic that it must search. */
  readonly totalOffsets: number
  /** The number of those offsets that are left. It is 0 once the redrive is complete. */
  readonly remainingOffsets: number
}

export interface RedriveResult extends RedriveProgress {
  /** Empty if the queue has none. */
  readonly deadLetterTopic: string
  /** The first 1,000 dead letters that were skipped. */
  readonly skippedLetters: readonly SkippedDeadLetter[]
  /** The number of offsets that were deleted from the dead-letter topic before any redrive of this queue read them. */
  readonly expiredOffsets: number
  /** Why the redrive stopped early. Another redrive continues where this one stopped. */
  readonly error: WeirError | undefined
}

/** A dead letter that cannot be sent back, by its position in the dead-letter topic. */
export interface SkippedDeadLetter {
  readonly partition: number
  readonly offset: number
  /**
   * `record-deleted` (by retention or compaction), `topic-deleted` (or re-created), `not-in-queue` (the queue has no
   * position in the partition) or `invalid-headers`.
   */
  readonly reason: string
}
