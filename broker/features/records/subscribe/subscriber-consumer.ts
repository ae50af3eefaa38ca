// Starts the SDK consumer that reads for a subscription.

import { noop } from '../../../../src/lib/base/async.ts'
import { SUBSCRIBER_CLIENT_ID_PREFIX, SUBSCRIBER_SESSION_TIMEOUT_MS } from '../../../../src/lib/base/records-service.ts'
import type { ClusterClient } from '../../../../src/client/cluster/cluster-client.ts'
import type { ChunkSource } from '../../../../src/client/consumer/chunk-source.ts'
import { consumerSettings } from '../../../../src/client/consumer/consumer-settings.ts'
import type { GroupConsumerOptions } from '../../../../src/client/consumer/consumer-types.ts'
import { WeirConsumer } from '../../../../src/client/consumer/consumer.ts'
import { WeirGroupConsumer } from '../../../../src/client/group/group-consumer.ts'
import { ACK_TIMEOUT_MS, type SubscribeOptions } from './subscribe-options.ts'

export interface ConsumerContext {
  readonly cluster: ClusterClient
  readonly maxBufferedBytes: number
  /** The partition count of each topic when the stream was opened. */
  readonly partitionCounts: ReadonlyMap<string, number>
}

export function startConsumer(
  { allTopics, clientId, from, group, isolation, offsets, previousMemberId, topics, until }: SubscribeOptions,
  { cluster, maxBufferedBytes, partitionCounts }: ConsumerContext
): ChunkSource {
  const options = { topics: allTopics, from, isolation, maxBufferedBytes, ...(until !== undefined && { until }) }
  if (group === undefined) {
    return new WeirConsumer(cluster, options, {
      ...consumerSettings(options),
      topics,
      partitions: offsets.map(({ offset, partition, topic }) => ({
        topic,
        partition,
        from: offset,
        resetTo: undefined
      })),
      // The SDK would return to `from`, and skip records that still exist if that is the end.
      resetTo: 'nearest'
    }).chunks()
  }
  const commit = () => source.member!.commit()
  const groupOptions: GroupConsumerOptions = {
    ...options,
    group,
    clientId: SUBSCRIBER_CLIENT_ID_PREFIX + clientId,
    // Only the entry broker can tell whether the client is making progress, so it enforces the timeout.
    rebalanceTimeoutMs: ACK_TIMEOUT_MS.max,
    sessionTimeoutMs: SUBSCRIBER_SESSION_TIMEOUT_MS,
    // Without a committed offset, the next member would start at a later end, and skip unacknowledged records.
    onAssigned: from === 'end' ? commit : noop,
    // Unlike the automatic commit, this one fails the stream, whose status OK confirms every ack.
    onRevoked: commit,
    onCommitError: (error) => {
      if (!error.retriable) throw error
    },
    onCoordinatorTimeout: (error) => {
      throw error
    }
  }
  const source: ChunkSource = new WeirGroupConsumer(cluster, groupOptions, previousMemberId).chunks(
    ({ partition, topic }) => (from === 'end' && partition >= partitionCounts.get(topic)! ? 'start' : from)
  )
  return source
}
