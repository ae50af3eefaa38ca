// Tests the periodic sweep of a broker's share partitions, on virtual time.

import { expect } from 'chai'

import { NOT_OPENED } from '../../../../../broker/group/share/share-requests.ts'
import { ShareManager, type ShareManagerDependencies } from '../../../../../broker/features/queue/share-manager.ts'
import { ok } from '../../../../../src/lib/base/error-code.ts'
import { TableBudget } from '../../../../../src/lib/base/memory/table-budget.ts'
import { NODE } from '../../../../../src/lib/base/principal.ts'
import type { Slice } from '../../../../../src/lib/base/scheduler.ts'
import { fakeData } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { brokers, start, topic } from '../../replica/replica-fixture.ts'
import { NO_JOB_TOPICS } from './no-job-topics.ts'

describe('the sweep of share partitions', () => {
  it('unloads at most 200 unused partitions per iteration', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    const id = { topicId: '1'.repeat(32), partition: 0 }
    await broker.apply(...brokers(1), ...topic(id.topicId, 'jobs', [1]))
    const groups = Array.from({ length: 450 }, (_, index) => `g${index}`)
    const loaded = (): number => groups.filter((group) => shares.statusOf(group, id) !== undefined).length
    const loadedAtYield = new Set<number>()
    const schedule = ({ run }: Slice) => {
      loadedAtYield.add(loaded())
      time.soon(run)
    }
    const shares = new ShareManager({
      jobTopics: NO_JOB_TOPICS,
      ...broker.ports,
      timers: { after: time.after.bind(time), cancel: time.cancel.bind(time), soon: time.soon.bind(time), schedule },
      replicas: broker.replicas,
      image: broker.image,
      letters: { indexMemory: { bytes: 0 } },
      sendUpdate: () => Promise.resolve(ok(NOT_OPENED)),
      tables: new TableBudget(2 ** 30),
      parkedMemory: { usedBytes: 0 },
      settingsOf: () => ({ autoOffsetReset: 'earliest' })
    } as unknown as ShareManagerDependencies)
    for (const group of groups) shares.resume(group, id)
    await time.advance(1_000)
    expect(loaded()).to.equal(450)
    loadedAtYield.clear()
    await time.advance(10_000)
    expect([...loadedAtYield, loaded()]).to.deep.equal([250, 50, 0])
    shares.close()
    await broker.stop()
  })

  it('comes early when memory is short, and only partitions in use make a new one wait', async () => {
    const time = new FakeTime()
    const broker = await start(time, fakeData(time))
    const id = { topicId: '1'.repeat(32), partition: 0 }
    await broker.apply(...brokers(1), ...topic(id.topicId, 'jobs', [1]))
    // The share fits 10 partitions, and the reserve another 25.
    const tables = new TableBudget(16 * 160_000)
    const shares = new ShareManager({
      jobTopics: NO_JOB_TOPICS,
      ...broker.ports,
      replicas: broker.replicas,
      image: broker.image,
      letters: { indexMemory: { bytes: 0 } },
      sendUpdate: () => Promise.resolve(ok(NOT_OPENED)),
      tables,
      parkedMemory: { usedBytes: 0 },
      settingsOf: () => ({ autoOffsetReset: 'earliest' })
    } as unknown as ShareManagerDependencies)
    const attach = (groupId: string) => {
      const consumer = shares.open({ groupId, memberId: 'm', protocol: 'kafka', onReady: () => undefined })
      const attached = consumer.reclaim(NODE, id, { stream: 1, assignment: 0 }, [])
      return attached.ok ? consumer : undefined
    }
    const consumers = Array.from({ length: 50 }, (_, index) => attach(`g${index}`))
    expect(consumers.filter(Boolean)).to.have.length(35)
    await time.advance(1_000)
    for (const consumer of consumers.slice(1)) consumer?.close()
    await time.advance(1_000)
    expect(attach('new')).to.not.equal(undefined)
    expect(shares.statusOf('g0', id)).to.not.equal(undefined)
    expect(tables.usage[0]).to.include({ entries: 2, evictions: 34, rejections: 15 })
    shares.close()
    await broker.stop()
  })
})
