// Tests log recovery after an unclean shutdown, covering torn tails, corrupt or missing files, and a disk that lost
// synced data.

import { expect } from 'chai'

import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { LoadHints } from '../../../../broker/log/recovery.ts'
import { markStart } from '../../../../broker/log/start-marker.ts'
import { lastOffset } from '../../../../src/lib/records/batch.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { failureOf } from '../../../support/failures.ts'
import { CrashingDisk, NEVER } from '../../../support/crashing-disk.ts'
import { seeded } from '../../../support/numbers.ts'
import {
  CLEAN,
  endsOf,
  epochEnds,
  createLogFixture,
  orders,
  outline,
  quickDisk,
  rawLog,
  readAll,
  split,
  createDataDirFixture,
  type LogFixture,
  type DataDirFixture
} from './log-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const COUNT = 8
const PRODUCED = (index: number) => ({ records: 2, producerId: 9, producerEpoch: 0, baseSequence: 2 * index })
const BATCH_BYTES = batch(0, PRODUCED(0)).length
/** Segments at the offsets 0, 6 and 12. The last segment has two batches, in epochs 3 and 4. */
const SEGMENTS = { segmentBytes: 3 * BATCH_BYTES }
const LAST = `${DIR}/00000000000000000012`

interface WrittenLogFixture extends LogFixture {
  readonly whole: readonly Uint8Array[]
  readonly files: ReadonlyMap<string, Uint8Array>
}

/** Writes a log, shuts it down cleanly, and returns its files. */
async function written(): Promise<WrittenLogFixture> {
  const fixture = await createLogFixture()
  const log = await fixture.open({}, SEGMENTS)
  for (let index = 0; index < COUNT; index++) log.append(batch(0, PRODUCED(index)), Math.ceil(index / 2))
  await log.close()
  return { ...fixture, whole: split(rawLog(fixture.disk)), files: filesOf(fixture) }
}

function filesOf({ disk }: Pick<LogFixture, 'disk'>): ReadonlyMap<string, Uint8Array> {
  return new Map(disk.view().map(({ path }) => [path, disk.copyOf(path)]))
}

/** Returns the log lines for the truncation of `tail`. Zeros are not worth keeping. */
function truncationLines(tail: Uint8Array): readonly string[] {
  const quarantined = tail.some((byte) => byte !== 0) ? ['warn: quarantined log data'] : []
  return [...quarantined, 'warn: truncated torn log tail during recovery']
}

/** Creates a new fixture that contains the given files. */
async function withFiles(files: ReadonlyMap<string, Uint8Array>): Promise<LogFixture> {
  const fixture = await createLogFixture()
  for (const [path, bytes] of files) fixture.disk.put(path, bytes)
  return fixture
}

/** Opens the log and verifies that it contains the first `kept` batches and the state derived from them. */
async function expectRecovered(
  fixture: LogFixture,
  whole: readonly Uint8Array[],
  kept: number,
  why: string,
  hints: Partial<LoadHints> = {}
): Promise<void> {
  const log = await fixture.open(hints, SEGMENTS)
  const bytes = await readAll(log)
  expect(outline(bytes), why).to.equal(outline(concat(...whole.slice(0, kept))))
  expect(Buffer.compare(bytes, concat(...whole.slice(0, kept))), why).to.equal(0)
  expect(log.flushedOffset, why).to.equal(2 * kept)
  const raw = rawLog(fixture.disk)
  expect(Buffer.compare(raw, bytes), why).to.equal(0)
  expect(
    endsOf((epoch) => log.epochs.endOffsetFor(epoch), 6),
    why
  ).to.deep.equal(epochEnds(raw, log, 6))
  for (let index = Math.max(0, kept - 5); index < kept; index++) {
    const again = log.append(batch(0, PRODUCED(index)), 4)
    expect(again.ok && again.value.baseOffset, `${why}, duplicate of batch ${index}`).to.equal(2 * index)
  }
  // An empty log has no producer state, so it accepts any first sequence number.
  if (kept > 0) expect(log.append(batch(0, PRODUCED(kept + 1)), 4).ok, why).to.equal(false)
  expect(log.logEndOffset, why).to.equal(2 * kept)
  const time = await log.timestamps.offsetForTimestamp(1001)
  expect(time?.offset, why).to.equal(kept === 0 ? undefined : 1)
  // The recovered batches are durable, and later appends become durable too.
  const next = log.append(batch(0, PRODUCED(kept)), 5)
  expect(next.ok && next.value.baseOffset, why).to.equal(2 * kept)
  expect(await log.close(), why).to.equal(true)
  fixture.disk.losePower()
  const later = await fixture.open({ ...CLEAN, recoveryPoint: 2 * kept + 2 }, SEGMENTS)
  expect([later.logEndOffset, later.epochs.endOffsetFor(5)], why).to.deep.equal([
    2 * kept + 2,
    { epoch: 5, endOffset: 2 * kept + 2 }
  ])
}

