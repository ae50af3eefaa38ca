// Recognizes the internal topics, in which brokers store their own state.

import { FEATURE_LEVELS, supports } from '../base/features.ts'
import { topicByName, type MetadataImage, type TopicImage } from './image.ts'
import type { InternalTopicRecord } from './records.ts'
import {
  DEAD_JOBS_NAMES,
  DEAD_JOBS_TOPIC,
  INTERNAL_TOPICS,
  isReservedName,
  RESERVED_DEAD_JOBS_TOPIC,
  TopicCollisions
} from './topic-name.ts'

export const COORDINATOR_POLICY = { key: 'cleanup.policy', value: 'compact' } as const

/** Returns the cleanup policy that an internal topic must have. */
export function internalPolicy(name: string): { readonly key: string; readonly value: string } {
  return { ...COORDINATOR_POLICY, value: INTERNAL_TOPICS.get(name)?.cleanupPolicy ?? COORDINATOR_POLICY.value }
}

/** True if the topic belongs to the brokers, or would if a client created it. */
export function isInternalTopic(image: MetadataImage, name: string): boolean {
  if (isReservedName(name)) return true
  const topic = topicByName(image, name)
  if (image.featureLevel !== FEATURE_LEVELS.jobTopics) return topic?.isInternal === true
  // Release 0.4 has no flag. It uses any topic that has this name and sets the policy.
  return name === DEAD_JOBS_TOPIC && (topic === undefined || hasInternalPolicy(image, topic))
}

export function isUserTopic(image: MetadataImage, name: string): boolean {
  return image.topicIdByName.has(name) && !isInternalTopic(image, name)
}

/**
 * Returns the internal topic with the given name, if a coordinator can store its state in that topic. Returns undefined
 * if the topic does not exist, or if it is not compacted and retention would delete the state. Early releases allowed
 * clients to create an uncompacted topic with an internal name.
 */
export function coordinatorTopic(image: MetadataImage, name: string): TopicImage | undefined {
  const topic = isInternalTopic(image, name) ? topicByName(image, name) : undefined
  return topic && hasInternalPolicy(image, topic) ? topic : undefined
}

function hasInternalPolicy({ configs }: MetadataImage, { id, name }: TopicImage): boolean {
  return configs.topics.get(id)?.get(COORDINATOR_POLICY.key) === internalPolicy(name).value
}

export function isDeadJobsTopic(image: MetadataImage, name: string): boolean {
  return DEAD_JOBS_NAMES.includes(name) && isInternalTopic(image, name)
}

/** Returns the name that the topic of dead jobs has or will get. It never takes a name that a user's topic needs. */
export function deadJobsTopicName(image: MetadataImage): string {
  if (!supports(image, 'internalFlag')) return DEAD_JOBS_TOPIC
  const existing = DEAD_JOBS_NAMES.find((name) => coordinatorTopic(image, name) !== undefined)
  if (existing !== undefined) return existing
  const names = [...image.topicIdByName.keys(), ...Array.from(image.deletedTopics.values(), ({ topic }) => topic.name)]
  const isTaken = names.includes(DEAD_JOBS_TOPIC) || new TopicCollisions(names).check(DEAD_JOBS_TOPIC) !== undefined
  return isTaken ? RESERVED_DEAD_JOBS_TOPIC : DEAD_JOBS_TOPIC
}

/** Returns the record that flags an internal topic, if the feature level has the flag. */
export function internalFlag(featureLevel: number, topicId: string): InternalTopicRecord[] {
  return featureLevel < FEATURE_LEVELS.internalFlag ? [] : [{ kind: 'internalTopic', topicId }]
}
