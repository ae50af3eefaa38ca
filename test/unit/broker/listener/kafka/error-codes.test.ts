// Tests the error code that clients receive in each situation. The expected codes come from two sources: the responses
// of Kafka 4.4.0 to the same requests, and Kafka's source code (KafkaApis, ReplicaManager, and the 2.0 versions of
// ProduceResponse and FetchResponse).

import { expect } from 'chai'

import { clientErrorCode } from '../../../../../broker/listener/kafka/error-codes.ts'
import { ErrorCode, errorName, type ErrorName } from '../../../../../src/lib/base/error-code.ts'
import type { Api } from '../../../../../src/lib/kafka/api.ts'
import { describeCluster, metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import {
  alterConfigs,
  describeConfigs,
  incrementalAlterConfigs
} from '../../../../../src/lib/kafka/messages/config-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics, deleteTopics, electLeaders } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { NO_UUID } from '../../../../../src/lib/kafka/schema.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'
import { until } from '../../../../support/ledger.ts'

const record = { key: null, value: Buffer.from('x'), headers: [], timestamp: 1_700_000_000_000 }

interface RequestTarget {
  readonly topic: string
  readonly partition?: number
  readonly epoch?: number
}

/** Sends a request about one partition to each API, and returns the name of the resulting error. */
class ErrorProbe {
  readonly client: KafkaClient
  constructor(client: KafkaClient) {
    this.client = client
  }

  /** Returns NO_UUID if the topic does not exist. */
  async idOf(name: string): Promise<string> {
    const { topics } = await this.client.send(metadata, 12, { topics: [{ name }], allowAutoTopicCreation: false })
    return topics[0]!.topicId
  }

  async produce(
    version: number,
    { topic, partition = 0 }: RequestTarget,
    how: {
      readonly acks?: number
      readonly records?: Uint8Array
      readonly timeoutMs?: number
    } = {}
  ): Promise<ErrorName> {
    const { acks = -1, records = buildBatch([record]), timeoutMs = 1_000 } = how
    const { responses } = await this.client.send(produce, version, {
      transactionalId: null,
      acks,
      timeoutMs,
      topicData: [{ name: topic, topicId: await this.idOf(topic), partitionData: [{ index: partition, records }] }]
    })
    return errorName(responses[0]!.partitionResponses[0]!.errorCode)
  }

  async listOffsets(version: number, { topic, partition = 0, epoch = -1 }: RequestTarget): Promise<ErrorName> {
    const { topics } = await this.client.send(listOffsets, version, {
      replicaId: -1,
      topics: [{ name: topic, partitions: [{ partitionIndex: partition, currentLeaderEpoch: epoch, timestamp: -1 }] }]
    })
    return errorName(topics[0]!.partitions[0]!.errorCode)
  }

  async endOfEpoch(version: number, { topic, partition = 0, epoch = -1 }: RequestTarget): Promise<ErrorName> {
    const { topics } = await this.client.send(offsetForLeaderEpoch, version, {
      topics: [{ topic, partitions: [{ partition, currentLeaderEpoch: epoch, leaderEpoch: 0 }] }]
    })
    return errorName(topics[0]!.partitions[0]!.errorCode)
  }

  async deleteRecords(version: number, { topic, partition = 0 }: RequestTarget): Promise<ErrorName> {
    const { topics } = await this.client.send(deleteRecords, version, {
      timeoutMs: 1_000,
      topics: [{ name: topic, partitions: [{ partitionIndex: partition, offset: -1 }] }]
    })
    return errorName(topics[0]!.partitions[0]!.errorCode)
  }

  async describeProducers(version: number, { topic, partition = 0 }: RequestTarget): Promise<ErrorName> {
    const { topics } = await this.client.send(describeProducers, version, {
      topics: [{ name: topic, partitionIndexes: [partition] }]
    })
    return errorName(topics[0]!.partitions[0]!.errorCode)
  }

  async metadata(version: number, { topic }: RequestTarget): Promise<ErrorName> {
    const {
      topics: [found]
    } = await this.client.send(metadata, version, {
      topics: [{ name: topic }],
      allowAutoTopicCreation: false
    })
    return errorName(found!.errorCode === 0 ? found!.partitions[0]!.errorCode : found!.errorCode)
  }
}

type ProbeRequest = {
  [Name in keyof ErrorProbe]: ErrorProbe[Name] extends (version: number, target: RequestTarget) => Promise<ErrorName>
    ? Name
    : never
}[keyof ErrorProbe]

const APIS: { readonly [Name in ProbeRequest]: Api } = {
  produce,
  listOffsets,
  endOfEpoch: offsetForLeaderEpoch,
  deleteRecords,
  describeProducers,
  metadata
}

describe('Kafka error codes', () => {
  let cluster: Cluster
  let probe: ErrorProbe

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokerConfig: { 'auto.create.topics.enable': 'false' } })
    probe = new ErrorProbe(await KafkaClient.connect(cluster.kafkaBootstrap[0]!))
    const topic = (name: string, brokerIds: readonly number[], configs = {}) => ({
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds }],
      configs: Object.entries<string>(configs).map(([key, value]) => ({ name: key, value }))
    })
    const { topics } = await probe.client.send(createTopics, 7, {
      timeoutMs: 5_000,
      topics: [
        topic('here', [1]),
        topic('elsewhere', [2]),
        topic('leaderless', [3]),
        topic('thin', [3, 1], { 'min.insync.replicas': '2' })
      ]
    })
    expect(topics.map(({ errorCode }) => errorCode)).to.deep.equal([0, 0, 0, 0])
    await cluster.broker(3).kill()
    await until(async () => {
      const leaderless = await probe.metadata(9, { topic: 'leaderless' })
      const thin = await probe.produce(9, { topic: 'thin' })
      return leaderless === 'LEADER_NOT_AVAILABLE' && thin === 'NOT_ENOUGH_REPLICAS'
        ? undefined
        : `${leaderless}, ${thin}`
    })
  })
  after(async () => {
    probe.client.close()
    await cluster.close()
  })

  const rows: readonly (readonly [situation: string, RequestTarget, Partial<Record<ProbeRequest, ErrorName>>])[] = [
    [
      'no error',
      { topic: 'here' },
      {
        produce: 'NONE',
        listOffsets: 'NONE',
        endOfEpoch: 'NONE',
        deleteRecords: 'NONE',
        describeProducers: 'NONE',
        metadata: 'NONE'
      }
    ],
    [
      'another broker is the leader',
      { topic: 'elsewhere' },
      {
        produce: 'NOT_LEADER_OR_FOLLOWER',
        listOffsets: 'NOT_LEADER_OR_FOLLOWER',
        endOfEpoch: 'NOT_LEADER_OR_FOLLOWER',
        deleteRecords: 'NOT_LEADER_OR_FOLLOWER',
        describeProducers: 'NOT_LEADER_OR_FOLLOWER',
        metadata: 'NONE'
      }
    ],
    [
      'nobody leads',
      { topic: 'leaderless' },
      {
        produce: 'NOT_LEADER_OR_FOLLOWER',
        listOffsets: 'NOT_LEADER_OR_FOLLOWER',
        endOfEpoch: 'NOT_LEADER_OR_FOLLOWER',
        deleteRecords: 'NOT_LEADER_OR_FOLLOWER',
        describeProducers: 'NOT_LEADER_OR_FOLLOWER',
        metadata: 'LEADER_NOT_AVAILABLE'
      }
    ],
    [
      'unknown topic',
      { topic: 'nowhere' },
      {
        produce: 'UNKNOWN_TOPIC_OR_PARTITION',
        listOffsets: 'UNKNOWN_TOPIC_OR_PARTITION',
        endOfEpoch: 'UNKNOWN_TOPIC_OR_PARTITION',
        deleteRecords: 'UNKNOWN_TOPIC_OR_PARTITION',
        describeProducers: 'UNKNOWN_TOPIC_OR_PARTITION',
        metadata: 'UNKNOWN_TOPIC_OR_PARTITION'
      }
    ],
    [
      'unknown partition',
      { topic: 'here', partition: 7 },
      {
        produce: 'UNKNOWN_TOPIC_OR_PARTITION',
        listOffsets: 'UNKNOWN_TOPIC_OR_PARTITION',
        endOfEpoch: 'UNKNOWN_TOPIC_OR_PARTITION',
        deleteRecords: 'UNKNOWN_TOPIC_OR_PARTITION',
        describeProducers: 'UNKNOWN_TOPIC_OR_PARTITION'
      }
    ],
    [
      'invalid topic name',
      { topic: 'a b' },
      {
        produce: 'UNKNOWN_TOPIC_OR_PARTITION',
        listOffsets: 'UNKNOWN_TOPIC_OR_PARTITION',
        endOfEpoch: 'UNKNOWN_TOPIC_OR_PARTITION',
        deleteRecords: 'UNKNOWN_TOPIC_OR_PARTITION',
        describeProducers: 'INVALID_TOPIC_EXCEPTION',
        metadata: 'INVALID_TOPIC_EXCEPTION'
      }
    ],
    [
      'too few in-sync replicas',
      { topic: 'thin' },
      {
        produce: 'NOT_ENOUGH_REPLICAS',
        listOffsets: 'NONE',
        endOfEpoch: 'NONE'
      }
    ]
  ]
  for (const [situation, target, expected] of rows) {
    it(`${situation}, in every version`, async () => {
      for (const [request, name] of Object.entries(expected) as readonly (readonly [ProbeRequest, ErrorName])[]) {
        const { first, last } = APIS[request]
        for (let version = first; version <= last; version++) {
          const isUnknownId = request === 'produce' && version >= 13 && (await probe.idOf(target.topic)) === NO_UUID
          expect(await probe[request](version, target), `${request} v${version}`).to.equal(
            isUnknownId ? 'UNKNOWN_TOPIC_ID' : name
          )
        }
      }
    })
  }

  it('responses include the current leader and its address, in versions that have these fields', async () => {
    const { topics } = await probe.client.send(metadata, 12, { topics: [{ name: 'elsewhere' }] })
    const { leaderEpoch } = topics[0]!.partitions[0]!
    for (const version of [9, 10]) {
      const { responses, nodeEndpoints } = await probe.client.send(produce, version, {
        transactionalId: null,
        acks: -1,
        timeoutMs: 1_000,
        topicData: [{ name: 'elsewhere', partitionData: [{ index: 0, records: buildBatch([record]) }] }]
      })
      const actual = [
        responses[0]!.partitionResponses[0]!.currentLeader,
        nodeEndpoints?.map(({ nodeId, host, port }) => [nodeId, `${host}:${port}`])
      ]
      expect(actual).to.deep.equal(
        version < 10 ? [undefined, undefined] : [{ leaderId: 2, leaderEpoch }, [[2, cluster.kafkaBootstrap[1]]]]
      )
    }
    const { responses, nodeEndpoints } = await probe.client.send(fetch, 16, {
      maxWaitMs: 0,
      minBytes: 1,
      sessionId: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      rackId: '',
      topics: [
        {
          topicId: topics[0]!.topicId,
          partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }]
        }
      ]
    })
    expect([responses[0]!.partitions[0]!.currentLeader, nodeEndpoints?.map(({ nodeId }) => nodeId)]).to.deep.equal([
      { leaderId: 2, leaderEpoch },
      [2]
    ])
  })

  it('validates leader epochs, in versions that have them', async () => {
    const { topics } = await probe.client.send(metadata, 9, { topics: [{ name: 'thin' }] })
    const { leaderEpoch } = topics[0]!.partitions[0]!
    for (const [change, name] of [
      [-1, 'FENCED_LEADER_EPOCH'],
      [0, 'NONE'],
      [1, 'UNKNOWN_LEADER_EPOCH']
    ] as const) {
      const target = { topic: 'thin', epoch: leaderEpoch + change }
      for (let version = 4; version <= listOffsets.last; version++) {
        expect(await probe.listOffsets(version, target)).to.equal(name)
      }
      for (let version = 2; version <= offsetForLeaderEpoch.last; version++) {
        expect(await probe.endOfEpoch(version, target)).to.equal(name)
      }
    }
  })

  it('rejects invalid batches', async () => {
    const flipped = buildBatch([record])
    flipped[50]! ^= 1
    const old = buildBatch([record])
    old[16] = 1
    const rejected: readonly (readonly [ErrorName, number, Uint8Array])[] = [
      ['CORRUPT_MESSAGE', 9, flipped],
      ['INVALID_RECORD', 9, old],
      ['INVALID_RECORD', 9, new Uint8Array(0)],
      ['INVALID_RECORD', 9, Buffer.concat([buildBatch([record]), buildBatch([record])])],
      ['MESSAGE_TOO_LARGE', 9, buildBatch([{ ...record, value: Buffer.alloc(1_100_000) }])],
      ['UNSUPPORTED_COMPRESSION_TYPE', 6, buildBatch([record], { codec: codecByName('zstd') })],
      ['NONE', 7, buildBatch([record], { codec: codecByName('zstd') })]
    ]
    for (const [name, version, records] of rejected) {
      expect(await probe.produce(version, { topic: 'here' }, { records })).to.equal(name)
    }
    expect(await probe.produce(9, { topic: 'here' }, { acks: 2 })).to.equal('INVALID_REQUIRED_ACKS')
  })

  it('rejects invalid values in requests', async () => {
    const { client } = probe
    const elected = await client.send(electLeaders, 2, {
      electionType: 5,
      topicPartitions: [{ topic: 'here', partitions: [0] }]
    })
    const { results } = await client.send(describeConfigs, 4, { resources: [{ resourceType: 4, resourceName: '99' }] })
    const ids = await Promise.all(
      [
        [5, -1],
        [-1, 3],
        [5, 0]
      ].map(([producerId, producerEpoch]) =>
        client.send(initProducerId, 5, { transactionalId: null, transactionTimeoutMs: 0, producerId, producerEpoch })
      )
    )
    expect(
      [elected, elected.replicaElectionResults[0]!.partitionResult[0]!, results[0]!, ...ids].map(({ errorCode }) =>
        errorName(errorCode)
      )
    ).to.deep.equal([
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'INVALID_REQUEST',
      'NONE'
    ])
  })

  it('does not delete topics that a request lists twice or fails to identify', async () => {
    const found = await probe.client.send(metadata, 12, { topics: [{ name: 'here' }] })
    const { topicId } = found.topics[0]!
    const name = 'here'
    const requests: readonly (readonly { name: string | null; topicId: string }[])[] = [
      [
        { name, topicId: NO_UUID },
        { name, topicId: NO_UUID }
      ],
      [
        { name: null, topicId },
        { name: null, topicId }
      ],
      [
        { name, topicId: NO_UUID },
        { name: null, topicId }
      ],
      [{ name, topicId }],
      [{ name: null, topicId: NO_UUID }]
    ]
    const actual = []
    for (const topics of requests) {
      const { responses } = await probe.client.send(deleteTopics, 6, { timeoutMs: 5_000, topics })
      actual.push(responses.map((one) => [one.name, one.topicId, errorName(one.errorCode)]))
    }
    expect(actual).to.deep.equal([
      [[name, NO_UUID, 'INVALID_REQUEST']],
      [[null, topicId, 'INVALID_REQUEST']],
      [[name, topicId, 'INVALID_REQUEST']],
      [[name, topicId, 'INVALID_REQUEST']],
      [[null, NO_UUID, 'INVALID_REQUEST']]
    ])
    const { responses } = await probe.client.send(deleteTopics, 5, { timeoutMs: 5_000, topicNames: [name, name] })
    expect(responses.map(({ errorCode }) => errorName(errorCode))).to.deep.equal(['INVALID_REQUEST'])
    expect(await probe.metadata(12, { topic: name })).to.equal('NONE')
  })

  it('rejects configuration requests for invalid and unknown topic names', async () => {
    const { client } = probe
    for (const [resourceName, name, whenAltered = name] of [
      ['a b', 'INVALID_TOPIC_EXCEPTION'],
      ['nowhere', 'UNKNOWN_TOPIC_OR_PARTITION'],
      ['', 'INVALID_TOPIC_EXCEPTION', 'INVALID_REQUEST']
    ] as const) {
      const resource = { resourceType: 2, resourceName, configs: [] }
      const described = await client.send(describeConfigs, 4, { resources: [resource] })
      const replaced = await client.send(alterConfigs, 2, { resources: [resource], validateOnly: false })
      const altered = await client.send(incrementalAlterConfigs, 1, { resources: [resource], validateOnly: false })
      expect(
        [...described.results, ...replaced.responses, ...altered.responses].map(({ errorCode }) => errorName(errorCode))
      ).to.deep.equal([name, whenAltered, whenAltered])
    }
  })

  it('rejects setting an unknown configuration key, but allows deleting it', async () => {
    for (const [resourceType, resourceName, name] of [
      [2, 'here', 'no.such'],
      [4, '1', 'no.such'],
      [4, '', 'node.id']
    ] as const) {
      const actual = []
      for (const configOperation of [0, 1]) {
        const { responses } = await probe.client.send(incrementalAlterConfigs, 1, {
          validateOnly: false,
          resources: [
            {
              resourceType,
              resourceName,
              configs: [{ name, configOperation, value: configOperation === 0 ? '1' : null }]
            }
          ]
        })
        actual.push(errorName(responses[0]!.errorCode))
      }
      expect(actual).to.deep.equal([resourceType === 2 ? 'INVALID_CONFIG' : 'INVALID_REQUEST', 'NONE'])
    }
  })

  it('rejects DescribeCluster for controller endpoints and unknown endpoint types', async () => {
    const actual = []
    for (const endpointType of [1, 2, 3]) {
      const { errorCode } = await probe.client.send(describeCluster, 1, {
        endpointType,
        includeClusterAuthorizedOperations: false
      })
      actual.push(errorName(errorCode))
    }
    expect(actual).to.deep.equal(['NONE', 'MISMATCHED_ENDPOINT_TYPE', 'UNSUPPORTED_ENDPOINT_TYPE'])
  })

  it('returns a timeout without a controller, and a retriable error to new producers', async () => {
    await cluster.controllers[0]!.kill()
    const named = { name: 'late', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
    const { topics } = await probe.client.send(createTopics, 7, { timeoutMs: 1_000, topics: [named] })
    expect(errorName(topics[0]!.errorCode)).to.equal('REQUEST_TIMED_OUT')
    // This broker has not yet been allocated a block of producer ids.
    const other = await KafkaClient.connect(cluster.kafkaBootstrap[1]!)
    const { errorCode, producerId } = await other.send(initProducerId, 4, {
      transactionalId: null,
      transactionTimeoutMs: 0
    })
    other.close()
    expect([errorName(errorCode), producerId]).to.deep.equal(['COORDINATOR_LOAD_IN_PROGRESS', -1])
  })
})

