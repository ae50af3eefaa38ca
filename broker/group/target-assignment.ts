// What the members of a consumer group shall have: the topics they subscribe to, divided by the assignor that most of
// them ask for.

import { getOrCreate } from '../../src/base/maps.ts'
import { topicByName, type MetadataImage } from '../../src/metadata/image.ts'
import { ASSIGNORS, DEFAULT_ASSIGNOR } from './assignors.ts'
import type { ConsumerState } from './consumer-state.ts'
import type { Partitions } from './partitions.ts'

/** By member id. */
export function assignPartitions(state: ConsumerState, image: MetadataImage): ReadonlyMap<string, Partitions> {
  const topicIdsBySubscription = new Map<string, readonly string[]>()
  const members = [...state.members.values()].map(({ id, metadata, target }) => {
    const { instanceId, subscribedTopicNames: names, subscribedTopicRegex: expression } = metadata
    const topicIds = getOrCreate(topicIdsBySubscription, JSON.stringify([expression, names]), () => {
      const matching = expression === null ? undefined : state.expressions.get(expression)?.topics
      return [...new Set([...names, ...matching ?? []])].flatMap((name) => image.topicIdByName.get(name) ?? [])
    })
    return { id, instanceId, topicIds, previous: target }
  })
  return ASSIGNORS.get(chosenAssignor(state))!(members, (topicId) => image.topics.get(topicId)?.partitions.length ?? 0)
}

export function chosenAssignor({ members }: ConsumerState): string {
  const votes = new Map<string, number>()
  for (const { metadata: { serverAssignor } } of members.values()) {
    if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1)
  }
  // One from a later release may not be known here.
  return [...votes].filter(([name]) => ASSIGNORS.has(name)).sort(([, a], [, b]) => b - a)[0]?.[0] ?? DEFAULT_ASSIGNOR
}

/** The names of all topics to which a member subscribes. The topics may not exist. */
export function subscribedTopics({ expressions, members }: ConsumerState): ReadonlySet<string> {
  const names = new Set<string>()
  const usedExpressions = new Set<string | null>()
  for (const { metadata } of members.values()) {
    for (const name of metadata.subscribedTopicNames) names.add(name)
    usedExpressions.add(metadata.subscribedTopicRegex)
  }
  for (const [expression, { topics }] of expressions) {
    if (usedExpressions.has(expression)) for (const name of topics) names.add(name)
  }
  return names
}

/** Differs when a subscribed topic was created, deleted or has grown. 32 bits, never 0. */
export function subscriptionHash(state: ConsumerState, image: MetadataImage): number {
  let hash = 0x811c9dc5
  for (const name of [...subscribedTopics(state)].sort()) {
    const topic = topicByName(image, name)
    if (topic === undefined) continue
    for (const char of `${topic.id}:${topic.partitions.length};`) {
      hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193)
    }
  }
  return (hash >>> 0) || 1
}
