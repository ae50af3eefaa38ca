// Scenarios in which a broker's data directory is copied, missing or restored, or is trusted after a clean shutdown.

import { expect } from 'chai'

import type { BrokerConfig } from '../../../src/lib/config/keys.ts'
import { dataLosses } from '../../../src/lib/metadata/data-loss.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { SimCluster, type SimClusterOptions } from './cluster.ts'
import { damageFiles, takeSnapshot, type DirectorySnapshot } from './file-faults.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import { SimNode } from './sim-node.ts'
import { World } from './world.ts'

const OLD = numbered('old', 2)
const RECENT = numbered('recent', 3)
const ALL = [...OLD, ...RECENT]
const DUPLICATE = /broker 1 is already active/

/** Starts three brokers, and stores the `OLD` records in topic `t` on `replicas`. */
async function startFixture(world: World, replicas: readonly number[], options: SimClusterOptions) {
  const cluster = new SimCluster(world, options)
  const until = async (condition: () => boolean, timeoutMs = 5_000) => {
    expect(await world.until(condition, timeoutMs), String(condition)).to.equal(true)
  }
  cluster.start()
  await until(() => cluster.isFullyUp)
  const weir = await cluster.connect()
  await weir.admin.createTopic({ name: 't', assignment: [[...replicas]], configs: { 'min.insync.replicas': '1' } })
  await produce(weir, 't', OLD)
  const b1 = cluster.node('b1')
  const state = () => topicByName(cluster.image!, 't')!.partitions[0]!
  const read = () => drain(weir.consumer({ topics: ['t'], from: 'start' }))
  return {
    world,
    cluster,
    weir,
    b1,
    until,
    state,
    read,
    write: () => produce(weir, 't', RECENT),
    registered: () => cluster.image!.brokers.get(1)!,
    start: async (...nodes: readonly SimNode[]) => {
      for (const node of nodes) node.start()
      await until(() => nodes.every(({ isServing }) => isServing))
    },
    stop: async (...nodes: readonly SimNode[]) => {
      for (const node of nodes) node.stop()
      await until(() => nodes.every(({ isUp }) => !isUp), 60_000)
    },
    mount: (node: SimNode, snapshot: DirectorySnapshot) => {
      damageFiles(node.disk, node.dir, { fault: 'rollBackDisk', snapshot, random: world.random })
    },
    /** Copies broker 1 to another machine. A supervisor restarts either of them whenever it is rejected. */
    copyBroker: async () => {
      const config = { ...(b1.config as BrokerConfig), listen: 'copy:9000', 'kafka.listen': 'copy:9092' }
      const copy = new SimNode(world, cluster.network, 'copy', { kind: 'broker', config }, cluster.machineOf('copy'))
      await copy.runCommand(({ disk }) => disk.makeDir(copy.dir))
      damageFiles(copy.disk, copy.dir, { fault: 'rollBackDisk', snapshot: snapshotOf(b1), random: world.random })
      for (const node of [b1, copy]) node.restartsAfter = (reason) => DUPLICATE.test(reason)
      return copy
    },
    expectNoLoss: async () => {
      await until(() => state().leader !== -1)
      expect(await read()).to.deep.equal(ALL)
      expect(dataLosses(cluster.image!)).to.deep.equal([])
    }
  }
}
type Fixture = Awaited<ReturnType<typeof startFixture>>

function snapshotOf({ dir, disk }: SimNode): DirectorySnapshot {
  return takeSnapshot(disk, dir)
}

function run(replicas: readonly number[], act: (f: Fixture) => Promise<void>, options: SimClusterOptions = {}) {
  const world = new World(1)
  return world.run(async () => act(await startFixture(world, replicas, options)))
}

