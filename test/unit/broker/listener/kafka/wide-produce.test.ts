// Tests that a small Produce request for many partitions is appended over several event loop iterations.

import { expect } from 'chai'

import { Dispatch, type ConnectionContext } from '../../../../../broker/listener/kafka/dispatch.ts'
import { produceHandler } from '../../../../../broker/listener/kafka/produce-apis.ts'
import { MS_PER_PERCENT } from '../../../../../broker/listener/kafka/request-meter.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { ANONYMOUS } from '../../../../../src/lib/base/principal.ts'
import { writeRequest } from '../../../../../src/lib/kafka/api.ts'
import { produce } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { fakeData, noMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { brokers, start, topic } from '../../replica/replica-fixture.ts'

/** Starts a broker with empty partitions, on which each append takes 1 ms of virtual time. */
async function startBroker(partitions: number) {
  const time = new FakeTime()
  const broker = await start(time, fakeData(time))
  await broker.apply(
    ...brokers(1),
    ...topic('1'.repeat(32), 'orders', ...Array.from({ length: partitions }, () => [1]))
  )
  await time.advance(100)
  const send = async (batches: number) => {
    const seen = { appendsPerTurn: [0], isPipelining: true, chargedMs: 0 }
    const count = (name: string) => {
      if (name !== 'weir_produced_batches_total') return
      seen.appendsPerTurn.push(seen.appendsPerTurn.pop()! + 1)
      time.advanceWithoutTimers(1)
    }
    const soon = (run: () => void) => {
      seen.appendsPerTurn.push(0)
      time.soon(run)
    }
    const deps = {
      ...broker.ports,
      metrics: { ...noMetrics, count },
      timers: { after: time.after.bind(time), cancel: time.cancel.bind(time), soon },
      replicas: broker.replicas,
      image: broker.image,
      addOrVerifyPartition: () => Promise.resolve(undefined)
    }
    deps.quotas.record = (_client, quota, amount) => {
      if (quota === 'request_percentage') seen.chargedMs += Math.round(amount * MS_PER_PERCENT)
    }
    const client = {
      principal: ANONYMOUS,
      throttle: noop,
      countBatches: noop,
      suspendPipelining: () => {
        seen.isPipelining = false
      }
    } as Partial<ConnectionContext> as ConnectionContext
    const records = buildBatch([{ key: null, value: null, headers: [], timestamp: time.wallMs() }])
    const partitionData = Array.from({ length: batches }, (_, at) => ({ index: at % partitions, records }))
    const request = {
      transactionalId: null,
      acks: 1,
      timeoutMs: 30_000,
      topicData: [{ name: 'orders', partitionData }]
    }
    const frame = Buffer.concat(writeRequest(produce, { version: 9, correlationId: 1, clientId: null }, request))
    await time.result(new Dispatch([produceHandler(deps)], deps).serve(frame.subarray(4), client))
    return seen
  }
  return { send, [Symbol.asyncDispose]: broker.stop }
}

describe('a Kafka Produce request for many partitions', () => {
  it('appends to 100 empty logs per iteration, and does not yield once they have records', async () => {
    await using broker = await startBroker(120)
    expect(await broker.send(120)).to.deep.equal({ appendsPerTurn: [0, 100, 20], isPipelining: false, chargedMs: 120 })
    expect(await broker.send(120)).to.deep.equal({ appendsPerTurn: [120], isPipelining: true, chargedMs: 120 })
  })

  it('appends at most 1,000 batches per iteration', async () => {
    await using broker = await startBroker(1)
    expect((await broker.send(1)).appendsPerTurn).to.deep.equal([1])
    expect((await broker.send(1_000)).appendsPerTurn).to.deep.equal([1_000])
    expect((await broker.send(1_001)).appendsPerTurn).to.deep.equal([0, 1_000, 1])
  })
})
