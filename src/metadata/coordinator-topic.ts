// Looks up the internal topics in which coordinators store their state, such as `__consumer_offsets`. These topics are
// compacted, so the latest state for each key is retained indefinitely.

import { topicByName, type MetadataImage, type TopicImage } from './image.ts'
import { DEAD_JOBS_TOPIC, isInternalTopic } from './topic-name.ts'

export const COORDINATOR_POLICY = { key: 'cleanup.policy', value: 'compact' } as const

/** Returns the cleanup policy that an internal topic must have. Only the topic of dead jobs is not compacted. */
export function internalPolicy(name: string): { readonly key: string; readonly value: string } {
  return name === DEAD_JOBS_TOPIC ? { ...COORDINATOR_POLICY, value: 'delete' } : COORDINATOR_POLICY
}

/**
 * Returns the internal topic with the given name, if a coordinator can store its state in that topic. Returns undefined
 * if the topic does not exist, or if it is not compacted and retention would delete the state. Early releases allowed
 * clients to create an uncompacted topic with an internal name.
 */
export function coordinatorTopic(image: MetadataImage, name: string): TopicImage | undefined {
  const topic = isInternalTopic(name) ? topicByName(image, name) : undefined
  const policy = topic && image.configs.topics.get(topic.id)?.get(COORDINATOR_POLICY.key)
  return policy === internalPolicy(name).value ? topic : undefined
}
