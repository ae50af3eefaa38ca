// Tests that repairing a compacted log neither brings back deleted records nor drops tombstones that are still needed.

import { expect } from 'chai'

import type { HostedLog } from '../../broker/log/hosted-log.ts'
import { CorruptRangeError } from '../../broker/log/segment/corruption.ts'
import type { PartitionLog } from '../../broker/log/partition-log.ts'
import type { FetchCopy } from '../../broker/log/repair/segment-repair.ts'
import { abortedIn } from '../../broker/replica/committed-batches.ts'
import { readCopy } from '../../broker/replica/read-copy.ts'
import { Repairs } from '../../broker/replica/repairs.ts'
import { noop } from '../../src/base/async.ts'
import { batchesIn } from '../../src/records/record.ts'
import { LOG_SUFFIX, offsetFileName } from '../../src/storage/file-names.ts'
import { CrashingDisk, NEVER } from '../support/crashing-disk.ts'
import { failureOf } from '../support/failures.ts'
import { createDataDirFixture, orders, readAll, split, type LogFixture } from './log-fixture.ts'
import { COMPACTION, contentOf, filled, inTransaction, marker, pass, record, RETENTION_MS } from './purge-fixture.ts'
import { DIR } from './samples.ts'

function copyFrom(peer: PartitionLog): FetchCopy {
  return async (request) => {
    const copy = await readCopy(peer, request)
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
    it(`removes the records of a corrupt ${what} that the other replica has already purged`, async () => {
      const rest = () => [
        deletion(),
        record('b', '1', inTransaction(0, what === 'tombstone' ? 0 : 1)),
        marker('COMMIT', 0)
      ]
      const peer = await filled([deleted(), ...rest()])
      await peer.passAfter(0)
      expect(await peer.passAfter(RETENTION_MS)).to.equal('first b COMMIT')
      const log = await corruptAfter([deleted()], rest())
      const repairWithout = (offset: number) =>
        log.repairer.repair(log.corruptRanges[0]!, async (request) =>
          request.offset === offset ? undefined : copyFrom(peer.log)(request)
        )
      // A failed attempt must neither drop the corrupt batch nor make the log appear compacted.
      expect(await failureOf(repairWithout(0))).to.be.instanceOf(CorruptRangeError)
      expect([log.corruptRanges.length, log.compaction.appliedOffset]).to.deep.equal([1, 0])
      await repairWithout(-1)
      expect(await contentOf(log)).to.equal('first b COMMIT')
      expect(log.compaction.purgedOffset).to.equal(3)
    })
  }

  it('resumes an interrupted repair after the segments that it has already replaced', async () => {
    const rest = () => [record('a', null), record('b', '1')]
    const peer = await filled([record('a', '1'), ...rest()])
    await peer.passAfter(0)
    await peer.passAfter(RETENTION_MS)
    const log = await corruptAfter([record('a', '1')], rest())
    const range = log.corruptRanges[0]!
    const repairUnless = (isUnavailable: (offset: number) => boolean) =>
      log.repairer.repair(range, async (request) =>
        isUnavailable(request.offset) ? undefined : copyFrom(peer.log)(request)
      )
    expect(await failureOf(repairUnless(() => range.replacedOffset !== undefined))).to.be.instanceOf(CorruptRangeError)
    expect([log.corruptRanges.length, range.replacedOffset]).to.deep.equal([1, 2])
    await repairUnless((offset) => offset < 2)
    expect([await contentOf(log), log.compaction.purgedOffset]).to.deep.equal(['first b', 3])
  })

  // A Kafka client would drop the producer's committed records while it waits for the abort marker.
  it('does not list an aborted transaction for Kafka clients after a repair has removed its marker', async () => {
    const aborted = () => record('a', '1', inTransaction(0, 0))
    const rest = () => [marker('ABORT', 0), record('b', '1', inTransaction(0, 1)), marker('COMMIT', 0)]
    const peer = await filled([aborted(), ...rest()])
    await peer.passAfter(0)
    await peer.passAfter(RETENTION_MS)
    const log = await corruptAfter([aborted()], rest())
    await log.repairer.repair(log.corruptRanges[0]!, copyFrom(peer.log))
    expect(abortedIn([await readAll(log)], log.producers.aborted.within(0, Infinity))).to.deep.equal([])
  })

  it('offers a copy that needs all tombstones only if no record is missing from it', async () => {
    const { log, passAfter } = await filled([record('a', '1'), record('a', null), record('b', '1'), record('c', null)])
    const isOffered = async (offset: number, endOffset: number) =>
      (await readCopy(log, { offset, endOffset, leaderEpoch: 0, minCleanedOffset: 0, maxPurgedOffset: offset })).found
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
    const { batches } = await readCopy(log, { offset: 0, endOffset: 1, leaderEpoch: 0, minCleanedOffset: 0 })
    expect(split(batches)).to.have.length(1)
  })

  describe('from a replica that has purged the corrupt tombstone', () => {
    const request = orders({ compaction: COMPACTION })
    const batches = () => [record('a', '1'), record('a', null), record('b', '1')]
    const purgedPeer = async () => {
      const { log, passAfter } = await filled(batches())
      await passAfter(0)
      expect(await passAfter(RETENTION_MS)).to.equal('first b')
      return log
    }
    const corruptDataDir = async (isCompacted = false) => {
      const fixture = createDataDirFixture()
      const manager = await fixture.open()
      const log = await manager.open(request)
      for (const batch of [record('first', ''), ...batches()]) log.append(batch, 0)
      await log.flusher.flushNow()
      log.setHighWatermark(log.logEndOffset)
      if (isCompacted) await pass(log, fixture)
      await manager.close(1)
      corruptBatches(fixture, [isCompacted ? 1 : 2])
      return fixture
    }
    const repair = async (log: PartitionLog, peer: PartitionLog) => {
      await readAll(log).catch(noop)
      for (const range of log.corruptRanges) await log.repairer.repair(range, copyFrom(peer))
    }

    for (const isCompacted of [false, true]) {
      const kind = isCompacted ? 'a compacted log' : 'an uncompacted log'

      it(`first releases the followers that need the tombstone of ${kind}`, async () => {
        const peer = await purgedPeer()
        const log = await (await (await corruptDataDir(isCompacted)).open()).open(request)
        log.compaction.purgeLimit = () => 2
        await repair(log, peer)
        expect([log.corruptRanges.length, log.compaction.purgedOffset]).to.deep.equal([1, 0])
        log.compaction.releaseFollowers = (endOffset) => {
          log.compaction.purgeLimit = () => endOffset
        }
        await repair(log, peer)
        expect([await contentOf(log), log.compaction.purgedOffset]).to.deep.equal(['first b', 3])
      })

      it(`keeps the key deleted and the purged offset raised in ${kind} after a crash at any point`, async () => {
        const peer = await purgedPeer()
        const crash = async (at: number) => {
          const fixture = await corruptDataDir(isCompacted)
          const disk = new CrashingDisk(fixture.disk, { at, when: 'after' })
          const log = await (await fixture.open({ disk })).open(request)
          const opened = disk.effects
          await repair(log, peer).catch(noop)
          return { disk: fixture.disk, opened, effects: disk.effects }
        }
        const { effects, opened } = await crash(NEVER.at)
        expect(effects - opened).to.be.above(10)
        for (let at = opened + 1; at <= effects; at++) {
          for (const death of ['kill', 'losePower'] as const) {
            const { disk } = await crash(at)
            disk[death]()
            const log = await (await createDataDirFixture(disk).open()).open(request)
            await repair(log, peer)
            const state = [await contentOf(log), log.compaction.purgedOffset]
            expect(state, `${death} after effect ${at}`).to.deep.equal(['first b', 3])
          }
        }
      })
    }

    it('does not offer an unfinished rebuild as a compacted copy', async () => {
      const { log } = await filled([])
      await log.compaction.raiseRepairedOffset(9)
      await log.truncation.clearForCopy(3)
      expect(log.compaction.purgedOffset).to.equal(3)
      const isOffered = async () =>
        (await readCopy(log, { offset: 0, endOffset: 1, leaderEpoch: 0, minCleanedOffset: 3 })).found
      for (const key of 'ab') log.append(record(key, '1'), 0)
      expect(await isOffered()).to.equal(false)
      log.append(record('c', '1'), 0)
      expect(await isOffered()).to.equal(true)
    })

    for (const isPeerBehind of [false, true]) {
      const what = isPeerBehind ? 'only the first' : 'both'
      it(`repairs two compacted ranges of one segment if the peer has compacted ${what}`, async () => {
        const written = () => [
          record('a', null),
          record('b', '1'),
          record('c', '1'),
          record('d', null),
          record('e', '1')
        ]
        // On a peer that is behind, the passes fill offsets 2 and 3, which are not copied.
        const peer = await filled(written().slice(0, isPeerBehind ? 1 : undefined))
        await peer.passAfter(0)
        await peer.passAfter(RETENTION_MS)
        if (isPeerBehind) for (const batch of written().slice(3)) peer.log.append(batch, 0)
        const { fixture, log: before, passAfter } = await filled(written())
        await passAfter(0)
        await before.close()
        corruptBatches(fixture, [1, 4])
        const offsets = { recoveryPoint: 7, highWatermark: 7, cleanedOffset: 7, purgedOffset: 0 }
        const log = await fixture.open({ clean: true, ...offsets }, { compaction: COMPACTION })
        for (const offset of [1, 4])
          await failureOf(Promise.resolve(log.read({ offset, endOffset: 7, maxBytes: 1, atLeastOneBatch: true })))
        await log.repairer.repair(log.corruptRanges[0]!, async (copy) =>
          copy.offset === 0 ? undefined : copyFrom(peer.log)(copy)
        )
        expect(await contentOf(log)).to.equal(isPeerBehind ? 'first b c d! e' : 'first b c e')
      })
    }

    it('does not take the earlier batches from release 0.2, which ignores how far it must have compacted', async () => {
      const peer = await purgedPeer()
      const { log: old } = await filled([record('a', '1')])
      const fixture = createDataDirFixture()
      const { logger, metrics, time } = fixture
      const log = await corruptAfter(batches().slice(0, 1), batches().slice(1))
      const repairs = new Repairs({
        clock: time,
        timers: time,
        logger,
        metrics,
        peersOf: () => [2, 3],
        readCopy: async (id, copy) =>
          id === 2
            ? { ...(await readCopy(old, { ...copy, minCleanedOffset: 0 })), compactionChecked: false }
            : readCopy(peer, copy)
      })
      repairs.add({ log, topic: 'orders', partition: 0 } as HostedLog)
      await time.advance(5_000)
      expect(await contentOf(log)).to.equal('first b')
    })
  })
})
