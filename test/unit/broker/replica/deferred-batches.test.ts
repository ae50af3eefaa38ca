// Tests that batches are deferred when they are too expensive to validate on arrival.

import { expect } from 'chai'

import { produce } from '../../../../broker/replica/produce/produce.ts'
import { ValidationQueue } from '../../../../broker/replica/produce/validation-queue.ts'
import { validationThread } from '../../../../broker/wiring/compression-thread.ts'
import { writeMarker } from '../../../../broker/replica/produce/write-marker.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { ErrorCode, errorName, weirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { setMaxTimestamp } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../src/lib/records/compression.ts'
import { OVER_ALLOWANCE } from '../../../../src/lib/records/validate.ts'
import { LIMITS } from '../../src/lib/records/samples.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const NEW_TOPIC_ID = '2'.repeat(32)
const MIB = 2 ** 20

function zeros(bytes: number, options: Parameters<typeof buildBatch>[1] = {}): Uint8Array {
  const record = { key: null, value: new Uint8Array(bytes), headers: [], timestamp: 1 }
  return buildBatch([record], { codec: codecByName('zstd'), ...options })
}

/** Returns a batch that is large enough to be offloaded. */
function noise(): Uint8Array {
  const random = seededRandom(1)
  const value = Uint8Array.from({ length: 140_000 }, () => random.below(256))
  return buildBatch([{ key: null, value, headers: [], timestamp: 1 }], { codec: codecByName('lz4') })
}

