// Tests complete controllers from startup to shutdown, on in-memory ports.

import { expect } from 'chai'

import { startController } from '../../../controller/server.ts'
import { loadConfig, type ConfigError } from '../../../src/lib/config/config.ts'
import { CONTROLLER_KEYS } from '../../../src/lib/config/keys.ts'
import { recordsOf } from '../../../src/lib/metadata/image.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { failureOf, throwing } from '../../support/failures.ts'
import { ControllerFixture, topic } from './controller-fixture.ts'

describe('controller', () => {
  let fixture: ControllerFixture
  afterEach(async () => {
    await fixture.stop()
    await fixture.time.advance(0)
    expect(fixture.time.pending).to.equal(0)
    expect(fixture.network.open).to.equal(0)
    expect(fixture.network.unexpected).to.deep.equal([])
  })

  describe('a single controller', () => {
    it('forms a cluster, registers brokers, creates topics, and retains all of it after a restart', async () => {
      fixture = await new ControllerFixture(1).start()
      const [node] = fixture.nodes
      const broker = await fixture.broker(1)
      const created = await fixture.create('a', { partitions: 3 })
      expect(created).to.deep.include({ name: 'a', partitions: 3, replicationFactor: 1 })
      expect(created.topicId).to.match(/^[0-9a-f]{32}$/)
      const before = await fixture.call(methods.admin.describeCluster, {})
      expect(before).to.include({ clusterId: 'c', controllerId: 1 })
      await fixture.time.until(
        'the broker has applied the metadata',
        () => broker.image.offset === before.metadataOffset
      )
      const records = recordsOf(broker.image)
      broker.kill()
      await node!.stop()
      await node!.start()
      await fixture.active()
      const topics = await fixture.call(methods.admin.describeTopics, { names: ['a'] })
      expect(topics.topics[0]!.topic!.partitions.length).to.equal(3)
      broker.open()
      await fixture.time.settle()
      expect(broker.responses.filter(({ image }) => image).length).to.equal(1)
      expect(recordsOf(broker.image)).to.deep.equal(records)
    })

    it('keeps all acknowledged changes across a power loss', async () => {
      fixture = await new ControllerFixture(1).start()
      const [node] = fixture.nodes
      await fixture.broker(1)
      for (const name of ['a', 'b']) await fixture.create(name)
      fixture.network.kill('c1')
      node!.data.disk.losePower()
      node!.data.stores.losePower('/data/meta')
      await node!.stop()
      await node!.start()
      await fixture.active()
      const { topics } = await fixture.call(methods.admin.listTopics, {})
      expect(topics.map(({ name }) => name)).to.deep.equal(['a', 'b'])
    })

    it('starts from a snapshot', async () => {
      fixture = await new ControllerFixture(1, { 'raft.snapshot.entries': '5' }).start()
      const [node] = fixture.nodes
      await fixture.broker(1)
      for (let at = 0; at < 20; at++) await fixture.create(`t${at}`)
      await node!.stop()
      await node!.start()
      expect(node!.server!.status().metadataOffset).to.be.greaterThan(10)
      await fixture.active()
      expect((await fixture.call(methods.admin.listTopics, {})).topics.length).to.equal(20)
    })

    it('reports its status, and serves until it is closed', async () => {
      fixture = await new ControllerFixture(1).start()
      const [node] = fixture.nodes
      expect(node!.server!.id).to.equal(1)
      expect(node!.server!.address).to.equal('c1:1')
      await fixture.time.advance(100)
      expect(node!.server!.status()).to.deep.equal({ active: true, leaderId: 1, term: 1, metadataOffset: 2 })
      expect(fixture.network.isServing('c1:1')).to.equal(true)
      const { server } = node!
      await fixture.time.result(Promise.all([server!.close(), server!.close()]))
      expect(fixture.network.isServing('c1:1')).to.equal(false)
      await node!.stop()
    })

    it('terminates pending requests and streams immediately when it is closed', async () => {
      fixture = await new ControllerFixture(1).start()
      const [node] = fixture.nodes
      const broker = await fixture.broker(1)
      // Freeze the broker. The request then stays pending, because the controller waits for the broker to apply the
      // change.
      broker.freeze()
      const { time } = fixture
      const peer = fixture.network.node('app').dial('c1:1')
      const creation = peer.call(
        methods.admin.createTopics,
        {
          requestId: '',
          topics: [topic('a')],
          validateOnly: false
        },
        5_000
      )
      let hasResponded = false
      void creation.then(() => {
        hasResponded = true
      })
      await time.advance(50)
      expect(hasResponded).to.equal(false)
      const startMs = time.monotonicMs()
      await node!.stop()
      expect(time.monotonicMs() - startMs).to.be.below(50)
      expect((await creation).topics[0]).to.deep.include({ name: 'a', partitions: 1 })
      expect(broker.closed).to.equal(true)
      expect(broker.last!.status!.name).to.equal('NOT_CONTROLLER')
    })
  })

  describe('three controllers', () => {
    it('elect one leader, and have the same state', async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.broker(1)
      await fixture.create('a')
      await fixture.time.advance(200)
      const offsets = fixture.nodes.map(({ server }) => server!.status().metadataOffset)
      expect(new Set(offsets).size).to.equal(1)
      expect(fixture.nodes.filter(({ isActive }) => isActive).length).to.equal(1)
    })

    it('report a nearly full disk for as long as the condition lasts', async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.active()
      const nearlyFull = async () =>
        (await fixture.call(methods.admin.describeCluster, {})).controllers
          .filter((one) => one.nearlyFull)
          .map(({ id }) => id)
      await fixture.time.advance(2_000)
      expect(await nearlyFull()).to.deep.equal([])
      const standby = fixture.nodes.find(({ isActive }) => !isActive)!
      for (const node of [standby, fixture.activeNode!]) {
        node.data.disk.setCapacity(1_000_000)
        node.data.disk.put('/foreign', new Uint8Array(950_000))
        await fixture.time.advance(2_000)
        expect(await nearlyFull()).to.deep.equal([node.id])
        node.data.disk.put('/foreign', new Uint8Array(1))
        await fixture.time.advance(2_000)
        expect(await nearlyFull()).to.deep.equal([])
      }
    })

    it('exit when their files are deleted, while the others continue', async () => {
      fixture = await new ControllerFixture(3).start()
      const active = await fixture.active()
      await active.data.disk.remove('/data/witness')
      await fixture.time.until('the controller has exited', () => active.ports.deaths.length > 0)
      expect(active.ports.deaths[0]!.reason).to.contain('/data/witness was removed or replaced')
      await active.stop()
      await fixture.active()
      await fixture.create('meanwhile')
    })

    it('transfer leadership on close, without an election', async () => {
      fixture = await new ControllerFixture(3).start()
      await fixture.broker(1)
      const active = fixture.activeNode!
      const startMs = fixture.time.monotonicMs()
      await active.stop()
      await fixture.active()
      expect(fixture.time.monotonicMs() - startMs).to.be.below(60)
    })

    it('keep brokers unfenced across a failover, without a full image or a gap', async () => {
      fixture = await new ControllerFixture(3).start()
      const broker = await fixture.broker(1)
      await fixture.create('a')
      const killed = fixture.activeNode!
      await killed.kill()
      await fixture.active()
      broker.responses = []
      broker.open()
      await fixture.create('b')
      await fixture.time.advance(1_000)
      expect(broker.responses.some(({ image, fenced }) => image || fenced)).to.equal(false)
      expect([...broker.image.topicIdByName.keys()]).to.deep.equal(['a', 'b'])
      expect(broker.last!.controllerEpoch).to.be.greaterThan(1)
    })

    it('write nothing when idle, and exchange only heartbeats', async () => {
      fixture = await new ControllerFixture(3).start()
      for (const id of [1, 2, 3]) await fixture.broker(id)
      await fixture.time.advance(500)
      const offset = fixture.activeNode!.server!.status().metadataOffset
      const sent = new Map<string, number>()
      fixture.network.onSent = ({ path }) => {
        sent.set(path, (sent.get(path) ?? 0) + 1)
      }
      await fixture.time.advance(1_000)
      expect(fixture.activeNode!.server!.status().metadataOffset).to.equal(offset)
      // Expect ten heartbeats from each of three brokers, 22 Raft heartbeats to each of two followers, and all
      // responses.
      expect(sent.get(methods.brokerLink.watch.path)).to.be.within(54, 66)
      expect(sent.get(methods.raft.exchange.path)).to.be.within(84, 96)
      expect([...sent.keys()].length).to.equal(2)
    })
  })

  describe('a failed start', () => {
    beforeEach(() => {
      fixture = new ControllerFixture(1)
    })
    const config = (more: Readonly<Record<string, string>> = {}) =>
      loadConfig(CONTROLLER_KEYS, 'controller', {
        flags: {
          'node.id': '1',
          'cluster.id': 'c',
          listen: 'c1:1',
          'data.dir': '/data',
          controllers: '1@c1:1',
          ...more
        }
      })

    it('releases the data directory if the address is in use', async () => {
      const [node] = fixture.nodes
      const listener = await fixture.network.node('other').listen('c1:1', [])
      expect(await failureOf(node!.start())).to.include({ code: 'EADDRINUSE' })
      await fixture.time.result(listener.close(0))
      await node!.start()
      await fixture.active()
    })

    it('reports that this node is not a voter', async () => {
      const [node] = fixture.nodes
      await node!.start()
      const failure = await failureOf(startController(config({ controllers: '2@c2:1,3@c3:1' }), node!.ports))
      expect(failure).to.include({
        name: 'INVALID_CONFIG',
        message: 'node.id=1 is not listed in controllers=2@c2:1,3@c3:1'
      })
    })

    it('reports that the directory belongs to another cluster', async () => {
      const [node] = fixture.nodes
      await node!.start()
      await node!.stop()
      const failure = await fixture.time.result(
        failureOf(startController(config({ 'cluster.id': 'other' }), node!.ports))
      )
      expect(failure).to.include({ name: 'INCONSISTENT_CLUSTER_ID' })
    })

    for (const [key, value, expected] of [
      ['node.id', '0', 'an integer from 1 to 2147483647 (id)'],
      ['controllers', '0@a:1,1@b:1', 'ids from 1 to 2147483647'],
      ['controllers', '1@a:1,1@b:1', 'distinct ids']
    ] as const) {
      it(`reports the invalid setting ${key}=${value}`, () => {
        const failure = throwing(() => config({ [key]: value })) as ConfigError
        expect(failure.faults).to.deep.equal([`flag --${key}: ${key}="${value}": expected ${expected}`])
      })
    }
  })
})
