// Tests `Records.Subscribe` members that are slow, distant or frozen, through rebalances and restarts.

import { expect } from 'chai'

import { noop } from '../../../../../src/lib/base/async.ts'
import { methods } from '../../../../../src/lib/rpc/protos.ts'
import { numbered, produce } from '../../scenario-records.ts'
import type { SimNode } from '../../sim-node.ts'
import { GROUP, groupScenario, RECOMMENDED, TOPIC, type GroupScenario } from './subscribe-fixture.ts'

const DRAIN_TIMEOUT_MS = 5_000

/** Stops the broker, and resolves with the time that this took. */
async function stop({ world }: GroupScenario, broker: SimNode): Promise<number> {
  const startMs = world.nowMs
  broker.stop()
  await world.until(() => !broker.isUp, 60_000)
  return world.nowMs - startMs
}

async function restartAll(scenario: GroupScenario): Promise<void> {
  const { cluster, world } = scenario
  for (const broker of cluster.brokers) {
    expect(await stop(scenario, broker)).to.be.below(DRAIN_TIMEOUT_MS + 600)
    broker.start()
    await world.until(() => cluster.isFullyUp, 30_000)
    await world.sleep(3_000)
  }
}

async function clientIds({ weir }: GroupScenario): Promise<string[]> {
  return (await weir.admin.describeGroup(GROUP)).members.map(({ clientId }) => clientId).sort()
}

describe('a slow member of Subscribe', () => {
  for (const [handlerMs, expected] of [
    [10, 200],
    [100, 20],
    [60_000, 1]
  ] as const) {
    it(`holds about ${expected} records at ${handlerMs} ms each`, () =>
      groupScenario(1, 3_000, async ({ join, world }) => {
        const member = join('a', { broker: 1, handlerMs, paced: true })
        await world.until(() => member.appliedCount >= 3 * expected, 300_000)
        await world.sleep(1_000)
        expect(member.heldCount).to.be.within(expected * 0.5, expected * 1.3)
      }))
  }

  it('gets no more records while one takes long, although it was fast before', () =>
    groupScenario(15, 1_000, async ({ join, weir, world }) => {
      const member = join('a', { broker: 1, handlerMs: 0, paced: true })
      await world.until(() => member.appliedCount === 2_000, 10_000)
      member.handlerMs = 60_000
      await produce(weir, TOPIC, ['slow'])
      await world.sleep(3_000)
      await produce(weir, TOPIC, numbered('later', 500))
      await world.sleep(1_000)
      expect(member.heldCount).to.equal(1)
    }))

  it('gives a new member work within 5 s', () =>
    groupScenario(2, 3_000, async ({ applied, join, overtaken, world }) => {
      const first = join('a', { broker: 1, handlerMs: 100, ...RECOMMENDED })
      await world.sleep(10_000)
      const second = join('b', { broker: 2, handlerMs: 100, ...RECOMMENDED })
      expect(await world.until(() => second.appliedCount > 0, 5_000), 'the new member has work').to.equal(true)
      await world.sleep(5_000)
      const moved = applied.find(({ member }) => member === 'b')!.partition
      expect([first.events, second.events]).to.deep.equal([['assigned 0,1', `revoked ${moved}`], [`assigned ${moved}`]])
      expect([overtaken(), first.ends]).to.deep.equal([0, []])
    }))

  it('hands over after one record if it discards, although it was fast when it received thousands', () =>
    groupScenario(3, 5_000, async ({ applied, join, overtaken, world }) => {
      const first = join('a', { broker: 1, handlerMs: 0.5, skips: true, ...RECOMMENDED })
      await world.until(() => first.appliedCount > 4_000, 30_000)
      first.handlerMs = 1_000
      await world.sleep(1_500)
      expect(first.heldCount).to.be.above(1_000)
      const second = join('b', { broker: 2, handlerMs: 0, skips: true, ...RECOMMENDED })
      await world.until(() => first.events.length > 1, 2_000)
      expect(await world.until(() => second.events.length > 0, 1_500), 'the partition has moved').to.equal(true)
      first.handlerMs = 0
      await world.sleep(5_000)
      expect([applied.length, overtaken(), first.ends]).to.deep.equal([10_000, 0, []])
    }))

  it('is not expelled while it works through a window that outlasts ack_timeout_ms', () =>
    groupScenario(4, 3_000, async ({ join, overtaken, world }) => {
      const options = { handlerMs: 100, maxRecords: 20, ackTimeoutMs: 5_000 }
      const first = join('a', { broker: 1, ...options })
      await world.sleep(3_000)
      const second = join('b', { broker: 2, ...options })
      await world.until(() => second.appliedCount > 0, 30_000)
      expect([first.ends, overtaken(), second.appliedCount > 0]).to.deep.equal([[], 0, true])
    }))

  it('is not expelled while it reports progress within a response, but is once it hangs', () =>
    groupScenario(5, 100, async ({ join, world }) => {
      const member = join('a', { broker: 1, handlerMs: 1_000, skips: true, heartbeats: true, ackTimeoutMs: 3_000 })
      await world.sleep(30_000)
      expect(member.ends).to.deep.equal([])
      member.handlerMs = 60_000
      await world.sleep(6_000)
      expect(member.ends.join()).to.include('ack_timeout_ms=3000')
    }))

  it('does not stall without `paced` if it acknowledges only every eighth response', () =>
    groupScenario(6, 4_000, async ({ join, world }) => {
      const member = join('a', { broker: 1, handlerMs: 1, maxRecords: 10, ackEvery: 8 })
      await world.until(() => member.appliedCount === 8_000, 12_000)
      expect([member.appliedCount, member.events]).to.deep.equal([8_000, []])
    }))
})

