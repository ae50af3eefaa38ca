// Scenarios in which brokers cannot reach each other while controllers and clients reach all of them.

import { expect } from 'chai'

import { topicByName, type PartitionImage } from '../../../src/lib/metadata/image.ts'
import { scenario, type Scenario } from './scenario.ts'

const DEFAULT_LAG_MS = 10_000
const FAILOVER_MS = 3_000
/** An isolation time longer than leader.rebalance.delay.ms, replica.lag.time.max.ms and the keepalive timeout. */
const LONG_CUT_MS = 80_000

function partitionOf({ cluster }: Scenario, topic = 't'): PartitionImage {
  return topicByName(cluster.image!, topic)!.partitions[0]!
}

function otherBrokers({ cluster }: Scenario, name: string): readonly string[] {
  return cluster.brokers.map((node) => node.name).filter((other) => other !== name)
}

/**
 * Starts producing. The returned function stops the producer, verifies the records, and returns the maximum produce
 * latency.
 */
function startWriting({ weir, world }: Scenario): () => Promise<number> {
  const producer = weir.producer()
  const sends: Promise<number>[] = []
  const stop = new AbortController()
  const writing = (async () => {
    while (!stop.signal.aborted) {
      const sentMs = world.nowMs
      sends.push(producer.send({ topic: 't', value: `${sends.length}` }).then(() => world.nowMs - sentMs))
      await world.sleep(100)
    }
  })()
  return async () => {
    stop.abort()
    await writing
    const waits = await Promise.all(sends)
    const values: string[] = []
    for await (const { value } of weir.consumer({ topics: ['t'], from: 'start', until: 'end' })) {
      values.push(Buffer.from(value!).toString())
    }
    expect(values).to.deep.equal(sends.map((_, index) => `${index}`))
    return Math.max(...waits)
  }
}

/** Asserts that the partition's metadata does not change for `ms`. */
async function expectStable(fixture: Scenario, ms: number): Promise<void> {
  const before = partitionOf(fixture)
  await fixture.world.sleep(ms)
  expect(partitionOf(fixture)).to.deep.equal(before)
}

async function expectFullIsr(fixture: Scenario): Promise<void> {
  expect(await fixture.world.until(() => partitionOf(fixture).isr.length === 3, 15_000), 'full ISR').to.equal(true)
}

