// Calls a worker's handler for the jobs that it has received, with pacing, a timeout and tracing.

import type { WeirError } from '../../lib/base/error-code.ts'
import { jobChannel } from '../../lib/os/tracing.ts'
import type { Lifetime } from '../lifetime.ts'
import { FailurePrinter } from './failure-printer.ts'
import { runWithTimeout } from './job-timeout.ts'
import { LateAccepts } from './late-accepts.ts'
import type { RunningJob } from './running-job.ts'
import { StartQueue } from './start-queue.ts'
import type { ActiveJob, JobHandler, JobTrace } from './worker-types.ts'

export interface JobRunnerOptions {
  readonly lifetime: Lifetime
  readonly group: string
  readonly handler: JobHandler<ActiveJob>
  readonly concurrency: number
  /** Infinity if jobs have no timeout. */
  readonly timeoutMs: number
  readonly printsFailures: boolean
  readonly canStart: (job: RunningJob) => boolean
  /** Called once for each job when it has its outcome, even if it has not started. */
  readonly finished: (job: RunningJob) => void
  readonly warn: (error: WeirError) => void
}

export class JobRunner {
  readonly #options: JobRunnerOptions
  readonly #starts: StartQueue<RunningJob>
  readonly #lateAccepts: LateAccepts
  readonly #printer: FailurePrinter | undefined

  constructor(options: JobRunnerOptions) {
    const { concurrency, group, lifetime, printsFailures } = options
    this.#options = options
    this.#starts = new StartQueue(lifetime, (job) => void this.#run(job))
    this.#lateAccepts = new LateAccepts(lifetime, concurrency)
    this.#printer = printsFailures ? new FailurePrinter(lifetime, group) : undefined
  }

  add(jobs: readonly RunningJob[]): void {
    this.#starts.add(jobs)
  }

  settlementFailed(job: RunningJob, error: WeirError): void {
    if (this.#options.lifetime.endError !== undefined) return
    this.#lateAccepts.add(job)
    if (!job.hasThrown) this.#printer?.unsettled(job.job, error)
  }

  async #run(job: RunningJob): Promise<void> {
    const { canStart, finished, timeoutMs } = this.#options
    if (!canStart(job) || job.lostBy !== undefined) return finished(job)
    const run = () => job.run(this.#handle)
    await (timeoutMs === Infinity ? run() : runWithTimeout(this.#options, job, run))
    if (job.hasThrown) this.#printer?.thrown(job.job, job.thrown)
    this.#starts.onFinished()
    finished(job)
  }

  readonly #handle = (job: ActiveJob): unknown => {
    const { group, handler } = this.#options
    if (this.#lateAccepts.take(job)) return undefined
    if (!jobChannel.hasSubscribers) return handler(job)
    const message: JobTrace = { group, job, handler }
    return jobChannel.tracePromise(async () => await message.handler(job), message)
  }
}
