// Says whether the offset of a record that all in-sync replicas had flushed can have been given to another record.

import { partitionLosses } from '../../../../src/lib/metadata/data-loss.ts'
import { mayHaveExisted } from '../../../../src/lib/metadata/deleted-topic-names.ts'
import type { MetadataImage } from '../../../../src/lib/metadata/image.ts'
import { RECOVERY_GAP } from '../../../../src/lib/metadata/recovered-partition.ts'

export function mayHaveReusedOffsets(image: MetadataImage, topicId: string, partition: number): boolean {
  const topic = image.topics.get(topicId)
  if (topic === undefined || topic.restored !== undefined || topic.mirror !== undefined) return true
  return (
    (topic.partitions[partition]?.leaderEpoch ?? 0) >= RECOVERY_GAP ||
    partitionLosses(image, topicId, partition).length > 0 ||
    mayHaveExisted(image.deletedTopicNames, topic.name) ||
    [...image.deletedTopics.values()].some((deleted) => deleted.topic.name === topic.name)
  )
}