describe('a distant member of Subscribe', () => {
  it('receives more than the fixed window in each round trip', () =>
    groupScenario(7, 20_000, async ({ cluster, join, world }) => {
      cluster.network.links.slow('a', 'b1', 200)
      const member = join('a', { broker: 1, handlerMs: 0, maxRecords: 50, ...RECOMMENDED })
      // At 400 records in each round trip, this would take more than 10 s.
      await world.until(() => member.appliedCount === 40_000, 5_000)
      expect(member.appliedCount).to.equal(40_000)
    }))
})

describe('a planned restart', () => {
  for (const [kind, options] of [
    ['is paced', { paced: true }],
    ['has a small fixed window', { maxRecords: 3 }],
    ['discards', { ...RECOMMENDED, skips: true }]
  ] as const) {
    it(`repeats and reorders no record of a member that ${kind}`, () =>
      groupScenario(8, 300, async (scenario) => {
        const { applied, join, overtaken, world } = scenario
        const members = [1, 2].map((broker) => join(`m${broker}`, { broker, handlerMs: 100, ...options }))
        await world.sleep(8_000)
        await restartAll(scenario)
        await world.sleep(60_000)
        expect(overtaken(), 'older records applied after newer ones').to.equal(0)
        expect(applied).to.have.length(600)
        expect(members.flatMap(({ ends }) => ends).join()).to.include('is shutting down')
        expect(members.flatMap(({ events }) => events).join()).to.not.include('lost')
      }))
  }

  it('keeps the partitions of a member whose record takes minutes, until it reconnects', () =>
    groupScenario(9, 3_000, async (scenario) => {
      const { join, overtaken, world } = scenario
      const options = { handlerMs: 100, skips: true, ...RECOMMENDED }
      const slow = join('a', { broker: 1, ...options })
      const other = join('b', { broker: 2, ...options })
      await world.sleep(8_000)
      slow.handlerMs = 120_000
      await world.sleep(200)
      slow.handlerMs = 100
      const count = slow.appliedCount
      await restartAll(scenario)
      await world.sleep(60_000)
      expect(await clientIds(scenario)).to.deep.equal(['weir~held-a', 'weir~subscribe-b'])
      await world.until(() => slow.appliedCount > count, 60_000)
      await world.sleep(3_000)
      expect(await clientIds(scenario)).to.deep.equal(['weir~subscribe-a', 'weir~subscribe-b'])
      expect(slow.appliedCount).to.be.above(count + 5)
      expect([overtaken(), [...slow.events, ...other.events].join().includes('lost')]).to.deep.equal([0, false])
    }))

  it('releases the partitions of a held member that never returns after ack_timeout_ms', () =>
    groupScenario(10, 100, async (scenario) => {
      const { cluster, join, world } = scenario
      join('a', { broker: 1, handlerMs: 600_000, ackTimeoutMs: 60_000, reconnects: false, ...RECOMMENDED })
      await world.sleep(5_000)
      await stop(scenario, cluster.node('b1'))
      const other = join('b', { broker: 2, handlerMs: 0, ...RECOMMENDED })
      await world.sleep(45_000)
      expect(other.appliedCount).to.equal(0)
      await world.sleep(10_000)
      expect(other.appliedCount).to.equal(200)
    }))

  it('releases a held member through a stream that is closed at once', () =>
    groupScenario(16, 100, async (scenario) => {
      const { cluster, join, weir, world } = scenario
      join('a', { broker: 1, handlerMs: 600_000, reconnects: false, ...RECOMMENDED })
      await world.sleep(5_000)
      await stop(scenario, cluster.node('b1'))
      const previousMemberId = (await weir.admin.describeGroup(GROUP)).members[0]!.memberId
      const exiting = join('a', { broker: 2, handlerMs: 0, reconnects: false, previousMemberId })
      exiting.stream.end()
      await world.until(() => exiting.ends.length > 0, 5_000)
      await world.sleep(500)
      expect([exiting.ends, await clientIds(scenario)]).to.deep.equal([['OK'], []])
    }))

  it('keeps a held member whose stream is half-closed, as a cancellation can be', () =>
    groupScenario(17, 1, async (scenario) => {
      const { cluster, join, weir, world } = scenario
      join('a', { broker: 1, handlerMs: 0 })
      await world.sleep(3_000)
      const { address } = cluster.node(`b${(await weir.admin.describeGroup(GROUP)).coordinator}`)
      const stream = cluster.clientPorts('entry').network.dial(address).open(methods.groups.join)
      stream.handle({ message: () => stream.end(), close: noop })
      const unset = { topicRegex: '', memberId: '', partitions: [], instanceId: '', rack: '' }
      stream.send({
        join: { ...unset, group: GROUP, topics: [TOPIC], clientId: 'weir~held-b', rebalanceTimeoutMs: 9_000 }
      })
      await world.sleep(8_000)
      expect(await clientIds(scenario)).to.include('weir~held-b')
      await world.sleep(2_000)
      expect(await clientIds(scenario)).to.deep.equal(['weir~subscribe-a'])
    }))

  it('reads to the end of every partition after a hold', () =>
    groupScenario(1, 1, async ({ applied, cluster, join, weir, world }) => {
      const first = join('first', { broker: 2, handlerMs: 0, untilEnd: true, reconnects: false })
      await world.until(() => first.ends.length > 0, 10_000)
      await produce(weir, TOPIC, numbered('x', 50), 0)
      const member = join('a', { broker: 1, handlerMs: 20_000, skips: true, untilEnd: true, ...RECOMMENDED })
      await world.sleep(3_000)
      member.handlerMs = 0
      cluster.node('b1').stop()
      await world.until(() => member.ends.includes('OK'), 60_000)
      expect(new Set(applied.map(({ offset, partition }) => `${partition}@${offset}`)).size).to.equal(52)
    }))

  for (const slowIndex of [0, 1]) {
    it(`lets the other member continue while member ${slowIndex} is held`, () =>
      groupScenario(9, 3_000, async (scenario) => {
        const { join, world } = scenario
        const options = { handlerMs: 100, skips: true, ...RECOMMENDED }
        const first = join('one', { broker: 1 + slowIndex, ...options })
        await world.sleep(2_000)
        const members = [first, join('two', { broker: 2 - slowIndex, ...options })]
        await world.sleep(8_000)
        members[slowIndex]!.handlerMs = 200_000
        await world.sleep(200)
        await restartAll(scenario)
        const other = members[1 - slowIndex]!
        const count = other.appliedCount
        await world.sleep(10_000)
        expect(other.appliedCount).to.be.above(count)
      }))
  }

  it('gives a held member none of the partitions that become free', () =>
    groupScenario(20, 100, async (scenario) => {
      const { applied, cluster, join, weir, world } = scenario
      join('a', { broker: 1, handlerMs: 200_000, ...RECOMMENDED })
      await world.sleep(3_000)
      await stop(scenario, cluster.node('b1'))
      join('b', { broker: 2, handlerMs: 0, ...RECOMMENDED })
      await weir.admin.addPartitions(TOPIC, 6, { force: true })
      await world.sleep(2_000)
      for (const partition of [2, 3, 4, 5]) await produce(weir, TOPIC, ['new'], partition)
      await world.sleep(5_000)
      expect(applied.map(({ partition }) => partition)).to.have.members([2, 3, 4, 5])
    }))

  it('holds a frozen member only until its session expires', () =>
    groupScenario(12, 100, async ({ cluster, join, world }) => {
      const options = { handlerMs: 100, skips: true, ...RECOMMENDED }
      const frozen = join('a', { broker: 1, ...options })
      const other = join('b', { broker: 2, ...options })
      await world.sleep(30_000)
      frozen.isFrozen = true
      const startMs = world.nowMs
      const count = other.events.length
      await world.sleep(2_000)
      cluster.node('b1').stop()
      await world.until(() => other.events.length > count, 20_000)
      expect(world.nowMs - startMs).to.be.within(8_500, 12_000)
    }))

  it('reports the partitions as lost if the member is removed just before its hold', () =>
    groupScenario(19, 100, async (scenario) => {
      const { cluster, join, weir, world } = scenario
      const probe = join('probe', { broker: 1, handlerMs: 0, untilEnd: true, reconnects: false })
      await world.until(() => probe.ends.length > 0, 10_000)
      await produce(weir, TOPIC, ['slow'])
      const { coordinator } = await weir.admin.describeGroup(GROUP)
      const broker = (coordinator % 3) + 1
      const member = join('a', { broker, handlerMs: 600_000, reconnects: false, ...RECOMMENDED })
      await world.sleep(3_000)
      const stopped = stop(scenario, cluster.node(`b${broker}`))
      await world.sleep(3_800)
      // The coordinator removes a member without a connection. The entry broker learns of it only when it rejoins.
      const heal = cluster.split([`b${broker}`], [`b${coordinator}`])
      cluster.network.reset(`b${broker}`, `b${coordinator}`)
      await world.sleep(1_000)
      heal()
      await stopped
      await world.sleep(1_000)
      expect([member.events.at(-1), await clientIds(scenario)]).to.deep.equal(['lost 0,1', []])
    }))

  it('says so if the final commit fails', () =>
    groupScenario(18, 1_000, async (scenario) => {
      const { cluster, join, world } = scenario
      const member = join('a', { broker: 1, handlerMs: 100, reconnects: false, paced: true })
      await world.sleep(5_000)
      cluster.split(['b1'], ['b2', 'b3'])
      await stop(scenario, cluster.node('b1'))
      expect(member.ends.join()).to.include('acknowledged records may be redelivered')
    }))

  it('ends within its timeout although a member never acknowledges, and holds nothing for it', () =>
    groupScenario(11, 100, async (scenario) => {
      const { cluster, join, world } = scenario
      join('a', { broker: 1, handlerMs: 600_000, reconnects: false })
      await world.sleep(3_000)
      expect(await stop(scenario, cluster.node('b1'))).to.be.below(DRAIN_TIMEOUT_MS + 600)
      const other = join('b', { broker: 2, handlerMs: 0 })
      expect(await world.until(() => other.appliedCount === 200, 2_000)).to.equal(true)
    }))
})

