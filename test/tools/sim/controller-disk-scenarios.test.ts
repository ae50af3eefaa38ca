// Damages the disk of one controller while a second one lags behind, so that only the third has all the metadata.

import { expect } from 'chai'

import { recoverQuorum } from '../../../controller/quorum/quorum-recovery.ts'
import { SimCluster } from './cluster.ts'
import { CONTROLLER_DISK_FAULTS, ControllerDisk } from './controller-disk-faults.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import { scenario, type Scenario } from './scenario.ts'
import type { SimNode } from './sim-node.ts'
import { World } from './world.ts'

type Fixture = Omit<Scenario, 'leader'>

const VALUES = numbered('v', 10)

/** Creates the topic `late` after the snapshot of `faulty` and without `lagging`, and then stops all controllers. */
async function commitWithoutOne({ cluster, weir }: Fixture, alsoDo?: () => Promise<void>) {
  const intact = cluster.activeController!
  const [faulty, lagging] = cluster.controllers.filter((node) => node !== intact) as [SimNode, SimNode]
  const disk = new ControllerDisk(cluster, faulty)
  lagging.kill()
  await weir.admin.createTopic({ name: 'late', partitions: 1 })
  await weir.admin.createTopic({ name: 'later', partitions: 1 })
  await alsoDo?.()
  for (const topic of ['t', 'late']) await produce(weir, topic, VALUES)
  for (const node of cluster.controllers) node.kill()
  return { intact, faulty, lagging, disk }
}

async function expectRecords({ cluster, weir, world }: Fixture, topic: string): Promise<void> {
  await world.until(() => cluster.isFullyUp, 10_000)
  const consumer = weir.consumer({ topics: [topic], from: 'start' })
  expect(await drain(consumer)).to.deep.equal(VALUES)
  await consumer.close()
}