describe('brokers that cannot reach each other', () => {
  it('replaces an isolated leader whose disk is stalled, even with min.insync.replicas=1', () =>
    scenario(39, 1, async (fixture) => {
      const { cluster, leader, world } = fixture
      const stopWriting = startWriting(fixture)
      await world.sleep(1_000)
      const old = leader()
      old.disk.stall(5_000)
      await world.sleep(200)
      const heal = cluster.split([old.name], otherBrokers(fixture, old.name), 'both')
      expect(await world.until(() => leader() !== old, FAILOVER_MS), 'new leader').to.equal(true)
      heal()
      await expectFullIsr(fixture)
      await stopWriting()
    }))

  for (const [seed, way] of (['both', 'in', 'out'] as const).entries()) {
    for (const minIsr of [1, 2]) {
      it(`replaces an isolated leader within 3 s and keeps it out (cut: ${way}, min.insync.replicas=${minIsr})`, () =>
        scenario(
          40 + seed,
          minIsr,
          async (fixture) => {
            const { cluster, leader, world } = fixture
            const stopWriting = startWriting(fixture)
            await world.sleep(1_000)
            const old = leader()
            const heal = cluster.split([old.name], otherBrokers(fixture, old.name), way)
            expect(await world.until(() => leader() !== old, FAILOVER_MS), 'new leader').to.equal(true)
            expect(partitionOf(fixture).isr).to.have.length(2).and.not.include(old.id)
            await expectStable(fixture, minIsr === 2 ? LONG_CUT_MS : 5_000)
            heal()
            await expectFullIsr(fixture)
            expect(await stopWriting()).to.be.below(FAILOVER_MS)
          },
          DEFAULT_LAG_MS
        ))
    }

    it(`an isolated follower leaves the ISR within 3 s, and the leader stays (cut: ${way})`, () =>
      scenario(
        43 + seed,
        2,
        async (fixture) => {
          const { cluster, leader, world } = fixture
          const stopWriting = startWriting(fixture)
          await world.sleep(1_000)
          const { leaderEpoch } = partitionOf(fixture)
          const follower = otherBrokers(fixture, leader().name)[0]!
          const heal = cluster.split([follower], otherBrokers(fixture, follower), way)
          await world.sleep(FAILOVER_MS)
          expect(partitionOf(fixture).isr).to.have.length(2).and.not.include(cluster.node(follower).id)
          await expectStable(fixture, 15_000)
          heal()
          await expectFullIsr(fixture)
          expect(partitionOf(fixture).leaderEpoch).to.equal(leaderEpoch)
          expect(await stopWriting()).to.be.below(FAILOVER_MS)
        },
        DEFAULT_LAG_MS
      ))

    it(`fails over an idle partition and a topic created during the cut (cut: ${way})`, () =>
      scenario(
        46 + seed,
        2,
        async (fixture) => {
          const { cluster, leader, weir, world } = fixture
          await weir.admin.createTopic({ name: 'spread', partitions: 6 })
          await world.sleep(1_000)
          const old = leader()
          const heal = cluster.split([old.name], otherBrokers(fixture, old.name), way)
          expect(await world.until(() => leader() !== old, FAILOVER_MS), 'new leader').to.equal(true)
          await weir.admin.createTopic({ name: 'late', partitions: 3 })
          await expectStable(fixture, 15_000)
          for (const { isr } of await weir.admin.listPartitions()) expect(isr).to.have.length(2).and.not.include(old.id)
          heal()
          await expectFullIsr(fixture)
        },
        DEFAULT_LAG_MS
      ))
  }

  it('a short replica.lag.time.max.ms does not leave the isolated leader alone in the ISR', () =>
    scenario(
      50,
      2,
      async (fixture) => {
        const { cluster, leader, world } = fixture
        const stopWriting = startWriting(fixture)
        await world.sleep(1_000)
        const old = leader()
        cluster.split([old.name], otherBrokers(fixture, old.name))
        expect(await world.until(() => leader() !== old, FAILOVER_MS), 'new leader').to.equal(true)
        expect(await stopWriting()).to.be.below(FAILOVER_MS)
      },
      200
    ))

  it('the leader is replaced although the active controller dies during the cut', () =>
    scenario(
      51,
      2,
      async (fixture) => {
        const { cluster, leader, world } = fixture
        const old = leader()
        cluster.split([old.name], otherBrokers(fixture, old.name))
        await world.sleep(1_200)
        cluster.activeController!.kill()
        expect(await world.until(() => leader() !== old, FAILOVER_MS), 'new leader').to.equal(true)
        await expectStable(fixture, 15_000)
      },
      DEFAULT_LAG_MS
    ))

  it('with min.insync.replicas=3 and one link cut, the broker that reaches both others leads', () =>
    scenario(
      52,
      3,
      async (fixture) => {
        const { cluster, leader, world } = fixture
        const stopWriting = startWriting(fixture)
        await world.sleep(1_000)
        const [cutOff, bridge] = otherBrokers(fixture, leader().name)
        cluster.split([leader().name], [cutOff!])
        expect(await world.until(() => leader().name === bridge, FAILOVER_MS), 'new leader').to.equal(true)
        await expectStable(fixture, LONG_CUT_MS)
        expect(await stopWriting()).to.be.below(FAILOVER_MS)
      },
      DEFAULT_LAG_MS
    ))

  it('keeps the ISR but rejects writes when no broker can reach another', () =>
    scenario(
      53,
      2,
      async (fixture) => {
        const { cluster, weir, world } = fixture
        await world.sleep(1_000)
        const names = cluster.brokers.map(({ name }) => name)
        const heal = cluster.split(names, names, 'out')
        await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
        await world.sleep(13_000)
        expect(partitionOf(fixture).isr).to.have.length(3)
        const rejected = weir.producer({ deliveryTimeoutMs: 2_000 }).send({ topic: 't', value: 'rejected' })
        expect(await rejected.catch(String)).to.include('has 1 in-sync replicas, but min.insync.replicas=2')
        await expectStable(fixture, 15_000)
        heal()
        await weir.producer().send({ topic: 't', value: 'committed' })
        await expectFullIsr(fixture)
      },
      DEFAULT_LAG_MS
    ))

  it('does not remove the last follower from the ISR while it catches up after a long cut', () =>
    scenario(3, 2, async (fixture) => {
      const { cluster, leader, weir, world } = fixture
      const [stopped, follower] = otherBrokers(fixture, leader().name)
      cluster.node(stopped!).kill()
      await world.sleep(2_000)
      const heal = cluster.split([leader().name], [follower!])
      await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
      await world.sleep(13_000)
      heal()
      await expectStable(fixture, 15_000)
      await weir.producer().send({ topic: 't', value: 'committed' })
    }))

  it('replaces an isolated leader when a stopped broker returns long after the cut', () =>
    scenario(56, 2, async (fixture) => {
      const { cluster, leader, world } = fixture
      const stopWriting = startWriting(fixture)
      await world.sleep(1_000)
      const old = leader()
      const stopped = cluster.node(otherBrokers(fixture, old.name)[0]!)
      stopped.kill()
      await world.sleep(1_000)
      cluster.split([old.name], otherBrokers(fixture, old.name))
      await world.sleep(10_000)
      stopped.start()
      expect(await world.until(() => leader() !== old, 10_000), 'new leader').to.equal(true)
      expect(await stopWriting()).to.be.below(20_000)
    }))

  it('followers whose disks hang leave the ISR once, and return when they acknowledge again', () =>
    scenario(
      54,
      2,
      async (fixture) => {
        const { cluster, leader, weir, world } = fixture
        await weir.producer().send({ topic: 't', value: 'before' })
        for (const name of otherBrokers(fixture, leader().name)) cluster.node(name).disk.stall(30_000)
        await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
        await world.sleep(13_000)
        expect(partitionOf(fixture).isr).to.have.length(1)
        await expectStable(fixture, 15_000)
        await expectFullIsr(fixture)
      },
      DEFAULT_LAG_MS
    ))

  it('keeps reporting a stalled partition when its leader changes', () =>
    scenario(
      57,
      2,
      async (fixture) => {
        const { cluster, leader, weir, world } = fixture
        const old = leader()
        const followers = otherBrokers(fixture, old.name).map((name) => cluster.node(name))
        await weir.producer().send({ topic: 't', value: 'before' })
        for (const { disk } of followers) disk.stall(30_000)
        await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
        await world.sleep(4_000)
        old.kill()
        expect(await world.until(() => followers.includes(leader()), FAILOVER_MS), 'new leader').to.equal(true)
        await world.sleep(100)
        const { problems } = await weir.admin.describeHealth()
        expect(problems.map(({ code }) => code)).to.include('partitions-stalled')
        await world.sleep(30_000)
      },
      DEFAULT_LAG_MS
    ))

  // Swarm seed 170002: only the leader reported a stall, so a move hid it for another 3 s.
  it('keeps reporting a stalled partition when a new replica becomes its leader', () =>
    scenario(
      58,
      1,
      async (fixture) => {
        const { cluster, leader, weir, world } = fixture
        const moveTo = async (replicas: number[]) => {
          await weir.admin.movePartitions([{ topic: 't', partition: 0, replicas }])
          const isMoved = () => partitionOf(fixture).replicas.join() === replicas.join()
          expect(await world.until(isMoved, 2_000), 'moved').to.equal(true)
        }
        const [first, hung, added] = partitionOf(fixture).replicas as [number, number, number]
        await moveTo([first, hung])
        await weir.producer().send({ topic: 't', value: 'before' })
        await world.sleep(4_000)
        expect((await weir.admin.describeHealth()).problems).to.deep.equal([])
        cluster.node(`b${hung}`).disk.stall(30_000)
        await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
        await world.sleep(4_000)
        await moveTo([added, hung])
        await world.sleep(500)
        expect(leader().name).to.equal(`b${added}`)
        const { problems } = await weir.admin.describeHealth()
        expect(problems.map(({ code }) => code)).to.include('partitions-stalled')
        await world.sleep(30_000)
      },
      DEFAULT_LAG_MS
    ))

  // Swarm seed 880686: a disk hung just as the ISR recovered, and the outage went unreported for the next 3 s.
  it('reports a stall sooner if it directly follows an outage', () =>
    scenario(
      59,
      3,
      async (fixture) => {
        const { cluster, leader, weir, world } = fixture
        const follower = cluster.node(otherBrokers(fixture, leader().name)[0]!)
        const problemsDuringStall = async () => {
          follower.disk.stall(2_000)
          await weir.producer({ acks: 1 }).send({ topic: 't', value: 'uncommitted' })
          await world.sleep(1_000)
          const { problems } = await weir.admin.describeHealth()
          await world.sleep(2_000)
          return problems.map(({ code }) => code)
        }
        await weir.producer().send({ topic: 't', value: 'before' })
        follower.kill()
        await weir.producer({ acks: 1 }).send({ topic: 't', value: 'committed after the outage' })
        await world.sleep(5_000)
        follower.start()
        await expectFullIsr(fixture)
        expect(await problemsDuringStall()).to.include('partitions-stalled')
        expect(await problemsDuringStall()).to.deep.equal([])
      },
      DEFAULT_LAG_MS
    ))

  it('keeps the leader and the ISR during a 500 ms cut', () =>
    scenario(
      55,
      2,
      async (fixture) => {
        const { cluster, leader, world } = fixture
        await world.sleep(1_000)
        const heal = cluster.split([leader().name], otherBrokers(fixture, leader().name))
        world.after(500, undefined, 'heal', heal)
        await expectStable(fixture, 5_000)
      },
      DEFAULT_LAG_MS
    ))
})
