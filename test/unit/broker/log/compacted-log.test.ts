// Tests which offset gaps a compacted log may have, and how several segments are replaced by one.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { loadLog } from '../../../../broker/log/recovery.ts'
import { SegmentList } from '../../../../broker/log/segment/segment-list.ts'
import { Segment } from '../../../../broker/log/segment/segment.ts'
import { CrashingDisk, NEVER } from '../../../support/crashing-disk.ts'
import {
  CLEAN,
  CONFIG,
  createLogFixture,
  outline,
  quickDisk,
  readAll,
  UNCLEAN,
  type LogFixture
} from './log-fixture.ts'
import { announced, batch, concat, DIR, emptyBatch, segmentOptions } from './samples.ts'

const DELAY_MS = 5_000

/** Creates a log directory that contains only the given .log files, keyed by base offset. */
async function withSegments(segments: Readonly<Record<number, readonly Uint8Array[]>>): Promise<LogFixture> {
  const fixture = await createLogFixture()
  for (const [base, batches] of Object.entries(segments)) {
    fixture.disk.put(`${DIR}/${base.padStart(20, '0')}.log`, concat(...batches))
  }
  return fixture
}

const two = (offset: number) => batch(offset, { records: 2 })

describe('log with offset gaps', () => {
  it('is valid when a segment has gaps and an empty batch extends it to the next segment', async () => {
    for (const hints of [CLEAN, UNCLEAN, { ...UNCLEAN, recoveryPoint: 22 }]) {
      const fixture = await withSegments({
        0: [two(2), two(6), emptyBatch(8, 9)],
        10: [emptyBatch(10, 19)],
        20: [two(20)]
      })
      const log = await fixture.open(hints)
      expect([log.logStartOffset, log.logEndOffset, log.segments.all.length]).to.deep.equal([0, 22, 3])
      expect(outline(await readAll(log))).to.equal('2-3@0 6-7@0 8-9@0 10-19@0 20-21@0')
      expect(outline(await readAll(log, 4)), 'from within a gap').to.equal('6-7@0 8-9@0 10-19@0 20-21@0')
      expect((await log.timestamps.offsetForTimestamp(1001))?.offset).to.equal(3)
      expect(fixture.logger.lines).to.deep.equal([])
      expect(log.append(batch(0), 1)).to.deep.include({ ok: true })
      expect(log.logEndOffset).to.equal(23)
    }
  })

  it('is corrupt when the last batches of a segment are missing', async () => {
    const corrupted = [
      ['truncated between two batches', { 0: [two(0), two(2)], 10: [two(10)] }, 12, [4, 10]],
      ['a segment is missing', { 0: [two(0), emptyBatch(2, 9)], 20: [two(20)] }, 22, [10, 20]]
    ] as const
    for (const [what, segments, end, range] of corrupted) {
      const fixture = await withSegments(segments)
      const log = await fixture.open({ recoveryPoint: end })
      expect(log.logEndOffset, what).to.equal(end)
      expect(
        log.corruptRanges.map(({ from, to }) => [from.offset, to.offset]),
        what
      ).to.deep.equal([range])
    }
  })

  it('marks a batch that overlaps the next batch or segment as corrupt, and keeps the rest', async () => {
    for (const [segments, end, corrupted] of [
      [{ 0: [two(0), two(14)], 10: [two(10)] }, 12, [2, 10]],
      // Without a gap index, either of the first two batches may have moved.
      [{ 0: [two(4), two(2), two(6)] }, 8, [0, 6]]
    ] as const) {
      const log = await (await withSegments(segments)).open({ recoveryPoint: end })
      expect([log.logEndOffset, log.corruptRanges.map(({ from, to }) => [from.offset, to.offset])]).to.deep.equal([
        end,
        [corrupted]
      ])
    }
  })
})

