// Searches a remote tier for its first segment that is within the retention limits.

import type { StoredHead } from '../../../src/lib/storage/tier-state.ts'
import { isExpired, type RetentionInput } from '../retention.ts'
import type { RemoteRecords } from '../tier/remote-records.ts'
import type { TierExpiry } from './plan.ts'

export interface SearchableTier extends Pick<RemoteRecords, 'findSegment'> {
  readonly head: StoredHead
}

/** Nothing expires in a tier that has not been searched. */
export const NOT_SEARCHED: TierExpiry = { expiredBefore: 0, expiredBytes: 0, isWhole: false }

/** `input` has the start of the whole log. */
export async function findTierExpiry(tier: SearchableTier, input: RetentionInput): Promise<TierExpiry> {
  const { head } = tier
  const { logStartOffset, segments } = input
  if (input.retentionMs < 0 && input.retentionBytes < 0) return NOT_SEARCHED
  if (head.root === undefined || head.endOffset <= logStartOffset) return { ...NOT_SEARCHED, isWhole: true }
  // A local segment that is partly uploaded counts only with that part, so the total is never too high.
  const notUploaded = segments.filter(({ baseOffset }) => baseOffset >= head.endOffset)
  const totalBytes = notUploaded.reduce((sum, { sizeBytes }) => sum + sizeBytes, head.bytes)
  const kept = await tier.findSegment(
    ({ bytes, endOffset, newestMs }, bytesBefore) =>
      endOffset > logStartOffset && !isExpired(input, newestMs, totalBytes - bytesBefore - bytes)
  )
  return kept === undefined
    ? { expiredBefore: head.endOffset, expiredBytes: head.bytes, isWhole: true }
    : { expiredBefore: kept.startOffset, expiredBytes: kept.bytesBefore, isWhole: false }
}
