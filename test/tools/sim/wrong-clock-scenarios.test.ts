// Tests that one machine's wrong clock deletes nothing, fails no write and starts no job early.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { SimCluster, type SimClusterOptions } from './cluster.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import type { SimNode } from './sim-node.ts'
import { World } from './world.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const YEAR_MS = 365 * DAY_MS
const CHECK_MS = 1_000
const VALUES = numbered('v', 20)

interface Fixture {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  readonly leader: SimNode
  readonly follower: SimNode
}

/** Starts a cluster whose topic `t` has `VALUES`, and whose group `g` has committed an offset there. */
async function withRecords(options: SimClusterOptions, act: (fixture: Fixture) => Promise<void>): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const brokerConfig = {
      'log.retention.check.interval.ms': String(CHECK_MS),
      'offsets.retention.check.interval.ms': String(CHECK_MS)
    }
    const cluster = new SimCluster(world, { brokerConfig, ...options })
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 't', partitions: 1 })
    await produce(weir, 't', VALUES)
    const member = weir.consumer({ group: 'g', topics: ['t'], from: 'start' })
    await drain(member)
    await member.commit()
    await member.close()
    const { leader } = (await weir.admin.describeTopic('t')).partitions[0]!
    const follower = cluster.brokers.find(({ id }) => id !== leader)!
    await act({ world, cluster, weir, leader: cluster.node(`b${leader}`), follower })
  })
}

async function restart({ cluster, world }: Fixture, nodes: readonly SimNode[]): Promise<void> {
  for (const node of nodes) node.losePower()
  await world.sleep(2_000)
  for (const node of nodes) node.start()
  expect(await world.until(() => cluster.isFullyUp, 15_000), 'restarted').to.equal(true)
  await world.sleep(5 * CHECK_MS)
}

async function stored({ weir }: Fixture) {
  const consumer = weir.consumer({ topics: ['t'], from: 'start' })
  const values = await drain(consumer)
  await consumer.close()
  const groups = (await weir.admin.listGroups()).map(({ group }) => group)
  return { values, groups }
}

async function findings({ weir }: Fixture): Promise<string[]> {
  const { notices = [], problems } = await weir.admin.describeHealth()
  return [...problems, ...notices].map(({ message }) => message)
}

const INTACT = { values: VALUES, groups: ['g'] }

