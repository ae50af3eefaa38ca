// Tests that quotas throttle Kafka and gRPC clients on a running cluster.

import { expect } from 'chai'

import { connect, type Weir } from '../../../src/client/index.ts'
import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import { fetch, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { KafkaClient } from '../../support/kafka-client.ts'

const TOPIC = 't'
const VALUE = Buffer.alloc(20_000, 'x')

describe('quotas of a cluster', () => {
  let cluster: Cluster
  let weir: Weir
  let client: KafkaClient

  before(async () => {
    cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      topics: [{ name: TOPIC, partitions: 1, replicationFactor: 1 }]
    })
    weir = await connect({ bootstrap: cluster.bootstrap })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    client.close()
    await weir.close()
    await cluster.close()
  })

  const records = () => buildBatch([{ key: null, value: VALUE, headers: [], timestamp: Date.now() }], {})
  const produceOnce = async () =>
    (
      await client.send(produce, 9, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 5_000,
        topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: records() }] }]
      })
    ).throttleTimeMs
  const fetchOnce = async () =>
    (
      await client.send(fetch, 12, {
        maxWaitMs: 0,
        minBytes: 0,
        maxBytes: 1e6,
        sessionEpoch: -1,
        forgottenTopicsData: [],
        rackId: '',
        topics: [{ topic: TOPIC, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1e6 }] }]
      })
    ).throttleTimeMs

  /**
   * Repeats a request until it is throttled. If `throttled` is false, repeats it until the throttling stops. This is
   * needed because a quota change takes a moment to reach the brokers.
   */
  async function until(throttled: boolean, ask: () => Promise<number>): Promise<void> {
    while ((await ask()) > 0 !== throttled)
      await new Promise((resolve) => {
        setTimeout(resolve, 5)
      })
  }

  it('throttle Kafka clients that exceed the byte rate of their client id', async () => {
    expect([await produceOnce(), await fetchOnce()]).to.deep.equal([0, 0])
    const limits = { producer_byte_rate: 100_000, consumer_byte_rate: 100_000 }
    await weir.admin.setQuota({ clientId: 'test' }, limits)
    expect(await weir.admin.listQuotas()).to.deep.equal([{ entity: { clientId: 'test' }, limits }])
    await until(true, produceOnce)
    await until(true, fetchOnce)
    await weir.admin.setQuota({ clientId: 'test' }, { producer_byte_rate: null, consumer_byte_rate: null })
    await until(false, produceOnce)
    expect(await weir.admin.listQuotas()).to.deep.equal([])
  })

  it('throttle Kafka clients that exceed request_percentage', async () => {
    await until(false, fetchOnce)
    await weir.admin.setQuota({ clientId: 'test' }, { request_percentage: 0.001 })
    await until(true, produceOnce)
    await weir.admin.setQuota({ clientId: 'test' }, { request_percentage: null })
    await until(false, produceOnce)
  })

  it('do not apply request_percentage to a gRPC client', async () => {
    // This quota is so low that one millisecond of request processing would earn a throttle time of more than a day.
    await weir.admin.setQuota({ user: 'ANONYMOUS' }, { request_percentage: 0.000_001 })
    const producer = weir.producer()
    const send = () => producer.send({ topic: TOPIC, value: VALUE })
    await until(true, produceOnce)
    for (let count = 0; count < 50; count++) await send()
    const { offset } = await send()
    let last = -1
    for await (const record of weir.consumer({ topics: [TOPIC], from: 'start', until: 'end' })) last = record.offset
    expect(last).to.equal(offset)
    await weir.admin.setQuota({ user: 'ANONYMOUS' }, { request_percentage: null })
    await until(false, produceOnce)
  })

  it('lose no record of a throttled gRPC client', async () => {
    await weir.admin.setQuota({ user: 'ANONYMOUS' }, { producer_byte_rate: 200_000 })
    const producer = weir.producer()
    const sent = await Promise.all(Array.from({ length: 20 }, () => producer.send({ topic: TOPIC, value: VALUE })))
    expect(new Set(sent.map(({ offset }) => offset)).size).to.equal(20)
    await weir.admin.setQuota({ user: 'ANONYMOUS' }, { producer_byte_rate: null })
  })

  it('ignore a controller_mutation_rate that is set for a named client id', async () => {
    await weir.admin.setQuota({ clientId: 'test' }, { controller_mutation_rate: 0.01 })
    for (const name of ['first', 'second']) {
      const { topics } = await client.send(createTopics, 7, {
        topics: [{ name, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 5_000
      })
      expect(topics[0]!.errorCode).to.equal(ErrorCode.NONE)
    }
    await weir.admin.setQuota({ clientId: 'test' }, { controller_mutation_rate: null })
  })

  it('reject partition creation above controller_mutation_rate, and return a throttle time', async () => {
    await weir.admin.setQuota({ user: 'ANONYMOUS' }, { controller_mutation_rate: 5 })
    const create = async (name: string) => {
      const { throttleTimeMs, topics } = await client.send(createTopics, 7, {
        topics: [{ name, numPartitions: 10, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 5_000,
        validateOnly: false
      })
      return [topics[0]!.errorCode, throttleTimeMs > 0]
    }
    expect(await create('many')).to.deep.equal([0, false])
    expect(await create('more')).to.deep.equal([ErrorCode.THROTTLING_QUOTA_EXCEEDED, true])
  })
})

describe('quotas of a new cluster', () => {
  it('never throttle replication', async () => {
    await using cluster = await startCluster({
      controllers: 1,
      brokers: 2,
      topics: [{ name: TOPIC, partitions: 1, replicationFactor: 2 }]
    })
    const weir = await cluster.connect()
    await weir.admin.setQuota({ user: null }, { consumer_byte_rate: 1 })
    // `createTopic` resolves only after the brokers have applied all earlier metadata, including the quota.
    await weir.admin.createTopic({ name: 'other', partitions: 1, replicationFactor: 1 })
    const producer = weir.producer()
    for (let count = 0; count < 10; count++) await producer.send({ topic: TOPIC, value: VALUE })
    expect((await weir.admin.describeTopic(TOPIC)).partitions[0]).to.include({ partitionEpoch: 0 })
  })

  for (const change of ['deleted', 'added']) {
    it(`count each ${change} partition as a mutation`, async () => {
      await using cluster = await startCluster({
        controllers: 1,
        brokers: 1,
        topics: [{ name: TOPIC, partitions: 100, replicationFactor: 1 }]
      })
      const { admin } = await cluster.connect()
      await admin.setQuota({ user: null }, { controller_mutation_rate: 1.5 })
      await (change === 'deleted' ? admin.deleteTopic(TOPIC) : admin.addPartitions(TOPIC, 200))
      const client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
      const { topics } = await client.send(createTopics, 7, {
        topics: [{ name: 'next', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
        timeoutMs: 5_000,
        validateOnly: false
      })
      client.close()
      expect(topics[0]!.errorCode).to.equal(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
    })
  }
})
