// Checks that no job is acquired early (Q5). Clocks differ and jump, so a job is due once the time on one of its
// partition's leaders has reached its due time.

import { getOrCreate } from '../../../../src/lib/base/maps.ts'
import type { CommittedLog } from './committed-log.ts'
import type { JobHistories, JobHistory, RecordLock } from './job-histories.ts'

/** A broker's clock runs up to 0.5% fast. */
export const CLOCK_RATE_MAX = 1.006
/** Stored times are whole milliseconds. */
const ROUNDING_MS = 2

/** The range of the wall clocks of a partition's leaders. An offset is the difference from the simulation's time. */
interface LeaderClocks {
  highestMs: number
  lowestOffsetMs: number
  highestOffsetMs: number
}

export class DueTimes {
  /** The wall-clock times in the headers, keyed by record id. A malformed one is Infinity. */
  readonly byId = new Map<string, number>()
  readonly #jobs: JobHistories
  readonly #clocks = new Map<CommittedLog, LeaderClocks>()
  readonly #postponed = new Map<JobHistory, { readonly atMs: number; readonly delayMs: number }>()

  constructor(jobs: JobHistories) {
    this.#jobs = jobs
  }

  /** Reports the wall clock of a leader. It must be called in every event of that leader. */
  leaderShows(log: CommittedLog, wallMs: number): void {
    const offsetMs = wallMs - this.#jobs.nowMs()
    const clocks = getOrCreate(this.#clocks, log, () => ({
      highestMs: wallMs,
      lowestOffsetMs: offsetMs,
      highestOffsetMs: offsetMs
    }))
    clocks.highestMs = Math.max(clocks.highestMs, wallMs)
    clocks.lowestOffsetMs = Math.min(clocks.lowestOffsetMs, offsetMs)
    clocks.highestOffsetMs = Math.max(clocks.highestOffsetMs, offsetMs)
  }

  /** Reports that a leader has confirmed a deferral, or a retry with a delay, which it received at `atMs`. */
  postponed(log: CommittedLog, offset: number, atMs: number, delayMs: number): void {
    this.#postponed.set(this.#jobs.of(log, offset), { atMs, delayMs })
  }

  /** Returns how much longer the job must wait. The result is not positive if it may be due. */
  remainingMs(log: CommittedLog, offset: number): number {
    const job = this.#jobs.of(log, offset)
    const record = this.#jobs.recordAt(log, offset)
    const clocks = this.#clocks.get(log)
    if (record === undefined || clocks === undefined) return 0
    const postponed = this.#postponed.get(job)
    if (postponed === undefined) return job.lastHastenedMs >= 0 ? 0 : (this.byId.get(record.id) ?? 0) - clocks.highestMs
    if (job.lastHastenedMs >= postponed.atMs) return 0
    // A delay passes from one leader to the next as a wall-clock time.
    const skewMs = clocks.highestOffsetMs - clocks.lowestOffsetMs + ROUNDING_MS
    return postponed.atMs + postponed.delayMs / CLOCK_RATE_MAX - skewMs - this.#jobs.nowMs()
  }

  /** Reports a new lock. Returns the function to call once the leader may send the record. */
  acquired(log: CommittedLog, offset: number, { member }: RecordLock): () => void {
    const earlyMs = Math.ceil(this.remainingMs(log, offset))
    return () => {
      if (earlyMs > 0)
        this.#jobs.fail(`Q5: a job is early: ${member} acquired ${log.name}@${offset} ${earlyMs} ms early`)
    }
  }
}
