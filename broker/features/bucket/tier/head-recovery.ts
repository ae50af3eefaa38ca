// Reconciles a leader with its tier when one of them has gone back in time: the log, after an unclean election or the
// loss of a disk, or the metadata, after a quorum recovery or a metadata restore.

import { segmentAt } from '../../../../src/lib/archive/manifest.ts'
import { readSegmentIndex } from '../../../../src/lib/archive/segment-index.ts'
import { Semaphore } from '../../../../src/lib/base/async.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import {
  finalHead,
  NO_TIER,
  recoveredSequence,
  tierHeadOf,
  type TierHead
} from '../../../../src/lib/metadata/remote.ts'
import { ObjectStoreError } from '../../../../src/lib/ports.ts'
import { encodeProducers } from '../../../../src/lib/storage/producer-snapshot.ts'
import type { LeaderPreparation, PreparationRun } from '../../../replica/leader-preparations.ts'
import type { Partition } from '../../../replica/partition.ts'
import { isTierDiscarded } from '../../../replica/topic-log-config.ts'
import type { TierContext } from './tier-context.ts'

/** Followers may have stored a few more heads than the leader, and they ignore a head with a lower sequence. */
const SEQUENCE_MARGIN = 1_000
const CONCURRENT_RESTARTS = 16

export function isDiscarded(context: TierContext, { config }: Partition): boolean {
  return isTierDiscarded(config, context.config['log.cleanup.paused'])
}

/** True if the partition may have had a later head than the one in the metadata. */
export function needsRecovery(image: MetadataImage, partition: Partition): boolean {
  const committed = finalHead(tierHeadOf(image, partition.topicId, partition.index))
  const known = Math.max(recoveredSequence(image), partition.log.tier.head?.sequence ?? 0)
  return committed.sequence < known || needsStoredHead(partition, committed)
}

/** True if another leader has recovered an earlier head than the one for which this replica deleted segments. */
function needsStoredHead({ log }: Partition, { discardedOffset, endOffset }: TierHead): boolean {
  const start = log.localLogStartOffset
  return Math.max(log.logStartOffset, endOffset, discardedOffset) < start && start <= log.tier.endOffset
}

/** Resolves with the latest head that the log continues, under a sequence that has never been used. */
export async function recoverHead(context: TierContext, partition: Partition): Promise<TierHead> {
  const image = context.image()
  const { index, log, topicId } = partition
  const published = await context.points.rolledBackHeads(image, topicId, index).catch((error: unknown) => {
    // A leader that needs the old archive has read it before it began to serve. It may have been deleted since.
    if (error instanceof ObjectStoreError && error.code === 'missing') return []
    throw error
  })
  const committed = finalHead(tierHeadOf(image, topicId, index))
  const stored = log.tier.head ?? NO_TIER
  const newest = newestOf([committed, stored, ...published.filter((head) => log.tier.contains(head))])
  const sequence = Math.max(recoveredSequence(image), newest.sequence + SEQUENCE_MARGIN)
  const isBackupOnly = newest === NO_TIER && !partition.config['remote.storage.enable']
  return { ...(needsStoredHead(partition, newest) ? stored : newest), sequence, ...(isBackupOnly && { isBackupOnly }) }
}

function newestOf(heads: readonly TierHead[]): TierHead {
  return heads.reduce((newest, head) => (head.sequence > newest.sequence ? head : newest), NO_TIER)
}

/** Keeps a leader from reusing offsets that are in the bucket. */
export function tierPreparation(context: TierContext): LeaderPreparation {
  const slots = new Semaphore(CONCURRENT_RESTARTS)
  const predatesRollback = ({ log: { tier } }: Partition) =>
    tier.head !== undefined && tier.head.sequence < recoveredSequence(context.image())
  return {
    isNeeded: (partition) => partition.log.tier.needsRestart || predatesRollback(partition),
    prepare: async (run) => {
      const { index, log, topicId } = run.partition
      if (predatesRollback(run.partition) && !isDiscarded(context, run.partition)) {
        const heads = await context.points.rolledBackHeads(context.image(), topicId, index)
        await run.change(() => log.tier.setHead(newestOf(heads)))
      }
      await slots.run(() => restartAtHead(context, run))
    }
  }
}

async function restartAtHead(context: TierContext, run: PreparationRun): Promise<void> {
  const { conflict, index: partition, log, topic } = run.partition
  if (run.signal.aborted || !log.tier.needsRestart) return
  const head = log.tier.head!
  // A discarded tier is not read, which is the way out if its objects are lost.
  const isGivenUp = isDiscarded(context, run.partition)
  const last = isGivenUp ? undefined : await segmentAt(context.loadNode, head.root!, head.endOffset - 1)
  const { epochs, producers } = isGivenUp
    ? { epochs: [], producers: encodeProducers([]) }
    : await readSegmentIndex(context.archives, last!.ref)
  await run.change(() => {
    // A restore may have dropped a borrowed head meanwhile.
    if (log.tier.endOffset < 0) return undefined
    const offset = head.endOffset
    context.logger.info('restarting the log at the end of its remote tier', {
      topic,
      partition,
      logEndOffset: log.logEndOffset,
      offset
    })
    const logStartOffset = isGivenUp ? offset : head.startOffset
    const quarantine = isGivenUp
      ? 'the log lacks the end of its discarded remote tier'
      : conflict && 'the log diverges from its remote tier'
    return log.truncation.restart({ offset, logStartOffset, epochs, head, producers, quarantine })
  })
}
