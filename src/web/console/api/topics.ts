// The JSON types of the routes for topics and partitions.

import type { PartitionReplicas, ReplicaDescription, TopicDescription, TopicListing } from '../../../client/types.ts'
import type { Page } from './responses.ts'

export interface TopicCondition {
  readonly leaderless: number
  /** The number of partitions that have a leader, but fewer in-sync replicas than their replication factor. */
  readonly underReplicated: number
  /** The sum of the largest replica of each partition. Absent if it is not fully known, or the user may not see it. */
  readonly sizeBytes?: number | undefined
  /** The number of retained offsets, which includes transaction markers and compacted records. Absent if unknown. */
  readonly records?: number | undefined
  /** Set if a partition rejects writes because of held records. It needs the same permission as `sizeBytes`. */
  readonly rejectsWrites?: true
}

export type TopicRow = TopicListing & TopicCondition

/** `GET /topics?show=`. */
export interface TopicList extends Page<TopicRow> {
  readonly counts: Readonly<Record<TopicFilter, number>>
}

/** `user` selects the topics that are not internal. */
export type TopicFilter = 'user' | 'unhealthy' | 'internal'

/** `GET /topics/:name`. */
export interface TopicSummary extends TopicCondition {
  readonly topicId: string
  readonly internal: boolean
  readonly partitions: number
  readonly replicationFactor: number
  /** The size of the records in the bucket. Absent unless the topic is tiered. */
  readonly remoteBytes?: number | undefined
  readonly mirror?: TopicDescription['mirror']
}

export interface ReplicaRow extends Omit<ReplicaDescription, 'error'> {
  readonly error?: string | undefined
}

/** An item of `GET /topics/:name/partitions?show=`. */
export interface PartitionRow extends Omit<PartitionReplicas, 'replicas'> {
  readonly replicas: readonly ReplicaRow[]
  /** True if only the new replicas of a move are out of sync. */
  readonly moving: boolean
}
