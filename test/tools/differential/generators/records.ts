// Generates request sequences that write, read, search and delete records. Some of the sequences use idempotence or
// fetch sessions.

import { incrementalAlterConfigs } from '../../../../src/lib/kafka/messages/config-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../../src/lib/kafka/messages/record-messages.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { defectiveBatch, someRecords, validBatch } from './random-batches.ts'
import { TopicFixture, TIMEOUT_MS } from './topic-fixture.ts'
import { ONE_SEGMENT, RECORD_TIME } from './setup.ts'

const MIB = 1024 * 1024
const SETTINGS = [
  ['cleanup.policy', 'compact'],
  ['cleanup.policy', 'compact,delete'],
  ['compression.type', 'gzip'],
  ['compression.type', 'zstd'],
  ['compression.type', 'uncompressed'],
  ['message.timestamp.type', 'LogAppendTime'],
  ['max.message.bytes', '200'],
  ['message.timestamp.before.max.ms', '86400000'],
  ['min.insync.replicas', '2'],
  ['message.timestamp.after.max.ms', '9223372036854775807']
] as const

function createFixture(c: Conversation): Promise<TopicFixture> {
  return TopicFixture.create(c, () => ({
    ...ONE_SEGMENT,
    ...Object.fromEntries(c.dice.chance(0.4) ? c.dice.some(SETTINGS, 1, 2) : [])
  }))
}

export const RECORDS: Generator = {
  name: 'records',
  weight: 3,
  async run(c) {
    const fixture = await createFixture(c)
    await c.repeat(15, 35, [
      [8, () => write(fixture)],
      [6, () => read(fixture)],
      [4, () => search(fixture)],
      [1.5, () => trim(fixture)],
      [1.5, () => findEpochEnd(fixture)],
      [0.5, () => fixture.recreate()],
      [0.5, () => reconfigure(fixture)],
      [0.3, () => awaitRecords(fixture)],
      [0.3, () => writeUnacknowledged(fixture)]
    ])
  }
}

export const IDEMPOTENCE: Generator = {
  name: 'idempotence',
  weight: 1,
  async run(c) {
    const fixture = await createFixture(c)
    const producers = [await newProducer(fixture), await newProducer(fixture)]
    await c.repeat(15, 30, [
      [12, () => writeInSequence(fixture, c.dice.mostly(producers[0]!, producers, 0.4))],
      [2, () => read(fixture)],
      [2, () => listProducers(fixture)],
      [1, () => trim(fixture)],
      [0.5, () => fixture.recreate()],
      [1, () => initAgain(fixture, c.dice.pick(producers))]
    ])
  }
}

export const FETCH_SESSIONS: Generator = {
  name: 'fetch-sessions',
  weight: 1,
  async run(c) {
    const fixture = await TopicFixture.create(c, () => ONE_SEGMENT)
    const reader = fixture.caller()
    const version = c.version(fetch, 7)
    let id = 0
    let epoch = 0
    const readInSession = async () => {
      const sessionEpoch = c.dice.mostly(epoch, [0, -1, epoch + 1], 0.1)
      const used = c.dice.mostly(version, [12, 13], 0.05)
      const forgottenTopicsData =
        sessionEpoch <= 0 || c.dice.chance(0.8)
          ? []
          : fixture
              .someNames(1)
              .map((topic) => ({ topic, topicId: fixture.idOf(topic), partitions: fixture.somePartitions() }))
      const { errorCode, sessionId } = await reader.send(
        fetch,
        {
          maxWaitMs: 0,
          minBytes: 0,
          sessionId: c.dice.mostly(id, [123], 0.03),
          sessionEpoch,
          forgottenTopicsData,
          topics: sessionEpoch > 0 && c.dice.chance(0.5) ? [] : fetchTopics(fixture)
        },
        used
      )
      if (errorCode === 0) [id, epoch] = [sessionId, sessionId === 0 ? 0 : sessionEpoch + 1]
      else epoch = 0
    }
    await c.repeat(15, 30, [
      [8, readInSession],
      [4, () => write(fixture)],
      [1, () => trim(fixture)],
      [0.5, () => fixture.recreate()]
    ])
    // Close the session, because brokers keep a limited number of fetch sessions.
    await reader.send(fetch, { maxWaitMs: 0, minBytes: 0, sessionId: id, sessionEpoch: -1, topics: [] }, version)
  }
}

function leaderEpoch({ c }: TopicFixture): number {
  return c.dice.weighted([
    [10, -1],
    [10, 0],
    [1, 1]
  ])
}

