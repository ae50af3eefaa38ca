// Tests segments and indexes that are missing, truncated, outdated or unreadable, and the files that protect the base
// offsets and leader epochs of batches.

import { expect } from 'chai'

import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import { DiskError, type DiskFile } from '../../../../src/lib/ports.ts'
import { offsetFileName, type OffsetFileSuffix } from '../../../../src/lib/storage/file-names.ts'
import { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { failureOf } from '../../../support/failures.ts'
import { flip, repair } from './bit-rot.ts'
import { createDataDirFixture, orders, outline, readAll, TOPIC_ID } from './log-fixture.ts'
import { COMPACTION, pass, record, RETENTION_MS } from './purge-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const STOPS = ['clean stop', 'power loss', 'none'] as const
const TIMESTAMPS = [10, 20, 35, 30, 40, 70, 50, 60, 80, 90, 110, 100]
const batchAt = (offset: number, leaderEpoch = Math.floor(offset / 5)) =>
  batch(offset, { valueBytes: 1000, leaderEpoch, timestamp: TIMESTAMPS[offset] ?? 200 })
/** Three segments of four batches. */
const BATCHES = TIMESTAMPS.map((_timestamp, offset) => batchAt(offset))
const BYTES = BATCHES[0]!.length
const pathOf = (offset: number, suffix: OffsetFileSuffix = '.log') => `${DIR}/${offsetFileName(offset, suffix)}`

/** A disk with one byte that stays unreadable until its file is replaced. It also lists the files that are synced. */
class BadSectorDisk extends MemoryDisk {
  bad: { readonly path: string; readonly position: number } | undefined
  readonly synced: string[] = []

  override openNow(path: string, create = false): DiskFile {
    const file = super.openNow(path, create)
    const read = file.read.bind(file)
    const readNow = file.readNow.bind(file)
    const check = (into: Uint8Array, from: number) => {
      const position = this.bad?.path === path ? this.bad.position : -1
      if (from <= position && position < Math.min(from + into.length, file.size()))
        throw new DiskError('EIO', path, 'EIO')
      return into
    }
    return Object.assign(file, {
      read: (into: Uint8Array, from: number) => Promise.resolve().then(() => read(check(into, from), from)),
      readNow: (into: Uint8Array, from: number) => readNow(check(into, from), from)
    })
  }

  override createNow(path: string): DiskFile {
    const file = super.createNow(path)
    const sync = file.sync.bind(file)
    return Object.assign(file, { sync: () => sync().then(() => void this.synced.push(path)) })
  }

  override rename(from: string, to: string): Promise<void> {
    if (this.bad?.path === from) this.bad = undefined
    return super.rename(from, to)
  }
}

class Replica {
  readonly disk = new BadSectorDisk({ defer: queueMicrotask })
  fixture = createDataDirFixture(this.disk)
  config: Partial<LogConfig> = { segmentBytes: 4 * BYTES }
  manager!: LogManager
  log!: PartitionLog

  static async with(batches: readonly Uint8Array[], config: Partial<LogConfig> = {}, isFinalized = true) {
    const replica = new Replica()
    Object.assign(replica.config, config)
    replica.manager = await replica.fixture.open()
    if (isFinalized) replica.manager.enableReplicaState()
    await replica.open()
    await replica.append(...batches)
    replica.log.setHighWatermark(replica.log.logEndOffset)
    await replica.manager.checkpoint()
    return replica
  }

  get ranges(): readonly string[] {
    return this.log.corruptRanges.map(({ from, to }) => `${from.offset}-${to.offset}`)
  }

  async open(): Promise<void> {
    this.log = await this.manager.open(orders(this.config))
    await this.log.checkFiles()
    if (this.log.offline) this.log = await this.manager.open(orders(this.config))
  }

  async append(...batches: readonly Uint8Array[]): Promise<void> {
    expect(this.log.appendReplicated(concat(...batches)).ok).to.equal(true)
    await this.log.flusher.flushNow()
  }

  async restart(stop: (typeof STOPS)[number], damage?: () => unknown): Promise<void> {
    if (stop === 'clean stop') await this.manager.close(1)
    if (stop !== 'none') this.disk.losePower()
    await damage?.()
    if (stop !== 'none') this.manager = await (this.fixture = createDataDirFixture(this.disk)).open()
    await this.open()
  }

  async truncateFile(path: string, size: number): Promise<void> {
    const file = this.disk.openNow(path)
    await file.truncate(size)
    await file.sync()
  }

  async scrub(): Promise<void> {
    for (let offset = 0; offset < this.log.logEndOffset; offset++) {
      await this.log.repairer
        .scrub({ offset, endOffset: Infinity, maxBytes: 1, atLeastOneBatch: true })
        .catch((error: unknown) => expect(error).to.be.instanceOf(CorruptRangeError))
      if (this.log.offline) await this.open()
    }
  }

  async expectWhole(why?: string): Promise<void> {
    expect(Buffer.compare(await readAll(this.log, 0), concat(...BATCHES)), why).to.equal(0)
    for (const timestamp of TIMESTAMPS) {
      const found = await this.log.timestamps.offsetForTimestamp(timestamp)
      expect(found?.offset, why).to.equal(TIMESTAMPS.findIndex((one) => one >= timestamp))
    }
    expect(
      this.log.segments.all.map(({ newestMs }) => newestMs),
      why
    ).to.include.members([70, 110])
  }
}

describe('a faulty segment', () => {
  const faults: readonly (readonly [name: string, range: string, damage: (replica: Replica) => unknown])[] = [
    ['is the first and is missing', '0-4', ({ disk }) => disk.remove(pathOf(0))],
    ['is missing', '4-8', ({ disk }) => disk.remove(pathOf(4))],
    ['is empty', '4-8', (replica) => replica.truncateFile(pathOf(4), 0)],
    ['ends after a batch', '5-8', (replica) => replica.truncateFile(pathOf(4), BYTES)],
    ['ends within a batch', '5-8', (replica) => replica.truncateFile(pathOf(4), BYTES + 70)],
    ['has a bad sector', '5-6', ({ disk }) => (disk.bad = { path: pathOf(4), position: 1600 })],
    ['is active and has a bad sector', '9-10', ({ disk }) => (disk.bad = { path: pathOf(8), position: 1600 })]
  ]
  for (const [name, range, damage] of faults) {
    it(`that ${name} is a corrupt range until it is repaired`, async () => {
      const peer = await Replica.with(BATCHES)
      for (const stop of STOPS) {
        const replica = await Replica.with(BATCHES)
        await replica.restart('clean stop')
        await replica.expectWhole()
        await replica.restart(stop, () => damage(replica))
        for (const next of STOPS) {
          await replica.scrub()
          const { epochs, logEndOffset, logStartOffset, timestamps } = replica.log
          expect([logStartOffset, logEndOffset, replica.ranges], stop).to.deep.equal([0, 12, [range]])
          expect(epochs.entries, stop).to.deep.equal(peer.log.epochs.entries)
          const lookup = timestamps.offsetForTimestamp(TIMESTAMPS[Number(range[0])]!)
          expect(await failureOf(lookup), stop).to.be.instanceOf(CorruptRangeError)
          await replica.restart(next)
        }
        await repair(replica.log, peer.log)
        await replica.expectWhole(stop)
        await replica.restart('power loss')
        await replica.expectWhole(stop)
      }
    })
  }

  it('that is missing before the first checkpoint does not cost the later segments', async () => {
    for (const offset of [0, 4]) {
      const replica = await Replica.with([])
      await replica.append(...BATCHES)
      await replica.restart('power loss', () => replica.disk.remove(pathOf(offset)))
      expect(replica.ranges).to.deep.equal([`${offset}-${offset + 4}`])
      await repair(replica.log, (await Replica.with(BATCHES)).log)
      await replica.expectWhole()
    }
  })

  it('is not deleted by the age of its readable records', async () => {
    const replica = await Replica.with(BATCHES, { retentionMs: 1000 })
    await replica.restart('power loss', () => replica.disk.remove(pathOf(4)))
    await replica.log.retention.apply()
    expect(replica.log.logStartOffset).to.equal(0)
  })

  it('needs no copy once a read error has passed', async () => {
    const replica = await Replica.with(BATCHES)
    await replica.restart('clean stop', () => (replica.disk.bad = { path: pathOf(4), position: 1600 }))
    await replica.scrub()
    const repairAlone = () =>
      replica.log.repairer.repair(replica.log.corruptRanges[0]!, () => Promise.resolve(undefined))
    expect(await failureOf(repairAlone())).to.be.instanceOf(CorruptRangeError)
    replica.disk.bad = undefined
    await repairAlone()
    await replica.open()
    await replica.expectWhole()
  })

  it('is truncated at a bad sector after the recovery point only on a retry, and is then uncertain', async () => {
    const replica = await Replica.with(BATCHES.slice(0, 9))
    await replica.append(...BATCHES.slice(9))
    const restart = replica.restart('power loss', () => (replica.disk.bad = { path: pathOf(8), position: 1600 }))
    expect(await failureOf(restart)).to.have.property('code', 'EIO')
    await replica.open()
    expect([replica.log.logEndOffset, replica.log.integrity.condition]).to.deep.equal([9, 'uncertain'])
  })

  it('that is rolled back to before its compaction is corrupt', async () => {
    const replica = await Replica.with([], { compaction: COMPACTION })
    for (const value of ['1', '2'.repeat(200), null]) replica.log.append(record('a', value), 0)
    const before = await readAll(replica.log)
    await pass(replica.log, replica.fixture)
    await replica.restart('clean stop', async () => {
      replica.disk.put(pathOf(0), before)
      await replica.disk.remove(pathOf(0, '.gapindex'))
    })
    expect(replica.ranges).to.deep.equal(['0-4'])
    await replica.restart('clean stop')
    expect(replica.ranges).to.deep.equal(['0-4'])
  })

  it('that is rolled back to a smaller file does not bring back a key whose tombstone was purged', async () => {
    const replica = await Replica.with([], { compaction: COMPACTION })
    replica.log.append(record('a', '1'), 0)
    const before = await readAll(replica.log)
    replica.log.append(record('a', null), 0)
    await pass(replica.log, replica.fixture)
    await replica.fixture.time.advance(RETENTION_MS)
    await pass(replica.log, replica.fixture)
    await replica.restart('clean stop', () => replica.disk.put(pathOf(0), before))
    expect(replica.ranges).to.deep.equal(['0-4'])
    expect(await failureOf(pass(replica.log, replica.fixture))).to.have.property('code', 'EBADMSG')
  })
})

describe('a faulty index', () => {
  for (const [suffix, entryBytes] of [
    ['.index', 8],
    ['.timeindex', 12]
  ] as const) {
    it(`gives no wrong answer and is rebuilt: ${suffix}`, async () => {
      const path = pathOf(0, suffix)
      const intact = (await Replica.with(BATCHES)).disk.copyOf(path)
      const flipped = [...intact.keys()].filter((at) => at % 4 === 3).map((at) => intact.with(at, intact[at]! ^ 2))
      for (const stop of ['clean stop', 'power loss'] as const) {
        for (const [index, bytes] of [intact.slice(0, 0), intact.slice(0, entryBytes), ...flipped].entries()) {
          const replica = await Replica.with(BATCHES)
          await replica.restart(stop, () => replica.disk.put(path, bytes.slice()))
          await replica.expectWhole(`${stop} ${index}`)
          expect(replica.log.segments.all[0]!.newestMs).to.equal(35)
          await replica.scrub()
          expect(replica.disk.copyOf(path), `${stop} ${index}`).to.deep.equal(intact)
        }
      }
    })
  }
})

describe('the gap index', () => {
  const batches = [0, 4, 10, 20].map((offset) => batchAt(offset, 1))
  const path = pathOf(0, '.gapindex')
  const expectProtected = async (replica: Replica) => {
    await replica.scrub()
    expect(outline(await readAll(replica.log))).to.equal(outline(concat(...batches)))
    await replica.restart('power loss', () => flip(replica, pathOf(0), 2 * BYTES + 7))
    await replica.scrub()
    expect(replica.ranges).to.deep.equal(['5-20'])
  }

  it('is written for existing segments only after the upgrade is finalized', async () => {
    const replica = await Replica.with(batches, {}, false)
    await replica.scrub()
    expect(replica.disk.view().filter((file) => /gapindex|epoch-journal/.test(file.path))).to.deep.equal([])
    replica.manager.enableReplicaState()
    await expectProtected(replica)
  })

  it('is rebuilt if it is missing, truncated or corrupt', async () => {
    for (const damage of [
      (replica: Replica) => replica.disk.remove(path),
      (replica: Replica) => replica.truncateFile(path, 12),
      (replica: Replica) => flip(replica, path, 23)
    ]) {
      for (const stop of ['clean stop', 'power loss'] as const) {
        const replica = await Replica.with(batches)
        await replica.restart(stop, () => damage(replica))
        await expectProtected(replica)
      }
    }
  })

  it('keeps compaction from accepting a moved batch', async () => {
    const replica = await Replica.with(batches, { compaction: COMPACTION })
    await replica.restart('clean stop', () => flip(replica, pathOf(0), BYTES + 7))
    expect(await failureOf(pass(replica.log, replica.fixture))).to.have.property('code', 'EBADMSG')
  })
})

describe('the epoch journal', () => {
  it('does not hold the epoch of a truncated batch against its replacement', async () => {
    const replica = await Replica.with([batchAt(0, 1)])
    await replica.append(batchAt(1, 1), batchAt(2, 3))
    await replica.log.truncation.truncateTo(1)
    await replica.restart('power loss')
    await replica.append(batchAt(1, 1), batchAt(2, 1))
    await replica.restart('power loss')
    expect(outline(await readAll(replica.log))).to.equal('0-0@1 1-1@1 2-2@1')
  })

  it('drops checkpointed entries, and is deleted by a clean shutdown', async () => {
    const replica = await Replica.with([], { segmentBytes: 2 ** 20 })
    const sizes = () =>
      replica.disk
        .view()
        .flatMap(({ path }) => (path.includes('epoch-journal') ? replica.disk.copyOf(path).length : []))
    await replica.append(...Array.from({ length: 1100 }, (_unset, offset) => batch(offset, { leaderEpoch: offset })))
    await replica.manager.checkpoint()
    expect(sizes()).to.deep.equal([0, 0])
    await replica.append(batchAt(1100, 2000))
    await replica.restart('power loss')
    expect(replica.log.epochs.latestEpoch).to.equal(2000)
    await replica.restart('clean stop')
    expect(sizes()).to.deep.equal([])
  })

  it('is synced once for all partitions that change their leader together', async () => {
    const { disk, manager } = await Replica.with([])
    const logs = await Promise.all([1, 2, 3, 4, 5].map((partition) => manager.open(orders({}, TOPIC_ID, partition))))
    for (const leaderEpoch of [1, 1, 2]) {
      for (const log of logs) log.append(batch(0), leaderEpoch)
      await Promise.all(logs.map((log) => log.flusher.flushNow()))
    }
    expect(
      disk.synced.filter((path) => path.includes('epoch')),
      'two epochs in two copies'
    ).to.have.length(4)
  })
})
