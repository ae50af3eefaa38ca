// Tests the locks of a consumer that cannot reclaim them, as Kafka's share consumers cannot.

import { expect } from 'chai'

import { repeat, VirtualQueue } from './schedule/virtual-queue.ts'

describe('the locks of a consumer without claims, after a leader change', () => {
  async function failOverWithLock(ordering: 'key' | 'none'): Promise<VirtualQueue> {
    const queue = await VirtualQueue.start({ ordering, lockDurationMs: 5_000 })
    await queue.add(repeat(2, { key: 'k' }))
    expect(await queue.take(1)).to.deep.equal([0])
    await queue.time.advance(10)
    queue.settings = { ...queue.settings, lockDurationMs: 1_000 }
    await queue.failOver()
    return queue
  }

  it('end at once in an unordered queue', async () => {
    await using queue = await failOverWithLock('none')
    expect(await queue.take(2)).to.deep.equal([0, 1])
  })

  it('keep their key for the duration with which they were acquired', async () => {
    await using queue = await failOverWithLock('key')
    await queue.time.advance(4_900)
    expect(await queue.take(2)).to.deep.equal([])
    await queue.time.advance(200)
    expect(await queue.take(2)).to.deep.equal([0])
  })
})
