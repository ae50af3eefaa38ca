// Tests that no response directs a Kafka client to a broker that lacks the client's listener.

import { expect } from 'chai'

import { connect } from '../../../src/client/index.ts'
import { describeTopicPartitions, metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

describe('a listener that only some brokers have', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    const options = { controllers: 1, brokers: 2, racks: ['a', 'b'], brokerConfig: {} }
    cluster = await startCluster(options)
    await cluster.broker(2).stop()
    options.brokerConfig = { 'kafka.listen': `OTHER://${cluster.broker(2).kafkaAddress}` }
    await cluster.broker(2).start()
    await until(() => Promise.resolve(cluster.broker(2).isActive ? undefined : 'broker 2 is not active'))
    await using weir = await connect({ bootstrap: cluster.bootstrap })
    await weir.admin.createTopic({ name: 'near', assignment: [[1, 2]] })
    await weir.admin.createTopic({ name: 'far', assignment: [[2]] })
    await weir.producer().send({ topic: 'near', value: 'v' })
    client = await KafkaClient.connect(cluster.broker(1).kafkaAddress)
  })
  after(() => {
    client.close()
    return cluster.close()
  })

  async function read(topic: string, rackId = '') {
    const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }]
    const { responses } = await client.send(fetch, 12, { maxWaitMs: 0, minBytes: 0, topics, rackId })
    return responses[0]!.partitions[0]!
  }

  it('makes the partitions of the other brokers leaderless', async () => {
    const topics = [{ name: 'far' }]
    const leaderless = { leaderId: -1, offlineReplicas: [2] }
    for (const [version, errorCode] of [
      [5, 5],
      [6, 72]
    ] as const) {
      const response = await client.send(metadata, version, { topics })
      expect(response.topics[0]!.partitions[0]).to.deep.include({ ...leaderless, errorCode })
    }
    const page = await client.send(describeTopicPartitions, 0, { topics, responsePartitionLimit: 9, cursor: null })
    expect(page.topics[0]!.partitions[0]).to.deep.include(leaderless)
  })

  it('yields no preferred read replica', async () => {
    expect(await read('near', 'b')).to.include({ errorCode: 0, preferredReadReplica: -1 })
  })

  it('yields no leader hint', async () => {
    const topicData = [{ name: 'far', partitionData: [{ index: 0, records: (await read('near')).records }] }]
    const { responses } = await client.send(produce, 10, {
      transactionalId: null,
      acks: 1,
      timeoutMs: 1_000,
      topicData
    })
    for (const { currentLeader, errorCode } of [responses[0]!.partitionResponses[0]!, await read('far')]) {
      expect([errorCode, currentLeader?.leaderId ?? -1]).to.deep.equal([6, -1])
    }
  })
})
