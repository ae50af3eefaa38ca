// Tests SDK transactions that span several polls, with a rebalance between the polls.

import { expect } from 'chai'

import type { WeirError } from '../../../src/lib/base/error-code.ts'
import type { GroupConsumer, Transaction, Weir } from '../../../src/client/types.ts'
import { failureOf } from '../../support/failures.ts'
import { drain, produce, valuesOf } from './scenario-records.ts'
import { scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['in'], autoCommit: false } as const

async function createInput(weir: Weir): Promise<void> {
  await weir.admin.createTopic({ name: 'in', partitions: 2 })
  await produce(weir, 'in', ['a'], 0)
  await produce(weir, 'in', ['b'], 1)
}

/** Polls once and copies the records to topic `t`. Resolves with the number of records. */
async function copy(consumer: GroupConsumer, transaction: Transaction, maxWaitMs = 500): Promise<number> {
  const values = valuesOf(await consumer.poll(maxWaitMs))
  for (const value of values) void transaction.send({ topic: 't', value })
  return values.length
}

async function copyAtLeast(count: number, consumer: GroupConsumer, transaction: Transaction): Promise<void> {
  for (let copied = 0; copied < count;) copied += await copy(consumer, transaction)
}

/** Lets the members take turns copying the remaining records, and returns the committed output. */
async function finish(weir: Weir, members: readonly GroupConsumer[]): Promise<string[]> {
  const producer = weir.producer({ transactionalId: 'finisher' })
  for (const member of [...members, ...members, ...members]) {
    await producer.transaction(async (transaction) => {
      await copy(member, transaction, 2_000)
      transaction.commitOffsets(member)
    })
  }
  return (await drain(weir.consumer({ topics: ['t'], from: 'start', isolation: 'read_committed' }))).sort()
}

