// Tests how partition leaders copy from a source that fails over, compacts, throttles or sends bad data.

import { expect } from 'chai'

import { metadata } from '../../../../../src/lib/kafka/messages/cluster-messages.ts'
import { fetch } from '../../../../../src/lib/kafka/messages/record-messages.ts'
import { baseOffset, batchBytes, setBaseOffset } from '../../../../../src/lib/records/batch.ts'
import { paddingBatch } from '../../../../../src/lib/records/padding.ts'
import { batchesIn } from '../../../../../src/lib/records/record.ts'
import {
  batch,
  compacted,
  IN_TRANSACTION,
  marker,
  mirrorRecord,
  startFetcher,
  type FetcherOptions,
  type SourceView
} from './fetcher-fixture.ts'

const COPIED = '0:a=1 1:b=1 2:c=1'
const COMPACTED = { configs: { 'cleanup.policy': 'compact', 'delete.retention.ms': '1000' } }
const NEVER_PURGED = { configs: { ...COMPACTED.configs, 'delete.retention.ms': String(2 ** 50) } }
/** Longer than it takes to stop a topic. */
const SETTLE_MS = 8_000
const backlog = (count: number) =>
  Array.from({ length: count }, (_, offset) => batch(offset, `k=${'x'.repeat(10_000)}`))

async function caughtUp(options?: FetcherOptions) {
  const rig = await startFetcher(options)
  rig.view.batches = [batch(0, 'a=1'), batch(1, 'b=1 c=1')]
  await rig.time.advance(1_000)
  expect(await rig.copied()).to.equal(COPIED)
  return {
    ...rig,
    /** Changes the source while the mirror is paused. */
    meanwhile: async (change: Partial<SourceView>) => {
      await rig.apply(mirrorRecord('paused'))
      Object.assign(rig.view, change)
      await rig.time.advance(2_000)
      await rig.apply(mirrorRecord('active'))
    },
    expectCopy: async (records: string, stopCode?: string) => {
      await rig.time.advance(SETTLE_MS)
      expect(rig.stops[0]?.code, rig.progress().reason).to.equal(stopCode)
      expect(await rig.copied()).to.equal(records)
    }
  }
}

