// Tests which clock readings the active controller counts as votes.

import { expect } from 'chai'

import { Timekeeper } from '../../../controller/time/timekeeper.ts'
import { ClusterClock } from '../../../src/lib/time/cluster-clock.ts'
import { FakeLogger } from '../../support/fake-ports.ts'
import { FakeTime } from '../../support/fake-time.ts'

const YEAR_MS = 365 * 86_400_000

describe('Timekeeper', () => {
  it('gives no second vote to a machine that has restarted with a new boot id', async () => {
    const time = new FakeTime()
    const clock = new ClusterClock(time)
    const brokers = new Map([1, 2].map((id) => [id, { id, address: `broker-${id}:9090` }]))
    const timekeeper = new Timekeeper({
      nodeId: 1,
      clock,
      logger: new FakeLogger(),
      controller: { isActive: true, leadership: { leaderId: 1 }, image: { brokers } },
      controllers: () => [{ id: 1, address: 'controller:9090' }]
    })
    const report = (id: number, machineId: number, errorMs: number) =>
      timekeeper.receiveFromBroker(id, { machineId, timeMs: time.wallMs() + errorMs })
    for (const errorMs of [0, YEAR_MS]) for (const id of brokers.keys()) report(id, 7, errorMs)
    await time.advance(10_000)
    for (const id of brokers.keys()) report(id, 8, YEAR_MS)
    expect(clock.time).to.deep.equal({ agreed: true, timeMs: time.wallMs() })
  })

  it('agrees at once if all nodes are on its own machine, whose host is not loopback', () => {
    const time = new FakeTime()
    const clock = new ClusterClock(time)
    const brokers = new Map([[1, { id: 1, address: 'broker:9090' }]])
    const timekeeper = new Timekeeper({
      nodeId: 1,
      clock,
      logger: new FakeLogger(),
      controller: { isActive: true, leadership: { leaderId: 1 }, image: { brokers } },
      controllers: () => [{ id: 1, address: 'controller:9090' }]
    })
    timekeeper.receiveFromBroker(1, clock.reading)
    expect(clock.agreedMs()).to.equal(time.wallMs())
  })

  it('waits for the nodes that share an advertised host, which may be a gateway to several machines', async () => {
    const time = new FakeTime()
    const clock = new ClusterClock(time)
    const brokers = new Map([1, 2, 3].map((id) => [id, { id, address: `gateway:909${id}` }]))
    const timekeeper = new Timekeeper({
      nodeId: 1,
      clock,
      logger: new FakeLogger(),
      controller: { isActive: true, leadership: { leaderId: 1 }, image: { brokers } },
      controllers: () => [{ id: 1, address: 'controller:9090' }]
    })
    timekeeper.receiveFromBroker(1, clock.reading)
    expect(clock.agreedMs()).to.equal(undefined)
    await time.advance(15_000)
    timekeeper.receiveFromBroker(1, clock.reading)
    expect(clock.agreedMs()).to.equal(time.wallMs())
  })
})
