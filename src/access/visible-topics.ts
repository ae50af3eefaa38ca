// The topics that somebody may know of, for every listener of every node.

import { fault, refuse, refuseWith, type Fault, type Result } from '../base/error-code.ts'
import type { Principal } from '../base/principal.ts'
import { topicByName, type MetadataImage, type TopicImage } from '../metadata/image.ts'
import { topicNameFault } from '../metadata/topic-name.ts'
import type { Access } from './authorizer.ts'

const SHOWN_MAX = 249

export function visibleTopics(access: Access, who: Principal, image: MetadataImage): readonly TopicImage[] {
  const topics = [...image.topics.values()]
  return access.isEnforced ? topics.filter(({ name }) => access.may(who, 'describeTopic', name)) : topics
}

/** For a request that gives a topic by its id. The message must not reveal the name. */
export function hiddenTopicIdFault(topicId: string): Fault {
  return fault('TOPIC_AUTHORIZATION_FAILED', `this user may not describe the topic with id ${topicId}`)
}

/** Refuses a topic that is not for `who` in the same way whether it exists or not. */
export function findTopic(access: Access, who: Principal, image: MetadataImage, name: string): Result<TopicImage> {
  // Clients that want to know the brokers alone ask for a topic that cannot exist.
  const refused = topicNameFault(name) === undefined ? access.fault(who, 'describeTopic', name) : undefined
  if (refused !== undefined) return refuseWith(refused)
  const topic = topicByName(image, name)
  if (topic !== undefined) return { ok: true, value: topic }
  const shown = JSON.stringify(name.length > SHOWN_MAX ? `${name.slice(0, SHOWN_MAX)}…` : name)
  return refuse(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `there is no topic ${shown}`,
    '`weir topic list` shows all; `weir topic create` makes one'
  )
}
