// Conversations that write, read, search and delete records, with and without idempotence and fetch sessions.

import { incrementalAlterConfigs } from '../../../src/kafka/messages/config-messages.ts'
import {
  deleteRecords,
  describeProducers,
  fetch,
  initProducerId,
  listOffsets,
  offsetForLeaderEpoch,
  produce
} from '../../../src/kafka/messages/record-messages.ts'
import type { Conversation, Generator } from '../conversation.ts'
import { defectiveBatch, someRecords, validBatch } from './random-batches.ts'
import { Scene, TIMEOUT_MS } from './scene.ts'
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

function sceneOf(c: Conversation): Promise<Scene> {
  return Scene.create(c, () => ({
    ...ONE_SEGMENT,
    ...Object.fromEntries(c.dice.chance(0.4) ? c.dice.some(SETTINGS, 1, 2) : [])
  }))
}

export const RECORDS: Generator = {
  name: 'records',
  weight: 3,
  async run(c) {
    const scene = await sceneOf(c)
    await c.repeat(15, 35, [
      [8, () => write(scene)],
      [6, () => read(scene)],
      [4, () => search(scene)],
      [1.5, () => trim(scene)],
      [1.5, () => findEpochEnd(scene)],
      [0.5, () => scene.recreate()],
      [0.5, () => reconfigure(scene)],
      [0.3, () => awaitRecords(scene)],
      [0.3, () => writeUnacknowledged(scene)]
    ])
  }
}

export const IDEMPOTENCE: Generator = {
  name: 'idempotence',
  weight: 1,
  async run(c) {
    const scene = await sceneOf(c)
    const producers = [await newProducer(scene), await newProducer(scene)]
    await c.repeat(15, 30, [
      [12, () => writeInSequence(scene, c.dice.mostly(producers[0]!, producers, 0.4))],
      [2, () => read(scene)],
      [2, () => listProducers(scene)],
      [1, () => trim(scene)],
      [0.5, () => scene.recreate()],
      [1, () => initAgain(scene, c.dice.pick(producers))]
    ])
  }
}

export const FETCH_SESSIONS: Generator = {
  name: 'fetch-sessions',
  weight: 1,
  async run(c) {
    const scene = await Scene.create(c)
    const [reader, version] = [scene.caller(), c.version(fetch, 7)]
    let [id, epoch] = [0, 0]
    const readInSession = async () => {
      const sessionEpoch = c.dice.mostly(epoch, [0, -1, epoch + 1], 0.1)
      const used = c.dice.mostly(version, [12, 13], 0.05)
      const forgottenTopicsData =
        sessionEpoch <= 0 || c.dice.chance(0.8)
          ? []
          : scene
              .someNames(1)
              .map((topic) => ({ topic, topicId: scene.idOf(topic), partitions: scene.somePartitions() }))
      const { errorCode, sessionId } = await reader.send(
        fetch,
        {
          maxWaitMs: 0,
          minBytes: 0,
          sessionId: c.dice.mostly(id, [123], 0.03),
          sessionEpoch,
          forgottenTopicsData,
          topics: sessionEpoch > 0 && c.dice.chance(0.5) ? [] : fetchTopics(scene)
        },
        used
      )
      if (errorCode === 0) [id, epoch] = [sessionId, sessionId === 0 ? 0 : sessionEpoch + 1]
      else epoch = 0
    }
    await c.repeat(15, 30, [
      [8, readInSession],
      [4, () => write(scene)],
      [1, () => trim(scene)],
      [0.5, () => scene.recreate()]
    ])
    // Close the session, because brokers keep a limited number of fetch sessions.
    await reader.send(fetch, { maxWaitMs: 0, minBytes: 0, sessionId: id, sessionEpoch: -1, topics: [] }, version)
  }
}

function leaderEpoch({ c }: Scene): number {
  return c.dice.weighted([
    [10, -1],
    [10, 0],
    [1, 1]
  ])
}

function offset({ c }: Scene): number {
  return c.dice.weighted([
    [8, 0],
    [8, c.dice.int(1, 6)],
    [1, 1000],
    [1, -1]
  ])
}

// ---- writing ----------------------------------------------------------------------------------------------

async function write(scene: Scene): Promise<void> {
  const { dice } = scene.c
  const acks = dice.mostly(-1, [1, 1, 1, 1, 2], 0.3)
  const topicData = [...new Set(scene.someNames(2))].map((name) => ({
    name,
    partitionData: [...new Set(scene.somePartitions())].map((index) => ({
      index,
      records: dice.chance(0.08) ? defectiveBatch(dice) : validBatch(dice, someRecords(dice))
    }))
  }))
  await scene.caller().trySend(produce, { acks, timeoutMs: TIMEOUT_MS, topicData })
  if (acks === 1) await awaitHighWatermarks(scene)
}

/**
 * Waits for the high watermarks to settle. With acks=0 or acks=1, a record becomes visible shortly after the request.
 */
