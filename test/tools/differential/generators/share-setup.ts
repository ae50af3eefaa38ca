// Setup steps that the generators for share groups have in common.

import { incrementalAlterConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import { produce } from '../../../../src/lib/kafka/messages/record-messages.ts'
import { shareGroupHeartbeat } from '../../../../src/lib/kafka/messages/share-group-messages.ts'
import type { Conversation } from '../conversation.ts'
import { batchOf, type CreatedTopic } from './setup.ts'

const GROUP = 32
const SET = 0

export function configureGroup({ admin }: Conversation, groupId: string, settings: Readonly<Record<string, string>>) {
  const configs = Object.entries(settings).map(([name, value]) => ({ name, value, configOperation: SET }))
  return admin.send(incrementalAlterConfigs, {
    validateOnly: false,
    resources: [{ resourceType: GROUP, resourceName: groupId, configs }]
  })
}

/**
 * Joins until the member has all partitions of `topics`. Kafka assigns a partition only after it has created the
 * partition's delivery state in the background.
 */
export function joinAll({ admin }: Conversation, groupId: string, memberId: string, topics: readonly CreatedTopic[]) {
  const total = topics.reduce((sum, { partitions }) => sum + partitions, 0)
  return admin.poll(
    shareGroupHeartbeat,
    { groupId, memberId, memberEpoch: 0, subscribedTopicNames: topics.map(({ name }) => name) },
    ({ assignment, errorCode }) =>
      errorCode !== 0 || assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length === total
  )
}

/** Writes one batch of `count` records. */
export function produceBatch({ admin }: Conversation, name: string, index: number, count: number) {
  const records = batchOf(Array.from({ length: count }, (_, at) => `v${at}`))
  return admin.send(produce, {
    acks: -1,
    timeoutMs: 30_000,
    topicData: [{ name, partitionData: [{ index, records }] }]
  })
}

export function indexesOf({ partitions }: CreatedTopic): number[] {
  return Array.from({ length: partitions }, (_, index) => index)
}
