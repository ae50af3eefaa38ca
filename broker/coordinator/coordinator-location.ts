// Where a coordinator keeps what belongs to an id: its partition of an internal topic, and the broker that leads that.

import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { partitionOfId } from './partition-of-id.ts'

export interface CoordinatorLocation {
  readonly topic: string
  readonly partition: number
  /** Broker id; -1 = none now. */
  readonly leader: number
}

/** Undefined while there is no such topic. */
export function coordinatorPartition(image: MetadataImage, topic: string, id: string): CoordinatorLocation | undefined {
  const partitions = coordinatorTopic(image, topic)?.partitions
  if (partitions === undefined) return undefined
  const partition = partitionOfId(id, partitions.length)
  return { topic, partition, leader: partitions[partition]!.leader }
}
