// Scenarios in which a replica leads although its disk was rolled back, because the intact replicas stay down for too
// long. They run without the checkers, whose guarantees end there.

import { expect } from 'chai'

import { dataLosses } from '../../../src/lib/metadata/data-loss.ts'
import { SimCluster } from './cluster.ts'
import { withoutLossReports } from './dropped-loss-reports.ts'
import { damageFiles, takeSnapshot } from './file-faults.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import { World } from './world.ts'

const TARGET = { topic: 't', partition: 0 }
const OLD = numbered('old', 3)
const RECENT = numbered('recent', 5)

/** Leaves broker 1 as the leader with the `OLD` records. Brokers 2 and 3 are down, and also have the `RECENT` ones. */
async function leadWithOldDisk(world: World, level: number, trimOffset: number, killDelayMs: number) {
  const cluster = new SimCluster(world, { controllerConfig: { 'initial.feature.level': String(level) } })
  cluster.start()
  await world.until(() => cluster.isFullyUp, 10_000)
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 't', partitions: 1 })
  await weir.admin.movePartitions([{ ...TARGET, replicas: [1, 2, 3] }])
  await weir.admin.electLeaders([TARGET])
  const state = () => [...cluster.image!.topics.values()][0]!.partitions[0]!
  const { dir, disk } = cluster.node('b1')
  await produce(weir, 't', OLD)
  await world.sleep(6_000)
  const snapshot = takeSnapshot(disk, dir)
  await produce(weir, 't', RECENT)
  if (trimOffset > 0) await weir.admin.trimPartition(TARGET, trimOffset)
  for (const name of ['b3', 'b2', 'b1']) {
    await world.sleep(killDelayMs)
    cluster.node(name).kill()
  }
  damageFiles(disk, dir, { fault: 'rollBackDisk', snapshot, random: world.random })
  cluster.node('b1').start()
  await world.sleep(29_000)
  expect(state().leader).to.equal(level < 3 ? 1 : -1)
  expect(await world.until(() => state().leader === 1, 3_000), 'a leader').to.equal(true)
  return {
    cluster,
    weir,
    state,
    losses: () => dataLosses(cluster.image!).map(({ fromOffset, toOffset }) => [fromOffset, toOffset]),
    startOthers: async () => {
      for (const name of ['b2', 'b3']) cluster.node(name).start()
      await world.sleep(5_000)
    },
    readHealed: async () => {
      expect(await world.until(() => state().isr.length === 3, 10_000), 'a full ISR').to.equal(true)
      return drain(weir.consumer({ topics: ['t'], from: 'start' }))
    }
  }
}

function run(
  level: number,
  act: (fixture: Awaited<ReturnType<typeof leadWithOldDisk>>) => Promise<void>,
  trimOffset = 0,
  killDelayMs = 6_000
) {
  const world = new World(7)
  return world.run(async () => act(await leadWithOldDisk(world, level, trimOffset, killDelayMs)))
}