function offset({ c }: TopicFixture): number {
  return c.dice.weighted([
    [8, 0],
    [8, c.dice.int(1, 6)],
    [1, 1000],
    [1, -1]
  ])
}

// ---- writing ----------------------------------------------------------------------------------------------

async function write(fixture: TopicFixture): Promise<void> {
  const { dice } = fixture.c
  const acks = dice.mostly(-1, [1, 1, 1, 1, 2], 0.3)
  const topicData = [...new Set(fixture.someNames(2))].map((name) => ({
    name,
    partitionData: [...new Set(fixture.somePartitions())].map((index) => ({
      index,
      records: dice.chance(0.08) ? defectiveBatch(dice) : validBatch(dice, someRecords(dice))
    }))
  }))
  await fixture.caller().trySend(produce, { acks, timeoutMs: TIMEOUT_MS, topicData })
  if (acks === 1) await awaitHighWatermarks(fixture)
}

/**
 * Waits for the high watermarks to settle. With acks=0 or acks=1, a record becomes visible shortly after the request.
 */
function awaitHighWatermarks({ c, names }: TopicFixture) {
  return c.admin.poll(listOffsets, {
    replicaId: -1,
    topics: names.map((name) => ({
      name,
      partitions: [0, 1, 2].map((partitionIndex) => ({ partitionIndex, timestamp: -1 }))
    }))
  })
}

function produceRequest(name: string, index: number, records: Uint8Array, acks = -1) {
  return { acks, timeoutMs: TIMEOUT_MS, topicData: [{ name, partitionData: [{ index, records }] }] }
}

/**
 * Produces with acks=0. On an error, the broker closes the connection, so a second request checks whether the
 * connection is still open.
 */
async function writeUnacknowledged(fixture: TopicFixture): Promise<void> {
  const { c } = fixture
  const writer = c.connect('admin')
  await writer.tell(produce, produceRequest(fixture.name(), 0, validBatch(c.dice, someRecords(c.dice)), 0))
  await writer.trySend(listOffsets, { replicaId: -1, topics: [] })
  await awaitHighWatermarks(fixture)
}

function reconfigure(fixture: TopicFixture) {
  const [name, value] = fixture.c.dice.pick(SETTINGS)
  return fixture.c.admin.send(incrementalAlterConfigs, {
    validateOnly: false,
    resources: [{ resourceType: 2, resourceName: fixture.names[0]!, configs: [{ name, value, configOperation: 0 }] }]
  })
}

function trim(fixture: TopicFixture) {
  const topics = [...new Set(fixture.someNames(2))].map((name) => ({
    name,
    partitions: [...new Set(fixture.somePartitions())].map((partitionIndex) => ({
      partitionIndex,
      offset: fixture.c.dice.mostly(offset(fixture), [-1, -2])
    }))
  }))
  return fixture.caller().send(deleteRecords, { timeoutMs: TIMEOUT_MS, topics })
}

// ---- idempotence ------------------------------------------------------------------------------------------

interface IdempotentProducerState {
  readonly producerId: number
  epoch: number
  /** The next sequence number, by topic and partition. */
  readonly sequences: Map<string, number>
  readonly sent: ReturnType<typeof produceRequest>[]
}

async function newProducer({ c }: TopicFixture): Promise<IdempotentProducerState> {
  const { producerId, producerEpoch } = await c.admin.send(initProducerId, { transactionTimeoutMs: 60_000 })
  return { producerId, epoch: producerEpoch, sequences: new Map(), sent: [] }
}

function initAgain(fixture: TopicFixture, { producerId, epoch }: IdempotentProducerState) {
  const { c } = fixture
  const former = c.dice.pick([{}, { producerId, producerEpoch: epoch }, { producerId }, { producerEpoch: epoch }])
  // Do not send this request as the user alice. WRITE permission on any topic is enough to authorize the request, and
  // a concurrent test case could grant alice that permission at any time.
  const caller = c.dice.pick([c.admin, c.connect('operator'), c.connect('auditor')])
  return caller.send(initProducerId, { transactionTimeoutMs: c.dice.pick([60_000, 0, -1]), ...former })
}

