// Tests the pacing of requests with many transaction markers.

import { expect } from 'chai'

import {
  transactionLinks,
  type TransactionLinkDependencies
} from '../../../../broker/listener/grpc/transaction-links.ts'
import type { RequestContext } from '../../../../broker/listener/kafka/dispatch.ts'
import {
  transactionAdminHandlers,
  type TransactionAdminDependencies
} from '../../../../broker/listener/kafka/transaction-admin-apis.ts'
import { ErrorCode } from '../../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../../src/lib/base/principal.ts'
import { writeTxnMarkers } from '../../../../src/lib/kafka/messages/transaction-messages.ts'
import type { MarkerResult } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { fakeData } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { brokers, start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const MARKERS = 2_100

describe('a call with very many transaction markers', () => {
  // A marker appended after the request has timed out could complete the producer's next transaction.
  it('appends them all and responds before its deadline, even if a follower is unresponsive', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    await broker.apply(...brokers(1, 2), ...topic(TOPIC_ID, 'orders', [1, 2]))
    await time.advance(100)
    const deps = { ...broker.ports, replicas: broker.replicas, image: broker.image }
    const run = transactionLinks(deps as unknown as TransactionLinkDependencies).find(
      ({ method }) => method === methods.replica.writeMarkers
    )!.run as unknown as (request: unknown, caller: unknown) => Promise<{ partitions: MarkerResult[] }>
    const partitions = Array.from({ length: MARKERS }, (_, producerId) => ({
      topic: 'orders',
      partition: 0,
      producerId,
      producerEpoch: 0,
      coordinatorEpoch: 0,
      isCommitted: true,
      raisesEpoch: false
    }))
    let codes: number[] = []
    void run({ partitions }, { timeoutMs: 1_000 }).then((response) => {
      codes = response.partitions.map(({ status }) => status!.code)
    })
    await time.advance(100)
    expect(broker.replicas.partition(TOPIC_ID, 0)!.log.logEndOffset).to.equal(MARKERS)
    await time.advance(899)
    expect(codes).to.deep.equal(partitions.map(() => ErrorCode.REQUEST_TIMED_OUT))
    await broker.stop()
  })

  it('appends at most 50 per event loop iteration for a Kafka client', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    await broker.apply(...topic(TOPIC_ID, 'orders', [1]))
    const { log } = broker.replicas.partition(TOPIC_ID, 0)!
    const deps = { ...broker.ports, replicas: broker.replicas, image: broker.image }
    const { run } = transactionAdminHandlers(deps as unknown as TransactionAdminDependencies).find(
      ({ api }) => api === writeTxnMarkers
    )!
    const topics = [{ name: 'orders', partitionIndexes: new Array(300).fill(0) }]
    const markers = [{ producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, transactionResult: false, topics }]
    let appendedAtOnce = 0
    time.soon(() => {
      appendedAtOnce = log.logEndOffset
    })
    const call = { timers: time, client: { principal: ANONYMOUS } } as unknown as RequestContext
    await time.result(Promise.resolve(run({ markers } as never, call)))
    expect(appendedAtOnce).to.be.within(1, 50)
    expect(log.highWatermark).to.equal(300)
    await broker.stop()
  })
})
