// Tests the planner with random clusters, against brute force where possible, and with examples of each rule.

import { expect } from 'chai'

import { plan } from '../../../../controller/planner/planner.ts'
import type { PlannerBroker, PlannerInput, PlannerPartition } from '../../../../controller/planner/types.ts'
import { seededRandom, type SeededRandom } from '../../../../src/lib/base/seeded-random.ts'
import {
  applied,
  broker,
  brokers,
  copiedBytes,
  deviation,
  finish,
  MIB,
  partition,
  randomReplicas,
  range,
  shortfall,
  sum,
  totals
} from './clusters.ts'

const SEEDS = Number(process.env['RUNS'] ?? 60)
const size = ({ sizeBytes }: PlannerPartition) => sizeBytes
const leader = (_: PlannerPartition, position: number) => Number(position === 0)
const traffic = ({ bytesPerSecond }: PlannerPartition, position: number) => (position === 0 ? bytesPerSecond : 0)

function forSeeds(check: (random: SeededRandom, seed: string) => void): void {
  for (let seed = 1; seed <= SEEDS; seed++) check(seededRandom(seed), `seed ${seed}`)
}

/** Returns brokers in racks and on hosts of random sizes. A host is in one rack. */
function randomTopology(random: SeededRandom, count: number): PlannerBroker[] {
  const racks = random.below(4)
  const hosts = 1 + random.below(2 * count)
  return brokers(count, () => {
    const host = random.below(hosts)
    return { host: `host-${host}`, rack: racks === 0 ? '' : `rack-${host % racks}` }
  })
}

/** Returns topics of very different sizes, placed at random on the first few of `all`. */
function randomCluster(random: SeededRandom, all: readonly PlannerBroker[]): PlannerInput {
  const used = 1 + random.below(all.length)
  const topics = Array.from({ length: 1 + random.below(6) }, () => {
    const factor = 1 + random.below(Math.min(used, 4))
    const scale = MIB * 10 ** random.below(4)
    return Array.from({ length: 1 + random.below(20) }, () =>
      partition(randomReplicas(random, used, factor), {
        sizeBytes: scale * random.below(10),
        bytesPerSecond: MIB * random.below(10)
      })
    )
  })
  return { brokers: all, topics, scope: 'all' }
}

function subsets<T>(items: readonly T[], count: number): T[][] {
  if (count === 0) return [[]]
  return items.flatMap((item, at) => subsets(items.slice(at + 1), count - 1).map((rest) => [item, ...rest]))
}

/** Returns 1000 for each pair of brokers in one rack, plus 1 for each pair on one host. */
function sharing(chosen: readonly PlannerBroker[]): number {
  const rackOf = ({ rack, host }: PlannerBroker) => rack || host
  return sum(subsets(chosen, 2).map(([a, b]) => 1000 * Number(rackOf(a!) === rackOf(b!)) + Number(a!.host === b!.host)))
}

function bestSpread(all: readonly PlannerBroker[], count: number): PlannerBroker[][] {
  const choices = subsets(all, count)
  const least = Math.min(...choices.map(sharing))
  return choices.filter((choice) => sharing(choice) === least)
}

