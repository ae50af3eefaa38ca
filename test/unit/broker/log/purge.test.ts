// Tests when compaction purges tombstones and transaction markers, and how it records the purged offset.

import { expect } from 'chai'

import { Flusher } from '../../../../broker/log/flusher.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { deferred, noop } from '../../../../src/lib/base/async.ts'
import { DiskError } from '../../../../src/lib/ports.ts'
import { deleteHorizonMs } from '../../../../src/lib/records/batch.ts'
import { filterBatch } from '../../../../src/lib/records/filter-batch.ts'
import { clearMarkerName, PURGED_OFFSETS_FILE } from '../../../../src/lib/storage/file-names.ts'
import { CrashingDisk, NEVER } from '../../../support/crashing-disk.ts'
import { cleanerOf, CONFIG, createDataDirFixture, orders, readAll, split } from './log-fixture.ts'
import {
  COMPACTION,
  contentOf,
  filled,
  inTransaction,
  LIMITS,
  marker,
  pass,
  record,
  RETENTION_MS
} from './purge-fixture.ts'
import { concat } from './samples.ts'

describe('compacting the batches of an idempotent producer', () => {
  it('lets a new replica recognize a retry of each of the last five', async () => {
    const sent = (baseSequence: number) => record('a', '1', { producerId: 9, producerEpoch: 0, baseSequence })
    const { log, passAfter } = await filled([0, 1, 2, 3, 4, 5].map(sent))
    expect(await passAfter(1)).to.equal('first a')
    const rebuilt = new ProducerState()
    for (const batch of split(await readAll(log))) rebuilt.update(batch, 0)
    for (const sequence of [1, 2, 3, 4, 5]) {
      expect(rebuilt.check(sent(sequence), 0, 0)).to.have.nested.property('value.baseOffset', sequence + 1)
    }
  })
})

