// Truncates a follower's log where it diverges from the leader's (KIP-101, KIP-279). Committed records are removed only
// once the controller has recorded their loss, and are then kept in the quarantine.

import { assert } from '../../../src/lib/base/assert.ts'
import { FEATURE_LEVELS } from '../../../src/lib/base/features.ts'
import { partitionLosses } from '../../../src/lib/metadata/data-loss.ts'
import { partitionOf, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import type { LocalChange } from '../../../src/lib/metadata/local-changes.ts'
import type { Logger, Metrics } from '../../../src/lib/ports.ts'
import type { MissingRecords } from '../../../src/lib/rpc/messages.ts'
import type { RemovalOptions } from '../../log/log-truncation.ts'
import type { Divergence } from './follower-stream.ts'
import type { Partition } from '../partition.ts'

/** Returns the offset of this round of truncation. The next subscription shows whether the logs diverge further back. */
export function truncationOffset({ log }: Partition, diverging: Divergence): number {
  const own = log.epochs.endOffsetFor(diverging.epoch)
  return Math.min(own?.endOffset ?? Infinity, diverging.endOffset, log.logEndOffset)
}

/** Returns the records that a truncation to `fromOffset` would remove, if they are or may be committed. */
export function committedFrom(
  partition: Partition,
  fromOffset: number,
  leaderHighWatermark: number
): MissingRecords | undefined {
  const {
    image: { unverified },
    index,
    leaderEpoch,
    log,
    topicId
  } = partition
  const isCommitted = fromOffset < log.highWatermark
  // After a crash, the high watermark lags by up to one checkpoint.
  const mayBeCommitted =
    unverified !== undefined &&
    fromOffset >= unverified.endOffset &&
    fromOffset < log.logEndOffset &&
    log.epochs.epochAt(fromOffset) < unverified.leaderEpoch
  if (!isCommitted && !mayBeCommitted) return undefined
  const toOffset = isCommitted ? log.highWatermark : -1
  const recordEpoch = log.epochs.epochAt(log.highWatermark - 1)
  return { topicId, partition: index, leaderEpoch, fromOffset, toOffset, recordEpoch, leaderHighWatermark }
}

/** True if a replica that `next` moves away may have the records of a loss that is not yet acknowledged. */
export function mayHoldLostRecords(
  brokerId: number,
  { partition, topicId }: LocalChange,
  previous: MetadataImage,
  next: MetadataImage
): boolean {
  const old = partitionOf(previous, topicId, partition)
  if (old === undefined || !next.topics.has(topicId)) return false
  const inSyncEpoch = old.isr.includes(brokerId) ? old.leaderEpoch : -1
  return partitionLosses(next, topicId, partition).some((loss) => !loss.acknowledged && loss.leaderEpoch > inSyncEpoch)
}

interface TruncationDependencies {
  readonly brokerId: number
  readonly logger: Logger
  readonly metrics: Metrics
  readonly featureLevel: () => number
}

export function truncateDiverged(
  { brokerId, featureLevel, logger, metrics }: TruncationDependencies,
  partition: Partition,
  { isLossRecorded, target }: { readonly target: number; readonly isLossRecorded: boolean }
): Promise<void> {
  const { image, index, leaderEpoch, log, topic } = partition
  const { highWatermark, logEndOffset } = log
  const offset = Math.max(target, log.localLogStartOffset)
  const isCommitted = offset < highWatermark
  assert(!isCommitted || isLossRecorded, 'committed records must not be truncated before their loss is recorded')
  const fields = { topic, partition: index, leader: image.leader, leaderEpoch, offset, logEndOffset, highWatermark }
  logger.info('truncating log that diverges from the leader', fields)
  if (isCommitted) {
    metrics.count('weir_truncated_below_high_watermark_total')
    logger.error('truncating committed records from this replica', fields)
  }
  // Below feature level 3, no election compares the logs. A replica that was absent therefore cannot tell uncommitted
  // records from those that the leader has lost. The former follow most crashes, so this is not recorded as a loss.
  const wasAbsent = !partition.hasBeenInSync || !image.isr.includes(brokerId)
  const isUnverified =
    featureLevel() < FEATURE_LEVELS.diskFaults && wasAbsent && !isLossRecorded && offset < logEndOffset
  if (isUnverified) {
    metrics.count('weir_unverified_truncations_total')
    logger.warn('truncating records that may have been committed', fields)
  }
  const options = removalOptions(partition, isLossRecorded || isUnverified)
  // If the records to be truncated were already compacted, older records with the same keys may be gone, so the log
  // must be rebuilt. Compacted records are truncated only after data loss.
  const lacksRecords = offset < log.compaction.cleanedOffset && !image.isr.includes(brokerId)
  return lacksRecords ? log.truncation.clearForRebuild(0, -1, options) : log.truncation.truncateTo(offset, options)
}

function removalOptions({ hasBeenInSync, image, log }: Partition, isCommitted: boolean): RemovalOptions {
  const quarantine = `the log diverged from that of the leader, broker ${image.leader}`
  // The high watermark lags, most of all after a crash, so records above it may have been committed too.
  if (isCommitted || (image.unclean?.leaderEpoch ?? -1) > log.epochs.latestEpoch)
    return { quarantine, kind: 'committed' }
  return hasBeenInSync ? {} : { quarantine, kind: 'tail' }
}