for (const when of ['stopped', 'running'] as const) {
  describe(`a copy that was taken of a ${when} broker with a sole replica`, () => {
    /** Starts a copy that lacks the `RECENT` records, and waits until it has been rejected once. */
    async function startStaleCopy(f: Fixture): Promise<SimNode> {
      if (when === 'stopped') await f.stop(f.b1)
      const copy = await f.copyBroker()
      await f.start(f.b1)
      await f.write()
      copy.start()
      await f.until(() => copy.failure !== undefined)
      return copy
    }

    it('is rejected with the reason, also during controller failovers', () =>
      run([1], async (f) => {
        const copy = await startStaleCopy(f)
        expect(copy.failure).to.match(/already active at b1:9000.*an older copy/)
        const { epoch } = f.registered()
        for (let round = 0; round < 3; round++) {
          const active = f.cluster.activeController!
          active.kill()
          await f.world.sleep(1_500)
          await f.start(active)
          await f.world.sleep(500)
        }
        expect(f.registered().epoch).to.equal(epoch)
        await f.expectNoLoss()
      }))

    for (const end of ['stop', 'kill'] as const) {
      it(`does not lead after a ${end} of the original, and gives way when that returns`, () =>
        run([1], async (f) => {
          const copy = await startStaleCopy(f)
          f.b1[end]()
          await f.until(() => copy.isServing)
          await f.world.sleep(1_000)
          expect(f.state().leader).to.equal(-1)
          await f.start(f.b1)
          const { epoch } = f.registered()
          await f.expectNoLoss()
          expect(f.registered()).to.include({ epoch, address: 'b1:9000' })
        }))
    }

    it('does not take the id back while the returning original is slow to connect', () =>
      run([1], async (f) => {
        const copy = await startStaleCopy(f)
        f.b1.stop()
        await f.until(() => copy.isServing)
        for (const { name } of f.cluster.controllers) f.cluster.network.links.slow('b1', name, 100)
        f.b1.start()
        await f.until(() => f.registered().address === 'b1:9000')
        const { epoch } = f.registered()
        await f.expectNoLoss()
        expect(f.registered().epoch).to.equal(epoch)
      }))

    it('does not alternate with the original if each has the only replica of a partition', () =>
      run([1], async (f) => {
        const copy = await startStaleCopy(f)
        f.b1.kill()
        await f.until(() => copy.isServing)
        await f.weir.admin.createTopic({ name: 'u', assignment: [[1]] })
        const { epoch } = f.registered()
        f.b1.start()
        await f.until(() => f.b1.failure !== undefined)
        expect(f.b1.failure).to.contain('1 offline partition')
        expect(f.registered().epoch).to.equal(epoch)
        await f.stop(copy)
        await f.expectNoLoss()
      }))

    it('leads only after an unclean election, which records the loss', () =>
      run([1], async (f) => {
        if (when === 'stopped') await f.stop(f.b1)
        const snapshot = snapshotOf(f.b1)
        await f.start(f.b1)
        await f.write()
        await f.stop(f.b1)
        f.mount(f.b1, snapshot)
        // A second start must not make it trusted.
        await f.start(f.b1)
        await f.stop(f.b1)
        await f.start(f.b1)
        await f.world.sleep(1_000)
        expect(f.state().leader).to.equal(-1)
        await f.weir.admin.electUncleanLeader({ topic: 't', partition: 0 })
        expect(await f.read()).to.deep.equal(OLD)
        expect(dataLosses(f.cluster.image!).map(({ fromOffset }) => fromOffset)).to.deep.equal([OLD.length])
      }))
  })
}

describe('two equal copies of a broker', () => {
  for (const delayMs of [0, 2, 5, 10, 20]) {
    it(`settle on one if they start ${delayMs} ms apart`, () =>
      run([1], async (f) => {
        await f.stop(f.b1)
        const copy = await f.copyBroker()
        copy.start()
        await f.world.sleep(delayMs)
        f.b1.start()
        await f.write()
        const { epoch } = f.registered()
        await f.expectNoLoss()
        expect(f.registered().epoch).to.equal(epoch)
      }))
  }
})

