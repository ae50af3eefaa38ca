// Reconciles a leader with its tier when one of them has gone back in time: the log, after an unclean election or the
// loss of a disk, or the metadata, after a quorum recovery or a metadata restore.

import { segmentAt } from '../../../src/archive/manifest.ts'
import { readSegmentIndex } from '../../../src/archive/segment-index.ts'
import { Semaphore } from '../../../src/base/async.ts'
import type { MetadataImage } from '../../../src/metadata/image.ts'
import { NO_TIER, recoveredSequence, tierHeadOf, type TierHead } from '../../../src/metadata/remote.ts'
import type { LeaderPreparation, PreparationRun } from '../../replica/leader-preparations.ts'
import type { Partition } from '../../replica/partition.ts'
import type { TierContext } from './tier-context.ts'

/** Followers may have stored a few more heads than the leader, and they ignore a head with a lower sequence. */
const SEQUENCE_MARGIN = 1_000
const CONCURRENT_RESTARTS = 16

/** True if the partition may have had a later head than the one in the metadata. */
export function needsRecovery(image: MetadataImage, partition: Partition): boolean {
  const committed = tierHeadOf(image, partition.topicId, partition.index)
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
  const [image, { index, log, topicId }] = [context.image(), partition]
  const published = await context.points.rolledBackHeads(image, topicId, index)
  const [committed, stored] = [tierHeadOf(image, topicId, index), log.tier.head ?? NO_TIER]
  const newest = newestOf([committed, stored, ...published.filter((head) => log.tier.contains(head))])
  const sequence = Math.max(recoveredSequence(image), newest.sequence + SEQUENCE_MARGIN)
  return { ...(needsStoredHead(partition, newest) ? stored : newest), sequence }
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
      if (predatesRollback(run.partition)) {
        const heads = await context.points.rolledBackHeads(context.image(), topicId, index)
        await run.change(() => log.tier.setHead(newestOf(heads)))
      }
      await slots.run(() => restartAtHead(context, run))
    }
  }
}

async function restartAtHead({ archives, loadNode, logger }: TierContext, run: PreparationRun): Promise<void> {
  const { conflict, index: partition, log, topic } = run.partition
  if (run.signal.aborted || !log.tier.needsRestart) return
  const head = log.tier.head!
  const last = await segmentAt(loadNode, head.root!, head.endOffset - 1)
  const { epochs, producers } = await readSegmentIndex(archives, last!.ref)
  await run.change(() => {
    const offset = head.endOffset
    logger.info('restarting the log at the end of its remote tier', {
      topic,
      partition,
      logEndOffset: log.logEndOffset,
      offset
    })
    const quarantine = conflict && 'the log diverges from its remote tier'
    return log.truncation.restart({ offset, logStartOffset: head.startOffset, epochs, head, producers, quarantine })
  })
}
