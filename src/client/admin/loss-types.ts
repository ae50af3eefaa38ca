// The public types of the SDK for lost and conflicting records.

import type { TopicPartition } from '../../lib/base/topic-partition.ts'

/**
 * Committed records that a partition has lost, or may have lost if an offset is unknown. The topic may have been deleted
 * since. The name `*` stands for the deleted topics that are not listed individually.
 */
export interface DataLoss extends TopicPartition {
  readonly topicId: string
  /** The epoch of the election that caused the loss. It identifies the loss within the partition. */
  readonly leaderEpoch: number
  /** The first lost offset, or -1 if it is unknown. */
  readonly fromOffset: number
  /** The offset after the last lost one, or -1 if it is unknown. */
  readonly toOffset: number
  /** The broker whose log showed these offsets. */
  readonly brokerId: number
  /** `unclean-election` or `disk-fault`. */
  readonly cause: string
  /** A more exact cause: `backup-damage` if a restore skipped the records. Later releases may add values. */
  readonly detail?: string | undefined
  readonly acknowledged: boolean
}

export interface DataLossList {
  /** At most 10,000 losses, ordered by topic, partition and leader epoch. */
  readonly losses: readonly DataLoss[]
  /** The number of losses, including those that are not listed. */
  readonly total: number
}

export interface DataLossQuery {
  readonly topic?: string | undefined
  /** Requires `topic`. */
  readonly partition?: number | undefined
  /** Default: false. */
  readonly includeAcknowledged?: boolean | undefined
}

/** Selects all losses, or those of a topic, a partition or one election. A `DataLoss` selects itself. */
export type DataLossSelection =
  | { readonly all: true }
  | { readonly topic: string; readonly partition?: number | undefined; readonly leaderEpoch?: number | undefined }

/**
 * Jobs whose records were removed before their queue had finished them. The topic may have been deleted since. The name
 * `*` stands for the losses that are too many to list individually.
 */
export interface JobLoss extends TopicPartition {
  readonly topicId: string
  /** The queue. Empty for delayed jobs that no queue has read, and if the cause is `unchecked`. */
  readonly group: string
  /** The first lost offset. */
  readonly fromOffset: number
  /** The offset after the last lost one. The range can also include jobs that were not lost. */
  readonly toOffset: number
  /** `abandoned`, `deleted`, `compacted`, `letter-deleted`, `truncated` or `unchecked`. */
  readonly cause: string
  readonly acknowledged: boolean
}

export interface JobLossList {
  /** Ordered by topic and partition. */
  readonly losses: readonly JobLoss[]
  /** The number of losses, including those that are not listed. */
  readonly total: number
}

export interface JobLossQuery extends DataLossQuery {
  readonly group?: string | undefined
}

/** Selects all losses of jobs, or those of a queue, a topic or a partition. A `JobLoss` is a valid selection. */
export type JobLossSelection =
  | { readonly all: true }
  | { readonly group: string }
  | { readonly topic: string; readonly partition?: number | undefined; readonly group?: string | undefined }

/**
 * Committed records that a follower has and its leader lacks. The follower keeps them, and does not replicate until an
 * unclean election chooses one of the two logs.
 */
export interface LogConflict extends TopicPartition {
  /** The follower. */
  readonly brokerId: number
  readonly leader: number
  /** The first offset of these records. */
  readonly fromOffset: number
  /** The offset after the last of these records. */
  readonly toOffset: number
}

export interface LogConflictList {
  readonly conflicts: readonly LogConflict[]
  /** The number of conflicts, including those that are not listed. */
  readonly total: number
}

/** A log that a replica of a leaderless partition has reported to the controller. */
export interface ComparedLog {
  readonly brokerId: number
  /**
   * `open` (the log has not been closed since it was in sync), `intact`, `uncertain` (it may lack flushed records) or
   * `incomplete` (it does lack them).
   */
  readonly condition: string
}

/** What `acceptLoss` gives up. */
export interface AcceptedLoss {
  /** The offsets that no replica has, in ascending order. `toOffset` is exclusive. */
  readonly ranges: readonly { readonly fromOffset: number; readonly toOffset: number }[]
  /** The transactions whose outcome is unknown. Their records before a lost range count as aborted. */
  readonly abortedTransactions: readonly { readonly producerId: number; readonly firstOffset: number }[]
  /** The brokers whose copies of these offsets cannot be used, because they were compacted differently. */
  readonly unusableCopies: readonly number[]
  /** True if the log is compacted, so that earlier values of the lost keys can return. */
  readonly compacted: boolean
}

export interface DataLossAdmin {
  /**
   * Permanently gives up all corrupt records of a partition that no replica can repair, and records their loss. Nothing
   * changes unless `offset` is corrupt. Rejects with INVALID_REQUEST while a replica is unavailable.
   */
  acceptLoss(
    partition: TopicPartition,
    offset: number,
    options?: { readonly validateOnly?: boolean }
  ): Promise<AcceptedLoss>
  /**
   * Lists the unacknowledged losses of committed records in the topics that the caller may describe. Rejects with
   * UNSUPPORTED_VERSION if the request reaches a node of release 0.3 or earlier.
   */
  listDataLosses(query?: DataLossQuery): Promise<DataLossList>
  /**
   * Acknowledges losses, so that they no longer make the cluster unhealthy. Resolves with their number. After a loss in
   * `__consumer_offsets`, start all workers first, or a forgotten queue's jobs can be deleted or skipped without a report.
   */
  acknowledgeDataLosses(selection: DataLossSelection): Promise<{ readonly acknowledged: number }>
  /**
   * Lists the unacknowledged losses of jobs whose topic and queue the caller may describe. Rejects with
   * UNSUPPORTED_VERSION if the request reaches a node of release 0.4 or earlier.
   */
  listJobLosses(query?: JobLossQuery): Promise<JobLossList>
  /** Acknowledges losses of jobs, so that health no longer warns about them. Resolves with their number. */
  acknowledgeJobLosses(selection: JobLossSelection): Promise<{ readonly acknowledged: number }>
}