describe('brokers that start without their volumes', () => {
  for (const replicas of [[1], [1, 2, 3]]) {
    it(`lose nothing once the volumes are back, with ${replicas.length} replicas`, () =>
      run(replicas, async (f) => {
        const { brokers } = f.cluster
        await f.write()
        await f.stop(...brokers)
        const volumes = brokers.map(snapshotOf)
        for (let round = 0; round < 2; round++) {
          for (const node of brokers) f.mount(node, new Map())
          await f.start(...brokers)
          await f.stop(...brokers)
        }
        for (const [index, node] of brokers.entries()) f.mount(node, volumes[index]!)
        await f.start(...brokers)
        await f.expectNoLoss()
      }))
  }
})

for (const directory of ['an older copy', 'an empty volume']) {
  describe(`a deleted topic whose only broker starts on ${directory}`, () => {
    async function startOn(f: Fixture, snapshot: DirectorySnapshot): Promise<DirectorySnapshot> {
      await f.stop(f.b1)
      const previous = snapshotOf(f.b1)
      f.mount(f.b1, snapshot)
      await f.start(f.b1)
      await f.world.sleep(3_000)
      return previous
    }

    for (const order of [
      'delete leave return undelete',
      'leave delete return undelete',
      'delete leave undelete return'
    ]) {
      it(`waits for the right directory, and loses nothing: ${order}`, () =>
        run([1], async (f) => {
          const { admin } = f.weir
          let other: DirectorySnapshot = directory === 'an older copy' ? snapshotOf(f.b1) : new Map()
          let isAway = false
          await f.write()
          for (const step of order.split(' ')) {
            if (step === 'delete') await admin.deleteTopic('t')
            else if (step === 'undelete') {
              expect((await admin.listDeletedTopics())[0]!.lostPartitions).to.deep.equal(isAway ? [0] : [])
              await admin.undeleteTopic('t', { force: isAway })
            } else {
              other = await startOn(f, other)
              isAway = !isAway
            }
          }
          await f.expectNoLoss()
        }))
    }
  })
}

describe('a volume that returns while its partition still waits for another replica', () => {
  it('is no longer reported as missing', () =>
    run([1, 2], async (f) => {
      const missing = async () => (await f.weir.admin.listPartitions(['t']))[0]!.displaced ?? []
      for (const node of [f.b1, f.cluster.node('b2')]) node.kill()
      const volume = snapshotOf(f.b1)
      await f.world.sleep(1_000)
      f.mount(f.b1, new Map())
      await f.start(f.b1)
      expect(await missing()).to.deep.equal([1])
      await f.stop(f.b1)
      f.mount(f.b1, volume)
      await f.start(f.b1)
      expect([f.state().leader, await missing()]).to.deep.equal([-1, []])
    }))
})

describe('a standby', () => {
  it('keeps a leadership that an operator has asked for, but gets none from an election of all partitions', () =>
    run([1, 2], async (f) => {
      await f.weir.admin.drainBroker(1, { persistent: true })
      await f.stop(f.b1)
      await f.start(f.b1)
      await f.until(() => f.state().isr.includes(1))
      await f.weir.admin.electLeaders([])
      expect([f.state().leader, f.registered().intent]).to.deep.equal([2, 'standby'])
      const [outcome] = await f.weir.admin.electLeaders([{ topic: 't', partition: 0 }])
      expect(outcome!.error?.message).to.equal(undefined)
      await f.world.sleep(2_000)
      expect([f.state().leader, f.registered().intent]).to.deep.equal([1, 'standby'])
      await f.stop(f.b1)
      expect(f.state()).not.to.have.property('isLeaderRequested')
    }))
})

