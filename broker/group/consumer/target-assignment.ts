// Computes the target assignment of a consumer protocol group, using the assignor that most members request.

import { getOrCreate } from '../../../src/lib/base/maps.ts'
import { HELD_CLIENT_ID_PREFIX } from '../../../src/lib/base/records-service.ts'
import { StringMap, StringSet } from '../../../src/lib/base/string-map.ts'
import { topicByName, type MetadataImage } from '../../../src/lib/metadata/image.ts'
import { ASSIGNORS, DEFAULT_ASSIGNOR } from './assignor-registry.ts'
import type { ConsumerState } from './consumer-state.ts'
import type { Partitions } from './partition-sets.ts'
import { subscriberKey, type RegexPermissions } from './regex-permissions.ts'

/** Returns the new target assignment of each member, keyed by member id. */
export function assignPartitions(
  state: ConsumerState,
  image: MetadataImage,
  permissions: RegexPermissions
): ReadonlyMap<string, Partitions> {
  const topicIdsBySubscription = new StringMap<readonly string[]>()
  const all = [...state.members.values()]
  // A held member cannot take partitions, so its target is empty. It still owns those that it has until it is released.
  const active = all.filter(({ metadata }) => !metadata.clientId.startsWith(HELD_CLIENT_ID_PREFIX))
  const members = active.map(({ id, metadata, target }) => {
    const { instanceId, subscribedTopicNames, subscribedTopicRegex: expression } = metadata
    const names = subscribedTopicNames.filter((name) => image.topicIdByName.has(name))
    const subscription = JSON.stringify([expression, names, subscriberKey(metadata)])
    const topicIds = getOrCreate(topicIdsBySubscription, subscription, () =>
      [
        ...new Set([...names, ...permissions.topicsOf(state, metadata)].map((name) => image.topicIdByName.get(name)))
      ].filter((topicId) => topicId !== undefined)
    )
    return { id, instanceId, topicIds, previous: target }
  })
  const countOf = (topicId: string) => image.topics.get(topicId)?.partitions.length ?? 0
  const targets = ASSIGNORS.get(chosenAssignor(state))!(members, countOf)
  return new Map(all.map(({ id }) => [id, targets.get(id) ?? []]))
}

export function chosenAssignor({ members }: ConsumerState): string {
  const votes = new Map<string, number>()
  for (const {
    metadata: { serverAssignor }
  } of members.values()) {
    if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1)
  }
  // Ignore unknown assignors, which a newer release may have stored.
  return [...votes].filter(([name]) => ASSIGNORS.has(name)).sort(([, a], [, b]) => b - a)[0]?.[0] ?? DEFAULT_ASSIGNOR
}

/**
 * Returns the names of all topics that any member subscribes to. This includes topics that do not exist, unless
 * `isKept` filters them out.
 */
export function subscribedTopics(
  state: ConsumerState,
  permissions: RegexPermissions,
  isKept = (_name: string) => true
): StringSet {
  const names = new StringSet()
  const matches = new Set<readonly string[]>()
  for (const { metadata } of state.members.values()) {
    for (const name of metadata.subscribedTopicNames) if (isKept(name)) names.add(name)
    matches.add(permissions.topicsOf(state, metadata))
  }
  for (const topics of matches) for (const name of topics) if (isKept(name)) names.add(name)
  return names
}

/**
 * Returns a nonzero 32-bit hash of the subscribed topics' metadata. It changes when a subscribed topic is created,
 * deleted or given more partitions, and when a regex subscriber gains or loses permission for a topic.
 */
export function subscriptionHash(state: ConsumerState, image: MetadataImage, permissions: RegexPermissions): number {
  let hash = 0x811c9dc5
  const add = (text: string) => {
    for (const char of text) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193)
  }
  for (const name of [...subscribedTopics(state, permissions, (one) => image.topicIdByName.has(one))].sort()) {
    const topic = topicByName(image, name)!
    add(`${topic.id}:${topic.partitions.length};`)
  }
  const permitted = new StringMap<readonly string[]>()
  for (const { metadata } of state.members.values()) {
    if (metadata.regexSubscriber === undefined) continue
    permitted.set(`${subscriberKey(metadata)}${metadata.subscribedTopicRegex}`, permissions.topicsOf(state, metadata))
  }
  for (const key of [...permitted.keys()].sort()) add(`${key}:${permitted.get(key)!.join()};`)
  return hash >>> 0 || 1
}
