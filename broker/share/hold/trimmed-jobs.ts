// Records the deletion of delayed jobs that the leader has found, and that no queue reads. It never reads the log.

import type { ErrorBoundary } from '../../../src/error-boundary.ts'
import type { Timer } from '../../../src/ports.ts'
import type { Partition } from '../../replica/partition.ts'
import type { RecordJobLoss } from '../job-loss-recorder.ts'

export interface TrimmedJobsDependencies {
  readonly boundary: ErrorBoundary
  readonly recordJobLoss: RecordJobLoss
  /** Returns the ascending offsets of known jobs whose loss has not been recorded otherwise. */
  foundJobs(): readonly number[]
  /** Resolves with the offset from which no queue accounts for the jobs, or with undefined if that is unknown. */
  fetchUnreadStart(): Promise<number | undefined>
}

const RETRY_MS = 1_000

/** Watches until the current leader epoch ends. */
export function watchTrims(deps: TrimmedJobsDependencies, replica: Partition): void {
  const { index: partition, leader, log, topicId, watchers } = replica
  let checkedEnd = log.logStartOffset
  const retries = new Set<Timer>()
  const record = async (jobs: readonly number[], toOffset: number) => {
    // A queue may have run the jobs since the search found them.
    const start = await deps.fetchUnreadStart()
    if (start !== undefined) {
      if (start > jobs.at(-1)!) return
      const fromOffset = Math.max(jobs[0]!, start)
      if (await deps.recordJobLoss({ topicId, partition, group: '', cause: 'deleted', fromOffset, toOffset })) return
    }
    if (replica.leader !== leader) return
    const timer = deps.boundary.after(RETRY_MS, () => {
      retries.delete(timer)
      deps.boundary.spawn(record(jobs, toOffset))
    })
    retries.add(timer)
  }
  watchers.add({
    logStartMoved: () => {
      const jobs = deps.foundJobs().filter((offset) => offset >= checkedEnd && offset < log.logStartOffset)
      checkedEnd = log.logStartOffset
      if (jobs.length > 0) deps.boundary.spawn(record(jobs, checkedEnd))
    },
    lost: () => {
      for (const timer of retries) deps.boundary.cancel(timer)
    }
  })
}
