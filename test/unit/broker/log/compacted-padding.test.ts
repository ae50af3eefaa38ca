// Tests which padding compaction keeps.

import { expect } from 'chai'

import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { isPadding, paddingBatch } from '../../../../src/lib/records/padding.ts'
import { createDataDirFixture, orders, readAll, split } from './log-fixture.ts'

const COMPACTION = { minDirtyRatio: 1, minLagMs: 0, maxLagMs: Number.MAX_SAFE_INTEGER, deleteRetentionMs: 0 }
const LIMITS = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }

describe('the compaction of padding', () => {
  for (const isLoss of [true, false]) {
    it(isLoss ? 'keeps that of a loss' : 'removes any other', async () => {
      const fixture = createDataDirFixture()
      const { cleaner, time } = fixture
      const manager = await fixture.open()
      const log = await time.result(manager.open(orders({ segmentBytes: 400, compaction: COMPACTION })))
      for (let key = 0; key < 10; key++) {
        log.append(buildBatch([{ key: Uint8Array.of(key), value: Uint8Array.of(1), headers: [], timestamp: 1 }]), 0)
        if (key === 0) expect(log.appendReplicated(paddingBatch(1, 3, 0, isLoss)).ok).to.equal(true)
      }
      await time.result(log.flusher.flushNow())
      log.setHighWatermark(log.logEndOffset)
      await time.result(log.compaction.run(cleaner.cleaning, LIMITS))
      expect(split(await readAll(log)).some((batch) => isPadding(batch))).to.equal(isLoss)
    })
  }
})
