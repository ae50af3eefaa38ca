// Measures, on virtual time, how long a change of the quorum delays metadata changes that a client sends to a broker.

import { expect } from 'chai'

import { startBroker } from '../../../broker/server.ts'
import { sleep } from '../../../src/lib/base/async.ts'
import { connect } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import { BROKER_KEYS } from '../../../src/lib/config/keys.ts'
import { fakeData, fakePorts } from '../../support/fake-ports.ts'
import { ControllerFixture, ControllerNode } from './controller-fixture.ts'
// An import on first use would take real time.
import '../../../src/client/preload.ts'

describe('a change of the quorum', () => {
  it('delays no metadata change by an election timeout, even if the active controller is removed', async () => {
    const fixture = await new ControllerFixture(1).start()
    const { network, time } = fixture
    network.latencyMs = 3
    const portsOf = (name: string) => fakePorts({ time, network, name, data: fakeData(time), seed: name.length })
    const flags = { 'node.id': '1', 'cluster.id': 'c', listen: 'b1:1', 'data.dir': '/data', controllers: '1@c1:1' }
    const config = loadConfig(BROKER_KEYS, 'broker', { flags: { ...flags, 'kafka.listen': '' } })
    const broker = await time.result(startBroker(config, portsOf('b1')))
    await time.until('the broker is active', () => broker.state() === 'active')
    const weir = await time.result(connect({ bootstrap: ['b1:1'], ports: portsOf('app') }))
    await time.result(weir.admin.createTopic({ name: 't', partitions: 1, replicationFactor: 1 }))

    const stop = new AbortController()
    const delaysMs: number[] = []
    const probe = async () => {
      while (!stop.signal.aborted) {
        const startMs = time.monotonicMs()
        const set = { 'retention.ms': String(1e6 + delaysMs.length) }
        await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set })
        delaysMs.push(time.monotonicMs() - startMs)
        await sleep(time, 10)
      }
    }
    const probing = probe()
    for (const id of [2, 3, 4, 5]) {
      const added = new ControllerNode(fixture, id, '1@c1:1', { 'quorum.join': 'true' })
      fixture.nodes.push(added)
      await added.start()
      await time.result(weir.admin.addController({ id, address: added.address }))
    }
    for (let removals = 0; removals < 4; removals++) {
      const active = await fixture.active()
      await time.result(weir.admin.removeController(active.id))
      await active.kill()
      await time.advance(100)
    }
    stop.abort()
    await time.result(probing)
    await time.result(weir.close())
    await time.result(broker.close())
    await fixture.stop()
    expect(delaysMs.length).to.be.above(30)
    expect(Math.max(...delaysMs)).to.be.below(150)
  })
})
