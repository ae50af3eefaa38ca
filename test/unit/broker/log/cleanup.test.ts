// Tests the cleanup planner, and that retention and compaction obey its holds.

import { expect } from 'chai'

import { RECORD_REMOVAL, type Hold } from '../../../../broker/log/cleanup/hold.ts'
import { planCleanup, type CleanupPolicy, type PlannedLog } from '../../../../broker/log/cleanup/plan.ts'
import type { HoldSource } from '../../../../broker/log/hosted-log.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { NO_LIMITS } from '../../../../broker/log/retention.ts'
import { forecastLog } from '../../../../broker/features/queue/admin/retention-forecast.ts'
import { deferred } from '../../../../src/lib/base/async.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { createDataDirFixture, orders } from './log-fixture.ts'
import { COMPACTION, filled, record } from './purge-fixture.ts'

function queue(offset: number, more: Partial<Hold> = {}): Hold {
  return { kind: 'queue', name: 'q', offset, blocks: RECORD_REMOVAL, ...more }
}

describe('the cleanup planner', () => {
  const segments = [0, 10, 20, 30, 40].map((at) => ({
    baseOffset: at,
    nextOffset: at + 10,
    sizeBytes: 100,
    newestMs: at
  }))
  const LOG: PlannedLog = { segments, logStartOffset: 0, localStartOffset: 0, highWatermark: 50, nowMs: 100 }
  /** Expires the offsets before 40. */
  const POLICY: CleanupPolicy = { retentionMs: 65, retentionBytes: -1 }
  const FREE = { isFull: false }
  const FULL = { isFull: true }

  it('stops at the segment of the lowest hold, and counts the bytes of each hold on its own', () => {
    const plan = planCleanup(LOG, POLICY, [queue(19), queue(30), queue(40)], FREE)
    expect(plan).to.include({ logStartOffset: 10, deletedSegments: 1, deletedBytes: 100 })
    expect(plan.unheld.logStartOffset).to.equal(40)
    expect(plan.holds.map(({ bytes }) => bytes)).to.deep.equal([300, 100, 0])
  })

  it('overrides only a yielding hold, and only on a full disk', () => {
    const holds = [queue(0, { yields: true }), queue(20)]
    expect(planCleanup(LOG, POLICY, holds, FREE).logStartOffset).to.equal(0)
    const plan = planCleanup(LOG, POLICY, holds, FULL)
    expect(plan.logStartOffset).to.equal(20)
    expect(plan.holds.map(({ hasYielded }) => hasYielded)).to.deep.equal([true, false])
  })

  it('deletes trimmed segments unless their files are held', () => {
    const trimmed = { ...LOG, logStartOffset: 25, localStartOffset: 25 }
    expect(planCleanup(trimmed, POLICY, [queue(0)], FREE)).to.include({ logStartOffset: 25, deletedSegments: 2 })
    const plan = planCleanup(trimmed, POLICY, [queue(10, { kind: 'backup', blocks: ['files'] })], FREE)
    expect(plan).to.include({ logStartOffset: 40, deletedSegments: 1 })
    expect(plan.holds[0]).to.include({ localBytes: 300 })
  })

  it('counts a segment once if it is both expired and dirty', () => {
    const cleanable = { firstOffset: 0, endOffset: 40 }
    for (const limits of [NO_LIMITS, POLICY, { ...POLICY, retentionMs: 75 }]) {
      const plan = planCleanup(LOG, { ...limits, cleanable }, [queue(25)], FREE)
      expect(plan.compactionEnd).to.equal(20)
      expect(plan.holds[0]).to.include({ bytes: 200, localBytes: 200 })
    }
  })

  it('lets held records move to the bucket, where a full disk does not delete them', () => {
    const plan = (uploaded: number) =>
      planCleanup(
        {
          ...LOG,
          segments: segments.slice(2),
          localStartOffset: 20,
          tier: { expiredBefore: uploaded, expiredBytes: uploaded * 10, isWhole: true }
        },
        { ...POLICY, localRetention: POLICY },
        [queue(10, { yields: true }), queue(uploaded, { kind: 'tier', blocks: ['localStart'] })],
        FULL
      )
    expect(plan(40)).to.include({ logStartOffset: 10, localStartOffset: 40 })
    expect(plan(40).holds[0]).to.include({ bytes: 300, localBytes: 0 })
    expect(plan(30).holds[0]).to.include({ bytes: 300, localBytes: 100, hasYielded: true })
  })
})

const CHECK_MS = 30_000
const SEGMENT_BYTES = record('a', '1').length

/** Opens two logs, each with four segments of one record. */
async function hosted(config: Partial<LogConfig>, source: HoldSource) {
  const fixture = createDataDirFixture()
  const manager = await fixture.open()
  manager.addHoldSource(source)
  const open = async (partition: number) => {
    const log = await manager.open(orders({ segmentBytes: SEGMENT_BYTES, ...config }, undefined, partition))
    for (const value of '1234') log.append(record('a', value), 0)
    await fixture.time.result(log.flusher.flushNow())
    log.setHighWatermark(4)
    return log
  }
  return { time: fixture.time, log: await open(0), other: await open(1) }
}

