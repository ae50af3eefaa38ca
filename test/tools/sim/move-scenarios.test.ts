// Tests partition moves on a simulated cluster, where rates and latencies do not depend on the machine's load.

import { expect } from 'chai'

import { topicByName } from '../../../src/lib/metadata/image.ts'
import { scenario } from './scenario.ts'

const PARTITIONS = 12
const RECORDS_PER_PARTITION = 25
const RATE = 500_000

/** The simulated disks have occasional slow syncs, which make the p99 of a few hundred writes a matter of chance. */
function p95(latenciesMs: readonly number[]): number {
  return latenciesMs.toSorted((a, b) => a - b)[Math.floor(latenciesMs.length * 0.95)]!
}

describe('move scenarios', () => {
  it("queued moves run at the throttle's rate, and at most double the producer's p95 latency @slow", () =>
    scenario(
      1,
      1,
      async ({ world, weir }) => {
        const { admin } = weir
        const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition)
        await admin.createTopic({ name: 'm', assignment: partitions.map((index) => (index % 2 ? [1, 2] : [2, 1])) })
        const set = { 'move.max.bytes.per.second': String(RATE), 'move.max.concurrent': '4' }
        await admin.alterConfigs({ scope: 'broker', name: '' }, { set })
        const producer = weir.producer()
        for (let count = 0; count < RECORDS_PER_PARTITION; count++) {
          const value = new Uint8Array(10_000)
          await Promise.all(partitions.map((partition) => producer.send({ topic: 'm', partition, value })))
        }
        /** Writes to the partitions in turn until `isDone` resolves with true, and returns the latencies. */
        const measure = async (isDone: (count: number) => Promise<boolean> | boolean) => {
          const latenciesMs: number[] = []
          while (!(await isDone(latenciesMs.length))) {
            for (const partition of partitions) {
              const startMs = world.nowMs
              await producer.send({ topic: 'm', partition, value: 'x' })
              latenciesMs.push(world.nowMs - startMs)
              await world.sleep(5)
            }
          }
          return latenciesMs
        }
        const before = await measure((count) => count >= 400)
        const startMs = world.nowMs
        const moves = partitions.map((partition) => ({ topic: 'm', partition, replicas: [3, 1 + (partition % 2)] }))
        await admin.movePartitions(moves, { queue: true })
        const during = await measure(async () => (await admin.listMoves()).length === 0)
        const seconds = (world.nowMs - startMs) / 1000
        const copied = (await admin.describeLogDir(3)).replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
        expect(copied / seconds / RATE).to.be.within(0.85, 1.15)
        expect(p95(during)).to.be.at.most(2 * p95(before))
      },
      10_000
    ))
})

describe('a new replica that one event removes and adds back', () => {
  // Swarm seed 610770: the checker missed the removal, and reported the new, empty log as data loss.
  it('copies the partition again', () =>
    scenario(1, 1, async ({ cluster, leader, weir, world }) => {
      const [target, offline] = cluster.brokers.filter((node) => node !== leader())
      const move = (replicas: number[]) => weir.admin.movePartitions([{ topic: 'u', partition: 0, replicas }])
      const replica = () => [...target!.broker!.replicas.partitions()].find(({ topic }) => topic === 'u')!
      for (const id of [2, 3]) await weir.admin.removeController(id)
      await weir.admin.createTopic({ name: 'u', assignment: [[leader().id]] })
      await weir.producer().send({ topic: 'u', value: 'x' })
      offline!.kill()
      await move([1, 2, 3])
      await world.sleep(2_000)
      const first = replica()
      expect(first.log.flushedOffset).to.equal(1)

      // A sole voter applies both moves in one event, but sends them to the brokers separately.
      for (const { stores } of cluster.controllers) stores.stall(50)
      const moves = []
      for (const replicas of [[leader().id], [1, 2, 3]]) {
        moves.push(move(replicas))
        await world.sleep(10)
      }
      await Promise.all(moves)
      await world.sleep(2_000)
      expect(replica()).not.to.equal(first)
      expect(replica().log.flushedOffset).to.equal(1)
    }))
})

describe('a move whose target joins the ISR through an election', () => {
  // Swarm seed 632081: only an ISR proposal completed a move, and the leader had nothing to propose.
  for (const failsOver of [false, true]) {
    it(failsOver ? 'completes after a controller failover' : 'completes', () =>
      scenario(1, 2, async ({ cluster, weir, world }) => {
        const state = () => cluster.image && topicByName(cluster.image, 'u')?.partitions[0]
        const replicas = [cluster.node('b1'), cluster.node('b2')]
        await weir.admin.createTopic({ name: 'u', assignment: [[1, 2]], configs: { 'min.insync.replicas': '2' } })
        await weir.producer().send({ topic: 'u', value: 'x' })
        for (const node of replicas) node.kill()
        expect(await world.until(() => state()?.isr.length === 0, 20_000)).to.equal(true)
        await weir.admin.movePartitions([{ topic: 'u', partition: 0, replicas: [2] }])
        for (const node of replicas) node.start()
        expect(await world.until(() => state()?.isr.length === 2, 20_000, 1)).to.equal(true)
        if (failsOver) {
          for (const node of cluster.controllers) node.kill()
          for (const node of cluster.controllers) node.start()
        }
        await world.sleep(5_000)
        expect(state()).to.deep.include({ replicas: [2], isr: [2], leader: 2, removing: [] })
      })
    )
  }
})