describe('the liveness of a Subscribe stream', () => {
  it('removes a member that stops its heartbeats, although its connection stays alive', () =>
    groupScenario(12, 1_000, async ({ join, world }) => {
      const options = { handlerMs: 100, skips: true, ...RECOMMENDED }
      const frozen = join('a', { broker: 1, ...options })
      const other = join('b', { broker: 2, ...options })
      await world.sleep(8_000)
      frozen.isFrozen = true
      await world.until(() => other.events.length > 1 && frozen.ends.length > 0, 13_000)
      await world.sleep(1_000)
      expect(frozen.ends.join()).to.include('sent no heartbeat for 10000 ms')
      expect(frozen.events.at(-1)!.replace('lost', 'assigned')).to.equal(other.events.at(-1))
    }))

  it('survives a brief loss of the controller, but not a lasting one', () =>
    groupScenario(13, 1_000, async ({ cluster, join, world }) => {
      const reader = join('a', { broker: 1, handlerMs: 0, group: '', reconnects: false })
      const member = join('b', { broker: 1, handlerMs: 100, ...RECOMMENDED })
      await world.sleep(3_000)
      const controllers = cluster.controllers.map(({ name }) => name)
      const heal = cluster.split(['b1'], controllers)
      await world.sleep(4_000)
      heal()
      await world.sleep(15_000)
      expect([reader.ends, member.ends]).to.deep.equal([[], []])
      cluster.split(['b1'], controllers)
      await world.sleep(15_000)
      expect(reader.ends.join()).to.include('cannot reach the active controller')
    }))

  for (const broker of [1, 2, 3]) {
    it(`reports the partitions as lost before they move, if entry broker ${broker} is isolated`, () =>
      groupScenario(14, 1_000, async ({ cluster, join, world }) => {
        const options = { handlerMs: 100, skips: true, ...RECOMMENDED }
        const cut = join('a', { broker, reconnects: false, ...options })
        const other = join('b', { broker: (broker % 3) + 1, ...options })
        await world.sleep(8_000)
        const assigned = other.events.length
        const name = `b${broker}`
        cluster.split(
          [name],
          cluster.nodes.map((node) => node.name)
        )
        await world.until(() => cut.events.at(-1)!.startsWith('lost'), 20_000)
        expect(cut.events.at(-1)).to.match(/^lost/)
        expect(other.events.slice(assigned)).to.not.include(cut.events.at(-1)!.replace('lost', 'assigned'))
        await world.sleep(10_000)
        expect(other.ends, 'the other member keeps its stream').to.deep.equal([])
      }))
  }
})
