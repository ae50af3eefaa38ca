// Derives what a queue owes in another cluster from its history in the source (Q10). Every job that nobody had settled
// must still run there. The regular checkers of the queue then continue from these histories.

import type { CommittedLog } from './committed-log.ts'
import type { JobHistories } from './job-histories.ts'

export interface QueuePartition {
  readonly jobs: JobHistories
  readonly log: CommittedLog
}

/**
 * A restore brings back the state of every job as it was committed just before `cutMs`. The logs can be as recent as
 * `publishedMs`, and so lack a job that was settled in between. By then, the source may have deleted the records before
 * `deletedEnd`, although the restore point still has them.
 */
export function inheritRestoredJobs(
  source: QueuePartition,
  target: QueuePartition,
  { cutMs, deletedEnd, publishedMs }: Readonly<Record<'cutMs' | 'deletedEnd' | 'publishedMs', number>>
): void {
  const hold = source.jobs.holdOf(source.log)
  if (hold.sinceMs < cutMs) target.jobs.holdOf(target.log).inherit(hold)
  for (const record of target.log.records.values()) {
    const { offset } = record
    const old = source.jobs.of(source.log, offset)
    const job = target.jobs.of(target.log, offset)
    const wasLost = offset < deletedEnd && (hold.isGivenUp(offset) || !source.jobs.isProtected(source.log, record))
    const isCleaned = offset < target.log.startOffset || target.log.identity.mayBeCompacted
    const wasSettled = Math.min(old.firstFinishMs, old.firstLetterMs) < publishedMs
    job.mayBeCanceled =
      old.firstFinishMs < cutMs || (wasLost && (old.firstLetterMs >= cutMs || old.lastRequeuedMs >= 0))
    job.wasReleased = wasLost || (wasSettled && isCleaned) || old.firstLetterMs < hold.sinceMs
    job.lastRequeuedMs = old.lastRequeuedMs
    job.lastRetriedMs = old.lastRetriedMs
    if (old.firstLetterMs < cutMs) job.lastLetterMs = old.firstLetterMs
    if (old.withoutCopySinceMs < cutMs) job.withoutCopySinceMs = old.withoutCopySinceMs
    if (old.acceptedMs < cutMs) job.acceptedMs = old.acceptedMs
  }
}

/**
 * A mirror copies the queue until `promotedMs`. If it `isCurrent`, accepted jobs must not run again: all of them if it
 * `hasStates`, and otherwise those before the first unfinished offset.
 */
export function inheritMirroredJobs(
  source: QueuePartition,
  target: QueuePartition,
  { hasStates, isCurrent, promotedMs }: Readonly<{ hasStates: boolean; isCurrent: boolean; promotedMs: number }>
): void {
  let isBeforeStart = isCurrent
  for (const record of source.log.records.values()) {
    if (record.offset >= target.log.copiedEnd || !source.jobs.isVisible(record)) continue
    const old = source.jobs.of(source.log, record.offset)
    if (old.firstLetterMs < promotedMs && !target.log.records.has(record.offset)) target.log.adopt(record)
    const job = target.jobs.of(target.log, record.offset)
    // The source's queue passes over a record that it has lost or never held, although the copy may still have it.
    job.mayBeCanceled =
      Math.min(old.firstFinishMs, old.firstLetterMs) < promotedMs || !source.jobs.isRequired(source.log, record)
    // The copied state has no due time for a job that an operator has retried or redriven.
    job.lastRetriedMs = Math.max(job.lastRetriedMs, Math.min(old.lastHastenedMs, promotedMs))
    isBeforeStart &&= old.acceptedMs < promotedMs
    const isKnown = isCurrent && hasStates && old.acceptedMs < promotedMs && old.lastRequeuedMs < 0
    if (isBeforeStart || isKnown) job.acceptedMs = old.acceptedMs
  }
}
