// Reads the list of a source's topics, with the newest state that any of several brokers knows.

import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { METADATA_OPTIONS } from '../../../../src/lib/kafka-client/broker-connection.ts'
import type { KafkaSource, SourceMetadata, SourceTopic } from '../../../../src/lib/kafka-client/kafka-source.ts'
import { sourceMetadataOf } from '../../../../src/lib/kafka-client/source-metadata.ts'
import { metadata } from '../../../../src/lib/kafka/messages/cluster-messages.ts'
import { askSeveral, type SamplingPorts } from './several-brokers.ts'

const ALL_TOPICS = { topics: null, allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true }

/**
 * The result also has an entry for each of the `expected` names, whose error tells a missing topic from a hidden one.
 * Rejects with a WeirError.
 */
export async function readCatalog(
  ports: SamplingPorts,
  source: KafkaSource,
  expected: readonly string[],
  extra: { readonly withMirrored?: true } = {}
): Promise<SourceMetadata> {
  const { brokers, clusterId } = await source.metadata([])
  const request = { ...ALL_TOPICS, ...extra }
  const views = await askSeveral(ports, brokers, (id) => source.send(id, metadata, request, METADATA_OPTIONS))
  const topics = new Map<string, SourceTopic>()
  for (const view of views) {
    for (const [name, topic] of sourceMetadataOf(view).topics) topics.set(name, newest(topics.get(name), topic))
  }
  const absent = expected.filter((name) => !topics.has(name))
  if (absent.length > 0) for (const [name, topic] of (await source.metadata(absent)).topics) topics.set(name, topic)
  return { brokers, clusterId, topics }
}

function newest(known: SourceTopic | undefined, other: SourceTopic): SourceTopic {
  if (known?.errorCode === ErrorCode.INCONSISTENT_TOPIC_ID) return known
  if (known?.errorCode !== 0) return other
  if (other.errorCode !== 0) return known
  if (known.topicId !== other.topicId && known.topicId !== '' && other.topicId !== '') {
    return { ...known, errorCode: ErrorCode.INCONSISTENT_TOPIC_ID }
  }
  const partitions = [...known.partitions]
  for (const [index, partition] of other.partitions.entries()) {
    if (partition.leaderEpoch > (partitions[index]?.leaderEpoch ?? -Infinity)) partitions[index] = partition
  }
  return { ...known, partitions }
}