function awaitHighWatermarks({ c, names }: Scene) {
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

/** Produces with acks=0. On an error the broker closes the connection, which the next request detects. */
async function writeUnacknowledged(scene: Scene): Promise<void> {
  const { c } = scene
  const writer = c.connect('admin')
  await writer.tell(produce, produceRequest(scene.name(), 0, validBatch(c.dice, someRecords(c.dice)), 0))
  await writer.trySend(listOffsets, { replicaId: -1, topics: [] })
  await awaitHighWatermarks(scene)
}

function reconfigure(scene: Scene) {
  const [name, value] = scene.c.dice.pick(SETTINGS)
  return scene.c.admin.send(incrementalAlterConfigs, {
    validateOnly: false,
    resources: [{ resourceType: 2, resourceName: scene.names[0]!, configs: [{ name, value, configOperation: 0 }] }]
  })
}

function trim(scene: Scene) {
  const topics = [...new Set(scene.someNames(2))].map((name) => ({
    name,
    partitions: [...new Set(scene.somePartitions())].map((partitionIndex) => ({
      partitionIndex,
      offset: scene.c.dice.mostly(offset(scene), [-1, -2])
    }))
  }))
  return scene.caller().send(deleteRecords, { timeoutMs: TIMEOUT_MS, topics })
}

// ---- idempotence ------------------------------------------------------------------------------------------

interface Producer {
  readonly producerId: number
  epoch: number
  /** The next sequence number, by topic and partition. */
  readonly sequences: Map<string, number>
  readonly sent: ReturnType<typeof produceRequest>[]
}

async function newProducer({ c }: Scene): Promise<Producer> {
  const { producerId, producerEpoch } = await c.admin.send(initProducerId, { transactionTimeoutMs: 60_000 })
  return { producerId, epoch: producerEpoch, sequences: new Map(), sent: [] }
}

function initAgain(scene: Scene, { producerId, epoch }: Producer) {
  const { c } = scene
  const former = c.dice.pick([{}, { producerId, producerEpoch: epoch }, { producerId }, { producerEpoch: epoch }])
  // WRITE permission on any topic authorizes this request, and other conversations grant that to alice, so she is not
  // used.
  const caller = c.dice.pick([c.admin, c.connect('operator'), c.connect('auditor')])
  return caller.send(initProducerId, { transactionTimeoutMs: c.dice.pick([60_000, 0, -1]), ...former })
}

async function writeInSequence(scene: Scene, producer: Producer): Promise<void> {
  const {
    c,
    c: { dice }
  } = scene
  if (producer.sent.length > 0 && dice.chance(0.2)) {
    await c.admin.send(produce, dice.pick(producer.sent.slice(-8)))
    return
  }
  if (dice.chance(0.08)) {
    producer.epoch++
    if (dice.chance(0.8)) producer.sequences.clear()
  }
  const [name, index, records] = [dice.mostly(scene.names[0]!, scene.names), dice.mostly(0, [1]), someRecords(dice)]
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
  const { responses } = await dice.mostly(c.admin, [scene.caller()]).send(produce, request)
  if (responses[0]?.partitionResponses[0]?.errorCode === 0) {
    producer.sequences.set(`${name}-${index}`, (baseSequence + records.length) % 2 ** 31)
  }
}

function listProducers(scene: Scene) {
  return scene.caller().send(describeProducers, {
    topics: scene.someNames(2).map((name) => ({ name, partitionIndexes: scene.somePartitions() }))
  })
}

// ---- reading ----------------------------------------------------------------------------------------------

function fetchTopics(scene: Scene) {
  const { dice } = scene.c
  return [...new Set(scene.someNames(2))].map((topic) => ({
    topic,
    topicId: scene.idOf(topic),
    partitions: [...new Set(scene.somePartitions())].map((partition) => ({
      partition,
      fetchOffset: offset(scene),
      currentLeaderEpoch: leaderEpoch(scene),
      lastFetchedEpoch: dice.mostly(-1, [0, 0, 1], 0.1),
      partitionMaxBytes: dice.mostly(MIB, [0, 1])
    }))
  }))
}

/**
 * Sends a fetch. Size limits are either smaller or larger than every batch, because compressed sizes differ between
 * brokers.
 */
function read(scene: Scene) {
  const { dice } = scene.c
  return scene.caller().trySend(fetch, {
    maxWaitMs: dice.pick([0, 0, 10]),
    minBytes: dice.pick([0, 1]),
    maxBytes: dice.mostly(MIB, [0, 1]),
    isolationLevel: dice.int(0, 1),
    rackId: dice.mostly('', ['rack']),
    topics: fetchTopics(scene)
  })
}

/** Fetches at the log end offset, and then produces a record to complete the pending fetch. */
async function awaitRecords(scene: Scene): Promise<void> {
  const { c } = scene
  const { name, topicId } = scene.topics.at(-1)!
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

function search(scene: Scene) {
  const { dice } = scene.c
  const timestamp = () =>
    dice.weighted([
      [3, -1],
      [3, -2],
      [2, -3],
      [1, -4],
      [1, -5],
      [1, 0],
      [6, RECORD_TIME + 5 * dice.int(0, 20)]
    ])
  return scene.caller().send(listOffsets, {
    replicaId: -1,
    isolationLevel: dice.int(0, 1),
    topics: scene.someNames(2).map((name) => ({
      name,
      partitions: scene
        .somePartitions()
        .map((partitionIndex) => ({ partitionIndex, currentLeaderEpoch: leaderEpoch(scene), timestamp: timestamp() }))
    }))
  })
}

function findEpochEnd(scene: Scene) {
  return scene.caller().send(offsetForLeaderEpoch, {
    replicaId: -1,
    topics: [...new Set(scene.someNames(2))].map((topic) => ({
      topic,
      partitions: scene.somePartitions().map((partition) => ({
        partition,
        currentLeaderEpoch: leaderEpoch(scene),
        leaderEpoch: scene.c.dice.mostly(0, [-1, 1], 0.3)
      }))
    }))
  })
}
