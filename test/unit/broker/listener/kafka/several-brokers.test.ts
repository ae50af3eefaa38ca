// Tests requests that need several brokers or automatic topic creation, which the differential tests lack.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { alterPartitionReassignments } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

describe('Kafka requests in a cluster with racks', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    const brokerConfig = { 'auto.create.topics.enable': 'true' }
    cluster = await startCluster({ controllers: 1, brokers: 3, racks: ['a', 'b', 'c'], brokerConfig })
    client = await KafkaClient.connect(cluster.broker(1).kafkaAddress)
    const weir = await cluster.connect()
    await weir.admin.createTopic({
      name: 't',
      assignment: [
        [1, 2, 3],
        [1, 2, 3]
      ]
    })
    await weir.producer({}).send({ topic: 't', partition: 0, value: 'x' })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  async function preferredReplica() {
    const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }]
    const { responses } = await client.send(fetch, 11, {
      maxWaitMs: 0,
      minBytes: 0,
      sessionEpoch: -1,
      rackId: 'b',
      topics
    })
    return responses[0]!.partitions[0]!.preferredReadReplica
  }

  it('do not auto-create __cluster_metadata', async () => {
    const { topics } = await client.send(metadata, 9, { topics: [{ name: '__cluster_metadata' }, { name: 'new' }] })
    expect(topics.map(({ errorCode }) => errorName(errorCode))).to.deep.equal(['UNKNOWN_TOPIC_OR_PARTITION', 'NONE'])
  })

  it('keep the replication factor if a reassignment may not change it', async () => {
    const partitions = [
      [1, 2],
      [1, 3, 2]
    ].map((replicas, partitionIndex) => ({ partitionIndex, replicas }))
    const { responses } = await client.send(alterPartitionReassignments, 1, {
      allowReplicationFactorChange: false,
      topics: [{ name: 't', partitions }]
    })
    expect(responses[0]!.partitions.map(({ errorCode }) => errorName(errorCode))).to.deep.equal([
      'INVALID_REPLICATION_FACTOR',
      'NONE'
    ])
  })

  it('are redirected to a follower only with follower.fetch.enable', async () => {
    const { admin } = await cluster.connect()
    for (const [value, expected] of [
      ['false', -1],
      ['true', 2]
    ] as const) {
      await admin.alterConfigs({ scope: 'broker', name: '' }, { set: { 'follower.fetch.enable': value } })
      await until(async () => ((await preferredReplica()) === expected ? undefined : `expected replica ${expected}`))
    }
  })

  it('see a new leader epoch only where a stopped follower served consumers', async () => {
    const epochs = async () =>
      (await client.send(metadata, 9, { topics: [{ name: 't' }] })).topics[0]!.partitions.map(
        ({ leaderEpoch }) => leaderEpoch
      )
    const [served, other] = await epochs()
    expect(await preferredReplica()).to.equal(2)
    await cluster.broker(2).stop()
    await until(async () => ((await epochs())[0] === served ? 'the epoch is unchanged' : undefined))
    await (await cluster.connect()).producer({}).send({ topic: 't', partition: 0, value: 'y' })
    expect(await epochs()).to.deep.equal([served! + 1, other])
  })
})
