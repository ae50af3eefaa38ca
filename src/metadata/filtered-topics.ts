// Recognizes the topics that can have the content of another topic's jobs.

import { getOrCreate } from '../base/maps.ts'
import { isDeadJobsTopic } from './coordinator-topic.ts'
import type { MetadataImage, TopicImage } from './image.ts'
import { OFFSETS_TOPIC } from './topic-name.ts'

const namedTopics = new WeakMap<object, ReadonlySet<string | undefined>>()

/** True for the internal topic of dead jobs, and for a group's dead-letter topic. */
export function isLetterTopic(image: MetadataImage, name: string): boolean {
  const { groups } = image.configs
  const list = () => new Set(Array.from(groups.values(), (entries) => entries.get('errors.deadletterqueue.topic.name')))
  return isDeadJobsTopic(image, name) || getOrCreate(namedTopics, groups, list).has(name)
}

/** True if the backup may redact the topic's batches, so it must not upload its segments as they are. */
export function isFiltered(image: MetadataImage, topic: TopicImage): boolean {
  return topic.name === OFFSETS_TOPIC || isLetterTopic(image, topic.name)
}
