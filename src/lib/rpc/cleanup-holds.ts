// Classifies and adds up the holds that brokers report.

import { groupByKey } from '../base/maps.ts'
import type { CleanupHold } from './messages.ts'

const JOB_KINDS: ReadonlySet<string> = new Set(['queue', 'delayed-job', 'job-search', 'unknown-queues', 'leader'])

/** True for the holds that `queue.hold.enable` controls. */
export function isJobHold({ kind }: { readonly kind: string }): boolean {
  return JOB_KINDS.has(kind)
}

/** Returns one hold for each owner, with the largest first. The holds of different partitions add up. */
export function sumHolds(holds: readonly CleanupHold[]): CleanupHold[] {
  return merge(holds, (a, b) => a + b)
}

/** Like `sumHolds`, for holds that keep the same records. */
export function mergeOverlapping(holds: readonly CleanupHold[]): CleanupHold[] {
  return merge(holds, Math.max)
}

function merge(holds: readonly CleanupHold[], combine: (a: number, b: number) => number): CleanupHold[] {
  return Array.from(groupByKey(holds, ({ group, kind }) => `${kind} ${group}`).values(), (same) =>
    same.reduce((a, b) => ({
      ...same[0]!,
      sizeBytes: combine(a.sizeBytes, b.sizeBytes),
      localBytes: combine(a.localBytes, b.localBytes)
    }))
  ).sort((a, b) => b.sizeBytes - a.sizeBytes)
}
