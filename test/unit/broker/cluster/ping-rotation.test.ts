// Tests which peers a broker pings when the cluster is larger than one round.

import { expect } from 'chai'

import { PeerMonitor } from '../../../../broker/cluster/peer-monitor.ts'
import { PingRotation } from '../../../../broker/cluster/ping-rotation.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeLogger, FakeMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { StateCluster } from '../../controller/state/cluster.ts'

const idsUpTo = (count: number) => Array.from({ length: count }, (_, index) => index + 1)
const imageOf = (brokers: number) => new StateCluster().brokers(...idsUpTo(brokers)).image

/** Starts twelve monitors. All but that of broker 1 ping one peer per round. */
async function twelveBrokers(peersOfFirst = 1) {
  const time = new FakeTime()
  const image = imageOf(12)
  const ids = idsUpTo(12)
  const network = new FakeNetwork(time)
  const withoutController = new Set<number>()
  const monitors: PeerMonitor[] = []
  const listeners = []
  for (const brokerId of ids) {
    const node = network.node(`h${brokerId}:1`)
    const monitor = new PeerMonitor({
      clusterId: 'c',
      brokerId,
      timers: time,
      network: node,
      logger: new FakeLogger(),
      metrics: new FakeMetrics(),
      peersPerRound: brokerId === 1 ? peersOfFirst : 1,
      image: () => image,
      suspectedBy: () => ids.filter((id) => monitors[id - 1]!.suspected.has(brokerId)),
      isWithoutController: () => withoutController.has(brokerId)
    })
    monitors.push(monitor)
    listeners.push(await node.listen(`h${brokerId}:1`, [monitor.handler]))
    monitor.start({ onChange: noop, findLaggingFollowers: () => [] })
  }
  await time.advance(2_100)
  const reports = () =>
    monitors.flatMap(({ disconnected }, index) => [...disconnected].map((id) => `${index + 1}-${id}`))
  return { time, network, ids, withoutController, listeners, reports, first: monitors[0]! }
}

describe('ping rotation', () => {
  it('starts only when the peers do not fit in one round', () => {
    expect(new PingRotation(1, 8).next(imageOf(9))).to.equal(undefined)
    expect(new PingRotation(1, 8).next(imageOf(10))?.size).to.equal(5)
  })

  for (const [name, place] of [
    ['address', (id: number) => ({ address: `h${id % 4}:${id}` })],
    ['id', (id: number) => ({ address: `h:${100 + id}`, hostId: `h${id % 4}` })]
  ] as const) {
    it(`gives each peer one turn, and spreads every round over hosts that are known by ${name}`, () => {
      const { brokers, featureLevel } = imageOf(33)
      const image = {
        featureLevel,
        brokers: new Map([...brokers].map(([id, broker]) => [id, { ...broker, ...place(id) }]))
      }
      const rotation = new PingRotation(33, 8)
      const rounds = idsUpTo(4).map(() => [...rotation.next(image)!])
      expect(rounds.flat()).to.have.members(idsUpTo(32))
      for (const round of rounds) expect(round.map((id) => id % 4)).to.have.members([0, 0, 1, 1, 2, 2, 3, 3])
    })
  }

  it('reports a disconnection on both sides when one broker stops accepting connections', async () => {
    const { ids, listeners, reports, time } = await twelveBrokers()
    await Promise.all([listeners[0]!.close(0), time.advance(1_750)])
    expect(reports()).to.have.members(ids.slice(1).flatMap((id) => [`1-${id}`, `${id}-1`]))
  })

  it('keeps up with a broker that pings all its peers', async () => {
    const { network, reports, time } = await twelveBrokers(100)
    expect(reports()).to.deep.equal([])
    network.cut('h1:1', 'h7:1')
    await time.advance(1_300)
    expect(reports()).to.deep.equal(['1-7', '7-1'])
  })

  it('learns of a controller outage from all peers at once, and does not rely on an earlier outage', async () => {
    const { first, ids, time, withoutController } = await twelveBrokers()
    const isOutageWithout = async (affected: readonly number[]) => {
      withoutController.clear()
      for (const id of affected) withoutController.add(id)
      await time.advance(250)
      return first.areAllWithoutController
    }
    expect(await isOutageWithout(ids)).to.equal(true)
    expect(await isOutageWithout([])).to.equal(false)
    expect(await isOutageWithout(ids.filter((id) => id !== 5))).to.equal(false)
  })
})
