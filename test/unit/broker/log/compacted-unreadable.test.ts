// Tests that compaction keeps an unreadable batch and the tombstones after it, and compacts everything else.

import { expect } from 'chai'

import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { walkOffsetsIn } from '../../../../src/lib/records/record.ts'
import { unreadableBatch } from '../../../support/unreadable-batch.ts'
import { cleanerOf, createLogFixture, readAll, UNCLEAN } from './log-fixture.ts'

const batchOf = (key: string, value: string | null) =>
  buildBatch([{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value), headers: [], timestamp: 1 }])

describe('compaction of a log with an unreadable batch', () => {
  it('purges only the tombstones before it', async () => {
    const fixture = await createLogFixture()
    const compaction = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 0 }
    // The tombstone of `a` is in a later segment, which is rewritten separately.
    const log = await fixture.open(UNCLEAN, { segmentBytes: 400, fileDeleteDelayMs: 0, compaction })
    const filler = () => batchOf('filler', 'x'.repeat(300))
    const first = [batchOf('x', 'old'), batchOf('y', null), unreadableBatch(), batchOf('x', 'new'), batchOf('a', null)]
    for (const batches of [[...first, filler()], [filler()], [filler()]]) {
      for (const batch of batches) expect(log.append(batch, 0).ok).to.equal(true)
      await log.flusher.flushNow()
      log.setHighWatermark(log.logEndOffset)
      const limits = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }
      await log.compaction.run(cleanerOf(fixture.deps).cleaning, limits)
    }
    expect(Array.from(walkOffsetsIn(await readAll(log)), ({ offset }) => offset)).to.deep.equal([2, 3, 4, 5, 6, 8, 9])
    expect(fixture.logger.lines.filter(({ text }) => text.includes('keeps an unreadable batch'))).to.have.length(3)
  })
})
