// Tests which jobs of its key a dead job blocks, in one share partition, on virtual time.

import { expect } from 'chai'

import { startOffsetOf } from '../../../../../broker/group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../../../../broker/group/share/share-settings.ts'
import { cancelShareJob, retryShareJob } from '../../../../../broker/features/queue/jobs/job-changes.ts'
import { MemoryLetters } from './memory-letters.ts'
import { HOUR_MS, VirtualQueue } from './schedule/virtual-queue.ts'

const BEYOND_DELAY_LIMIT_MS = 1_000_000 * HOUR_MS

describe('a key behind its dead job', () => {
  let letters: MemoryLetters
  let queue: VirtualQueue
  afterEach(() => queue[Symbol.asyncDispose]())

  async function run(outcome: 'accept' | 'reject'): Promise<number[]> {
    await queue.time.advance(100)
    const offsets = await queue.take(100)
    await queue.settle(offsets, outcome)
    await queue.time.advance(100)
    return offsets
  }

  /** Leaves the job at offset 0 dead, and that at offset 1 behind it. */
  async function start(settings: Partial<ShareGroupSettings> = {}): Promise<void> {
    letters = new MemoryLetters()
    queue = await VirtualQueue.start(
      { ordering: 'key', blocksKeyOnDead: true, copiesDeadLetters: true, ...settings },
      4
    )
    queue.letters = letters.topics
    await queue.failOver()
    await queue.add([{ key: 'a' }, { key: 'a' }])
    expect(await run('reject')).to.deep.equal([0])
    expect(await run('accept')).to.deep.equal([])
  }

  it('stays blocked across failovers and further deaths, and continues in order after a redrive', async () => {
    await start()
    for (const outcome of ['reject', 'accept'] as const) {
      await queue.failOver()
      expect(await run('accept')).to.deep.equal([])
      expect(queue.status).to.include({ deadLetters: 1, blocked: 1 })
      await queue.redrive(10)
      await queue.failOver()
      expect(await run(outcome)).to.deep.equal([0])
    }
    expect(await run('accept')).to.deep.equal([1])
  })

  it('continues when the job is canceled', async () => {
    await start()
    await queue.time.result(cancelShareJob(await queue.view(), 0))
    expect(await run('accept')).to.deep.equal([1])
    expect(startOffsetOf(queue.stored)).to.equal(2)
  })

  for (const remedy of ['cancellation', 'redrive']) {
    it(`refuses to retry a job without a record or a copy, and continues after a ${remedy}`, async () => {
      await start({ copiesDeadLetters: false })
      await queue.trimTo(1)
      const refusal = await queue.time.result(retryShareJob(await queue.view(), 0).catch((error: unknown) => error))
      expect(refusal).to.have.property('hint').that.includes('cancel the job')
      expect(await run('accept')).to.deep.equal([])
      if (remedy === 'redrive') await queue.redrive(10)
      else await queue.time.result(cancelShareJob(await queue.view(), 0))
      expect(await run('accept')).to.deep.equal([1])
    })
  }

  it('continues when the setting is turned off', async () => {
    await start()
    queue.settings = { ...queue.settings, blocksKeyOnDead: false }
    await queue.time.advance(15_000)
    expect(await run('accept')).to.deep.equal([1])
    expect(queue.status).to.include({ deadLetters: 1 })
  })

  it('holds the record of the job, which does not expire with its letter', async () => {
    await start()
    letters.state = 'purged'
    await queue.time.advance(15_000)
    expect(startOffsetOf(queue.stored)).to.equal(0)
    expect((await queue.view()).schedule.firstInLog).to.equal(0)
    await queue.redrive(10)
    expect(await run('accept')).to.deep.equal([0])
  })

  it('stays blocked if the redriven job is dead again because its only copy is offline', async () => {
    await start()
    await queue.trimTo(1)
    await queue.redrive(10)
    letters.setLeader(-1)
    await queue.take(1).catch(() => undefined)
    await queue.time.advance(15_000)
    expect(await run('accept')).to.deep.equal([])
    expect(queue.status).to.include({ deadLetters: 1, blocked: 1 })
  })

  it('runs the earlier jobs while a job that is dead on arrival waits for its dead-letter topic', async () => {
    queue = await VirtualQueue.start({ ordering: 'key', deadLetterTopic: 'absent' }, 4)
    queue.letters = new MemoryLetters().topics
    await queue.failOver()
    await queue.add([{ key: 'a' }, { key: 'a' }, { key: 'a', delayMs: BEYOND_DELAY_LIMIT_MS }, { key: 'a' }])
    expect(await run('accept')).to.deep.equal([0])
    await queue.failOver()
    expect(await run('accept')).to.deep.equal([1])
    expect(await run('accept')).to.deep.equal([])
    queue.settings = { ...queue.settings, deadLetterTopic: '' }
    await queue.time.advance(15_000)
    expect(await run('accept')).to.deep.equal([3])
  })

  it('does not stop other keys, beyond the limits on locks and on the index', async () => {
    await start({ maxRecordLocks: 100 })
    letters.topics.indexMemory.bytes += 64 * 1024 * 1024
    const jobs = Array.from({ length: 1_200 }, (_, index) => ({ key: `key ${index}` }))
    await queue.add([...jobs, {}])
    while ((await run('reject')).length > 0);
    await queue.add([...jobs, { key: 'free' }, {}])
    expect(await run('accept')).to.deep.equal([2_403, 2_404])
    expect(queue.status).to.include({ deadLetters: 1_202, blocked: 1_201 })
  })
})
