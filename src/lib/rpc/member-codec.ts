// Converts a member of a consumer group or a share group to its gRPC message.

import type { GroupMember } from './messages.ts'

export function wireMember(member: {
  readonly memberId: string
  readonly instanceId?: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly subscribedTopicNames: readonly string[]
  readonly assignment: readonly { readonly topic: string; readonly partitions: readonly number[] }[]
}): GroupMember {
  const { assignment, clientHost, clientId, instanceId, memberId, subscribedTopicNames } = member
  return {
    memberId,
    instanceId: instanceId ?? '',
    clientId,
    host: clientHost,
    topics: subscribedTopicNames,
    partitions: assignment.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
  }
}
