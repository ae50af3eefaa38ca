// Builds the records that change partitions.

import type { MetadataImage, PartitionImage, TopicImage } from '../../src/metadata/image.ts'
import type { PartitionChangeRecord } from '../../src/metadata/records.ts'
import type { ElectionOutcome } from './election.ts'

/** The changes to one partition. Absent fields are left unchanged. */
export type PartitionUpdate = Omit<PartitionChangeRecord, 'kind' | 'topicId' | 'partition' | 'partitionEpoch'>

export function partitionChange(topic: TopicImage, partition: number, change: PartitionUpdate): PartitionChangeRecord {
  const partitionEpoch = topic.partitions[partition]!.partitionEpoch + 1
  return { kind: 'partitionChange', topicId: topic.id, partition, partitionEpoch, ...change }
}

/** Returns the change that makes `elected` the leader. After an unclean election, the ISR contains only the leader. */
export function electedChange(elected: ElectionOutcome, isr: readonly number[] | undefined): PartitionUpdate {
  if (elected.unclean) return { leader: elected.leader, isr: [elected.leader], leaderRecovering: true }
  return isr === undefined ? { leader: elected.leader } : { leader: elected.leader, isr }
}

export function changePartitions(
  image: MetadataImage,
  decide: (topic: TopicImage, old: PartitionImage) => PartitionUpdate | undefined
): PartitionChangeRecord[] {
  const records: PartitionChangeRecord[] = []
  for (const topic of image.topics.values()) records.push(...changeTopicPartitions(topic, (old) => decide(topic, old)))
  return records
}

export function changeTopicPartitions(
  topic: TopicImage,
  decide: (old: PartitionImage) => PartitionUpdate | undefined
): PartitionChangeRecord[] {
  const records: PartitionChangeRecord[] = []
  for (const [partition, old] of topic.partitions.entries()) {
    const change = decide(old)
    if (change !== undefined) records.push(partitionChange(topic, partition, change))
  }
  return records
}
