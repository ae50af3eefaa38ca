// Tests a cluster's Kafka listener with raw protocol requests. Records written through it are also read over gRPC.

import { expect } from 'chai'

import { ErrorCode } from '../../../../../src/lib/base/error-code.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { buildBatch, type BatchOptions } from '../../../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import {
  apiVersions,
  describeCluster,
  describeTopicPartitions,
  metadata,
  saslHandshake
} from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch, initProducerId, listOffsets, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { createTopics, deleteTopics } from '../../../../../src/lib/kafka/messages/topic-messages.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const TIMESTAMP = 1_700_000_000_000

function batch(text: string, options: BatchOptions = {}): Uint8Array {
  const headers = [
    { key: 'h', value: Buffer.from([0, 255]) },
    { key: 'n', value: null }
  ]
  return buildBatch(
    [
      { key: null, value: Buffer.from(text), headers, timestamp: TIMESTAMP },
      { key: Buffer.from('k'), value: null, headers: [], timestamp: TIMESTAMP + 5 }
    ],
    options
  )
}

const produced = (name: string, records: Uint8Array, acks = -1) => ({
  transactionalId: null,
  acks,
  timeoutMs: 5_000,
  topicData: [{ name, partitionData: [{ index: 0, records }] }]
})

const offsetAt = (name: string, timestamp: number) => ({
  replicaId: -1,
  topics: [{ name, partitions: [{ partitionIndex: 0, timestamp }] }]
})

interface FetchTarget {
  readonly topic?: string
  readonly topicId?: string
  readonly offset: number
  readonly session?: { readonly id: number; readonly epoch: number }
}

function fetchRequest({ topic = '', topicId = '0'.repeat(32), offset, session }: FetchTarget) {
  return {
    maxWaitMs: 0,
    minBytes: 1,
    sessionId: session?.id ?? 0,
    sessionEpoch: session?.epoch ?? -1,
    topics: [{ topic, topicId, partitions: [{ partition: 0, fetchOffset: offset, partitionMaxBytes: 1_000_000 }] }],
    forgottenTopicsData: [],
    rackId: ''
  }
}