describe('a hold source', () => {
  for (const [cleanup, config] of [
    ['retention', { retentionBytes: 0 }],
    ['compaction', { compaction: COMPACTION }]
  ] as const) {
    it(`stops ${cleanup} of an idle log until it releases the records`, async () => {
      let holds = [queue(2)]
      const { log, time } = await hosted(config, { holds: () => holds })
      await time.advance(5 * CHECK_MS)
      expect(log.cleanup.startOf(cleanup)).to.equal(2)
      expect((await log.cleanup.preview()).holds[0]).to.include({ bytes: 2 * SEGMENT_BYTES })
      holds = []
      await time.advance(2 * CHECK_MS)
      expect(log.cleanup.startOf(cleanup)).to.equal(4)
    })

    it(`delays the ${cleanup} of only its own log while it refreshes`, async () => {
      const refreshed = deferred<void>()
      let holds: Hold[] = []
      const { log, other, time } = await hosted(config, {
        refresh: ({ partition }) => (partition === 0 ? refreshed.promise : Promise.resolve()),
        holds: () => holds
      })
      await time.advance(2 * CHECK_MS)
      expect([log, other].map((one) => one.cleanup.startOf(cleanup))).to.deep.equal([0, 4])
      holds = [queue(3)]
      refreshed.resolve()
      await time.advance(1_000)
      expect(log.cleanup.startOf(cleanup)).to.equal(3)
    })
  }

  it('keeps the records that expire during its refresh until the next one', async () => {
    const refreshed = deferred<void>()
    const { log, time } = await hosted({ retentionBytes: 0 }, { refresh: () => refreshed.promise, holds: () => [] })
    await time.advance(CHECK_MS + 1_000)
    log.append(record('a', '5'), 0)
    log.setHighWatermark(5)
    refreshed.resolve()
    await time.advance(1_000)
    expect(log.logStartOffset).to.equal(4)
  })

  it('cancels a segment swap that has begun', async () => {
    const { log, passAfter } = await filled([record('a', '1'), record('a', '2')])
    const release = log.cleanup.add({
      get holds() {
        return log.cleanup.swapInProgress === undefined ? [] : [queue(1)]
      }
    })
    expect(await passAfter(1)).to.equal('first a a')
    release()
    expect(await passAfter(1)).to.equal('first a')
  })
})

describe('the cleaner', () => {
  async function openLogs(count: number, batch: Uint8Array, minLagMs: number, holds: readonly Hold[]) {
    const fixture = createDataDirFixture()
    const { time } = fixture
    const manager = await fixture.open()
    manager.addHoldSource({ holds: () => holds })
    const config = { segmentBytes: batch.length, compaction: { ...COMPACTION, minLagMs } }
    const logs: PartitionLog[] = []
    while (logs.length < count) {
      const log = await manager.open(orders(config, undefined, logs.length))
      for (let left = 4; left > 0; left--) log.append(Uint8Array.from(batch), 0)
      await time.result(log.flusher.flushNow())
      log.setHighWatermark(4)
      logs.push(log)
    }
    return { logs, time }
  }

  it('does not take the age of a rewritten segment for a hold', async () => {
    const batch = buildBatch([{ key: Buffer.from('a'), value: Buffer.from('1'), headers: [], timestamp: 2 ** 42 }], {})
    const { logs, time } = await openLogs(1, batch, 2 * CHECK_MS, [])
    await time.advance(4 * CHECK_MS)
    expect(logs[0]!.compaction.cleanedOffset).to.equal(4)
  })

  it('does not examine each held log again for every other one', async () => {
    const countReads = async (count: number) => {
      const { logs, time } = await openLogs(count, record('a', '1'), 0, [queue(0)])
      let reads = 0
      Object.defineProperty(logs.at(-1)!, 'offline', {
        get: () => {
          reads++
        }
      })
      await time.advance(CHECK_MS)
      return reads
    }
    expect(await countReads(20)).to.be.at.most(await countReads(2))
  })
})

describe('the retention forecast', () => {
  it('names the records that have reached 80% of a limit, unless they are trimmed or cleanup is paused', async () => {
    const { log, time } = await hosted({}, { holds: () => [] })
    const forecast = (config: Partial<LogConfig>) => {
      log.setConfig(orders(config).config)
      return forecastLog(time, log, 1_000)
    }
    const retentionBytes = 3.7 * SEGMENT_BYTES
    expect(await forecast({ retentionBytes: 3.8 * SEGMENT_BYTES })).to.equal(undefined)
    expect(await forecast({ retentionBytes })).to.deep.equal({ offset: 1, setting: 'retention.bytes' })
    expect(await forecast({ retentionMs: 1.3 * time.wallMs() })).to.equal(undefined)
    expect(await forecast({ retentionMs: 1.2 * time.wallMs() })).to.deep.equal({ offset: 4, setting: 'retention.ms' })
    expect(await forecast({ retentionBytes, holds: [queue(0, { kind: 'paused' })] })).to.equal(undefined)
    log.retention.deleteRecordsBefore(1)
    expect(await forecast({ retentionBytes })).to.equal(undefined)
  })
})
