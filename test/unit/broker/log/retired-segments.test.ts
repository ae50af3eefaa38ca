// Tests which segments retention removes, when their files are deleted, and how deletion affects in-flight reads.

import { expect } from 'chai'

import { Flusher } from '../../../../broker/log/flusher.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { TailBudget } from '../../../../broker/log/tail-cache.ts'
import { createLogFixture, outline, readAll, type LogFixture } from './log-fixture.ts'
import { batch, DIR } from './samples.ts'

const BATCH_BYTES = batch(0).length
const DELAY_MS = 5_000

/** Creates a fully committed log with two batches per segment. Batch timestamps are one second apart, in the past. */
async function filled(
  config: Partial<LogConfig>,
  count = 9
): Promise<{ readonly fixture: LogFixture; readonly log: PartitionLog }> {
  const fixture = await createLogFixture({ tailBudget: new TailBudget(0) })
  const log = await fixture.open({}, { segmentBytes: 2 * BATCH_BYTES, fileDeleteDelayMs: DELAY_MS, ...config })
  for (let index = 0; index < count; index++) {
    log.append(batch(0, { timestamp: fixture.time.wallMs() - (count - index) * 1_000 }), index)
  }
  log.setHighWatermark(log.logEndOffset)
  return { fixture, log }
}

function names(fixture: LogFixture, suffix: string): number[] {
  return fixture.disk
    .view()
    .map(({ path }) => path.slice(DIR.length + 1))
    .filter((name) => name.endsWith(suffix))
    .map((name) => Number(name.slice(0, 20)))
}

