// Queries about deleted topics that can still be undeleted. See docs/internals/undelete.md.

import { groupByKey } from '../base/maps.ts'
import type { DeletedTopic, MetadataImage, TopicImage } from './image.ts'
import type { MissedMarker } from './records.ts'

/** The expiry of a topic that only an operator may purge. It is the greatest valid date. */
export const NEVER_EXPIRES_MS = 8.64e15
/** The maximum length of `TopicImage.missedMarkers`. */
export const MISSED_MARKERS_MAX = 5_000

const indexes = new WeakMap<MetadataImage['deletedTopics'], ReadonlyMap<string, readonly DeletedTopic[]>>()

/** Returns the deleted topics that had this name, most recently deleted first. */
export function deletedTopicsNamed({ deletedTopics }: MetadataImage, name: string): readonly DeletedTopic[] {
  if (deletedTopics.size === 0) return []
  let index = indexes.get(deletedTopics)
  if (index === undefined) {
    index = groupByKey(inDeletionOrder({ deletedTopics }).toReversed(), ({ topic }) => topic.name)
    indexes.set(deletedTopics, index)
  }
  return index.get(name) ?? []
}

export function inDeletionOrder({ deletedTopics }: Pick<MetadataImage, 'deletedTopics'>): DeletedTopic[] {
  return [...deletedTopics.values()].sort(
    (a, b) => a.deletedOffset - b.deletedOffset || (a.topic.id < b.topic.id ? -1 : 1)
  )
}

/** True if the topic neither exists nor can be undeleted, so that any state about it is obsolete. */
export function isPurged(image: MetadataImage, topicId: string): boolean {
  return !image.topics.has(topicId) && !image.deletedTopics.has(topicId)
}

/** True if `topicId` is a valid id whose tier objects no head reaches and no sweeper would list. */
export function isOrphanedTier(image: MetadataImage, topicId: string): boolean {
  const { heads, purgedTiers } = image.remote
  return /^[0-9a-f]{32}$/.test(topicId) && isPurged(image, topicId) && !heads.has(topicId) && !purgedTiers.has(topicId)
}

/** True if the broker is expected to keep the files of this partition of a deleted topic. */
export function isRetainedBy(deleted: DeletedTopic | undefined, partition: number, brokerId: number): boolean {
  return (
    deleted?.topic.partitions[partition]?.replicas.includes(brokerId) === true &&
    !deleted.discardedBy.includes(brokerId)
  )
}

const lastEpochs = new WeakMap<TopicImage, number>()

/** Returns the highest leader epoch of any partition. An undelete starts all partitions above it. */
export function lastLeaderEpoch(topic: TopicImage): number {
  const epoch = lastEpochs.get(topic) ?? topic.partitions.reduce((max, one) => Math.max(max, one.leaderEpoch), 0)
  lastEpochs.set(topic, epoch)
  return epoch
}

/**
 * True if a marker for the name of a deleted topic must be stored with that topic. A producer runs one transaction at a
 * time, so only the first that ends after the deletion can be open in it. Each coordinator stores its own first marker,
 * because that of a deposed coordinator may belong to an earlier transaction.
 */
export function needsMarker(
  { nextProducerId, topic }: DeletedTopic,
  { coordinatorEpoch, producerId }: Pick<MissedMarker, 'producerId' | 'coordinatorEpoch'>
): boolean {
  const { missedMarkers = [] } = topic
  if (producerId >= nextProducerId || missedMarkers.length >= MISSED_MARKERS_MAX) return false
  const leaderEpoch = lastLeaderEpoch(topic)
  return !missedMarkers.some(
    (one) =>
      one.producerId === producerId && one.coordinatorEpoch === coordinatorEpoch && one.leaderEpoch === leaderEpoch
  )
}
