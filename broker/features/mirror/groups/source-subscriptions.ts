// Reads the topics to which the members of a group subscribe at the source. A group keeps its offsets in a topic that it
// no longer reads, and its members must not delay that topic's promotion.

import { StringSet } from '../../../../src/lib/base/string-map.ts'
import type { KafkaSource } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { readSubscribedTopics } from '../../../../src/lib/kafka/consumer-protocol.ts'
import { consumerGroupDescribe, describeGroups } from '../../../../src/lib/kafka/messages/group-messages.ts'
import { shareGroupDescribe } from '../../../../src/lib/kafka/messages/share-group-messages.ts'
import { resultOf } from '../../../cluster/admin-calls.ts'
import type { SourceGroup } from './source-groups.ts'

/** Resolves with false only if the group is stable, and none of its members reads any of `topics`. */
export async function mayRead(source: KafkaSource, group: SourceGroup, topics: readonly string[]): Promise<boolean> {
  const read = await resultOf(readMembers(source, group))
  if (!read.ok || read.value.length === 0 || read.value.includes(undefined)) return true
  const subscribed = new StringSet(read.value.flatMap((names) => names ?? []))
  return topics.some((topic) => subscribed.has(topic))
}

/** Resolves with the topics of each member, which are undefined if they are unknown. */
async function readMembers(
  source: KafkaSource,
  { brokerId, group, isQueue, type }: SourceGroup
): Promise<readonly (readonly string[] | undefined)[]> {
  const request = { groups: [group], groupIds: [group], includeAuthorizedOperations: false }
  if (isQueue || type === 'consumer') {
    const { groups } = await (isQueue
      ? source.send(brokerId, shareGroupDescribe, request)
      : source.send(brokerId, consumerGroupDescribe, request))
    // The topics of a regular expression appear only in the assignment.
    return groups.flatMap(({ groupState, members }) =>
      members.map(({ assignment, subscribedTopicNames }) =>
        groupState === 'Stable'
          ? [...subscribedTopicNames, ...assignment.topicPartitions.map(({ topicName }) => topicName)]
          : undefined
      )
    )
  }
  const { groups } = await source.send(brokerId, describeGroups, request)
  return groups.flatMap(({ groupState, members, protocolType }) =>
    members.map(({ memberMetadata }) =>
      groupState === 'Stable' && protocolType === 'consumer' ? readSubscribedTopics(memberMetadata) : undefined
    )
  )
}
