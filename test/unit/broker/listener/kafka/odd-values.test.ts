// Tests that out-of-range values from a Kafka client get a response and do not close the connection.

import { expect } from 'chai'

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { seal } from '../../../../../src/lib/records/batch.ts'
import { describeConfigs } from '../../../../../src/lib/kafka/messages/config-messages.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  deleteRecords,
  fetch,
  initProducerId,
  listOffsets,
  produce
} from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

/**
 * A placeholder value. After the request is encoded, `far()` replaces this value with an int64 that is not a safe
 * integer.
 */
const PLACEHOLDER = 0x1122334455667
const FAR = [2n ** 63n - 1n, 2n ** 53n]

const far =
  (value: bigint) =>
  (frame: Buffer): void => {
    const sought = Buffer.alloc(8)
    sought.writeBigInt64BE(BigInt(PLACEHOLDER))
    const at = frame.indexOf(sought)
    expect(at).to.be.above(0)
    frame.writeBigInt64BE(value, at)
  }

/** Replaces the two bytes of every 'é' in a frame with bytes that are invalid UTF-8. */
const latin = (frame: Buffer): void => {
  for (let at = frame.indexOf('é'); at >= 0; at = frame.indexOf('é')) frame.set([0xe9, 0xff], at)
}

describe('Kafka listener with out-of-range values', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    await client.send(metadata, 9, { topics: [{ name: 'here' }] })
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  it('ListOffsets finds no record at timestamp 2^63−1, and rejects timestamp −2^63', async () => {
    const at = async (value: bigint) => {
      const { topics } = await client.send(
        listOffsets,
        5,
        {
          replicaId: -1,
          topics: [
            {
              name: 'here',
              partitions: [{ partitionIndex: 0, timestamp: PLACEHOLDER }]
            }
          ]
        },
        far(value)
      )
      const { errorCode, offset, timestamp } = topics[0]!.partitions[0]!
      return [errorCode, offset, timestamp]
    }
    for (const value of FAR) {
      expect(await at(value)).to.deep.equal([0, -1, -1])
      expect(await at(-value)).to.deep.equal([ErrorCode.UNSUPPORTED_VERSION, -1, -1])
    }
  })

  it('offsets beyond 2^53 are out of range', async () => {
    for (const value of FAR.flatMap((one) => [one, -one])) {
      const fetched = await client.send(
        fetch,
        11,
        {
          maxWaitMs: 0,
          minBytes: 1,
          forgottenTopicsData: [],
          topics: [
            { topic: 'here', partitions: [{ partition: 0, fetchOffset: PLACEHOLDER, partitionMaxBytes: 1_000 }] }
          ]
        },
        far(value)
      )
      expect(fetched.responses[0]!.partitions[0]!.errorCode).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE)
      const deleted = await client.send(
        deleteRecords,
        2,
        {
          timeoutMs: 1_000,
          topics: [
            {
              name: 'here',
              partitions: [{ partitionIndex: 0, offset: PLACEHOLDER }]
            }
          ]
        },
        far(value)
      )
      expect(deleted.topics[0]!.partitions[0]!.errorCode).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE)
    }
  })

  it('a producer id beyond 2^53 gets a response', async () => {
    for (const value of FAR) {
      const { errorCode } = await client.send(
        initProducerId,
        4,
        {
          transactionalId: null,
          transactionTimeoutMs: 0,
          producerId: PLACEHOLDER,
          producerEpoch: 1
        },
        far(value)
      )
      expect(errorCode).to.equal(0)
    }
  })

  it('a record timestamp beyond 2^53 exceeds the default limit, but a wrong max timestamp is corrected', async () => {
    for (const [at, errorCode] of [
      [27, ErrorCode.INVALID_TIMESTAMP],
      [35, 0]
    ] as const) {
      const records = buildBatch([{ key: null, value: null, headers: [], timestamp: Date.now() }])
      Buffer.from(records.buffer).writeBigInt64BE(2n ** 63n - 1n, records.byteOffset + at)
      seal(records, 0)
      const { responses } = await client.send(produce, 8, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 1_000,
        topicData: [
          {
            name: 'here',
            partitionData: [{ index: 0, records }]
          }
        ]
      })
      expect(responses[0]!.partitionResponses[0]!.errorCode).to.equal(errorCode)
    }
  })

  it('invalid UTF-8 causes the error for the affected field, in flexible and non-flexible versions', async () => {
    for (const version of [4, 9]) {
      const { topics } = await client.send(metadata, version, { topics: [{ name: 'café' }, { name: 'here' }] }, latin)
      expect(topics.map(({ name, errorCode }) => [name, errorCode])).to.deep.equal([
        ['caf??', ErrorCode.INVALID_TOPIC_EXCEPTION],
        ['here', 0]
      ])
    }
    const long = await client.send(metadata, 4, { topics: [{ name: 'é'.repeat(16_000) }] }, latin)
    expect(long.topics[0]!.errorCode).to.equal(ErrorCode.INVALID_TOPIC_EXCEPTION)
    const created = await client.send(
      createTopics,
      5,
      {
        timeoutMs: 5_000,
        topics: [
          {
            name: 'new',
            numPartitions: 1,
            replicationFactor: 1,
            assignments: [],
            configs: [{ name: 'cleanup.policy', value: 'é' }]
          }
        ]
      },
      latin
    )
    expect(created.topics[0]!.errorCode).to.equal(ErrorCode.INVALID_CONFIG)
    const described = await client.send(
      describeConfigs,
      4,
      {
        resources: [{ resourceType: 2, resourceName: 'é', configurationKeys: null }]
      },
      latin
    )
    expect(described.results[0]!.errorCode).to.not.equal(0)
  })

  it('a client id with invalid UTF-8 is accepted', async () => {
    const { topics } = await client.send(metadata, 4, { topics: [{ name: 'here' }] }, (frame) => {
      frame.set([0xff, 0xfe], frame.indexOf('test'))
    })
    expect(topics[0]!.errorCode).to.equal(0)
  })
})
