// Predicts what retention limits would remove from a log, over both tiers. Nothing is deleted on the basis of this.

import type { LogCore } from '../log-core.ts'
import { isExpired, segmentsToDelete, type RetentionInput } from '../retention.ts'
import { searchRemote } from './tiered-reads.ts'

export interface Expiry {
  /** The log start offset after the limits have been applied. */
  readonly offset: number
  /** The approximate size of the remaining batches, with each counted once. */
  readonly retainedBytes: number
}

/** Rejects with RemoteReadError. */
export async function predictExpiry(core: LogCore, input: RetentionInput): Promise<Expiry> {
  const { localStartOffset, logStartOffset, segments, tierHead: head } = core
  if (logStartOffset < localStartOffset) {
    const { retentionBytes, retentionMs } = input
    const totalBytes = head!.bytes + segments.estimateBytesFrom(head!.endOffset)
    if (retentionMs < 0 && retentionBytes < 0) return { offset: logStartOffset, retainedBytes: totalBytes }
    const kept = await searchRemote(core, (remote) =>
      remote.findSegment(
        ({ bytes, endOffset, newestMs }, bytesBefore) =>
          endOffset > logStartOffset && !isExpired(input, newestMs, totalBytes - bytesBefore - bytes)
      )
    )
    if (kept !== undefined) {
      return { offset: Math.max(kept.startOffset, logStartOffset), retainedBytes: totalBytes - kept.bytesBefore }
    }
  }
  const end = segments.all[segmentsToDelete(input)]?.baseOffset ?? core.logEndOffset
  const offset = Math.max(end, localStartOffset)
  return { offset, retainedBytes: segments.estimateBytesFrom(offset) }
}
