// Tests the responses to Kafka clients while one of two brokers is down.

import { expect } from 'chai'

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { describeCluster } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { alterConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { initProducerId, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const minInsyncReplicas = (value: string) => [{ name: 'min.insync.replicas', value }]

describe('Kafka requests while a broker is down', () => {
  let cluster: Cluster
  let client: KafkaClient
  let one: string
  let two: string

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 2 })
    ;[one, two] = cluster.kafkaBootstrap.map((address, index) => `${index + 1}:${address.split(':')[1]}`) as [
      string,
      string
    ]
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    await client.send(createTopics, 5, {
      timeoutMs: 5_000,
      topics: [
        {
          name: 'thin',
          numPartitions: 1,
          replicationFactor: -1,
          assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }],
          configs: minInsyncReplicas('2')
        }
      ]
    })
    expect(await brokers(true)).to.have.members([one, two])
    await cluster.broker(2).kill()
    while ((await brokers(false)).length > 1) {
      /* Wait for the broker's session to expire. */
    }
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  async function brokers(includeFencedBrokers: boolean): Promise<string[]> {
    const response = await client.send(describeCluster, 2, {
      includeClusterAuthorizedOperations: false,
      includeFencedBrokers
    })
    return response.brokers.map(({ brokerId, port, isFenced }) => `${brokerId}:${port}${isFenced ? ' fenced' : ''}`)
  }

  it('DescribeCluster lists the broker if fenced brokers are requested', async () => {
    expect(await brokers(false)).to.deep.equal([one])
    expect(await brokers(true)).to.have.members([one, `${two} fenced`])
  })

  it('a new producer must retry its first batch after a retriable error before sending more', async () => {
    const { producerId, producerEpoch } = await client.send(initProducerId, 4, {
      transactionalId: null,
      transactionTimeoutMs: 0
    })
    const send = async (baseSequence: number) => {
      const records = buildBatch([{ key: null, value: null, headers: [], timestamp: Date.now() }], {
        producerId,
        producerEpoch,
        baseSequence
      })
      const { responses } = await client.send(produce, 8, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 5_000,
        topicData: [{ name: 'thin', partitionData: [{ index: 0, records }] }]
      })
      return responses[0]!.partitionResponses[0]!.errorCode
    }
    expect(await send(0)).to.equal(ErrorCode.NOT_ENOUGH_REPLICAS)
    const { responses } = await client.send(alterConfigs, 1, {
      validateOnly: false,
      resources: [{ resourceType: 2, resourceName: 'thin', configs: minInsyncReplicas('1') }]
    })
    expect(responses[0]!.errorCode).to.equal(0)
    expect(await send(1)).to.equal(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER)
    for (const sequence of [0, 1]) expect(await send(sequence)).to.equal(0)
  })
})