describe('a transaction that spans several polls', () => {
  it('fails when a partition that it has read was revoked before commitOffsets', () =>
    scenario(31, 2, async ({ weir, world }) => {
      await createInput(weir)
      const members = [weir.consumer(MEMBER)]
      const outcome = await weir
        .producer({ transactionalId: 'copier' })
        .transaction(async (transaction) => {
          await copyAtLeast(2, members[0]!, transaction)
          members.push(weir.consumer(MEMBER))
          await world.sleep(1_000)
          await copy(members[0]!, transaction)
          transaction.commitOffsets(members[0]!)
        })
        .then(
          () => 'committed',
          (error: Error) => error.name
        )
      expect(await finish(weir, members)).to.deep.equal(['a', 'b'])
      expect(outcome).to.equal('STALE_MEMBER_EPOCH')
    }))

  it('keeps polling and postpones the rebalance once it has called commitOffsets', () =>
    scenario(32, 2, async ({ weir, world }) => {
      await createInput(weir)
      const first = weir.consumer(MEMBER)
      const members = [first]
      await weir.producer({ transactionalId: 'copier' }).transaction(async (transaction) => {
        await copyAtLeast(2, first, transaction)
        transaction.commitOffsets(first)
        members.push(weir.consumer(MEMBER))
        await world.sleep(1_000)
        expect(await Promise.race([copy(first, transaction), world.sleep(600).then(() => 'stuck')])).to.equal(0)
        await produce(weir, 'in', ['c'], 0)
        await produce(weir, 'in', ['d'], 1)
        await copyAtLeast(2, first, transaction)
        transaction.commitOffsets(first)
      })
      expect(await finish(weir, members)).to.deep.equal(['a', 'b', 'c', 'd'])
      expect(members.map(({ assignment }) => assignment.length)).to.deep.equal([1, 1])
    }))

  it('postpones the rebalance for at most rebalanceTimeoutMs, and then fails', () =>
    scenario(33, 2, async ({ weir, world }) => {
      await createInput(weir)
      const revoked: number[] = []
      const first = weir.consumer({
        ...MEMBER,
        rebalanceTimeoutMs: 2_000,
        onRevoked: ({ length }) => {
          revoked.push(length)
        }
      })
      const members = [first]
      const failure = await failureOf(
        weir.producer({ transactionalId: 'copier' }).transaction(async (transaction) => {
          await copyAtLeast(2, first, transaction)
          transaction.commitOffsets(first)
          members.push(weir.consumer(MEMBER))
          for (let polls = 0; polls < 10; polls++) await Promise.race([copy(first, transaction), world.sleep(600)])
          expect(revoked).to.include(1)
        })
      )
      expect(failure).to.include({ name: 'STALE_MEMBER_EPOCH' })
      expect(await finish(weir, members)).to.deep.equal(['a', 'b'])
    }))

  it('redelivers after an abort the records of a partition that was assigned after commitOffsets', () =>
    scenario(34, 2, async ({ cluster, weir, world }) => {
      await createInput(weir)
      const member = weir.consumer(MEMBER)
      await failureOf(
        weir.producer({ transactionalId: 'copier' }).transaction(async (transaction) => {
          await copyAtLeast(2, member, transaction)
          transaction.commitOffsets(member)
          await weir.admin.addPartitions('in', 3)
          await world.sleep(1_000)
          await produce(await cluster.connect(), 'in', ['c'], 2)
          await copyAtLeast(1, member, transaction)
          throw new Error('abort')
        })
      )
      expect(await finish(weir, [member])).to.deep.equal(['a', 'b', 'c'])
    }))

  it('does not redeliver the last record when the loop ends with commitOffsets and break', () =>
    scenario(36, 2, async ({ weir }) => {
      await createInput(weir)
      const member = weir.consumer(MEMBER)
      await weir.producer({ transactionalId: 'copier' }).transaction(async (transaction) => {
        for await (const { value } of member) {
          void transaction.send({ topic: 't', value })
          transaction.commitOffsets(member)
          break
        }
      })
      expect(await finish(weir, [member])).to.deep.equal(['a', 'b'])
    }))

  it('fails when its consumer is closed before commitOffsets', () =>
    scenario(37, 2, async ({ weir }) => {
      await createInput(weir)
      const producer = weir.producer({ transactionalId: 'copier' })
      const member = weir.consumer(MEMBER)
      await producer.transaction(async (transaction) => {
        await copyAtLeast(2, member, transaction)
        transaction.commitOffsets(member)
      })
      await produce(weir, 'in', ['c'])
      const outcome = await producer
        .transaction(async (transaction) => {
          await copyAtLeast(1, member, transaction)
          await member.close()
          transaction.commitOffsets(member)
        })
        .then(
          () => 'committed',
          (error: Error) => error.name
        )
      expect(await finish(weir, [weir.consumer(MEMBER)])).to.deep.equal(['a', 'b', 'c'])
      expect(outcome).to.equal('STALE_MEMBER_EPOCH')
    }))

  // The application may have buffered all of the last poll's records, or only some of them. The consumer cannot tell
  // these cases apart, so it must not commit the offsets of those records.
  for (const buffered of [1, 2]) {
    it(`fails in onRevoked during close, with ${buffered} of 2 polled records buffered`, () =>
      scenario(38, 2, async ({ weir }) => {
        await produce(weir, 't', ['a', 'b'])
        await weir.admin.createTopic({ name: 'out', partitions: 1 })
        const producer = weir.producer({ transactionalId: 'copier' })
        const buffer: string[] = []
        const flush = () =>
          producer.transaction((transaction) => {
            for (const value of buffer.splice(0)) void transaction.send({ topic: 'out', value })
            transaction.commitOffsets(member)
          })
        const options = { ...MEMBER, topics: ['t'], onRevoked: flush }
        let member: GroupConsumer = weir.consumer(options)
        const polled = valuesOf(await member.poll(10_000))
        expect(polled).to.have.length(2)
        buffer.push(...polled.slice(0, buffered))
        const failure = await failureOf(member.close())
        expect(failure).to.include({ name: 'STALE_MEMBER_EPOCH' })
        expect((failure as WeirError).hint).to.include('before `close`')

        member = weir.consumer(options)
        buffer.push(...valuesOf(await member.poll(10_000)))
        await flush()
        await member.close()
        expect(
          await drain(weir.consumer({ topics: ['out'], from: 'start', isolation: 'read_committed' }))
        ).to.deep.equal(['a', 'b'])
      }))
  }

  it('commits previously polled records from onRevoked', () =>
    scenario(35, 2, async ({ weir, world }) => {
      await createInput(weir)
      const producer = weir.producer({ transactionalId: 'copier' })
      const polled: string[] = []
      const flush = () =>
        producer.transaction((transaction) => {
          for (const value of polled.splice(0)) void transaction.send({ topic: 't', value })
          transaction.commitOffsets(first)
        })
      const first: GroupConsumer = weir.consumer({ ...MEMBER, onRevoked: flush })
      while (polled.length < 2) polled.push(...valuesOf(await first.poll(500)))
      const second = weir.consumer(MEMBER)
      await world.sleep(1_000)
      await first.poll(500)
      await flush()
      expect(await finish(weir, [first, second])).to.deep.equal(['a', 'b'])
    }))
})
