// Tests that a broker whose disk hangs is replaced and later returns, and that nothing moves if no disk is better.

import { expect } from 'chai'

import type { Weir } from '../../../src/client/types.ts'
import { topicByName } from '../../../src/lib/metadata/image.ts'
import { SimCluster } from './cluster.ts'
import type { SimDisk } from './sim-disk.ts'
import { World } from './world.ts'

/** The default log.io.timeout.ms plus the time for test writes, which is less than replica.lag.time.max.ms. */
const HANDOVER_MS = 7_000

interface Fixture {
  readonly world: World
  readonly cluster: SimCluster
  readonly weir: Weir
  readonly disks: readonly SimDisk[]
  /** Writes to a partition that broker 1 leads and to one that it follows, and resolves with the time taken. */
  readonly send: (bytes?: number) => Promise<number>
  /** Returns the leader, ISR and partition epoch of these partitions, and of an idle one. */
  readonly states: () => readonly string[]
}

async function withCluster(act: (fixture: Fixture) => Promise<void>): Promise<void> {
  const world = new World(1)
  await world.run(async () => {
    const cluster = new SimCluster(world, {
      brokerConfig: { 'replica.lag.time.max.ms': '10000', 'log.tail.cache.bytes': '0' },
      controllerConfig: { 'leader.rebalance.delay.ms': '1000' }
    })
    cluster.start()
    await world.until(() => cluster.isFullyUp, 10_000)
    const weir = await cluster.connect()
    const assignment = [
      [1, 2, 3],
      [2, 3, 1],
      [1, 3, 2]
    ]
    await weir.admin.createTopic({ name: 't', partitions: 3, assignment, configs: { 'min.insync.replicas': '2' } })
    const producer = weir.producer({ deliveryTimeoutMs: 120_000 })
    const send = async (bytes = 10) => {
      const startMs = world.nowMs
      await Promise.all([0, 1].map((partition) => producer.send({ topic: 't', partition, value: 'x'.repeat(bytes) })))
      return world.nowMs - startMs
    }
    const states = () =>
      topicByName(cluster.node('b2').broker!.metadata.image, 't')!.partitions.map(
        ({ isr, leader, partitionEpoch }) => `${leader} [${isr.join()}] ${partitionEpoch}`
      )
    await send()
    await world.sleep(1_000)
    await act({ world, cluster, weir, send, states, disks: ['b1', 'b2', 'b3'].map((name) => cluster.node(name).disk) })
  })
}

async function problems({ admin }: Weir): Promise<readonly string[]> {
  return (await admin.describeHealth()).problems.map(({ code }) => code)
}

const HANDED_OVER = ['2 [2,3] 1', '2 [2,3] 1', '3 [3,2] 1']

describe('a hung disk', () => {
  for (const [what, op, path, bytes] of [
    ['every fsync', 'sync', /./, 10],
    ['a journal write', 'sync', /journal/, 10],
    ['the fsync of one segment', 'sync', /t-0\/.*\.log$/, 300_000],
    ['a read', 'read', /t-0\/.*\.log$/, 900_000]
  ] as const) {
    it(`is replaced while ${what} hangs, and then returns`, () =>
      withCluster(async ({ disks, send, states, weir, world }) => {
        disks[0]!.hang(op, path)
        expect(await send(bytes)).to.be.within(4_000, HANDOVER_MS)
        for (let second = 0; second < 15; second++) {
          await world.sleep(1_000)
          expect(await send()).to.be.below(500)
        }
        expect(states()).to.deep.equal(HANDED_OVER)
        expect(await problems(weir)).to.include('disk-hung')
        const { entries } = await weir.admin.listHistory({ types: ['leader-changed'] })
        expect([...new Set(entries.map(({ cause }) => cause))]).to.deep.equal(['disk-hung'])
        disks[0]!.heal()
        await world.sleep(20_000)
        expect(states()).to.deep.equal(['1 [1,2,3] 3', '2 [2,3,1] 2', '1 [1,3,2] 3'])
        expect(await problems(weir)).to.deep.equal([])
      }))
  }

  it('is replaced although its broker is stuck creating a log', () =>
    withCluster(async ({ disks, send, weir, world }) => {
      disks[0]!.stall(60_000)
      const created = weir.admin.createTopic({ name: 'new', partitions: 1, assignment: [[1, 2, 3]] })
      await world.sleep(200)
      expect(await send()).to.be.below(HANDOVER_MS)
      await created
    }))

  it('stays out while it is slow, although it has no more work', () =>
    withCluster(async ({ disks, send, states, world }) => {
      disks[0]!.syncMs = 10_000
      await send()
      await world.sleep(60_000)
      expect(states()).to.deep.equal(HANDED_OVER)
    }))

  for (const fault of ['down', 'cut off from the leader']) {
    it(`returns as soon as it responds if the other follower is ${fault}`, () =>
      withCluster(async ({ cluster, disks, send, states, world }) => {
        disks[0]!.hang('sync', /./)
        await send()
        if (fault === 'down') cluster.node('b3').kill()
        else cluster.split(['b3'], ['b1', 'b2'], 'both')
        const sent = send()
        await world.sleep(30_000)
        const settled = states()
        await world.sleep(15_000)
        expect(states()).to.deep.equal(settled)
        disks[0]!.heal()
        const healedMs = world.nowMs
        await sent
        expect(world.nowMs - healedMs).to.be.below(6_000)
      }))
  }

  it('changes nothing if all disks stall, and resume at slightly different times', () =>
    withCluster(async ({ disks, send, states }) => {
      const before = states()
      for (const ms of [4_500, 7_000, 20_000]) {
        for (const [index, disk] of disks.entries()) disk.stall(ms - 500 * index + 1_000)
        await send()
      }
      expect(states()).to.deep.equal(before)
    }))

  it('does not hand over to idle brokers whose disks would hang too', () =>
    withCluster(async ({ disks, states, weir, world }) => {
      await weir.admin.createTopic({ name: 'alone', partitions: 1, replicationFactor: 1, assignment: [[1]] })
      await world.sleep(40_000)
      const before = states()
      for (const disk of disks) disk.hang('sync', /./)
      const sent = weir.producer().send({ topic: 'alone', value: 'x' })
      await world.sleep(15_000)
      expect(await problems(weir)).to.include('disk-hung')
      for (const disk of disks) disk.heal()
      await sent
      await world.sleep(10_000)
      expect(states()).to.deep.equal(before)
    }))
})
