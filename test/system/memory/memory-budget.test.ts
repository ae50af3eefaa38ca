// Tests the fairness and the deadlines of the memory budget on virtual time.

import { expect } from 'chai'

import { ReadMemory } from '../../../broker/replica/fetch/read-memory.ts'
import { budgetBytes, tailCacheBytes } from '../../../broker/wiring/memory.ts'
import { noop } from '../../../src/lib/base/async.ts'
import { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { ALLOWANCE_BYTES } from '../../../src/lib/base/memory/memory-pool.ts'
import { TransferMemory } from '../../../src/lib/base/memory/transfer-memory.ts'
import { FakeTime } from '../../support/fake-time.ts'

const MIB = 1024 * 1024

describe('memory budget', () => {
  let time: FakeTime
  let budget: MemoryBudget
  let events: string[]
  const opened: TransferMemory[] = []

  function open(name: string): TransferMemory {
    const transfers: TransferMemory = new TransferMemory(
      budget.open(name, () => transfers.close()),
      () => events.push(`resume ${name}`)
    )
    opened.push(transfers)
    return transfers
  }

  function begin(name: string, mib: number): TransferMemory {
    const transfers = open(name)
    transfers.admit(mib * MIB, ALLOWANCE_BYTES)
    return transfers
  }

  beforeEach(() => {
    time = new FakeTime()
    events = []
    // The pools have 4 MiB for ordinary requests, 13 MiB for large ones and 8 MiB for responses.
    budget = new MemoryBudget({ clock: time, timers: time }, 32 * MIB, (name) => events.push(`evict ${name}`))
  })

  afterEach(async () => {
    for (const transfers of opened.splice(0)) transfers.close()
    await time.advance(1)
    expect(budget.usedBytes).to.equal(0)
  })

  it('takes the buffers for a bucket out of the pools', () => {
    const pooled = ({ pools }: MemoryBudget) => Object.values(pools).reduce((sum, pool) => sum + pool.limitBytes, 0)
    const shared = new MemoryBudget({ clock: time, timers: time }, budget.bytes, () => {}, true)
    expect(shared.remoteTransferBytes).to.equal(6 * MIB)
    expect(pooled(shared) + shared.remoteTransferBytes + shared.remoteCacheBytes).to.equal(pooled(budget))
  })

  it('defaults to half of the memory limit, up to 2 GiB', () => {
    expect([budgetBytes(-1, 1024 * MIB), budgetBytes(-1), budgetBytes(64 * MIB, MIB)]).to.deep.equal([
      512 * MIB,
      2048 * MIB,
      64 * MIB
    ])
  })

  it('limits the tail cache, unless only the cache size is configured', () => {
    const mibOf = (cacheMib: number, configured: number) =>
      tailCacheBytes({ 'log.tail.cache.bytes': cacheMib * MIB, 'memory.budget.bytes': configured }, budget) / MIB
    expect([mibOf(32, -1), mibOf(512, 32 * MIB), mibOf(512, -1)]).to.deep.equal([4, 4, 512])
  })

  it('reserves nothing for a length prefix', () => {
    expect([open('a').admit(100 * MIB, 10), budget.usedBytes]).to.deep.equal([true, 0])
  })

  it('admits requests above the whole budget one at a time, without delaying ordinary ones', async () => {
    const first = begin('a', 100)
    begin('b', 100)
    expect(open('c').admit(MIB, ALLOWANCE_BYTES)).to.equal(true)
    await time.advance(1)
    const lease = first.received(100 * MIB)
    first.close()
    await time.advance(1)
    expect(events).to.deep.equal(['resume a'])
    lease.release()
    await time.advance(1)
    expect(events).to.deep.equal(['resume a', 'resume b'])
  })

  it('evicts a stalled sender only when another client waits', async () => {
    begin('stalled', 9)
    await time.advance(60_000)
    expect(events).to.deep.equal([])
    begin('healthy', 9)
    await time.advance(1_000)
    expect(events).to.deep.equal(['evict stalled', 'resume healthy'])
  })

  it('evicts a sender that trickles, but not one that is merely slow', async () => {
    const slow = begin('slow', 6)
    const trickling = begin('trickling', 6)
    begin('waiting', 9)
    for (let second = 1; second <= 20; second++) {
      await time.advance(1_000)
      slow.admit(6 * MIB, ALLOWANCE_BYTES + second * 250_000)
      trickling.admit(6 * MIB, ALLOWANCE_BYTES + second * 1_000)
    }
    expect(events).to.deep.equal(['evict trickling'])
  })

  it('evicts a large request that is parked, but not an ordinary long poll', async () => {
    const leases = [open('poll').received(200), open('padded').received(2 * MIB)]
    begin('waiting', 2)
    await time.advance(9_000)
    expect(events).to.deep.equal([])
    await time.advance(2_000)
    expect(events).to.deep.equal(['evict padded'])
    for (const lease of leases) lease.release()
  })

  it('admits a large request while small long polls fill the pool', async () => {
    const polls = Array.from({ length: 200 }, () => open('poll').received(60_000))
    const first = begin('first', 1)
    begin('second', 1)
    await time.advance(1_000)
    first.close()
    await time.advance(1)
    for (const lease of polls) lease.release()
    expect(events).to.deep.equal(['resume first', 'resume second'])
  })

  it('evicts nobody because of appends that wait for replication', async () => {
    begin('sending', 1)
    const appends = Array.from({ length: 100 }, () => open('appending').received(100_000))
    for (const lease of appends) lease.clearDeadline()
    await time.advance(1_000)
    for (const lease of appends) lease.release()
    expect(events).to.deep.equal([])
  })

  it('serves an established client before a crowd of new ones', async () => {
    const established = open('established')
    established.received(MIB).release()
    const crowd = Array.from({ length: 20 }, (_, index) => begin(`new ${index}`, 1))
    established.admit(MIB, ALLOWANCE_BYTES)
    for (const one of crowd.slice(0, 2)) one.close()
    await time.advance(1)
    expect(events).to.deep.equal(['resume established', 'resume new 4'])
  })

  it('shrinks and delays reads while responses are unread, and then evicts a stalled reader', async () => {
    for (let index = 0; index < 8; index++) open(`stalled ${index}`).sending([new Uint8Array(MIB)])
    const read = new ReadMemory(open('healthy').client)
    expect([read.bytesMax, read.admit(1_000), read.admit(MIB)]).to.deep.equal([ALLOWANCE_BYTES, true, false])
    expect(await time.result(read.awaitTurn(time, new AbortController().signal))).to.equal(true)
    expect([events, read.admit(MIB)]).to.deep.equal([['evict stalled 0'], true])
    read.release()
  })

  it('gives no grace period to responses that are far beyond the limit', async () => {
    for (let index = 0; index < 30; index++) open('stalled').sending([new Uint8Array(MIB)], noop)
    await time.advance(300)
    expect(budget.usedBytes).to.equal(16 * MIB)
  })
})
