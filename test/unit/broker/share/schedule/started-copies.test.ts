// Tests what a queue does when compaction is about to replace the segments of its started jobs.

import { expect } from 'chai'

import type { ShareGroupSettings } from '../../../../../broker/group/share/share-settings.ts'
import { sleep } from '../../../../../src/base/async.ts'
import { MemoryLetters } from '../memory-letters.ts'
import { HOUR_MS, repeat, VirtualQueue } from './virtual-queue.ts'

describe('the replacement of a segment with started jobs', () => {
  let queue: VirtualQueue
  let letters: MemoryLetters
  afterEach(() => queue[Symbol.asyncDispose]())

  /** Leaves one accepted, deferred, retrying, running and ready job. */
  async function start(settings: Partial<ShareGroupSettings> = {}) {
    letters = new MemoryLetters()
    queue = await VirtualQueue.start({ keepsDeadJobs: true, copiesDeadLetters: true, ...settings })
    queue.letters = letters.topics
    await queue.failOver()
    await queue.add(repeat(5, {}))
    await queue.time.settle()
    await queue.take(4)
    await queue.settle([0], 'accept')
    await queue.settle([1], 'return', HOUR_MS)
    await queue.settle([2], 'release', HOUR_MS)
    return queue.view()
  }

  /** Resolves with true if the queue has allowed the replacement. */
  async function replace(during = () => Promise.resolve()): Promise<boolean> {
    const { compaction } = (await queue.view()).partition.log
    let result = false
    const pass = async () => {
      result = await compaction.replacements.run(0, 5, (isAllowed) => during().then(() => isAllowed))
    }
    await queue.time.result(compaction.runInsteadOfPass(pass))
    return result
  }

  it('copies them durably, and makes none of them dead', async () => {
    await start()
    expect(await replace()).to.equal(true)
    await queue.failOver()
    expect((await queue.view()).dead.redriven.offsetsFrom(0, 10)).to.deep.equal([1, 2, 3])
    expect(queue.status).to.include({ deadLetters: 0, deadPending: 0 })
  })

  it('excludes acquisitions', async () => {
    const view = await start()
    const events: string[] = []
    await replace(async () => {
      void view.exclusively(() => Promise.resolve(events.push('acquired')))
      await sleep(view.timers, 10)
      events.push('replaced')
    })
    await queue.time.settle()
    expect(events).to.deep.equal(['replaced', 'acquired'])
  })

  it('stops waiting for a running job that cannot be copied, once it is beyond the limits', async () => {
    const { started } = (await start({ copiesDeadLetters: false })).schedule
    started.evictBefore(3)
    expect(await replace()).to.equal(false)
    started.evictBefore(4)
    expect(await replace()).to.equal(true)
  })

  it('does not wait for pending letters that will have no copy', async () => {
    await start({ copiesDeadLetters: false })
    for (const log of letters.partitions) log.leader = -1
    await queue.settle([3], 'reject')
    ;(await queue.view()).schedule.started.evictBefore(3)
    expect(await replace()).to.equal(true)
    expect(queue.status.deadPending).to.be.above(0)
  })

  for (const cause of ['offline', 'disabled']) {
    it(`is postponed while copies are ${cause}, and deliveries resume`, async () => {
      await start({ copiesDeadLetters: cause !== 'disabled' })
      if (cause === 'offline') for (const log of letters.partitions) log.leader = -1
      expect(await replace()).to.equal(false)
      expect(await queue.take(1)).to.deep.equal([4])
    })
  }
})
