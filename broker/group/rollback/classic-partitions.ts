// Reads and changes the partitions in the messages of the classic protocol, which a coordinator otherwise only forwards.

import {
  LATEST,
  readConsumerAssignment,
  readConsumerSubscription,
  writeConsumerAssignment,
  writeConsumerSubscription
} from '../../../src/lib/kafka/consumer-protocol.ts'
import type { ClassicJoinRequest, ClassicSyncResponse } from '../requests.ts'

export const STREAMS_PROTOCOL = 'stream'

/** Returns the topics of the partitions that a member has kept while it rejoins. */
export function ownedTopics({ protocols }: ClassicJoinRequest): ReadonlySet<string> {
  const owned = protocols.flatMap(({ metadata }) => {
    const subscription = readConsumerSubscription(metadata)
    return subscription.ok ? subscription.value.ownedPartitions : []
  })
  return new Set(owned.filter(({ partitions }) => partitions.length > 0).map(({ topic }) => topic))
}

/** Returns a subscription in the same version that claims only the partitions for which `isKept` returns true. */
export function withOwned(metadata: Uint8Array, isKept: (topic: string, partition: number) => boolean): Uint8Array {
  const read = readConsumerSubscription(metadata)
  if (!read.ok) return metadata
  const owned = read.value.ownedPartitions
  if (owned.every(({ partitions, topic }) => partitions.every((one) => isKept(topic, one)))) return metadata
  const ownedPartitions = owned.map(({ partitions, topic }) => ({
    topic,
    partitions: partitions.filter((one) => isKept(topic, one))
  }))
  return writeConsumerSubscription(
    { ...read.value, ownedPartitions },
    Math.min(Buffer.from(metadata).readInt16BE(), LATEST)
  )
}

/** The assignment of Kafka Streams stays as it is, because it fails if the tasks in its user data lack partitions. */
export function withoutTopics(synced: ClassicSyncResponse, topics: readonly string[]): ClassicSyncResponse {
  const read = readConsumerAssignment(synced.assignment)
  if (!read.ok || synced.protocolName === STREAMS_PROTOCOL) return synced
  const assignedPartitions = read.value.assignedPartitions.filter(({ topic }) => !topics.includes(topic))
  return { ...synced, assignment: writeConsumerAssignment({ assignedPartitions, userData: read.value.userData }, 0) }
}
