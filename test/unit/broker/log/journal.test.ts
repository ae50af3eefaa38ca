// Tests the journal through the log manager: what it writes, its bounds, and its behavior with damaged files and full
// disks. See journal-faults.test.ts for crashes.

import { expect } from 'chai'

import type { MetadataLoader } from '../../../../broker/cluster/metadata-loader.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { followFeatureLevel } from '../../../../broker/wiring/feature-level.ts'
import { BLOCK_BYTES, FRAME_HEADER_BYTES } from '../../../../src/lib/storage/journal-format.ts'
import { failureOf } from '../../../support/failures.ts'
import { FIRST_SEGMENT, Rig } from './journal-rig.ts'
import { orders, outline, rawLog, readAll, TOPIC_ID } from './log-fixture.ts'
import { batch } from './samples.ts'

const KIB = 1024
const CHECKPOINT_MS = 30_000

describe('journal', () => {
  it('flushes a thousand logs with one write, and restores them after a power cut @slow', async () => {
    const rig = await new Rig(1000).start()
    await rig.append()
    expect(rig.count('writes')).to.equal(1)
    expect(new Set(rig.flushed)).to.deep.equal(new Set([1]))
    expect(rig.sizeOf(/orders.*log$/), 'bytes written to segments').to.equal(0)
    expect(new Set(await rig.cutPower())).to.deep.equal(new Set([1]))
    expect(rig.journalFiles).to.deep.equal([])
  })

  it('does not leave a gap in a segment whose synced batches the disk has lost', async () => {
    const rig = await new Rig(1).start()
    await rig.append(rig.logs, 100 * KIB)
    await rig.append()
    await rig.wait(rig.manager.checkpoint())
    const file = rig.disk.openNow(`/data/orders-0/${FIRST_SEGMENT}`)
    await file.truncate(0)
    await file.sync()
    expect(await rig.cutPower()).to.deep.equal([0])
    expect([rig.logs[0]!.corruptRanges, rig.fixture.metrics.lost]).to.deep.equal([[], 1])
  })

  it('reports a flush only after the frame is durable', async () => {
    const rig = await new Rig(2).start()
    const release = rig.holdSyncs()
    await rig.append()
    expect([rig.count('writes'), rig.flushed]).to.deep.equal([1, [0, 0]])
    release()
    await rig.fixture.time.settle()
    expect(rig.flushed).to.deep.equal([1, 1])
  })

  it('does not copy large batches to few logs, but does copy the same batches to many', async () => {
    const rig = await new Rig(9, { journalBytes: 4096 * KIB }).start()
    await rig.append(rig.logs.slice(0, 8), 100 * KIB)
    expect([rig.count('writes'), rig.flushed[0], rig.isSynced(0)]).to.deep.equal([0, 1, true])
    await rig.append(rig.logs, 100 * KIB)
    expect([rig.count('writes'), rig.flushed[0], rig.isSynced(0)]).to.deep.equal([1, 2, false])
  })

  it('stays within log.journal.bytes, also while a log holds up the checkpoint', async () => {
    const rig = await new Rig(3, { journalBytes: 64 * KIB }).start()
    for (let round = 0; round < 30; round++) await rig.append(rig.logs, 2000)
    expect(rig.count('checkpoints')).to.be.at.least(5)
    await rig.append()
    for (let failure = 0; failure < 100; failure++) rig.disk.failNext('sync', /orders-0.*log$/, 'EIO')
    for (let round = 0; round < 30; round++) await rig.append(rig.logs.slice(1), 2000)
    expect(rig.logs[0]!.offline).to.equal(true)
    expect(rig.flushed).to.deep.equal([31, 61, 61])
    expect(rig.sizeOf(/journal\.\d/)).to.be.within(32 * KIB, 64 * KIB)
  })

  it('is deleted by a clean stop, together with a temporary state file', async () => {
    const rig = await new Rig(2).start()
    await rig.append()
    expect(rig.journalFiles).to.have.length(3)
    rig.disk.put('/data/journal.state.tmp', new Uint8Array(5))
    await rig.wait(rig.manager.close(7))
    rig.disk.losePower()
    expect(rig.journalFiles).to.deep.equal([])
    expect(await rig.cutPower()).to.deep.equal([1, 1])
    expect(rig.manager.previousBrokerEpoch).to.equal(7)
  })

  it('is created only at feature level 2, and not with log.journal.bytes=0', async () => {
    for (const [featureLevel, journalBytes, files] of [
      [1, 64 * KIB, 0],
      [2, 0, 0],
      [2, 64 * KIB, 3]
    ] as const) {
      const rig = await new Rig(1, { journalBytes }).boot()
      const metadata = { subscribe: (apply: (...args: object[]) => void) => apply({}, { offset: 0 }, { featureLevel }) }
      followFeatureLevel(metadata as unknown as MetadataLoader, rig.manager, rig.fixture.metrics)
      for (let round = 0; round < 3; round++) await rig.append()
      expect([rig.journalFiles.length, rig.flushed, rig.count('writes') > 0]).to.deep.equal([files, [3], files > 0])
    }
  })

  for (const operation of ['write', 'sync'] as const) {
    it(`is replaced after a failed ${operation}, while the logs sync their own files`, async () => {
      const rig = await new Rig(2).start()
      await rig.append()
      rig.disk.failNext(operation, /journal\.0/, 'EIO')
      await rig.append()
      expect([rig.count('errors'), rig.flushed, outline(rawLog(rig.disk)), rig.isSynced(0)]).to.deep.equal([
        1,
        [2, 2],
        '0-0@0 1-1@0',
        true
      ])
      await rig.fixture.time.advance(1000)
      expect(rig.journalFiles).to.deep.equal([])
      await rig.fixture.time.advance(CHECKPOINT_MS)
      for (let round = 0; round < 2; round++) await rig.append()
      expect(rig.count('writes')).to.equal(3)
      expect(await rig.cutPower()).to.deep.equal([4, 4])
    })
  }

  it('keeps the other logs available while the replay into one of them fails', async () => {
    const rig = await new Rig(2).start()
    await rig.append()
    rig.disk.losePower()
    for (let failure = 0; failure < 3; failure++) rig.disk.failNext('write', /orders-0.*log$/, 'EIO')
    expect(await failureOf(rig.boot())).to.include({ code: 'EIO' })
    await rig.wait(rig.open(1))
    await rig.wait(rig.logs[1]!.truncation.truncateTo(0))
    await rig.fixture.time.settle()
    rig.disk.losePower()
    await rig.boot().catch(() => rig.cutPower())
    expect(rig.flushed).to.deep.equal([1, 0])
  })

  it('keeps a repair that rewrites a segment with live entries', async () => {
    const rig = await new Rig(1, { tailCacheBytes: 0 }).start()
    for (let round = 0; round < 3; round++) await rig.append()
    await rig.fixture.time.advance(1000)
    const log = rig.logs[0]!
    rig.disk.openNow(`/data/orders-0/${FIRST_SEGMENT}`).writeNow([Uint8Array.of(0xff)], 2 * batch(0).length - 5)
    await failureOf(readAll(log))
    // The other replica's batch has another size, so the later batch moves.
    await rig.wait(log.repairer.repair(log.corruptRanges[0]!, () => Promise.resolve(batch(1, { valueBytes: 30 }))))
    await rig.append()
    const repaired = await readAll(log)
    expect(await rig.cutPower()).to.deep.equal([4])
    expect(await readAll(rig.logs[0]!)).to.deep.equal(repaired)
  })

  it('lets a log that was idle at the start of a checkpoint append during it', async () => {
    const rig = await new Rig(2).start()
    const { time } = rig.fixture
    const [busy, sporadic] = rig.logs as [PartitionLog, PartitionLog]
    // The third log's sync delays the first checkpoint's sync of `sporadic`, which thus covers a later frame.
    const other = await rig.wait(rig.manager.open(orders({ flushMode: 'sync' }, TOPIC_ID, 2)))
    for (const atStart of [[busy, other, sporadic], [busy]]) {
      await rig.append(atStart)
      const checkpoints = rig.count('checkpoints')
      await time.advance(CHECKPOINT_MS - 1000)
      const release = rig.holdSyncs()
      await time.advance(1200)
      await rig.append([sporadic])
      release()
      await time.settle()
      expect(rig.count('checkpoints')).to.equal(checkpoints + 1)
    }
    expect(await rig.cutPower()).to.deep.equal([2, 3])
  })

  it('does not build on a truncation that a killed process left unsynced', async () => {
    const rig = await new Rig(1, {}, { segmentBytes: 4 * batch(0).length }).start()
    for (let round = 0; round < 8; round++) await rig.append()
    await rig.wait(rig.manager.checkpoint())
    // The process is killed before the flush that follows the truncation.
    await rig.logs[0]!.truncation.truncateTo(5)
    rig.disk.kill()
    // Without the first segment, recovery finds that the log start offset has moved since the checkpoint.
    await rig.disk.remove(`/data/orders-0/${FIRST_SEGMENT}`)
    await rig.start()
    await rig.append()
    expect(rig.flushed).to.deep.equal([6])
    expect(await rig.cutPower()).to.deep.equal([6])
  })

  describe('write-behind', () => {
    it('serves reads from memory, and writes the segment within a second', async () => {
      const rig = await new Rig(1, { tailCacheBytes: 0 }).start()
      for (let round = 0; round < 3; round++) await rig.append()
      expect(outline(await readAll(rig.logs[0]!))).to.equal('0-0@0 1-1@0 2-2@0')
      await rig.append()
      expect(outline(rawLog(rig.disk))).not.to.contain('3-3@0')
      await rig.fixture.time.advance(1000)
      expect(outline(rawLog(rig.disk))).to.equal('0-0@0 1-1@0 2-2@0 3-3@0')
    })

    it('also holds batches of the default size of Kafka clients, which survive a power loss', async () => {
      const rig = await new Rig(1).start()
      for (let round = 0; round < 12; round++) await rig.append(rig.logs, 16_000)
      expect(outline(rawLog(rig.disk)))
        .to.contain('7-7@0')
        .and.not.to.contain('11-11@0')
      expect(await rig.cutPower()).to.deep.equal([12])
    })

    for (const [what, flushMode, awaitsCommit] of [
      ['acks=1', 'sync', false],
      ['flush.mode=replicated', 'replicated', true]
    ] as const) {
      it(`is not used with ${what}, so a kill loses nothing`, async () => {
        const rig = await new Rig(1, {}, { flushMode }).start()
        rig.logs[0]!.append(batch(0), 0)
        rig.logs[0]!.append(batch(0), 0, awaitsCommit)
        rig.disk.kill()
        expect((await rig.boot()).logs[0]!.logEndOffset).to.equal(2)
      })
    }
  })

  describe('with damaged files', () => {
    /** Writes three frames with one batch each, and cuts the power. */
    async function crashed(): Promise<Rig> {
      const rig = await new Rig(1).start()
      for (let round = 0; round < 3; round++) await rig.append()
      rig.disk.losePower()
      return rig
    }

    it('ignores a torn last frame', async () => {
      for (const kept of [0, 20, FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + 40]) {
        const rig = await crashed()
        rig.damage('journal.0', (bytes) => bytes.subarray(0, 2 * BLOCK_BYTES + kept))
        expect(await rig.cutPower()).to.deep.equal([2])
        expect(rig.fixture.logger.texts('error')).to.deep.equal([])
      }
    })

    it('reports a flipped bit in any byte of an earlier frame, and keeps the records before it @slow', async () => {
      for (let at = 0; at < FRAME_HEADER_BYTES + 40; at++) {
        const rig = await crashed()
        rig.damage('journal.0', (bytes) => {
          bytes[BLOCK_BYTES + at]! ^= 0x40
        })
        expect(await rig.cutPower(), `byte ${at}`).to.deep.equal([1])
        expect(rig.fixture.metrics.lost, `byte ${at}`).to.equal(1)
      }
    })

    it('reports a corrupt state file, and replays nothing', async () => {
      for (const length of [0, 3, 20]) {
        const rig = await crashed()
        rig.damage('journal.state', (bytes) => bytes.subarray(0, length))
        expect(await rig.cutPower()).to.deep.equal([0])
        expect([rig.fixture.metrics.lost, rig.journalFiles]).to.deep.equal([1, []])
      }
    })
  })

  describe('on a disk that another program has filled', () => {
    it('keeps the flushed records of an offline log until there is space for them', async () => {
      const rig = await new Rig(1).start()
      await rig.append()
      rig.disk.setCapacity(0)
      await rig.fixture.time.advance(CHECKPOINT_MS)
      expect(rig.logs[0]!.offline).to.equal(true)
      expect(await failureOf(rig.wait(rig.open(0)))).to.include({ code: 'ENOSPC' })
      rig.disk.setCapacity(Infinity)
      await rig.wait(rig.open(0))
      expect(rig.flushed).to.deep.equal([1])
      expect(await rig.cutPower()).to.deep.equal([1])
    })

    it('gives up its obsolete file, so that the logs can be written and retention can run', async () => {
      const rig = await new Rig(4, { journalBytes: 256 * KIB, minFreeBytes: KIB }).start()
      while (rig.count('checkpoints') === 0) await rig.append(rig.logs, 3000)
      await rig.append(rig.logs, 3000)
      const flushed = rig.flushed
      rig.disk.setCapacity(rig.sizeOf(/./))
      await rig.fixture.time.advance(1000)
      expect([rig.journalFiles, rig.fixture.metrics.offline]).to.deep.equal([[], 0])
      expect(await rig.cutPower()).to.deep.equal(flushed)
    })
  })

  it('restores the records of an offline log before its directory is set aside', async () => {
    const rig = await new Rig(1).start()
    await rig.append()
    rig.disk.failNext('write', /orders-0.*log$/, 'EIO')
    await rig.wait(rig.manager.delete(orders(), true))
    expect(rig.sizeOf(/stray.*log$/)).to.equal(batch(0).length)
  })
})

describe('a journal that is lost while the page cache survives', () => {
  for (const lost of [/journal[.]0/, /journal/]) {
    it(`leaves no record unsynced after the recovery (${lost.source})`, async () => {
      const rig = await new Rig(3).start()
      await rig.append()
      await rig.append()
      // This empties the write-behind buffers.
      await rig.fixture.time.advance(2_000)
      await rig.wait(rig.manager.checkpoint())
      expect([rig.logs[0]!.checkpoint.recoveryPoint, rig.isSynced(0)]).to.deep.equal([2, false])
      for (const path of rig.journalFiles) if (lost.test(path)) await rig.disk.remove(path)
      rig.disk.kill()
      await rig.boot()
      expect(await rig.cutPower()).to.deep.equal([2, 2, 2])
    })
  }
})
