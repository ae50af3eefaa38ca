// The JSON types of the routes for queues.

import type {
  GroupMember,
  JobPosition,
  QueueJob,
  QueuePartition,
  QueueSummary,
  RedriveResult
} from '../../../client/types.ts'
import type { RecordContent } from './records.ts'

export type { JobPosition, QueueCounts, UnfinishedJobs } from '../../../client/types.ts'

/** An item of `GET /queues`. `topics` has only the first few names. */
export interface QueueRow extends QueueSummary {
  readonly topicCount: number
}

/** `GET /queue?id=` */
export interface QueueOverview extends QueueRow {
  readonly partitionCount: number
  /** Empty if the queue has none. Absent if the user may not describe the group's settings. */
  readonly deadLetterTopic?: string | undefined
  readonly replayedIfDeleted?: number | undefined
  readonly keepsDeadJobs?: boolean | undefined
}

/** An item of `GET /queue/partitions?id=`. */
export interface QueuePartitionRow extends Omit<QueuePartition, 'error' | 'deadLetterError'> {
  readonly error?: string | undefined
  readonly deadLetterError?: string | undefined
}

/** An item of `GET /queue/workers?id=`. */
export interface QueueWorkerRow extends Pick<GroupMember, 'memberId' | 'clientId' | 'host'> {
  readonly partitions: number
}

/** The response to `POST /queue/redrive`, whose body is `{ id, limit? }`. A long redrive needs several requests. */
export interface RedriveOutcome extends Pick<RedriveResult, 'redriven' | 'skipped' | 'remainingOffsets'> {
  /** Why the redrive stopped early. */
  readonly error?: string | undefined
}

/** `GET /queue/job?id=&topic=&partition=&offset=`. `DELETE` cancels the job, and `POST /queue/job/retry` retries it. */
export interface JobRow extends Omit<QueueJob, 'content' | 'contentError'> {
  readonly content?: RecordContent | undefined
  readonly contentError?: string | undefined
}

/** `GET /queue/jobs?id=&state=`. The page starts at `topic`, `partition` and `offset`, if they are given. */
export interface JobRows {
  readonly items: readonly JobRow[]
  readonly next?: JobPosition | undefined
  /** The partitions whose jobs are missing, each with the reason. */
  readonly unavailable: readonly string[]
}
