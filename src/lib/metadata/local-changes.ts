// Determines which local replicas a broker must delete, stop, lead, follow or update after a metadata change.

import type { MetadataChanges } from './changes.ts'
import type { MetadataImage, TopicImage } from './image.ts'
import type { PartitionImage } from './records.ts'

/**
 * The action that a broker must take for one replica:
 * - `delete`: the topic was deleted, or the broker is no longer a replica. The broker deletes its data.
 * - `stop`: the broker is still a replica, but the partition has no leader.
 * - `lead`, `follow`: the broker becomes the leader or a follower in a leader epoch that is new to it.
 * - `update`: the ISR or replica set changed within a leader epoch. This must not reset any state (KAFKA-13790).
 */
export type LocalChangeKind = 'delete' | 'stop' | 'lead' | 'follow' | 'update'

export interface LocalChange {
  readonly kind: LocalChangeKind
  readonly topicId: string
  readonly topic: string
  readonly partition: number
  /** The partition state to act on. For a deleted topic, this is the last known state. */
  readonly image: PartitionImage
}

const ORDER: readonly LocalChangeKind[] = ['delete', 'stop', 'lead', 'follow', 'update']

/**
 * Returns the changes for `brokerId`. Deletions come first, to free the directory for a topic that was re-created under
 * the same name.
 */
export function localChanges(
  brokerId: number,
  delta: MetadataChanges,
  previous: MetadataImage,
  next: MetadataImage
): readonly LocalChange[] {
  const changes: LocalChange[] = []
  for (const topic of delta.deletedTopics.values()) changes.push(...deletions(brokerId, topic))
  for (const topicId of delta.changedTopicIds) {
    const topic = next.topics.get(topicId)!
    const old = previous.topics.get(topicId)
    for (const partition of delta.changedPartitions(topicId)) {
      const image = topic.partitions[partition]!
      const before = old?.partitions[partition]
      const kind = changeOf(brokerId, before, image)
      if (kind !== undefined) changes.push({ kind, topicId, topic: topic.name, partition, image })
    }
  }
  return changes.sort((a, b) => ORDER.indexOf(a.kind) - ORDER.indexOf(b.kind))
}

function deletions(brokerId: number, topic: TopicImage): LocalChange[] {
  return topic.partitions
    .map((image, partition) => ({ kind: 'delete' as const, topicId: topic.id, topic: topic.name, partition, image }))
    .filter(({ image }) => image.replicas.includes(brokerId))
}

function changeOf(
  brokerId: number,
  before: PartitionImage | undefined,
  after: PartitionImage
): LocalChangeKind | undefined {
  const hosted = before?.replicas.includes(brokerId) === true
  if (!after.replicas.includes(brokerId)) return hosted ? 'delete' : undefined
  if (hosted && before.leaderEpoch === after.leaderEpoch) return 'update'
  if (after.leader === -1) return 'stop'
  return after.leader === brokerId ? 'lead' : 'follow'
}
