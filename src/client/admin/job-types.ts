// The public types of the admin operations for single jobs of a queue.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { JobState } from '../../lib/base/job-state.ts'
import type { TopicPartition } from '../../lib/base/topic-partition.ts'

export type { JobState }

/** All methods need feature level 3. They reject with RESOURCE_NOT_FOUND if the job is finished or does not exist. */
export interface JobAdmin {
  /** Lists one page of the jobs in a state, sorted by topic, partition and offset, with up to 1 KiB of each value. */
  listJobs(group: string, query: JobQuery): Promise<JobPage>
  /** Returns one job, with up to 1 MiB of its value. */
  describeJob(group: string, job: JobPosition): Promise<QueueJob>
  /**
   * Makes a scheduled, retrying or dead job due now. A dead job starts again at attempt 1. Rejects with
   * INVALID_RECORD_STATE in any other state.
   */
  retryJob(group: string, job: JobPosition): Promise<JobChange>
  /**
   * Removes a job from the queue, but not its record from the topic. The `signal` of a running job aborts, and the next
   * job of its key waits until the handler has finished.
   */
  cancelJob(group: string, job: JobPosition): Promise<JobChange>
}

/** Identifies a job by its record. The result of `producer.send()` has these fields. */
export interface JobPosition extends TopicPartition {
  readonly offset: number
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

export interface QueueJob extends JobPosition {
  readonly state: JobState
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

export interface JobChange {
  readonly previousState: JobState
}
