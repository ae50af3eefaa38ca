// Asks the leaders of partitions for their high watermarks or log start offsets.

import { NODE } from '../../src/lib/base/principal.ts'
import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { faultOf } from '../../src/lib/rpc/status-codec.ts'
import { PARTITIONS_PER_CALL, type BrokerCalls } from './broker-calls.ts'

const CALLER = { principal: NODE, timeoutMs: 2_000 }
/** The ListOffsets timestamps that select the high watermark and the log start offset. */
const LATEST = -1
const EARLIEST = -2

type Calls = Pick<BrokerCalls, 'callLeaders'>
type Partition = TopicPartition & { readonly topicId: string }

export function fetchHighWatermarks<P extends Partition>(
  calls: Calls,
  partitions: readonly P[]
): Promise<ReadonlyMap<P, number>> {
  return fetchOffsets(calls, partitions, LATEST)
}

export function fetchLogStarts<P extends Partition>(
  calls: Calls,
  partitions: readonly P[]
): Promise<ReadonlyMap<P, number>> {
  return fetchOffsets(calls, partitions, EARLIEST)
}

/** A partition whose leader does not respond, or responds with an error, is left out of the result. */
async function fetchOffsets<P extends Partition>(
  brokerCalls: Calls,
  partitions: readonly P[],
  timestamp: number
): Promise<ReadonlyMap<P, number>> {
  const found = new Map<P, number>()
  // The list is split here, so that the timeout applies to each part instead of the whole list.
  for (let at = 0; at < partitions.length; at += PARTITIONS_PER_CALL) {
    const slice = partitions.slice(at, at + PARTITIONS_PER_CALL)
    const results = await brokerCalls.callLeaders(
      methods.data.listOffsets,
      slice.map(({ partition, topic, topicId }) => ({ topic, topicId, partition, timestamp })),
      CALLER
    )
    for (const [index, result] of results.entries()) {
      if ('status' in result && faultOf(result.status) === undefined) found.set(slice[index]!, result.offset)
    }
  }
  return found
}
