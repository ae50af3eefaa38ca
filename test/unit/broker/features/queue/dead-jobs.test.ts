// Tests that the dead jobs of a share partition neither vanish nor stop it, when their letters or their index are in trouble.

import { expect } from 'chai'

import {
  decodeDeliveryState,
  encodeDeliveryState,
  PageKind,
  totalsOf
} from '../../../../../broker/group/share/delivery-state.ts'
import type { ShareGroupSettings } from '../../../../../broker/group/share/share-settings.ts'
import type { StoredTopic } from '../../../../../broker/group/share/stored-states.ts'
import { exportState } from '../../../../../broker/features/queue/admin/exported-state.ts'
import { FIRST_CHUNK_PAGE, SpilledIndex } from '../../../../../broker/features/queue/dead/spilled-index.ts'
import { listHeldLetters } from '../../../../../broker/features/queue/hold/letter-holds.ts'
import { retryShareJob } from '../../../../../broker/features/queue/jobs/job-changes.ts'
import { valueOf } from '../../../../../src/lib/base/error-code.ts'
import { MemoryLetters } from './memory-letters.ts'
import { repeat, VirtualQueue } from './schedule/virtual-queue.ts'

const BROKER_BYTES = 64 * 1024 * 1024
const range = (length: number) => Array.from({ length }, (_, index) => index)

