// Tests that a disk error takes only the affected log offline and is reported once.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { Flusher } from '../../../../broker/log/flusher.ts'
import { TailBudget } from '../../../../broker/log/tail-cache.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import type { DiskOperation } from '../../../../src/testing/memory-disk.ts'
import { failureOf } from '../../../support/failures.ts'
import { createLogFixture, orders, outline, rawLog, readAll, split, createDataDirFixture } from './log-fixture.ts'
import { batch, type BatchShape } from './samples.ts'

const BATCH_BYTES = batch(0).length
const LOGGED = 'partition log is offline'

function append(log: PartitionLog, shape: BatchShape = {}, epoch = 0): string {
  const result = log.append(batch(0, shape), epoch)
  return result.ok ? String(result.value.baseOffset) : errorName(result.fault.code)
}

/** Appends enough batches that entries are written to both index files. */
function fillIndexes(log: PartitionLog): void {
  log.setConfig(orders().config)
  for (let count = 0; count < 100; count++) append(log, { timestamp: 5000 + count })
}

function roll(log: PartitionLog): void {
  append(log)
  append(log)
}

/** Creates a log with three batches, two of them flushed, and counts how often it reports going offline. */
async function offlineFixture(more: { readonly cacheBytes?: number } = {}) {
  const fixture = await createLogFixture({
    tailBudget: new TailBudget(more.cacheBytes ?? 2 ** 20),
    flusher: new Flusher(1)
  })
  const log = await fixture.open({}, { segmentBytes: 4 * BATCH_BYTES, fileDeleteDelayMs: 10, retentionBytes: 0 })
  const seen = { offline: 0 }
  log.onOffline = () => {
    seen.offline++
  }
  append(log)
  append(log)
  await log.flusher.flushNow()
  append(log)
  return { fixture, log, seen }
}

async function expectOffline(
  { fixture, log, seen }: Awaited<ReturnType<typeof offlineFixture>>,
  why: string,
  code = 'EIO'
): Promise<void> {
  expect([log.offline, seen.offline, fixture.metrics.offline], why).to.deep.equal([true, 1, 1])
  const reported = fixture.logger.lines.filter(({ text }) => text === LOGGED)
  expect(
    reported.map(({ level, fields }) => [level, fields.topic, fields.partition, fields.code]),
    why
  ).to.deep.equal([['error', 'orders', 0, code]])
  const before = { files: fixture.disk.view(), flushedOffset: log.flushedOffset }
  expect(append(log), why).to.equal('KAFKA_STORAGE_ERROR')
  const rejected = log.appendReplicated(batch(log.logEndOffset))
  expect(rejected.ok ? '' : errorName(rejected.fault.code), why).to.equal('KAFKA_STORAGE_ERROR')
  expect(rejected.ok ? '' : rejected.fault.message, why).to.contain('orders-0 is offline')
  const all = { offset: 0, endOffset: 100, maxBytes: 10_000, atLeastOneBatch: true }
  expect(await log.read(all), why).to.deep.equal({ bytes: new Uint8Array(0), nextOffset: 0 })
  expect(await failureOf(log.timestamps.offsetForTimestamp(0)), why).to.be.instanceOf(DiskError)
  await log.flusher.flushNow()
  await log.truncation.truncateTo(0)
  await log.truncation.truncateFullyAndStartAt(100)
  log.beginEpoch(50)
  await log.retention.apply()
  expect({ files: fixture.disk.view(), flushedOffset: log.flushedOffset }, why).to.deep.equal(before)
  expect(await log.close(), why).to.equal(false)
  expect([seen.offline, fixture.metrics.offline], why).to.deep.equal([1, 1])
}

