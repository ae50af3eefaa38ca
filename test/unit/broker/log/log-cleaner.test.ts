// Tests which logs the log cleaner compacts, when it does so, and how it handles failures.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager, LogManagerOptions } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../../src/lib/records/record.ts'
import { createDataDirFixture, orders, quickDisk, readAll, type DataDirFixture } from './log-fixture.ts'

const ROUND_MS = 15_000
const COMPACTION = { minDirtyRatio: 0.5, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 86_400_000 }
const utf8 = (text: string) => new TextEncoder().encode(text)

interface CompactedLogFixture {
  readonly fixture: DataDirFixture
  readonly manager: LogManager
  readonly log: PartitionLog
}

async function compacted(
  config: Partial<LogConfig> = {},
  more: Partial<LogManagerOptions> = {},
  disk = quickDisk()
): Promise<CompactedLogFixture> {
  const fixture = createDataDirFixture(disk)
  const manager = await fixture.open({ tailCacheBytes: 0, ...more })
  const log = await manager.open(orders({ segmentBytes: 300, compaction: COMPACTION, ...config }))
  return { fixture, manager, log }
}

/** Appends, commits and flushes records. `a1 b2 c-` means key a with value 1, b with value 2, and a tombstone for c. */
async function append(
  { fixture, log }: CompactedLogFixture,
  text: string,
  timestamp = fixture.time.wallMs()
): Promise<void> {
  for (const [key, value] of text.split(' ')) {
    const batch = buildBatch([{ key: utf8(key!), value: value === '-' ? null : utf8(value!), headers: [], timestamp }])
    expect(log.append(batch, 0).ok).to.equal(true)
  }
  await log.flusher.flushNow()
  log.setHighWatermark(log.logEndOffset)
}

/** Returns the remaining records in the notation of `append`. */
async function content(log: PartitionLog): Promise<string> {
  const text = (bytes: Uint8Array | null) => (bytes === null ? '-' : Buffer.from(bytes).toString())
  return [...recordsIn(await readAll(log))].map(({ key, value }) => text(key) + text(value)).join(' ')
}

/** Five records that fill the active segment, so that all earlier records are in sealed segments. */
const FILLER = 'z1 z2 z3 z4 z5'

