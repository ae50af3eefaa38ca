// Tests that repairing a compacted log neither brings back deleted records nor drops tombstones that are still needed.

import { expect } from 'chai'

import type { HostedLog } from '../../../../broker/log/hosted-log.ts'
import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import type { FetchFromReplica } from '../../../../broker/log/repair/segment-repair.ts'
import { readReplica } from '../../../../broker/replica/recovery/replica-read.ts'
import { Repairs } from '../../../../broker/replica/recovery/repairs.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { batchesIn } from '../../../../src/lib/records/record.ts'
import { LOG_SUFFIX, offsetFileName } from '../../../../src/lib/storage/file-names.ts'
import { CrashingDisk, NEVER } from '../../../support/crashing-disk.ts'
import { failureOf } from '../../../support/failures.ts'
import { createDataDirFixture, orders, rawLog, readAll, split, type LogFixture } from './log-fixture.ts'
import { COMPACTION, contentOf, filled, inTransaction, marker, pass, record, RETENTION_MS } from './purge-fixture.ts'
import { DIR } from './samples.ts'

function copyFrom(peer: PartitionLog): FetchFromReplica {
  return async (request) => {
    const copy = await readReplica(peer, request)
    return copy.found ? copy.batches : undefined
  }
}

/** Flips a bit in the batches at the given indexes of a segment. */
function corruptBatches({ disk }: Pick<LogFixture, 'disk'>, indexes: readonly number[], baseOffset = 0): void {
  const path = `${DIR}/${offsetFileName(baseOffset, LOG_SUFFIX)}`
  const bytes = disk.copyOf(path)
  const positions = [...batchesIn(bytes)]
  for (const index of indexes) bytes[positions[index]! + 65]! ^= 1
  disk.put(path, bytes)
}

/** Returns an uncompacted log with two segments, in which the first batch of the second segment is corrupt. */
async function corruptAfter(sealed: readonly Uint8Array[], active: readonly Uint8Array[]): Promise<PartitionLog> {
  const { fixture, log: before } = await filled(sealed)
  const baseOffset = before.logEndOffset
  before.retention.sealOverdue()
  for (const batch of active) before.append(batch, 0)
  await before.flusher.flushNow()
  await before.close()
  corruptBatches(fixture, [0], baseOffset)
  const offsets = { recoveryPoint: before.logEndOffset, highWatermark: before.logEndOffset }
  const log = await fixture.open({ clean: true, ...offsets }, { compaction: COMPACTION })
  await failureOf(readAll(log))
  return log
}

