// Tests Kafka requests about replicas: reassignment, size on disk, and replica verification.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { describeLogDirs, metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import {
  alterPartitionReassignments,
  createTopics,
  listPartitionReassignments
} from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const TOPIC = 'wanders'
const AUDITOR = -2

describe('Kafka clients and replicas', () => {
  let cluster: Cluster
  let clients: readonly KafkaClient[]
  let topicId = ''

  before(async () => {
    cluster = await startCluster({ controllers: 1 })
    clients = await Promise.all(cluster.kafkaBootstrap.map((address) => KafkaClient.connect(address)))
    const made = await clients[0]!.send(createTopics, 7, {
      timeoutMs: 5_000,
      topics: [
        {
          name: TOPIC,
          numPartitions: -1,
          replicationFactor: -1,
          configs: [],
          assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }]
        }
      ]
    })
    topicId = made.topics[0]!.topicId
    const record = { key: null, value: Buffer.from('x'), headers: [], timestamp: 1_700_000_000_000 }
    const { responses } = await clients[0]!.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: TOPIC, partitionData: [{ index: 0, records: buildBatch([record]) }] }]
    })
    expect(responses[0]!.partitionResponses[0]!.errorCode).to.equal(0)
  })
  after(async () => {
    for (const client of clients) client.close()
    await cluster.close()
  })

  /** Reads from each broker, as replica verification tools do. A failed read yields the name of its error. */
  function replicas(version: number): Promise<(string | undefined)[]> {
    return Promise.all(
      clients.map(async (client) => {
        const { responses } = await client.send(fetch, version, {
          ...(version < 15 ? { replicaId: AUDITOR } : { replicaState: { replicaId: AUDITOR } }),
          maxWaitMs: 0,
          minBytes: 1,
          sessionId: 0,
          sessionEpoch: -1,
          forgottenTopicsData: [],
          rackId: '',
          topics: [
            {
              topic: TOPIC,
              topicId,
              partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }]
            }
          ]
        })
        const { errorCode, records } = responses[0]!.partitions[0]!
        return errorCode === 0 ? Buffer.from(records!).toString('hex') : errorName(errorCode)
      })
    )
  }

  it('read from followers to compare replicas', async () => {
    for (const version of [4, 18]) {
      const [one, two, three] = await replicas(version)
      expect(one).to.have.length.above(2 * 61)
      expect([two, three]).to.deep.equal([one, 'NOT_LEADER_OR_FOLLOWER'])
    }
  })

  it('describe the sizes of replicas', async () => {
    const sizes = await Promise.all(
      clients.map(async (client) => {
        const { results } = await client.send(describeLogDirs, 4, { topics: null })
        expect(results[0]!.totalBytes).to.be.at.least(results[0]!.usableBytes)
        return results[0]!.topics.flatMap(({ name, partitions }) =>
          partitions.map(({ partitionSize }) => [name, partitionSize])
        )
      })
    )
    expect(sizes).to.deep.equal([sizes[0], sizes[0], []])
    expect(sizes[0]![0]![1]).to.be.above(61)
    const other = await clients[0]!.send(describeLogDirs, 1, { topics: [{ topic: TOPIC, partitions: [7] }] })
    expect(other.results[0]!.topics).to.deep.equal([])
  })

  it('reassign replicas', async () => {
    const move = async (name: string, to: readonly number[] | null) => {
      const { responses } = await clients[0]!.send(alterPartitionReassignments, 0, {
        timeoutMs: 5_000,
        topics: [{ name, partitions: [{ partitionIndex: 0, replicas: to }] }]
      })
      return errorName(responses[0]!.partitions[0]!.errorCode)
    }
    expect(await move('nowhere', [1])).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    expect(await move(TOPIC, [])).to.equal('INVALID_REPLICA_ASSIGNMENT')
    expect(await move(TOPIC, null)).to.equal('NO_REASSIGNMENT_IN_PROGRESS')
    expect(await move(TOPIC, [3, 1])).to.equal('NONE')
    await until(async () => {
      const { topics } = await clients[0]!.send(listPartitionReassignments, 0, { topics: null })
      return topics.length === 0 ? undefined : `reassignment still in progress: ${JSON.stringify(topics)}`
    })
    const { topics } = await clients[0]!.send(metadata, 9, { topics: [{ name: TOPIC }] })
    expect(topics[0]!.partitions[0]!.replicaNodes).to.deep.equal([3, 1])
    expect(
      await clients[0]!.send(listPartitionReassignments, 0, {
        topics: [{ name: 'nowhere', partitionIndexes: [0] }]
      })
    ).to.deep.include({ errorCode: 0, topics: [] })
  })
})
