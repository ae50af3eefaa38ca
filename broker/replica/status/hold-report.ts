// Converts the holds of a cleanup plan to what operators see.

import type { Access } from '../../../src/lib/access/authorizer.ts'
import type { Principal } from '../../../src/lib/base/principal.ts'
import { isJobHold, mergeOverlapping } from '../../../src/lib/rpc/cleanup-holds.ts'
import type { CleanupHold } from '../../../src/lib/rpc/messages.ts'
import type { CleanupPlan } from '../../log/cleanup/plan.ts'
import type { Partition } from '../partition.ts'

/** Returns the holds that keep any bytes. */
export function reportHolds({ holds }: Pick<CleanupPlan, 'holds'>): CleanupHold[] {
  const keeping = holds.filter(({ bytes, hasYielded }) => bytes > 0 && !hasYielded)
  // A paused log does not ask for its queues, so the holds of jobs are outdated.
  const isStopped = keeping.some(({ kind }) => kind === 'paused')
  return mergeOverlapping(
    keeping
      .filter((hold) => !isStopped || !isJobHold(hold))
      .map(({ bytes, isUnsubscribed, kind, localBytes, name }) => ({
        kind: kind === 'delayed-job' && name === 'unsearched' ? 'job-search' : kind,
        group: kind === 'queue' ? name : '',
        sizeBytes: bytes,
        localBytes,
        ...(isUnsubscribed === true && { unsubscribed: true })
      }))
  )
}

/** Without this, the queues of a log would be reported as unknown until its next cleanup. */
export async function refreshJobHolds({ log }: Partition): Promise<void> {
  if (!log.isOpen) return
  const { holds, unheld } = log.cleanup.plan
  if (!holds.some((hold) => hold.bytes > 0 && isJobHold(hold))) return
  await log.cleanup.refresh('retention', unheld.logStartOffset)
  await log.cleanup.refresh('compaction', unheld.compactionEnd)
}

/** Removes the names of the queues that `principal` may not describe. */
export function visibleHolds(access: Access, principal: Principal, holds: readonly CleanupHold[]): CleanupHold[] {
  const isVisible = (group: string) => group === '' || access.isAuthorized(principal, 'describeGroup', group)
  const unnamed = ({ kind, localBytes, sizeBytes }: CleanupHold) => ({ kind, group: '', sizeBytes, localBytes })
  return mergeOverlapping(holds.map((hold) => (isVisible(hold.group) ? hold : unnamed(hold))))
}