describe('log cleaner', () => {
  it('keeps the latest record of each key and does not touch the active segment', async () => {
    const on = await compacted()
    await append(on, `a1 b1 a2 c1 b2 a3 ${FILLER}`)
    await on.fixture.time.advance(ROUND_MS)
    expect(await content(on.log)).to.equal('c1 b2 a3 z2 z3 z4 z5')
    expect(on.fixture.logger.texts('info')).to.deep.equal(['log compacted'])
    await append(on, 'b3 c2 a4 b4 z6 z7 z8')
    await on.fixture.time.advance(ROUND_MS)
    expect(await content(on.log)).to.equal('c2 a4 b4 z6 z7 z8')
    await on.manager.close(undefined)
  })

  it('keeps uncommitted records and ignores logs with cleanup.policy=delete', async () => {
    const open = await compacted()
    await append(open, 'a1 a2 a3')
    for (let count = 0; count < 9; count++) {
      open.log.append(buildBatch([{ key: utf8('a'), value: utf8('x'), headers: [], timestamp: 1 }]), 0)
    }
    await open.log.flusher.flushNow()
    await open.fixture.time.advance(ROUND_MS)
    expect(await content(open.log)).to.equal(`a1 a2 a3${' ax'.repeat(9)}`)
    const deleted = await compacted({ compaction: undefined })
    await append(deleted, `a1 a2 a3 ${FILLER}`)
    await deleted.fixture.time.advance(ROUND_MS)
    expect(await content(deleted.log)).to.equal(`a1 a2 a3 ${FILLER}`)
  })

  it('keeps a tombstone for delete.retention.ms, so that consumers see it', async () => {
    const on = await compacted({ compaction: { ...COMPACTION, deleteRetentionMs: 60_000 } })
    await append(on, `a1 b1 a- ${FILLER}`)
    await on.fixture.time.advance(ROUND_MS)
    expect(await content(on.log)).to.equal('b1 a- z1 z2 z3 z4 z5')
    await append(on, `${FILLER} ${FILLER}`)
    await on.fixture.time.advance(60_000 - ROUND_MS)
    expect(await content(on.log)).to.match(/^b1 a- /)
    await append(on, `${FILLER} ${FILLER} ${FILLER}`)
    await on.fixture.time.advance(2 * ROUND_MS)
    expect(await content(on.log)).to.match(/^b1 z/)
  })

  it('waits for min.compaction.lag.ms even if producer clocks are wrong', async () => {
    for (const timestamp of [1, 2 ** 50]) {
      const on = await compacted({ compaction: { ...COMPACTION, minLagMs: 60_000 } })
      await append(on, `a1 a2 ${FILLER}`, timestamp)
      await on.fixture.time.advance(ROUND_MS)
      const isOld = timestamp === 1
      expect(await content(on.log)).to.match(isOld ? /^a2 z/ : /^a1 a2 z/)
      await on.fixture.time.advance(60_000)
      expect(await content(on.log)).to.match(/^a2 z/)
    }
  })

  it('rolls and compacts the active segment once it is older than max.compaction.lag.ms', async () => {
    const on = await compacted({ compaction: { ...COMPACTION, maxLagMs: 60_000 } })
    await append(on, 'a1 a2')
    await on.fixture.time.advance(45_000)
    expect(await content(on.log)).to.equal('a1 a2')
    await on.fixture.time.advance(45_000)
    expect(await content(on.log)).to.equal('a2')
  })

  it('runs several passes when the keys do not fit in memory', async () => {
    const disk = quickDisk()
    const on = await compacted({}, {}, disk)
    const keys = Array.from({ length: 26 }, (_unset, index) => String.fromCharCode(97 + index))
    await append(on, `${[1, 2, 3].flatMap((value) => keys.map((key) => key + value)).join(' ')} ${FILLER}`)
    const { cleaning } = on.fixture.cleaner
    let passes = 0
    while (on.log.compaction.range!.dirtyBytes > 0) {
      await on.log.compaction.run(cleaning, { mapBytesMax: 16 * 12, ioBytesPerSecond: Infinity, minFreeBytes: 0 })
      passes++
    }
    expect(passes).to.be.above(3)
    expect(await content(on.log)).to.match(/^a3 b3 c3/)
  })

  it('retries a failed compaction automatically and reports the failing log until then', async () => {
    const on = await compacted()
    const { disk, logger, metrics, time } = on.fixture
    await append(on, `a1 a2 a3 ${FILLER}`)
    disk.failNext('write', /cleaned/, 'ENOSPC')
    await time.advance(ROUND_MS)
    expect(await content(on.log)).to.equal(`a1 a2 a3 ${FILLER}`)
    expect(metrics.gauges.get('weir_log_cleaner_failing')).to.equal(1)
    const line = logger.lines.find(({ level }) => level === 'warn')
    expect(line!.fields).to.include({ topic: 'orders', partition: 0, code: 'ENOSPC', attempts: 1 })
    expect(
      disk.view().filter(({ path }) => path.endsWith('.cleaned')),
      'no temporary files remain'
    ).to.deep.equal([])
    await time.advance(4 * ROUND_MS)
    expect(await content(on.log)).to.match(/^a3 z/)
    expect(metrics.gauges.get('weir_log_cleaner_failing')).to.equal(undefined)
    expect(on.log.offline).to.equal(false)
  })

  it('does not use the reserved space of a nearly full disk', async () => {
    const on = await compacted({}, { minFreeBytes: 2 ** 20 })
    await append(on, `a1 a2 a3 ${FILLER}`)
    on.fixture.disk.setCapacity(2 ** 18)
    await on.fixture.time.advance(ROUND_MS)
    expect(on.fixture.logger.lines.at(-1)!.fields['reason']).to.match(/log.min.free.bytes/)
    on.fixture.disk.setCapacity(2 ** 30)
    await on.fixture.time.advance(4 * ROUND_MS)
    expect(await content(on.log)).to.match(/^a3 z/)
  })

  it('respects log.cleaner.io.max.bytes.per.second', async () => {
    const on = await compacted()
    await append(on, `a1 a2 a3 ${FILLER}`)
    const {
      cleaner: { cleaning },
      time
    } = on.fixture
    const startMs = time.monotonicMs()
    const result = await time.result(
      on.log.compaction.run(cleaning, { mapBytesMax: 2 ** 20, ioBytesPerSecond: 100, minFreeBytes: 0 })
    )
    // The bytes are read twice, once to build the offset map and once to rewrite the segment.
    expect(time.monotonicMs() - startMs).to.be.within(2 * result!.bytesBefore * 10, 20_000)
  })

  it('closes the files of a pass before the directory of a deleted log is renamed', async () => {
    const on = await compacted()
    await append(on, `a1 a2 a3 ${FILLER}`)
    const { cleaning } = on.fixture.cleaner
    let finishReading!: (endOffset: number) => void
    cleaning.readKeys = () => new Promise((resolve) => (finishReading = resolve))
    const pass = on.log.compaction.run(cleaning, { mapBytesMax: 2 ** 20, ioBytesPerSecond: Infinity, minFreeBytes: 0 })
    const deleted = on.manager.delete(orders())
    await on.fixture.time.advance(1_000)
    expect(await on.fixture.disk.exists('/data/orders-0')).to.equal(true)
    finishReading(3)
    await Promise.all([pass, deleted])
    expect(await on.fixture.disk.exists('/data/orders-0')).to.equal(false)
  })

  it('aborts a pass on truncation and restarts below the truncation point', async () => {
    const on = await compacted()
    await append(on, `a1 a2 a3 ${FILLER}`)
    const pass = on.log.compaction.run(on.fixture.cleaner.cleaning, {
      mapBytesMax: 2 ** 20,
      ioBytesPerSecond: Infinity,
      minFreeBytes: 0
    })
    expect(on.log.compaction.isRunning).to.equal(true)
    await on.log.truncation.truncateTo(4)
    expect(await pass).to.equal(undefined)
    expect(await content(on.log)).to.equal('a1 a2 a3 z1')
    expect(on.log.compaction.cleanedOffset).to.equal(0)
    expect(on.fixture.disk.view().filter(({ path }) => path.endsWith('.cleaned'))).to.deep.equal([])
  })
})