describe('segment replacement', () => {
  /** Creates segments at the offsets 0, 4, 8 and 12 with two batches each. */
  async function filled(disk = quickDisk(), on: { readonly disk?: CrashingDisk } = {}): Promise<LogFixture> {
    const fixture = await createLogFixture({}, disk)
    const log = await fixture.open({}, { segmentBytes: 2 * two(0).length })
    for (let count = 0; count < 8; count++) log.append(two(0), 0)
    await log.close()
    return on.disk === undefined ? fixture : createLogFixture({ disk: on.disk }, disk)
  }

  /**
   * Merges the segments at offsets 4 and 8 as compaction would. The first of their four batches is removed, and the
   * last is replaced by an empty batch.
   */
  async function compact(fixture: LogFixture): Promise<SegmentList> {
    const { segments } = await loadLog(fixture.deps, CONFIG, CLEAN)
    const list = new SegmentList(fixture.deps, segments)
    const cleaned = Segment.createNow({
      ...segmentOptions(fixture.disk),
      files: fixture.deps.files,
      baseOffset: 4,
      suffix: '.cleaned'
    })
    cleaned.appendAll(concat(two(6), two(8), emptyBatch(10, 11)))
    await cleaned.seal()
    await list.replace(announced(list.all.slice(1, 3), cleaned), cleaned, DELAY_MS)
    return list
  }

  const before = '0-1@0 2-3@0 4-5@0 6-7@0 8-9@0 10-11@0 12-13@0 14-15@0'
  const after = '0-1@0 2-3@0 6-7@0 8-9@0 10-11@0 12-13@0 14-15@0'

  async function reopened(fixture: LogFixture): Promise<PartitionLog> {
    return (await createLogFixture({}, fixture.disk)).open({ recoveryPoint: 16 })
  }

  it('takes effect immediately and deletes the old files after the delay', async () => {
    const fixture = await filled()
    const list = await compact(fixture)
    expect(list.all.map(({ baseOffset, nextOffset }) => [baseOffset, nextOffset])).to.deep.equal([
      [0, 4],
      [4, 12],
      [12, 16]
    ])
    const read = await list.find(5).read({ offset: 5, endOffset: 16, maxBytes: 1000, atLeastOneBatch: true })
    expect(outline(read.bytes)).to.equal('6-7@0 8-9@0 10-11@0')
    const names = () => fixture.disk.view().map(({ path }) => path.slice(DIR.length + 1))
    expect(names().filter((name) => /\.log/.test(name))).to.deep.equal([
      '00000000000000000000.log',
      '00000000000000000004.log',
      '00000000000000000004.log.deleted',
      '00000000000000000008.log.deleted',
      '00000000000000000012.log'
    ])
    await fixture.time.advance(DELAY_MS)
    expect(names().filter((name) => /deleted|cleaned|swap/.test(name))).to.deep.equal([])
    await list.close()
    const log = await reopened(fixture)
    expect(outline(await readAll(log))).to.equal(after)
    expect(fixture.metrics.lost).to.equal(0)
  })

  it('lets an in-flight read of a replaced segment finish', async () => {
    const fixture = await filled()
    const { segments } = await loadLog(fixture.deps, CONFIG, CLEAN)
    const list = new SegmentList(fixture.deps, segments)
    const [, old] = segments
    const cleaned = Segment.createNow({ ...segmentOptions(fixture.disk), baseOffset: 4, suffix: '.cleaned' })
    const rest = emptyBatch(4, 7)
    cleaned.append(rest, 0, rest.length)
    await cleaned.seal()
    await list.replace(announced([old!], cleaned), cleaned, DELAY_MS)
    const request = { offset: 4, endOffset: 16, maxBytes: 1000, atLeastOneBatch: true }
    expect(outline((await old!.read(request)).bytes)).to.equal('4-5@0 6-7@0')
    expect(outline((await list.find(4).read(request)).bytes)).to.equal('4-7@0')
    await fixture.time.advance(DELAY_MS)
    expect((await old!.read(request)).bytes).to.have.length(0)
  })

  it('is atomic for a crash or power loss at any point', async () => {
    const compactOn = async (at: number) => {
      const disk = quickDisk()
      const crashing = new CrashingDisk(disk, { ...NEVER, at })
      const fixture = await filled(disk, { disk: crashing })
      await compact(fixture).catch(() => undefined)
      return { disk, effects: crashing.effects }
    }
    const { effects } = await compactOn(-1)
    expect(effects).to.be.above(15)
    const seen = new Set<string>()
    for (let at = 1; at <= effects; at++) {
      for (const death of ['kill', 'power loss']) {
        const { disk } = await compactOn(at)
        if (death === 'power loss') disk.losePower()
        const fixture = await createLogFixture({}, disk)
        const log = await fixture.open({ recoveryPoint: 16 })
        const found = outline(await readAll(log))
        expect(found, `${death} before effect ${at}`).to.be.oneOf([before, after])
        expect(fixture.metrics.lost, `${death} before effect ${at}`).to.equal(0)
        seen.add(found)
        const left = disk
          .view()
          .map(({ path }) => path)
          .filter((path) => /deleted|cleaned|swap/.test(path))
        expect(left, `${death} before effect ${at}`).to.deep.equal([])
        await log.close()
      }
    }
    expect([...seen]).to.have.members([before, after])
  })
})