describe('planner', () => {
  it('spreads each partition over as many racks and hosts as possible, and leaves nothing to plan again', () => {
    forSeeds((random, seed) => {
      const all = randomTopology(random, 2 + random.below(7))
      const after = applied(randomCluster(random, all))
      for (const partitions of after.topics) {
        const { replicationFactor } = partitions[0]!
        const least = sharing(bestSpread(all, replicationFactor)[0]!)
        for (const { replicas } of partitions) {
          expect([replicas.length, new Set(replicas).size], seed).to.deep.equal([replicationFactor, replicationFactor])
          expect(sharing(replicas.map((id) => all[id - 1]!)), seed).to.equal(least)
        }
      }
      expect(finish(plan(after)), seed).to.deep.equal([])
    })
  })

  it('evens out the replicas of each topic and of all topics, with or without racks of equal size', () => {
    forSeeds((random, seed) => {
      const racks = 1 + random.below(4)
      const all = brokers(racks * (1 + random.below(3)), (id) => ({ rack: racks === 1 ? '' : `rack-${id % racks}` }))
      const after = applied(randomCluster(random, all))
      for (const partitions of after.topics) expect(range(totals(after, () => 1, partitions)), seed).to.be.at.most(1)
      expect(range(totals(after)), seed).to.be.at.most(1)
    })
  })

  it('makes a topic as even as any assignment that follows the rack and host rules', () => {
    const squares = (counts: readonly number[]) => sum(counts.map((count) => count * count))
    forSeeds((random, seed) => {
      const all = randomTopology(random, 5)
      const factor = 2 + random.below(2)
      const partitions = Array.from({ length: 4 }, () => partition(randomReplicas(random, 5, factor)))
      const choices = bestSpread(all, factor)
      let reachable = [all.map(() => 0)]
      for (const _ of partitions) {
        const next = reachable.flatMap((counts) =>
          choices.map((choice) => counts.map((count, at) => count + Number(choice.includes(all[at]!))))
        )
        reachable = [...new Map(next.map((counts) => [counts.join(), counts])).values()]
      }
      const after = applied({ brokers: all, topics: [partitions], scope: 'all' })
      expect(squares(totals(after)), seed).to.equal(Math.min(...reachable.map(squares)))
    })
  })

  it('fills new brokers to within 10% of even, and copies at most 1.2 times the minimum', () => {
    forSeeds((random, seed) => {
      const old = 3 + random.below(3)
      const topics = Array.from({ length: 1 + random.below(4) }, () => {
        const scale = MIB * 10 ** random.below(3)
        return Array.from({ length: 24 + random.below(24) }, () =>
          partition(randomReplicas(random, old, 3), { sizeBytes: scale * (10 + random.below(20)) })
        )
      })
      const before = { ...applied({ brokers: brokers(old), topics, scope: 'all' }), brokers: brokers(old + 2) }
      const moves = finish(plan(before))
      const after = applied(before, moves)
      expect(range(totals(after)), seed).to.be.at.most(1)
      expect(range(totals(after, leader)), seed).to.be.at.most(1)
      expect(deviation(totals(after, size)), seed).to.be.at.most(0.1)
      expect(copiedBytes(moves) / shortfall(totals(before, size)), seed).to.be.at.most(1.2)
    })
  })

  it('respects pinned partitions, unavailable brokers, free space and replica limits', () => {
    forSeeds((random, seed) => {
      const all = brokers(6, () => ({
        status: random.below(5) === 0 ? 'unavailable' : 'available',
        roomBytes: random.below(2) === 0 ? Infinity : 100 * MIB * random.below(20),
        replicasMax: random.below(2) === 0 ? Infinity : random.below(20)
      }))
      const free = randomCluster(random, all)
      const topics = free.topics.map((topic) => topic.map((one) => ({ ...one, isPinned: random.below(4) === 0 })))
      const moves = finish(plan({ ...free, topics }))
      const count = (input: PlannerInput, id: number) =>
        input.topics.flat().filter(({ replicas }) => replicas.includes(id)).length
      const after = applied({ ...free, topics }, moves)
      expect(
        moves.filter((move) => move.partition.isPinned),
        seed
      ).to.deep.equal([])
      for (const { id, status, roomBytes, replicasMax } of all) {
        const changed = moves.filter((move) => move.replicas.includes(id) !== move.partition.replicas.includes(id))
        const received = changed.filter((move) => move.replicas.includes(id))
        if (status === 'unavailable') expect(changed, seed).to.deep.equal([])
        expect(sum(received.map((move) => move.partition.sizeBytes)), seed).to.be.at.most(roomBytes)
        expect(count(after, id), seed).to.be.at.most(Math.max(replicasMax, count(free, id)))
      }
    })
  })

  it('copies only the replicas of a leaving broker if the scope is `required`', () => {
    forSeeds((random, seed) => {
      const all = randomTopology(random, 7).map((one) => (one.id === 1 ? broker(1, { status: 'leaving' }) : one))
      const before: PlannerInput = { ...randomCluster(random, all), scope: 'required' }
      const moves = finish(plan(before))
      const hosted = before.topics.flat().filter(({ replicas }) => replicas.includes(1))
      expect(
        moves.map((move) => move.partition),
        seed
      ).to.deep.equal(hosted)
      for (const move of moves) {
        expect(move.replicas, seed).to.have.length(move.partition.replicationFactor).and.not.to.include(1)
        expect(move.replicas, seed).to.include.members(move.partition.replicas.filter((id) => id !== 1))
      }
    })
  })

  it('changes the replication factor evenly, and drops replicas that are out of sync first', () => {
    const single = Array.from({ length: 12 }, (_, at) => partition([1 + (at % 4)], { replicationFactor: 3 }))
    const grown = applied({ brokers: brokers(4), topics: [single], scope: 'required' })
    expect(totals(grown)).to.deep.equal([9, 9, 9, 9])
    const shrinking = grown.topics[0]!.map((one) => ({ ...one, replicationFactor: 2, sizeBytes: MIB }))
    const moves = finish(plan({ ...grown, topics: [shrinking] }))
    expect(copiedBytes(moves)).to.equal(0)
    expect(totals(applied({ ...grown, topics: [shrinking] }, moves))).to.deep.equal([6, 6, 6, 6])
    const lagging = Array.from({ length: 6 }, () => partition([1, 2, 3], { isr: [3], replicationFactor: 1 }))
    expect(totals(applied({ brokers: brokers(3), topics: [lagging], scope: 'required' }))).to.deep.equal([0, 0, 6])
  })

  it('yields after a bounded number of partitions', () => {
    let read = 0
    const counted = (one: PlannerPartition): PlannerPartition => ({
      ...one,
      get replicationFactor() {
        read++
        return one.replicationFactor
      }
    })
    const partitions = Array.from({ length: 5_000 }, () => counted(partition([1])))
    let steps = 0
    for (const _ of plan({ brokers: brokers(2), topics: [partitions], scope: 'all' })) {
      expect(read).to.be.at.most(2_048)
      read = 0
      steps++
    }
    expect(steps, 'once for each move').to.be.at.least(2_500)
  })

  it('does not read all the partitions of a broker for each chain of moves', () => {
    // Leadership can pass from broker 1 to broker 3 only through broker 2.
    const stepsFor = (count: number) => {
      const partitions = Array.from({ length: count }, (_, at) => partition(at % 3 === 0 ? [2, 3] : [1, 2]))
      const input: PlannerInput = { brokers: brokers(3, () => ({ roomBytes: -1 })), topics: [partitions], scope: 'all' }
      expect(range(totals(applied(input), leader))).to.equal(0)
      return [...plan(input)].length
    }
    // Linear growth gives 4, and quadratic growth approaches 16.
    expect(stepsFor(12_000) / stepsFor(3_000)).to.be.below(6)
  })

  it('follows the same rules with many brokers, in few racks or in many', () => {
    for (const racks of [4, 12, 36]) {
      const random = seededRandom(racks)
      const all = brokers(72, (id) => ({ rack: `rack-${id % racks}` }))
      const topics = [1, 3, 7, 8, 125].map((length) =>
        Array.from({ length }, () => partition(randomReplicas(random, 40, 3)))
      )
      const after = applied({ brokers: all, topics, scope: 'all' })
      for (const { replicas } of after.topics.flat()) expect(new Set(replicas.map((id) => id % racks)).size).to.equal(3)
      for (const partitions of after.topics) expect(range(totals(after, () => 1, partitions))).to.be.at.most(1)
      expect(range(totals(after))).to.equal(0)
      expect(finish(plan(after))).to.deep.equal([])
    }
  })

  it('exchanges replicas to even out bytes, but not for a small gain', () => {
    const on = (id: number, mib: number) => partition([id], { sizeBytes: mib * MIB })
    const skewed: PlannerInput = {
      brokers: brokers(2),
      topics: [[on(1, 100), on(1, 100), on(2, 10), on(2, 10)]],
      scope: 'all'
    }
    expect(totals(applied(skewed), size)).to.deep.equal([110 * MIB, 110 * MIB])
    expect(finish(plan({ ...skewed, topics: [[on(1, 100), on(1, 100), on(2, 85), on(2, 85)]] }))).to.deep.equal([])
  })

  it('evens out the traffic of leaders without copying anything', () => {
    const busy = partition([1, 2], { bytesPerSecond: 50 * MIB, sizeBytes: MIB })
    const idle = partition([2, 1], { sizeBytes: MIB })
    const before: PlannerInput = { brokers: brokers(2), topics: [[busy, { ...busy }, idle, { ...idle }]], scope: 'all' }
    const moves = finish(plan(before))
    expect(copiedBytes(moves)).to.equal(0)
    expect(totals(applied(before, moves), traffic)).to.deep.equal([50 * MIB, 50 * MIB])
    expect(totals(applied(before, moves), leader)).to.deep.equal([2, 2])
  })
})
