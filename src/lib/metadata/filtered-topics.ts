// Recognizes the topics that can have the content of another topic's jobs.

import { getOrCreate } from '../base/maps.ts'
import { isDeadJobsTopic } from './coordinator-topic.ts'
import { isPurged } from './deleted-topics.ts'
import type { MetadataImage, TopicImage } from './image.ts'
import { isTieringEnabled } from './remote.ts'
import { OFFSETS_TOPIC } from './topic-name.ts'

const namedTopics = new WeakMap<object, ReadonlySet<string | undefined>>()
const copyIds = new WeakMap<MetadataImage, ReadonlyMap<string, string>>()

/** True for the internal topic of dead jobs, and for a group's dead-letter topic. */
export function isLetterTopic(image: MetadataImage, name: string): boolean {
  const { groups } = image.configs
  const list = () => new Set(Array.from(groups.values(), (entries) => entries.get('errors.deadletterqueue.topic.name')))
  return isDeadJobsTopic(image, name) || getOrCreate(namedTopics, groups, list).has(name)
}

/** Like `isLetterTopic`, but also true for a topic that a group no longer names. */
export function mayHaveLetters(image: MetadataImage, topic: Pick<TopicImage, 'name' | 'hadLetters'>): boolean {
  return topic.hadLetters === true || isLetterTopic(image, topic.name)
}

/** True if the backup may redact the topic's batches, so it must not upload its segments as they are. */
export function isFiltered(image: MetadataImage, topic: Pick<TopicImage, 'name' | 'hadLetters'>): boolean {
  return topic.name === OFFSETS_TOPIC || mayHaveLetters(image, topic)
}

/**
 * True if the topic has remote.backup.enable=false, or had it when it was deleted. The result is undefined for a purged
 * topic that was backed up, and for a topic of another cluster.
 */
export function isBackupDisabled(image: MetadataImage, topicId: string): boolean | undefined {
  const { configs, deletedTopics, purgedExcludedIds, topics } = image
  if (isPurged(image, topicId)) return purgedExcludedIds?.has(topicId) === true ? true : undefined
  const settings = topics.has(topicId) ? configs.topics.get(topicId) : deletedTopics.get(topicId)!.configs
  return settings?.get('remote.backup.enable') === 'false'
}

/** A mirrored letter names its topic by the id in the source cluster. Any other id is returned unchanged. */
export function localTopicId(image: MetadataImage, topicId: string): string {
  const list = () => {
    const topics = [...Array.from(image.deletedTopics.values(), ({ topic }) => topic), ...image.topics.values()]
    return new Map(topics.flatMap(({ id, mirror }) => (mirror ? [[mirror.sourceTopicId, id] as const] : [])))
  }
  return image.topics.has(topicId) ? topicId : (getOrCreate(copyIds, image, list).get(topicId) ?? topicId)
}

/** Returns the tiered dead-letter topics. A tier has the segments as they are, with the letters of every topic. */
export function tieredLetterTopics(image: MetadataImage): TopicImage[] {
  return [...image.topics.values()].filter((topic) => isTiered(image, topic) && isFiltered(image, topic))
}

/** True if the topic's settings keep its records out of the bucket. */
export function staysOutOfBucket(image: MetadataImage, topic: TopicImage): boolean {
  return isBackupDisabled(image, topic.id) === true && !isTiered(image, topic)
}

function isTiered({ configs }: MetadataImage, { id }: TopicImage): boolean {
  return isTieringEnabled(configs.topics.get(id))
}
