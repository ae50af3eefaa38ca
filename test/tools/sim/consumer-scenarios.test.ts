// Regression tests for consumers that repeated or skipped records and thereby broke exactly-once processing.

import { expect } from 'chai'

import { deferred } from '../../../src/lib/base/async.ts'
import type { GroupConsumer, Weir } from '../../../src/client/types.ts'
import { failureOf } from '../../support/failures.ts'
import { scenario, type Scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['t'], from: 'start', autoCommit: false } as const

async function write(weir: Weir, count: number): Promise<void> {
  const producer = weir.producer()
  await Promise.all(Array.from({ length: count }, () => producer.send({ topic: 't', value: 'x' })))
}

async function nextOffsets(consumer: Pick<GroupConsumer, 'poll'>): Promise<readonly number[]> {
  return (await consumer.poll(15_000)).map(({ offset }) => offset)
}

function resetConnections({ cluster }: Pick<Scenario, 'cluster'>, client: string): void {
  for (const { name } of cluster.brokers) cluster.network.reset(client, name)
}

describe('consumer scenarios', () => {
  it("does not rewind a member when a deposed leader's log ends before the committed offset", () =>
    scenario(21, 2, async ({ world, cluster, weir, leader }) => {
      await write(weir, 2)
      const first = weir.consumer(MEMBER)
      expect(await nextOffsets(first)).to.deep.equal([0, 1])
      const old = leader()
      // The second client caches the current leader and has no reason to refresh its metadata.
      const late = await cluster.connect({ name: 'late' })
      const second = late.consumer(MEMBER)
      await world.sleep(1_000)
      cluster.split(
        [old.name],
        cluster.nodes.filter((node) => node !== old).map(({ name }) => name)
      )
      cluster.split([old.name], ['x1'])
      resetConnections({ cluster }, 'x1')
      await write(weir, 2)
      expect(await nextOffsets(first)).to.deep.equal([2, 3])
      await first.commit()
      await write(weir, 1)
      const next = nextOffsets(second)
      await first.close()
      expect(await next).to.deep.equal([4])
      expect(await second.poll(3_000)).to.deep.equal([])
    }))

  it("rejects the commit of an expired member that reconnects twice, and resumes it at the group's offset", () =>
    scenario(22, 2, async (fixture) => {
      const { cluster, weir, world } = fixture
      await write(weir, 2)
      const away = await cluster.connect({ name: 'away' })
      const slow = away.consumer(MEMBER)
      expect(await nextOffsets(slow)).to.deep.equal([0, 1])
      const work = deferred<void>()
      const outcome = away
        .producer({ transactionalId: 'slow' })
        .transaction(async (transaction) => {
          await work.promise
          transaction.commitOffsets(slow)
        })
        .then(
          () => 'committed',
          (error: unknown) => (error as Error).name
        )
      resetConnections(fixture, 'away')
      const heal = cluster.split(
        ['away'],
        cluster.brokers.map(({ name }) => name)
      )
      await write(weir, 1)
      const other = weir.consumer(MEMBER)
      expect(await nextOffsets(other)).to.deep.equal([0, 1, 2])
      await other.commit()
      await other.close()
      heal()
      await world.sleep(8_000)
      resetConnections(fixture, 'away')
      await world.sleep(2_000)
      work.resolve()
      expect(await outcome).to.equal('STALE_MEMBER_EPOCH')
      await write(weir, 1)
      expect(await nextOffsets(slow)).to.deep.equal([3])
    }))

  it('delivers and commits nothing when a member cannot fetch its committed offsets after an abort', () =>
    scenario(24, 2, async ({ cluster, weir, world }) => {
      await write(weir, 1)
      const away = await cluster.connect({ name: 'away', timeoutMs: 3_000 })
      const consumer = away.consumer(MEMBER)
      const producer = weir.producer({ transactionalId: 'copier' })
      expect(await nextOffsets(consumer)).to.deep.equal([0])
      await write(weir, 1)
      await world.sleep(100)
      const heal = cluster.split(
        ['away'],
        cluster.brokers.map(({ name }) => name)
      )
      const commit = () =>
        producer.transaction((transaction) => {
          transaction.commitOffsets(consumer)
        })
      await failureOf(commit())
      const failure = await failureOf(consumer.poll(100))
      heal()
      await world.sleep(2_000)
      expect(await failureOf(commit())).to.equal(failure)
      await consumer.close()
      expect(await nextOffsets(weir.consumer(MEMBER))).to.include(0)
    }))

  it('reassigns a partition that was revoked during a reconnect when no other member remains', () =>
    scenario(23, 2, async (fixture) => {
      const { cluster, weir, world } = fixture
      await weir.admin.createTopic({ name: 'two', partitions: 2 })
      const work = deferred<void>()
      const options = { ...MEMBER, topics: ['two'] }
      const slow = (await cluster.connect({ name: 'slow' })).consumer({ ...options, onRevoked: () => work.promise })
      expect(await world.until(() => slow.assignment.length === 2, 10_000)).to.equal(true)
      const other = weir.consumer(options)
      await world.sleep(1_000)
      await other.close()
      resetConnections(fixture, 'slow')
      await world.sleep(1_000)
      work.resolve()
      await world.sleep(10_000)
      expect(slow.assignment).to.have.length(2)
    }))
})
