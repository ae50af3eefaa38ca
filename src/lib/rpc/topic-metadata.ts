// Builds the `TopicMetadata` message from the metadata image. Shared by brokers and controllers.

import type { PartitionMetadata, TopicMetadata } from './messages.ts'
import { okStatus } from './status-codec.ts'

/** The fields of a partition in the metadata image that are visible to clients. */
export interface PartitionState {
  readonly leader: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly eligible?: readonly number[] | undefined
}

const NO_REPLICAS: readonly number[] = []

export function partitionMetadata(partition: number, state: PartitionState): PartitionMetadata {
  const { leader, leaderEpoch, partitionEpoch, replicas, isr, eligible = NO_REPLICAS } = state
  return { partition, leader, leaderEpoch, partitionEpoch, replicas, isr, eligible }
}

export function topicMetadata(
  topic: {
    readonly id: string
    readonly name: string
    readonly partitions: readonly PartitionState[]
  },
  internal: boolean
): TopicMetadata {
  return {
    status: okStatus,
    name: topic.name,
    topicId: topic.id,
    internal,
    partitions: topic.partitions.map((state, index) => partitionMetadata(index, state))
  }
}
