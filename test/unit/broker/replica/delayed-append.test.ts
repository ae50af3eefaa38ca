// Tests batches that wait for transaction verification or recompression. Such a batch must be validated again just
// before it is appended. The same applies to a marker that aborts a hanging transaction.

import { expect } from 'chai'

import { produce } from '../../../../broker/replica/produce/produce.ts'
import { writeMarker } from '../../../../broker/replica/produce/write-marker.ts'
import { abortHangingTransaction } from '../../../../broker/replica/produce/hanging-transaction.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic, type ReplicaFixture } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const NEW_TOPIC_ID = '2'.repeat(32)
const PARTITION = { topic: 't', partition: 0 }

describe('a delayed append', () => {
  let time: FakeTime
  let broker: ReplicaFixture
  /** One callback for each pending verification request. Calling it makes the coordinator accept the request. */
  let verifications: ((error: undefined) => void)[]

  beforeEach(async () => {
    time = new FakeTime()
    verifications = []
    broker = await start(time, fakeData(time))
    await broker.apply(...brokers(1, 2), ...topic(TOPIC_ID, 't', [1]), {
      kind: 'config',
      scope: 'topic',
      name: TOPIC_ID,
      key: 'compression.type',
      value: 'gzip'
    })
  })
  afterEach(() => broker.stop())

  const deps = () => ({ ...broker.ports, replicas: broker.replicas, image: broker.image })
  const log = (topicId = TOPIC_ID) => broker.replicas.partition(topicId, 0)!.log

  function send(baseSequence: number, producerEpoch = 0): Promise<string> {
    const batch = buildBatch([{ key: null, value: null, headers: [], timestamp: time.wallMs() }], {
      producerId: 7,
      producerEpoch,
      baseSequence,
      transactional: true
    })
    const addOrVerifyPartition = () =>
      new Promise<undefined>((accept) => {
        verifications.push(accept)
      })
    return new Promise((resolve) => {
      produce(
        { ...deps(), addOrVerifyPartition },
        {
          principal: ANONYMOUS,
          acks: 1,
          timeoutMs: 10_000,
          transaction: { transactionalId: 'id', verifyOnly: true },
          partitions: [{ ...PARTITION, leaderEpoch: -1, batch }]
        },
        ([outcome]) => {
          resolve(errorName(outcome!.fault?.code ?? 0))
        }
      )
    })
  }

  function verified(...sent: readonly Promise<string>[]): Promise<string[]> {
    for (const accept of verifications.splice(0)) accept(undefined)
    return time.result(Promise.all(sent))
  }

  /** Appends an abort marker synchronously. */
  function abort({ producerEpoch = 0, raisesEpoch = false } = {}): void {
    void writeMarker(
      deps(),
      {
        ...PARTITION,
        producerId: 7,
        producerEpoch,
        coordinatorEpoch: 0,
        isCommitted: false,
        raisesEpoch
      },
      1_000
    )
  }

  it('is rejected when the transaction was aborted during recompression', async () => {
    expect(await verified(send(0))).to.deep.equal(['NONE'])
    const late = send(1)
    abort()
    expect(await verified(late)).to.deep.equal(['INVALID_TXN_STATE'])
    expect([log().logEndOffset, log().producers.transactions.has(7)]).to.deep.equal([2, false])
  })

  it('is rejected after an abort during verification, unlike a batch of the next transaction', async () => {
    const late = send(0)
    abort()
    expect(await verified(late, send(0))).to.deep.equal(['INVALID_TXN_STATE', 'NONE'])
  })

  it('is rejected after an abort even while a batch of another epoch is being verified', async () => {
    const late = send(0, 1)
    const zombie = send(0, 0)
    abort({ producerEpoch: 1 })
    expect(await verified(late, zombie)).to.deep.equal(['INVALID_TXN_STATE', 'INVALID_PRODUCER_EPOCH'])
  })

  it('is accepted after the marker that started its epoch', async () => {
    const next = send(0, 1)
    abort({ producerEpoch: 1, raisesEpoch: true })
    expect(await verified(next)).to.deep.equal(['NONE'])
  })

  it('is rejected when another leader may have written the marker', async () => {
    const late = send(0)
    for (const [leader, leaderEpoch] of [
      [2, 1],
      [1, 2]
    ] as const) {
      await broker.apply({
        kind: 'partition',
        topicId: TOPIC_ID,
        partition: 0,
        replicas: [1, 2],
        isr: [1, 2],
        leader,
        leaderEpoch,
        partitionEpoch: leaderEpoch,
        adding: [],
        removing: [],
        leaderRecovering: false
      })
    }
    expect(await verified(late)).to.deep.equal(['NOT_LEADER_OR_FOLLOWER'])
    expect(log().logEndOffset).to.equal(0)
  })

  it('of an abort marker is rejected when the producer wrote while the coordinators were being queried', async () => {
    await verified(send(0))
    const abortHanging = async (meanwhile: () => Promise<unknown>) => {
      const waited = deferred<boolean>()
      const aborting = abortHangingTransaction(
        { ...deps(), isKnownToCoordinator: () => waited.promise },
        { ...PARTITION, producerId: 7 },
        { principal: ANONYMOUS, timeoutMs: 1_000 }
      )
      await meanwhile()
      waited.resolve(false)
      return [errorName((await time.result(aborting))?.code ?? 0), log().producers.transactions.has(7)]
    }
    expect(await abortHanging(() => verified(send(1)))).to.deep.equal(['CONCURRENT_TRANSACTIONS', true])
    expect(await abortHanging(() => verified())).to.deep.equal(['NONE', false])
  })

  it('is rejected when the topic was re-created', async () => {
    const late = send(0)
    await broker.apply({ kind: 'removeTopic', topicId: TOPIC_ID }, ...topic(NEW_TOPIC_ID, 't', [1]))
    expect(await verified(late)).to.deep.equal(['NOT_LEADER_OR_FOLLOWER'])
    expect(log(NEW_TOPIC_ID).logEndOffset).to.equal(0)
  })
})
