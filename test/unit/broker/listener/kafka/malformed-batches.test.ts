// Tests Produce requests whose records are not a complete batch in message format v2.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { alterClientQuotas } from '../../../../../src/lib/kafka/messages/access-messages.ts'
import { produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const MAGIC_AT = 16
const ATTRIBUTES_LOW_AT = 22
const VALID = buildBatch([{ key: null, value: Buffer.alloc(100_000), headers: [], timestamp: 1_700_000_000_000 }], {})

describe('Kafka listener: malformed batches', () => {
  let cluster: Cluster
  let client: KafkaClient

  beforeEach(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  afterEach(async () => {
    client.close()
    await cluster.close()
  })

  const createTopic = () =>
    client.send(createTopics, 7, {
      timeoutMs: 30_000,
      topics: [{ name: 't', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }]
    })

  const send = (acks: number, ...batches: Uint8Array[]) =>
    client.send(produce, 6, {
      transactionalId: null,
      acks,
      timeoutMs: 30_000,
      topicData: [{ name: 't', partitionData: batches.map((records, index) => ({ index, records })) }]
    })

  it('does not read the timestamp of a v1 message as the attributes of a batch', async () => {
    await createTopic()
    for (const [name, bits] of Object.entries({ transactional: 0x10, zstd: 0x04 })) {
      const { responses } = await send(1, VALID.with(MAGIC_AT, 1).with(ATTRIBUTES_LOW_AT, bits), VALID)
      const errors = responses[0]!.partitionResponses.map(({ errorCode }) => errorName(errorCode))
      expect(errors, name).to.deep.equal(['INVALID_RECORD', 'NONE'])
    }
  })

  it('counts a rejected batch toward the producer quota, even with invalid acks', async () => {
    const entity = [{ entityType: 'user', entityName: null }]
    const ops = [{ key: 'producer_byte_rate', value: 1_000, remove: false }]
    await client.send(alterClientQuotas, 0, { entries: [{ entity, ops }], validateOnly: false })
    // Once the broker knows the topic, it has also applied the earlier quota.
    await createTopic()
    const { throttleTimeMs } = await send(2, VALID.with(MAGIC_AT, 3))
    expect(throttleTimeMs).to.be.above(0)
  })
})
