// Tests that what Weir reports about a queue is what the queue then does, on virtual time.

import { expect } from 'chai'

import { valueOf, weirError } from '../../../../../src/lib/base/error-code.ts'
import type { Weir } from '../../../../../src/client/types.ts'
import { describeGroup } from '../../../../../src/lib/config/describe-resources.ts'
import { findWorkerQueues } from '../../../../../src/lib/config/worker-queue-lookup.ts'
import { jobScenario } from './job-scenario.ts'

async function valuesOf({ admin }: Weir, name: string): Promise<Record<string, string>> {
  const values = await admin.describeConfigs({ scope: 'group', name })
  return Object.fromEntries(values.map(({ key, value }) => [key, value]))
}

describe('the reports about a queue @slow', () => {
  it('have the defaults of workers, and omit them while the coordinator is down', () =>
    jobScenario(1, async ({ alter, cluster, send, untilStarted, weir, work }) => {
      await alter({ 'share.dead.jobs.keep': 'false' })
      const worker = work()
      await send(1)
      await untilStarted(1)
      await worker.close()
      expect(await valuesOf(weir, 'q')).to.include({
        'share.isolation.level': 'read_committed',
        'share.delay.enable': 'true',
        'share.dead.jobs.keep': 'false',
        'share.auto.offset.reset': 'earliest',
        'share.retry.backoff.ms': '1000'
      })
      expect(await valuesOf(weir, 'other')).to.include({ 'share.isolation.level': 'read_uncommitted' })
      const image = cluster.image!
      const kindOf = await findWorkerQueues(image, ['q'], () => Promise.reject(weirError('NOT_COORDINATOR', 'moved')))
      const keys = valueOf(describeGroup(image, 'q', [], kindOf('q'))).map(({ key }) => key)
      expect(keys).to.include.members(['share.dead.jobs.keep', 'share.paused'])
      expect(keys).not.to.include('share.isolation.level')
    }))

  it('count the finished jobs that a reset or a deletion runs again', () =>
    jobScenario(1, async ({ alter, send, starts, untilStarted, weir, work, world }) => {
      const { admin } = weir
      const runUntil = async (count: number) => {
        const worker = work()
        await untilStarted(count)
        await world.sleep(500)
        await worker.close()
        expect(starts).to.have.length(count)
      }
      // This job keeps the start offset at 0, so the offsets alone suggest that a reset changes nothing.
      await weir.producer().send({ topic: 'jobs', value: 'later', delayMs: 3_600_000 })
      await send(5)
      await runUntil(5)
      expect(await admin.resetQueue('q', 'end')).to.include({ replayed: 0 })
      expect(await admin.resetQueue('q', 4)).to.include({ replayed: 2 })
      expect(await admin.resetQueue('q', { shift: 0 }, { execute: true })).to.include({ replayed: 5 })
      await runUntil(10)
      expect(await admin.describeQueue('q')).to.include({ replayedIfDeleted: 5 })
      await admin.deleteQueue('q')
      await runUntil(15)
      await alter({ 'share.auto.offset.reset': 'latest' })
      expect(await admin.describeQueue('q')).to.include({ replayedIfDeleted: 0 })
    }))

  it('warn once of each option that is in the wrong place', () =>
    jobScenario(1, async ({ weir }) => {
      const warnings: string[] = []
      const original = process.emitWarning.bind(process)
      const record = { topic: 'jobs', value: 'x' }
      const call = (target: object, name: string, ...values: unknown[]) =>
        (target as Record<string, (...all: unknown[]) => unknown>)[name]!(...values)
      process.emitWarning = (message) => void warnings.push(String(message))
      try {
        const producer = weir.producer({ partitioner: () => 0 })
        for (const extra of [{ delayMs: 1 }, { delayMs: 2 }, {}, 0]) await call(producer, 'send', record, extra)
        await call(producer, 'send', { ...record, delay: 1, tenant: 'a' })
        await weir.producer({ transactionalId: 'x' }).transaction(async (transaction) => {
          await call(transaction, 'send', record, { deliverAt: 1 })
        })
        call(weir, 'worker', { group: 'q', topics: ['jobs'] }, () => undefined, { concurrency: 2 })
      } finally {
        process.emitWarning = original
      }
      expect(warnings.map((text) => text.split(' is ignored')[0])).to.deep.equal([
        'send: delayMs in an extra argument',
        'send: unknown key record.delay',
        'send: deliverAt in an extra argument',
        'worker: concurrency in an extra argument'
      ])
    }))
})
