// The public types of the SDK for workers, which process the records of a queue as single jobs.

import type { WeirError } from '../../lib/base/error-code.ts'
import type { ConsumedRecord, ReadableRecord } from '../consumer/consumer-types.ts'

/**
 * The options that apply to the whole queue. A worker stores them as group settings before its first job, which needs
 * feature level 3, and permission to alter those that differ. An omitted option leaves its setting unchanged. An
 * operator's later change stays until the option itself changes. A worker gets a warning whenever the two differ.
 */
export interface QueueOptions {
  /** How often a job is tried before it is dead. Range: 1 to 1000. Sets `share.delivery.count.limit`. */
  readonly attempts?: number
  /**
   * The delay before the first retry, which doubles up to `maxDelayMs` (default: 5 minutes, or `delayMs` if that is
   * longer). Sets `share.retry.backoff.ms` and `share.retry.backoff.max.ms`.
   */
  readonly backoff?: { readonly delayMs: number; readonly maxDelayMs?: number }
  /** An existing topic that receives copies of dead jobs. Sets `errors.deadletterqueue.topic.name`. */
  readonly deadLetterTopic?: string
  /** With `'key'`, the jobs of each key run one at a time, in order. Sets `share.ordering`. */
  readonly ordering?: 'key' | 'none'
  /**
   * If true, a dead job blocks the later jobs of its key until it is redriven or canceled. It needs `ordering: 'key'`
   * and feature level 4. Sets `share.ordering.block.on.dead`.
   */
  readonly blockKeyOnDead?: boolean
  /**
   * All workers together receive at most `max` jobs in any period of `durationMs`. Sets `share.rate.limit.max` and
   * `share.rate.limit.duration.ms`.
   */
  readonly rateLimit?: { readonly max: number; readonly durationMs: number }
}

/** Options for a worker. Workers with the same `group` share the jobs. Delivery is at least once. */
export interface WorkerOptions<Received = Job> extends QueueOptions {
  /** The id of the queue's share group. */
  readonly group: string
  /** The topics to read. A topic that does not exist is read once it has been created. */
  readonly topics: readonly string[]
  /** The maximum number of handlers that run at the same time. Range: 1 to 10000. Default: 1. */
  readonly concurrency?: number
  /** A label that identifies this client in queue descriptions. Default: `'weir'`. */
  readonly clientId?: string
  /** How long `close` waits for running handlers, in milliseconds. Default: the connection's `timeoutMs`. */
  readonly closeTimeoutMs?: number
  /**
   * After a handler has run for this many milliseconds, its signal is aborted and the attempt fails. If it has not
   * stopped a second later, it loses its slot and the job is retried beside it, unless the job is ordered by key.
   * Range: 1 to 86400000. Default: no timeout.
   */
  readonly jobTimeoutMs?: number
  /**
   * Called once for every job whose handler has finished, when its outcome is replicated or has failed. If the callback
   * throws, the worker fails. By default, up to 10 failures in 10 s are emitted as process warnings with the code
   * WEIR_JOB_FAILED, and the others are counted.
   */
  readonly onSettled?: (settlement: JobSettlement<Received>) => void | Promise<void>
  /**
   * Called for a problem that the worker outlasts: a missing topic, a record that cannot be delivered, or a cluster that
   * has been unavailable for the connection's `timeoutMs`. If the callback throws, the worker fails. By default, a
   * process warning with the code WEIR_WORKER_WARNING is emitted.
   */
  readonly onWarning?: (error: WeirError) => void | Promise<void>
  /** Aborting this signal stops the worker without waiting for its handlers. */
  readonly signal?: AbortSignal
}

/** One delivery of a record to a worker. A handler receives an `ActiveJob`, which has further methods. */
export interface Job extends ConsumedRecord {
  /** The number of this delivery, starting at 1. After a worker has crashed, it can exceed the queue's `attempts`. */
  readonly attempt: number
  /** Aborted when the job times out or the worker loses it. It may then be delivered again, so the handler should stop. */
  readonly signal: AbortSignal
  /**
   * Retries the job `delayMs` after the handler has finished, instead of accepting it. The attempt counts toward the
   * group's delivery limit. The delay can be up to ten years, or 24.8 days below feature level 4.
   */
  retryAfter(delayMs: number, reason?: string): void
  /** Makes the job dead when the handler has finished, instead of accepting it. */
  reject(reason?: string): void
}

/** The job that a handler receives. */
export interface ActiveJob extends Job, ReadableRecord {
  /** Like `retryAfter`, but the attempt does not count. */
  defer(delayMs: number): void
}

/** Processes a job. Returning accepts it, and throwing retries it after a backoff. */
export type JobHandler<Received = Job> = (job: Received) => unknown

export interface JobSettlement<Received = Job> {
  readonly job: Received
  /** A deferred job has the outcome `'retry'`. */
  readonly outcome: 'accept' | 'retry' | 'reject'
  /** The value that the handler threw, if any, or the error for `jobTimeoutMs`. */
  readonly thrown: unknown
  /** Undefined if the outcome is replicated. Otherwise the job may be delivered again, whatever its outcome. */
  readonly error: WeirError | undefined
}

/** The message of the tracing channel `weir:job` in `node:diagnostics_channel`, which covers one call of a handler. */
export interface JobTrace {
  readonly group: string
  readonly job: ActiveJob
  /** A `start` subscriber may replace it with a wrapper, for example to run it in the context of a span. */
  handler: JobHandler<ActiveJob>
}

/** Runs a handler for the jobs of a queue. */
export interface Worker extends AsyncDisposable {
  /**
   * Resolves when the worker has been closed. Rejects if it is aborted or fails, for example because it is not
   * authorized. A failure is also emitted as a process warning with the code WEIR_WORKER_FAILED, unless this property
   * has been read.
   */
  readonly closed: Promise<void>
  readonly isPaused: boolean
  /** Stops starting jobs in this worker. Its running jobs finish, and it stays in the group. */
  pause(): void
  resume(): void
  /**
   * Stops receiving jobs, waits for the running handlers and their settlements, and leaves the group. Jobs that are
   * still running after `closeTimeoutMs` are aborted and delivered again. An ordered job keeps its key until its
   * handler has finished, which delays neither this promise nor the exit of the process.
   */
  close(): Promise<void>
}
