// Which other brokers a broker counts as disconnected.

import { expect } from 'chai'

import { PeerMonitor } from '../../broker/cluster/peer-monitor.ts'
import { noop } from '../../src/base/async.ts'
import { methods } from '../../src/rpc/protos.ts'
import { StateCluster } from '../controller/state/cluster.ts'
import { FakeNetwork } from '../support/fake-network.ts'
import { FakeLogger, FakeMetrics } from '../support/fake-ports.ts'
import { FakeTime } from '../support/fake-time.ts'

/** Two brokers. Neither listens or pings yet. */
function twoBrokers() {
  const time = new FakeTime()
  const network = new FakeNetwork(time)
  const cluster = new StateCluster().brokers(1, 2)
  const withoutController = new Set<number>()
  const broker = (brokerId: number) => {
    const node = network.node(`h${brokerId}:1`)
    const changes: number[][] = []
    const [logger, metrics] = [new FakeLogger(), new FakeMetrics()]
    const monitor = new PeerMonitor({
      brokerId,
      timers: time,
      network: node,
      logger,
      metrics,
      isWithoutController: () => withoutController.has(brokerId),
      image: () => cluster.image
    })
    return {
      monitor,
      start: () => {
        monitor.start(() => {
          changes.push([...monitor.disconnected])
        })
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
  it('reports a cut at both ends after about a second, and its end', async () => {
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

  it('logs a cut, and counts the disconnected brokers while it lasts', async () => {
    const { first, network, time } = await connectedBrokers()
    network.cut('h1:1', 'h2:1')
    await time.advance(1_300)
    expect(first.logger.texts('warn')).to.deep.equal(['disconnected from another broker'])
    expect(first.metrics.gauges.get('weir_disconnected_brokers')).to.equal(1)
    network.heal('h1:1', 'h2:1')
    await time.advance(600)
    expect(first.metrics.gauges.get('weir_disconnected_brokers')).to.equal(0)
  })

  it('knows that the other brokers have no controller only while they say so', async () => {
    const { first, network, time, withoutController } = await connectedBrokers()
    expect(first.monitor.areAllWithoutController).to.equal(false)
    withoutController.add(2)
    await time.advance(300)
    expect(first.monitor.areAllWithoutController).to.equal(true)
    network.cut('h1:1', 'h2:1')
    await time.advance(1_300)
    expect(first.monitor.areAllWithoutController).to.equal(false)
  })

  it('reports at both ends when only one broker accepts no connections', async () => {
    const { first, second, time } = twoBrokers()
    await second.listen()
    first.start()
    second.start()
    await time.advance(1_300)
    expect([first.changes, second.changes]).to.deep.equal([[[2]], [[1]]])
  })

  it('does not count the time in which its own event loop was blocked', async () => {
    const { first, time } = await connectedBrokers()
    time.standStill(10_000)
    await time.advance(2_000)
    expect(first.changes).to.deep.equal([])
  })

  it('never reports a broker of a release without pings', async () => {
    const { first, second, time } = twoBrokers()
    await second.listen([])
    first.start()
    await time.advance(10_000)
    expect(first.changes).to.deep.equal([])
  })

  it('closes the streams of other brokers when it closes, so that the listener need not wait for them', async () => {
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

  it('starts afresh with a broker that has registered again', async () => {
    const { cluster, first, time } = twoBrokers()
    first.start()
    await time.advance(2_000)
    cluster.brokers(2)
    first.monitor.forgetFormerRegistrations()
    expect(first.changes).to.deep.equal([[2], []])
  })
})