describe('followers with committed records that their leader lacks', () => {
  for (const trimOffset of [0, 6, 8]) {
    it(`take over if the leader has committed nothing (log start ${trimOffset})`, () =>
      run(
        3,
        async ({ losses, readHealed, startOthers }) => {
          await startOthers()
          expect(await readHealed()).to.deep.equal([...OLD, ...RECENT].slice(trimOffset))
          expect(losses()).to.deep.equal([])
        },
        trimOffset
      ))
  }

  it('report a possible loss if they crashed before they stored their high watermark', () =>
    run(
      3,
      async ({ cluster, losses, startOthers }) => {
        await startOthers()
        expect(losses()).to.deep.equal([[3, -1]])
        expect(cluster.node('b2').disk.names('/b2/data/quarantine').join()).to.match(/t-0.*committed/)
      },
      0,
      0
    ))

  it('keep them, without claiming that they are committed, until that possible loss is recorded', () =>
    run(
      3,
      async ({ cluster, losses, startOthers }) => {
        const { disk, loggedProblems } = cluster.node('b2')
        await withoutLossReports(startOthers)
        expect([...loggedProblems].join()).not.to.contain('committed records')
        expect([...loggedProblems].join()).to.contain('until the controller records a possible loss')
        expect(disk.names('/b2/data')).not.to.include('quarantine')
        await cluster.world.sleep(5_000)
        expect(losses()).to.deep.equal([[3, -1]])
      },
      0,
      0
    ))

  it('treat them as possibly committed after such a crash at feature level 2', () =>
    run(
      2,
      async ({ cluster, startOthers }) => {
        await startOthers()
        expect(cluster.node('b2').disk.names('/b2/data/quarantine').join()).to.match(/t-0.*committed/)
      },
      0,
      500
    ))

  it('report that possible loss after a second unverified election too', () =>
    run(
      3,
      async ({ cluster, losses, startOthers, state, weir }) => {
        await produce(weir, 't', ['new'])
        const { leaderEpoch } = state()
        cluster.node('b1').kill()
        cluster.node('b1').start()
        expect(await cluster.world.until(() => state().unverified!.leaderEpoch > leaderEpoch, 40_000)).to.equal(true)
        await startOthers()
        expect(losses()).to.deep.equal([[3, -1]])
      },
      0,
      0
    ))

  it('quarantine them and report the loss if they are moved away', () =>
    run(3, async ({ cluster, losses, startOthers, weir }) => {
      await produce(weir, 't', ['new'])
      await startOthers()
      await weir.admin.movePartitions([{ ...TARGET, replicas: [1] }])
      await cluster.world.sleep(2_000)
      expect(losses()).to.deep.equal([[3, 8]])
      expect(cluster.node('b2').disk.names('/b2/data/quarantine').join()).to.match(/t-0.*committed/)
    }))

  it('keep them if one is moved away and the other is chosen', () =>
    run(3, async ({ cluster, losses, startOthers, weir }) => {
      await produce(weir, 't', ['new'])
      await startOthers()
      await weir.admin.movePartitions([{ ...TARGET, replicas: [1, 2] }])
      await cluster.world.sleep(2_000)
      await weir.admin.electUncleanLeader(TARGET, { broker: 2 })
      await cluster.world.sleep(2_000)
      expect(losses()).to.deep.equal([[3, 4]])
    }))

  it('cause a possible loss if they are moved away before they return', () =>
    run(3, async ({ losses, weir }) => {
      await weir.admin.movePartitions([{ ...TARGET, replicas: [1] }])
      expect(losses()).to.deep.equal([[3, -1]])
      expect((await weir.admin.describeHealth()).problems.map(({ code }) => code)).to.include('data-loss')
    }))

  it('keep their files if they are moved away before they reach the leader', () =>
    run(3, async ({ cluster, losses, weir }) => {
      await produce(weir, 't', ['new'])
      cluster.network.links.cut('b2', 'b1')
      cluster.node('b2').start()
      await cluster.world.sleep(2_000)
      expect(cluster.node('b2').broker!.replicas.partitions()[0]!.role).to.equal('follower')
      await weir.admin.movePartitions([{ ...TARGET, replicas: [1] }])
      await cluster.world.sleep(5_000)
      expect(cluster.node('b2').disk.names('/b2/data').join()).to.match(/t-0[^,]*-stray/)
      expect(losses()).to.deep.equal([[3, -1]])
    }))

  for (const level of [2, 3]) {
    it(`stay in conflict while they are down and the controllers restart (level ${level})`, () =>
      run(level, async ({ cluster, losses, startOthers, weir }) => {
        await produce(weir, 't', ['new'])
        await startOthers()
        for (const name of ['b2', 'b3']) cluster.node(name).kill()
        for (const node of cluster.controllers) node.losePower()
        for (const node of cluster.controllers) node.start()
        await cluster.world.sleep(8_000)
        const { problems } = await weir.admin.describeHealth()
        await weir.admin.movePartitions([{ ...TARGET, replicas: [1] }])
        expect(losses()).to.deep.equal([[3, 8]])
        expect(problems.map(({ code }) => code)).to.include('log-conflict')
      }))

    it(`report the loss if the controller fails as they are moved away (level ${level})`, () =>
      run(level, async ({ cluster, losses, startOthers, state, weir }) => {
        await produce(weir, 't', ['new'])
        await startOthers()
        const active = cluster.activeController!
        cluster.world.onSettled = () => {
          if (state().replicas.length > 1 || active.startCount > 1) return
          for (const node of cluster.controllers) node.losePower()
          for (const node of cluster.controllers) node.start()
        }
        await weir.admin.movePartitions([{ ...TARGET, replicas: [1] }])
        await cluster.world.sleep(8_000)
        expect(losses()).to.deep.equal([[3, 8]])
      }))

    for (const { broker, kept, lost, loser, trimOffset } of [
      { broker: 2, kept: RECENT, lost: [3, 4], loser: 'b1', trimOffset: 0 },
      { broker: 1, kept: ['new'], lost: [3, 8], loser: 'b2', trimOffset: 0 },
      { broker: 1, kept: ['new'], lost: [3, 8], loser: 'b2', trimOffset: 6 }
    ]) {
      it(`keep them until an operator chooses broker ${broker} (level ${level}, log start ${trimOffset})`, () =>
        run(
          level,
          async ({ cluster, losses, readHealed, startOthers, state, weir }) => {
            await produce(weir, 't', ['new'])
            await startOthers()
            expect(state().isr).to.deep.equal([1])
            expect(cluster.node('b2').broker!.replicas.partitions()[0]!.log.logEndOffset).to.equal(8)
            const [refused] = await weir.admin.electLeaders([TARGET], { unclean: true })
            expect(refused!.error!.message).to.include('lacks committed records')
            await weir.admin.electUncleanLeader(TARGET, { broker })
            expect(await readHealed()).to.deep.equal([...OLD, ...kept])
            expect(losses()).to.deep.equal([lost])
            const { dir, disk } = cluster.node(loser)
            expect(disk.names(`${dir}/quarantine`).join()).to.match(/t-0.*committed/)
          },
          trimOffset
        ))
    }
  }
})
