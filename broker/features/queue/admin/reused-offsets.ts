// Says whether the offset of an acknowledged record can have been given to another record.

import { topicSetting } from '../../../../src/lib/config/resolver.ts'
import { partitionLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { mayHaveExisted } from '../../../../src/lib/metadata/deleted-topic-names.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'

export function mayHaveReusedOffsets(image: MetadataImage, topicId: string, partition: number): boolean {
  const topic = image.topics.get(topicId)
  if (topic === undefined || topic.restored !== undefined || topic.mirror !== undefined) return true
  const leaderEpoch = topic.partitions[partition]?.leaderEpoch ?? 0
  // The setting covers a power loss that precedes the mark. A log is never truncated within a leader epoch.
  const isLosable = topic.hadLosableWrites === true || topicSetting(image, topicId, 'flush.mode') === 'replicated'
  return (
    (isLosable && leaderEpoch > 0) ||
    leaderEpoch >= RECOVERY_GAP ||
    partitionLosses(image, topicId, partition).length > 0 ||
    mayHaveExisted(image.deletedTopicNames, topic.name) ||
    [...image.deletedTopics.values()].some((deleted) => deleted.topic.name === topic.name)
  )
}