function lines({ logger }: LogFixture): readonly string[] {
  return logger.lines.filter(({ level }) => level !== 'info').map(({ level, text }) => `${level}: ${text}`)
}

describe('log recovery, torn tails', () => {
  it('keeps the complete batches when the file ends at any byte of the last two batches', async () => {
    const { whole, files } = await written()
    const log = files.get(`${LAST}.log`)!
    for (let size = 0; size < log.length; size++) {
      const fixture = await withFiles(new Map([...files, [`${LAST}.log`, log.subarray(0, size)]]))
      const kept = 6 + Math.floor(size / BATCH_BYTES)
      await expectRecovered(fixture, whole, kept, `cut at ${size}`, { recoveryPoint: 12 })
      expect(lines(fixture), `cut at ${size}`).to.deep.equal(
        size % BATCH_BYTES === 0 ? [] : truncationLines(log.subarray(size - (size % BATCH_BYTES), size))
      )
    }
  })

  it('keeps the later segments when stray bytes follow the last batch of a sealed segment', async () => {
    const { whole, files } = await written()
    const path = `${DIR}/00000000000000000006.log`
    for (const recoveryPoint of [0, 12, 16]) {
      for (const byte of [0, 0xee]) {
        const padded = concat(files.get(path)!, new Uint8Array(100).fill(byte))
        const fixture = await withFiles(new Map([...files, [path, padded]]))
        await expectRecovered(fixture, whole, COUNT, `byte ${byte}, recovery point ${recoveryPoint}`, { recoveryPoint })
      }
    }
  })

  it('keeps the complete batches when zeros or noise start at any byte of the last two batches @slow', async () => {
    const random = seeded(5)
    const { whole, files } = await written()
    const log = files.get(`${LAST}.log`)!
    for (let size = 0; size < log.length; size++) {
      for (const kind of ['zeros', 'noise']) {
        const corrupted = log.slice()
        for (let at = size; at < log.length; at++) {
          corrupted[at] = kind === 'zeros' ? 0 : (corrupted[at]! + 1 + Math.floor(random() * 255)) & 0xff
        }
        const fixture = await withFiles(new Map([...files, [`${LAST}.log`, corrupted]]))
        // The checksum does not cover the base offset or the leader epoch. Recovery still detects a base offset that is
        // lower than the log end offset.
        const unchanged = corrupted.findIndex((byte, at) => byte !== log[at])
        await expectRecovered(
          fixture,
          whole,
          6 + Math.floor((unchanged < 0 ? log.length : unchanged) / BATCH_BYTES),
          `${kind} from ${size}`,
          { recoveryPoint: 12 }
        )
        if (unchanged >= 0)
          expect(lines(fixture), `${kind} from ${size}`).to.deep.equal(
            truncationLines(corrupted.subarray(unchanged - (unchanged % BATCH_BYTES)))
          )
      }
    }
  })

  it('keeps all batches before trailing garbage', async () => {
    const { whole, files } = await written()
    const tails = [
      new Uint8Array(1),
      new Uint8Array(4096),
      new Uint8Array(70).fill(0xff),
      batch(2 * COUNT).subarray(0, 65),
      batch(3)
    ]
    for (const [index, tail] of tails.entries()) {
      const log = concat(files.get(`${LAST}.log`)!, tail)
      const fixture = await withFiles(new Map([...files, [`${LAST}.log`, log]]))
      await expectRecovered(fixture, whole, COUNT, `tail ${index}`, { recoveryPoint: 16 })
      const line = fixture.logger.lines.findLast(({ level }) => level === 'warn')
      expect(line?.fields).to.deep.include({
        topic: 'orders',
        partition: 0,
        logEndOffset: 16,
        truncatedBytes: tail.length,
        segmentsDropped: 0
      })
      expect(fixture.metrics.lost).to.equal(0)
    }
  })

  it('truncates at a gap between segments, because the later segments were never durable', async () => {
    const { whole, files } = await written()
    const log = files.get(`${DIR}/00000000000000000006.log`)!
    for (const batches of [0, 1, 2]) {
      const fixture = await withFiles(
        new Map([...files, [`${DIR}/00000000000000000006.log`, log.subarray(0, batches * BATCH_BYTES)]])
      )
      await expectRecovered(fixture, whole, 3 + batches, `${batches} batches`, { recoveryPoint: 6 })
      expect(lines(fixture)).to.deep.equal([
        'warn: quarantined log data',
        'warn: truncated torn log tail during recovery'
      ])
    }
  })
})