describe('purging tombstones and markers', () => {
  it('keeps a marker for delete.retention.ms after the pass that removed its last record', async () => {
    const { log, passAfter } = await filled([
      record('a', '1', inTransaction(0, 0)),
      marker('ABORT', 0),
      record('b', '1', inTransaction(0, 1)),
      marker('COMMIT', 0),
      record('c', '1', inTransaction(0, 2)),
      marker('COMMIT', 0)
    ])
    expect(await passAfter(10 * RETENTION_MS)).to.equal('first ABORT b COMMIT c COMMIT')
    expect(await passAfter(RETENTION_MS - 1)).to.equal('first ABORT b COMMIT c COMMIT')
    expect(log.producers.aborted.within(0, Infinity)).to.have.length(1)
    log.append(record('b', '2'), 0)
    expect(await passAfter(1)).to.equal('first COMMIT c COMMIT b')
    expect([log.producers.aborted.within(0, Infinity), log.compaction.purgedOffset]).to.deep.equal([[], 3])
    expect(await passAfter(RETENTION_MS)).to.equal('first c COMMIT b')
    expect(log.compaction.purgedOffset).to.equal(5)
  })

  it("keeps a marker that is the only record of a producer's epoch", async () => {
    const { passAfter } = await filled([record('a', '1', inTransaction(0, 0)), marker('ABORT', 1)])
    await passAfter(0)
    expect(await passAfter(RETENTION_MS)).to.equal('first ABORT')
  })

  it('replaces a delete horizon copied from the leader while the deleted value was still in this log', async () => {
    const { fixture, log, passAfter } = await filled([record('a', '1')])
    const tombstone = filterBatch(record('a', null, { baseOffset: 2, leaderEpoch: 0 }), 0, {
      keeps: () => true,
      horizonMs: 5
    })!
    expect(log.appendReplicated(concat(tombstone)).ok).to.equal(true)
    expect(await passAfter(10)).to.equal('first a!')
    expect(deleteHorizonMs(split(await readAll(log))[1]!, 0)).to.equal(fixture.time.wallMs() + RETENTION_MS)
  })

  it('keeps tombstones that a follower still needs, even if it subscribes during the pass', async () => {
    const { log, passAfter } = await filled([record('a', null), record('b', null)])
    await passAfter(0)
    let calls = 0
    log.compaction.purgeLimit = () => (calls++ === 0 ? Infinity : 2)
    expect([await passAfter(RETENTION_MS), log.compaction.purgedOffset]).to.deep.equal(['first a! b!', 0])
    expect([await passAfter(0), log.compaction.purgedOffset]).to.deep.equal(['first b!', 2])
  })

  it('saves the purged offset before the tombstone is removed', async () => {
    const seen: string[] = []
    const { log, passAfter } = await filled([record('a', null)], {
      saveCheckpoints: async () => {
        seen.push(`${log.compaction.purgedOffset}: ${await contentOf(log)}`)
      }
    })
    await passAfter(0)
    expect([await passAfter(RETENTION_MS), seen]).to.deep.equal(['first', ['2: first a!']])
  })

  it('keeps a key deleted when retention removes one of the segments that a pass is merging', async () => {
    const { fixture, log, passAfter } = await filled([])
    const segmentBytes = 2 * record('first', '1').length
    log.setConfig({ ...CONFIG, compaction: COMPACTION, segmentBytes })
    // The first two segments are merged, and the tombstone is in the third.
    for (const batch of [record('a', '1'), record('a', null)]) {
      await fixture.time.advance(1)
      log.retention.sealOverdue()
      log.append(batch, 0)
    }
    log.retention.sealOverdue()
    await log.flusher.flushNow()
    log.setHighWatermark(log.logEndOffset)
    const { cleaning } = cleanerOf({ disk: fixture.disk, clock: fixture.time, timers: fixture.time })
    await log.compaction.run(
      {
        readKeys: (request, signal) => cleaning.readKeys(request, signal),
        end: () => {
          cleaning.end()
        },
        rewrite: async (request, signal) => {
          const result = await cleaning.rewrite(request, signal)
          log.retention.deleteRecordsBefore(1)
          await log.retention.apply()
          return result
        }
      },
      LIMITS
    )
    await passAfter(0)
    expect(await passAfter(RETENTION_MS)).to.equal('')
  })

  it('lowers its purged offset when the log is cleared to copy from a leader that has purged less', async () => {
    const { log, passAfter } = await filled([record('a', null)])
    await passAfter(0)
    await passAfter(RETENTION_MS)
    expect(log.compaction.purgedOffset).to.equal(2)
    await log.truncation.clearForRebuild(0)
    expect(log.compaction.purgedOffset).to.equal(0)
  })

  it('discards open transactions when the log is cleared for a copy, even after a trim', async () => {
    const { fixture, log } = await filled([record('a', '1', inTransaction(0, 0))])
    await pass(log, fixture)
    log.append(record('b', '1'), 0)
    log.retention.deleteRecordsBefore(3)
    await log.truncation.clearForRebuild(100)
    const state = (of: PartitionLog) => [of.logEndOffset, of.epochs.latestEpoch, of.producers.transactions.firstOffset]
    expect([...state(log), log.compaction.purgedOffset]).to.deep.equal([3, -1, Infinity, 100])
    fixture.disk.losePower()
    expect(state(await fixture.open({ logStartOffset: 3, recoveryPoint: 3 }))).to.deep.equal([3, -1, Infinity])
  })

  // Swarm seed 179135: the old records came back, and the replica resumed after them without their tombstones.
  it('stays empty after a power loss once the log has been cleared for a copy', async () => {
    // A busy broker may not get to the flush that follows a truncation for a while.
    const flusher = new Flusher(1)
    flusher.request = () => {}
    const { fixture, log } = await filled([record('a', '1')], { flusher })
    await log.flusher.flushNow()
    await log.truncation.clearForRebuild(100)
    fixture.disk.losePower()
    expect(await contentOf(await fixture.open({ purgedOffset: 100 }))).to.equal('')
  })

  // The follower clears such a log because it must be truncated below its cleaned offset. If it found a part of the log
  // after a restart, or a lower cleaned offset, it would resume without the values that compaction had removed.
  for (const level of [2, 3])
    it(`is either unchanged or empty after a crash while the log is cleared for a copy at level ${level} @slow`, async () => {
      const request = orders({ compaction: COMPACTION, segmentBytes: 100 })
      const stateOf = async (log: PartitionLog) =>
        `[${await contentOf(log)}] in epoch ${log.epochs.latestEpoch}, cleaned to ${log.compaction.cleanedOffset}`
      const unchanged = '[b c a] in epoch 0, cleaned to 5'
      const empty = '[] in epoch -1, cleaned to 0'
      const crash = async (at: number) => {
        const fixture = createDataDirFixture()
        const first = await fixture.open()
        if (level === 3) first.enableReplicaState()
        const filling = await first.open(request)
        for (const key of 'abca') filling.append(record(key, '1'), 0)
        await pass(filling, fixture)
        await first.close(1)
        const disk = new CrashingDisk(fixture.disk, { at, when: 'after' })
        const log = await (await fixture.open({ disk })).open(request)
        expect(await stateOf(log)).to.equal(unchanged)
        const opened = disk.effects
        await log.truncation.clearForRebuild(0).catch(() => undefined)
        return { disk: fixture.disk, opened, effects: disk.effects }
      }
      const { effects, opened } = await crash(NEVER.at)
      expect(effects - opened).to.be.above(10)
      for (let at = opened + 1; at <= effects; at++) {
        for (const death of ['kill', 'power loss']) {
          const why = `${death} after effect ${at}`
          const { disk } = await crash(at)
          if (death === 'power loss') disk.losePower()
          else disk.kill()
          const fixture = createDataDirFixture(disk)
          const manager = await fixture.open()
          const log = await manager.open(request)
          const state = await stateOf(log)
          expect(state, why).to.be.oneOf([unchanged, empty])
          expect(fixture.metrics.lost, why).to.equal(0)
          log.append(record('new', '1'), 1)
          await log.flusher.flushNow()
          disk.losePower()
          const again = await (await createDataDirFixture(disk).open()).open(request)
          expect(await contentOf(again), why).to.equal(state === empty ? 'new' : 'b c a new')
        }
      }
    })

  describe('before the marker of a clear is durable', () => {
    const request = orders({ compaction: COMPACTION, segmentBytes: 100 })
    const compacted = async () => {
      const fixture = createDataDirFixture()
      const manager = await fixture.open()
      const log = await manager.open(request)
      for (const key of 'abca') log.append(record(key, '1'), 0)
      await pass(log, fixture)
      await manager.checkpoint()
      return { fixture, manager, log }
    }
    const expectUnchanged = async (log: PartitionLog) => {
      expect([await contentOf(log), log.compaction.cleanedOffset]).to.deep.equal(['b c a', 5])
    }

    it('keeps the cleaned offset if the marker cannot be created', async () => {
      const { fixture, manager, log } = await compacted()
      const createNow = fixture.disk.createNow.bind(fixture.disk)
      fixture.disk.createNow = (path) => {
        if (path.endsWith(clearMarkerName(0))) throw new DiskError('ENOSPC', path, 'no space left on device')
        return createNow(path)
      }
      await log.truncation.clearForRebuild(0)
      expect(log.offline).to.equal(true)
      await manager.checkpoint()
      await expectUnchanged(await manager.open(request))
    })

    it('keeps the cleaned offset if a power loss follows a periodic checkpoint', async () => {
      const { fixture, manager, log } = await compacted()
      const { disk } = fixture
      const syncDir = disk.syncDir.bind(disk)
      const syncing = deferred<void>()
      disk.syncDir = async (dir) => {
        if (!(await disk.exists(`${dir}/${clearMarkerName(0)}`))) return syncDir(dir)
        syncing.resolve()
        return new Promise(noop)
      }
      log.append(record('filler', '1'), 0)
      await log.flusher.flushNow()
      void log.truncation.clearForRebuild(0)
      await syncing.promise
      await manager.checkpoint()
      disk.syncDir = syncDir
      disk.losePower()
      await expectUnchanged(await (await createDataDirFixture(disk).open()).open(request))
    })
  })

  it('assumes that all compacted records were purged when no purged offset is stored', async () => {
    const fixture = createDataDirFixture()
    const offsetsAfterRestart = async (change: (log: PartitionLog) => Promise<void>) => {
      const manager = await fixture.open()
      const log = await manager.open(orders({ compaction: COMPACTION }))
      const offsets = [log.compaction.cleanedOffset, log.compaction.purgedOffset]
      await change(log)
      await manager.close(1)
      return offsets
    }
    await offsetsAfterRestart((log) => pass(log, fixture))
    expect(await offsetsAfterRestart(() => Promise.resolve())).to.deep.equal([1, 0])
    await fixture.disk.remove(`/data/${PURGED_OFFSETS_FILE}`)
    expect(await offsetsAfterRestart(() => Promise.resolve())).to.deep.equal([1, 1])
  })

  it('assumes the same if an older release may have compacted the log since the purged offset was stored', async () => {
    const fixture = createDataDirFixture()
    const before = await fixture.open()
    await pass(await before.open(orders({ compaction: COMPACTION })), fixture)
    await before.close(1)
    const manager = await fixture.open()
    manager.distrustPurgedOffsets()
    const { compaction } = await manager.open(orders({ compaction: COMPACTION }))
    expect([compaction.cleanedOffset, compaction.purgedOffset]).to.deep.equal([1, 1])
    await manager.close(2)
  })
})