describe('Kafka listener', () => {
  let cluster: Cluster
  let client: KafkaClient

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1, brokerConfig: { 'max.request.bytes': '2000000' } })
    client = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    client.close()
    await cluster.close()
  })

  /** Auto-creates the topic with a Metadata request and returns its id. */
  async function topicIdOf(name: string): Promise<string> {
    const { topics } = await client.send(metadata, 12, { topics: [{ name }] })
    expect(topics.map(({ errorCode }) => errorCode)).to.deep.equal([0])
    return topics[0]!.topicId
  }

  it('describes brokers and auto-creates missing topics', async () => {
    for (let version = 0; version <= metadata.last; version++) {
      const name = `named-${version}`
      const found = await client.send(metadata, version, { topics: [{ name }] })
      expect(found.brokers.map(({ nodeId, host, port }) => `${nodeId}@${host}:${port}`)).to.deep.equal([
        `1@${cluster.kafkaBootstrap[0]}`
      ])
      expect(found.topics.map((topic) => [topic.name, topic.errorCode, topic.partitions[0]?.leaderId])).to.deep.equal([
        [name, 0, 1]
      ])
    }
    const { topics } = await client.send(metadata, 9, {
      topics: [{ name: 'never' }, { name: 'not/one' }],
      allowAutoTopicCreation: false
    })
    expect(topics.map(({ errorCode }) => errorCode)).to.deep.equal([
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
      ErrorCode.INVALID_TOPIC_EXCEPTION
    ])
    const all = await client.send(metadata, 1, { topics: null })
    expect(all.topics.length).to.be.at.least(13)
    expect((await client.send(metadata, 1, { topics: [] })).topics).to.deep.equal([])
  })

  it('does not create missing internal topics, and marks those that an admin created', async () => {
    for (const name of ['__consumer_offsets', '__transaction_state']) {
      const named = async () => (await client.send(metadata, 9, { topics: [{ name }] })).topics[0]!
      expect((await named()).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      expect((await named()).errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      await client.send(createTopics, 5, {
        timeoutMs: 5_000,
        topics: [{ name, numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }]
      })
      expect(await named()).to.deep.include({ errorCode: 0, isInternal: true })
      const described = await client.send(describeTopicPartitions, 0, { topics: [{ name }], cursor: null })
      expect(described.topics[0]!.isInternal).to.equal(true)
    }
    expect((await client.send(metadata, 9, { topics: [{ name: 'mine' }] })).topics[0]!.isInternal).to.equal(false)
  })

  it('stores and returns records byte for byte, in every version of Produce and Fetch', async () => {
    const topicId = await topicIdOf('versions')
    const batches: Uint8Array[] = []
    for (let version = produce.first; version <= produce.last; version++) {
      const records = batch(`v${version}`)
      batches.push(records)
      const request = produced('versions', records)
      const topicData = request.topicData.map((topic) => ({ ...topic, topicId }))
      const { responses } = await client.send(produce, version, { ...request, topicData })
      expect(responses[0]!.partitionResponses[0]).to.deep.include({
        errorCode: 0,
        baseOffset: 2 * (version - produce.first),
        logAppendTimeMs: -1
      })
    }
    for (let version = fetch.first; version <= fetch.last; version++) {
      const response = await client.send(
        fetch,
        version,
        fetchRequest({
          ...(version < 13 ? { topic: 'versions' } : { topicId }),
          offset: 0
        })
      )
      const { records, highWatermark, errorCode } = response.responses[0]!.partitions[0]!
      expect([errorCode, highWatermark]).to.deep.equal([0, 2 * batches.length])
      // Compare each batch from the magic byte onward. The first 16 bytes include fields that the leader overwrites.
      const lengths = batches.map(({ length }) => length)
      let at = 0
      for (const [index, length] of lengths.entries()) {
        expect(Buffer.compare(records!.subarray(at + 16, at + length), batches[index]!.subarray(16))).to.equal(0)
        at += length
      }
      expect(at).to.equal(records!.length)
    }
  })

  it('serves the same log as gRPC', async () => {
    await topicIdOf('doors')
    const weir = await cluster.connect()
    await client.send(produce, 9, produced('doors', batch('by Kafka', { codec: codecByName('gzip') })))
    await weir.producer({}).send({
      topic: 'doors',
      key: Buffer.from([0, 1]),
      value: 'by gRPC',
      headers: { a: 'b' },
      timestamp: TIMESTAMP
    })
    const seen: unknown[] = []
    for await (const { key, value, headers, timestamp } of weir.consumer({ topics: ['doors'], from: 'start' })) {
      seen.push([key, value, headers, timestamp])
      if (seen.length === 3) break
    }
    const { responses } = await client.send(fetch, 11, fetchRequest({ topic: 'doors', offset: 0 }))
    const read = [...recordsIn(responses[0]!.partitions[0]!.records!)]
    expect(read.map(({ value }) => (value === null ? null : Buffer.from(value).toString()))).to.deep.equal([
      'by Kafka',
      null,
      'by gRPC'
    ])
    expect(seen).to.have.length(3)
    expect(read.map(({ timestamp }) => timestamp)).to.deep.equal([TIMESTAMP, TIMESTAMP + 5, TIMESTAMP])
    expect(read[2]!.headers.map((header) => [header.key, Buffer.from(header.value!).toString()])).to.deep.equal([
      ['a', 'b']
    ])
  })

  it('finds the earliest and latest offsets, and offsets by timestamp', async () => {
    await topicIdOf('times')
    await client.send(produce, 7, produced('times', batch('one')))
    const at = async (version: number, timestamp: number) => {
      const { topics } = await client.send(listOffsets, version, offsetAt('times', timestamp))
      const { errorCode, offset, timestamp: time } = topics[0]!.partitions[0]!
      return [errorCode, offset, time]
    }
    for (let version = listOffsets.first; version <= listOffsets.last; version++) {
      expect(await at(version, -1)).to.deep.equal([0, 2, -1])
      expect(await at(version, -2)).to.deep.equal([0, 0, -1])
      expect(await at(version, TIMESTAMP + 1)).to.deep.equal([0, 1, TIMESTAMP + 5])
      expect(await at(version, TIMESTAMP + 6)).to.deep.equal([0, -1, -1])
      expect(await at(version, -3)).to.deep.equal(version < 7 ? [35, -1, -1] : [0, 1, TIMESTAMP + 5])
    }
    const requested = { partitionIndex: 0, timestamp: -1 }
    const { topics } = await client.send(listOffsets, 5, {
      replicaId: -1,
      topics: [{ name: 'times', partitions: [requested, requested] }]
    })
    expect(topics[0]!.partitions.map(({ errorCode }) => errorCode)).to.deep.equal([ErrorCode.INVALID_REQUEST])
  })

  it('deduplicates the last five batches of an idempotent producer', async () => {
    await topicIdOf('once')
    const { producerId, producerEpoch } = await client.send(initProducerId, 4, {
      transactionalId: null,
      transactionTimeoutMs: 0
    })
    const send = async (baseSequence: number) => {
      const records = batch(`from ${baseSequence}`, { producerId, producerEpoch, baseSequence })
      const { responses } = await client.send(produce, 8, produced('once', records))
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
      return [errorCode, baseOffset]
    }
    for (const sequence of [0, 2, 4, 6, 8, 10]) expect(await send(sequence)).to.deep.equal([0, sequence])
    for (const sequence of [10, 2]) expect(await send(sequence)).to.deep.equal([0, sequence])
    for (const sequence of [0, 14]) {
      expect(await send(sequence)).to.deep.equal([ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, -1])
    }
  })

  it('lets an idempotent producer continue in a topic that was deleted and re-created', async () => {
    const first = await topicIdOf('again')
    const { producerId, producerEpoch } = await client.send(initProducerId, 4, {
      transactionalId: null,
      transactionTimeoutMs: 0
    })
    const send = async (baseSequence: number) => {
      const records = batch(`from ${baseSequence}`, { producerId, producerEpoch, baseSequence })
      const { responses } = await client.send(produce, 8, produced('again', records))
      const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
      return [errorCode, baseOffset]
    }
    expect(await send(0)).to.deep.equal([0, 0])
    expect(await send(2)).to.deep.equal([0, 2])
    await client.send(deleteTopics, 3, { topicNames: ['again'], timeoutMs: 5_000 })
    while ((await topicIdOf('again')) === first) {
      /* Wait until the broker no longer knows the old topic. */
    }
    expect(await send(4)).to.deep.equal([0, 0])
    expect(await send(4)).to.deep.equal([0, 0])
    expect(await send(8)).to.deep.equal([ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, -1])
  })

  it('waits for the flush even if the producer sends a timeout of 0', async () => {
    await topicIdOf('impatient')
    for (const timeoutMs of [0, -1]) {
      const { responses } = await client.send(produce, 8, { ...produced('impatient', batch('now')), timeoutMs })
      expect(responses[0]!.partitionResponses[0]!.errorCode).to.equal(0)
    }
  })

  it('finds topics by id in versions that support ids, and by name otherwise', async () => {
    const topicId = await topicIdOf('ids')
    const lookUp = async (version: number, topic: { name: string | null; topicId: string }) => {
      const { topics } = await client.send(metadata, version, { topics: [topic], allowAutoTopicCreation: false })
      return topics.map(({ name, errorCode }) => [name, errorCode])
    }
    expect(await lookUp(12, { name: null, topicId })).to.deep.equal([['ids', 0]])
    expect(await lookUp(12, { name: 'ids', topicId: 'ab'.repeat(16) })).to.deep.equal([
      [null, ErrorCode.UNKNOWN_TOPIC_ID]
    ])
    expect(await lookUp(10, { name: null, topicId })).to.deep.equal([['', ErrorCode.INVALID_TOPIC_EXCEPTION]])
  })

  it('responds to SaslHandshake with an error when SASL is disabled', async () => {
    for (const version of [0, 1]) {
      expect(await client.send(saslHandshake, version, { mechanism: 'PLAIN' })).to.deep.equal({
        errorCode: ErrorCode.ILLEGAL_SASL_STATE,
        mechanisms: []
      })
    }
  })

  it('lists features with minimum version 0 only in ApiVersions v4 and later', async () => {
    const featuresIn = async (version: number) => {
      const { finalizedFeatures, supportedFeatures } = await client.send(apiVersions, version, {
        clientSoftwareName: 'test',
        clientSoftwareVersion: '1'
      })
      return [supportedFeatures, finalizedFeatures].map((features) => (features ?? []).map(({ name }) => name))
    }
    expect(await featuresIn(3)).to.deep.equal([
      ['metadata.version', 'weir.version'],
      [
        'eligible.leader.replicas.version',
        'group.version',
        'metadata.version',
        'share.version',
        'transaction.version',
        'weir.version'
      ]
    ])
    expect(await featuresIn(4)).to.deep.equal([
      [
        'eligible.leader.replicas.version',
        'group.version',
        'metadata.version',
        'share.version',
        'transaction.version',
        'weir.version'
      ],
      [
        'eligible.leader.replicas.version',
        'group.version',
        'metadata.version',
        'share.version',
        'transaction.version',
        'weir.version'
      ]
    ])
  })

  it('omits unchanged partitions from the responses of a fetch session', async () => {
    await topicIdOf('session')
    await client.send(produce, 7, produced('session', batch('one')))
    const first = await client.send(
      fetch,
      11,
      fetchRequest({ topic: 'session', offset: 0, session: { id: 0, epoch: 0 } })
    )
    const id = first.sessionId
    expect(id).to.be.above(0)
    expect(first.responses).to.have.length(1)
    const next = (epoch: number, topics: ReturnType<typeof fetchRequest>['topics'] = []) =>
      client.send(fetch, 11, {
        ...fetchRequest({ offset: 0, session: { id, epoch } }),
        topics
      })
    const { topics } = fetchRequest({ topic: 'session', offset: 2 })
    expect((await next(1, topics)).responses).to.deep.equal([])
    await client.send(produce, 7, produced('session', batch('two')))
    const { responses } = await next(2)
    expect(responses[0]!.partitions[0]!.highWatermark).to.equal(4)
    expect([...recordsIn(responses[0]!.partitions[0]!.records!)].map(({ offset }) => offset)).to.deep.equal([2, 3])
    expect((await next(2)).errorCode).to.equal(ErrorCode.INVALID_FETCH_SESSION_EPOCH)
    expect((await next(-1)).sessionId).to.equal(0)
    expect((await next(3)).errorCode).to.equal(ErrorCode.FETCH_SESSION_ID_NOT_FOUND)
  })

  it('returns the first batch even if it exceeds the limits', async () => {
    await topicIdOf('limits')
    await client.send(produce, 7, produced('limits', batch('one')))
    for (const maxBytes of [0, 1]) {
      const { topics } = fetchRequest({ topic: 'limits', offset: 0 })
      const partitions = topics[0]!.partitions.map((one) => ({ ...one, partitionMaxBytes: maxBytes }))
      const { responses } = await client.send(fetch, 11, {
        ...fetchRequest({ offset: 0 }),
        maxBytes,
        topics: [{ topic: 'limits', partitions }]
      })
      expect(responses[0]!.partitions[0]!.records!.length).to.be.above(61)
    }
  })

  it('waits for records for the requested time', async () => {
    await topicIdOf('poll')
    const other = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    const poll = other.send(fetch, 12, { ...fetchRequest({ topic: 'poll', offset: 0 }), maxWaitMs: 9_000 })
    await client.send(produce, 9, produced('poll', batch('at last')))
    const { responses } = await poll
    expect(responses[0]!.partitions[0]!.records!.length).to.be.above(0)
    other.close()
  })

  it('responds to each error with its error code', async () => {
    await topicIdOf('faults')
    const codeOf = async (name: string, records: Uint8Array, acks = -1, version = 9) => {
      const { responses } = await client.send(produce, version, produced(name, records, acks))
      return responses[0]!.partitionResponses[0]!.errorCode
    }
    const broken = batch('x')
    broken[40]! ^= 1
    expect(await codeOf('faults', broken)).to.equal(ErrorCode.CORRUPT_MESSAGE)
    expect(await codeOf('faults', new Uint8Array(0))).to.equal(ErrorCode.INVALID_RECORD)
    expect(await codeOf('nowhere', batch('x'))).to.equal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(await codeOf('faults', batch('x'), 2)).to.equal(ErrorCode.INVALID_REQUIRED_ACKS)
    expect(await codeOf('faults', batch('x'.repeat(1_048_600)))).to.equal(ErrorCode.MESSAGE_TOO_LARGE)
    expect(await codeOf('faults', batch('x', { codec: codecByName('zstd') }), -1, 6)).to.equal(
      ErrorCode.UNSUPPORTED_COMPRESSION_TYPE
    )
    const truncated = batch('x', { codec: codecByName('zstd') }).subarray(0, -1)
    expect(await codeOf('faults', truncated, -1, 6)).to.equal(ErrorCode.INVALID_RECORD)
    const ofTransaction = batch('x', { producerId: 5, producerEpoch: 0, baseSequence: 0, transactional: true })
    expect(await codeOf('faults', ofTransaction)).to.equal(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
    const { responses } = await client.send(fetch, 12, fetchRequest({ topic: 'faults', offset: 99 }))
    expect(responses[0]!.partitions[0]!.errorCode).to.equal(ErrorCode.OFFSET_OUT_OF_RANGE)
    const byId = await client.send(fetch, 13, fetchRequest({ topicId: 'ab'.repeat(16), offset: 0 }))
    expect(byId.responses[0]!.partitions[0]!.errorCode).to.equal(ErrorCode.UNKNOWN_TOPIC_ID)
  })

  it('sends no response to acks=0, and closes the connection after an error', async () => {
    await topicIdOf('silent')
    const other = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    other.tell(produce, 9, produced('silent', batch('heard'), 0))
    const { responses } = await other.send(produce, 9, produced('silent', batch('and answered')))
    expect(responses[0]!.partitionResponses[0]!.baseOffset).to.equal(2)
    other.tell(produce, 9, produced('nowhere', batch('x'), 0))
    await other.closed
  })

  it('describes the cluster, and partitions page by page', async () => {
    const versions = await client.send(apiVersions, 3, { clientSoftwareName: 'test', clientSoftwareVersion: '1' })
    expect(versions.errorCode).to.equal(0)
    const { brokers, controllerId } = await client.send(describeCluster, 2, {
      includeClusterAuthorizedOperations: true
    })
    expect([controllerId, brokers.map(({ brokerId }) => brokerId)]).to.deep.equal([1, [1]])
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 'pages', partitions: 5, replicationFactor: 1 })
    const seen: number[] = []
    let partitionIndex = 0
    while (partitionIndex >= 0) {
      const { topics, nextCursor } = await client.send(describeTopicPartitions, 0, {
        topics: [{ name: 'pages' }],
        responsePartitionLimit: 2,
        cursor: { topicName: 'pages', partitionIndex }
      })
      for (const { partitions } of topics) seen.push(...partitions.map((partition) => partition.partitionIndex))
      partitionIndex = nextCursor?.partitionIndex ?? -1
    }
    expect(seen).to.deep.equal([0, 1, 2, 3, 4])
  })
})
