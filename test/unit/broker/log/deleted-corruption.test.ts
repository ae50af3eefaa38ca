// Tests corrupt batches before the log start offset, in a segment that still has live records.

import { expect } from 'chai'

import { Repairs } from '../../../../broker/replica/recovery/repairs.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { flip } from './bit-rot.ts'
import { createDataDirFixture, orders, outline, rawLog } from './log-fixture.ts'
import { COMPACTION } from './purge-fixture.ts'
import { DIR } from './samples.ts'

const text = (value: string) => new TextEncoder().encode(value)

describe('corrupt records that have been deleted', () => {
  for (const indexIntervalBytes of [1, 4096]) {
    it(`do not stop compaction, and are not reported (index interval ${indexIntervalBytes})`, async () => {
      const fixture = createDataDirFixture()
      const { logger, metrics, time } = fixture
      const batches = ['a', 'b', 'c', 'd', 'c', 'e'].map((key) =>
        buildBatch([{ key: text(key), value: text('v'), timestamp: time.wallMs(), headers: [] }])
      )
      const size = batches[0]!.length
      const request = orders({ segmentBytes: 5 * size, indexIntervalBytes, compaction: COMPACTION })
      const before = await fixture.open()
      before.enableReplicaState()
      const written = await before.open(request)
      for (const batch of batches) written.append(batch, 0)
      await written.flusher.flushNow()
      written.setHighWatermark(6)
      written.retention.deleteRecordsBefore(2)
      await before.close(1)
      flip(fixture, `${DIR}/00000000000000000000.log`, 65)

      const repairs = new Repairs({
        clock: time,
        timers: time,
        logger,
        metrics,
        otherLeaderOf: () => undefined,
        peersOf: () => [],
        readReplica: () => Promise.reject(new Error('no copy is needed'))
      })
      const manager = await fixture.open({ scrub: { bytesPerSecond: 2 ** 30, intervalMs: 10 ** 8 } })
      manager.onCorruption = (hosted) => repairs.add(hosted)
      await manager.open(request)
      await time.advance(120_000)
      expect(outline(rawLog(fixture.disk))).to.equal('1-1@0 3-3@0 4-4@0 5-5@0')
      expect(metrics.counts.get('weir_log_damage_found_total')).to.equal(undefined)
    })
  }
})
