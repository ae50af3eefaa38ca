// Tests that, as in Kafka, the age of records with timestamp -1 is based on the time at which they were written.

import { expect } from 'chai'
import { statSync, utimesSync } from 'node:fs'

import { FilePool } from '../../../../broker/log/segment/file-pool.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { nodeDisk } from '../../../../src/lib/os/node-disk.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { scratch } from '../../../support/scratch.ts'
import { cleanerOf, createLogFixture } from './log-fixture.ts'

const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 0 }

async function append(log: PartitionLog): Promise<void> {
  log.append(buildBatch([{ key: Buffer.from('k'), value: Buffer.from('v'), headers: [], timestamp: -1 }]), 0)
  await log.flusher.flushNow()
  log.setHighWatermark(log.logEndOffset)
}

describe('records without a timestamp', () => {
  const newDir = scratch('no-timestamps')

  /** Creates two sealed segments and an active segment, written 101 ms apart. */
  async function threeSegments(config: Partial<LogConfig>, onDisk = false) {
    const disk = nodeDisk()
    const fixture = await createLogFixture(onDisk ? { disk, files: new FilePool(disk), dir: newDir() } : {})
    const log = await fixture.open({}, { segmentMs: 100, ...config })
    for (let count = 0; count < 3; count++) {
      await fixture.time.advance(101)
      await append(log)
    }
    return { fixture, log }
  }

  it('roll by segment.ms and expire by retention.ms', async () => {
    const { fixture, log } = await threeSegments({ retentionMs: 1_000 })
    expect([log.segments.all.length, log.retention.expiryMs - fixture.time.wallMs()]).to.deep.equal([3, 798])
    const startAfter = async (ms: number) => {
      await fixture.time.advance(ms)
      await log.retention.apply()
      return log.logStartOffset
    }
    expect([await startAfter(798), await startAfter(1), await startAfter(202)]).to.deep.equal([0, 1, 3])
  })

  it('are not compacted before min.compaction.lag.ms', async () => {
    const { log } = await threeSegments({ compaction: { ...COMPACTION, minLagMs: 150 } })
    expect(log.compaction.range!.endOffset).to.equal(1)
  })

  it('keep their age across compaction and a restart', async () => {
    const { fixture, log } = await threeSegments({ compaction: COMPACTION }, true)
    const { dir } = fixture.deps
    const writtenMs = fixture.time.wallMs()
    await log.compaction.run(cleanerOf(fixture.deps).cleaning, {
      mapBytesMax: 2 ** 16,
      ioBytesPerSecond: Infinity,
      minFreeBytes: 0
    })
    await log.close()
    expect(statSync(`${dir}/00000000000000000000.log`).mtimeMs).to.be.closeTo(writtenMs - 101, 1)
    // The file system does not use the test's clock.
    utimesSync(`${dir}/00000000000000000002.log`, new Date(writtenMs), new Date(writtenMs))
    await fixture.time.advance(950)
    const reopened = await fixture.open({ recoveryPoint: 3, highWatermark: 3, clean: true }, { retentionMs: 1_000 })
    await reopened.retention.apply()
    expect(reopened.logStartOffset).to.equal(2)
    await reopened.close()
  })
})
