// Locates the coordinator of a group id or transactional id: the partition of the internal topic that stores its state,
// and the leader of that partition.

import { coordinatorTopic } from '../../src/lib/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/lib/metadata/image.ts'
import { partitionOfId } from '../../src/lib/metadata/partition-of-id.ts'

export interface CoordinatorLocation {
  readonly topic: string
  readonly partition: number
  /** The broker id of the leader, or -1 if the partition has no leader. */
  readonly leader: number
}

/** Returns undefined if the internal topic does not exist yet. */
export function coordinatorPartition(image: MetadataImage, topic: string, id: string): CoordinatorLocation | undefined {
  const partitions = coordinatorTopic(image, topic)?.partitions
  if (partitions === undefined) return undefined
  const partition = partitionOfId(id, partitions.length)
  return { topic, partition, leader: partitions[partition]!.leader }
}
