// Tests that a share partition delivers jobs in the order in which they became ready, so that none starves.

import { expect } from 'chai'

import { seededRandom } from '../../../../../../src/lib/base/seeded-random.ts'
import { HOUR_MS, repeat, VirtualQueue, type NewJob } from './virtual-queue.ts'

/** Runs one job at a time, for 100 ms each. The jobs before offset `deferring` never finish. */
async function work(queue: VirtualQueue, runs: number, deferring = 0, deferMs = 1_000): Promise<number[]> {
  const started: number[] = []
  for (let run = 0; run < runs; run++) {
    const taken = await queue.take(1)
    started.push(...taken)
    await queue.time.advance(100)
    await queue.settle(taken, taken[0]! < deferring ? 'return' : 'accept', deferMs)
  }
  return started
}

const keyed = (count: number) => Array.from({ length: count }, (_, index) => ({ key: `k${index}` }))

describe('the order of ready jobs', () => {
  for (const ordering of ['none', 'key'] as const) {
    for (const [name, deferMs, maxWaitingRecords] of [
      ['for a second', 1_000, 1_000],
      ['without a delay', 0, 1_000],
      ['without room to park them', 1_000, 4]
    ] as const) {
      it(`reaches a job after 30 that defer ${name} (ordering: ${ordering})`, async () => {
        await using queue = await VirtualQueue.start({ ordering, maxWaitingRecords })
        await queue.add(keyed(31))
        const started = await work(queue, 95, 30, deferMs)
        expect(started.indexOf(30)).to.equal(30)
        expect(new Set(started.slice(31)).size).to.equal(30)
      })
    }

    it(`serves both a backlog and due jobs while leaders keep changing (ordering: ${ordering})`, async () => {
      await using queue = await VirtualQueue.start({ ordering })
      await queue.add(keyed(500))
      await work(queue, 10, 10, 200)
      const started: number[] = []
      for (let term = 0; term < 10; term++) {
        await queue.failOver()
        await queue.time.advance(50)
        started.push(...(await work(queue, 4, 10, 200)))
      }
      expect(started).to.include.members(Array.from({ length: 25 }, (_, offset) => offset))
    })
  }

  it('reaches a job after one that keeps failing without a backoff', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add(repeat(2, {}))
    for (let run = 0; run < 5; run++) await queue.settle(await queue.take(1), 'release')
    expect(await work(queue, 2)).to.deep.equal([1, 0])
  })

  it('applies due times to the keyed records that were scanned before delays were enabled', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key', isDelayEnabled: false })
    await queue.add([{}, ...keyed(40).map((job) => ({ ...job, delayMs: 5_000 })), { key: 'k0' }, {}])
    await work(queue, 1)
    queue.settings = { ...queue.settings, isDelayEnabled: true }
    expect(await work(queue, 3)).to.deep.equal([42])
    await queue.failOver()
    expect(await work(queue, 2)).to.deep.equal([])
    await queue.time.advance(5_000)
    expect(await work(queue, 41)).to.have.length(41)
  })

  it('merges due times, the ends of backoffs and arrivals', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{}, { delayMs: 3_000 }, { delayMs: 1_000 }, { delayMs: 2_000 }, {}])
    await queue.settle(await queue.take(1), 'release', 2_500)
    for (const waitMs of [1_500, 2_000]) {
      await queue.time.advance(waitMs)
      await queue.add([{}])
    }
    expect(await work(queue, 7)).to.deep.equal([4, 2, 5, 3, 0, 1, 6])
  })

  it('gives no priority to a due time in the past', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{ delayMs: 100 }, {}])
    await queue.time.advance(200)
    await queue.add([{ delayMs: -HOUR_MS }, { delayMs: -2 * HOUR_MS }])
    await queue.time.advance(200)
    expect(await work(queue, 4)).to.deep.equal([1, 0, 2, 3])
  })

  it('starts a job before the backlog if an operator runs it now', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add([{ delayMs: HOUR_MS }, {}, {}])
    await queue.time.advance(100)
    const { schedule } = await queue.view()
    schedule.jobs.retry(0)
    expect(await work(queue, 3)).to.deep.equal([0, 1, 2])
  })

  it('drains a large overdue backlog in a few passes over the log', async () => {
    await using queue = await VirtualQueue.start()
    await queue.add(Array.from({ length: 6_000 }, (_, index) => ({ delayMs: 100 + ((index * 7_919) % 1_000) })))
    await queue.time.advance(5_000)
    expect(await queue.take(100)).to.deep.equal(Array.from({ length: 100 }, (_, offset) => offset))
  })

  it('reaches every job if the size limit ends each acquisition early', async () => {
    await using queue = await VirtualQueue.start()
    for (const job of repeat(6, { delayMs: 50 })) await queue.add([job])
    queue.maxBytes = 1
    const started = new Set<number>()
    for (let run = 0; run < 6; run++) {
      await queue.time.advance(100)
      const taken = await queue.acquire(6)
      started.add(taken[0]!)
      await queue.settle(taken, 'return', 10)
    }
    expect(started.size).to.equal(6)
  })

  it("redelivers a released record first with Kafka's defaults", async () => {
    await using queue = await VirtualQueue.start({ isDelayEnabled: false, retryBackoffMs: -1 })
    queue.protocol = 'kafka'
    await queue.failOver()
    await queue.add(repeat(3, {}))
    await queue.settle(await queue.take(1), 'release')
    expect(await work(queue, 3)).to.deep.equal([0, 1, 2])
  })
})

