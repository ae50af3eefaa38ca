// The state in which `weir quorum recover` leaves a partition. The ISR that the surviving controller knew may be out of
// date, so the partition has none, and no leader until all replicas have said where their logs end.

import type { PartitionImage } from './records.ts'

/** A recovery skips at least so many metadata offsets: more than the survivor can have missed. */
export const RECOVERY_GAP = 10_000_000

export function awaitsLogEnds({ isr, leader, leaderEpoch, leaderRecovering }: PartitionImage): boolean {
  return leader === -1 && isr.length === 0 && leaderRecovering && leaderEpoch >= RECOVERY_GAP
}
