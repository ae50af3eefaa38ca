// Compares how fast a cluster works around a fault when its brokers ping each other in turn, and when all ping all.

import { expect } from 'chai'

import { topicByName } from '../../../src/lib/metadata/image.ts'
import type { SimCluster } from './cluster.ts'
import { PING_ALL, withLargeCluster } from './large-cluster.ts'

const BROKERS = 16
/** A peer's turn comes every 3.75 s, as in a cluster of 120 brokers with the default setting. */
const PING_ONE = { 'broker.ping.peers.per.round': '1' }
const ROUND_MS = 250
const ALL = Array.from({ length: BROKERS }, (_, index) => `b${index + 1}`)
/** The brokers that share the leader's fate when its host fails. */
const HOST = ['b2', 'b3', 'b4', 'b5']

/** A fault of a partition that broker 2 leads and that brokers 7 and 12 follow. */
interface Fault {
  readonly name: string
  /** The replica that must leave the ISR. */
  readonly loser: number
  readonly isIdle?: boolean
  inject(cluster: SimCluster): unknown
}

const FAULTS: readonly Fault[] = [
  ...(['both', 'in', 'out'] as const).flatMap((way): Fault[] => [
    {
      name: `a cut between the leader and one follower (${way})`,
      loser: 7,
      inject: (cluster) => cluster.split(['b2'], ['b7'], way)
    },
    {
      name: `an isolated idle leader (${way})`,
      loser: 2,
      isIdle: true,
      inject: (cluster) => cluster.split(['b2'], ALL, way)
    }
  ]),
  {
    name: 'a cut between the leader and both followers',
    loser: 2,
    inject: (cluster) => cluster.split(['b2'], ['b7', 'b12'])
  },
  { name: 'an isolated follower', loser: 12, inject: (cluster) => cluster.split(['b12'], ALL) },
  {
    name: 'an isolated host',
    loser: 2,
    inject: (cluster) =>
      cluster.split(
        HOST,
        ALL.filter((name) => !HOST.includes(name))
      )
  },
  { name: 'a host without power', loser: 2, inject: (cluster) => HOST.map((name) => cluster.node(name).losePower()) },
  { name: 'a paused leader', loser: 2, inject: (cluster) => cluster.node('b2').pause(10_000) },
  // The leader's turn comes at different times for the two followers, so one of them must be told of the cut.
  { name: 'a cut from the other follower', loser: 12, inject: (cluster) => cluster.split(['b2'], ['b12']) }
]

/** Returns the time until the ISR changes, and checks that the first change is the right one and the only one. */
function measureFailover(seed: number, brokerConfig: Record<string, string>, fault: Fault): Promise<number> {
  return withLargeCluster(seed, { brokers: BROKERS, brokerConfig }, async ({ cluster, weir, world }) => {
    const replicas = [2, 7, 12]
    await weir.admin.createTopic({ name: 't', assignment: [replicas], configs: { 'min.insync.replicas': '2' } })
    const partition = () => topicByName(cluster.image!, 't')!.partitions[0]!
    const producer = weir.producer()
    await producer.send({ topic: 't', value: 'before' })
    await world.sleep(1_500)
    const before = partition()
    const startMs = world.nowMs
    fault.inject(cluster)
    const sent = fault.isIdle === true ? undefined : producer.send({ topic: 't', value: 'during' })
    expect(await world.until(() => partition() !== before, 8_000, 1), 'ISR changed').to.equal(true)
    const after = partition()
    const failoverMs = world.nowMs - startMs
    expect(after.isr).to.have.members(replicas.filter((id) => id !== fault.loser))
    await Promise.all([sent, world.sleep(1_000)])
    expect(partition()).to.deep.equal(after)
    return failoverMs
  })
}

describe('brokers that ping each other in turn', function () {
  this.timeout(120_000)

  for (const [seed, fault] of FAULTS.entries()) {
    it(`work around ${fault.name} as fast as brokers that ping all`, async () => {
      const baselineMs = await measureFailover(seed, PING_ALL, fault)
      const rotatingMs = await measureFailover(seed, PING_ONE, fault)
      expect(rotatingMs).to.be.below(Math.min(baselineMs + ROUND_MS, 2_000))
    })
  }

  it('find a single idle link that is cut within one rotation', async () => {
    const failoverMs = await measureFailover(20, PING_ONE, { ...FAULTS[0]!, isIdle: true })
    expect(failoverMs).to.be.below((BROKERS - 1) * ROUND_MS + 2_000)
  })

  it('change nothing because of a short cut or slow links', () =>
    withLargeCluster(21, { brokers: BROKERS, brokerConfig: PING_ONE }, async ({ cluster, weir, world }) => {
      await weir.admin.createTopic({ name: 't', partitions: BROKERS })
      await world.sleep(1_500)
      const producer = weir.producer()
      const write = () => Promise.all(ALL.map((_, partition) => producer.send({ topic: 't', partition, value: 'v' })))
      const before = topicByName(cluster.image!, 't')
      world.after(500, undefined, 'heal', cluster.split(['b2'], ALL))
      await Promise.all([write(), world.sleep(2_000)])
      for (const from of ALL) for (const to of ALL) cluster.network.links.slow(from, to, 300)
      for (let round = 0; round < 5; round++) await Promise.all([write(), world.sleep(1_000)])
      expect(topicByName(cluster.image!, 't')).to.deep.equal(before)
    }))
})