describe('the keys of an ordered queue', () => {
  /** Keeps `slots` jobs running, and finishes the oldest one in each step. Returns the keys in the order of their starts. */
  async function runSlots(queue: VirtualQueue, jobs: readonly NewJob[], slots: number, steps: number): Promise<string> {
    const started = await queue.take(slots)
    for (let step = 0; step < steps; step++) {
      await queue.time.advance(100)
      await queue.settle(started.slice(step, step + 1), 'accept')
      started.push(...(await queue.take(1)))
    }
    return started.map((offset) => jobs[offset]!.key ?? '-').join('')
  }

  for (const delayMs of [undefined, 50]) {
    for (const slots of [1, 2]) {
      it(`take turns, so a third does not wait for two backlogs (slots: ${slots}, delay: ${delayMs})`, async () => {
        await using queue = await VirtualQueue.start({ ordering: 'key' })
        const jobs = ['a', 'b', 'c'].flatMap((key) => repeat(200, { key, delayMs }))
        await queue.add(jobs)
        await queue.time.advance(100)
        const started = await runSlots(queue, jobs, slots, 30)
        expect(started.slice(0, 5)).to.include('c')
        expect(started.slice(5, 29)).to.be.oneOf(
          ['abc', 'acb', 'bac', 'bca', 'cab', 'cba'].map((turn) => turn.repeat(8))
        )
      })
    }
  }

  it('give a new key one of the next turns', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([...repeat(200, { key: 'a' }), ...repeat(200, { key: 'b' })])
    await work(queue, 10)
    await queue.time.advance(100)
    await queue.add([{ key: 'c' }])
    await queue.time.advance(100)
    expect(await work(queue, 4)).to.include(400)
  })

  it('share the slots with new keys and with jobs without a key', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add(repeat(100, { key: 'a' }))
    const started: number[] = []
    for (let run = 0; run < 8; run++) {
      await queue.add([{ key: `k${run}` }, {}])
      started.push(...(await work(queue, 3)))
    }
    expect(started.filter((offset) => offset < 100).length).to.be.within(8, 14)
  })

  it('do not wait for the whole backlog between two of their jobs', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([...repeat(3, { key: 'a' }), ...keyed(500), ...repeat(500, {})])
    expect(await work(queue, 6)).to.include.members([0, 1, 2, 3, 4])
  })

  it('go mostly by offset at 50,000 jobs per second, and still reach a new key in the next second', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    const random = seededRandom(1)
    for (let batch = 0; batch < 80; batch++) {
      await queue.add(Array.from({ length: 1_000 }, () => ({ key: `k${random.below(200)}` })))
    }
    await queue.acquire(0)
    await queue.time.advance(2_000)
    const { writtenBytes } = queue
    const started: number[] = []
    for (let ms = 0; ms < 1_200; ms++) {
      if (ms === 200) await queue.add([{ key: 'new' }])
      const taken = await queue.acquire(50)
      started.push(...taken)
      await queue.settle(taken, 'accept')
      await queue.time.advance(1)
    }
    expect(started).to.include(80_000)
    // With a turn for every job, it is several hundred.
    expect((queue.writtenBytes - writtenBytes) / started.length).to.be.below(100)
  })

  it('take turns with a job that keeps deferring', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([{}, ...repeat(10, { key: 'a' })])
    expect(await work(queue, 6, 1, 0)).to.deep.equal([0, 1, 0, 2, 0, 3])
  })

  it('take turns again after a failover', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add(['a', 'b', 'c'].flatMap((key) => repeat(200, { key })))
    await work(queue, 3)
    await queue.failOver()
    await queue.time.advance(100)
    const keys = (await work(queue, 6)).map((offset) => Math.floor(offset / 200))
    expect(keys).to.include.members([0, 1, 2])
  })

  it('pass on the turn of a job that is canceled', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add(repeat(3, { key: 'a' }))
    await work(queue, 1)
    const { schedule } = await queue.view()
    schedule.jobs.cancel(1)
    expect(await work(queue, 2)).to.deep.equal([2])
  })

  it('do not run a job early whose turn came before the clock was set back', async () => {
    await using queue = await VirtualQueue.start({ ordering: 'key' })
    await queue.add([{ key: 'a' }, { key: 'a', delayMs: 50 }])
    await work(queue, 1)
    queue.clockStepMs = -HOUR_MS
    expect(await work(queue, 2)).to.deep.equal([])
    await queue.time.advance(HOUR_MS)
    expect(await work(queue, 1)).to.deep.equal([1])
  })
})