async function writeInSequence(fixture: TopicFixture, producer: IdempotentProducerState): Promise<void> {
  const {
    c,
    c: { dice }
  } = fixture
  if (producer.sent.length > 0 && dice.chance(0.2)) {
    await c.admin.send(produce, dice.pick(producer.sent.slice(-8)))
    return
  }
  if (dice.chance(0.08)) {
    producer.epoch++
    if (dice.chance(0.8)) producer.sequences.clear()
  }
  const name = dice.mostly(fixture.names[0]!, fixture.names)
  const index = dice.mostly(0, [1])
  const records = someRecords(dice)
  const next = producer.sequences.get(`${name}-${index}`) ?? 0
  const baseSequence = dice.mostly(next, [0, next + 1, Math.max(next - 1, 0), 2 ** 31 - 2])
  const request = produceRequest(
    name,
    index,
    validBatch(dice, records, {
      producerId: producer.producerId,
      producerEpoch: dice.mostly(producer.epoch, [0], 0.1),
      baseSequence
    })
  )
  producer.sent.push(request)
  const { responses } = await dice.mostly(c.admin, [fixture.caller()]).send(produce, request)
  if (responses[0]?.partitionResponses[0]?.errorCode === 0) {
    producer.sequences.set(`${name}-${index}`, (baseSequence + records.length) % 2 ** 31)
  }
}

function listProducers(fixture: TopicFixture) {
  return fixture.caller().send(describeProducers, {
    topics: fixture.someNames(2).map((name) => ({ name, partitionIndexes: fixture.somePartitions() }))
  })
}

// ---- reading ----------------------------------------------------------------------------------------------

function fetchTopics(fixture: TopicFixture) {
  const { dice } = fixture.c
  return [...new Set(fixture.someNames(2))].map((topic) => ({
    topic,
    topicId: fixture.idOf(topic),
    partitions: [...new Set(fixture.somePartitions())].map((partition) => ({
      partition,
      fetchOffset: offset(fixture),
      currentLeaderEpoch: leaderEpoch(fixture),
      lastFetchedEpoch: dice.mostly(-1, [0, 0, 1], 0.1),
      partitionMaxBytes: dice.mostly(MIB, [0, 1])
    }))
  }))
}

/**
 * Sends a Fetch request. Compressed sizes differ between Kafka and Weir, so each size limit is either too small for a
 * single batch or large enough for all batches together.
 */
function read(fixture: TopicFixture) {
  const { dice } = fixture.c
  return fixture.caller().trySend(fetch, {
    maxWaitMs: dice.pick([0, 0, 10]),
    minBytes: dice.pick([0, 1]),
    maxBytes: dice.mostly(MIB, [0, 1]),
    isolationLevel: dice.int(0, 1),
    rackId: dice.mostly('', ['rack']),
    topics: fetchTopics(fixture)
  })
}

/** Fetches at the log end offset, and then produces a record to complete the pending fetch. */
async function awaitRecords(fixture: TopicFixture): Promise<void> {
  const { c } = fixture
  const { name, topicId } = fixture.topics.at(-1)!
  const { topics } = await c.admin.send(listOffsets, {
    replicaId: -1,
    topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }]
  })
  const pending = await c.connect('admin').start(fetch, {
    maxWaitMs: 2_000,
    minBytes: 1,
    topics: [
      {
        topic: name,
        topicId,
        partitions: [{ partition: 0, fetchOffset: topics[0]!.partitions[0]!.offset, partitionMaxBytes: MIB }]
      }
    ]
  })
  await c.admin.send(produce, produceRequest(name, 0, validBatch(c.dice, someRecords(c.dice))))
  await pending.response()
}

function search(fixture: TopicFixture) {
  const { dice } = fixture.c
  const timestamp = () =>
    dice.weighted([
      [3, -1],
      [3, -2],
      [2, -3],
      [1, -4],
      [1, -5],
      [1, -6],
      [1, 0],
      [6, RECORD_TIME + 5 * dice.int(0, 20)]
    ])
  return fixture.caller().send(listOffsets, {
    replicaId: -1,
    isolationLevel: dice.int(0, 1),
    topics: fixture.someNames(2).map((name) => ({
      name,
      partitions: fixture
        .somePartitions()
        .map((partitionIndex) => ({ partitionIndex, currentLeaderEpoch: leaderEpoch(fixture), timestamp: timestamp() }))
    }))
  })
}

function findEpochEnd(fixture: TopicFixture) {
  return fixture.caller().send(offsetForLeaderEpoch, {
    replicaId: -1,
    topics: [...new Set(fixture.someNames(2))].map((topic) => ({
      topic,
      partitions: fixture.somePartitions().map((partition) => ({
        partition,
        currentLeaderEpoch: leaderEpoch(fixture),
        leaderEpoch: fixture.c.dice.mostly(0, [-1, 1], 0.3)
      }))
    }))
  })
}