describe('controller disk scenarios', () => {
  for (const [seed, fault] of CONTROLLER_DISK_FAULTS.entries()) {
    it(`keeps the metadata after ${fault} in a full outage, although the intact controller starts last`, () =>
      scenario(seed + 1, 2, async (fixture) => {
        const { cluster, world } = fixture
        const { intact, disk } = await commitWithoutOne(fixture)
        for (const node of cluster.nodes) node.losePower()
        disk.damage(fault, world.random.fork('damage'))
        for (const node of cluster.nodes) if (node !== intact) node.start()
        await world.sleep(1_500)
        intact.start()
        await expectRecords(fixture, 'late')
        for (const { controller } of cluster.controllers) {
          expect(controller!.driver.status().canVote).to.equal(true)
          expect(controller!.controller.image.topicIdByName.has('later')).to.equal(true)
        }
      }))
  }

  for (const [count, withinMs] of [
    [3, 600],
    [2, 3_000]
  ] as const) {
    it(`elects a leader within ${withinMs} ms if ${count} of 3 controllers return`, () =>
      scenario(1, 2, async ({ cluster, world }) => {
        for (const node of cluster.controllers) node.kill()
        for (const node of cluster.controllers.slice(0, count)) node.start()
        await world.sleep(withinMs)
        expect(cluster.activeController).not.to.equal(undefined)
        cluster.start()
        await world.sleep(1_000)
      }))
  }

  for (const names of [
    ['c1', 'c2', 'c3'],
    ['c3', 'c2', 'c1']
  ]) {
    it(`reports the conflict if both majorities timed out, and ${names[0]} is intact`, async () => {
      const world = new World(1)
      await world.run(async () => {
        const cluster = new SimCluster(world)
        const [intact, faulty, lagging] = names.map((name) => cluster.node(name)) as [SimNode, SimNode, SimNode]
        for (const node of cluster.nodes) node.excusesFailure = (reason) => reason.includes('the quorum has lost')
        cluster.start()
        await world.until(() => cluster.isFullyUp, 10_000)
        const weir = await cluster.connect()
        const disk = new ControllerDisk(cluster, faulty)
        for (const node of cluster.controllers) node.kill()
        for (const node of [intact, faulty]) node.start()
        await world.sleep(4_000)
        for (const name of ['late', 'later']) await weir.admin.createTopic({ name, partitions: 1 })
        for (const node of [intact, faulty]) node.kill()
        disk.damage('rollBackDisk', world.random.fork('damage'))
        for (const node of [faulty, lagging]) node.start()
        await world.sleep(6_000)
        for (const { failure } of cluster.brokers) expect(String(failure)).to.contain('the quorum has lost metadata')
        intact.start()
        await world.sleep(4_000)
        expect(cluster.controllers.map(({ failure }) => failure).join()).to.contain('has lost committed metadata')
      })
    })
  }

  it('holds all records after a quorum recovery has revived a shorter retention', async () => {
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world)
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const weir = await cluster.connect()
      const brokers = { scope: 'broker', name: '' } as const
      await weir.admin.alterConfigs(brokers, { set: { 'log.retention.check.interval.ms': '200' } })
      await weir.admin.createTopic({ name: 't', partitions: 1, configs: { 'retention.ms': '1000' } })
      await world.sleep(500)
      const stale = cluster.controllers.find((node) => node !== cluster.activeController)!
      stale.kill()
      await weir.admin.alterConfigs({ scope: 'topic', name: 't' }, { set: { 'retention.ms': '-1' } })
      await produce(weir, 't', VALUES)

      for (const node of cluster.nodes) node.kill()
      const identity = { dir: stale.dir, nodeId: stale.id, clusterId: 'sim', votersHash: '1,2,3' }
      await stale.runCommand((ports) => recoverQuorum({ ...ports, ...identity }, 0, () => Promise.resolve(true)))
      for (const node of cluster.controllers) if (node !== stale) cluster.wipeController(node)
      cluster.start()
      await world.sleep(5_000)
      await expectRecords({ cluster, weir, world }, 't')
      expect((await weir.admin.describeCluster()).health.cleanupPaused).to.equal(true)
      const { topics } = await weir.admin.previewRetention(brokers, { unset: ['log.cleanup.paused'] })
      expect(topics.map(({ records }) => records)).to.deep.equal([VALUES.length])
    })
  })

  it('reports the conflict and deletes no record if the intact controller stays away beyond the timeout', async () => {
    const world = new World(1)
    await world.run(async () => {
      const cluster = new SimCluster(world)
      cluster.start()
      await world.until(() => cluster.isFullyUp, 10_000)
      const weir = await cluster.connect()
      const fixture = { cluster, weir, world }
      await weir.admin.createTopic({ name: 't', partitions: 1 })
      await world.sleep(500)
      // The records get a leader epoch that the rolled-back metadata has not reached.
      const { intact, faulty, lagging, disk } = await commitWithoutOne(fixture, async () => {
        for (const { id } of [...cluster.brokers, ...cluster.brokers, ...cluster.brokers]) {
          await weir.admin.drainBroker(id)
          await weir.admin.resumeBroker(id)
          await world.sleep(500)
        }
      })
      disk.damage('rollBackDisk', world.random.fork('damage'))
      for (const node of cluster.nodes) node.excusesFailure = (reason) => reason.includes('the quorum has lost')
      faulty.start()
      lagging.start()
      await world.sleep(10_000)
      for (const { failure } of cluster.brokers) expect(failure).to.contain('the quorum has lost metadata')
      cluster.start()
      await world.sleep(10_000)
      expect(intact.failure).to.contain('the quorum has lost committed metadata')
      for (const { disk: files, dir } of cluster.brokers) {
        const stray = files.names(dir).find((name) => /^late-0.*-stray$/.test(name))
        expect(files.peek(`${dir}/${stray}/${'0'.repeat(20)}.log`)?.size).to.be.above(0)
      }

      for (const node of cluster.nodes) node.kill()
      const identity = { dir: intact.dir, nodeId: intact.id, clusterId: 'sim', votersHash: '1,2,3' }
      await intact.runCommand((ports) => recoverQuorum({ ...ports, ...identity }, 0, () => Promise.resolve(true)))
      for (const node of [faulty, lagging]) cluster.wipeController(node)
      cluster.start()
      await expectRecords(fixture, 't')
      expect(cluster.image!.topicIdByName.has('late')).to.equal(true)
    })
  })
})
