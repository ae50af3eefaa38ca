// Tests that all markers of a large request are appended before its deadline. A marker appended after the request has
// timed out could complete the producer's next transaction.

import { expect } from 'chai'

import { transactionLinks, type TransactionLinkDependencies } from '../../broker/listener/grpc/transaction-links.ts'
import { ErrorCode } from '../../src/base/error-code.ts'
import type { MarkerResult } from '../../src/rpc/messages.ts'
import { methods } from '../../src/rpc/protos.ts'
import { fakeData } from '../support/fake-ports.ts'
import { FakeTime } from '../support/fake-time.ts'
import { brokers, start, topic } from './replica-fixture.ts'

const TOPIC_ID = '1'.repeat(32)
const MARKERS = 2_100

describe('a call with very many transaction markers', () => {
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
})