describe('log recovery, auxiliary files', () => {
  const SIDE_FILES = ['index', 'timeindex', 'snapshot']

  it('tolerates any one being missing or corrupt, after a clean or unclean shutdown', async () => {
    const { whole, files } = await written()
    const paths = [...files.keys()].filter(
      (path) => SIDE_FILES.some((kind) => path.endsWith(`.${kind}`)) || path.endsWith('leader-epoch-checkpoint')
    )
    expect(paths.length).to.be.above(9)
    const random = seeded(11)
    const noise = (size: number) => Uint8Array.from({ length: size }, () => Math.floor(random() * 256))
    for (const path of paths) {
      const sound = files.get(path)!
      for (const [what, bytes] of [
        ['gone', undefined],
        ['empty', new Uint8Array(0)],
        ['torn', sound.slice(0, -1)],
        ['zeros', new Uint8Array(sound.length)],
        ['noise', noise(sound.length)],
        ['long noise', noise(5_000)]
      ] as const) {
        for (const hints of [{ clean: true }, { clean: false }, { clean: false, recoveryPoint: 0 }]) {
          const rest = new Map(files)
          rest.delete(path)
          const fixture = await withFiles(bytes === undefined ? rest : rest.set(path, bytes))
          const why = `${path} ${what}, ${JSON.stringify(hints)}`
          await expectRecovered(fixture, whole, COUNT, why, { recoveryPoint: 16, ...hints })
          expect(fixture.metrics.lost, why).to.equal(0)
          if (path.endsWith('checkpoint') && bytes !== undefined && what !== 'torn') {
            expect(lines(fixture), why).to.deep.equal([
              'error: corrupt leader epoch checkpoint, rebuilding it from the log'
            ])
          }
        }
      }
    }
  })

  it('tolerates all of them being missing', async () => {
    const { whole, files } = await written()
    const fixture = await withFiles(new Map([...files].filter(([path]) => path.endsWith('.log'))))
    await expectRecovered(fixture, whole, COUNT, 'logs only', { recoveryPoint: 16 })
  })

  it('deletes the files left by an interrupted deletion or write', async () => {
    const { whole, files } = await written()
    const left = [
      '00000000000000000000.log.deleted',
      '00000000000000000099.index',
      '00000000000000000099.timeindex',
      'leader-epoch-checkpoint.tmp',
      '00000000000000000006.index.deleted',
      '00000000000000000000.log.cleaned'
    ]
    const fixture = await withFiles(new Map([...files, ...left.map((name) => [`${DIR}/${name}`, batch(0)] as const)]))
    await expectRecovered(fixture, whole, COUNT, 'leftovers', { recoveryPoint: 16 })
    const names = fixture.disk.view().map(({ path }) => path.slice(DIR.length + 1))
    for (const name of left) expect(names).not.to.include(name)
  })

  it('rebuilds the leader epochs from the batches when the file contradicts them', async () => {
    const { whole, files } = await written()
    const text = (entries: readonly string[]) =>
      new TextEncoder().encode(['0', entries.length, ...entries, ''].join('\n'))
    for (const wrong of [
      ['0 0', '1 2', '2 6', '5 13'],
      ['0 0', '1 2', '2 6', '3 10', '4 12', '6 16'],
      ['3 9'],
      ['0 0', '9 14']
    ]) {
      const fixture = await withFiles(new Map([...files, [`${DIR}/leader-epoch-checkpoint`, text(wrong)]]))
      await expectRecovered(fixture, whole, COUNT, wrong.join(', '), { recoveryPoint: 0 })
    }
  })

  it('saves the rebuilt leader epochs, so that the next startup scans less', async () => {
    const { files } = await written()
    const fixture = await withFiles(new Map([...files].filter(([path]) => !path.endsWith('checkpoint'))))
    const log = await fixture.open({}, SEGMENTS)
    const ends = endsOf((epoch) => log.epochs.endOffsetFor(epoch), 6)
    fixture.disk.losePower()
    expect(Buffer.from(fixture.disk.copyOf(`${DIR}/leader-epoch-checkpoint`)).toString()).to.equal(
      '0\n5\n0 0\n1 2\n2 6\n3 10\n4 14\n'
    )
    const again = await fixture.open({ recoveryPoint: 16 }, SEGMENTS)
    expect(endsOf((epoch) => again.epochs.endOffsetFor(epoch), 6)).to.deep.equal(ends)
  })
})

