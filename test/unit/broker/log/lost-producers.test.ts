// Tests the repair of a log that has lost every snapshot of the producers of its deleted batches.

import { expect } from 'chai'

import type { Partition } from '../../../../broker/replica/partition.ts'
import { ProducerRepairs, readProducers } from '../../../../broker/replica/recovery/producer-repairs.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { Broker, STOPS } from './faulty-directory.ts'
import { TOPIC_ID } from './log-fixture.ts'
import { batch } from './samples.ts'

const REJECTED = 'KAFKA_STORAGE_ERROR'

function batchOf(producerId: number, baseSequence = 0): Uint8Array {
  return batch(0, { producerId, producerEpoch: 0, baseSequence })
}

/** The first batches of producers 5 and 6 are deleted. The second batch of producer 6 remains, at offset 2. */
async function createTrimmed(): Promise<Broker> {
  const broker = await Broker.boot()
  await broker.append(1, 0, batchOf(5), batchOf(6))
  broker.logs[1]!.retention.deleteRecordsBefore(2)
  await broker.wait(broker.logs[1]!.retention.apply())
  await broker.append(1, 0, batchOf(6, 1))
  await broker.commit()
  return broker
}

async function createDamaged(): Promise<Broker> {
  const files = await (await createTrimmed()).stop('power loss')
  return Broker.boot(new Map([...files].filter(([path]) => !path.includes('.snapshot'))))
}

/** Starts the repair on broker 1, the leader. `peer` is broker 2, and `isr` is its view of the ISR. */
async function repair(
  broker: Broker,
  peer: Broker | undefined,
  isr = [1, 2],
  leaderView = { isr, minIsr: 1 }
): Promise<void> {
  const { logger, time } = broker.fixture
  const replica = { log: peer?.logs[1], image: { isr } } as unknown as Partition
  new ProducerRepairs({
    brokerId: 1,
    clock: time,
    timers: time,
    logger,
    onInternalError: (error) => expect.fail(String(error)),
    partitionOf: () => ({ leader: 1, replicas: peer === undefined ? [1] : [1, 2], isr: leaderView.isr }),
    minIsrOf: () => leaderView.minIsr,
    readProducers: (id, { offset }) => readProducers(replica, id, offset)
  }).add({ topic: 'orders', partition: 1, topicId: TOPIC_ID, name: 'orders-1', log: broker.logs[1]! })
  await time.advance(100)
}

function send(broker: Broker, producerId: number, sequence = 0): number | string {
  const result = broker.logs[1]!.append(batchOf(producerId, sequence), 0)
  return result.ok ? result.value.baseOffset : errorName(result.fault.code)
}

describe('a log that has lost the producers of its deleted batches', () => {
  for (const stop of STOPS) {
    it(`restores them from a peer, with a ${stop} before and after the repair`, async () => {
      let broker = await Broker.boot(await (await createDamaged()).stop(stop))
      await repair(broker, await createTrimmed())
      expect([send(broker, 5), send(broker, 6), send(broker, 6, 1)]).to.deep.equal([0, 1, 2])
      broker = await Broker.boot(await broker.stop(stop))
      expect([send(broker, 5), send(broker, 6), send(broker, 6, 1)]).to.deep.equal([0, 1, 2])
      if (stop !== 'power loss') expect(broker.logs[1]!.producers.lostBefore).to.equal(undefined)
    })
  }

  it('reports a loss that a truncation finds', async () => {
    const broker = await createTrimmed()
    await broker.append(1, 0, batch(0))
    for (const path of broker.files.keys()) if (path.includes('.snapshot')) broker.disk.put(path, Uint8Array.of(1))
    const reported: unknown[] = []
    broker.manager.onCorruption = ({ log }) => reported.push(log.producers.lostBefore)
    await broker.wait(broker.logs[1]!.truncation.truncateTo(3))
    expect(reported).to.deep.equal([2])
  })

  it('rejects idempotent writes for a limited time while no peer is in sync, and keeps asking', async () => {
    const broker = await createDamaged()
    const isr = [1]
    await repair(broker, await createTrimmed(), isr)
    await broker.fixture.time.advance(9_000)
    expect([send(broker, 5), send(broker, 7)]).to.deep.equal([REJECTED, REJECTED])
    await broker.fixture.time.advance(2_000)
    expect([send(broker, 7, 1), send(broker, 7)]).to.deep.equal(['OUT_OF_ORDER_SEQUENCE_NUMBER', 3])
    isr.push(2)
    await broker.fixture.time.advance(1_000)
    expect([send(broker, 5), send(broker, 7)]).to.deep.equal([0, 3])
  })

  for (const [reason, leaderView] of Object.entries({
    'an ISR member may have the producers': { isr: [1, 2], minIsr: 1 },
    'they need a peer to join the ISR': { isr: [1], minIsr: 2 }
  })) {
    it(`rejects idempotent writes for as long as ${reason}`, async () => {
      const broker = await createDamaged()
      const isr = [1]
      await repair(broker, await createTrimmed(), isr, leaderView)
      await broker.fixture.time.advance(30_000)
      expect(send(broker, 5)).to.equal(REJECTED)
      isr.push(2)
      await broker.fixture.time.advance(1_000)
      expect(send(broker, 5)).to.equal(0)
    })
  }

  it('accepts writes at once if no replica can help', async () => {
    for (const peer of [undefined, await createDamaged()]) {
      const broker = await createDamaged()
      await repair(broker, peer)
      expect(send(broker, 7)).to.equal(3)
    }
  })
})
