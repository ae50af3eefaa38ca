// Tests that the control traffic of a broker does not grow with the size of the cluster.

import { expect } from 'chai'

import { withLargeCluster } from '../large-cluster.ts'
import { measureIdleTraffic, measureTraffic } from './idle-traffic.ts'

/** Eight peers, four rounds a second, and a response to each ping. */
const PINGS_MAX = 64
const brokers = 25

describe('control traffic', function () {
  this.timeout(120_000)

  it('is about the same per broker with 12 and with 50 brokers', async () => {
    const small = await measureIdleTraffic(12, 2_000)
    const large = await measureIdleTraffic(50, 2_000)
    expect(large.messages).to.be.below(1.4 * small.messages)
    expect(large.bytes).to.be.below(1.2 * small.bytes)
    expect(large.pings).to.be.within(PINGS_MAX / 2, PINGS_MAX)
  })

  it('stays low under load, after a network partition, and while a broker or the quorum is down', () =>
    withLargeCluster(2, { brokers }, async ({ cluster, weir, world }) => {
      const expectFewPings = async (when: string) => {
        await world.sleep(2_500)
        expect((await measureTraffic(cluster, 1_000)).pings, when).to.be.at.most(PINGS_MAX + 1)
      }
      await weir.admin.createTopic({ name: 't', partitions: brokers })
      const producer = weir.producer()
      const stop = new AbortController()
      const checked = expectFewPings('under load').finally(() => stop.abort())
      const write = async (partition: number) => {
        while (!stop.signal.aborted)
          await Promise.all([producer.send({ topic: 't', partition, value: 'v' }), world.sleep(200)])
      }
      await Promise.all([checked, ...cluster.brokers.map((_, partition) => write(partition))])
      const heal = cluster.split(
        ['b1'],
        cluster.brokers.map(({ name }) => name)
      )
      await world.sleep(2_000)
      heal()
      await expectFewPings('after a network partition')
      cluster.node('b2').kill()
      await expectFewPings('with a broker down')
      for (const controller of cluster.controllers) controller.kill()
      await expectFewPings('without a quorum')
    }))

  it('never exceeds that of pinging all peers when a host fails, and falls again', () =>
    withLargeCluster(4, { brokers }, async ({ cluster, world }) => {
      await world.sleep(1_500)
      for (const node of cluster.brokers.slice(0, 4)) node.losePower()
      const rates = []
      while (rates.length < 8) rates.push((await measureTraffic(cluster, 500)).pings)
      expect(Math.max(...rates)).to.be.at.most((brokers - 1) * 4 * 2)
      expect(rates.at(-1)).to.be.at.most(PINGS_MAX)
    }))

  it('falls when a network partition heals while the quorum is down', () =>
    withLargeCluster(5, { brokers }, async ({ cluster, world }) => {
      const heal = cluster.split(
        ['b1'],
        cluster.brokers.map(({ name }) => name)
      )
      await world.sleep(2_000)
      for (const controller of cluster.controllers) controller.kill()
      heal()
      await world.sleep(5_000)
      expect((await measureTraffic(cluster, 1_000)).pings).to.be.at.most(PINGS_MAX + 1)
    }))

  it('includes every peer in every round while nodes of release 0.3 may be present', () =>
    withLargeCluster(
      3,
      { brokers: 12, controllerConfig: { 'initial.feature.level': '2' } },
      async ({ cluster, world }) => {
        await world.sleep(1_000)
        expect((await measureTraffic(cluster, 2_000)).pings).to.be.closeTo(11 * 4 * 2, 2)
      }
    ))
})
