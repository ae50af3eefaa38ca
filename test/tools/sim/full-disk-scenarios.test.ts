// Tests a broker whose volume is so small that a single write can fill it.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { SimCluster } from './cluster.ts'
import { scenario } from './scenario.ts'
import type { SimNode } from './sim-node.ts'
import { World } from './world.ts'

const MIN_FREE_BYTES = 200_000
const value = 'x'.repeat(100_000)

interface Fixture {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  /** Broker 1, which follows `shared` and has the only replica of `alone`. */
  readonly small: SimNode
}

async function withCluster(act: (fixture: Fixture) => Promise<void>): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const cluster = new SimCluster(world, { brokerConfig: { 'log.min.free.bytes': String(MIN_FREE_BYTES) } })
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    await weir.admin.createTopic({ name: 'shared', partitions: 1, assignment: [[2, 3, 1]] })
    await weir.admin.createTopic({ name: 'alone', partitions: 1, replicationFactor: 1, assignment: [[1]] })
    await act({ world, cluster, weir, small: cluster.node('b1') })
  })
}

async function send(weir: Weir, topic: string, count = 1): Promise<void> {
  const producer = weir.producer({ deliveryTimeoutMs: 30_000 })
  for (let sent = 0; sent < count; sent++) await producer.send({ topic, value })
  await producer.close()
}

async function fullBrokers(weir: Weir): Promise<readonly number[]> {
  return (await weir.admin.describeCluster()).brokers.filter(({ full }) => full).map(({ id }) => id)
}

describe('a small volume', () => {
  // The push filled the volume to the last byte. The log went offline, and had no space to recover or to be trimmed.
  it('accepts writes again after a trim, although a push from the leader was larger than the free space', () =>
    withCluster(async ({ cluster, small, weir, world }) => {
      await send(weir, 'shared', 5)
      small.kill()
      await send(weir, 'shared', 6)
      // Three batches fit, and only a few bytes of the fourth, so that truncating it frees almost nothing.
      small.disk.fill(300_250)
      small.start()
      await world.sleep(5_000)
      expect(await fullBrokers(weir)).to.deep.equal([1])
      expect(small.broker!.replicas.partitions().map(({ log }) => log.offline)).to.deep.equal([false, false])
      await weir.admin.trimPartition({ topic: 'shared', partition: 0 }, 'end')
      await send(weir, 'alone')
      expect(cluster.isFullyUp).to.equal(true)
    }))

  it('frees expired records without a leader, but only once the disk is full', () =>
    withCluster(async ({ cluster, small, weir, world }) => {
      await weir.admin.alterConfigs(
        { scope: 'broker', name: '' },
        { set: { 'log.retention.check.interval.ms': '100' } }
      )
      await weir.admin.alterConfigs({ scope: 'topic', name: 'shared' }, { set: { 'retention.ms': '30000' } })
      await send(weir, 'shared', 5)
      // The high watermark must reach the checkpoint.
      await world.sleep(10_000)
      for (const node of [small, cluster.node('b3'), cluster.node('b2')]) {
        node.kill()
        await world.sleep(4_000)
      }
      small.start()
      await world.sleep(30_000)
      const { log } = small.broker!.replicas.partitions().find(({ topic }) => topic === 'shared')!
      expect(log.logStartOffset).to.equal(0)
      small.disk.fill(MIN_FREE_BYTES / 2)
      await world.sleep(10_000)
      expect([log.logStartOffset, await fullBrokers(weir)]).to.deep.equal([5, []])
    }))

  it('rejects a batch that is larger than the free space, and accepts it after a trim', () =>
    withCluster(async ({ small, weir, world }) => {
      await send(weir, 'alone', 5)
      small.disk.fill(400_000)
      await world.sleep(1_500)
      const producer = weir.producer()
      const sent = producer.send({ topic: 'alone', value: value.repeat(5) })
      await world.sleep(3_000)
      expect(await fullBrokers(weir)).to.deep.equal([1])
      await weir.admin.trimPartition({ topic: 'alone', partition: 0 }, 'end')
      expect((await sent).offset).to.equal(5)
    }))

  // Swarm seed 20: the new log start offset could not be stored, so recovery took the deleted segments for lost ones.
  it('finds no corruption after retention on a disk that has no room for an empty file', () =>
    scenario(1, 1, async ({ leader, weir, world }) => {
      await weir.admin.alterConfigs(
        { scope: 'topic', name: 't' },
        { set: { 'segment.bytes': '1024', 'retention.bytes': '1024' } }
      )
      await world.sleep(500)
      const producer = weir.producer()
      for (let count = 0; count < 8; count++) await producer.send({ topic: 't', value: 'x'.repeat(600) })
      const node = leader()
      const log = () => [...node.broker!.replicas.partitions()][0]!.log
      node.disk.fill(0)
      await log().retention.apply()
      const { logStartOffset } = log()
      expect(logStartOffset).to.be.above(0)
      node.kill()
      node.disk.heal()
      node.start()
      await world.sleep(2_000)
      expect(log().logStartOffset).to.equal(logStartOffset)
      expect([...node.loggedProblems]).to.not.include('found corrupt records on disk')
    }))
})
