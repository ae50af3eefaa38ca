// Tests that a log which was idle before a crash is loaded without a scan, and that any other log is scanned.

import { basename } from 'node:path'
import { expect } from 'chai'

import type { HostedLog } from '../../../../broker/log/hosted-log.ts'
import { IDLE_CHECKPOINTS, IdleSummarizer } from '../../../../broker/log/idle-summarizer.ts'
import { SETTLED_ENTRIES_MAX } from '../../../../broker/log/log-checkpoint.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { LogManager, LogManagerOptions } from '../../../../broker/log/log-manager.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { offsetFileName, type OffsetFileSuffix } from '../../../../src/lib/storage/file-names.ts'
import { encodePartitionMetadata } from '../../../../src/lib/storage/properties.ts'
import { EMPTY_RECORD } from '../../../../src/lib/storage/replica-state.ts'
import type { DiskOperation } from '../../../../src/testing/memory-disk.ts'
import { abortedTransaction, observe } from './faulty-directory.ts'
import { createDataDirFixture, orders, outline, quickDisk, readAll, type DataDirFixture } from './log-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const FILE = '/data/idle-summaries'
const CHECKPOINT_MS = 100
const UNSCANNED = 'loaded an idle log without a scan'
const SCANNED = 'log has changed since its idle summary, scanning it'
const CRASHES = ['kill', 'losePower'] as const
const PRODUCED = { producerId: 9, producerEpoch: 0, baseSequence: 0 }

const pathOf = (offset: number, suffix: OffsetFileSuffix) => `${DIR}/${offsetFileName(offset, suffix)}`
const batchesOfProducers = (length: number) =>
  Array.from({ length }, (_, producerId) => batch(0, { ...PRODUCED, producerId }))

/** A broker with one log, which can be restarted on the same disk. */
class Rig {
  readonly disk = quickDisk()
  readonly #random = seededRandom(1)
  readonly #config: Partial<LogConfig>
  fixture!: DataDirFixture
  manager!: LogManager
  log!: PartitionLog
  level: 4 | 5 = 5
  options: Partial<LogManagerOptions> = {}

  constructor(config: Partial<LogConfig> = {}) {
    this.#config = { indexIntervalBytes: 4096, ...config }
  }

  /** Returns a rig whose log has two batches in epoch 1 and has been summarized. */
  static async idle(config?: Partial<LogConfig>): Promise<Rig> {
    const rig = await new Rig(config).start()
    await rig.append(1, batch(0), batch(0, PRODUCED))
    await rig.rest()
    return rig
  }

