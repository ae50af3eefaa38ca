// Records the jobs that compaction removes without a hold. A queue that finds the gap later cannot tell whether it had
// jobs, markers or aborted records, or whether it is older than the queue.

import type { DelayingQueue } from '../../../src/rpc/messages.ts'
import type { RemovedRecords } from '../../log/cleanup/hold.ts'
import type { Partition } from '../../replica/partition.ts'
import type { JobView, JobViews } from '../jobs/job-view.ts'
import { ignoreFault } from './queue-table.ts'

/** Loads the queues that may lose jobs. Call the result at the moment of the removal. */
export async function prepareLosses(
  shares: Pick<JobViews, 'openView'>,
  { index: partition, topicId }: Partition,
  queues: readonly DelayingQueue[],
  removed: RemovedRecords
): Promise<() => void> {
  // Loading a queue without a position would give it one.
  const behind = queues.filter(
    ({ partitions, positions }) => partitions.includes(partition) && positions[partition]!.firstOffset <= removed.last
  )
  const views = await Promise.all(
    behind.map(({ group }) => shares.openView(group, { topicId, partition }).catch(ignoreFault))
  )
  return () => {
    for (const view of views) if (view !== undefined) noteLoss(view, removed)
  }
}

/** Only the two ends are known to have had records. Unread jobs are the newest, so they include the last one. */
function noteLoss(view: JobView, { first, last }: RemovedRecords): void {
  if (!needsRecord(view, last) && !needsRecord(view, first)) return
  view.states.noteLost('compacted', { first: Math.max(first, view.states.startOffset), last })
  view.onChanged()
}

function needsRecord({ dead, partition, schedule, states }: JobView, offset: number): boolean {
  if (offset < partition.log.logStartOffset || dead.redriven.has(offset)) return false
  const state = offset < states.endOffset ? schedule.jobs.find(offset)?.state : 'ready'
  return state !== undefined && state !== 'running' && state !== 'dead'
}
