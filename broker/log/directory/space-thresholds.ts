// The order in which a broker gives things up as its volume fills.

import { lowSpaceBytes } from '../../../src/lib/base/low-space.ts'

const MOVE_MARGIN_BYTES_MAX = 256 * 1024 * 1024

/** Returns the free bytes below which each step applies, highest first. `limitBytes` is log.min.free.bytes. */
export function spaceThresholds(totalBytes: number, limitBytes: number) {
  const moves = limitBytes + Math.min(limitBytes, MOVE_MARGIN_BYTES_MAX)
  const margin = lowSpaceBytes(totalBytes)
  return {
    /** Deleted topics and retired segments are erased, and retention is checked every second. */
    deletedFiles: moves + margin,
    /** Once `queueHolds` applies, it does so up to here, so that a held topic does not stop and start every second. */
    queueHoldsEnd: moves + margin * 0.75,
    /** Abandoned queues yield, and held partitions reject writes. The remaining margin lets compaction rewrite them. */
    queueHolds: moves + margin * 0.5,
    /** Moves to this broker pause, and quarantined records are erased. */
    moves,
    /** Holds that yield, such as a backup's, are ignored. Leadership moves away, or producers are rejected. */
    writes: limitBytes,
    /** Coordinators stop writing. They outlast producers, because a queue must store its progress to release its hold. */
    coordinatorWrites: limitBytes * 0.75,
    /** Replication and compaction stop. A log needs the rest for its checkpoints, to be recovered or trimmed. */
    appends: Math.floor(limitBytes / 2)
  } as const
}
