// Tests `__consumer_offsets` in a real cluster. It is created when the first group appears, is read-only for clients of
// both protocols, and gains replicas as brokers join.

import { expect } from 'chai'

import { ErrorCode } from '../../../src/lib/base/error-code.ts'
import type { TopicDescription, WeirError } from '../../../src/client/index.ts'
import { metadata } from '../../../src/lib/kafka/messages/cluster-messages.ts'
import { findCoordinator } from '../../../src/lib/kafka/messages/group-messages.ts'
import { deleteRecords, produce } from '../../../src/lib/kafka/messages/record-messages.ts'
import { deleteTopics } from '../../../src/lib/kafka/messages/topic-messages.ts'
import { buildBatch } from '../../../src/lib/records/builder.ts'
import { failureOf } from '../../support/failures.ts'
import { useCluster } from '../../support/cluster-fixture.ts'
import { KafkaClient } from '../../support/kafka-client.ts'
import { until } from '../../support/ledger.ts'

const OFFSETS = '__consumer_offsets'

describe('__consumer_offsets', () => {
  const fixture = useCluster({ controllers: 1, brokerConfig: { 'offsets.topic.num.partitions': '6' } })
  let client: KafkaClient

  const described = (): Promise<TopicDescription> => fixture.weir.admin.describeTopic(OFFSETS)

  it('starts with one replica on a single broker, and gains replicas as brokers join', async () => {
    const { admin } = fixture.weir
    const others = [2, 3].map((id) => fixture.cluster.broker(id))
    for (const broker of others) {
      await broker.kill()
      await until(async () => ((await admin.decommissionBroker(broker.id)).forgotten ? undefined : 'still registered'))
    }
    client = await KafkaClient.connect(fixture.cluster.kafkaBootstrap[0]!)
    const { coordinators } = await client.send(findCoordinator, 4, { keyType: 0, coordinatorKeys: ['g'] })
    expect(coordinators[0]).to.include({ nodeId: 1, errorCode: 0 })
    expect((await described()).partitions.map(({ replicas }) => replicas.join())).to.deep.equal(Array(6).fill('1'))
    for (const broker of others) await broker.start()
    await until(async () => {
      const { partitions } = await described()
      return partitions.every(({ isr }) => isr.length === 3) ? undefined : JSON.stringify(partitions)
    })
  })

  it('is compacted, has small segments so that it loads quickly, and is marked as internal', async () => {
    const topic = await described()
    expect(topic).to.deep.include({
      internal: true,
      configs: {
        'cleanup.policy': 'compact',
        'compression.type': 'producer',
        'segment.bytes': '2097152'
      }
    })
    expect((await fixture.weir.admin.listTopics()).find(({ name }) => name === OFFSETS)?.internal).to.equal(true)
    const { topics } = await client.send(metadata, 9, { topics: [{ name: OFFSETS }] })
    expect(topics[0]).to.include({ errorCode: 0, isInternal: true })
  })

  it('rejects writes and deletions from Kafka clients', async () => {
    const records = buildBatch([{ key: Buffer.from('k'), value: null, headers: [], timestamp: 0 }])
    const { topics } = await client.send(metadata, 9, { topics: [{ name: OFFSETS }] })
    const index = topics[0]!.partitions.find(({ leaderId }) => leaderId === 1)!.partitionIndex
    const produced = await client.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: OFFSETS, partitionData: [{ index, records }] }]
    })
    expect(produced.responses[0]!.partitionResponses[0]!.errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION)
    const trimmed = await client.send(deleteRecords, 1, {
      timeoutMs: 5_000,
      topics: [{ name: OFFSETS, partitions: [{ partitionIndex: index, offset: 0 }] }]
    })
    expect(trimmed.topics[0]!.partitions[0]!.errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION)
    const deleted = await client.send(deleteTopics, 4, { topicNames: [OFFSETS], timeoutMs: 5_000 })
    expect(deleted.responses[0]!.errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION)
    client.close()
  })

  it('rejects writes and deletions over gRPC, but can be read like any topic', async () => {
    const { admin } = fixture.weir
    for (const change of [
      () => fixture.weir.producer().send({ topic: OFFSETS, partition: 0, value: 'x' }),
      () => admin.trimPartition({ topic: OFFSETS, partition: 0 }, 'end'),
      () => admin.deleteTopic(OFFSETS)
    ]) {
      expect(((await failureOf(change())) as WeirError).name).to.equal('INVALID_TOPIC_EXCEPTION')
    }
    for await (const record of fixture.weir.consumer({ topics: [OFFSETS], from: 'start', until: 'end' })) {
      expect.fail(`unexpected record at offset ${record.offset}`)
    }
  })
})
