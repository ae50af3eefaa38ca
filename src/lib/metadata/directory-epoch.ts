// A directory epoch tells the copies of a broker's data directory apart. The broker stores each epoch durably before the
// controller records it, so the current copy always has either the recorded epoch or the next one.

import type { BrokerImage } from './image.ts'

/**
 * A registration's first directory epoch is its broker epoch, which is a metadata offset. Recording an epoch takes a
 * Raft entry, so the following ones stay below the next broker epoch, and no two registrations share one.
 */
export function nextDirectoryEpoch({ directoryEpoch = 0, epoch }: BrokerImage): number {
  return Math.max(epoch, directoryEpoch + 1)
}
