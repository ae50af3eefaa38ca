// Finds the recorded losses of the coordinators' topic, after which a queue's state can be outdated, partial or gone.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { coordinatorTopic } from '../../../src/lib/metadata/coordinator-topic.ts'
import { dataLosses, partitionLosses, type DataLoss } from '../../../src/lib/metadata/data-loss.ts'
import type { MetadataImage } from '../../../src/lib/metadata/image.ts'
import { partitionOfId } from '../../../src/lib/metadata/partition-of-id.ts'
import { OFFSETS_TOPIC } from '../../../src/lib/metadata/topic-name.ts'
import { isReportingLoss } from '../../replica/recovery/own-loss.ts'
import type { ReplicaManager } from '../../replica/replica-manager.ts'

interface Coordinator {
  readonly replicas: Pick<ReplicaManager, 'partition'>
  image(): MetadataImage
}

const answers = new WeakMap<MetadataImage, boolean>()

export function stateLossesOf(image: MetadataImage, groupId: string): readonly DataLoss[] {
  const topic = coordinatorTopic(image, OFFSETS_TOPIC)
  return topic === undefined ? [] : partitionLosses(image, topic.id, partitionOfId(groupId, topic.partitions.length))
}

export function isAnyOpen(losses: readonly DataLoss[]): boolean {
  return losses.some(({ acknowledged }) => !acknowledged)
}

/** True until an operator has acknowledged every loss that may have made a coordinator forget a queue. */
export function mayHaveLostQueues(image: MetadataImage): boolean {
  return getOrCreate(answers, image, () => {
    const id = coordinatorTopic(image, OFFSETS_TOPIC)?.id
    return dataLosses(image).some(({ acknowledged, topicId }) => topicId === id && !acknowledged)
  })
}

/** True if a coordinator partition that this broker leads has a loss that is unacknowledged, or not even recorded. */
export function hasOpenLossIn(deps: Coordinator, index: number): boolean {
  const id = coordinatorTopic(deps.image(), OFFSETS_TOPIC)?.id ?? ''
  const replica = deps.replicas.partition(id, index)
  return (replica !== undefined && isReportingLoss(replica)) || isAnyOpen(partitionLosses(deps.image(), id, index))
}

export function hasOpenLossOf(deps: Coordinator, groupId: string): boolean {
  const topic = coordinatorTopic(deps.image(), OFFSETS_TOPIC)
  return topic !== undefined && hasOpenLossIn(deps, partitionOfId(groupId, topic.partitions.length))
}
