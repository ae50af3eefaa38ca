// Recognizes the state in which `weir quorum recover` leaves a partition. The ISR known to the surviving controller may
// be stale, so the partition has an empty ISR, and has no leader until all replicas have reported their log end
// offsets.

import type { PartitionImage } from './records.ts'

/**
 * The minimum number of metadata offsets that a quorum recovery skips. It is larger than any lag that the surviving
 * controller could have had.
 */
export const RECOVERY_GAP = 10_000_000

export function awaitsLogEnds({ eligible, isr, leader, leaderEpoch, leaderRecovering }: PartitionImage): boolean {
  return leader === -1 && isr.length === 0 && eligible === undefined && leaderRecovering && leaderEpoch >= RECOVERY_GAP
}
