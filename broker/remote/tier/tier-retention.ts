// Applies retention.ms and retention.bytes over both tiers. It only moves the leader's log start offset. The followers,
// the next head and the sweeper follow from that.

import type { LoadNode } from '../../../src/archive/manifest-node.ts'
import { firstSegment } from '../../../src/archive/manifest.ts'
import { assert } from '../../../src/base/assert.ts'
import type { TierHead } from '../../../src/metadata/remote.ts'
import { isExpired, segmentsToDelete, type RetentionInput } from '../../log/retention.ts'
import { needsRecovery } from './head-recovery.ts'
import type { LedTier } from './led-tier.ts'
import type { TierContext } from './tier-context.ts'

/** Resolves with the offset before which all records have expired. `input` has the start of the whole log. */
export async function expiredOffset(load: LoadNode, head: TierHead, input: RetentionInput): Promise<number> {
  const { highWatermark, logStartOffset, segments } = input
  if (input.retentionMs < 0 && input.retentionBytes < 0) return logStartOffset
  // The segments may change while the manifest is read, so the local part is decided first.
  const afterTier = Math.max(logStartOffset, head.endOffset)
  const count = segmentsToDelete({ ...input, logStartOffset: afterTier })
  const localEnd = count === 0 ? 0 : (segments[count]?.baseOffset ?? segments.at(-1)!.nextOffset)
  // A local segment that is partly uploaded counts only with that part, so the total is never too high.
  const notUploaded = segments.filter(({ baseOffset }) => baseOffset >= head.endOffset)
  const totalBytes = notUploaded.reduce((sum, { sizeBytes }) => sum + sizeBytes, head.bytes)
  const kept =
    head.root === undefined || head.endOffset <= logStartOffset
      ? undefined
      : await firstSegment(
          load,
          head.root,
          ({ bytes, endOffset, newestMs }, bytesBefore) =>
            endOffset > logStartOffset && !isExpired(input, newestMs, totalBytes - bytesBefore - bytes)
        )
  return Math.max(logStartOffset, Math.min(kept?.startOffset ?? Math.max(afterTier, localEnd), highWatermark))
}

/** `findLimit` resolves with the offset up to which scheduled jobs allow a deletion that would reach `end`. */
export async function applyRetention(
  context: TierContext,
  tier: LedTier,
  findLimit: (end: number) => Promise<number>
): Promise<void> {
  const { index: partition, log, topic } = tier.partition
  if (!tier.isLeader || !log.retention.isTiered || needsRecovery(context.image(), tier.partition)) return
  const input = { ...log.retention.input, logStartOffset: log.logStartOffset }
  const end = await expiredOffset(context.loadNode, tier.head, input)
  // The holds stop making way if nothing has expired.
  if (end <= log.logStartOffset) {
    log.retention.holds.apply('retention', 0)
    return
  }
  const limit = await findLimit(end)
  const { retentionBytes, retentionMs } = log.retention.input
  if (!tier.isLeader || retentionMs !== input.retentionMs || retentionBytes !== input.retentionBytes) return
  const isForced = limit < end && log.health.isDiskFull && end > log.localLogStartOffset
  const logStartOffset = isForced ? end : Math.min(end, limit)
  if (logStartOffset <= log.logStartOffset) return
  assert(retentionMs >= 0 || retentionBytes >= 0, 'unlimited retention must not delete records')
  assert(logStartOffset <= input.highWatermark, 'retention must delete only committed records')
  const fields = { topic, partition, logStartOffset }
  if (isForced) context.logger.warn('low disk space, deleting expired records that may include scheduled jobs', fields)
  else context.logger.info('tiered records deleted by retention', fields)
  log.retention.deleteRecordsBefore(logStartOffset)
  await log.checkpoint.saveLogStart()
}
