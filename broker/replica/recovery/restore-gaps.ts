// Removes the batches that a replica downloaded as the leader of a restore, and that a later leader has given up.
// Replication cannot detect them, because their substitutes may have the same epoch.

import { noop } from '../../../src/lib/base/async.ts'
import type { RestoreGap } from '../../../src/lib/metadata/restore.ts'
import { baseOffset, batchBytes } from '../../../src/lib/records/batch.ts'
import { isLossPadding, isSubstituteMarker } from '../../../src/lib/records/padding.ts'
import type { PartitionLog } from '../../log/partition-log.ts'

const READ_BYTES = 64 * 1024

/** `gaps` are those of the whole topic. No append may run concurrently. */
export async function truncateAtGaps(log: PartitionLog, index: number, gaps: readonly RestoreGap[]): Promise<void> {
  for (const gap of gaps) {
    // A gap starts at a leader's log end, so the batches that it replaces were never committed.
    if (gap.partition !== index || gap.fromOffset < log.highWatermark) continue
    // The log itself reports a failed read, and is then repaired from another replica.
    if (await hasOriginals(log, gap).catch(noop)) await log.truncation.truncateTo(gap.fromOffset)
  }
}

async function hasOriginals(log: PartitionLog, { fromOffset, toOffset }: RestoreGap): Promise<boolean> {
  const endOffset = log.logEndOffset
  for (let offset = fromOffset; offset < Math.min(toOffset, endOffset);) {
    const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes: READ_BYTES, atLeastOneBatch: true })
    for (let at = 0; at < bytes.length && baseOffset(bytes, at) < toOffset; at += batchBytes(bytes, at))
      if (!isLossPadding(bytes, at) && !isSubstituteMarker(bytes, at)) return true
    if (nextOffset <= offset) break
    offset = nextOffset
  }
  return false
}