describe('Kafka error codes under load', () => {
  it('rejects a batch with a retriable error when too many requests are waiting', async () => {
    const cluster = await startCluster({ controllers: 1, brokers: 1, brokerConfig: { 'max.parked.requests': '1' } })
    const [client, consumer] = await Promise.all([0, 1].map(() => KafkaClient.connect(cluster.kafkaBootstrap[0]!)))
    const probe = new ErrorProbe(client!)
    expect(await probe.produce(9, { topic: 'busy' })).to.equal('UNKNOWN_TOPIC_OR_PARTITION')
    await client!.send(metadata, 9, { topics: [{ name: 'busy' }] })
    const poll = consumer!.send(fetch, 11, {
      maxWaitMs: 30_000,
      minBytes: 1,
      sessionId: 0,
      sessionEpoch: -1,
      forgottenTopicsData: [],
      rackId: '',
      topics: [{ topic: 'busy', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }]
    })
    await until(async () => {
      const said = await probe.produce(9, { topic: 'busy' })
      return said === 'NOT_ENOUGH_REPLICAS' ? undefined : said
    })
    expect(await probe.produce(9, { topic: 'busy' }, { acks: 1 })).to.equal('NONE')
    const { responses } = await poll
    expect(responses[0]!.partitions[0]!.highWatermark).to.equal(1)
    for (const one of [client!, consumer!]) one.close()
    await cluster.close()
  })
})

