// The rules for backup-only heads, which put the segments of a topic that is not tiered into the bucket. No replica
// relies on such a head, so it can be replaced by an empty one at any time. The backup then uses packs instead.

import { archiveIdOf } from '../../../src/lib/archive/keys.ts'
import { supports } from '../../../src/lib/base/features.ts'
import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { clusterLayers, mayBeCompacted, topicLayers } from '../../../src/lib/config/resolver.ts'
import { isInternalTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { isFiltered } from '../../../src/lib/metadata/filtered-topics.ts'
import { NO_CONFIGS, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import {
  changedHeads,
  currentArchive,
  finalHead,
  NO_TIER,
  tierHeadOf,
  type TierHead
} from '../../../src/lib/metadata/remote.ts'
import { isRestoring } from '../../../src/lib/metadata/restore.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import { isExcluded } from './excluded-topics.ts'

const verdicts = new WeakMap<MetadataImage, Map<string, boolean>>()

/** False if the backup must be able to rewrite the topic's batches, or must not have them. */
export function backsUpSegments(image: MetadataImage, topicId: string): boolean {
  const known = getOrCreate(verdicts, image, () => new Map<string, boolean>())
  return getOrCreate(known, topicId, () => {
    const topic = image.topics.get(topicId)
    if (topic === undefined || !supports(image, 'backupHeads') || isRestoring(image)) return false
    if (isInternalTopic(image, topic.name) || isExcluded(image, topic) || isFiltered(image, topic)) return false
    return !mayBeCompacted(topicLayers(false, image.configs.topics.get(topicId) ?? NO_CONFIGS, clusterLayers(image)))
  })
}

/** True if the metadata shows that no further restore point will use the segments of a backup-only head. */
export function isObsolete(image: MetadataImage, topicId: string, { isBackupOnly, root }: TierHead): boolean {
  if (isBackupOnly !== true || root === undefined) return false
  // A deleted topic may return.
  const isUnwanted = image.topics.has(topicId) && !backsUpSegments(image, topicId)
  return isUnwanted || archiveIdOf(root.key) !== currentArchive(image)?.id
}

/** True if every batch of the log is on this disk, as it was written. */
export function isWhole({ compaction, localLogStartOffset, logStartOffset }: PartitionLog): boolean {
  // A broker's configuration file can enable compaction, and a new replica has no record of what its leader had removed.
  if (compaction.isEnabled) return false
  return Math.max(localLogStartOffset, compaction.appliedOffset) <= logStartOffset
}

/** True if the log has the records and outcomes of a backup-only head. An unclean election or compaction can end that. */
export function continuesHead(
  log: PartitionLog,
  { basis, startOffset }: Pick<TierHead, 'startOffset' | 'basis'>
): boolean {
  return isWhole(log) && startOffset <= log.logStartOffset && basis !== undefined && log.tier.contains(basis)
}

/**
 * Returns `image` with the backup-only heads of `before`. A head that was committed during a cut may reach beyond it,
 * and unlike a tier, the log still has the records after the earlier one.
 */
export function withEarlierHeads(image: MetadataImage, before: MetadataImage): MetadataImage {
  const heads = new Map(image.remote.heads)
  let isChanged = false
  for (const { head, partition, topicId } of changedHeads(before.remote, image.remote)) {
    const earlier = tierHeadOf(before, topicId, partition)
    if (!head.isBackupOnly || finalHead(earlier).root !== undefined) continue
    const ofTopic = new Map(heads.get(topicId))
    if (earlier === NO_TIER) ofTopic.delete(partition)
    else ofTopic.set(partition, earlier)
    heads.set(topicId, ofTopic)
    isChanged = true
  }
  return isChanged ? { ...image, remote: { ...image.remote, heads } } : image
}