describe('dead jobs of a share partition', () => {
  let letters: MemoryLetters
  let queue: VirtualQueue
  afterEach(() => queue[Symbol.asyncDispose]())

  async function start(settings: Partial<ShareGroupSettings> = {}, level = 3): Promise<void> {
    letters = new MemoryLetters()
    queue = await VirtualQueue.start({ keepsDeadJobs: true, copiesDeadLetters: true, ...settings }, level)
    queue.letters = letters.topics
    await queue.failOver()
  }

  async function reject(count: number): Promise<void> {
    await queue.add(repeat(count, {}))
    await queue.time.settle()
    await queue.settle(await queue.take(count), 'reject')
    await queue.time.advance(100)
  }

  /** Leaves 3,000 dead jobs, on a broker whose other partitions have used up the memory for indexes. */
  async function overflow(): Promise<void> {
    await start()
    letters.topics.indexMemory.bytes = BROKER_BYTES
    for (let round = 0; round < 6; round++) await reject(500)
    expect(queue.status).to.include({ deadLetters: 3_000, deadPending: 0 })
    expect(letters.topics.indexMemory.bytes - BROKER_BYTES).to.be.below(20_000)
  }

  /** Redrives `count` jobs in steps, and rejects each of them again. */
  async function redriveAndReject(count: number): Promise<number[]> {
    const offsets: number[] = []
    for (let step = 0; step < 10 && offsets.length < count; step++) {
      await queue.redrive(Math.min(700, count - offsets.length))
      const taken = await queue.take(700)
      await queue.settle(taken, 'reject')
      await queue.time.advance(100)
      offsets.push(...taken)
    }
    return offsets
  }

  /** Leaves a dead job that is due in a minute at offset 0, and a plain one at offset 1. */
  async function rejectEarly(): Promise<void> {
    await start({ isDelayEnabled: false })
    await queue.add([{ delayMs: 60_000 }, {}])
    await queue.settle(await queue.take(2), 'reject')
    await queue.time.advance(100)
    queue.settings = { ...queue.settings, isDelayEnabled: true }
  }

  for (const source of ['record', 'letter', 'unindexed record']) {
    it(`keep the due time of their ${source} in a redrive`, async () => {
      await rejectEarly()
      if (source === 'letter') await queue.trimTo(2)
      else letters.expire()
      if (source === 'unindexed record') await queue.requeue(0)
      await queue.redrive(10)
      await queue.failOver()
      await queue.time.advance(59_000)
      expect(await queue.take(2)).to.deep.equal([1])
      await queue.time.advance(1_000)
      expect(await queue.take(2)).to.deep.equal([0])
    })
  }

  for (const source of ['record', 'letter', 'ordered record']) {
    it(`are dead again after a redrive if their ${source} has a due time in microseconds`, async () => {
      await start(
        { isDelayEnabled: true, ...(source === 'ordered record' && { ordering: 'key', blocksKeyOnDead: true }) },
        4
      )
      await queue.add([{ key: 'k', delayMs: 1.8e15 }])
      await queue.time.advance(200)
      const reason = async () => (await queue.time.result((await queue.view()).dead.letterOf(0)))?.headers.message
      const original = await reason()
      if (source === 'letter') await queue.trimTo(1)
      if (source === 'ordered record') await queue.add([{ key: 'k' }])
      await queue.redrive(10)
      await queue.time.advance(200)
      expect(queue.status).to.include({ scheduled: 0, deadLetters: 1 })
      expect(await reason())
        .to.equal(original)
        .and.include('10 years')
      expect(await queue.take(2)).to.deep.equal([])
      await queue.time.result(retryShareJob(await queue.view(), 0))
      expect(await queue.take(2)).to.deep.equal([0])
    })
  }

  it('reads the spilled index that the topic had before a rollback', async () => {
    await start()
    const indexOf = (topicId: string) =>
      new SpilledIndex(
        letters.topics,
        { groupId: 'q', topic: 't', topicId, partition: 0, logStartOffset: () => 0 },
        () => {}
      )
    const entries = [{ offset: 5, letter: { topicId: 'id', partition: 0, offset: 7 }, hasCopy: true }]
    const old = indexOf('old')
    ;(await old.write(entries, 0))()
    const restored = indexOf('source')
    restored.loadPage(FIRST_CHUNK_PAGE, old.encodePage(FIRST_CHUNK_PAGE)!)
    expect((await restored.openOldest())!.oldest(1)[0]).to.include({ hasCopy: false })
    letters.formerIds = ['old']
    expect((await restored.openOldest())!.oldest(1)).to.deep.equal(entries)
  })

  it('run before their due time if an operator retries them', async () => {
    await rejectEarly()
    await queue.time.result(retryShareJob(await queue.view(), 0))
    expect(await queue.take(2)).to.deep.equal([0])
  })

  it('are a recorded loss if their only copy is deleted after a redrive', async () => {
    await start({ isHoldEnabled: true })
    await reject(1)
    await queue.trimTo(1)
    await queue.redrive(1)
    letters.state = 'purged'
    expect(await queue.take(1)).to.deep.equal([])
    await queue.time.advance(3_000)
    expect(queue.losses).to.have.length(1)
    expect(queue.losses[0]).to.include({ cause: 'letter-deleted', fromOffset: 0, toOffset: 1 })
    expect(queue.status).to.include({ ready: 0 })
  })

  it('hold their letters from the first unfinished one, and all letters in a state of release 0.4', async () => {
    await start({ isHoldEnabled: true })
    const heldBy = async (state: typeof queue.stored) => {
      const stored = { group: 'g', topicId: 'jobs', records: [{ state: encodeDeliveryState(state, 1) }] }
      const deps = { timers: queue.time, image: letters.image, settingsOf: () => queue.settings as ShareGroupSettings }
      const held = await queue.time.result(listHeldLetters(deps, [stored as unknown as StoredTopic]))
      return held.flatMap((one) => one.letters.map(({ offset }) => offset))
    }
    await reject(3)
    expect(await heldBy(queue.stored)).to.deep.equal([])
    await queue.redrive(3)
    await queue.settle(await queue.take(2), 'accept')
    await queue.time.advance(15_000)
    expect(await heldBy(queue.stored)).to.deep.equal([2])
    const pages = queue.stored.pages!.map((totals) => ({ ...totals, counts: totals.counts.slice(0, 1) }))
    expect(await heldBy({ ...queue.stored, pages })).to.deep.equal([0, 0])
    await queue.settle(await queue.take(1), 'accept')
    expect(await heldBy(queue.stored)).to.deep.equal([])
  })

  it('are a recorded loss if their record is deleted during their last attempt', async () => {
    await start({ isHoldEnabled: true })
    await queue.add([{}])
    await queue.time.settle()
    const running = await queue.take(1)
    await queue.trimTo(1)
    await queue.settle(running, 'reject')
    await queue.time.advance(100)
    expect(queue.losses[0]).to.include({ cause: 'deleted', fromOffset: 0, toOffset: 1 })
  })

  it('stay while either their record or their internal copy exists', async () => {
    await start()
    await reject(3)
    letters.expire()
    await queue.trimTo(1)
    expect(await queue.redrive(10)).to.deep.include({ expired: 1, offsets: [1, 2] })
    expect(await queue.take(3)).to.deep.equal([1, 2])
  })

  it('are sent back once by a step that is repeated, even after a failover and the steps of another redrive', async () => {
    await start({ copiesDeadLetters: false }, 5)
    await reject(30)
    await queue.trimTo(1)
    const step = { redriveId: 1, position: 0 }
    const { deleted, redriven } = await queue.redrive(3, step)
    expect([deleted.map(({ offset }) => offset), redriven]).to.deep.equal([[0], 2])
    for (const position of range(20)) await queue.redrive(1, { redriveId: 2, position })
    await queue.time.advance(100)
    await queue.failOver()
    const repeated = await queue.redrive(3, step)
    expect(repeated).to.deep.include({ redriven, offsets: [] })
    expect(repeated.deleted.map(({ letter }) => letter)).to.deep.equal(deleted.map(({ letter }) => letter))
    expect((await queue.redrive(1, { redriveId: 2, position: 5 })).fault?.message).to.contain('past this cursor')
    expect(queue.status).to.include({ deadLetters: 7 })
  })

  it('keep the steps of eight redrives, and store none below feature level 5', async () => {
    const storedSteps = async (level: number) => {
      await start({}, level)
      await reject(20)
      for (const redriveId of range(20)) await queue.redrive(1, { redriveId, position: 0 })
      await queue.time.advance(100)
      expect(await queue.redrive(1, { redriveId: 19, position: 0 })).to.include({ redriven: 1 })
      return [...queue.pages.values()].filter(({ kind }) => kind === PageKind.redriveSteps).length
    }
    expect(await storedSteps(4)).to.equal(0)
    await queue[Symbol.asyncDispose]()
    expect(await storedSteps(5)).to.equal(8)
    const exported = valueOf(decodeDeliveryState(valueOf(exportState(encodeDeliveryState(queue.stored, 1))).bytes))
    expect(totalsOf(exported, PageKind.redriveSteps), 'a mirror of release 0.5 would reject them').to.equal(undefined)
  })

  it('stay after a reset to an offset whose record is deleted', async () => {
    await start()
    await reject(3)
    await queue.trimTo(2)
    await queue.resetTo(0)
    expect(queue.status).to.include({ deadLetters: 2, ready: 1 })
  })

  it('go to another partition of the internal topic while theirs is offline', async () => {
    await start()
    await reject(1)
    letters.setLeader(-1)
    await reject(1)
    expect(queue.status).to.include({ deadLetters: 2, deadPending: 0 })
  })

  it('do not replace a topic that a client has created under the internal name', async () => {
    await start()
    letters.configs.clear()
    await reject(1)
    expect(queue.status.deadLetterFault?.message).to.contain('feature level 3 needs')
  })

  for (const ordering of ['none', 'key'] as const) {
    it(`are dead again if their copies stay offline after a redrive, with ordering ${ordering}`, async () => {
      await start({ ordering })
      await reject(3)
      await queue.trimTo(2)
      await queue.redrive(10)
      letters.setLeader(-1)
      await queue.add([{}])
      await queue.take(5).catch(() => undefined)
      await queue.time.advance(15_000)
      expect(await queue.take(5)).to.deep.equal([2, 3])
      expect((await queue.redrive(10)).fault?.message).to.contain('unavailable')
      expect(queue.status).to.include({ deadLetters: 2 })
      letters.setLeader(1)
      await queue.redrive(10)
      await queue.time.advance(2_000)
      expect(await queue.take(5)).to.deep.equal([0, 1])
    })
  }

  for (const state of ['live', 'purged'] as const) {
    it(`stay while the topic with their only copies is deleted, until it is ${state}`, async () => {
      await start()
      await reject(3)
      await queue.trimTo(3)
      await queue.redrive(2)
      letters.state = 'deleted'
      await queue.take(5).catch(() => undefined)
      await queue.time.advance(15_000)
      expect((await queue.redrive(10)).fault?.hint).to.contain('undelete or purge')
      expect(queue.status).to.include({ deadLetters: 3 })
      letters.state = state
      await queue.redrive(10)
      await queue.time.advance(2_000)
      expect(await queue.take(5)).to.deep.equal(state === 'live' ? [0, 1, 2] : [])
      expect(queue.status).to.include({ deadLetters: 0 })
    })
  }

  it('are counted and redriven once each beyond the memory for their index', async () => {
    await overflow()
    await queue.trimTo(10)
    await queue.failOver()
    expect(await redriveAndReject(3_000)).to.deep.equal(range(3_000))
    expect(queue.status).to.include({ deadLetters: 3_000 })
  })

  it('stay while their records exist beyond the memory for their index', async () => {
    await overflow()
    letters.expire()
    await queue.trimTo(10)
    await queue.time.advance(10_000)
    await queue.failOver()
    expect(queue.status).to.include({ deadLetters: 2_990 })
    expect(await redriveAndReject(2_990)).to.deep.equal(range(3_000).slice(10))
  })

  it('follow a reset and expire beyond the memory for their index', async () => {
    await overflow()
    await queue.resetTo(1_200)
    expect(queue.status).to.include({ deadLetters: 1_200 })
    await queue.failOver()
    letters.expire()
    await queue.trimTo(1_200)
    expect(await queue.redrive(10)).to.deep.include({ expired: 1_200, offsets: [] })
    expect(letters.topics.indexMemory.bytes).to.equal(BROKER_BYTES)
  })

  it('stop their partition until the end of an upgrade, if too many have run out of attempts', async () => {
    await start({ maxRecordLocks: 10, deliveryCountLimit: 1 }, 2)
    await queue.add(repeat(50, {}))
    await queue.time.settle()
    for (const index of range(40)) await queue.settle(await queue.take(1), index % 2 === 0 ? 'accept' : 'release')
    await queue.failOver()
    expect(await queue.take(1)).to.deep.equal([])
    expect(queue.status).to.include({ deadPending: 20, ready: 10 })
    expect(queue.status.deadLetterFault?.message).to.contain('share.partition.max.record.locks=10')
    await queue.finalize()
    await queue.time.until('the letters are written', () => queue.status.deadLetters === 20)
    expect(await queue.take(1)).to.deep.equal([40])
  })

  it('never stop Kafka consumers that have inherited some during an upgrade', async () => {
    await start({ maxRecordLocks: 10, deliveryCountLimit: 1 }, 2)
    await queue.add(repeat(80, {}))
    await queue.time.settle()
    for (const index of range(80)) {
      if (index === 30) {
        queue.protocol = 'kafka'
        await queue.failOver()
      }
      expect(await queue.take(1)).to.deep.equal([index])
      await queue.settle([index], index % 2 === 0 ? 'accept' : 'release')
    }
    expect(queue.status).to.include({ deadPending: 15 })
  })

  it('stay pending while even the spilled indexes have no memory', async () => {
    await start()
    letters.topics.indexMemory.bytes = 2 * BROKER_BYTES
    let rejected = 0
    for (; rejected < 12_000 && queue.status.deadLetterFault === undefined; rejected += 250) {
      await queue.add(repeat(500, {}))
      await queue.time.settle()
      const offsets = await queue.take(500)
      for (const [parity, type] of (['accept', 'reject'] as const).entries())
        await queue.settle(
          offsets.filter((offset) => offset % 2 === parity),
          type
        )
      await queue.time.advance(100)
    }
    expect(queue.status.deadLetterFault?.message).to.contain(`limit of ${2 * BROKER_BYTES} bytes`)
    expect(letters.topics.indexMemory.bytes - 2 * BROKER_BYTES).to.be.below(50_000)
    letters.topics.indexMemory.bytes -= BROKER_BYTES
    await queue.time.advance(5_000)
    expect(queue.status).to.include({ deadLetters: rejected, deadPending: 0 })
  })

  it('include a job whose record is gone before its next attempt', async () => {
    await start()
    await queue.add([{}])
    await queue.time.settle()
    await queue.settle(await queue.take(1), 'release', 0, 'failed')
    await queue.trimTo(1)
    await queue.time.advance(100)
    expect(queue.status).to.include({ deadLetters: 1 })
  })

  it('wait for the end of an upgrade without using up the locks', async () => {
    await start({ maxRecordLocks: 10 }, 2)
    for (let round = 0; round < 5; round++) await reject(10)
    // Of the 11 ranges that these leave, the smallest and oldest one is discarded.
    await queue.add(repeat(20, {}))
    await queue.time.settle()
    for (const index of range(20)) await queue.settle(await queue.take(1), index % 2 === 0 ? 'accept' : 'reject')
    await queue.failOver()
    expect(queue.status).to.include({ deadPending: 59, ready: 0 })
    await queue.finalize()
    await queue.time.until('the letters are written', () => queue.status.deadLetters === 59)
  })
})
