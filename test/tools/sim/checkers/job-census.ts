// Checks that no job vanishes (Q8): an operator can list every job that is neither accepted nor canceled. This includes
// dead and redriven jobs whose records have been deleted.

import type { CommittedLog, LoggedRecord } from './committed-log.ts'
import type { DueTimes } from './due-times.ts'
import type { JobHistories, JobHistory } from './job-histories.ts'

/** A job that must wait for longer than this does not become due during a run. */
export const BEYOND_RUN_MS = 600_000

export class JobCensus {
  readonly #jobs: JobHistories
  readonly #dueTimes: DueTimes

  constructor(jobs: JobHistories, dueTimes: DueTimes) {
    this.#jobs = jobs
    this.#dueTimes = dueTimes
  }

  /** Reports that a leader has appended a dead letter. */
  letterAppended(log: CommittedLog, offset: number, hasCopy: boolean): void {
    const job = this.#jobs.of(log, offset)
    job.lastLetterMs = this.#jobs.nowMs()
    job.firstLetterMs = Math.min(job.firstLetterMs, job.lastLetterMs)
    if (!hasCopy) job.withoutCopySinceMs = Math.min(job.withoutCopySinceMs, job.lastLetterMs)
  }

  /** Reports a complete listing of the dead jobs, and of those that are scheduled beyond the run. */
  listed(states: ReadonlyMap<JobHistory, JobHistory['listedAs']>): void {
    for (const log of this.#jobs.logs) for (const job of this.#jobs.in(log).values()) job.listedAs = states.get(job)
  }

  /** Describes a job that is missing, or returns undefined if there is none. */
  missing(): string | undefined {
    for (const log of this.#jobs.checkedLogs) {
      for (const record of log.records.values()) {
        const job = this.#jobs.of(log, record.offset)
        const kind = job.mayBeFinished || job.listedAs !== undefined ? undefined : this.#owedAs(log, record, job)
        if (kind !== undefined) return `Q8: a ${kind} job has vanished: ${record.id} at ${log.name}@${record.offset}`
      }
    }
    return undefined
  }

  /** Returns why the queue must still have an unfinished job. Q1 covers the other records in the log. */
  #owedAs(log: CommittedLog, record: LoggedRecord, job: JobHistory): string | undefined {
    if (this.#jobs.recordAt(log, record.offset) === undefined) return undefined
    const hasRecord = this.#jobs.isRequired(log, record)
    // A redrive removes and reports a job that has neither a record nor a copy.
    if (job.lastRequeuedMs >= 0) return hasRecord || job.withoutCopySinceMs === Infinity ? 'redriven' : undefined
    if (job.lastLetterMs >= 0) return 'dead'
    const isScheduled = this.#dueTimes.remainingMs(log, record.offset) > BEYOND_RUN_MS
    return isScheduled && hasRecord ? 'scheduled' : undefined
  }
}
