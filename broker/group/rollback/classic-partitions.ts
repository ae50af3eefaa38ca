// Reads and changes the partitions in the messages of the classic protocol, which a coordinator otherwise only forwards.

import {
  readConsumerAssignment,
  readConsumerSubscription,
  writeConsumerAssignment
} from '../../../src/lib/kafka/consumer-protocol.ts'
import type { ClassicJoinRequest } from '../requests.ts'

/** Returns the topics of the partitions that a member has kept while it rejoins. */
export function ownedTopics({ protocols }: ClassicJoinRequest): ReadonlySet<string> {
  const owned = protocols.flatMap(({ metadata }) => {
    const subscription = readConsumerSubscription(metadata)
    return subscription.ok ? subscription.value.ownedPartitions : []
  })
  return new Set(owned.filter(({ partitions }) => partitions.length > 0).map(({ topic }) => topic))
}

/** An assignment with user data stays as it is, because Kafka Streams fails if that does not match the partitions. */
export function withoutTopics(assignment: Uint8Array, topics: readonly string[]): Uint8Array {
  const read = readConsumerAssignment(assignment)
  if (!read.ok || (read.value.userData?.length ?? 0) > 0) return assignment
  const assignedPartitions = read.value.assignedPartitions.filter(({ topic }) => !topics.includes(topic))
  return writeConsumerAssignment({ assignedPartitions, userData: read.value.userData }, 0)
}
