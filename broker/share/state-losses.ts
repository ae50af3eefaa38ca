// Finds the recorded losses of the coordinators' topic, after which a queue's state can be outdated, partial or gone.

import { getOrCreate } from '../../src/base/maps.ts'
import { coordinatorTopic } from '../../src/metadata/coordinator-topic.ts'
import { dataLosses, partitionLosses, type DataLoss } from '../../src/metadata/data-loss.ts'
import type { MetadataImage } from '../../src/metadata/image.ts'
import { partitionOfId } from '../../src/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../src/metadata/topic-name.ts'

const answers = new WeakMap<MetadataImage, boolean>()

export function stateLossesOf(image: MetadataImage, groupId: string): readonly DataLoss[] {
  const topic = coordinatorTopic(image, OFFSETS_TOPIC)
  return topic === undefined ? [] : partitionLosses(image, topic.id, partitionOfId(groupId, topic.partitions.length))
}

/** True until an operator has acknowledged every loss that may have made a coordinator forget a queue. */
export function mayHaveLostQueues(image: MetadataImage): boolean {
  return getOrCreate(answers, image, () => {
    const id = coordinatorTopic(image, OFFSETS_TOPIC)?.id
    return dataLosses(image).some(({ acknowledged, topicId }) => topicId === id && !acknowledged)
  })
}
