// Scenarios in which an operator restores a host from a snapshot.

import { expect } from 'chai'

import { dataLosses } from '../../../src/lib/metadata/data-loss.ts'
import { SimCluster } from './cluster.ts'
import { damageFiles, takeSnapshot, type DirectorySnapshot } from './file-faults.ts'
import { drain, numbered, produce } from './scenario-records.ts'
import type { SimNode } from './sim-node.ts'
import { World } from './world.ts'

const OLD = numbered('old', 20)
const RECENT = numbered('recent', 80)

/** Starts three brokers, and stores the `OLD` records on all of them. */
async function start(world: World, hosts: readonly number[]) {
  const cluster = new SimCluster(world, { hosts })
  cluster.start()
  await world.until(() => cluster.isFullyUp, 10_000)
  const weir = await cluster.connect()
  const configs = { 'min.insync.replicas': '2' }
  await weir.admin.createTopic({ name: 't', assignment: [[1, 2, 3]], configs })
  await produce(weir, 't', OLD)
  await world.sleep(6_000)
  return {
    cluster,
    weir,
    state: () => [...cluster.image!.topics.values()][0]!.partitions[0]!,
    read: () => drain(weir.consumer({ topics: ['t'], from: 'start' })),
    startFrom: (node: SimNode, snapshot: DirectorySnapshot) => {
      damageFiles(node.disk, node.dir, { fault: 'rollBackDisk', snapshot, random: world.random })
      node.start()
    }
  }
}

function run(act: (world: World) => Promise<void>): Promise<void> {
  const world = new World(1)
  return world.run(() => act(world))
}

describe('a host with two replicas that returns on an older snapshot', () => {
  /** After a crash of all brokers, starts each one after its delay. Brokers 1 and 2 have lost the `RECENT` records. */
  async function restoreHost(world: World, delaysMs: readonly number[]) {
    const fixture = await start(world, [1, 1, 2])
    const { brokers } = fixture.cluster
    const snapshots = brokers.slice(0, 2).map(({ dir, disk }) => takeSnapshot(disk, dir))
    await produce(fixture.weir, 't', RECENT)
    for (const node of brokers) node.kill()
    for (const [index, node] of brokers.slice(0, delaysMs.length).entries()) {
      await world.sleep(delaysMs[index]!)
      if (index < snapshots.length) fixture.startFrom(node, snapshots[index]!)
      else node.start()
    }
    await world.sleep(5_000)
    return fixture
  }

  it('waits for the replica on another host', () =>
    run(async (world) => {
      const { cluster, read, state } = await restoreHost(world, [1_000, 0, 8_000])
      expect(await read()).to.deep.equal([...OLD, ...RECENT])
      expect(state().isr).to.have.length(3)
      expect(dataLosses(cluster.image!)).to.deep.equal([])
    }))

  it('does not verify its own election, so the loss is reported after leader.recovery.timeout.ms', () =>
    run(async (world) => {
      const { cluster, state } = await restoreHost(world, [1_000, 35_000])
      expect(state().unverified).to.deep.include({ uncompared: [3], witnesses: [3] })
      cluster.node('b3').start()
      await world.sleep(5_000)
      expect(dataLosses(cluster.image!).map(({ fromOffset }) => fromOffset)).to.deep.equal([OLD.length])
    }))
})

describe('a host with all replicas', () => {
  it('elects a leader as soon as two of them have returned', () =>
    run(async (world) => {
      const { cluster, state } = await start(world, [1, 1, 1])
      for (const node of cluster.brokers) node.kill()
      expect(await world.until(() => state().leader === -1, 5_000)).to.equal(true)
      for (const node of cluster.brokers.slice(0, 2)) node.start()
      expect(await world.until(() => state().leader !== -1, 5_000)).to.equal(true)
    }))
})
