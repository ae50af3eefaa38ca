// The public types of the admin operations for single jobs of a queue.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { EndedJobState, JobState } from '../../lib/base/job-state.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

export type { EndedJobState, JobState }

/**
 * All methods need feature level 3, and ids and filters need level 5. They reject with RESOURCE_NOT_FOUND if an id is
 * unknown, or if the job at a position is finished or does not exist.
 */
export interface JobAdmin {
  /** Lists one page of the jobs in a state, sorted by topic, partition and offset, with up to 1 KiB of each value. */
  listJobs(group: string, query: JobQuery): Promise<JobPage>
  /** Returns one job, with up to 1 MiB of its value. */
  describeJob(group: string, job: JobPosition): Promise<QueueJob>
  /** A job that is named by its id can also be finished or canceled, within the topic's deduplication window. */
  describeJob(group: string, job: JobId | JobPosition): Promise<QueueJob<JobState | EndedJobState>>
  /**
   * Makes a scheduled, retrying or dead job due now. A dead job starts again at attempt 1. Rejects with
   * INVALID_RECORD_STATE in any other state.
   */
  retryJob(group: string, job: JobPosition | JobId): Promise<JobChange>
  /**
   * Removes a job from the queue, but not its record from the topic. The `signal` of a running job aborts, and the next
   * job of its key waits until the handler has finished.
   */
  cancelJob(group: string, job: JobPosition): Promise<JobChange>
  /** By id, a repeated call succeeds, and a finished job is rejected with INVALID_RECORD_STATE. */
  cancelJob(group: string, job: JobId | JobPosition): Promise<JobChange<JobState | 'canceled'>>
  /** Cancels all unfinished jobs that match a filter, in steps. It is not atomic, but can safely be repeated. */
  cancelJobs(group: string, filter: JobFilter, options?: CancelJobsOptions): Promise<CanceledJobs>
}

/**
 * Identifies a job by its record. The result of `producer.send()` has these fields. If it also has a `deduplicationId`, a
 * call rejects with INVALID_RECORD_STATE when the record at the position has another one. A `timestamp` is compared only
 * if the cluster knows that offsets may have been reused, as after a restore.
 */
export interface JobPosition extends TopicPartition {
  readonly offset: number
  /** The record's timestamp, which is always compared. Set it if you save the result of `send` field by field. */
  readonly weirTimestamp?: number | string | undefined
}

/** Identifies a job by the id with which it was sent. A change creates the queue if no worker has done so yet. */
export interface JobId {
  readonly topic: string
  readonly deduplicationId: string
}

/**
 * Selects the jobs of a topic that meet all other conditions, of which there must be at least one. Times are in
 * milliseconds since the Unix epoch. A range includes its start, but not its end. A condition that is present but
 * undefined is rejected, because ignoring it would cancel more jobs.
 */
export interface JobFilter {
  readonly topic: string
  readonly states?: readonly JobState[]
  /** The range of the record's timestamp. */
  readonly fromMs?: number
  readonly toMs?: number
  /** The range of the due time. A job without one does not match. */
  readonly dueFromMs?: number
  readonly dueToMs?: number
  readonly key?: string | Uint8Array
  /** Up to 20 headers that the record must have, with exactly these values. */
  readonly headers?: Readonly<Record<string, string | Uint8Array>>
}

export interface CancelJobsOptions {
  /** If true, the jobs are only counted. */
  readonly dryRun?: boolean | undefined
  /** Called after each step. */
  readonly onProgress?: ((progress: CancelJobsProgress) => void) | undefined
}

export interface CancelJobsProgress {
  readonly count: number
  readonly searchedPartitions: number
  readonly totalPartitions: number
}

export interface CanceledJobs {
  /** The number of jobs that were canceled, or would be in a dry run. After a failover, it can be too low. */
  readonly count: number
  /** The first 10 of them, in the state that they had before. */
  readonly sample: readonly QueueJob[]
  /** The partitions in which matching jobs may remain. */
  readonly unavailable: JobPage['unavailable']
  /** True if the queue did not exist before. */
  readonly createdQueue: boolean
}

export interface JobQuery {
  readonly state: JobState
  /** Where the page starts: the `next` of the previous page, or any other position. */
  readonly from?: JobPosition | undefined
  /** The maximum number of jobs, up to 200. Default: 50. */
  readonly limit?: number | undefined
}

export interface JobPage {
  readonly jobs: readonly QueueJob[]
  /** Undefined on the last page. Any page may have fewer jobs than the limit, or none. */
  readonly next: JobPosition | undefined
  /** The partitions whose jobs are missing from this page. */
  readonly unavailable: readonly (TopicPartition & { readonly error: WeirError })[]
}

export interface QueueJob<State = JobState> extends JobPosition {
  /** Present if the record has an id, and the caller may read the topic. */
  readonly deduplicationId?: string
  readonly state: State
  /** The number of attempts, including one in progress. */
  readonly attempts: number
  /** The member id of the worker that holds the job, or that held it last. */
  readonly memberId: string | undefined
  /** The client id and host of that worker, as far as they are known. */
  readonly worker: string | undefined
  /** Undefined unless the caller may read the topic. */
  readonly lastError: string | undefined
  /** The Unix time in ms at which the job becomes or became due. */
  readonly dueAt: number | undefined
  /** The Unix time in ms at which a running job started or a dead job failed. */
  readonly since: number | undefined
  /** True for a running job that was canceled, until its worker has stopped it. */
  readonly canceled: boolean
  readonly content: JobContent | undefined
  /** Why `content` is undefined, such as TOPIC_AUTHORIZATION_FAILED. */
  readonly contentError: WeirError | undefined
}

/** The beginning of a job's record. */
export interface JobContent {
  readonly timestamp: number
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  /** The size of the whole key. */
  readonly keyBytes: number
  /** The size of the whole value. */
  readonly valueBytes: number
  /** True if some headers are omitted. */
  readonly headersTruncated: boolean
}

export interface JobChange<State = JobState> {
  readonly previousState: State
  /** Present if the queue did not exist before. */
  readonly createdQueue?: true
}
