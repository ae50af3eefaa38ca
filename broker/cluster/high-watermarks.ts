// Asks the leaders of partitions for their high watermarks.

import { NODE } from '../../src/base/principal.ts'
import type { TopicPartition } from '../../src/base/topic-partition.ts'
import { methods } from '../../src/rpc/protos.ts'
import { faultOf } from '../../src/rpc/status-codec.ts'
import { PARTITIONS_PER_CALL, type BrokerCalls } from './broker-calls.ts'

const CALLER = { principal: NODE, timeoutMs: 2_000 }
/** The ListOffsets timestamp that selects the high watermark. */
const LATEST = -1

/** A partition whose leader does not respond, or responds with an error, is left out of the result. */
export async function fetchHighWatermarks<P extends TopicPartition & { readonly topicId: string }>(
  brokerCalls: Pick<BrokerCalls, 'callLeaders'>,
  partitions: readonly P[]
): Promise<ReadonlyMap<P, number>> {
  const found = new Map<P, number>()
  // The list is split here, so that the timeout applies to each part instead of the whole list.
  for (let at = 0; at < partitions.length; at += PARTITIONS_PER_CALL) {
    const slice = partitions.slice(at, at + PARTITIONS_PER_CALL)
    const results = await brokerCalls.callLeaders(
      methods.data.listOffsets,
      slice.map(({ partition, topic, topicId }) => ({ topic, topicId, partition, timestamp: LATEST })),
      CALLER
    )
    for (const [index, result] of results.entries()) {
      if ('status' in result && faultOf(result.status) === undefined) found.set(slice[index]!, result.offset)
    }
  }
  return found
}