describe('log recovery, lost durable records', () => {
  async function expectLoss(
    fixture: LogFixture,
    whole: readonly Uint8Array[],
    kept: number,
    recoveryPoint: number,
    clean = false
  ): Promise<void> {
    await expectRecovered(fixture, whole, kept, `${kept} of ${recoveryPoint}`, { clean, recoveryPoint })
    expect(lines(fixture)).to.deep.equal(['error: data loss detected: flushed records are missing from this disk'])
    const line = fixture.logger.lines.find(({ level }) => level === 'error')
    expect(line?.fields).to.deep.include({ topic: 'orders', partition: 0, logEndOffset: 2 * kept, recoveryPoint })
    expect(fixture.metrics.lost).to.equal(1)
  }

  it('are counted and logged when a file is truncated between batches, or the last or all files are missing', async () => {
    const { whole, files } = await written()
    const short = files.get(`${LAST}.log`)!.subarray(0, BATCH_BYTES)
    await expectLoss(await withFiles(new Map([...files, [`${LAST}.log`, short]])), whole, 7, 16)
    await expectLoss(await withFiles(new Map([...files, [`${LAST}.log`, short]])), whole, 7, 16, true)
    const without = (...gone: readonly string[]) => new Map([...files].filter(([path]) => !gone.includes(path)))
    await expectLoss(await withFiles(without(`${LAST}.log`)), whole, 6, 16)
    await expectLoss(await withFiles(without(...files.keys())), whole, 0, 1)
  })

  it('exclude records that were never durable or are before the log start offset', async () => {
    const { whole, files } = await written()
    const corrupted = files.get(`${LAST}.log`)!.slice()
    corrupted[BATCH_BYTES + 65]! ^= 1
    const fixture = await withFiles(new Map([...files, [`${LAST}.log`, corrupted]]))
    await expectRecovered(fixture, whole, 7, 'not durable', { recoveryPoint: 14 })
    expect(fixture.metrics.lost).to.equal(0)
    const gone = await createLogFixture()
    const log = await gone.open({ recoveryPoint: 16, logStartOffset: 20, highWatermark: 20 })
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark]).to.deep.equal([20, 20, 20])
    expect(gone.metrics.lost).to.equal(0)
  })

  it('restart the log at its start offset if it ends before that offset', async () => {
    const { files } = await written()
    const fixture = await withFiles(files)
    const log = await fixture.open({ recoveryPoint: 16, logStartOffset: 40 }, SEGMENTS)
    expect([log.logStartOffset, log.logEndOffset, log.epochs.latestEpoch]).to.deep.equal([40, 40, -1])
    expect(log.producers.active).to.deep.equal([])
    expect(log.append(batch(0, PRODUCED(8)), 9).ok, 'an earlier producer can continue').to.equal(true)
    fixture.disk.losePower()
    const again = await fixture.open({ recoveryPoint: 16, logStartOffset: 40 }, SEGMENTS)
    expect([again.logStartOffset, again.logEndOffset]).to.deep.equal([40, 40])
  })

  it('lower the recovery point before anything is appended', async () => {
    const fixture = createDataDirFixture()
    const log = await (await fixture.open()).open(orders(SEGMENTS))
    for (let index = 0; index < COUNT; index++) log.append(batch(0, PRODUCED(index)), 0)
    await log.flusher.flushNow()
    const manager = await reopen(fixture, async (first) => {
      await first.checkpoint()
    })
    const dir = '/data/orders-0'
    fixture.disk.put(`${dir}/00000000000000000012.log`, new Uint8Array(0))
    const short = await manager.open(orders(SEGMENTS))
    expect([short.logEndOffset, fixture.metrics.lost]).to.deep.equal([12, 1])
    expect(Buffer.from(fixture.disk.copyOf('/data/recovery-point-offset-checkpoint')).toString()).to.equal(
      '0\n1\norders 0 12\n'
    )
  })
})

