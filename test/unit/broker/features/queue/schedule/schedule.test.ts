// Tests delays, ordering and their limits in one share partition, with examples on virtual time.

import { expect } from 'chai'

import { HOUR_MS, repeat, VirtualQueue } from './virtual-queue.ts'

describe('the schedule of a share partition', () => {
  it('counts jobs without a consumer, and delivers each at its due time after a failover', async () => {
    await using queue = await VirtualQueue.start()
    const startMs = queue.wallMs
    await queue.add([{ delayMs: 5_000 }, {}, { delayMs: 2_500 }])
    await queue.time.advance(100)
    expect(queue.status).to.include({ ready: 1, scheduled: 2, startOffset: 0 })
    await queue.failOver()
    expect(await queue.take(9)).to.deep.equal([1])
    for (const [offset, delayMs] of [
      [2, 2_500],
      [0, 5_000]
    ] as const) {
      await queue.time.advance(startMs + delayMs - 1 - queue.wallMs)
      queue.isNotified = true
      expect(await queue.take(9)).to.deep.equal([])
      await queue.time.advance(2)
      expect(await queue.take(9)).to.deep.equal([offset])
    }
  })

  it('follows a step of the wall clock for due times, but not for deferrals and backoffs', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{}, {}, ...repeat(3, { delayMs: 4_000 })])
    await queue.take(9)
    await queue.settle([0], 'return', 5_000)
    await queue.settle([1], 'release', 5_000)
    await queue.take(9)
    queue.clockStepMs = HOUR_MS
    await queue.time.advance(1_000)
    expect(await queue.take(1)).to.deep.equal([2])
    expect(queue.status).to.include({ ready: 2, scheduled: 1, waiting: 1 })
    queue.clockStepMs = -HOUR_MS
    await queue.time.advance(4_010)
    expect(await queue.take(9)).to.deep.equal([0, 1])
    expect(queue.status).to.include({ ready: 0, scheduled: 2 })
  })

  it('does not pass the error of a corrected wall clock on to the next leader', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{}])
    queue.clockStepMs = HOUR_MS
    await queue.settle(await queue.take(1), 'release', 5_000)
    await queue.time.advance(1_500)
    queue.clockStepMs = 0
    await queue.time.advance(1_500)
    await queue.failOver()
    expect(await queue.take(1)).to.deep.equal([])
    await queue.time.advance(2_100)
    expect(await queue.take(1)).to.deep.equal([0])
  })

  it('writes no page for a ready job, and one for a due job, however many are scheduled', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{ delayMs: 500 }, ...repeat(10_000, { delayMs: HOUR_MS }), {}])
    await queue.time.advance(100)
    expect(queue.memory.usedBytes).to.be.within(300_000, 400_000)
    for (const [offset, bytesMax] of [
      [10_001, 200],
      [0, 2_000]
    ] as const) {
      queue.writtenBytes = 0
      expect(await queue.take(9)).to.deep.equal([offset])
      await queue.settle([offset], 'accept')
      expect(queue.writtenBytes).to.be.within(1, bytesMax)
      await queue.time.advance(500)
    }
  })

  for (const setting of ['share.partition.max.waiting.records=300', 'group.share.waiting.max.bytes=10000']) {
    it(`stops reading at ${setting}, reports it, and loses nothing`, async () => {
      await using queue = await VirtualQueue.start(setting.startsWith('share') ? { maxWaitingRecords: 300 } : {})
      if (setting.startsWith('group')) queue.memory.maxBytes = () => 10_000
      await queue.add([...repeat(1_000, { delayMs: 2_000 }), {}])
      await queue.time.advance(100)
      expect(await queue.take(9)).to.deep.equal([])
      expect(queue.status.scheduled).to.be.within(256, 300)
      expect(queue.status.limitFault?.message).to.contain(setting)
      const taken = new Set<number>()
      for (let round = 0; round < 30; round++) {
        await queue.time.advance(100)
        for (const offset of await queue.take(2_000)) taken.add(offset)
      }
      expect([taken.size, queue.status.limitFault, queue.memory.usedBytes]).to.deep.equal([1_001, undefined, 0])
    })
  }

  it('delivers other keys from behind a long backlog of a blocked key', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key', maxRecordLocks: 100 })
    await queue.add([...repeat(10_000, { key: 'busy' }), { key: 'other' }, {}, {}])
    await queue.settle(await queue.take(1), 'release', HOUR_MS)
    await queue.time.advance(100)
    await queue.failOver()
    await queue.time.advance(100)
    expect(await queue.take(9)).to.deep.equal([10_000, 10_001, 10_002])
    expect(queue.status).to.include({ waiting: 1, blocked: 9_999, inFlight: 3 })
  })

  it('delivers only the records before a redriven one until its key is known', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([{ key: 'a' }, { key: 'b' }, { key: 'b' }])
    await queue.take(9)
    await queue.settle([0], 'return')
    await queue.settle([1], 'reject')
    await queue.requeue(1)
    expect(await queue.take(9)).to.deep.equal([0])
    await queue.time.advance(100)
    expect(await queue.take(9)).to.deep.equal([1])
  })

  it('stores running jobs as one range, and keeps their keys blocked after a failover', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add(['a', 'b', 'c'].map((key) => ({ key })))
    expect([await queue.take(9), queue.storedRanges]).to.deep.equal([[0, 1, 2], 1])
    await queue.failOver()
    await queue.add(['a', 'b', 'c', 'd'].map((key) => ({ key })))
    expect(await queue.take(9)).to.deep.equal([6])
  })

  it('orders a backlog that was scanned before ordering was enabled', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([...repeat(5_000, { key: 'a' }), { key: 'b' }])
    await queue.time.advance(100)
    expect(await queue.take(2)).to.deep.equal([0, 1])
    queue.settings = { ...queue.settings, ordering: 'key' }
    await queue.settle([0], 'release')
    await queue.time.advance(100)
    expect(await queue.take(9)).to.deep.equal([5_000])
    await queue.settle([1], 'accept')
    expect(await queue.take(9)).to.deep.equal([0])
  })

  it('forgets the parked records that a new leader does not have', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([{ key: 'a', delayMs: HOUR_MS }])
    await queue.add(repeat(600, { key: 'b', delayMs: HOUR_MS }))
    await queue.time.advance(100)
    await queue.failOver(1)
    await queue.add([{ key: 'b' }, { key: 'a' }])
    await queue.time.advance(100)
    expect(await queue.take(9)).to.deep.equal([1])
    expect(queue.status).to.include({ scheduled: 1, blocked: 1, ready: 0 })
  })

  it('writes no page below feature level 3, and parks the waiting retries afterward', async () => {
    await using queue = await VirtualQueue.start({}, 2)
    await queue.add([{}, {}])
    await queue.settle(await queue.take(2), 'release', 20_000)
    expect([queue.pages.size, queue.storedRanges]).to.deep.equal([0, 1])
    await queue.finalize()
    await queue.time.advance(15_000)
    expect([queue.pages.size, queue.storedRanges, await queue.take(9)]).to.deep.equal([1, 0, []])
    await queue.time.advance(5_010)
    expect(await queue.take(9)).to.deep.equal([0, 1])
  })
})