describe('a clean restart while another replica is dead', () => {
  for (const replicas of [
    [1, 3],
    [1, 2, 3]
  ]) {
    it(`neither waits nor reports a loss, on a host with ${replicas.length - 1} replicas`, () =>
      run(
        replicas,
        async (f) => {
          const host = f.cluster.brokers.slice(0, 2)
          f.cluster.node('b3').kill()
          await f.write()
          await f.stop(...host)
          await f.start(...host)
          await f.until(() => f.state().leader !== -1, 100)
          await f.weir.admin.movePartitions([{ topic: 't', partition: 0, replicas: [1, 2] }])
          await f.until(() => !f.state().replicas.includes(3))
          await f.weir.admin.decommissionBroker(3)
          await f.until(() => !f.cluster.image!.brokers.has(3))
          await f.expectNoLoss()
        },
        { hosts: [1, 1, 2] }
      ))
  }

  it('does not trust a log that was rolled back in an earlier crash', () =>
    run([1, 2], async (f) => {
      const snapshot = snapshotOf(f.b1)
      await f.write()
      for (const node of f.cluster.brokers) node.kill()
      f.mount(f.b1, snapshot)
      await f.world.sleep(1_000)
      await f.start(f.b1)
      await f.stop(f.b1)
      await f.start(f.b1)
      await f.world.sleep(1_000)
      expect(f.state()).to.deep.include({ leader: -1, eligible: [1, 2] })
      await f.start(f.cluster.node('b2'))
      await f.expectNoLoss()
    }))

  it('does not trust a log whose segment was rolled back while the broker was down', () =>
    run([1, 2], async (f) => {
      await f.write()
      f.cluster.node('b2').kill()
      await f.world.sleep(1_000)
      await f.stop(f.b1)
      const paths = /t-0\/\d+\.log$/
      damageFiles(f.b1.disk, f.b1.dir, { fault: 'rollBack', paths, snapshot: new Map(), random: f.world.random })
      await f.start(f.b1)
      expect(await f.world.until(() => f.state().leader !== -1, 3_000)).to.equal(false)
      await f.start(f.cluster.node('b2'))
      await f.expectNoLoss()
    }))
})

describe('the only copy of a directory', () => {
  it('stays current after crashes at any point of a start or a shutdown', () =>
    run([1], async (f) => {
      await f.write()
      for (let round = 0; round < 60; round++) {
        if (round % 4 === 0) await f.start(f.b1).then(() => f.b1.stop())
        else f.b1.start()
        await f.world.sleep(f.world.random.below(40))
        if (f.world.random.below(2) === 0) f.b1.kill()
        else f.b1.losePower()
        await f.world.sleep(800)
      }
      await f.start(f.b1)
      await f.expectNoLoss()
    }))

  it('registers after a crash without waiting for its session to expire', () =>
    run(
      [1],
      async (f) => {
        f.b1.kill()
        await f.start(f.b1)
      },
      { controllerConfig: { 'broker.session.timeout.ms': '60000', 'broker.fence.on.connection.loss': 'false' } }
    ))

  for (const code of ['ENOSPC', 'EROFS']) {
    it(`serves while ${code} keeps it from storing its epoch, and stores it later`, () =>
      run([1], async (f) => {
        await f.write()
        await f.stop(f.b1)
        f.b1.disk.failNext('open', /replica-state.*tmp/, code, false)
        await f.start(f.b1)
        f.b1.kill()
        await f.start(f.b1)
        await f.expectNoLoss()
        expect(f.registered().directoryEpoch).to.be.below(f.registered().epoch)
        f.b1.disk.heal()
        await f.until(() => f.registered().directoryEpoch === f.registered().epoch, 10_000)
      }))
  }

  it('gets its first epoch when the upgrade is finalized', () =>
    run(
      [1],
      async (f) => {
        await f.stop(f.b1)
        const snapshot = snapshotOf(f.b1)
        const version = Buffer.from(f.b1.disk.peek(`${f.b1.dir}/replica-state.0`)!.copy()).readInt16BE(4)
        expect(version, 'release 0.4 reads only version 1').to.equal(1)
        await f.start(f.b1)
        await f.weir.admin.finalizeUpgrade()
        await f.until(() => f.registered().directoryEpoch === f.registered().epoch)
        f.b1.kill()
        f.mount(f.b1, snapshot)
        await f.start(f.b1)
        expect(f.state().leader).to.equal(-1)
      },
      { controllerConfig: { 'initial.feature.level': '3' } }
    ))
})
