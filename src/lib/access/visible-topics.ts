// Lists and looks up topics for all listeners. A principal sees only the topics that it is authorized to describe.

import { err, errFrom, fault, type Fault, type Result } from '../base/error-code.ts'
import type { Principal } from '../base/principal.ts'
import { quoteValue } from '../base/secrets.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../metadata/image.ts'
import { isTopicName } from '../metadata/topic-name.ts'
import type { Access } from './authorizer.ts'

const NAME_CHARS_MAX = 249

export function visibleTopics(access: Access, principal: Principal, image: MetadataImage): readonly TopicImage[] {
  const topics = [...image.topics.values()]
  return access.isEnforced ? topics.filter(({ name }) => access.isAuthorized(principal, 'describeTopic', name)) : topics
}

/** Returns the authorization error for a topic that was requested by id. The message must not reveal the topic name. */
export function hiddenTopicIdFault(topicId: string): Fault {
  return fault('TOPIC_AUTHORIZATION_FAILED', `not authorized to describe the topic with id ${topicId}`)
}

/** Looks up a topic by name. An unauthorized principal gets the same error whether or not the topic exists. */
export function findTopic(
  access: Access,
  principal: Principal,
  image: MetadataImage,
  name: string
): Result<TopicImage> {
  // An invalid topic name is not checked against the ACLs. Some clients deliberately request such a name when they need
  // only the list of brokers.
  const denial = isTopicName(name) ? access.authorize(principal, 'describeTopic', name) : undefined
  if (denial !== undefined) return errFrom(denial)
  const topic = topicByName(image, name)
  if (topic !== undefined) return { ok: true, value: topic }
  const shown = quoteValue(name, NAME_CHARS_MAX)
  return err(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `topic ${shown} does not exist`,
    'list topics with `weir topic list`, or create the topic with `weir topic create`'
  )
}
