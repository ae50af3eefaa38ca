// What the sweeper of tier objects needs to know about the retained restore points.

import type { TierHead } from '../../src/metadata/remote.ts'

/** The oldest retained restore point. No retained or future point refers to an earlier state. */
export interface SweepFloor {
  /** No such point has a topic that was purged at or before this offset. */
  readonly metadataOffset: number
  /** No such point has an earlier head. It is NO_TIER if the partition is unknown. */
  headOf(topicId: string, partition: number): TierHead
}

/** Resolves with undefined if the current archive has no restore point yet. The result may be stale. */
export type LoadSweepFloor = () => Promise<SweepFloor | undefined>
