// Tests a stream with many subscriptions whose records must be read from disk.

import { expect } from 'chai'

import { PushStream } from '../../../../broker/replica/push-stream.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { ErrorBoundary } from '../../../../src/lib/error-boundary.ts'
import { batch } from '../log/samples.ts'
import { failOnInternalError, fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const IDS = Array.from({ length: 40 }, (_, id) => id)
/** One read returns one batch, and the first batches do not fit in the tail cache. */
const BATCHES = 5
const VALUE_BYTES = 300_000

describe('a stream with many lagging subscriptions', () => {
  let time: FakeTime
  let broker: ReplicaFixture
  let stream: PushStream
  let sent: { id: number; from: number; code: number }[]
  let credit: number
  let hasRoom: boolean
  let boundLookups = 0
  const partition = () => broker.replicas.partition(TOPIC_ID, 0)!
  const subscribe = (id: number, offset: number) => {
    stream.add({ id, offset, partition: partition(), leaderEpoch: 0, sentHighWatermark: -1, sentLogStart: -1 })
  }
  const offsetsOf = (id: number) => sent.filter((push) => push.id === id).map(({ from }) => from)

  beforeEach(async () => {
    time = new FakeTime()
    broker = await start(time, fakeData(time))
    await broker.apply(...topic(TOPIC_ID, 'orders', [1]))
    for (let left = BATCHES; left > 0; left--) partition().leader!.append(batch(0, { valueBytes: VALUE_BYTES }))
    sent = []
    credit = Infinity
    hasRoom = false
    stream = new PushStream(
      {
        bound: ({ log }) => {
          boundLookups++
          return log.logEndOffset
        },
        followsAppends: true,
        budget: () => credit,
        spent: (_subscription, bytes) => {
          credit -= bytes
        },
        highWatermarkDelayMs: undefined,
        emit: (pushes) => {
          sent.push(...pushes.map(({ code, from, subscription }) => ({ id: subscription.id, from, code })))
          return hasRoom
        }
      },
      new ErrorBoundary({ timers: time, onInternalError: failOnInternalError }, {})
    )
    for (const id of IDS) subscribe(id, 0)
  })
  afterEach(async () => {
    stream.close()
    await broker.stop()
  })

  it('reads only 16 of them for a reader that has stalled', async () => {
    await time.advance(100)
    expect(sent).to.have.length(16)
  })

  it('does not delay a subscription whose records are cached', async () => {
    subscribe(99, BATCHES - 1)
    await time.advance(100)
    expect(sent[0]).to.include({ id: 99 })
  })

  it('closes those whose records are deleted during the read', async () => {
    await time.advance(100)
    const { log } = partition()
    log.read = async ({ offset }) => {
      log.retention.deleteRecordsBefore(BATCHES)
      return { bytes: new Uint8Array(0), nextOffset: offset }
    }
    hasRoom = true
    stream.drained()
    await time.advance(100)
    expect(sent.filter(({ code }) => code === ErrorCode.OFFSET_OUT_OF_RANGE).map(({ id }) => id)).to.have.members(IDS)
  })

  it('spends a small credit only once if its reads miss the page cache', async () => {
    const { leader, log } = partition()
    leader!.append(batch(0))
    const read = log.read.bind(log)
    log.read = async (request) => read(request)
    for (const id of IDS) subscribe(id, BATCHES)
    credit = 1
    await time.advance(100)
    expect(sent).to.have.length(1)
  })

  it('serves them in turn when the reader runs out of credit', async () => {
    hasRoom = true
    for (let grants = 0; grants < 5; grants++) {
      credit = 1
      stream.replenished()
      await time.advance(100)
    }
    for (const id of IDS) expect(offsetsOf(id)).to.deep.equal([0, 1])
  })

  it('serves cached ones in turn, among many idle ones, if credit arrives while the stream is full', async () => {
    for (let left = 2; left > 0; left--) partition().leader!.append(batch(0))
    for (let id = 100; id < 1_600; id++) subscribe(id, BATCHES + 2)
    for (const id of IDS) subscribe(id, BATCHES)
    for (let grants = 0; grants < IDS.length; grants++) {
      credit = 1
      stream.replenished()
      stream.drained()
      await time.advance(1)
    }
    expect(sent.map(({ id }) => id)).to.deep.equal(IDS)
  })

  it('offers new credit to them before queued subscriptions that have nothing to send', async () => {
    partition().leader!.append(batch(0))
    for (const id of IDS) subscribe(id, BATCHES)
    // Together with the lagging subscriptions, these are more than one message can read.
    for (let id = 100; id < 1_090; id++) subscribe(id, BATCHES + 1)
    stream.replenished()
    await time.advance(100)
    expect(sent.map(({ id }) => id)).to.deep.equal(IDS)
  })

  it('does not scan them again for each of many credit grants', async () => {
    hasRoom = true
    credit = 0
    await time.advance(100)
    boundLookups = 0
    for (; credit < 1_000; credit++) stream.replenished()
    await time.advance(100)
    expect(sent).to.not.have.length(0)
    expect(boundLookups).to.be.below(5 * IDS.length)
  })

  it('resumes them if the credit ran out, and more arrived while the stream was full', async () => {
    for (const id of IDS) subscribe(id, BATCHES)
    partition().leader!.append(batch(0))
    credit = 1
    await time.advance(100)
    credit = Infinity
    stream.replenished()
    await time.advance(100)
    expect(sent).to.have.length(1)
    stream.drained()
    await time.advance(100)
    expect(sent.map(({ id }) => id)).to.deep.equal(IDS)
  })

  it('serves them in turn, except for one that was removed while it waited', async () => {
    await time.advance(100)
    stream.remove(20)
    hasRoom = true
    stream.drained()
    await time.advance(1_000)
    const remaining = IDS.filter((id) => id !== 20)
    expect(sent.slice(0, remaining.length).map(({ id }) => id)).to.have.members(remaining)
    for (const id of remaining) expect(offsetsOf(id)).to.deep.equal([0, 1, 2, 3, 4])
    expect(offsetsOf(20)).to.deep.equal([])
  })
})
