// Tests `delivery: 'at-most-once'`, which commits offsets before it delivers records. Records must not be lost unless
// the consumer crashes.

import { expect } from 'chai'

import type { ConsumedRecord, GroupConsumer } from '../../../src/client/types.ts'
import { failureOf } from '../../support/failures.ts'
import { drain, numbered, produce, valuesOf } from './scenario-records.ts'
import { scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['t'], delivery: 'at-most-once' } as const
const VALUES = numbered('v', 20)

async function takeOne(consumer: GroupConsumer): Promise<ConsumedRecord> {
  for await (const record of consumer) return record
  throw new Error('the consumer closed without delivering a record')
}

describe('at-most-once delivery', () => {
  for (const autoCommit of [true, false]) {
    it(`loses no record on a graceful close with autoCommit: ${autoCommit}`, () =>
      scenario(51, 2, async ({ weir }) => {
        await produce(weir, 't', VALUES)
        const first = weir.consumer({ ...MEMBER, autoCommit })
        expect(await takeOne(first)).to.include({ offset: 0 })
        await first.close()
        expect(await drain(weir.consumer(MEMBER))).to.deep.equal(VALUES.slice(1))
      }))
  }

  it('loses no record when onRevoked throws', () =>
    scenario(55, 2, async ({ weir }) => {
      await produce(weir, 't', VALUES)
      const first = weir.consumer({
        ...MEMBER,
        onRevoked: () => {
          throw new Error('no database')
        }
      })
      await takeOne(first)
      expect(await failureOf(first.close())).to.include({ message: 'no database' })
      expect(await drain(weir.consumer(MEMBER))).to.deep.equal(VALUES.slice(1))
    }))

  it('loses and repeats no record when it is closed during a commit', () =>
    scenario(52, 2, async ({ weir, world }) => {
      await produce(weir, 't', VALUES)
      const first = weir.consumer(MEMBER)
      await world.sleep(5_000)
      const polled = first.poll(1_000)
      await first.close()
      expect([...valuesOf(await polled), ...(await drain(weir.consumer(MEMBER)))]).to.deep.equal(VALUES)
    }))

  it('leaves the undelivered records of a revoked partition to its next owner', () =>
    scenario(53, 2, async ({ weir, world }) => {
      await weir.admin.createTopic({ name: 'two', partitions: 2 })
      for (const partition of [0, 1]) await produce(weir, 'two', numbered(`p${partition}-`, 5), partition)
      const first = weir.consumer({ ...MEMBER, topics: ['two'] })
      await world.sleep(5_000)
      const taken = valuesOf([await takeOne(first)])
      const second = weir.consumer({ ...MEMBER, topics: ['two'] })
      const ofSecond = await drain(second)
      const ofFirst = await drain(first)
      expect(ofSecond.length).to.be.within(4, 5)
      expect([...taken, ...ofFirst, ...ofSecond].sort()).to.deep.equal([...numbered('p0-', 5), ...numbered('p1-', 5)])
    }))

  it('applies position, finished, pause and seek to records that are committed but not yet delivered', () =>
    scenario(54, 2, async ({ weir }) => {
      await produce(weir, 't', VALUES)
      const consumer = weir.consumer({ ...MEMBER, until: 'end' })
      await takeOne(consumer)
      expect([consumer.position('t', 0), consumer.finished]).to.deep.equal([1, false])
      consumer.pause('t', 0)
      expect(await consumer.poll(2_000)).to.deep.equal([])
      consumer.resume('t', 0)
      expect(await takeOne(consumer)).to.include({ offset: 1 })
      await consumer.seek('t', 0, 15)
      expect(await drain(consumer)).to.deep.equal(VALUES.slice(15))
    }))
})
