// Tests the error codes that Kafka clients receive while their group coordinator is unavailable.

import { expect } from 'chai'

import { clientErrorCode } from '../../../../../broker/listener/kafka/error-codes.ts'
import { ErrorCode, errorName } from '../../../../../src/lib/base/error-code.ts'
import { heartbeat, joinGroup, offsetFetch, syncGroup } from '../../../../../src/lib/kafka/messages/group-messages.ts'
import { startCluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

describe('an unavailable group coordinator', () => {
  it('accepts heartbeats while loading, and restarts the rebalance on SyncGroup', () => {
    const codes = [heartbeat, syncGroup, joinGroup].map((api) =>
      errorName(clientErrorCode(api, api.last, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS))
    )
    expect(codes).to.deep.equal(['NONE', 'REBALANCE_IN_PROGRESS', 'COORDINATOR_LOAD_IN_PROGRESS'])
  })

  it('reports its error on each partition in OffsetFetch v1, which has no top-level error code', async () => {
    await using cluster = await startCluster({ controllers: 1, brokers: 1 })
    const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    const { topics } = await client.send(offsetFetch, 1, {
      groupId: 'g',
      topics: [{ name: 't', partitionIndexes: [0, 1] }],
      groups: []
    })
    client.close()
    expect(topics.flatMap(({ partitions }) => partitions.map(({ errorCode }) => errorName(errorCode)))).to.deep.equal([
      'COORDINATOR_NOT_AVAILABLE',
      'COORDINATOR_NOT_AVAILABLE'
    ])
  })
})