describe('wrong clock scenarios', () => {
  for (const name of ['b1', 'b2', 'b3', 'c1', 'c2', 'c3']) {
    it(`keeps records and offsets while ${name} is a year ahead, also through a power loss of all machines`, () =>
      withRecords({}, async (fixture) => {
        fixture.cluster.node(name).clock.errorMs = YEAR_MS
        await fixture.world.sleep(3 * CHECK_MS)
        await restart(fixture, fixture.cluster.nodes)
        expect(await stored(fixture)).to.deep.equal(INTACT)
      }))
  }

  it('accepts writes on a leader that is a day behind, stamps them correctly, and names it in health', () =>
    withRecords({}, async (fixture) => {
      const { leader, weir, world } = fixture
      await weir.admin.alterConfigs(
        { scope: 'topic', name: 't' },
        { set: { 'message.timestamp.type': 'LogAppendTime' } }
      )
      leader.clock.errorMs = -DAY_MS
      await world.sleep(10_000)
      const { timestamp } = await weir.producer().send({ topic: 't', value: 'stamped' })
      expect(timestamp).to.be.closeTo(leader.clock.wallMs, 3_000)
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'message.timestamp.type': 'CreateTime' } })
      await produce(weir, 't', ['accepted'])
      expect((await findings(fixture)).join()).to.match(new RegExp(`^the clock of broker ${leader.id} is .* behind`))
      expect(fixture.cluster.controllers.flatMap(({ loggedProblems }) => [...loggedProblems])).to.include(
        'clock skew detected'
      )
      leader.clock.errorMs = 0
      await world.sleep(1_000)
      expect(await findings(fixture)).to.deep.equal([])
    }))

  it('keeps the time without a controller', () =>
    withRecords({}, async (fixture) => {
      const { cluster, leader, world } = fixture
      for (const controller of cluster.controllers) controller.kill()
      leader.clock.errorMs = YEAR_MS
      await world.sleep(20_000)
      expect(leader.time.wallMs).to.be.closeTo(leader.clock.wallMs, 3_000)
      await restart(fixture, cluster.controllers)
      expect(await stored(fixture)).to.deep.equal(INTACT)
    }))

  it('does not follow a machine that runs the only controller and most brokers', () =>
    withRecords({ controllers: 1, hosts: [1, 1, 2] }, async (fixture) => {
      for (const node of fixture.cluster.nodesBeside(fixture.cluster.node('c1'))) node.clock.errorMs = YEAR_MS
      await fixture.world.sleep(10_000)
      expect(await stored(fixture)).to.deep.equal(INTACT)
    }))

  it('fails health, and deletes nothing, until two machines that start a year apart agree', () =>
    withRecords({ controllers: 1, hosts: [1, 2, 2] }, async (fixture) => {
      const wrong = fixture.cluster.nodesBeside(fixture.cluster.node('c1'))
      for (const node of wrong) node.clock.errorMs = YEAR_MS
      await restart(fixture, fixture.cluster.nodes)
      expect((await findings(fixture))[0]).to.include('have not agreed on the time')
      expect(await stored(fixture)).to.deep.equal(INTACT)
      for (const node of wrong) node.clock.errorMs = 0
      await fixture.world.sleep(10_000)
      expect((await findings(fixture)).join()).not.to.match(/clock|the time/)
    }))

  it('deletes nothing if the machine with the wrong clock starts minutes before the others', () =>
    withRecords({ controllers: 1, hosts: [1, 2, 3] }, async (fixture) => {
      const { cluster, world } = fixture
      const wrong = cluster.nodesBeside(cluster.node('c1'))
      for (const node of cluster.nodes) node.losePower()
      for (const node of wrong) node.clock.errorMs = YEAR_MS
      await world.sleep(2_000)
      for (const node of cluster.nodes) {
        node.start()
        await world.sleep(node === wrong.at(-1) ? 310_000 : 20_000)
      }
      expect(await stored(fixture)).to.deep.equal(INTACT)
    }))

  it('starts a queue after a restart of one of two machines, while the other stays down', () =>
    withRecords({ controllers: 1, hosts: [1, 1, 1, 2], brokers: 4 }, async (fixture) => {
      const { cluster, weir, world } = fixture
      const running = cluster.nodesBeside(cluster.node('c1'))
      cluster.node('b4').kill()
      await world.sleep(5_000)
      for (const node of cluster.nodes) node.losePower()
      await world.sleep(2_000)
      for (const node of running) node.start()
      let started = 0
      const worker = weir.worker({ group: 'jobs', topics: ['t'], onWarning: noop }, () => {
        started++
      })
      expect(await world.until(() => started === VALUES.length, 90_000), 'all jobs started').to.equal(true)
      expect((await findings(fixture)).join()).to.include('have not agreed on the time')
      await worker.close()
    }))

  it('follows a laptop that has slept, even with brokers down, and accepts its first write', () =>
    withRecords({ controllers: 1, hosts: [1, 1, 1] }, async (fixture) => {
      const { cluster, follower, leader, weir, world } = fixture
      follower.kill()
      const producer = weir.producer()
      await producer.send({ topic: 't', value: 'before' })
      for (const { clock } of cluster.nodes) clock.jumpWall(8 * HOUR_MS)
      await producer.send({ topic: 't', value: 'after', timestamp: leader.clock.wallMs })
      await world.sleep(20_000)
      expect(leader.time.wallMs).to.be.closeTo(leader.clock.wallMs, 3_000)
    }))

  it('expires records and offsets when most machines move on, although the leader does not', () =>
    withRecords({}, async (fixture) => {
      for (const node of fixture.cluster.nodes) if (node !== fixture.leader) node.clock.jumpWall(YEAR_MS)
      await fixture.world.sleep(10 * CHECK_MS)
      expect(await stored(fixture)).to.deep.equal({ values: [], groups: [] })
    }))

  it('starts no delayed job early, and purges no deleted topic', () =>
    withRecords({ controllers: 1 }, async (fixture) => {
      const { cluster, leader, weir, world } = fixture
      await weir.admin.createTopic({ name: 'deleted', partitions: 1 })
      await weir.admin.deleteTopic('deleted')
      const started: string[] = []
      const worker = weir.worker({ group: 'jobs', topics: ['t'] }, ({ value }) => {
        started.push(Buffer.from(value!).toString())
      })
      await weir.producer().send({ topic: 't', value: 'delayed', delayMs: HOUR_MS })
      for (const node of [leader, cluster.node('c1')]) {
        node.clock.errorMs = YEAR_MS
        await world.sleep(5_000)
        await restart(fixture, cluster.nodes)
        node.clock.errorMs = 0
        await world.sleep(20_000)
      }
      expect(started).to.include(VALUES[0]).and.not.include('delayed')
      expect(cluster.image!.deletedTopics.size).to.equal(1)
      await worker.close()
    }))
})
