// Tests timestamps with kafkajs and kafka-get-offsets: nanoseconds on a LogAppendTime topic, and transaction markers.

import { expect } from 'chai'
import { Kafka, logLevel, Partitioners } from 'kafkajs'

import { listOffsets } from '../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'
import { startCluster, type Cluster } from '../../../src/testing/cluster.ts'
import { isSelected } from './clients.ts'
import { skip, tailOf } from './external-program.ts'
import { findKafka, KafkaTools } from './kafka-tools.ts'

const LATEST = -1
const MAX_TIMESTAMP = -3
const createPartitioner = Partitioners.DefaultPartitioner

describe('interop: timestamps', function () {
  if (!isSelected('timestamps')) return
  this.timeout(60_000)
  let cluster: Cluster
  let client: KafkaClient
  let kafka: Kafka

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, topics: [{ name: 'tool' }] })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    kafka = new Kafka({ brokers: [...cluster.kafkaBootstrap], logLevel: logLevel.NOTHING })
    const topics = ['CreateTime', 'LogAppendTime'].map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [{ name: 'message.timestamp.type', value: name }]
    }))
    await client.send(createTopics, 4, { timeoutMs: 10_000, topics })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  async function lookUp(name: string, timestamp: number) {
    const { topics } = await client.send(listOffsets, 7, {
      replicaId: -1,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp }] }]
    })
    return topics[0]!.partitions[0]!
  }

  it('replaces nanoseconds with the log append time', async () => {
    const producer = kafka.producer({ createPartitioner })
    await producer.connect()
    const messages = ['1800000000000000000', '1800000005000000000'].map((timestamp) => ({ value: 'x', timestamp }))
    const [sent] = await producer.send({ topic: 'LogAppendTime', messages })
    await producer.disconnect()
    expect(await lookUp('LogAppendTime', MAX_TIMESTAMP)).to.include({
      offset: 0,
      timestamp: Number(sent!.logAppendTime)
    })
  })

  async function commitOneRecord(topic: string): Promise<void> {
    const producer = kafka.producer({ createPartitioner, transactionalId: topic })
    await producer.connect()
    const transaction = await producer.transaction()
    await transaction.send({ topic, messages: [{ value: 'x', timestamp: '1000' }] })
    await transaction.commit()
    await producer.disconnect()
    await until(async () => ((await lookUp(topic, LATEST)).offset === 2 ? undefined : 'no marker yet'))
  }

  it('finds the marker of a committed transaction', async () => {
    await commitOneRecord('CreateTime')
    for (const timestamp of [MAX_TIMESTAMP, 1_001])
      expect(await lookUp('CreateTime', timestamp)).to.include({ offset: 1 })
  })

  it('gives kafka-get-offsets the maximum timestamp after a committed transaction', async function () {
    this.timeout(400_000)
    const found = await findKafka()
    if ('missing' in found) return skip(this, found.missing)
    await commitOneRecord('tool')
    const tools = new KafkaTools(found.classpath)
    try {
      const args = ['--bootstrap-server', cluster.kafkaBootstrap[0]!, '--topic', 'tool', '--time', 'max-timestamp']
      const result = await tools.run('GetOffsetShell', args)
      expect(result.out.trim(), tailOf(result)).to.equal('tool:0:1')
    } finally {
      await tools.close()
    }
  })
})
