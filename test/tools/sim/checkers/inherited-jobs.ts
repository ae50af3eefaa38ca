// Derives what a queue owes in another cluster from its history in the source (Q10). Every job that nobody had settled
// must still run there. The regular checkers of the queue then continue from these histories.

import type { CommittedLog } from './committed-log.ts'
import type { JobHistories } from './job-histories.ts'

export interface QueuePartition {
  readonly jobs: JobHistories
  readonly log: CommittedLog
}

/**
 * A restore brings back the state of every job as it was committed just before `cutMs`. By then, the source may have
 * deleted the records before `deletedEnd`, although the restore point still has them.
 */
export function inheritRestoredJobs(
  source: QueuePartition,
  target: QueuePartition,
  { cutMs, deletedEnd }: { readonly cutMs: number; readonly deletedEnd: number }
): void {
  for (const [offset, old] of source.jobs.in(source.log)) {
    if (offset >= target.log.endOffset) continue
    const job = target.jobs.of(target.log, offset)
    // A redrive removes a job that has neither a record nor a copy.
    const mayBeRemoved = offset < deletedEnd && (offset >= target.log.startOffset || old.lastRequeuedMs >= 0)
    job.mayBeCanceled = old.firstFinishMs < cutMs || mayBeRemoved
    job.lastRequeuedMs = old.lastRequeuedMs
    job.lastRetriedMs = old.lastRetriedMs
    if (old.firstLetterMs < cutMs) job.lastLetterMs = old.firstLetterMs
    if (old.acceptedMs < cutMs) job.acceptedMs = old.acceptedMs
  }
}

/**
 * A mirror copies only the first unfinished offset, until `promotedMs`. If it `isCurrent`, the accepted jobs before
 * that offset must not run again.
 */
export function inheritMirroredJobs(
  source: QueuePartition,
  target: QueuePartition,
  { isCurrent, promotedMs }: { readonly isCurrent: boolean; readonly promotedMs: number }
): void {
  let isBeforeStart = isCurrent
  for (const record of source.log.records.values()) {
    if (record.offset >= target.log.copiedEnd || !source.jobs.isVisible(record)) continue
    const old = source.jobs.of(source.log, record.offset)
    const job = target.jobs.of(target.log, record.offset)
    // The source's queue passes over a record that is deleted or compacted there, although the copy may still have it.
    job.mayBeCanceled =
      Math.min(old.firstFinishMs, old.firstLetterMs) < promotedMs || !source.jobs.isRequired(source.log, record)
    isBeforeStart &&= old.acceptedMs < promotedMs
    if (isBeforeStart) job.acceptedMs = old.acceptedMs
  }
}