describe('partition log, storage faults', () => {
  const FAULTS: readonly (readonly [string, DiskOperation, RegExp, (log: PartitionLog) => unknown])[] = [
    ['append', 'write', /00\.log$/, (log) => append(log)],
    ['append, index', 'write', /00\.index$/, fillIndexes],
    ['append, time index', 'write', /00\.timeindex$/, fillIndexes],
    ['follower append', 'write', /00\.log$/, (log) => log.appendReplicated(batch(3))],
    ['roll', 'create', /04\.log$/, roll],
    ['roll, index', 'create', /04\.timeindex$/, roll],
    ['flush', 'sync', /00\.log$/, (log) => log.flusher.flushNow()],
    [
      'flush, directory',
      'syncDir',
      /./,
      async (log) => {
        roll(log)
        await log.flusher.flushNow()
      }
    ],
    ['epochs', 'sync', /epoch/, (log) => log.checkpoint.prepare()],
    [
      'flush of a sealed segment',
      'sync',
      /00\.log$/,
      async (log) => {
        roll(log)
        await log.flusher.flushNow()
      }
    ],
    [
      'flush of a sealed index',
      'sync',
      /00\.index$/,
      async (log) => {
        roll(log)
        await log.flusher.flushNow()
      }
    ],
    [
      'snapshot',
      'rename',
      /snapshot/,
      async (log) => {
        roll(log)
        await log.truncation.truncateTo(5)
      }
    ],
    ['epoch', 'open', /epoch/, (log) => log.checkpoint.prepare()],
    ['truncation', 'truncate', /00\.log$/, (log) => log.truncation.truncateTo(1)],
    [
      'truncation, index',
      'truncate',
      /00\.index$/,
      (log) => {
        fillIndexes(log)
        return log.truncation.truncateTo(1)
      }
    ],
    [
      'truncation, removal',
      'remove',
      /04\.log$/,
      async (log) => {
        roll(log)
        await log.truncation.truncateTo(1)
      }
    ],
    ['truncation, producers', 'list', /./, (log) => log.truncation.truncateTo(1)],
    ['log reset', 'create', /50\.log$/, (log) => log.truncation.truncateFullyAndStartAt(50)],
    ['log reset, removal', 'remove', /00\.log$/, (log) => log.truncation.truncateFullyAndStartAt(50)],
    [
      'retention',
      'rename',
      /00\.log$/,
      (log) => {
        log.setHighWatermark(3)
        return log.retention.apply()
      }
    ],
    [
      'retention, roll',
      'create',
      /03\.log$/,
      (log) => {
        log.setHighWatermark(3)
        return log.retention.apply()
      }
    ]
  ]

  for (const [what, op, path, act] of FAULTS) {
    it(`goes offline once after a disk error (${what})`, async () => {
      for (const code of ['EIO', 'ENOSPC']) {
        const created = await offlineFixture()
        created.fixture.disk.failNext(op, path, code)
        await act(created.log)
        await created.fixture.time.settle()
        // A checkpoint postpones the leader epoch file while the disk is full.
        if (what.startsWith('epoch') && code === 'ENOSPC') expect(created.log.isOpen).to.equal(true)
        else await expectOffline(created, `${what} ${code}`, code)
        if (/flush/.test(what))
          expect(created.log.flushedOffset, 'a failed fsync does not advance the flushed offset').to.equal(2)
        // The durable records are still present at the next startup.
        created.fixture.disk.losePower()
        const again = await (await createLogFixture({}, created.fixture.disk)).open(
          {},
          { segmentBytes: 4 * BATCH_BYTES }
        )
        const kept = /truncation/.test(what) ? 1 : /log reset|retention/.test(what) ? 0 : created.log.flushedOffset
        expect(split(await readAll(again)).length, `${what} ${code}`).to.be.at.least(kept)
      }
    })
  }

  it('never advances the flushed offset after a failed fsync', async () => {
    const created = await offlineFixture()
    created.fixture.disk.failNext('sync', /00\.log$/, 'EIO')
    await created.log.flusher.flushNow()
    expect(created.log.flushedOffset).to.equal(2)
    await created.log.flusher.flushNow()
    expect(created.log.flushedOffset).to.equal(2)
  })

  it('does not count a log reset as flushed before it is durable', async () => {
    const created = await offlineFixture()
    created.fixture.disk.failNext('remove', /00\.log$/, 'EIO')
    await created.log.truncation.truncateFullyAndStartAt(50)
    expect(created.log.flushedOffset).to.be.below(50)
  })

  it('goes offline on a full disk and truncates the partial write at the next startup', async () => {
    const created = await offlineFixture()
    const used = created.fixture.disk.view().reduce((sum, { size }) => sum + size, 0)
    created.fixture.disk.setCapacity(used + 60)
    expect(append(created.log, { valueBytes: 100 })).to.equal('KAFKA_STORAGE_ERROR')
    await expectOffline(created, 'full', 'ENOSPC')
    created.fixture.disk.setCapacity(2 ** 30)
    const again = await created.fixture.open()
    expect(outline(await readAll(again))).to.equal('0-0@0 1-1@0 2-2@0')
  })

  it('goes offline when a synchronous or asynchronous file read fails for another reason than a bad sector', async () => {
    const all = { offset: 0, endOffset: 100, maxBytes: 200_000, atLeastOneBatch: true }
    const nothing = { bytes: new Uint8Array(0), nextOffset: 0 }
    const now = await offlineFixture({ cacheBytes: 0 })
    now.fixture.disk.failNext('read', /00\.log$/, 'ENXIO')
    expect(await now.log.read(all)).to.deep.equal(nothing)
    await expectOffline(now, 'synchronous read', 'ENXIO')

    const later = await offlineFixture({ cacheBytes: 0 })
    later.log.setConfig({ ...orders().config, segmentBytes: 2 ** 20 })
    append(later.log, { valueBytes: 70_000 })
    const reading = later.log.read({ ...all, offset: 3 })
    expect(reading).to.be.instanceOf(Promise)
    expect((await reading).bytes.length).to.be.above(70_000)
    // The header is readable, but the rest of the batch is not.
    later.fixture.disk.failNext('read', /00\.log$/, 'ENXIO')
    expect(await later.log.read({ ...all, offset: 3 })).to.deep.equal({ ...nothing, nextOffset: 3 })
    await expectOffline(later, 'read later', 'ENXIO')

    const timestamps = await offlineFixture({ cacheBytes: 0 })
    timestamps.fixture.disk.failNext('read', /00\.log$/, 'ENXIO')
    expect(await failureOf(timestamps.log.timestamps.offsetForTimestamp(1))).to.be.instanceOf(DiskError)
    await expectOffline(timestamps, 'timestamps', 'ENXIO')
  })

  it('does not affect other logs, and writes no clean-shutdown file', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const bad = await manager.open(orders({ flushMode: 'sync' }, undefined, 0))
    const good = await manager.open(orders({ flushMode: 'sync' }, undefined, 1))
    fixture.disk.failNext('sync', /orders-0\/.*\.log$/, 'EIO')
    append(bad)
    append(good)
    await fixture.time.settle()
    expect([bad.offline, bad.flushedOffset, good.offline, good.flushedOffset]).to.deep.equal([true, 0, false, 1])
    expect(append(good)).to.equal('1')
    await fixture.time.settle()
    expect(good.flushedOffset).to.equal(2)
    await manager.close(5)
    fixture.disk.losePower()
    const next = await fixture.open()
    expect(next.previousBrokerEpoch).to.equal(-1)
    expect((await next.open(orders({}, undefined, 1))).logEndOffset).to.equal(2)
    expect(outline(rawLog(fixture.disk, '/data/orders-1'))).to.equal('0-0@0 1-1@0')
  })

  it('reopens a failed log with all durable records, without treating unsynced records as durable', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const of = orders({ flushMode: 'sync' })
    const failed = await manager.open(of)
    for (let number = 0; number < 3; number++) append(failed)
    await fixture.time.settle()
    failed.retention.deleteRecordsBefore(1)
    await failed.checkpoint.saveLogStart()
    fixture.disk.failNext('sync', /\.log$/, 'EIO')
    append(failed)
    await fixture.time.settle()
    expect([failed.offline, failed.flushedOffset]).to.deep.equal([true, 3])
    const again = await manager.open(of)
    expect(again).to.not.equal(failed)
    expect([again.offline, again.logStartOffset, again.logEndOffset]).to.deep.equal([false, 1, 4])
    expect(append(again)).to.equal('4')
    await fixture.time.settle()
    expect(again.flushedOffset).to.equal(5)
    fixture.disk.losePower()
    const next = await (await fixture.open()).open(of)
    expect([next.logStartOffset, next.logEndOffset]).to.deep.equal([1, 5])
  })

  // This is a regression test for a bug that the cluster simulator found with seed 1220. By design, a follower deletes
  // the records that the leader has deleted, without comparing them first. If such records reappear, they may differ
  // from the leader's, so they must not count as committed.
  it('does not treat records as committed when they reappear because their deletion was not saved', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const of = orders({ flushMode: 'sync' })
    const failed = await manager.open(of)
    for (let number = 0; number < 3; number++) append(failed)
    failed.retention.deleteRecordsBefore(3)
    fixture.disk.failNext('sync', /\.log$/, 'EIO')
    await fixture.time.settle()
    expect([failed.offline, failed.highWatermark]).to.deep.equal([true, 3])
    const again = await manager.open(of)
    expect([again.logStartOffset, again.highWatermark, again.logEndOffset]).to.deep.equal([0, 0, 3])
  })

  it('does not treat records as compacted when they reappear because their deletion was not saved', async () => {
    const fixture = createDataDirFixture()
    const compaction = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 0 }
    const of = orders({ flushMode: 'sync', compaction })
    const first = await fixture.open()
    const filled = await first.open(of)
    for (let number = 0; number < 3; number++) append(filled)
    await first.close(1)
    fixture.disk.put('/data/cleaner-offset-checkpoint', Buffer.from('0\n1\norders 0 2\n'))
    const manager = await fixture.open()
    const failed = await manager.open(of)
    append(failed)
    failed.retention.deleteRecordsBefore(4)
    fixture.disk.failNext('sync', /\.log$/, 'EIO')
    await fixture.time.settle()
    expect([failed.offline, failed.compaction.cleanedOffset]).to.deep.equal([true, 2])
    const again = await manager.open(of)
    expect([again.highWatermark, again.compaction.cleanedOffset]).to.deep.equal([0, 0])
  })

  it('stays online when the log start offset cannot be saved, and saves it later', async () => {
    const fixture = createDataDirFixture()
    const manager = await fixture.open()
    const log = await manager.open(orders())
    append(log)
    fixture.disk.failNext('write', /log-start/, 'ENOSPC')
    log.retention.deleteRecordsBefore(1)
    await log.checkpoint.saveLogStart()
    expect([log.offline, log.checkpoint.savedLogStart]).to.deep.equal([false, 0])
    await manager.checkpoint()
    expect([log.offline, log.checkpoint.savedLogStart]).to.deep.equal([false, 1])
    await manager.close(1)
  })
})
