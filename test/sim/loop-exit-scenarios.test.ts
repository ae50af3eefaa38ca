// Transactions of the SDK that commit the offsets of a `for await` loop after it was left with `break`.

import { expect } from 'chai'

import type { GroupConsumer, Transaction, Weir } from '../../src/client/types.ts'
import { failureOf } from '../support/failures.ts'
import { drain, produce, valuesOf } from './scenario-records.ts'
import { scenario } from './scenario.ts'

const MEMBER = { group: 'g', topics: ['in'], autoCommit: false } as const
const VALUES = ['a', 'b', 'c']

async function start(weir: Weir) {
  await weir.admin.createTopic({ name: 'in', partitions: 1 })
  await produce(weir, 'in', VALUES)
  return { member: weir.consumer(MEMBER), producer: weir.producer({ transactionalId: 'copier' }) }
}

async function copyAndBreak(count: number, member: GroupConsumer, transaction: Transaction): Promise<void> {
  let copied = 0
  for await (const { value } of member) {
    void transaction.send({ topic: 't', value })
    if (++copied === count) break
  }
}

/** Copies what is left, and returns the committed output. */
async function finish(weir: Weir, member: GroupConsumer): Promise<string[]> {
  await weir.producer({ transactionalId: 'finisher' }).transaction(async (transaction) => {
    for (const value of await drain(member)) void transaction.send({ topic: 't', value })
    transaction.commitOffsets(member)
  })
  return drain(weir.consumer({ topics: ['t'], from: 'start', isolation: 'read_committed' }))
}

describe('commitOffsets after a break', function () {
  this.timeout(300_000)
  const emitWarning = process.emitWarning.bind(process)
  let warnings: unknown[]

  beforeEach(() => {
    warnings = []
    process.emitWarning = (_, options) => { warnings.push((options as { code: string }).code) }
  })
  afterEach(() => { process.emitWarning = emitWarning })

  it('commits the last record when the transaction sent something for it', () => scenario(81, 2, async ({ weir }) => {
    const { member, producer } = await start(weir)
    await producer.transaction(async (transaction) => {
      await copyAndBreak(2, member, transaction)
      transaction.commitOffsets(member)
    })
    expect(member.position('in', 0)).to.equal(2)
    await member.close()
    expect(await finish(weir, weir.consumer(MEMBER))).to.deep.equal(VALUES)
    expect(warnings).to.deep.equal([])
  }))

  it('redelivers the last record when only another transaction sent, and warns once', () => scenario(82, 2,
    async ({ weir }) => {
      const { member, producer } = await start(weir)
      await weir.producer({ transactionalId: 'other' }).transaction(async (other) => {
        for (const last of ['b', 'c']) {
          await producer.transaction(async (transaction) => {
            for await (const record of member) {
              void other.send({ topic: 'in', value: 'unrelated' })
              if (valuesOf([record])[0] === last) break
              void transaction.send({ topic: 't', value: record.value })
            }
            void transaction.send({ topic: 't', value: 'end' })
            transaction.commitOffsets(member)
          })
        }
        expect(await finish(weir, member)).to.deep.equal(['a', 'end', 'b', 'end', 'c'])
      })
      expect(warnings).to.deep.equal(['WEIR_UNCOMMITTED_RECORD'])
    }))

  it('redelivers the last record after an abort', () => scenario(83, 2, async ({ weir }) => {
    const { member, producer } = await start(weir)
    await failureOf(producer.transaction(async (transaction) => {
      await copyAndBreak(2, member, transaction)
      transaction.commitOffsets(member)
      throw new Error('abort')
    }))
    expect(await finish(weir, member)).to.deep.equal(VALUES)
  }))

  it('keeps the position of a seek to the last record', () => scenario(84, 2, async ({ weir }) => {
    const { member, producer } = await start(weir)
    await producer.transaction(async (transaction) => {
      await copyAndBreak(2, member, transaction)
      await member.seek('in', 0, 1)
      transaction.commitOffsets(member)
    })
    expect(await drain(member)).to.deep.equal(['b', 'c'])
  }))

  it('warns when a second loop got the last record again', () => scenario(85, 2, async ({ weir }) => {
    const { member, producer } = await start(weir)
    await producer.transaction(async (transaction) => {
      await copyAndBreak(1, member, transaction)
      await copyAndBreak(2, member, transaction)
      transaction.commitOffsets(member)
    })
    expect(await drain(member)).to.deep.equal(['c'])
    expect(warnings).to.deep.equal(['WEIR_UNCOMMITTED_RECORD'])
  }))

  it('fails when the partition of the last record was revoked meanwhile', () => scenario(86, 2,
    async ({ weir, world }) => {
      const { member, producer } = await start(weir)
      const failure = await failureOf(producer.transaction(async (transaction) => {
        await copyAndBreak(1, member, transaction)
        await weir.admin.deleteTopic('in')
        await world.sleep(3_000)
        expect(member.assignment).to.deep.equal([])
        transaction.commitOffsets(member)
      }))
      expect(failure).to.include({ name: 'STALE_MEMBER_EPOCH' })
    }))

  it('fails when the consumer was closed meanwhile', () => scenario(87, 2, async ({ weir }) => {
    const { member, producer } = await start(weir)
    await producer.transaction(async (transaction) => {
      await copyAndBreak(1, member, transaction)
      transaction.commitOffsets(member)
    })
    const failure = await failureOf(producer.transaction(async (transaction) => {
      await copyAndBreak(1, member, transaction)
      await member.close()
      transaction.commitOffsets(member)
    }))
    expect(failure).to.include({ name: 'STALE_MEMBER_EPOCH' })
    expect(await finish(weir, weir.consumer(MEMBER))).to.deep.equal(VALUES)
  }))
})