describe('mirror fetchers', () => {
  it('copies from a trimmed start, across holes and partial batches, and follows the log start', async () => {
    const { copied, progress, source, time, view } = await startFetcher({ startOffset: 40 })
    view.start = 40
    await time.advance(1_000)
    expect(progress()).to.include({ state: 'copying', highWatermark: 40, sourceEndOffset: 40, lagMs: 0 })
    view.batches = [batch(39, 'a=1 b=1'), batch(50, 'c=1')]
    source.alter = (records) => Buffer.concat([records, batch(51, 'd=1').subarray(0, 65)])
    await time.advance(1_000)
    expect(await copied()).to.equal('39:a=1 40:b=1 50:c=1')
    view.start = 50
    await time.advance(1_000)
    expect(progress()).to.include({ state: 'copying', logStartOffset: 50, highWatermark: 51 })
  })

  it('copies by name from a source without topic ids', async () => {
    const { copied, source, time, view } = await startFetcher()
    source.limit(metadata, 9)
    view.batches = [batch(0, 'a=1')]
    await time.advance(1_000)
    expect(await copied()).to.equal('0:a=1')
    expect(source.requestsOf(fetch)[0]!.topics[0]!.topic).to.equal('orders')
  })

  describe('continues', () => {
    it('after a failover with a lower high watermark', async () => {
      const { expectCopy, progress, view } = await caughtUp()
      Object.assign(view, { leader: 2, epoch: 1, highWatermark: 1 })
      await expectCopy(COPIED)
      expect(progress().reason).to.contain('high watermark 1')
      view.highWatermark = undefined
      view.batches.push(batch(3, 'd=1'))
      await expectCopy(`${COPIED} 3:d=1`)
    })

    it('after only a replaced leader with a shorter log was reachable', async () => {
      const { expectCopy, progress, reelect, source, view } = await caughtUp()
      source.stale.set(1, { ...view, batches: [batch(0, 'a=1')] })
      Object.assign(view, { leader: 2, epoch: 1, isr: [2] })
      source.down.add(2)
      await reelect()
      await expectCopy(COPIED)
      source.down.clear()
      await expectCopy(COPIED)
      expect(progress().state).to.equal('copying')
    })

    it('when a replaced leader keeps responding without errors', async () => {
      const { expectCopy, source, view } = await caughtUp()
      source.stale.set(1, { ...view })
      Object.assign(view, { leader: 2, epoch: 1, batches: [...view.batches, batch(3, 'd=1')] })
      await expectCopy(`${COPIED} 3:d=1`)
    })

    for (const [what, rest] of [
      ['part', [compacted(batch(1, 'b=1 c=1'), 1)]],
      ['all', []]
    ] as const) {
      it(`after compaction has removed ${what} of the last batch and later records`, async () => {
        const { expectCopy, meanwhile } = await caughtUp(COMPACTED)
        await meanwhile({ epoch: 1, epochEnd: 3, batches: [batch(0, 'a=1'), ...rest, batch(9, 'c=2 b')] })
        await expectCopy(`${COPIED} 9:c=2 10:b=`)
      })
    }

    it('under a new local leader after compaction has removed an open transaction, but no marker', async () => {
      const { expectCopy, meanwhile, reelect, time, view } = await caughtUp(NEVER_PURGED)
      const before = [...view.batches]
      view.batches.push(batch(3, 'd=1', IN_TRANSACTION))
      await time.advance(1_000)
      await meanwhile({ batches: [...before, marker(5, 'COMMIT'), batch(6, 'd=2')] })
      await reelect()
      await expectCopy(`${COPIED} 3:d=1 6:d=2`)
    })

    it('once the marker of a compacted transaction is below the last stable offset', async () => {
      const { expectCopy, meanwhile, time, view } = await caughtUp(COMPACTED)
      const before = [...view.batches]
      view.batches.push(batch(3, 'd=1', IN_TRANSACTION))
      await time.advance(1_000)
      await meanwhile({ stableOffset: 6, batches: [...before, batch(5, 'e=1'), marker(7, 'ABORT')] })
      await expectCopy(`${COPIED} 3:d=1`)
      view.stableOffset = undefined
      await expectCopy(`${COPIED} 3:d=1 5:e=1`)
    })

    it('if a source that is a copy itself has padding in place of the last batch', async () => {
      const { expectCopy, meanwhile } = await caughtUp(COMPACTED)
      await meanwhile({ batches: [batch(0, 'a=1'), paddingBatch(1, 9, 0), batch(9, 'b=2 c=2')] })
      await expectCopy(`${COPIED} 9:b=2 10:c=2`)
    })

    it('if compaction removes a batch after a gap before its offset is confirmed', async () => {
      const { expectCopy, source, view } = await caughtUp(NEVER_PURGED)
      const removed = batch(5, 'd=1')
      view.batches.push(removed)
      source.alter = (records) => {
        if (records.equals(removed)) view.batches = [...view.batches.slice(0, -1), batch(7, 'd=2')]
        return records
      }
      await expectCopy(`${COPIED} 7:d=2`)
    })

    it('after the source has deleted exactly what was copied', async () => {
      const { expectCopy, meanwhile } = await caughtUp()
      await meanwhile({ start: 3, batches: [batch(3, 'd=1')] })
      await expectCopy('3:d=1')
    })

    it('after a single corrupt response and a lost session', async () => {
      const { expectCopy, source, view } = await caughtUp()
      let count = 0
      source.alter = (records) => (count++ === 0 ? records.fill(9, 62) : records)
      source.sessions.clear()
      view.batches.push(batch(3, 'd=1'))
      await expectCopy(`${COPIED} 3:d=1`)
    })

    it('after the source was unreachable, another cluster, or throttling, and reports each', async () => {
      const { expectCopy, progress, source, view } = await caughtUp()
      const expectReason = async (text: string) => {
        await expectCopy(COPIED)
        expect(progress().reason).to.contain(text)
        expect(progress().lagMs).to.be.at.least(SETTLE_MS)
      }
      source.down.add(1).add(2)
      await expectReason('refused')
      view.batches.push(batch(3, 'd=1'))
      source.down.clear()
      source.clusterId = 'impostor'
      await expectReason('impostor')
      Object.assign(source, { clusterId: 'source-cluster', throttleTimeMs: 2_000 })
      const fetches = source.requestsOf(fetch).length
      await expectReason('quota')
      expect(source.requestsOf(fetch).length - fetches).to.be.at.most(5)
      source.throttleTimeMs = 0
      await expectCopy(`${COPIED} 3:d=1`)
    })
  })

  describe('stops the topic', () => {
    const first = batch(0, 'a=1')
    const cases: Record<string, [string, Partial<SourceView>]> = {
      'deletes uncopied records': ['gap', { start: 4, batches: [batch(4, 'e=1')] }],
      're-creates it': ['recreated', { topicId: 'c'.repeat(32) }],
      'loses a batch': ['truncated', { batches: [first] }],
      'ends one record early': ['truncated', { batches: [first, batch(1, 'x=1')] }],
      'replaces the last batch': ['truncated', { batches: [first, batch(1, 'b=1 c=2'), batch(3, 'd=1')] }],
      'regrows with other batches': ['truncated', { batches: [first, batch(1, 'x=1 y=1 z=1')] }],
      'purges a needed tombstone': ['purged', { batches: [batch(1, 'b=1 c=1'), batch(4, 'd=1')] }]
    }
    for (const [what, [code, change]] of Object.entries(cases)) {
      it(`if the source ${what}, even under a new local leader`, async () => {
        const { expectCopy, meanwhile, reelect } = await caughtUp(COMPACTED)
        await meanwhile(change)
        await reelect()
        await expectCopy(COPIED, code)
      })
    }

    for (const [what, batches] of [
      ['replaced', [batch(0, 'x=1'), batch(3, 'a=2 b=2 c=2')]],
      ['lost', [first, batch(3, 'd=1')]]
    ] as const) {
      it(`if the source has ${what} records, and a new local leader has no last batch to compare`, async () => {
        const { expectCopy, meanwhile, reelect } = await caughtUp(NEVER_PURGED)
        await meanwhile({ epoch: 1, batches: [...batches] })
        await reelect()
        await expectCopy(COPIED, 'truncated')
      })
    }

    it('if a tombstone was purged under a cleanup.policy that the copy does not have', async () => {
      const { expectCopy, meanwhile } = await caughtUp({ configs: { 'delete.retention.ms': '1000' } })
      await meanwhile({ batches: [batch(1, 'b=1 c=1'), batch(4, 'd=1')] })
      await expectCopy(COPIED, 'purged')
    })

    it('if the marker of a transaction that began before an empty copy is gone', async () => {
      const { expectCopy, meanwhile, time, view } = await caughtUp(COMPACTED)
      view.batches.push(batch(3, 'd=1', IN_TRANSACTION))
      await time.advance(1_000)
      view.start = 4
      await time.advance(1_000)
      await meanwhile({ batches: [batch(5, 'e=1')] })
      await expectCopy('', 'purged')
    })

    for (const [what, wrongOffset, firstResponse] of [
      ['too high', 6, 9],
      ['too high, at the end of a response', 6, 2],
      ['too low', 0, 9]
    ] as const) {
      it(`at a base offset that is within the log, but ${what}`, async () => {
        const { expectCopy, source, view } = await caughtUp()
        view.batches.push(...[3, 4, 5, 6, 7].map((offset) => batch(offset, `d=${offset}`)))
        let responses = 0
        source.alter = (records) => {
          const positions = [...batchesIn(records)]
          for (const at of positions) if (baseOffset(records, at) === 4) setBaseOffset(records, at, wrongOffset)
          return responses++ === 0 ? records.subarray(0, positions[firstResponse]) : records
        }
        await expectCopy(`${COPIED} 3:d=3`, 'corrupt')
      })
    }

    for (const [where, wrongOffset] of [
      ['within', 5],
      ['at the end of', 6]
    ] as const) {
      it(`before a batch that arrives alone, with a wrong base offset ${where} the log`, async () => {
        const { expectCopy, source, view } = await caughtUp()
        view.batches.push(...[3, 4, 5, 6].map((offset) => batch(offset, `d=${offset}`)))
        source.alter = (records) => {
          if (records.length === 0) return records
          return baseOffset(records) === 3
            ? Buffer.from(batch(wrongOffset, 'd=3'))
            : records.subarray(0, batchBytes(records))
        }
        await expectCopy(COPIED, 'corrupt')
      })
    }

    it('if the initial copy moves to a replica that has already purged a tombstone', async () => {
      const { stops, time, view } = await startFetcher({ configs: { 'cleanup.policy': 'compact' } })
      Object.assign(view, { batches: [batch(0, 'a=1')], highWatermark: 3 })
      await time.advance(1_000)
      Object.assign(view, { leader: 2, epoch: 1, batches: [batch(2, 'b=1')] })
      await time.advance(SETTLE_MS)
      expect(stops[0]?.code).to.equal('purged')
    })

    it('if only the leader epoch shows a truncation', async () => {
      const { expectCopy, meanwhile } = await caughtUp()
      await meanwhile({ epoch: 1, epochEnd: 1, start: 3, batches: [batch(3, 'd=1')] })
      await expectCopy(COPIED, 'truncated')
    })

    it('if the marker of an open transaction is gone', async () => {
      const { expectCopy, meanwhile, time, view } = await caughtUp(COMPACTED)
      const before = [...view.batches]
      view.batches.push(batch(3, 'd=1', IN_TRANSACTION))
      await time.advance(1_000)
      await meanwhile({ batches: [...before, batch(5, 'd=2', IN_TRANSACTION), marker(6, 'COMMIT')] })
      await expectCopy(`${COPIED} 3:d=1`, 'purged')
    })

    for (const [what, code, at] of [
      ['a wrong checksum', 'corrupt', 66],
      ['an old format', 'old-format', 16],
      ['a wrong length', 'corrupt', 11]
    ] as const) {
      it(`at a batch with ${what}, after copying the batches before it`, async () => {
        const { expectCopy, stops, view } = await caughtUp()
        view.batches.push(batch(3, 'd=1'), batch(4, 'e=1').fill(1, at, at + 1), batch(5, 'f=1'))
        await expectCopy(`${COPIED} 3:d=1`, code)
        expect(stops[0]!.reason).to.contain("partition 0: the source's batch at offset 4")
      })
    }

    it('at a corrupt base offset, which no checksum covers', async () => {
      const { expectCopy, source, view } = await caughtUp()
      const next = batch(3, 'd=1')
      view.batches.push(next)
      source.alter = (records) => {
        setBaseOffset(records, records.length - next.length, 1_027)
        return records
      }
      await expectCopy(COPIED, 'corrupt')
    })
  })

  it('reports, and does not skip, offsets for which the source returns nothing', async () => {
    const { expectCopy, progress, view } = await caughtUp(COMPACTED)
    view.highWatermark = 9
    await expectCopy(COPIED)
    expect(progress()).to.include({ logEndOffset: 3, reason: 'the source returns no records for offsets 3 to 8' })
  })

  it('lists no idle partition, and releases everything when paused', async () => {
    const { apply, memory, progress, source, time } = await caughtUp({ replicas: [[1], [1], [1]] })
    expect(source.requestsOf(fetch).at(-1)).to.deep.include({ topics: [], maxBytes: 65_536 })
    await apply(mirrorRecord('paused'))
    await time.advance(1_000)
    expect([progress().state, source.connectionCount, memory.usedBytes]).to.deep.equal(['paused', 0, 0])
  })

  it('shares the rate among partitions, even without sessions, and applies a new rate', async () => {
    const { apply, progress, source, time, view } = await startFetcher({ replicas: [[1], [1]] })
    await apply(mirrorRecord('active', 100_000))
    source.hasSessions = false
    view.batches = backlog(100)
    await time.advance(10_000)
    for (const index of [0, 1]) expect(progress(index).logEndOffset).to.be.within(45, 55)
    expect(progress().bytesPerSecond).to.be.within(40_000, 60_000)
    await apply(mirrorRecord('active'))
    await time.advance(500)
    expect(progress().logEndOffset).to.equal(100)
  })

  it('holds back only the partition whose followers do not keep up', async () => {
    const { progress, time, view } = await startFetcher({ replicas: [[1, 2], [1]] })
    view.batches = backlog(100)
    await time.advance(3_000)
    expect(progress(0).logEndOffset).to.be.within(1, 45)
    expect(progress(0).reason).to.contain('in sync')
    expect(progress(1).highWatermark).to.equal(100)
  })

  it('waits for the memory budget', async () => {
    const { memory, progress, time, view } = await startFetcher()
    const leases = [1, 2].map(() => memory.open('producer', () => {}).holdRequest(3_000_000))
    view.batches = backlog(100)
    await time.advance(2_000)
    expect(progress().logEndOffset).to.be.within(1, 7)
    for (const lease of leases) lease.release()
    await time.advance(1_000)
    expect(progress().logEndOffset).to.equal(100)
  })
})
