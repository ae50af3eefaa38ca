// Tests that a fetch session skips idle partitions without its consumer noticing. Each request goes to two sessions,
// one of which never lets a partition become idle. Both must give the same response at the same virtual time.

import { expect } from 'chai'

import type { RequestContext } from '../../../../../broker/listener/kafka/dispatch.ts'
import { fetchHandler } from '../../../../../broker/listener/kafka/fetch-api.ts'
import { FetchSessions, type SessionRequest } from '../../../../../broker/listener/kafka/fetch-sessions.ts'
import type { Watcher } from '../../../../../broker/replica/watchers.ts'
import { Authorizer } from '../../../../../src/lib/access/authorizer.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { errorName } from '../../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import type { fetch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import type { Sent } from '../../../../../src/lib/kafka/schema.ts'
import type { MetadataRecord } from '../../../../../src/lib/metadata/records.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { brokers, start, topic } from '../../replica/replica-fixture.ts'
import { fakeData } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const TOPIC_ID = '1'.repeat(32)
const PARTITIONS = [0, 1, 2]
const WAIT_MS = 500
const batch = () => buildBatch([{ key: null, value: Buffer.alloc(100), headers: [], timestamp: 1 }])
const DENY: MetadataRecord = {
  kind: 'acl',
  resourceType: 'TOPIC',
  resourceName: 't',
  patternType: 'LITERAL',
  principal: 'User:*',
  host: '*',
  operation: 'READ',
  permission: 'DENY'
}

class NeverIdleSessions extends FetchSessions {
  override open(request: SessionRequest) {
    const opened = super.open(request)
    if (opened.ok && opened.value !== undefined) opened.value.markIdle = noop
    return opened
  }
}

const at = (fetchOffset: number, ...indexes: readonly number[]) => ({
  topics: [
    {
      topic: 't',
      partitions: indexes.map((partition) => ({
        partition,
        fetchOffset,
        currentLeaderEpoch: 0,
        partitionMaxBytes: 1_000
      }))
    }
  ]
})

/** Starts a broker whose partitions have one record each, and opens both sessions at the end of all partitions. */
async function startSessions() {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  await broker.apply(...brokers(1, 2), ...topic(TOPIC_ID, 't', ...PARTITIONS.map(() => [1])))
  const replica = (index: number) => broker.replicas.partition(TOPIC_ID, index)!
  const append = (...indexes: readonly number[]) => {
    for (const index of indexes) replica(index).leader!.append(batch())
  }
  append(...PARTITIONS)
  await time.advance(100)
  const access = new Authorizer({
    acls: () => broker.image().acls,
    hasMetadata: () => true,
    superUsers: new Set(),
    allowsIfNoAclFound: true,
    onDenied: noop,
    onChange: noop
  })
  const watchers = new Set<Watcher>()
  for (const { watchers: of } of PARTITIONS.map(replica)) {
    const add = of.add.bind(of)
    const remove = of.remove.bind(of)
    of.add = (watcher) => {
      watchers.add(watcher)
      add(watcher)
    }
    of.remove = (watcher) => {
      watchers.delete(watcher)
      remove(watcher)
    }
  }
  function consumerOf(sessions: FetchSessions) {
    const { image, ports, replicas } = broker
    const limits = { fetchBytesMax: 2 ** 20, fetchWaitMsMax: WAIT_MS }
    const { run } = fetchHandler({ ...ports, ...limits, access, image, replicas, sessions, brokerId: 1 })
    const client = {
      principal: ANONYMOUS,
      signal: new AbortController().signal,
      listener: '',
      dialled: 'h',
      clientId: ''
    }
    const call = { version: 12, client, isLarge: false, timers: time } as unknown as RequestContext
    const defaults = {
      replicaId: -1,
      maxWaitMs: WAIT_MS,
      minBytes: 1,
      maxBytes: 2 ** 20,
      isolationLevel: 0,
      rackId: ''
    }
    let sessionId = 0
    let sessionEpoch = 0
    return async (fields: object) => {
      const startMs = time.monotonicMs()
      const request = {
        ...defaults,
        sessionId,
        sessionEpoch: sessionEpoch++,
        topics: [],
        forgottenTopicsData: [],
        ...fields
      }
      const response = (await run(request as never, call)) as Sent<typeof fetch.response>
      sessionId = response.sessionId!
      const partitions = response.responses
        .flatMap((one) => one.partitions)
        .map((one) => {
          const state = one.errorCode === 0 ? `${one.logStartOffset}..${one.highWatermark}` : errorName(one.errorCode)
          return `${one.partitionIndex}: ${state}${one.records!.length > 0 ? ' records' : ''}`
        })
      return { partitions: partitions.toSorted(), ms: time.monotonicMs() - startMs }
    }
  }
  const sessions = new FetchSessions(time, broker.ports.random)
  const consumers = [sessions, new NeverIdleSessions(time, broker.ports.random)].map(consumerOf)
  /** Sends the next request, and calls `meanwhile` when it has waited for 10 ms. */
  async function next(fields: object = {}, meanwhile: () => unknown = noop) {
    const responses = Promise.all(consumers.map((send) => send(fields)))
    await time.advance(10)
    await meanwhile()
    const [actual, expected] = await time.result(responses)
    expect(actual).to.deep.equal(expected)
    return actual!.partitions
  }
  await next(at(1, ...PARTITIONS))
  expect(watchers.size).to.equal(PARTITIONS.length)
  return { time, broker, sessions, watchers, replica, append, next, [Symbol.asyncDispose]: broker.stop }
}

type Fixture = Awaited<ReturnType<typeof startSessions>>

const all = (state: string) => PARTITIONS.map((index) => `${index}: ${state}`)
const REMOVE: MetadataRecord = { kind: 'removeTopic', topicId: TOPIC_ID }
const CHANGES: readonly (readonly [string, (fixture: Fixture) => unknown, readonly string[]])[] = [
  ['new records', ({ append }) => append(1), ['1: 0..2 records']],
  ['a new log start offset', ({ replica }) => replica(2).log.retention.deleteRecordsBefore(1), ['2: 1..1']],
  ['a revoked permission', ({ broker }) => broker.apply(DENY), all('TOPIC_AUTHORIZATION_FAILED')],
  ['a deleted topic', ({ broker }) => broker.apply(REMOVE), all('UNKNOWN_TOPIC_OR_PARTITION')],
  [
    'a lost leadership',
    ({ broker }) =>
      broker.apply({ kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 1, leader: -1 }),
    ['0: FENCED_LEADER_EPOCH']
  ],
  ['a failed replica', ({ replica }) => replica(0).log.onOffline!(), ['0: NOT_LEADER_OR_FOLLOWER']],
  ['nothing after unrelated metadata', ({ broker }) => broker.apply(...brokers(3)), []]
]

describe('idle partitions in a fetch session', () => {
  for (const [title, change, expected] of CHANGES) {
    it(`report ${title}, between requests`, async () => {
      await using fixture = await startSessions()
      await change(fixture)
      expect(await fixture.next()).to.deep.equal(expected)
    })

    it(`report ${title}, during a long poll`, async () => {
      await using fixture = await startSessions()
      expect(await fixture.next({}, () => change(fixture))).to.deep.equal(expected)
    })
  }

  it('are not read', async () => {
    await using fixture = await startSessions()
    const { replicas } = fixture.broker
    const lookUp = replicas.partition.bind(replicas)
    const lookups = [0, 0]
    await fixture.next({ forgottenTopicsData: [{ topic: 't', partitions: [2] }] })
    expect(fixture.watchers.size).to.equal(2)
    replicas.partition = (topicId, index) => {
      lookups[index]!++
      return lookUp(topicId, index)
    }
    // Partition 0 is looked up by only one session: to watch it, to read it, and to check whether it is idle.
    await fixture.next({ ...at(1, 1), maxWaitMs: 0 })
    expect(lookups).to.deep.equal([3, 6])
  })

  it('report a re-created topic', async () => {
    await using fixture = await startSessions()
    await fixture.broker.apply(REMOVE, ...topic('2'.repeat(32), 't', ...PARTITIONS.map(() => [1])))
    expect(await fixture.next()).to.deep.equal(all('OFFSET_OUT_OF_RANGE'))
  })

  it('return the records that did not fit in a response with the next one', async () => {
    await using fixture = await startSessions()
    fixture.append(0, 2)
    await fixture.time.advance(100)
    expect(await fixture.next({ maxBytes: 1 })).to.deep.equal(['0: 0..2 records', '2: 0..2'])
    expect(await fixture.next({ maxBytes: 1 })).to.deep.equal(['2: 0..2 records'])
  })

  it('count towards the bytes that a request can wait for', async () => {
    await using fixture = await startSessions()
    fixture.append(...Array.from({ length: 10 }, () => 0))
    expect(await fixture.next({ minBytes: 1_100 }, () => fixture.append(1))).to.deep.equal([
      '0: 0..11 records',
      '1: 0..2 records'
    ])
  })

  it('return the records that a quota has withheld', async () => {
    await using fixture = await startSessions()
    let delayMs = 1
    fixture.broker.ports.quotas.delayMs = () => delayMs
    expect(await fixture.next({}, () => fixture.append(1))).to.deep.equal(['1: 0..2'])
    delayMs = 0
    expect(await fixture.next()).to.deep.equal(['1: 0..2 records'])
  })

  it("exclude a partition with a follower in the consumer's rack", async () => {
    await using fixture = await startSessions()
    await fixture.broker.apply(
      ...brokers(3).map((record) => (record.kind === 'registerBroker' ? { ...record, rack: 'south' } : record)),
      { kind: 'partitionChange', topicId: TOPIC_ID, partition: 0, partitionEpoch: 1, replicas: [1, 3] }
    )
    await fixture.next({ rackId: 'south' })
    expect(fixture.watchers.size).to.equal(2)
  })

  it('are read again after a seek', async () => {
    await using fixture = await startSessions()
    expect(await fixture.next(at(0, 1))).to.deep.equal(['1: 0..1 records'])
  })

  it('wake a request that a later one has overtaken', async () => {
    await using fixture = await startSessions()
    const overtake = async () => {
      await fixture.next({ maxWaitMs: 0 })
      fixture.append(1)
    }
    expect(await fixture.next({}, overtake)).to.deep.equal(['1: 0..2 records'])
  })

  it('are no longer watched when the session is closed during a long poll', async () => {
    await using fixture = await startSessions()
    await fixture.next({}, () => fixture.next({ sessionEpoch: -1 }))
    expect([fixture.sessions.size, fixture.watchers.size]).to.deep.equal([0, 0])
  })

  it('are no longer watched when the session is evicted', async () => {
    await using fixture = await startSessions()
    await fixture.time.advance(120_000)
    for (let count = 0; count < 1_000; count++) {
      fixture.sessions.open({ sessionId: 0, sessionEpoch: 0, byId: false, requested: [], forgotten: [] })
    }
    expect(fixture.watchers.size).to.equal(0)
  })
})