describe('retention of a partition log', () => {
  it('deletes segments by time, size and log start offset', async () => {
    const cases: readonly (readonly [string, Partial<LogConfig>, number, number])[] = [
      ['nothing', {}, 0, 0],
      ['time', { retentionMs: 4_500 }, 0, 4],
      ['size', { retentionBytes: 3 * BATCH_BYTES }, 0, 6],
      ['size, exactly at the limit', { retentionBytes: 5 * BATCH_BYTES }, 0, 4],
      ['log start', {}, 5, 5],
      ['log start at a segment boundary', {}, 4, 4],
      ['time and size, whichever deletes more', { retentionMs: 4_500, retentionBytes: 3 * BATCH_BYTES }, 1, 6]
    ]
    for (const [what, config, start, expected] of cases) {
      const { fixture, log } = await filled(config)
      log.retention.deleteRecordsBefore(start)
      await log.retention.apply()
      expect([log.logStartOffset, log.logEndOffset], what).to.deep.equal([expected, 9])
      const base = 2 * Math.floor(expected / 2)
      expect(names(fixture, '.log')[0], what).to.equal(base)
      expect(names(fixture, '.log.deleted'), what).to.deep.equal([0, 2, 4, 6].filter((one) => one < base))
      expect(log.epochs.endOffsetFor(expected)?.endOffset, what).to.equal(expected + 1)
      expect(outline(await readAll(log, base)).startsWith(`${base}-${base}@${base}`), what).to.equal(true)
    }
  })

  it('keeps uncommitted records', async () => {
    const { fixture, log } = await filled({ retentionMs: 0 })
    const again = await (await log.close(),
    fixture.open(
      { highWatermark: 5, recoveryPoint: 9 },
      {
        segmentBytes: 2 * BATCH_BYTES,
        retentionMs: 0
      }
    ))
    await again.retention.apply()
    expect([again.logStartOffset, again.highWatermark]).to.deep.equal([4, 5])
  })

  it('deletes all records and keeps an empty segment for new appends', async () => {
    const { fixture, log } = await filled({ retentionMs: 0 })
    await fixture.time.advance(10)
    await log.retention.apply()
    expect([log.logStartOffset, log.logEndOffset, log.sizeBytes]).to.deep.equal([9, 9, 0])
    expect(names(fixture, '.log')).to.deep.equal([9])
    for (let round = 0; round < 3; round++) {
      await fixture.time.advance(DELAY_MS)
      await log.retention.apply()
    }
    expect(names(fixture, '.log'), 'an empty active segment stays').to.deep.equal([9])
    expect(names(fixture, '.deleted')).to.deep.equal([])
    expect(log.append(batch(0), 9)).to.deep.include({ ok: true })
    await log.close()
    const again = await fixture.open({ recoveryPoint: 10, logStartOffset: 9 })
    expect([again.logStartOffset, outline(await readAll(again))]).to.deep.equal([9, '9-9@9'])
  })

  it('deletes the files after the delay and keeps the newest old snapshot', async () => {
    const { fixture, log } = await filled({ retentionBytes: 3 * BATCH_BYTES })
    await log.retention.apply()
    expect(names(fixture, '.deleted').length).to.equal(9)
    await fixture.time.advance(DELAY_MS - 1)
    expect(names(fixture, '.deleted').length).to.equal(9)
    await fixture.time.advance(1)
    expect(names(fixture, '.deleted')).to.deep.equal([])
    expect(names(fixture, '.log')).to.deep.equal([6, 8])
    expect(names(fixture, '.snapshot')).to.deep.equal([4, 6, 8])
    expect(fixture.time.pending).to.equal(0)
  })

  it('lets an in-flight read finish before and after the files are deleted', async () => {
    const fixture = await createLogFixture({ tailBudget: new TailBudget(0) })
    const large = { valueBytes: 100_000 }
    const log = await fixture.open({}, { segmentBytes: 150_000, fileDeleteDelayMs: DELAY_MS, retentionBytes: 0 })
    for (let count = 0; count < 3; count++) log.append(batch(0, large), 0)
    log.setHighWatermark(2)
    const request = { offset: 0, endOffset: 3, maxBytes: 200_000, atLeastOneBatch: true }
    const before = log.read(request)
    expect(before).to.be.instanceOf(Promise)
    const retained = log.retention.apply()
    expect((await before).nextOffset).to.equal(1)
    await retained
    expect(log.logStartOffset).to.equal(2)
    expect(outline((await log.read({ ...request, offset: 2 })).bytes)).to.equal('2-2@0')
    await fixture.time.advance(DELAY_MS)
    expect(log.offline).to.equal(false)
  })

  it('does not sync a deleted segment', async () => {
    const fixture = await createLogFixture({ flusher: new Flusher(0) })
    const log = await fixture.open({}, { segmentBytes: 2 * BATCH_BYTES, fileDeleteDelayMs: 0, retentionBytes: 0 })
    for (let count = 0; count < 5; count++) log.append(batch(0), 0)
    log.setHighWatermark(3)
    await log.retention.apply()
    await fixture.time.advance(0)
    expect(names(fixture, '.log')).to.deep.equal([2, 4])
    await log.flusher.flushNow()
    expect([log.offline, log.flushedOffset]).to.deep.equal([false, 5])
    for (let count = 0; count < 5; count++) log.append(batch(0), 0)
    await log.truncation.truncateTo(5)
    await log.flusher.flushNow()
    expect([log.offline, log.flushedOffset]).to.deep.equal([false, 5])
  })

  it('recovers from a kill between renaming and deleting the files', async () => {
    const { fixture, log } = await filled({ retentionBytes: 3 * BATCH_BYTES })
    await log.retention.apply()
    const again = await fixture.open({ recoveryPoint: 0 }, { segmentBytes: 2 * BATCH_BYTES })
    expect([again.logStartOffset, again.logEndOffset]).to.deep.equal([6, 9])
    expect(names(fixture, '.deleted')).to.deep.equal([])
    expect(fixture.metrics.lost).to.equal(0)
  })

  it('deletes pending files on close and starts no timers afterwards', async () => {
    const { fixture, log } = await filled({ retentionBytes: 3 * BATCH_BYTES })
    await log.retention.apply()
    await log.close()
    expect(names(fixture, '.deleted')).to.deep.equal([])
    expect(fixture.time.pending).to.equal(0)
  })

  it('logs a warning for a file that cannot be deleted and leaves it for the next startup', async () => {
    const { fixture, log } = await filled({ retentionBytes: 3 * BATCH_BYTES })
    await log.retention.apply()
    fixture.disk.failNext('remove', /00\.log\.deleted$/, 'EIO')
    await fixture.time.advance(DELAY_MS)
    expect(fixture.logger.texts('warn')).to.deep.equal(['failed to remove the files of a deleted segment'])
    expect(log.offline).to.equal(false)
    await fixture.open()
    expect(names(fixture, '.deleted')).to.deep.equal([])
  })
})
