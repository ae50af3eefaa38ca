// Converts a Metadata response into the view that a mirror uses.

import { bareHost } from '../base/address.ts'
import { ErrorCode } from '../base/error-code.ts'
import { printable } from '../base/printable.ts'
import type { metadata } from '../kafka/messages/cluster-messages.ts'
import { NO_UUID, type Received } from '../kafka/schema.ts'
import type { SourceMetadata, SourceTopic } from './kafka-source.ts'

const HOST_LENGTH_MAX = 255

export function sourceMetadataOf(response: Received<typeof metadata.response>): SourceMetadata {
  const topics = new Map<string, SourceTopic>()
  for (const topic of response.topics) {
    const { name } = topic
    if (name === null) continue
    const topicId = topic.topicId === NO_UUID ? '' : topic.topicId
    const partitions = topic.partitions.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
    // A ZooKeeper-based broker may list only some partitions of a topic that is being created or deleted.
    const isComplete = partitions.length > 0 && partitions.every(({ partitionIndex }, at) => partitionIndex === at)
    const errorCode = topic.errorCode || (isComplete ? 0 : ErrorCode.LEADER_NOT_AVAILABLE)
    topics.set(name, { ...topic, name, topicId, errorCode, partitions: isComplete ? partitions : [] })
  }
  const brokers = new Map(response.brokers.map(({ nodeId, host, port }) => [nodeId, addressOf(host, port)]))
  return { clusterId: response.clusterId ?? '', brokers, topics }
}

function addressOf(advertised: string, port: number): string {
  const host = printable(bareHost(advertised).slice(0, HOST_LENGTH_MAX))
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}
