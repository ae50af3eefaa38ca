// Tests the limits on fetch sessions. Also tests a session with two topics when one topic is deleted or re-created.

import { expect } from 'chai'

import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch, produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { startCluster, type Cluster } from '../../../../../src/testing/cluster.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { FetchSessions } from '../../../../../broker/listener/kafka/fetch-sessions.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { KafkaClient } from '../../../../support/kafka-client.ts'

const LONG_MS = 9_000
const IDS_FROM = 13

describe('Kafka fetch sessions', () => {
  let cluster: Cluster
  let weir: Weir
  let reader: KafkaClient
  let writer: KafkaClient

  before(async () => {
    cluster = await startCluster({ controllers: 1, brokers: 1 })
    weir = await cluster.connect()
    reader = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
    writer = await KafkaClient.connect(cluster.kafkaBootstrap[0]!)
  })
  after(async () => {
    for (const client of [reader, writer]) client.close()
    await cluster.close()
  })

  /**
   * Opens a session and returns a function that sends the next request in it. A non-zero argument sets a new fetch
   * offset for the first topic.
   */
  async function session(version: number, names: readonly string[]) {
    const { topics } = await writer.send(metadata, 12, { topics: names.map((name) => ({ name })) })
    const nameOf = new Map(topics.map(({ name, topicId }) => [version < IDS_FROM ? name! : topicId, name!]))
    let epoch = 0
    let sessionId = 0
    const fetchNext = async (requested: readonly string[], maxWaitMs: number, fetchOffset: number) => {
      const response = await reader.send(fetch, version, {
        maxWaitMs,
        minBytes: 1,
        sessionId,
        sessionEpoch: epoch++,
        forgottenTopicsData: [],
        rackId: '',
        topics: requested.map((topic) => ({
          ...(version < IDS_FROM ? { topic } : { topicId: topic }),
          partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }]
        }))
      })
      sessionId = response.sessionId
      return response.responses.flatMap(({ topic, topicId, partitions }) =>
        partitions.map(({ errorCode, records }) => {
          const name = nameOf.get(version < IDS_FROM ? topic : topicId)
          return `${name}: ${records!.length > 0 ? 'records' : errorName(errorCode)}`
        })
      )
    }
    const keys = [...nameOf.keys()]
    await fetchNext(keys, 0, 0)
    return (fetchOffset = 0) => fetchNext(fetchOffset === 0 ? [] : keys.slice(0, 1), LONG_MS, fetchOffset)
  }

  function write(name: string): Promise<unknown> {
    const records = buildBatch([{ key: null, value: Buffer.from('x'), headers: [], timestamp: 1 }])
    return writer.send(produce, 9, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 5_000,
      topicData: [{ name, partitionData: [{ index: 0, records }] }]
    })
  }

  it('ignores the forgotten partitions of the request that opens a session', async () => {
    const topic = 'not-forgotten'
    await writer.send(metadata, 12, { topics: [{ name: topic }] })
    const { responses } = await reader.send(fetch, 12, {
      maxWaitMs: 0,
      minBytes: 1,
      sessionId: 0,
      sessionEpoch: 0,
      rackId: '',
      forgottenTopicsData: [{ topic, partitions: [0] }],
      topics: [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }]
    })
    expect(responses.map((one) => one.topic)).to.deep.equal([topic])
  })

  for (const [version, expectedError] of [
    [12, 'UNKNOWN_TOPIC_OR_PARTITION'],
    [16, 'UNKNOWN_TOPIC_ID']
  ] as const) {
    it(`v${version}: a deleted topic does not interrupt or delay the fetch of another topic`, async () => {
      const stays = `stays-${version}`
      const goes = `goes-${version}`
      const next = await session(version, [stays, goes])
      await weir.admin.deleteTopic(goes)
      for (let round = 0; round < 3; round++) {
        let answered = false
        const response = next(round).then((got) => {
          answered = true
          return got
        })
        // Make 50 round trips to let some time pass. If the fetch were not waiting, it would return well within that
        // time.
        for (let count = 0; count < 50; count++) await writer.send(metadata, 12, { topics: [] })
        expect(answered).to.equal(false)
        await write(stays)
        expect((await response).toSorted()).to.deep.equal([`${goes}: ${expectedError}`, `${stays}: records`])
      }
    })
  }

  it('treats a re-created topic as unknown in a session that uses topic ids', async () => {
    const next = await session(16, ['again'])
    await weir.admin.deleteTopic('again')
    await weir.admin.createTopic({ name: 'again', partitions: 1, replicationFactor: 1 })
    await write('again')
    expect(await next()).to.deep.equal(['again: UNKNOWN_TOPIC_ID'])
  })
})

describe('the partitions in fetch sessions', () => {
  function open(sessions: FetchSessions, sessionId: number, sessionEpoch: number, topic: string, count: number) {
    const requested = Array.from({ length: count }, (_, partition) => ({
      topic,
      partition,
      offset: 0,
      leaderEpoch: -1,
      maxBytes: 1
    }))
    const opened = sessions.open({ sessionId, sessionEpoch, byId: false, requested, forgotten: [] })
    return opened.ok ? (opened.value?.id ?? 'no session') : opened.fault.message
  }

  it('are limited in a session that keeps growing', () => {
    const sessions = new FetchSessions(new FakeTime(), seededRandom(1))
    const id = Number(open(sessions, 0, 0, 'a', 100_000))
    expect(open(sessions, id, 1, 'a', 10)).to.equal(id)
    expect(open(sessions, id, 2, 'b', 1)).to.include('limits: 100000 partitions per session')
    expect(sessions.size).to.equal(0)
    expect(open(sessions, 0, 0, 'a', 100_001)).to.equal('no session')
    expect(open(sessions, 0, 0, 'a'.repeat(250), 1)).to.equal('no session')
  })

  it('are limited across all sessions, and idle sessions are evicted first', async () => {
    const time = new FakeTime()
    const sessions = new FetchSessions(time, seededRandom(1))
    for (let count = 0; count < 10; count++) open(sessions, 0, 0, 'a', 100_000)
    expect([open(sessions, 0, 0, 'a', 1), sessions.size]).to.deep.equal(['no session', 10])
    await time.advance(3_600_000)
    expect(open(sessions, 0, 0, 'a', 1)).to.be.a('number')
  })
})