describe('repairing a compacted log', () => {
  it('keeps a key deleted when a repair copies its value from a replica that is one pass behind', async () => {
    const batches = () => [record('a', '1'), record('a', null)]
    const { log: peer } = await filled(batches())
    const { fixture, log: before, passAfter } = await filled(batches())
    expect(await passAfter(0)).to.equal('first a!')
    await before.close()
    corruptBatches(fixture, [1])
    const offsets = { recoveryPoint: 4, highWatermark: 4, cleanedOffset: 4, purgedOffset: 0 }
    const log = await fixture.open({ clean: true, ...offsets }, { compaction: COMPACTION })
    await failureOf(readAll(log))
    await log.repairer.repair(log.corruptRanges[0]!, copyFrom(peer))
    expect(await contentOf(log)).to.equal('first a a!')
    await pass(log, fixture)
    await fixture.time.advance(RETENTION_MS)
    await pass(log, fixture)
    expect(await contentOf(log)).to.equal('first')
  })

  it('does not repair from a replica that still has the records of a purged marker or tombstone', async () => {
    const batches = () => [
      record('secret', '1', inTransaction(0, 0)),
      marker('ABORT', 0),
      record('b', '1', inTransaction(0, 1)),
      marker('COMMIT', 0)
    ]
    const peer = await filled(batches())
    const { fixture, log: before, passAfter } = await filled(batches())
    await passAfter(0)
    expect(await passAfter(RETENTION_MS)).to.equal('first b COMMIT')
    await before.close()
    corruptBatches(fixture, [1])
    const offsets = { recoveryPoint: 7, highWatermark: 7, cleanedOffset: 7, purgedOffset: 3 }
    const log = await fixture.open({ clean: true, ...offsets }, { compaction: COMPACTION })
    await failureOf(readAll(log))
    const repair = () => log.repairer.repair(log.corruptRanges[0]!, copyFrom(peer.log))
    expect(await failureOf(repair())).to.be.instanceOf(CorruptRangeError)
    await peer.passAfter(0)
    await repair()
    expect(await contentOf(log)).to.equal('first ABORT b COMMIT')
  })

  for (const [what, deleted, deletion] of [
    ['tombstone', () => record('a', '1'), () => record('a', null)],
    ['abort marker', () => record('a', '1', inTransaction(0, 0)), () => marker('ABORT', 0)]
  ] as const) {
    it(`does not repair a corrupt ${what} from a replica that has already purged it`, async () => {
      const rest = () => [
        deletion(),
        record('b', '1', inTransaction(0, what === 'tombstone' ? 0 : 1)),
        marker('COMMIT', 0)
      ]
      const peer = await filled([deleted(), ...rest()])
      await peer.passAfter(0)
      expect(await peer.passAfter(RETENTION_MS)).to.equal('first b COMMIT')
      const log = await corruptAfter([deleted()], rest())
      const failure = await failureOf(log.repairer.repair(log.corruptRanges[0]!, copyFrom(peer.log)))
      expect(failure).to.be.instanceOf(CorruptRangeError)
      expect([log.corruptRanges.length, log.compaction.appliedOffset]).to.deep.equal([1, 0])
    })
  }

  it('offers a copy that needs all tombstones only if no record is missing from it', async () => {
    const { log, passAfter } = await filled([record('a', '1'), record('a', null), record('b', '1'), record('c', null)])
    const isOffered = async (offset: number, endOffset: number) =>
      (await readReplica(log, { offset, endOffset, leaderEpoch: 0, minCleanedOffset: 0, maxPurgedOffset: offset }))
        .found
    await passAfter(0)
    expect(await isOffered(1, 4)).to.equal(true)
    expect(await passAfter(RETENTION_MS)).to.equal('first b')
    expect([await isOffered(2, 3), await isOffered(2, 4), await isOffered(3, 4)]).to.deep.equal([false, false, true])
  })

  it('does not mistake a failed read for a range that compaction has removed', async () => {
    const { log } = await filled([])
    const read = log.read.bind(log)
    let reads = 0
    log.read = (request) => (reads++ === 0 ? { bytes: new Uint8Array(0), nextOffset: request.offset } : read(request))
    const { batches } = await readReplica(log, { offset: 0, endOffset: 1, leaderEpoch: 0, minCleanedOffset: 0 })
    expect(split(batches)).to.have.length(1)
  })

  describe('from a replica that has purged the corrupt tombstone', () => {
    const request = orders({ compaction: COMPACTION })
    const batches = () => [record('a', '1'), record('a', null), record('b', '1')]
    const purgedPeer = async () => {
      const { fixture, log, passAfter } = await filled(batches())
      await passAfter(0)
      expect(await passAfter(RETENTION_MS)).to.equal('first b')
      return { fixture, log }
    }
    const corruptDataDir = async (isCompacted = false) => {
      const fixture = createDataDirFixture()
      const manager = await fixture.open()
      manager.enableReplicaState()
      const log = await manager.open(request)
      for (const batch of [record('first', ''), ...batches()]) log.append(batch, 0)
      await log.flusher.flushNow()
      log.setHighWatermark(log.logEndOffset)
      if (isCompacted) await pass(log, fixture)
      await manager.close(1)
      corruptBatches(fixture, [isCompacted ? 1 : 2])
      return fixture
    }
    const repair = async (log: PartitionLog, peer: PartitionLog, otherLeaderOf: () => number | undefined = () => 2) => {
      const { logger, metrics, time } = createDataDirFixture()
      const ports = { clock: time, timers: time, logger, metrics }
      const repairs = new Repairs({
        ...ports,
        otherLeaderOf,
        peersOf: () => [2],
        readReplica: (_id, copy) => readReplica(peer, copy)
      })
      await readAll(log).catch(noop)
      repairs.add({ log, topic: 'orders', partition: 0 } as HostedLog)
      await time.advance(5_000)
    }

    for (const isCompacted of [false, true]) {
      it(`quarantines ${isCompacted ? 'a compacted' : 'an uncompacted'} log, even with a crash at any point`, async () => {
        const { log: peer } = await purgedPeer()
        for (let at = NEVER.at, first = 0; at > first; at--) {
          const fixture = await corruptDataDir(isCompacted)
          const before = rawLog(fixture.disk)
          const disk = new CrashingDisk(fixture.disk, { at, when: 'after' })
          const manager = await fixture.open({ disk })
          const log = await manager.open(request)
          await repair(log, peer)
          expect(log.isLost).to.equal(true)
          first = disk.effects
          const replaced = await manager.open(request).catch(noop)
          if (at === NEVER.at) expect([replaced?.logEndOffset, fixture.metrics.lost]).to.deep.equal([0, 0])
          at = Math.min(at, disk.effects + 1)
          fixture.disk.losePower()
          const { integrity, logEndOffset } = await (await createDataDirFixture(fixture.disk).open()).open(request)
          expect(rawLog(fixture.disk, logEndOffset === 0 ? '/data/quarantine' : DIR), `${at}`).to.deep.equal(before)
          expect(integrity.condition).to.equal(logEndOffset === 0 ? 'incomplete' : 'intact')
        }
      })
    }

    it('keeps the log unless another replica leads throughout, and has all records intact', async () => {
      const peer = await purgedPeer()
      const log = await (await (await corruptDataDir()).open()).open(request)
      let calls = 0
      await repair(log, peer.log, () => (calls++ === 0 ? 2 : undefined))
      expect(log.isOpen).to.equal(true)
      peer.fixture.disk.openNow(`${DIR}/${offsetFileName(0, LOG_SUFFIX)}`).writeNow([Uint8Array.of(0xff)], 65)
      await repair(log, peer.log)
      expect([log.isOpen, log.corruptRanges[0]!.hasNoIntactReplica]).to.deep.equal([true, true])
    })

    it('does not offer an unfinished rebuild as a compacted copy', async () => {
      const { log } = await filled([])
      await log.truncation.clearForRebuild(3)
      expect(log.compaction.purgedOffset).to.equal(3)
      const isOffered = async () =>
        (await readReplica(log, { offset: 0, endOffset: 1, leaderEpoch: 0, minCleanedOffset: 3 })).found
      for (const key of 'ab') log.append(record(key, '1'), 0)
      expect(await isOffered()).to.equal(false)
      log.append(record('c', '1'), 0)
      expect(await isOffered()).to.equal(true)
    })
  })
})
