// Tests that a failed replica is reported to the controller and then reopened with backoff.

import { expect } from 'chai'

import type { ControllerLink } from '../../../../broker/cluster/controller-link.ts'
import { FailedReplicas } from '../../../../broker/replica/recovery/failed-replicas.ts'
import { DiskError, NetworkError } from '../../../../src/lib/ports.ts'
import { FakeLogger } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

const REPLICA = { topicId: 'id', topic: 't', partition: 0 }

function createFixture() {
  const time = new FakeTime()
  const logger = new FakeLogger()
  const seen = { reports: 0, tries: [] as number[], reachable: true, opens: false, failsInUse: false }
  const assigned = { byController: true, byBroker: true }
  const link = {
    call: () => {
      seen.reports++
      return seen.reachable
        ? Promise.resolve({ status: { code: 0 }, leaderEpochs: [assigned.byController ? 7 : -1] })
        : Promise.reject(new NetworkError('UNAVAILABLE', 'gone'))
    }
  } as unknown as ControllerLink
  const failed: FailedReplicas = new FailedReplicas({
    brokerId: 1,
    clock: time,
    timers: time,
    logger,
    link,
    brokerEpoch: () => 3,
    isOffline: () => assigned.byBroker,
    reopen: (_replica, leaderEpoch) => {
      expect(leaderEpoch).to.equal(7)
      seen.tries.push(time.monotonicMs())
      if (seen.failsInUse) failed.add(REPLICA)
      return Promise.resolve(seen.opens ? undefined : new DiskError('EIO', '/data', 'bad disk'))
    }
  })
  return { time, logger, seen, assigned, failed }
}

describe('failed replicas of a broker', () => {
  it('stay closed until the controller has processed the report', async () => {
    const { time, seen, failed } = createFixture()
    seen.reachable = false
    failed.add(REPLICA)
    await time.advance(5_000)
    expect(seen.reports).to.be.greaterThan(10)
    expect(seen.tries).to.deep.equal([])
    seen.reachable = true
    await time.advance(1_000)
    expect(seen.tries).to.have.length(1)
  })

  // Found by swarm seed 176320. The broker applied the removal and the new assignment at once.
  it('are reopened if a move removes them and another move adds them again', async () => {
    const { time, seen, assigned, failed } = createFixture()
    seen.opens = true
    assigned.byController = false
    failed.add(REPLICA)
    await time.advance(2_000)
    expect(seen.tries).to.deep.equal([])
    assigned.byController = true
    await time.advance(2_000)
    expect(seen.tries).to.have.length(1)
  })

  it('are forgotten once the broker has removed them', async () => {
    const { time, seen, assigned, failed } = createFixture()
    assigned.byController = false
    assigned.byBroker = false
    failed.add(REPLICA)
    await time.advance(5_000)
    expect([seen.reports, seen.tries.length, failed.count]).to.deep.equal([1, 0, 0])
  })

  it('are retried with a backoff of at most 8 s, and the cause is logged once', async () => {
    const { time, logger, seen, failed } = createFixture()
    failed.add(REPLICA)
    await time.advance(40_000)
    failed.add(REPLICA)
    expect(seen.tries.slice(1).map((atMs, index) => Math.round((atMs - seen.tries[index]!) / 1000))).to.deep.equal([
      1, 2, 4, 8, 8, 8, 8
    ])
    expect([logger.texts('error').length, seen.reports]).to.deep.equal([1, 1])
    seen.opens = true
    await time.advance(8_000)
    const { length } = seen.tries
    await time.advance(20_000)
    expect(seen.tries).to.have.length(length)
    failed.add(REPLICA)
    await time.advance(10)
    expect(seen.reports, 'a new failure').to.equal(2)
    failed.close()
  })

  it('are reported and retried when the reopened log fails on first use', async () => {
    const { time, logger, seen, failed } = createFixture()
    seen.opens = true
    seen.failsInUse = true
    failed.add(REPLICA)
    failed.add(REPLICA)
    await time.advance(10_000)
    expect([seen.reports, seen.tries.length, failed.count]).to.deep.equal([5, 4, 1])
    seen.failsInUse = false
    await time.advance(20_000)
    expect([seen.reports, seen.tries.length, failed.count]).to.deep.equal([5, 5, 0])
    expect(logger.texts('info')).to.deep.equal(['failed replica is back online'])
  })
})
