// Tests how a broker detects that it is disconnected from other brokers.

import { expect } from 'chai'

import { PeerMonitor } from '../../../../broker/cluster/peer-monitor.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import type { NodeEndpoint } from '../../../../src/lib/rpc/messages.ts'
import { methods } from '../../../../src/lib/rpc/protos.ts'
import { StateCluster } from '../../controller/state/cluster.ts'
import { FakeNetwork } from '../../../support/fake-network.ts'
import { FakeLogger, FakeMetrics } from '../../../support/fake-ports.ts'
import { FakeTime } from '../../../support/fake-time.ts'

/** Creates two brokers that are not listening or sending pings yet. */
function twoBrokers() {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  const cluster = new StateCluster().brokers(1, 2)
  const withoutController = new Set<number>()
  const broker = (brokerId: number) => {
    const node = network.node(`h${brokerId}:1`)
    const changes: number[][] = []
    const logger = new FakeLogger()
    const metrics = new FakeMetrics()
    const quorum = {
      learnedVoters: [] as readonly NodeEndpoint[],
      suggested: [] as readonly NodeEndpoint[],
      suggestVoters: (voters: readonly NodeEndpoint[]) => {
        quorum.suggested = voters
      }
    }
    const monitor = new PeerMonitor({
      clusterId: 'c',
      brokerId,
      quorum,
      timers: time,
      network: node,
      logger,
      metrics,
      peersPerRound: 8,
      suspectedBy: () => [],
      isWithoutController: () => withoutController.has(brokerId),
      image: () => cluster.image
    })
    return {
      monitor,
      quorum,
      start: () => {
        monitor.start({ onChange: () => void changes.push([...monitor.disconnected]), findLaggingFollowers: () => [] })
      },
      changes,
      logger,
      metrics,
      listen: (handlers = [monitor.handler]) => node.listen(`h${brokerId}:1`, handlers)
    }
  }
  return { time, network, cluster, withoutController, first: broker(1), second: broker(2) }
}

async function connectedBrokers() {
  const fixture = twoBrokers()
  for (const { listen, start } of [fixture.first, fixture.second]) {
    await listen()
    start()
  }
  await fixture.time.advance(5_000)
  return fixture
}

describe('peer monitor', () => {
  it('reports a network partition on both sides after about a second, and reports its recovery', async () => {
    const { first, network, second, time } = await connectedBrokers()
    network.cut('h1:1', 'h2:1')
    await time.advance(900)
    expect(first.changes).to.deep.equal([])
    await time.advance(400)
    expect([first.changes, second.changes]).to.deep.equal([[[2]], [[1]]])
    network.heal('h1:1', 'h2:1')
    await time.advance(600)
    expect([first.changes, second.changes]).to.deep.equal([
      [[2], []],
      [[1], []]
    ])
  })

  it('logs a network partition and counts the disconnected brokers while it lasts', async () => {
    const { first, network, time } = await connectedBrokers()
    network.cut('h1:1', 'h2:1')
    await time.advance(1_300)
    expect(first.logger.texts('warn')).to.deep.equal(['disconnected from another broker'])
    expect(first.metrics.gauges.get('weir_disconnected_brokers')).to.equal(1)
    network.heal('h1:1', 'h2:1')
    await time.advance(600)
    expect(first.metrics.gauges.get('weir_disconnected_brokers')).to.equal(0)
  })

  it('reports that the other brokers have no controller only while their responses say so', async () => {
    const { first, network, time, withoutController } = await connectedBrokers()
    expect(first.monitor.areAllWithoutController).to.equal(false)
    withoutController.add(2)
    await time.advance(300)
    expect(first.monitor.areAllWithoutController).to.equal(true)
    network.cut('h1:1', 'h2:1')
    await time.advance(1_300)
    expect(first.monitor.areAllWithoutController).to.equal(false)
  })

  it('reports a disconnection on both sides when only one broker stops accepting connections', async () => {
    const { first, second, time } = twoBrokers()
    await second.listen()
    first.start()
    second.start()
    await time.advance(1_300)
    expect([first.changes, second.changes]).to.deep.equal([[[2]], [[1]]])
  })

  it('does not count time during which its own event loop was blocked', async () => {
    const { first, time } = await connectedBrokers()
    time.advanceWithoutTimers(10_000)
    await time.advance(2_000)
    expect(first.changes).to.deep.equal([])
  })

  it('never reports a broker whose release does not support pings', async () => {
    const { first, second, time } = twoBrokers()
    await second.listen([])
    first.start()
    await time.advance(10_000)
    expect(first.changes).to.deep.equal([])
  })

  it('tells a fenced broker the voters even if its address refused pings while it was down', async () => {
    const { cluster, first, second, time, withoutController } = twoBrokers()
    cluster.fence(2)
    const proxy = await second.listen([])
    first.start()
    await time.advance(2_000)
    first.quorum.learnedVoters = [{ id: 4, address: 'c4:1' }]
    await proxy.close(0)
    withoutController.add(2)
    await second.listen()
    await time.advance(2_000)
    expect(second.quorum.suggested).to.deep.equal(first.quorum.learnedVoters)
  })

  it('closes incoming ping streams on close, so that the listener does not wait for them', async () => {
    const { first, network, time } = await connectedBrokers()
    const pings = network.node('h3:1').dial('h1:1').open(methods.replica.ping)
    let isClosed = false
    pings.handle({
      message: noop,
      close: () => {
        isClosed = true
      }
    })
    pings.send({ brokerId: 3 })
    await time.advance(100)
    expect(isClosed).to.equal(false)
    first.monitor.close()
    await time.advance(100)
    expect(isClosed).to.equal(true)
  })

  it('resets the state of a broker that has re-registered', async () => {
    const { cluster, first, time } = twoBrokers()
    first.start()
    await time.advance(2_000)
    cluster.brokers(2)
    first.monitor.forgetStaleRegistrations()
    expect(first.changes).to.deep.equal([[2], []])
  })
})