/** Simulates a kill and opens the data directory as the next process would. */
async function reopen(fixture: DataDirFixture, last: (manager: LogManager) => Promise<void>): Promise<LogManager> {
  fixture.disk.losePower()
  const manager = await fixture.open()
  await manager.open(orders(SEGMENTS))
  await last(manager)
  fixture.disk.losePower()
  return fixture.open()
}

describe('log recovery, failures during recovery', () => {
  it('can be repeated after a crash at any disk operation', async () => {
    const { whole, files } = await written()
    const torn = new Map([
      ...files,
      [
        `${DIR}/00000000000000000006.log`,
        files.get(`${DIR}/00000000000000000006.log`)!.subarray(0, 2 * BATCH_BYTES + 9)
      ]
    ])
    const startOn = async (at: number) => {
      const disk = quickDisk()
      const crashing = new CrashingDisk(disk, { ...NEVER, at })
      for (const [path, bytes] of torn) disk.put(path, bytes)
      const fixture = await createLogFixture({ disk: crashing }, disk)
      const opened = await fixture.open({}, SEGMENTS).catch((error: unknown) => error)
      if (crashing.hasCrashed) expect(opened).to.be.instanceOf(DiskError)
      return { disk, effects: crashing.effects }
    }
    const { effects } = await startOn(-1)
    expect(effects).to.be.above(30)
    for (let at = 1; at <= effects; at++) {
      for (const crash of ['kill', 'power loss']) {
        const { disk } = await startOn(at)
        if (crash === 'power loss') disk.losePower()
        await expectRecovered(await createLogFixture({}, disk), whole, 5, `${crash} before effect ${at}`)
      }
    }
  })

  it('rejects with the disk error, closes its files, and can be retried', async () => {
    const { whole, files } = await written()
    for (const [op, path] of [
      ['open', /12\.log$/],
      ['open', /06\.index$/],
      ['read', /12\.log$/],
      ['list', /./],
      ['read', /epoch/],
      ['sync', /12\.log$/],
      ['syncDir', /./]
    ] as const) {
      const fixture = await withFiles(files)
      fixture.disk.failNext(op, path, op === 'read' ? 'ENXIO' : 'EIO')
      const error = await failureOf(fixture.open({ recoveryPoint: 12 }, SEGMENTS))
      expect(error, `${op} ${path.source}`).to.be.instanceOf(DiskError)
      await expectRecovered(fixture, whole, COUNT, `${op} ${path.source}`, { recoveryPoint: 12 })
    }
  })

  it('truncates at a corrupt batch only from the recovery point onward', async () => {
    const { files } = await written()
    const first = files.get(`${DIR}/00000000000000000000.log`)!.slice()
    first[BATCH_BYTES + 65]! ^= 1
    for (const [recoveryPoint, end] of [
      [8, 16],
      [2, 2]
    ] as const) {
      const fixture = await withFiles(new Map([...files, [`${DIR}/00000000000000000000.log`, first]]))
      const log = await fixture.open({ recoveryPoint }, SEGMENTS)
      expect([log.logEndOffset, log.corruptRanges.length]).to.deep.equal([end, end > 2 ? 1 : 0])
    }
    expect(lastOffset(first)).to.equal(1)
  })
})

describe('recovery with a start marker, which retention writes on a full disk', () => {
  async function startAfter(...marks: readonly number[]): Promise<number> {
    const fixture = await written()
    for (const start of marks) await markStart({ disk: fixture.disk, dir: DIR }, start)
    expect((await fixture.disk.list(DIR)).filter((name) => name.endsWith('.start'))).to.have.length(1)
    const log = await fixture.open({}, SEGMENTS)
    expect(log.logEndOffset).to.equal(2 * COUNT)
    await log.close()
    return log.logStartOffset
  }

  it('starts the log at the latest marked segment', async () => {
    expect([await startAfter(6), await startAfter(6, 12)]).to.deep.equal([6, 12])
  })

  it('drops no records if no segment starts at the marked offset', async () => {
    expect(await startAfter(8)).to.equal(0)
  })
})
