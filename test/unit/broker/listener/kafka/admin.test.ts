// Tests every version of the Kafka admin requests against a real cluster.

import { expect } from 'chai'

import { ErrorCode, errorName } from '../../../../../src/lib/base/error-code.ts'
import { describeQuorum, metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs
} from '../../../../../src/lib/kafka/messages/config-messages.ts'
import {
  deleteRecords,
  describeProducers,
  initProducerId,
  offsetForLeaderEpoch,
  produce
} from '../../../../../src/lib/kafka/messages/record-messages.ts'
import {
  createPartitions,
  createTopics,
  deleteTopics,
  electLeaders
} from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { NO_UUID, type Sent } from '../../../../../src/lib/kafka/schema.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

type NewTopic = Sent<typeof createTopics.request>['topics'][number]
type ConfigChange = readonly [name: string, operation: number, value: string | null]

const BY_DEFAULT = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }
const TOPIC = 2

describe('Kafka admin requests', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 2 })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  const create = (topics: readonly NewTopic[], version = createTopics.last, validateOnly = false) =>
    client.send(createTopics, version, { topics, timeoutMs: 5_000, validateOnly })

  async function partitionsOf(name: string): Promise<
    readonly {
      readonly replicaNodes: readonly number[]
      readonly leaderEpoch: number
    }[]
  > {
    const { topics } = await client.send(metadata, 9, { topics: [{ name }], allowAutoTopicCreation: false })
    return topics[0]!.partitions
  }

  async function configOf(resourceName: string, key: string, resourceType = TOPIC) {
    const { results } = await client.send(describeConfigs, 3, {
      resources: [{ resourceType, resourceName, configurationKeys: [key] }]
    })
    expect(results[0]!.errorCode).to.equal(0)
    return results[0]!.configs.map(({ value, configSource }) => `${value} from ${configSource}`).join()
  }

  it('create and delete topics in every version', async () => {
    for (let version = createTopics.first; version <= createTopics.last; version++) {
      const { topics } = await create(
        [
          {
            ...BY_DEFAULT,
            name: `v${version}`,
            numPartitions: 2,
            configs: [{ name: 'retention.ms', value: '5' }]
          }
        ],
        version
      )
      expect(topics[0]).to.deep.include({ name: `v${version}`, errorCode: 0, numPartitions: version < 5 ? -1 : 2 })
      expect(topics[0]!.configs?.find(({ name }) => name === 'retention.ms')?.value).to.equal(
        version < 5 ? undefined : '5'
      )
    }
    for (let version = deleteTopics.first; version <= deleteTopics.last; version++) {
      const name = `v${Math.max(version, createTopics.first)}`
      const { responses } = await client.send(deleteTopics, version, {
        timeoutMs: 5_000,
        ...(version < 6 ? { topicNames: [name] } : { topics: [{ name, topicId: NO_UUID }] })
      })
      expect(responses.map((one) => [one.name, one.errorCode])).to.deep.equal([
        [name, version === 2 ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : 0]
      ])
    }
    const { topics } = await create([{ ...BY_DEFAULT, name: 'by-id' }])
    const remove = (topicId: string) =>
      client.send(deleteTopics, 6, {
        timeoutMs: 5_000,
        topics: [{ name: null, topicId }]
      })
    const first = await remove(topics[0]!.topicId)
    expect(first.responses[0]).to.deep.include({ name: 'by-id', errorCode: 0 })
    expect((await remove(topics[0]!.topicId)).responses[0]!.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_ID)
  })

  it('reject an invalid new topic with the same error codes as Kafka', async () => {
    const assigned = (...lists: readonly (readonly number[])[]) =>
      lists.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }))
    const wrong: readonly (readonly [string, Partial<NewTopic>])[] = [
      ['INVALID_TOPIC_EXCEPTION', { name: 'a b' }],
      ['INVALID_PARTITIONS', { numPartitions: 0 }],
      ['INVALID_REPLICATION_FACTOR', { replicationFactor: 0 }],
      ['INVALID_REPLICATION_FACTOR', { replicationFactor: 3 }],
      ['INVALID_CONFIG', { configs: [{ name: 'retention.ms', value: 'x' }] }],
      ['INVALID_CONFIG', { configs: [{ name: 'retention.ms', value: null }] }],
      ['INVALID_REPLICA_ASSIGNMENT', { assignments: assigned([1], [7]) }],
      ['INVALID_REPLICA_ASSIGNMENT', { assignments: [{ partitionIndex: 1, brokerIds: [1] }] }],
      ['NONE', { name: 'good', assignments: assigned([2, 1], [1, 2]) }]
    ]
    const { topics } = await create(wrong.map(([, part], index) => ({ ...BY_DEFAULT, name: `w${index}`, ...part })))
    expect(topics.map(({ errorCode }) => errorName(errorCode))).to.deep.equal(wrong.map(([name]) => name))
    expect((await partitionsOf('good')).map(({ replicaNodes }) => replicaNodes)).to.deep.equal([
      [2, 1],
      [1, 2]
    ])
    const twice = await create([
      { ...BY_DEFAULT, name: 'twice' },
      { ...BY_DEFAULT, name: 'twice' }
    ])
    expect(twice.topics.map(({ errorCode }) => errorName(errorCode))).to.deep.equal(['INVALID_REQUEST'])
  })

  it('describe a new topic without creating it when validateOnly is set', async () => {
    const topic = { ...BY_DEFAULT, name: 'tried', numPartitions: 3, configs: [{ name: 'retention.ms', value: '77' }] }
    const {
      topics: [tried]
    } = await create([topic], 7, true)
    expect(await partitionsOf('tried')).to.deep.equal([])
    const {
      topics: [made]
    } = await create([topic], 7)
    expect(tried).to.deep.equal({ ...made, topicId: tried!.topicId })
    expect(tried!.topicId).to.not.be.oneOf([NO_UUID, made!.topicId])
    expect(tried!.numPartitions).to.equal(3)
    const described = await client.send(describeConfigs, 4, {
      resources: [{ resourceType: TOPIC, resourceName: 'tried', configurationKeys: null }]
    })
    expect(tried!.configs!.map(({ name, value, configSource }) => [name, value, configSource])).to.deep.equal(
      described.results[0]!.configs.map(({ name, value, configSource }) => [name, value, configSource])
    )
    expect(tried!.configs!.find(({ name }) => name === 'retention.ms')).to.deep.include({
      value: '77',
      configSource: 1
    })
  })

  it('add partitions', async () => {
    await create([{ ...BY_DEFAULT, name: 'grows', numPartitions: 1 }])
    const grow = async (version: number, count: number, brokerIds?: readonly number[], validateOnly = false) => {
      const { results } = await client.send(createPartitions, version, {
        topics: [{ name: 'grows', count, assignments: brokerIds === undefined ? null : [{ brokerIds }] }],
        timeoutMs: 5_000,
        validateOnly
      })
      return [errorName(results[0]!.errorCode), (await partitionsOf('grows')).length]
    }
    expect(await grow(0, 2)).to.deep.equal(['NONE', 2])
    expect(await grow(1, 9, undefined, true)).to.deep.equal(['NONE', 2])
    expect(await grow(2, 3, [2, 1])).to.deep.equal(['NONE', 3])
    expect(await grow(3, 4, [2, 2])).to.deep.equal(['INVALID_REPLICA_ASSIGNMENT', 3])
    expect(await grow(3, 3)).to.deep.equal(['INVALID_PARTITIONS', 3])
  })

  it('describe and alter configurations', async () => {
    await create([{ ...BY_DEFAULT, name: 'set' }])
    const resource = { resourceType: TOPIC, resourceName: 'set' }
    const change = async (...changes: readonly ConfigChange[]) => {
      const { responses } = await client.send(incrementalAlterConfigs, 1, {
        validateOnly: false,
        resources: [
          { ...resource, configs: changes.map(([name, configOperation, value]) => ({ name, configOperation, value })) }
        ]
      })
      return errorName(responses[0]!.errorCode)
    }
    expect(await configOf('set', 'retention.ms')).to.equal('604800000 from 5')
    expect(await change(['retention.ms', 0, '77'], ['max.message.bytes', 0, '5000'])).to.equal('NONE')
    expect(await configOf('set', 'retention.ms')).to.equal('77 from 1')
    expect(await change(['retention.ms', 1, null])).to.equal('NONE')
    expect(await configOf('set', 'retention.ms')).to.equal('604800000 from 5')
    expect(await change(['retention.ms', 0, 'x'])).to.equal('INVALID_CONFIG')
    expect(await change(['retention.ms', 9, '5'])).to.equal('INVALID_REQUEST')
    expect(await change(['leader.replication.throttled.replicas', 1, null])).to.equal('NONE')
    // APPEND does not add an item twice.
    expect(await change(['cleanup.policy', 2, 'delete'])).to.equal('NONE')
    expect(await configOf('set', 'cleanup.policy')).to.equal('delete from 1')
    expect(await change(['cleanup.policy', 0, null]), 'null is not treated as an empty policy').to.equal(
      'INVALID_REQUEST'
    )
    expect(await change(['cleanup.policy', 0, 'compact, delete'])).to.equal('NONE')
    expect(await change(['cleanup.policy', 3, 'delete'])).to.equal('NONE')
    expect(await configOf('set', 'cleanup.policy')).to.equal('compact from 1')
    // AlterConfigs resets every setting that is missing from the request.
    const { responses } = await client.send(alterConfigs, 1, {
      validateOnly: false,
      resources: [{ ...resource, configs: [{ name: 'segment.bytes', value: '1048576' }] }]
    })
    expect(responses[0]!.errorCode).to.equal(0)
    expect(await configOf('set', 'max.message.bytes')).to.equal('1048588 from 5')
    expect(await configOf('set', 'segment.bytes')).to.equal('1048576 from 1')
    expect(await configOf('1', 'node.id', 4)).to.equal('1 from 4')
    expect(await configOf('2', 'fetch.max.bytes', 4)).to.match(/^\d+ from [45]$/)
    for (const [name, value] of [
      ['broker.id', '2 from 4'],
      ['process.roles', 'broker from 5'],
      ['advertised.listeners', `PLAINTEXT://${cluster.kafkaBootstrap[1]!} from 4`],
      ['log.retention.hours', '168 from 5'],
      ['log.cleaner.enable', 'true from 5'],
      ['broker.rack', ' from 5'],
      ['delete.topic.enable', 'true from 5'],
      ['log.flush.interval.messages', '9223372036854775807 from 5']
    ] as const) {
      expect(await configOf('2', name, 4), name).to.equal(value)
    }
    expect(await configOf('2', 'log.dirs', 4))
      .to.equal(await configOf('2', 'data.dir', 4))
      .and.match(/. from 4/)
    const {
      results: [full]
    } = await client.send(describeConfigs, 4, {
      includeSynonyms: true,
      resources: [{ ...resource, configurationKeys: ['segment.bytes', 'flush.ms'] }]
    })
    expect(
      full!.configs.map(({ name, value, configType, readOnly, synonyms }) => [
        name,
        value,
        configType,
        readOnly,
        synonyms.map((one) => `${one.value} from ${one.source}`)
      ])
    ).to.deep.equal([
      ['flush.ms', '9223372036854775807', 5, false, []],
      ['segment.bytes', '1048576', 3, false, ['1048576 from 1', '1073741824 from 5']]
    ])
    const unknown = await client.send(describeConfigs, 4, {
      resources: [
        { resourceType: 99, resourceName: 'x' },
        { resourceType: TOPIC, resourceName: 'nowhere' }
      ]
    })
    expect(unknown.results.map(({ errorCode }) => errorName(errorCode))).to.deep.equal([
      'INVALID_REQUEST',
      'UNKNOWN_TOPIC_OR_PARTITION'
    ])
  })

  it('delete records, and find the end offsets of leader epochs', async () => {
    await create([{ ...BY_DEFAULT, name: 'cut', assignments: [{ partitionIndex: 0, brokerIds: [1, 2] }] }])
    const record = { key: null, value: Buffer.from('x'), headers: [], timestamp: 1_700_000_000_000 }
    await client.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: 'cut', partitionData: [{ index: 0, records: buildBatch([record, record, record]) }] }]
    })
    const cut = async (version: number, offset: number) => {
      const { topics } = await client.send(deleteRecords, version, {
        topics: [{ name: 'cut', partitions: [{ partitionIndex: 0, offset }] }],
        timeoutMs: 5_000
      })
      const { errorCode, lowWatermark } = topics[0]!.partitions[0]!
      return [errorName(errorCode), lowWatermark]
    }
    expect(await cut(0, 1)).to.deep.equal(['NONE', 1])
    expect(await cut(1, 4)).to.deep.equal(['OFFSET_OUT_OF_RANGE', -1])
    expect(await cut(2, -1)).to.deep.equal(['NONE', 3])
    const endOf = async (leaderEpoch: number, currentLeaderEpoch = -1) => {
      const { topics } = await client.send(offsetForLeaderEpoch, 4, {
        topics: [{ topic: 'cut', partitions: [{ partition: 0, currentLeaderEpoch, leaderEpoch }] }]
      })
      const { errorCode, leaderEpoch: epoch, endOffset } = topics[0]!.partitions[0]!
      return [errorName(errorCode), epoch, endOffset]
    }
    const first = (await partitionsOf('cut'))[0]!.leaderEpoch
    expect(await endOf(first)).to.deep.equal(['NONE', first, 3])
    expect(await endOf(first + 1)).to.deep.equal(['NONE', -1, -1])
    expect(await endOf(first, first + 1)).to.deep.equal(['UNKNOWN_LEADER_EPOCH', -1, -1])
  })

  it('describe active producers', async () => {
    await create([{ ...BY_DEFAULT, name: 'lies', assignments: [{ partitionIndex: 0, brokerIds: [1] }] }])
    const { producerId } = await client.send(initProducerId, 0, { transactionalId: null, transactionTimeoutMs: 0 })
    const records = buildBatch([{ key: null, value: Buffer.from('x'), headers: [], timestamp: 1_700_000_000_000 }], {
      producerId,
      producerEpoch: 0,
      baseSequence: 0
    })
    await client.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name: 'lies', partitionData: [{ index: 0, records }] }]
    })
    const { topics } = await client.send(describeProducers, 0, { topics: [{ name: 'lies', partitionIndexes: [0, 1] }] })
    expect(
      topics[0]!.partitions.map(({ errorCode, activeProducers }) => [
        errorName(errorCode),
        activeProducers.map((producer) => [producer.producerId, producer.lastSequence])
      ])
    ).to.deep.equal([
      ['NONE', [[producerId, 0]]],
      ['UNKNOWN_TOPIC_OR_PARTITION', []]
    ])
  })

  it('elect leaders, and describe the controller quorum', async () => {
    await create([{ ...BY_DEFAULT, name: 'led', numPartitions: 2 }])
    for (let version = electLeaders.first; version <= electLeaders.last; version++) {
      const { replicaElectionResults } = await client.send(electLeaders, version, {
        topicPartitions: [
          { topic: 'led', partitions: [0, 1] },
          { topic: 'nowhere', partitions: [0] }
        ]
      })
      expect(
        replicaElectionResults.map(({ topic, partitionResult }) => [
          topic,
          ...partitionResult.map(({ errorCode }) => errorName(errorCode))
        ])
      ).to.deep.equal([
        ['led', 'ELECTION_NOT_NEEDED', 'ELECTION_NOT_NEEDED'],
        ['nowhere', 'UNKNOWN_TOPIC_OR_PARTITION']
      ])
    }
    const all = await client.send(electLeaders, 2, { topicPartitions: null })
    expect([all.errorCode, all.replicaElectionResults]).to.deep.equal([0, []])
    const { topics, nodes } = await client.send(describeQuorum, 2, {
      topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
    })
    const { leaderId, highWatermark, currentVoters, observers } = topics[0]!.partitions[0]!
    expect([leaderId, currentVoters.length, observers.length, nodes.length]).to.deep.equal([1, 1, 2, 1])
    expect(highWatermark).to.be.above(5)
  })
})