describe('a batch that is expensive to validate', () => {
  let time: FakeTime
  let broker: ReplicaFixture
  let large: Uint8Array

  before(() => {
    large = zeros(32 * MIB)
  })
  beforeEach(async () => {
    time = new FakeTime()
    broker = await start(time, fakeData(time))
    await broker.apply(...brokers(1), ...topic(TOPIC_ID, 't', [1], [1], [1]))
  })
  afterEach(() => broker.stop())

  const deps = () => ({ ...broker.ports, replicas: broker.replicas, image: broker.image })
  const log = (partition: number, topicId = TOPIC_ID) => broker.replicas.partition(topicId, partition)!.log

  /** Sends one request. Resolves with the offset or the error of each batch. */
  function send(batches: readonly (readonly [partition: number, batch: Uint8Array])[], timers = deps().timers) {
    const partitions = batches.map(([partition, batch]) => ({
      topic: 't',
      partition,
      leaderEpoch: -1,
      batch: Uint8Array.from(batch)
    }))
    return new Promise<(number | string)[]>((resolve) => {
      produce(
        { ...deps(), timers, addOrVerifyPartition: () => Promise.resolve(undefined) },
        {
          principal: ANONYMOUS,
          acks: 1,
          timeoutMs: 1_000,
          transaction: { transactionalId: 'id', verifyOnly: true },
          partitions
        },
        (outcomes) => {
          resolve(outcomes.map(({ baseOffset, fault }) => (fault === undefined ? baseOffset : errorName(fault.code))))
        }
      )
    })
  }

  it('is appended in a later tick, within the budget of that tick', async () => {
    const sent = send([0, 1, 2, 0, 1].map((partition) => [partition, zeros(5 * MIB)]))
    const appended = () => log(0).logEndOffset + log(1).logEndOffset + log(2).logEndOffset
    const byTurn = [appended()]
    time.soon(() => {
      byTurn.push(appended())
    })
    expect(await time.result(sent)).to.deep.equal([0, 0, 0, 1, 1])
    expect(byTurn).to.deep.equal([0, 2])
  })

  it('is validated by the worker thread if it has very many headers', async () => {
    const headers = Array.from({ length: 600_000 }, () => ({ key: '', value: null }))
    const batch = buildBatch([{ key: null, value: null, headers, timestamp: 5 }])
    const original = Buffer.from(batch)
    setMaxTimestamp(batch, 0, 4)
    const thread = validationThread()
    let calls = 0
    const queue = new ValidationQueue({ soon: setImmediate }, (...args) => {
      calls++
      return thread(...args)
    })
    const validate = (needsKeys: boolean) =>
      new Promise((done, failed) => {
        queue.add({ batch, limits: { ...LIMITS, needsKeys }, failure: () => undefined, done, failed })
      })
    expect(await validate(true)).to.have.nested.property('records[0].index', 0)
    expect([await validate(false), calls, original.equals(batch)]).to.deep.equal([undefined, 2, true])
  })

  it('delays later batches of its own partition only', async () => {
    const sent = [
      send([[0, large]]),
      send([
        [0, zeros(1)],
        [1, zeros(MIB / 2)]
      ])
    ]
    expect([log(0).logEndOffset, log(1).logEndOffset]).to.deep.equal([0, 1])
    expect(await time.result(Promise.all(sent))).to.deep.equal([[0], [1, 0]])
    void send([[0, zeros(1)]])
    expect(log(0).logEndOffset).to.equal(3)
  })

  /** Replaces the threads, and returns the list of their calls. The test completes each call. */
  function interceptThreads() {
    const calls: ReturnType<typeof deferred<Fault | undefined>>[] = []
    const validationQueue = new ValidationQueue(time, () => {
      calls.push(deferred())
      return calls.at(-1)!.promise
    })
    Object.assign(broker.replicas, { validationQueue })
    return calls
  }

  it('is offloaded if it is large, eight at a time, and keeps its order whatever the thread returns', async () => {
    const calls = interceptThreads()
    const batch = noise()
    const sent = send([batch, zeros(1), ...new Array<Uint8Array>(8).fill(batch)].map((one) => [0, one]))
    expect([calls.length, log(0).logEndOffset]).to.deep.equal([8, 0])
    calls[5]!.reject(new Error('the thread has exited'))
    calls[3]!.resolve(OVER_ALLOWANCE)
    calls[1]!.resolve(weirError('INVALID_RECORD', '').fault())
    for (const call of calls.toReversed()) call.resolve(undefined)
    expect(await time.result(sent)).to.deep.equal([0, 1, 'INVALID_RECORD', 2, 3, 4, 5, 6, 7, 8])
    const next = send([[0, batch]])
    calls[8]!.resolve(undefined)
    expect(await time.result(next)).to.deep.equal([9])
  })

  it('does not delay the offloaded batches of other partitions', async () => {
    const calls = interceptThreads()
    void send([[0, large]])
    const sent = send([[1, noise()]])
    calls[0]!.resolve(undefined)
    expect(await time.result(sent)).to.deep.equal([0])
    expect(log(0).logEndOffset).to.equal(0)
  })

  it('is returned by the thread if it exceeds the allowance', async () => {
    const thread = validationThread()
    expect(await thread(large, LIMITS, { bytes: MIB })).to.equal(OVER_ALLOWANCE)
    expect(await thread(noise(), LIMITS, { bytes: MIB })).to.equal(undefined)
  })

  it('is still validated', async () => {
    expect(
      await time.result(
        send([
          [0, zeros(65 * MIB)],
          [0, new Uint8Array(3)],
          [0, zeros(1)]
        ])
      )
    ).to.deep.equal(['MESSAGE_TOO_LARGE', 'INVALID_RECORD', 0])
  })

  it('is rejected when its transaction was aborted during the wait', async () => {
    const producer = { producerId: 7, producerEpoch: 0 }
    const sent = send([[0, zeros(2 * MIB, { ...producer, baseSequence: 0, transactional: true })]])
    void writeMarker(
      deps(),
      {
        topic: 't',
        partition: 0,
        ...producer,
        coordinatorEpoch: 0,
        isCommitted: false,
        raisesEpoch: false
      },
      1_000
    )
    expect(await time.result(sent)).to.deep.equal(['INVALID_TXN_STATE'])
    expect(log(0).producers.transactions.has(7)).to.equal(false)
  })

  it('is rejected when the topic was re-created during the wait', async () => {
    const sent = send([[0, large]])
    await broker.apply({ kind: 'removeTopic', topicId: TOPIC_ID }, ...topic(NEW_TOPIC_ID, 't', [1]))
    expect(await time.result(sent)).to.deep.equal(['NOT_LEADER_OR_FOLLOWER'])
    expect(log(0, NEW_TOPIC_ID).logEndOffset).to.equal(0)
  })

  it('is dropped when its request has timed out, and the next batch of its producer does not overtake it', async () => {
    const numbered = (baseSequence: number) => zeros(2 * MIB, { producerId: 7, producerEpoch: 0, baseSequence })
    const requestTime = new FakeTime()
    const first = send([[0, numbered(0)]], requestTime)
    const second = send([[0, numbered(1)]])
    expect(await requestTime.result(first)).to.deep.equal(['REQUEST_TIMED_OUT'])
    expect(await time.result(second)).to.deep.equal(['OUT_OF_ORDER_SEQUENCE_NUMBER'])
    expect(
      await time.result(
        send([
          [0, numbered(0)],
          [0, numbered(1)]
        ])
      )
    ).to.deep.equal([0, 1])
  })

  it('is dropped when its request times out during validation in the worker thread', async () => {
    const requestTime = new FakeTime()
    const started = deferred<void>()
    const validated = deferred<undefined>()
    const validationQueue = new ValidationQueue(time, () => {
      started.resolve()
      return validated.promise
    })
    Object.assign(broker.replicas, { validationQueue })
    const first = send([[0, large]], requestTime)
    await time.result(started.promise)
    expect(await requestTime.result(first)).to.deep.equal(['REQUEST_TIMED_OUT'])
    validated.resolve(undefined)
    expect(await time.result(send([[0, large]])), 'the offset of the retry').to.deep.equal([0])
  })

  it('does not accumulate in the queue after its request has timed out', async () => {
    const queue = new ValidationQueue(time)
    const batch = new Uint8Array(8 * MIB)
    const timedOut = weirError('REQUEST_TIMED_OUT', '').fault()
    let held = 0
    const add = (failure?: Fault) =>
      new Promise((resolve, failed) => {
        held++
        const done = (error: Fault | undefined) => {
          held--
          resolve(error)
        }
        queue.add({ batch, limits: undefined, failure: () => failure, done, failed })
      })
    const failures = [undefined, ...Array.from({ length: 100 }, () => timedOut), undefined]
    const results = failures.map(add)
    expect(held).to.be.at.most(6)
    expect(await time.result(Promise.all(results))).to.deep.equal(failures)
    expect(held).to.equal(0)
  })

  it('is rejected with a retriable error while 512 MiB are waiting', async () => {
    const queue = new ValidationQueue(time)
    const batch = new Uint8Array(8 * MIB)
    const add = () =>
      new Promise((done, failed) => {
        queue.add({ batch, limits: undefined, failure: () => undefined, done, failed })
      })
    const errors = await time.result(Promise.all(Array.from({ length: 64 }, add)))
    expect(errors[62]).to.equal(undefined)
    expect(errors[63]).to.have.property('code', ErrorCode.THROTTLING_QUOTA_EXCEEDED)
    expect(await time.result(add())).to.equal(undefined)
  })
})
