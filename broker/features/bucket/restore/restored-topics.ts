// Selects the topics of a restore point that a restore creates.

import { partitionKey, type PartitionBackup } from '../../../../src/lib/archive/backup/partition-index.ts'
import type { RestorePoint } from '../../../../src/lib/archive/backup/point.ts'
import { byText } from '../../../../src/lib/base/compare.ts'
import { isInternalTopic } from '../../../../src/lib/metadata/coordinator-topic.ts'
import type { TopicImage } from '../../../../src/lib/metadata/image.ts'
import { replicationFactor } from '../../../../src/lib/metadata/reassignment.ts'
import { tierHeadOf, type TierHead } from '../../../../src/lib/metadata/remote.ts'
import { INTERNAL_TOPICS, OFFSETS_TOPIC } from '../../../../src/lib/metadata/topic-name.ts'

export interface SelectedTopic extends TopicImage {
  readonly replicationFactor: number
  /** Indexed by partition. An excluded partition that had no leader has none. */
  readonly backups: readonly (PartitionBackup | undefined)[]
}

/** The offsets topic comes last, because a group coordinator deletes the offsets of topics that do not exist. */
export function selectTopics(
  { image, partitions }: Pick<RestorePoint, 'image' | 'partitions'>,
  names: readonly string[]
): readonly SelectedTopic[] {
  const named = new Set(names)
  const isSelected = (name: string) =>
    isInternalTopic(image, name)
      ? INTERNAL_TOPICS.get(name)?.isRestored === true
      : names.length === 0 || named.has(name)
  return [...image.topics.values()]
    .filter(({ name }) => isSelected(name))
    .sort((a, b) => Number(a.name === OFFSETS_TOPIC) - Number(b.name === OFFSETS_TOPIC) || byText(a.name, b.name))
    .map((topic) => ({
      ...topic,
      replicationFactor: Math.max(...topic.partitions.map(replicationFactor)),
      backups: topic.partitions.map((_, partition) => partitions.get(partitionKey({ topicId: topic.id, partition })))
    }))
}

/** Returns the head of the segments that precede the partition's chain, if it needs any. */
export function inheritedHead({ image }: RestorePoint, backup: PartitionBackup | undefined): TierHead | undefined {
  if (backup === undefined || backup.baseOffset <= backup.logStartOffset) return undefined
  return tierHeadOf(image, backup.topicId, backup.partition)
}

/** Like `inheritedHead`, but only for a tier, which the restored partition can keep reading in the bucket. */
export function borrowedHead(point: RestorePoint, backup: PartitionBackup | undefined): TierHead | undefined {
  const head = inheritedHead(point, backup)
  return head?.isBackupOnly ? undefined : head
}
