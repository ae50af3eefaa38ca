// Tests how a ShareFetch request uses the response pool, on virtual time.

import { expect } from 'chai'

import { ShareFetch } from '../../../broker/features/queue/kafka/share-fetch.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { ok } from '../../../src/lib/base/error-code.ts'
import { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { TransferMemory } from '../../../src/lib/base/memory/transfer-memory.ts'
import { FakeTime } from '../../support/fake-time.ts'

const MIB = 1024 * 1024
const LIMITS = { maxWaitMs: 200, maxBytes: 50 * MIB, maxRecords: 500, batchSize: 500, isStrict: false }

describe('memory of a share fetch', () => {
  let time: FakeTime
  let budget: MemoryBudget

  beforeEach(() => {
    time = new FakeTime()
    budget = new MemoryBudget({ clock: time, timers: time }, 32 * MIB, noop)
  })

  /** Returns a fetch from one partition, which has a record of this size. */
  function fetchOf(bytes: number): ShareFetch {
    const quotas = { delayMs: () => 0, perSecond: () => Infinity, record: noop }
    const deps = { clock: time, timers: time, quotas, image: () => ({ offset: 1 }) }
    const acquire = () => Promise.resolve(ok({ count: 1, bytes, confirmed: Promise.resolve(true) }))
    const session = { consumer: { acquire }, partitions: new Map([['t-0', {}]]), ready: new Set() }
    const client = { memory: budget.open('member', noop), signal: new AbortController().signal }
    return new ShareFetch(deps as never, session as never, client as never, time)
  }

  it('is reclaimed from stalled consumers, even if the fetch has a short wait', async () => {
    const stalled: TransferMemory = new TransferMemory(
      budget.open('stalled', () => stalled.close()),
      noop
    )
    for (let count = 0; count < 8; count++) stalled.sending([new Uint8Array(MIB)])
    await time.advance(60_000)
    const fetch = fetchOf(100)
    await time.result(fetch.run(LIMITS, Promise.resolve()))
    expect([fetch.acquisitions.size, budget.usedBytes]).to.deep.equal([1, 0])
  })

  for (const bytes of [100, 3 * MIB]) {
    it(`equals the ${bytes} acquired bytes while acknowledgements are pending`, async () => {
      void fetchOf(bytes).run(LIMITS, new Promise(noop))
      await time.advance(1)
      expect(budget.usedBytes).to.equal(bytes)
    })
  }
})