  async start(): Promise<this> {
    this.fixture = createDataDirFixture(this.disk)
    this.manager = await this.fixture.open({
      checkpointIntervalMs: CHECKPOINT_MS,
      random: this.#random,
      ...this.options
    })
    this.manager.enableJournal()
    this.manager.enableReplicaState()
    this.manager.enableSegmentLists()
    if (this.level === 5) this.manager.enableIdleSummaries()
    this.log = await this.wait(this.manager.open(orders(this.#config)))
    return this
  }

  crash(how: (typeof CRASHES)[number] = 'kill'): Promise<this> {
    this.disk[how]()
    return this.start()
  }

  wait<T>(promise: Promise<T>): Promise<T> {
    return this.fixture.time.result(promise)
  }

  /** Appends, flushes and commits. */
  async append(epoch: number, ...batches: readonly Uint8Array[]): Promise<void> {
    for (const bytes of batches) expect(this.log.append(bytes, epoch).ok).to.equal(true)
    await this.wait(this.log.flusher.flushNow())
    this.log.setHighWatermark(this.log.logEndOffset)
  }

  rest(): Promise<void> {
    return this.fixture.time.advance((3 * IDLE_CHECKPOINTS + 2) * CHECKPOINT_MS)
  }

  /** `unscanned`, the reason why the summary was rejected, or `no summary`. */
  get outcome(): string {
    const line = this.fixture.logger.lines.find(({ text }) => text === UNSCANNED || text === SCANNED)
    if (line === undefined) return 'no summary'
    return line.text === UNSCANNED ? 'unscanned' : String(line.fields['reason'])
  }

  async outline(): Promise<string> {
    return outline(await this.wait(readAll(this.log)))
  }
}

describe('an idle log after a crash', () => {
  for (const how of CRASHES) {
    it(`is loaded without reading or syncing its files (${how})`, async () => {
      const rig = await new Rig({ segmentBytes: 500 }).start()
      for (let sequence = 0; sequence < 5; sequence++) await rig.append(sequence, ...abortedTransaction(sequence))
      await rig.append(5, batch(0, PRODUCED))
      await rig.rest()
      const before = await rig.wait(observe(rig.log))
      for (const op of ['read', 'sync', 'syncDir', 'write', 'truncate'] satisfies DiskOperation[]) {
        rig.disk.failNext(op, /orders-0(?!.partition.metadata)/, 'EIO')
      }
      await rig.crash(how)
      expect([rig.outcome, rig.log.segments.all.length > 1]).to.deep.equal(['unscanned', true])
      expect(rig.log.producers.aborted.within(0, Infinity)).to.deep.equal(before.aborted)
      expect([rig.log.logEndOffset, rig.log.highWatermark, rig.log.epochs.epochAt(2)]).to.deep.equal([11, 11, 1])
      expect(rig.log.append(batch(0, PRODUCED), 6), 'a retry').to.have.nested.property('value.baseOffset', 10)
    })

    it(`keeps a batch that was flushed after the summary (${how})`, async () => {
      const rig = await Rig.idle()
      await rig.append(1, batch(0))
      await rig.crash(how)
      expect(rig.outcome).to.match(/[.]log has \d+ bytes, expected/)
      expect(await rig.outline()).to.equal('0-0@1 1-1@1 2-2@1')
    })

    it(`keeps a segment that was added after the summary (${how})`, async () => {
      const rig = await Rig.idle({ segmentBytes: 2 * batch(0).length })
      await rig.append(1, batch(0))
      await rig.crash(how)
      expect(rig.outcome).to.match(/2[.]\w+ is unexpected/)
      expect(await rig.outline()).to.equal('0-0@1 1-1@1 2-2@1')
    })

    it(`keeps a batch that is only in the journal (${how})`, async () => {
      const rig = await new Rig({ flushMode: 'sync' }).start()
      await rig.append(1, batch(0))
      // The first batch was written before the journal existed, so its file had preallocated space.
      await rig.wait(rig.manager.close(1))
      await rig.start()
      const other = await rig.wait(rig.manager.open(orders({ flushMode: 'sync' }, undefined, 1)))
      other.append(batch(0), 1)
      await rig.rest()
      const sizeBytes = rig.disk.copyOf(pathOf(0, '.log')).length
      rig.log.append(batch(0), 1)
      await rig.fixture.time.settle()
      expect([rig.log.flushedOffset, rig.disk.copyOf(pathOf(0, '.log')).length]).to.deep.equal([2, sizeBytes])
      await rig.crash(how)
      expect(rig.outcome).to.match(/[.]log has \d+ bytes, expected/)
      expect(rig.log.logEndOffset).to.equal(2)
    })
  }

  it('stays unscanned across further crashes and clean restarts', async () => {
    const rig = await Rig.idle()
    await rig.crash()
    await rig.wait(rig.manager.checkpoint())
    expect((await rig.crash()).outcome).to.equal('unscanned')
    await rig.rest()
    expect((await rig.crash()).outcome).to.equal('unscanned')
    await rig.append(2, batch(0))
    await rig.wait(rig.manager.close(1))
    await rig.start()
    expect((await rig.crash()).outcome).to.equal('unscanned')
    expect(await rig.outline()).to.equal('0-0@1 1-1@1 2-2@2')
  })

  it('does not count as closed cleanly', async () => {
    const { integrity } = (await (await Rig.idle()).crash('losePower')).log
    expect([integrity.condition, integrity.wasClosedCleanly, integrity.isVerified]).to.deep.equal([
      'intact',
      false,
      false
    ])
  })

  it('is scanned if it was truncated and has regained its size and end offset', async () => {
    const rig = await Rig.idle()
    const old = rig.disk.copyOf(FILE)
    await rig.wait(rig.log.truncation.truncateTo(1))
    await rig.append(2, batch(0, { ...PRODUCED, producerId: 10 }))
    await rig.rest()
    rig.disk.put(FILE, old)
    expect((await rig.crash()).outcome).to.equal('the replica record has changed')
    expect([rig.log.epochs.epochAt(1), rig.log.producers.find(9)]).to.deep.equal([2, undefined])
  })

  it('is scanned if the first batch of a new epoch was lost', async () => {
    const rig = await Rig.idle()
    const old = rig.disk.copyOf(pathOf(0, '.log'))
    await rig.append(2, batch(0))
    rig.disk.put(pathOf(0, '.log'), old)
    expect((await rig.crash()).outcome).to.equal('a leader epoch has begun')
  })

  it('is scanned if it has a marker, a leftover, a later snapshot or a gap index', async () => {
    const names = ['truncation.tmp', 'producers.lost', offsetFileName(3, '.snapshot'), offsetFileName(0, '.gapindex')]
    for (const name of [...names, `${offsetFileName(0, '.log')}.deleted`]) {
      const rig = await Rig.idle()
      rig.disk.put(`${DIR}/${name}`, new Uint8Array(0))
      expect((await rig.crash()).outcome).to.equal(`${name} is unexpected`)
    }
  })

  it('is scanned if any file is missing or any segment file is short', async () => {
    const files = [0, 2].flatMap((base) => [pathOf(base, '.log'), pathOf(base, '.timeindex')])
    for (const path of [...files, pathOf(3, '.snapshot'), `${DIR}/partition.metadata`]) {
      for (const isMissing of files.includes(path) ? [true, false] : [true]) {
        const rig = await Rig.idle({ segmentBytes: 2 * batch(0).length })
        await rig.append(1, batch(0))
        await rig.rest()
        if (isMissing) await rig.disk.remove(path)
        else rig.disk.put(path, rig.disk.copyOf(path).subarray(0, -1))
        expect((await rig.crash()).outcome, path).to.match(isMissing ? /is missing/ : /bytes, expected/)
      }
    }
  })

  it('is incomplete if its directory is gone', async () => {
    const rig = await Rig.idle()
    await rig.disk.remove(DIR)
    expect((await rig.crash()).log.integrity.condition).to.equal('incomplete')
  })

  it('is set aside if its directory belongs to another topic with the same file sizes', async () => {
    const rig = await Rig.idle()
    rig.disk.put(`${DIR}/partition.metadata`, Buffer.from(encodePartitionMetadata('7c'.repeat(16))))
    await rig.crash()
    expect([rig.log.integrity.condition, rig.log.logEndOffset]).to.deep.equal(['incomplete', 0])
  })

  it('is scanned if the replica state is lost', async () => {
    const rig = await Rig.idle()
    for (const copy of [0, 1]) await rig.disk.remove(`/data/replica-state.${copy}`)
    expect((await rig.crash()).outcome).to.equal('the log is not intact')
  })

  it('is scanned if the summaries are corrupt', async () => {
    const rig = await Rig.idle()
    rig.disk.put(FILE, rig.disk.copyOf(FILE).with(20, 0xff))
    expect((await rig.crash()).outcome).to.equal('no summary')
    expect(rig.fixture.logger.lines[0]?.fields).to.include({ path: FILE, reason: 'checksum mismatch' })
    expect(await rig.outline()).to.equal('0-0@1 1-1@1')
  })

  it('has a corrupt batch found by the scrubber, and never serves it', async () => {
    const rig = await Rig.idle()
    const bytes = rig.disk.copyOf(pathOf(0, '.log'))
    rig.disk.put(pathOf(0, '.log'), bytes.with(bytes.length - 3, 0))
    rig.options = { scrub: { bytesPerSecond: 2 ** 30, intervalMs: 10 ** 8 } }
    expect((await rig.crash()).outcome).to.equal('unscanned')
    await rig.fixture.time.advance(6_000)
    expect(rig.log.corruptRanges.map(({ from, to }) => [from.offset, to.offset])).to.deep.equal([[1, 2]])
    expect(await rig.outline().catch((error: unknown) => error)).to.be.instanceOf(CorruptRangeError)
  })

  for (const file of [`${DIR}/leader-epoch-checkpoint`, pathOf(2, '.snapshot')]) {
    it(`has a corrupt ${basename(file)} repaired by the scrubber after all its records were deleted`, async () => {
      const rig = await Rig.idle()
      rig.log.retention.deleteRecordsBefore(2)
      await rig.wait(rig.log.retention.apply())
      // The deleted segment's files are removed after a minute.
      await rig.fixture.time.advance(70_000)
      const intact = rig.disk.copyOf(file)
      rig.disk.put(file, intact.with(intact.length - 3, intact.at(-3)! ^ 0x55))
      rig.options = { scrub: { bytesPerSecond: 2 ** 30, intervalMs: 10 ** 8 } }
      expect((await rig.crash()).outcome).to.equal('unscanned')
      await rig.fixture.time.advance(6_000)
      expect(rig.disk.copyOf(file)).to.deep.equal(intact)
    })
  }

  it('is scanned if a corrupt batch was found before the crash', async () => {
    const rig = await Rig.idle()
    const bytes = rig.disk.copyOf(pathOf(0, '.log'))
    rig.disk.put(pathOf(0, '.log'), bytes.with(bytes.length - 3, 0))
    await rig.crash()
    await rig.rest()
    expect(await rig.outline().catch((error: unknown) => error)).to.be.instanceOf(CorruptRangeError)
    await rig.rest()
    await rig.crash()
    expect(rig.log.corruptRanges.map(({ to }) => to.offset)).to.deep.equal([2])
  })

  for (const rolls of [false, true]) {
    it(`makes the removals of an interrupted recovery durable with its first flush (${rolls ? 'new' : 'same'} segment)`, async () => {
      const rig = await Rig.idle(rolls ? { segmentBytes: 2 * batch(0).length } : {})
      const bytes = rig.disk.copyOf(pathOf(0, '.log'))
      rig.disk.put(pathOf(0, '.log'), concat(bytes, batch(2, { valueBytes: 500 })))
      rig.disk.put(pathOf(3, '.log'), batch(3))
      await rig.disk.remove(pathOf(3, '.log'))
      await rig.disk.openNow(pathOf(0, '.log')).truncate(bytes.length)
      expect((await rig.crash()).outcome).to.equal('unscanned')
      expect(rig.log.segments.all[0]!.file.isSynced).to.equal(false)
      await rig.append(1, batch(0))
      rig.disk.losePower()
      expect(await rig.disk.exists(pathOf(3, '.log'))).to.equal(false)
      expect(rig.disk.copyOf(pathOf(0, '.log')).length).to.equal(bytes.length + (rolls ? 0 : batch(0).length))
    })
  }

  it('keeps what a release without idle summaries has written', async () => {
    const rig = await Rig.idle()
    rig.level = 4
    rig.disk.kill()
    const old = rig.disk.copyOf(FILE)
    await rig.disk.remove(FILE)
    await rig.start()
    await rig.append(2, batch(0))
    await rig.rest()
    expect(await rig.disk.exists(FILE), 'the file is not written below level 5').to.equal(false)
    rig.disk.put(FILE, old)
    rig.level = 5
    expect((await rig.crash()).outcome).to.equal('the replica record has changed')
    expect(await rig.outline()).to.equal('0-0@1 1-1@1 2-2@2')
  })
})

describe('settling a log', () => {
  it('leaves a log alone while it is being written to', async () => {
    const rig = await new Rig().start()
    for (let count = 0; count < 4 * IDLE_CHECKPOINTS; count++) {
      await rig.append(1, batch(0))
      await rig.fixture.time.advance(CHECKPOINT_MS)
    }
    expect(rig.disk.view().filter(({ path }) => path === FILE || path.endsWith('.snapshot'))).to.deep.equal([])
  })

  it('does not rewrite the file while nothing changes', async () => {
    const rig = await Rig.idle()
    const identity = await rig.disk.identityOf(FILE)
    await rig.rest()
    expect(await rig.disk.identityOf(FILE))
      .to.equal(identity)
      .and.not.equal(undefined)
  })

  it('checkpoints the new snapshot at once, because recovery would otherwise replay the whole segment', async () => {
    const rig = await Rig.idle()
    const { time } = rig.fixture
    const after = time.after.bind(time)
    // Real timers drift apart.
    time.after = (delayMs, fire) => after(delayMs === IDLE_CHECKPOINTS * CHECKPOINT_MS ? delayMs + 10 : delayMs, fire)
    await rig.append(1, batch(0))
    while (await rig.disk.exists(pathOf(2, '.snapshot'))) await time.advance(10)
    await rig.crash()
    expect(await rig.disk.exists(pathOf(3, '.snapshot'))).to.equal(true)
  })

  it('omits a log with so many producers that encoding them would stall the event loop', async () => {
    const rig = await new Rig({ segmentBytes: 2 ** 20 }).start()
    await rig.append(1, ...batchesOfProducers(SETTLED_ENTRIES_MAX + 1))
    await rig.rest()
    expect(rig.disk.view().filter(({ path }) => path.endsWith('.snapshot'))).to.deep.equal([])
    await rig.wait(rig.manager.close(1))
    await rig.start()
    expect((await rig.crash()).outcome).to.equal('no summary')
  })

  it('omits a log with as many aborted transactions', async () => {
    const rig = await new Rig({ segmentBytes: 2 ** 20 }).start()
    await rig.append(1, ...Array.from({ length: SETTLED_ENTRIES_MAX + 1 }, (_, at) => abortedTransaction(at)).flat())
    await rig.rest()
    expect((await rig.crash()).outcome).to.equal('no summary')
  })

  it('yields to the event loop between large summaries', async () => {
    const rig = await new Rig({ segmentBytes: 2 ** 20 }).start()
    await rig.append(1, ...batchesOfProducers(SETTLED_ENTRIES_MAX))
    await rig.rest()
    const { logger, time } = rig.fixture
    const { summary } = rig.log.checkpoint
    let encoded = 0
    const checkpoint = {
      isSettled: true,
      toRecord: () => EMPTY_RECORD,
      get summary() {
        encoded++
        return summary
      }
    }
    const names = Array.from({ length: 20 }, (_, index) => `orders-${index}`)
    const hosted = new Map(
      names.map((name) => [name, { name, topicId: '', log: { checkpoint } } as unknown as HostedLog])
    )
    const deps = { dir: '/data', disk: rig.disk, logger, timers: time, saveCheckpoints: () => Promise.resolve() }
    const summarizer = new IdleSummarizer(deps, { isLow: false }, hosted)
    summarizer.isEnabled = true
    const saved = summarizer.save()
    await new Promise((resolve) => setImmediate(resolve))
    expect(encoded, 'in the first turn').to.be.within(1, 2)
    await rig.wait(saved)
    expect(encoded).to.equal(names.length)
  })

  it('omits a log with uncommitted records, whose corruption would affect an election', async () => {
    const rig = await Rig.idle()
    rig.log.append(batch(0), 1)
    await rig.rest()
    await rig.wait(rig.manager.close(1))
    await rig.start()
    expect((await rig.crash()).outcome).to.equal('no summary')
  })

  it('omits a log with preallocated space, which an append would not grow', async () => {
    const rig = new Rig({ flushMode: 'sync' })
    rig.options = { journalBytes: 0 }
    await rig.start()
    await rig.append(1, batch(0))
    await rig.rest()
    await rig.append(1, batch(0))
    expect((await rig.crash()).outcome).to.equal('no summary')
    expect(await rig.outline()).to.equal('0-0@1 1-1@1')
  })

  it('keeps a batch that is appended at any moment of it @slow', async () => {
    for (let turns = 0, isDone = false; !isDone; turns++) {
      const rig = await new Rig().start()
      await rig.append(1, batch(0))
      const state = { isDone: false }
      const settling = rig.log.checkpoint.settle().then(() => (state.isDone = true))
      for (let turn = 0; turn < turns; turn++) await Promise.resolve()
      ;({ isDone } = state)
      await rig.append(1, batch(0, { timestamp: 2_000 }))
      await settling
      expect(rig.log.segments.all[0]!.isAsSummarized, `after ${turns} turns`).to.equal(false)
      await rig.rest()
      expect((await rig.crash('losePower')).outcome).to.equal('unscanned')
      expect(await rig.outline()).to.equal('0-0@1 1-1@1')
    }
  })
})
