// Tests the batches that wait until their topic is marked as having delayed jobs.

import { expect } from 'chai'

import { JobTopicMarker } from '../../../../../broker/features/queue/hold/job-topic-marker.ts'
import { produce } from '../../../../../broker/replica/produce/produce.ts'
import { validationThread } from '../../../../../broker/wiring/compression-thread.ts'
import { deferred, noop } from '../../../../../src/lib/base/async.ts'
import { dueTimeHeader } from '../../../../../src/lib/base/due-time.ts'
import { errorName, weirError } from '../../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import type { BatchLimits } from '../../../../../src/lib/records/validate.ts'
import { fakeData } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { LIMITS } from '../../../src/lib/records/samples.ts'
import { brokers, start, topic, type ReplicaFixture } from '../../replica/replica-fixture.ts'

function batchOf(isJob: boolean, options: Parameters<typeof buildBatch>[1] = {}): Uint8Array {
  return buildBatch([{ key: null, value: null, headers: isJob ? [dueTimeHeader(9)] : [], timestamp: 1 }], options)
}

describe('the first delayed job of a topic', () => {
  let broker: ReplicaFixture
  let marking: ReturnType<typeof deferred<void>>

  beforeEach(async () => {
    const time = new FakeTime()
    broker = await start(time, fakeData(time))
    await broker.apply({ kind: 'featureLevel', level: 3 }, ...brokers(1), ...topic('1'.repeat(32), 't', [1]))
    marking = deferred()
    broker.replicas.produceStage = new JobTopicMarker({
      ...broker.ports,
      image: broker.image,
      announce: () => Promise.resolve(true),
      pending: { loaded: [], save: () => Promise.resolve() },
      send: () => marking.promise
    }).produceStage
  })
  afterEach(() => broker.stop())

  /** Resolves with the offset or the error of the batch. */
  function send(batch: Uint8Array, acks = 1, onResponse: () => void = noop) {
    const { image, ports, replicas } = broker
    const partitions = [{ topic: 't', partition: 0, leaderEpoch: -1, batch }]
    const transaction = { transactionalId: 'id', verifyOnly: true }
    return new Promise((resolve) => {
      produce(
        { ...ports, image, replicas, addOrVerifyPartition: () => Promise.resolve(undefined) },
        { principal: ANONYMOUS, acks, timeoutMs: 1_000, transaction, partitions },
        ([outcome]) => {
          onResponse()
          resolve(outcome!.fault === undefined ? outcome!.baseOffset : errorName(outcome!.fault.code))
        }
      )
    })
  }

  const failMarking = () => marking.reject(weirError('REQUEST_TIMED_OUT', 'no controller'))

  it('is appended with acks=0 even if no controller responds', async () => {
    const sent = send(batchOf(true), 0)
    failMarking()
    expect(await sent).to.equal(0)
  })

  it('keeps the order of later batches, including one that its response lets in', async () => {
    const sent: Promise<unknown>[] = []
    sent.push(
      send(batchOf(true), 1, () => void sent.push(send(batchOf(false)))),
      send(batchOf(false))
    )
    marking.resolve()
    await sent[0]
    expect(await Promise.all(sent)).to.deep.equal([0, 1, 2])
  })

  for (const transactional of [false, true]) {
    it(`is not overtaken after an error, with ${transactional ? 'a transaction' : 'idempotence'}`, async () => {
      const producer = { producerId: 1, producerEpoch: 0, transactional }
      const sendBoth = () =>
        Promise.all([0, 1].map((baseSequence) => send(batchOf(baseSequence === 0, { ...producer, baseSequence }))))
      const sent = sendBoth()
      failMarking()
      expect(await sent).to.deep.equal(['LEADER_NOT_AVAILABLE', 'OUT_OF_ORDER_SEQUENCE_NUMBER'])
      marking = deferred()
      marking.resolve()
      expect(await sendBoth()).to.deep.equal([0, 1])
    })
  }

  it('is detected by the validation thread', async () => {
    const validate = validationThread()
    for (const isJob of [true, false]) {
      const limits: BatchLimits = { ...LIMITS }
      expect(await validate(batchOf(isJob, { codec: codecByName('gzip') }), limits)).to.equal(undefined)
      expect(limits.foundDueTime === true).to.equal(isJob)
    }
  })
})
