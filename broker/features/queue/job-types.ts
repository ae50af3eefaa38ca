// Single jobs of a share partition, as an operator lists, retries and cancels them.

import type { JobState } from '../../../src/lib/base/job-state.ts'

/** What the leader knows about a job without reading its record. */
export interface JobEntry {
  readonly offset: number
  readonly state: JobState
  /** The number of failed attempts, which excludes the one in progress. */
  readonly failures: number
  /** The `workerName` of the member that holds the job, or that held it last. */
  readonly worker?: string | undefined
  /** The Unix time in ms at which this leader delivered a running job. */
  readonly startedAtMs?: number | undefined
  readonly isCanceled?: boolean
  readonly lastError?: string | undefined
  /** The Unix time in ms at which the job becomes due, or became due. */
  readonly dueMs?: number | undefined
}

/** What a caller knows about the record at a saved position. `JobRequest` in queues.proto describes the fields. */
export interface ExpectedJob {
  readonly expectedId?: string | undefined
  readonly expectedTimestamp?: number | undefined
}

export interface ChangedJob {
  readonly previousState: JobState
  /** Undefined if the record cannot be read. */
  readonly timestamp: number | undefined
}

/** The jobs that one part of a share partition holds. The caller stores the changes and notifies the consumers. */
export interface JobSet {
  /** Returns up to `limit` jobs from offset `from` on, in offset order. */
  list(state: JobState, from: number, limit: number): readonly JobEntry[]
  find(offset: number): JobEntry | undefined
  /** Makes a scheduled or retrying job due now. It still waits for the earlier jobs of its key. */
  retry(offset: number): void
  /** Finishes a job without a dead letter. It must not be running or dead. */
  cancel(offset: number): void
}
