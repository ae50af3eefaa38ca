// Tests a segment read with so many batches that their validation takes several event loop iterations.

import { expect } from 'chai'

import { LogReader } from '../../../../broker/log/log-reader.ts'
import { LogState } from '../../../../broker/log/log-state.ts'
import { SegmentList } from '../../../../broker/log/segment/segment-list.ts'
import { TailCache } from '../../../../broker/log/tail-cache.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { FakeTime } from '../../../support/fake-time.ts'
import { createLogFixture } from './log-fixture.ts'
import { announced, batch, diskWithDir, segmentOf } from './samples.ts'

const BASE = 100
const BATCHES = 2_500
const BATCH_BYTES = batch(0).length
const ALL = { offset: BASE, endOffset: Infinity, maxBytes: Infinity, atLeastOneBatch: true }

const manyBatches = () => Array.from({ length: BATCHES }, (_, index) => batch(BASE + index))

describe('a read of very many batches', () => {
  for (const count of [999, 1_000, 1_001, 2_000, BATCHES]) {
    it(`returns exactly the ${count} batches that fit`, async () => {
      const time = new FakeTime()
      const batches = manyBatches()
      const { segment } = await segmentOf(await diskWithDir(), batches)
      for (const limit of [{ endOffset: BASE + count }, { maxBytes: (count + 1) * BATCH_BYTES - 1 }]) {
        const read = await time.result(Promise.resolve(segment.read({ ...ALL, ...limit }, undefined, time)))
        expect(read.nextOffset).to.equal(BASE + count)
        expect(Buffer.concat(batches.slice(0, count)).equals(read.bytes)).to.equal(true)
      }
    })
  }

  it('stops before a corrupt batch that it finds after yielding', async () => {
    const time = new FakeTime()
    const batches = manyBatches()
    batches[1_500]![BATCH_BYTES - 2]! ^= 1
    const { segment } = await segmentOf(await diskWithDir(), batches)
    const { nextOffset } = await time.result(Promise.resolve(segment.read(ALL, undefined, time)))
    expect(nextOffset).to.equal(BASE + 1_500)
  })

  it('continues in the new segment if compaction replaces and closes the old one', async () => {
    const { deps, disk, time } = await createLogFixture()
    const end = BASE + BATCHES
    const { segment: old } = await segmentOf(disk, manyBatches())
    const { segment: active } = await segmentOf(disk, [], { baseOffset: end })
    const { segment: cleaned } = await segmentOf(disk, [batch(end - 1)], { suffix: '.cleaned' })
    await cleaned.seal()
    const segments = new SegmentList(deps, [old, active])
    time.soon = (resume) => {
      void segments
        .replace(announced([old], cleaned), cleaned, 0)
        .then(() => old.close())
        .then(resume)
    }
    const bounds = { localStartOffset: BASE, highWatermark: end, logEndOffset: end, latestEpoch: 0, epochAt: () => 0 }
    const reader = new LogReader(deps, bounds, new LogState(deps, noop), segments, new TailCache(deps.tailBudget))
    const { bytes, nextOffset } = await reader.read(ALL)
    expect([bytes.length, nextOffset]).to.deep.equal([BATCH_BYTES, end])
  })

  it('yields to the event loop, and restarts if the segment is truncated in the meantime', async () => {
    const { segment } = await segmentOf(await diskWithDir(), manyBatches())
    const timers = new FakeTime()
    timers.soon = (resume) => {
      void segment.truncateTo(BASE + 10).then(resume)
    }
    const { bytes, nextOffset } = await segment.read(ALL, undefined, timers)
    expect([bytes.length, nextOffset]).to.deep.equal([10 * BATCH_BYTES, BASE + 10])
  })
})
