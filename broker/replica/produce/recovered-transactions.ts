// Recognizes the transactions that have been open since before a recovery of the metadata, which may have lost their
// outcome.

import { RECOVERY_GAP } from '../../../src/lib/metadata/recovered-partition.ts'
import type { PartitionLog } from '../../log/partition-log.ts'

/**
 * Returns the leader epoch of the record at `offset` if it was produced before a recovery, which raises the leader
 * epoch by about the gap. Otherwise returns Infinity.
 */
export function epochBeforeRecovery(log: PartitionLog, leaderEpoch: number, offset = Infinity): number {
  if (offset === Infinity || leaderEpoch < RECOVERY_GAP / 2) return Infinity
  const epoch = log.epochs.epochAt(Math.max(offset, log.logStartOffset))
  const isCopied = log.copy !== undefined && epoch < log.copy.firstLocalEpoch
  return !isCopied && leaderEpoch - epoch > RECOVERY_GAP / 2 ? epoch : Infinity
}
