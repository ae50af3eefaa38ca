// Asks partition leaders for the offset at a timestamp. The result for each partition is an offset or an error.

import type { TopicPartition } from '../../src/lib/base/topic-partition.ts'
import { methods } from '../../src/lib/rpc/protos.ts'
import { faultOf } from '../../src/lib/rpc/status-codec.ts'
import type { BrokerCalls, BrokerCaller } from './broker-calls.ts'

export function offsetLister(brokerCalls: BrokerCalls, callFor: BrokerCaller) {
  return async (partitions: readonly TopicPartition[], timestamp: number) => {
    const responses = await brokerCalls.callLeaders(
      methods.data.listOffsets,
      partitions.map(({ partition, topic }) => ({ topic, partition, timestamp })),
      callFor
    )
    return responses.map((response) =>
      'status' in response ? (faultOf(response.status) ?? response.offset) : response
    )
  }
}
