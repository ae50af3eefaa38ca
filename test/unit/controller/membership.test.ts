// Tests adding and removing controllers, with complete controllers on a fake network, disk and clock.

import { expect } from 'chai'

import { startBroker } from '../../../broker/server.ts'
import { recoverQuorum } from '../../../controller/quorum/quorum-recovery.ts'
import { connect } from '../../../src/client/index.ts'
import { loadConfig } from '../../../src/lib/config/config.ts'
import { BROKER_KEYS } from '../../../src/lib/config/keys.ts'
import { NEWEST_FEATURE_LEVEL } from '../../../src/lib/metadata/feature-level.ts'
import { unary } from '../../../src/lib/ports.ts'
import type { JoinStatus } from '../../../src/lib/rpc/messages.ts'
import { methods } from '../../../src/lib/rpc/protos.ts'
import { fakeData, fakePorts } from '../../support/fake-ports.ts'
import { ControllerFixture, ControllerNode, type Settings } from './controller-fixture.ts'
// An import on first use would take real time.
import '../../../src/client/preload.ts'

const { admin } = methods
/** A seed that does not exist, so that a new controller stays outside the quorum until it is added. */
const NO_SEED = { controllers: '99@nowhere:1' }

describe('controller membership', () => {
  let fixture: ControllerFixture
  let settings: Settings
  afterEach(() => fixture.stop())

  const start = async (count: number, more: Settings = {}) => {
    settings = more
    fixture = await new ControllerFixture(count, more).start()
    await fixture.time.advance(200)
  }
  const node = (id: number) => fixture.nodes.findLast((one) => one.id === id)!
  const newcomer = async (id: number, more: Settings = {}) => {
    const added = new ControllerNode(fixture, id, '1@c1:1', { ...settings, 'quorum.join': 'true', ...more })
    fixture.nodes.push(added)
    await added.start()
    return added
  }
  /** Starts a node that describes itself as a controller but never replicates. Without `join`, it is release 0.2. */
  const impostor = async (id: number, join: Partial<JoinStatus> | undefined) => {
    const own = await fixture.call(methods.node.describeNode, {})
    const described = {
      ...own,
      id,
      maxFeatureLevel: join && own.maxFeatureLevel,
      join: join && { ...own.join!, enabled: true, origin: 0, ...join }
    }
    const handler = unary(methods.node.describeNode, () => Promise.resolve(described))
    await fixture.network.node(`c${id}`).listen(`c${id}:1`, [handler])
  }
  const step = (id: number, address = `c${id}:1`) =>
    fixture.call(admin.addController, { id, address, learnerOnly: false })
  const promote = async (id: number, address?: string) => {
    for (let steps = 0; !(await step(id, address)).voter; steps++) {
      expect(steps).to.be.below(50)
      await fixture.time.advance(50)
    }
  }
  const add = async (...ids: number[]) => {
    for (const id of ids) await promote((await newcomer(id, NO_SEED)).id)
  }
  const remove = async (id: number, learnerOnly = false) => {
    const response = await fixture.call(admin.removeController, { id, learnerOnly })
    await fixture.time.advance(50)
    return response
  }
  const members = async () => {
    const { voters, learners } = await fixture.call(admin.describeQuorum, {}, await fixture.active())
    return [voters, learners].map((list) => list.map(({ id }) => id).join()).join(' + ')
  }
  const topics = async () =>
    (await fixture.call(admin.listTopics, {}, await fixture.active())).topics.map(({ name }) => name)
  const errorOf = (call: Promise<unknown>) =>
    call.then(
      () => 'no error',
      (error: unknown) => `${(error as Error).name}: ${(error as Error).message}`
    )

  it('replaces every controller through snapshots, and restarts them with stale configurations @slow', async () => {
    await start(1, { 'raft.snapshot.entries': '10' })
    await fixture.broker(1)
    await fixture.create('kept')
    for (let request = 0; request < 1_020; request++) {
      await fixture.call(methods.brokerLink.allocateProducerIds, {
        brokerId: 1,
        brokerEpoch: fixture.brokers[0]!.epoch
      })
    }
    await add(2, 3, 4)
    for (let topic = 0; topic < 12; topic++) await fixture.create(`t${topic}`)
    await add(5)
    expect(await remove(1)).to.deep.equal({ changed: true })
    expect(fixture.activeNode?.id).to.be.oneOf([2, 3, 4, 5])
    expect(node(1).server!.status().leaderId).to.equal(-1)
    expect(await errorOf(fixture.call(admin.listTopics, {}, node(1)))).to.match(/NOT_CONTROLLER.*not a member/)
    await remove(2)
    for (const one of fixture.nodes) await one.kill()
    for (const id of [3, 4]) await node(id).start()
    expect(await members()).to.equal('3,4,5 + ')
    expect(await topics())
      .to.include('kept')
      .and.have.length(13)
  })

  it('tells brokers the voters only after the first change', async () => {
    await start(1)
    const broker = await fixture.broker(1)
    const lists = () => broker.responses.flatMap(({ voters }) => voters?.endpoints.map(({ id }) => id).join() ?? [])
    expect(lists()).to.deep.equal([])
    await add(2)
    await fixture.time.advance(500)
    expect(lists()).to.deep.equal(['1', '1,2'])
  })

  it('admits a joining controller as a learner, which does not count toward the majority', async () => {
    await start(1)
    await fixture.broker(1)
    const learner = await newcomer(2)
    await fixture.time.until('the learner is ready', () => learner.server!.status().leaderId === 1)
    expect(await members()).to.equal('1 + 2')
    expect(await errorOf(fixture.call(admin.transferLeadership, { to: 2 }))).to.contain('not one of the voters')
    await learner.kill()
    await fixture.time.advance(1_000)
    expect((await fixture.create('t')).status?.code).to.equal(0)
    expect(await errorOf(step(2))).to.match(/^BROKER_NOT_AVAILABLE/)
    await remove(2)
    expect(await members()).to.equal('1 + ')
  })

  it('removes a dead voter, but refuses to lose the majority', async () => {
    await start(3)
    const [dead, alive] = fixture.standbys as [ControllerNode, ControllerNode]
    await dead.kill()
    expect(await errorOf(remove(alive.id))).to.match(new RegExp(`lose its majority.*not responding: ${dead.id}`))
    await remove(dead.id)
    await remove(alive.id)
    expect(await remove(alive.id)).to.deep.equal({ changed: false })
    expect(await errorOf(remove(fixture.activeNode!.id))).to.contain('it is the only voter')
  })

  it('rejects a second change until the first is finished, canceled or abandoned', async () => {
    await start(3)
    await impostor(4, {})
    await newcomer(5, NO_SEED)
    expect((await step(4)).voter).to.equal(false)
    expect(await errorOf(step(5))).to.match(/^REASSIGNMENT_IN_PROGRESS.*controller 4 is being added/)
    expect(await errorOf(remove(3))).to.match(/^REASSIGNMENT_IN_PROGRESS/)
    await remove(4, true)
    await promote(5)
    expect(await remove(5, true)).to.deep.equal({ changed: false })
    expect((await step(4)).voter).to.equal(false)
    await fixture.time.advance(2_100)
    await remove(5)
    expect(await members()).to.equal('1,2,3 + 4')
  })

  it('removes the learner again if it does not catch up before the timeout of the SDK', async () => {
    await start(1)
    await impostor(2, {})
    const { time, network } = fixture
    const ports = fakePorts({ time, network, name: 'app', data: fakeData(time), seed: 1 })
    const weir = await time.result(connect({ bootstrap: ['c1:1'], timeoutMs: 1_000, lazy: true, ports }))
    const progress: number[] = []
    const adding = weir.admin.addController(
      { id: 2, address: 'c2:1' },
      { onProgress: (at) => progress.push(at.matchIndex) }
    )
    expect(await errorOf(time.result(adding))).to.match(/controller 2 did not catch up within 1000 ms/)
    expect(progress).to.include(0)
    expect(await members()).to.equal('1 + ')
    await time.result(weir.close())
  })

  it('rejects unsuitable newcomers without changing anything', async () => {
    await start(1)
    await newcomer(2, { 'cluster.id': 'other' })
    await newcomer(3, NO_SEED)
    await newcomer(4, { 'quorum.join': 'false', controllers: '4@c4:1,5@c5:1' })
    await impostor(6, undefined)
    await impostor(9, { origin: 7 })
    const cases = [
      [2, 'c2:1', /^INCONSISTENT_CLUSTER_ID.*has cluster.id other, expected c/],
      [7, 'c3:1', /is controller 3, not controller 7/],
      [4, 'c4:1', /running without quorum.join/],
      [6, 'c6:1', new RegExp(`supports feature levels up to 1, but the cluster is at level ${NEWEST_FEATURE_LEVEL}`)],
      [9, 'c9:1', /has the data of a different quorum/],
      [8, 'c8:1', /^BROKER_NOT_AVAILABLE.*controller 8 at c8:1/],
      [1, 'c3:1', /^DUPLICATE_VOTER.*at c1:1/],
      [0, 'c3:1', /invalid controller id 0/],
      [3, 'c3', /invalid address/],
      [3, '0.0.0.0:1', /other machines cannot connect/]
    ] as const
    for (const [id, address, error] of cases) expect(await errorOf(step(id, address))).to.match(error)
    expect(await members()).to.equal('1 + ')
  })

  it('rejects a newcomer with data if the quorum does not know its origin', async () => {
    await start(3)
    const replaced = fixture.standbys[0]!
    await replaced.kill()
    replaced.data = fakeData(fixture.time)
    await replaced.start()
    await fixture.time.advance(500)
    await fixture.call(admin.transferLeadership, { to: replaced.id })
    await fixture.active()
    const mistaken = await newcomer(4, { 'quorum.join': 'false', controllers: '4@c4:1' })
    await fixture.time.until('it has formed a quorum', () => mistaken.isActive)
    await mistaken.stop()
    mistaken.settings = { ...mistaken.settings, 'quorum.join': 'true' }
    await mistaken.start()
    expect(await errorOf(step(4))).to.contain('may have the data of a different quorum')
  })

  it('explains why it elects no leader if `controllers` was edited before the first change', async () => {
    await start(1)
    const first = node(1)
    await first.stop()
    first.settings = { ...first.settings, controllers: '1@c1:1,2@c2:1,3@c3:1', 'quorum.join': 'true' }
    await first.start()
    await fixture.time.advance(1_000)
    expect(first.isActive).to.equal(false)
    expect(first.ports.logger.texts('warn').join()).to.contain('restore the original value')
  })

  it('needs feature level 2', async () => {
    await start(3, { 'initial.feature.level': '1' })
    await newcomer(4)
    expect(await errorOf(step(4))).to.contain('adding a controller needs feature level 2')
    expect(await errorOf(remove(3))).to.contain('removing a controller needs feature level 2')
    expect(await members()).to.equal('1,2,3 + ')
  })

  it('lets a voter that missed every change catch up from a leader that it does not know', async () => {
    await start(3)
    const absent = fixture.standbys[0]!
    await absent.kill()
    await add(4, 5)
    await fixture.call(admin.transferLeadership, { to: 5 })
    absent.settings = { ...absent.settings, controllers: '1@c1:1,2@c2:1,3@c3:1,4@c4:1' }
    expect(await errorOf(absent.start())).to.contain('voters.hash')
    absent.settings = { ...absent.settings, 'quorum.join': 'true' }
    await absent.start()
    await fixture.time.advance(1_000)
    expect(await fixture.call(admin.transferLeadership, { to: absent.id })).to.deep.equal({ leaderId: absent.id })
  })

  it('adds a removed id again at another address, while the removed controller still runs', async () => {
    await start(3)
    const { id } = fixture.standbys[0]!
    await remove(id)
    const moved = await newcomer(9, { ...NO_SEED, 'node.id': String(id) })
    await promote(id, moved.address)
    await fixture.call(admin.transferLeadership, { to: id })
    expect(await fixture.active()).to.equal(moved)
  })

  it('stops a first controller that has lost its disk and formed a quorum of its own', async () => {
    await start(1)
    await add(2, 3)
    const first = node(1)
    await first.kill()
    await fixture.active()
    first.data = fakeData(fixture.time)
    await first.start()
    await fixture.time.advance(1_000)
    expect(first.ports.deaths[0]?.reason).to.contain('set quorum.join=true')
    await first.kill()
    first.data = fakeData(fixture.time)
    first.settings = { ...first.settings, 'quorum.join': 'true' }
    await first.start()
    await fixture.time.advance(1_000)
    expect(await fixture.call(admin.transferLeadership, { to: 1 })).to.deep.equal({ leaderId: 1 })
  })

  async function startWithBroker() {
    await start(1)
    const { time, network } = fixture
    const ports = fakePorts({ time, network, name: 'b1', data: fakeData(time), seed: 1 })
    const flags = { 'node.id': '1', 'cluster.id': 'c', listen: 'b1:1', 'data.dir': '/data', controllers: '1@c1:1' }
    const config = loadConfig(BROKER_KEYS, 'broker', { flags: { ...flags, 'kafka.listen': '' } })
    const broker = await time.result(startBroker(config, ports))
    await time.until('the broker is active', () => broker.state() === 'active')
    return { broker, ports, time }
  }

  it('keeps a broker running if its seed now belongs to another cluster', async () => {
    const { broker, ports, time } = await startWithBroker()
    await add(2)
    await remove(1)
    await time.advance(1_000)
    await node(1).kill()
    node(1).data = fakeData(time)
    await node(1).start()
    await node(2).kill()
    await time.advance(5_000)
    expect(ports.deaths).to.deep.equal([])
    await node(2).start()
    await time.advance(2_000)
    const { brokers } = await fixture.call(admin.describeCluster, {}, node(2))
    expect(brokers.map(({ state }) => state)).to.deep.equal(['active'])
    await time.result(broker.close())
  })

  it("keeps a broker running while a voter's address leads to another cluster", async () => {
    const { broker, ports, time } = await startWithBroker()
    const own = { data: node(1).data, settings: node(1).settings }
    const foreign = { data: fakeData(time), settings: { ...own.settings, 'cluster.id': 'other' } }
    for (const owner of [foreign, own]) {
      await node(1).kill()
      await Object.assign(node(1), owner).start()
      await time.advance(3_000)
    }
    const { brokers } = await fixture.call(admin.describeCluster, {})
    await time.result(broker.close())
    expect([ports.deaths, brokers.map(({ state }) => state)]).to.deep.equal([[], ['active']])
  })

  it('stops old controllers that reappear once a recovered quorum has a second member', async () => {
    await start(1)
    await add(2, 3)
    for (const one of fixture.nodes) await one.kill()
    const { data, ports } = node(3)
    const options = { ...ports, ...data, dir: '/data', nodeId: 3, clusterId: 'c', votersHash: 'stale' }
    await fixture.time.result(recoverQuorum(options, 0, () => Promise.resolve(true)))
    for (const one of fixture.nodes) await one.start()
    await fixture.time.advance(2_000)
    const dead = () => fixture.nodes.filter((one) => one.ports.deaths.length > 0)
    expect(dead()).to.have.length(0)
    await newcomer(4, { controllers: '3@c3:1' })
    for (let stopped = 0; stopped < 2; stopped++) {
      await fixture.time.until('an old controller exits', () => dead().some(({ running }) => running))
      await dead()
        .find(({ running }) => running)!
        .kill()
    }
    expect(dead().map(({ id }) => id)).to.deep.equal([1, 2])
    expect(node(1).ports.deaths[0]!.reason).to.contain('predates the quorum recovery')
  })

  it('recovers a changed quorum with the survivor as its only voter', async () => {
    await start(1)
    await fixture.broker(1)
    await fixture.create('kept')
    await add(2, 3)
    for (const one of fixture.nodes) await one.kill()
    const { data, ports } = node(3)
    const options = { ...ports, ...data, dir: '/data', nodeId: 3, clusterId: 'c', votersHash: 'stale' }
    const { soleVoter } = await fixture.time.result(recoverQuorum(options, 0, () => Promise.resolve(true)))
    expect(soleVoter).to.deep.equal({ id: 3, address: 'c3:1' })
    await node(3).start()
    await fixture.active()
    await add(1, 2)
    await node(3).kill()
    expect(await members()).to.equal('1,2,3 + ')
    expect(await topics()).to.deep.equal(['kept'])
  })
})