describe('Kafka error codes by version', () => {
  const rows: readonly (readonly [Api, ErrorName, readonly (readonly [number, ErrorName])[]])[] = [
    // Each row has an API, an internal error, and pairs of [first API version, error code sent from that version on].
    [
      produce,
      'KAFKA_STORAGE_ERROR',
      [
        [3, 'NOT_LEADER_OR_FOLLOWER'],
        [4, 'KAFKA_STORAGE_ERROR']
      ]
    ],
    [
      fetch,
      'KAFKA_STORAGE_ERROR',
      [
        [4, 'NOT_LEADER_OR_FOLLOWER'],
        [6, 'KAFKA_STORAGE_ERROR']
      ]
    ],
    [fetch, 'LEADER_NOT_AVAILABLE', [[4, 'NOT_LEADER_OR_FOLLOWER']]],
    [listOffsets, 'KAFKA_STORAGE_ERROR', [[1, 'KAFKA_STORAGE_ERROR']]],
    [
      listOffsets,
      'OFFSET_NOT_AVAILABLE',
      [
        [1, 'LEADER_NOT_AVAILABLE'],
        [5, 'OFFSET_NOT_AVAILABLE']
      ]
    ],
    [initProducerId, 'REQUEST_TIMED_OUT', [[0, 'COORDINATOR_LOAD_IN_PROGRESS']]],
    // Kafka never sends these codes, because it does not expose a lost connection between brokers to clients.
    [createTopics, 'NETWORK_EXCEPTION', [[2, 'REQUEST_TIMED_OUT']]],
    [electLeaders, 'THROTTLING_QUOTA_EXCEEDED', [[0, 'REQUEST_TIMED_OUT']]]
  ]
  for (const [api, error, expected] of rows) {
    it(`${api.name}: ${error}`, () => {
      for (let version = api.first; version <= api.last; version++) {
        const [, name] = expected.findLast(([from]) => from <= version)!
        expect(errorName(clientErrorCode(api, version, ErrorCode[error])), `v${version}`).to.equal(name)
      }
    })
  }
})
