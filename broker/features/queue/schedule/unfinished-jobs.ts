// Presents the record states and the parked records as one set of jobs. It covers the offsets before the end offset.

import type { JobState } from '../../../../src/lib/base/job-state.ts'
import type { JobEntry, JobSet } from '../job-types.ts'
import { stateOf, workerName, type Run } from '../record-runs.ts'
import { unixDueMs, Wait, type Instant, type ParkedRecord } from './parked-page.ts'
import type { Parking } from './parking.ts'

/** It lists running jobs, and dead ones whose letter is pending, but does not retry or cancel them. */
export class UnfinishedJobs<Holder> implements JobSet {
  readonly #parking: Parking<Holder>
  readonly #now: Instant

  constructor(parking: Parking<Holder>, now: Instant) {
    this.#parking = parking
    this.#now = now
  }

  list(state: JobState, from: number, limit: number): readonly JobEntry[] {
    const { parked, states } = this.#parking
    const jobs: JobEntry[] = []
    for (const run of states.runs) {
      if (stateOf(run) !== state) continue
      for (let offset = Math.max(run.first, from); offset <= run.last && jobs.length < limit; offset++) {
        jobs.push(this.#ofRun(run, offset))
      }
    }
    if (state === 'running' || state === 'dead') return jobs
    for (const record of parked.list(state, from, limit, this.#now)) jobs.push(this.#ofParked(record, state))
    return jobs.sort((a, b) => a.offset - b.offset).slice(0, limit)
  }

  find(offset: number): JobEntry | undefined {
    const run = this.#parking.states.runAt(offset)
    if (run !== undefined) return this.#ofRun(run, offset)
    const found = this.#parking.parked.find(offset, this.#now)
    return found && this.#ofParked(found.record, found.state)
  }

  retry(offset: number): void {
    const { parked, states } = this.#parking
    const found = parked.find(offset, this.#now)
    if (found !== undefined) return this.#parking.makeDue(found.record, this.#now)
    for (const run of states.within({ first: offset, last: offset })) run.notBeforeMs = 0
    states.commit()
  }

  cancel(offset: number): void {
    const { parked, states } = this.#parking
    const found = parked.find(offset, this.#now)
    if (found !== undefined) return this.#parking.remove(found.record)
    for (const run of states.within({ first: offset, last: offset })) run.isFinished = !run.lock && !run.isDead
    states.commit()
  }

  #ofRun(run: Run<Holder>, offset: number): JobEntry {
    const { failures, lock, notBeforeMs, reason, worker } = run
    return {
      offset,
      state: stateOf(run),
      failures,
      worker: lock === undefined ? worker : workerName(lock),
      startedAtMs: lock?.startedAtMs,
      isCanceled: run.isCanceled,
      lastError: reason || undefined,
      dueMs: notBeforeMs === 0 ? undefined : unixDueMs({ wait: Wait.backoff, dueMs: notBeforeMs }, this.#now)
    }
  }

  #ofParked(record: ParkedRecord, state: JobState): JobEntry {
    const { failures, reason, worker } = record.history
    return {
      offset: record.offset,
      state,
      failures,
      worker,
      lastError: reason || undefined,
      dueMs: record.dueMs === 0 ? undefined : unixDueMs(record, this.#now)
    }
  }
}
