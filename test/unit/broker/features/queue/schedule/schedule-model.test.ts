// Compares a share partition under random operations with a model that keeps every job in one list.

import { expect } from 'chai'

import { seededRandom } from '../../../../../../src/lib/base/seeded-random.ts'
import { VirtualQueue } from './virtual-queue.ts'

interface ModelJob {
  readonly key: string | undefined
  dueMs: number
  state: 'done' | 'held' | 'open'
}

/** The time within which a job that becomes deliverable must be offered. */
const LATENESS_MS = 30

class Model {
  readonly jobs: ModelJob[] = []
  readonly #queue: VirtualQueue

  constructor(queue: VirtualQueue) {
    this.#queue = queue
  }

  offsets(state: ModelJob['state']): number[] {
    return this.jobs.flatMap((job, offset) => (job.state === state ? [offset] : []))
  }

  deliverable(atMs: number): number[] {
    const busy = new Set(this.offsets('held').map((offset) => this.jobs[offset]!.key))
    return this.offsets('open').filter((offset) => {
      const { dueMs, key } = this.jobs[offset]!
      const isBlocked = this.#queue.settings.ordering === 'key' && key !== undefined && busy.has(key)
      busy.add(key)
      return !isBlocked && dueMs <= atMs
    })
  }

  async take(count: number): Promise<number> {
    const taken = await this.#queue.take(count)
    const allowed = new Set(this.deliverable(this.#queue.wallMs))
    expect(
      taken.filter((offset) => !allowed.delete(offset)),
      'delivered out of turn'
    ).to.deep.equal([])
    for (const offset of taken) this.jobs[offset]!.state = 'held'
    return taken.length
  }

  async settle(offsets: readonly number[], type: 'accept' | 'reject' | 'release' | 'return', delayMs = 0) {
    const state = type === 'accept' || type === 'reject' ? 'done' : 'open'
    for (const offset of offsets) Object.assign(this.jobs[offset]!, { state, dueMs: this.#queue.wallMs + delayMs })
    await this.#queue.settle(offsets, type, delayMs)
  }
}

async function run(seed: number): Promise<void> {
  const random = seededRandom(seed)
  const isCramped = seed % 3 === 0
  await using queue = await VirtualQueue.start({
    ordering: seed % 2 === 0 ? 'key' : 'none',
    ...(isCramped && { maxWaitingRecords: 40, maxRecordLocks: 20 })
  })
  const model = new Model(queue)
  const someDelay = () => (random.below(3) === 0 ? random.below(600) : undefined)
  for (let step = 0; step < 200; step++) {
    const choice = random.below(100)
    if (choice < 12) {
      const jobs = Array.from({ length: 1 + random.below(choice < 3 ? 300 : 8) }, () => ({
        key: random.below(9) === 0 ? undefined : `k${random.below(40)}`,
        delayMs: someDelay()
      }))
      for (const { delayMs = 0, key } of jobs) model.jobs.push({ key, dueMs: queue.wallMs + delayMs, state: 'open' })
      await queue.add(jobs)
    } else if (choice < 30) {
      await model.take(1 + random.below(40))
    } else if (choice < 50) {
      const expected = Math.min(model.deliverable(queue.wallMs).length, 50)
      await queue.time.advance(LATENESS_MS)
      expect(await model.take(50), `jobs in step ${step}`).to.be.at.least(isCramped ? 0 : expected)
    } else if (choice < 88) {
      const type = (['accept', 'accept', 'reject', 'release', 'return'] as const)[random.below(5)]!
      await model.settle(
        model.offsets('held').filter(() => random.below(2) === 0),
        type,
        someDelay()
      )
    } else if (choice < 94 && model.jobs.length > 0) {
      const offset = random.below(model.jobs.length)
      if (model.jobs[offset]!.state === 'done') Object.assign(model.jobs[offset]!, { state: 'open', dueMs: 0 })
      await queue.requeue(offset)
    } else if (choice < 97) {
      await model.settle(model.offsets('held'), 'return')
      await queue.failOver()
    } else {
      queue.settings = { ...queue.settings, ordering: queue.settings.ordering === 'key' ? 'none' : 'key' }
      queue.isNotified = true
      await model.take(1)
    }
    const { blocked, inFlight, ready, scheduled, waiting } = queue.status
    const counts = [model.offsets('open').length, model.offsets('held').length]
    expect([blocked + ready + scheduled + waiting, inFlight], `counts in step ${step}`).to.deep.equal(counts)
  }
  await queue.time.advance(2_000)
  do {
    await model.settle(model.offsets('held'), 'accept')
    await queue.time.advance(LATENESS_MS)
  } while ((await model.take(500)) > 0)
  expect([model.offsets('open'), queue.pages.size, queue.memory.usedBytes]).to.deep.equal([[], 0, 0])
}

describe('the schedule of a share partition, against a model', () => {
  for (let seed = 1; seed <= 6; seed++) {
    it(`delivers every job, in key order and never early (seed ${seed})${seed > 2 ? ' @slow' : ''}`, () => run(seed))
  }
})
