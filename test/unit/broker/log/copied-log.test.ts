// Tests a log that holds a mirror's batches: offset gaps, invalid input, and the producer ids of another cluster.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { errorName, valueOf } from '../../../../src/lib/base/error-code.ts'
import { STORED_BATCH_BYTES_MAX } from '../../../../src/lib/base/size-limits.ts'
import { BATCH_HEADER_BYTES, seal, setBaseOffset } from '../../../../src/lib/records/batch.ts'
import { buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { codecById } from '../../../../src/lib/records/compression.ts'
import { emptiedBatch, filterBatch, withDeleteHorizon } from '../../../../src/lib/records/filter-batch.ts'
import { recompressBatch } from '../../../../src/lib/records/recompress.ts'
import { batchesIn, COPIED_COORDINATOR_EPOCH } from '../../../../src/lib/records/record.ts'
import { failureOf } from '../../../support/failures.ts'
import { flip, repair } from './bit-rot.ts'
import {
  cleanerOf,
  CONFIG,
  createDataDirFixture,
  createLogFixture,
  orders,
  outline,
  quickDisk,
  readAll
} from './log-fixture.ts'
import { COMPACTION, contentOf, inTransaction, LIMITS, marker, record, RETENTION_MS } from './purge-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

const MIRRORED = { copy: { firstLocalEpoch: Infinity, startOffset: 0 } }
const PROMOTED = { copy: { firstLocalEpoch: 1, startOffset: 0 } }
const FAR = 2 ** 32 + 100

const from = (producerId: number, producerEpoch: number) => batch(0, { producerId, producerEpoch, baseSequence: 0 })

/** Copies batches of one offset each to the end of the log, in leader epoch 0. */
function copy(log: PartitionLog, ...batches: Uint8Array[]): void {
  for (const [index, bytes] of batches.entries()) setBaseOffset(bytes, 0, log.logEndOffset + index)
  valueOf(log.appendCopied(concat(...batches), 0))
}

async function openProtected(disk = quickDisk()) {
  const fixture = createDataDirFixture(disk)
  const manager = await fixture.open()
  manager.enableReplicaState()
  const log = await fixture.time.result(manager.open(orders({ ...MIRRORED, flushMode: 'sync' })))
  return { ...fixture, manager, log }
}

async function openWithGaps() {
  const opened = await openProtected()
  opened.log.beginEpoch(0)
  for (const offset of [5, 6, 20, 30, FAR, FAR + 9]) {
    valueOf(opened.log.appendCopied(batch(offset), 0))
    await opened.time.until('the batch is flushed', () => opened.log.flushedOffset > offset)
  }
  return opened
}

describe('a log with copied batches', () => {
  it('changes only the leader epoch, whatever the rules for producers are', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { ...MIRRORED, messageTimestampType: 'LogAppendTime', segmentBytes: 100 })
    const batches = (leaderEpoch: number) => concat(batch(0, { leaderEpoch, records: 9 }), batch(20, { leaderEpoch }))
    log.beginEpoch(2)
    valueOf(log.appendCopied(batches(57), 2))
    expect(await readAll(log)).to.deep.equal(batches(2))
    expect(outline(await readAll(log, 12))).to.equal('20-20@2')
  })

  it('writes nothing if any batch is invalid', async () => {
    const log = await (await createLogFixture()).open({}, MIRRORED)
    const badMarker = marker('COMMIT', 0).fill(0xff, BATCH_HEADER_BYTES)
    setBaseOffset(badMarker, 0, 2)
    seal(badMarker, 0)
    const compressedMarker = recompressBatch(marker('COMMIT', 0), codecById(1)!)
    setBaseOffset(compressedMarker, 0, 2)
    for (const [bad, name] of [
      [batch(2).fill(0, 70, 72), 'CORRUPT_MESSAGE'],
      [batch(2).subarray(0, 70), 'CORRUPT_MESSAGE'],
      [badMarker, 'CORRUPT_MESSAGE'],
      [compressedMarker, 'CORRUPT_MESSAGE'],
      [batch(2, { valueBytes: STORED_BATCH_BYTES_MAX }), 'MESSAGE_TOO_LARGE'],
      [batch(1, { records: 2 }), 'OFFSET_OUT_OF_RANGE'],
      [batch(2 ** 50), 'OFFSET_OUT_OF_RANGE']
    ] as const) {
      const result = log.appendCopied(Buffer.concat([batch(0, { records: 2 }), bad]), 0)
      expect([result.ok || errorName(result.fault.code), log.logEndOffset, log.isOpen]).to.deep.equal([name, 0, true])
    }
  })

  it('lets a follower find the start of an epoch that begins with a gap', async () => {
    const { log } = await openProtected()
    const { log: follower } = await openProtected()
    copy(log, batch(0))
    log.beginEpoch(1)
    valueOf(log.appendCopied(batch(20), 1))
    valueOf(follower.appendReplicated(await readAll(log)))
    expect(follower.epochs.endOffsetFor(0)).to.deep.equal({ epoch: 0, endOffset: 1 })
  })

  for (const event of ['a shutdown', 'a power loss']) {
    it(`keeps the gaps of an uncompacted topic, including one beyond 2^32, after ${event}`, async () => {
      const { disk, log, manager, time } = await openWithGaps()
      const before = await readAll(log)
      if (event === 'a shutdown') await time.result(manager.close(1))
      disk.losePower()
      const { log: after } = await openProtected(disk)
      expect(await readAll(after)).to.deep.equal(before)
      expect([after.logEndOffset, after.corruptRanges, after.integrity.storedDamage]).to.deep.equal([
        FAR + 10,
        [],
        undefined
      ])
    })
  }

  it('detects and repairs a base offset that has moved within a gap', async () => {
    const { disk, manager, time } = await openWithGaps()
    const { log: peer } = await openWithGaps()
    await time.result(manager.close(1))
    const path = `${DIR}/${'0'.repeat(20)}.log`
    flip({ disk }, path, [...batchesIn(disk.copyOf(path))][3]! + 7)
    const { log, time: later } = await openProtected(disk)
    await failureOf(later.result(readAll(log)))
    await later.result(repair(log, peer))
    expect(await readAll(log)).to.deep.equal(await readAll(peer))
  })

  for (const origin of ['memory', 'a snapshot', 'a replay', 'a truncation']) {
    it(`ignores copied sequence numbers and epochs if the state comes from ${origin}`, async () => {
      const fixture = await createLogFixture()
      let log = await fixture.open({}, MIRRORED)
      copy(log, from(1, 0), from(2, 9), from(3, 0), batch(0, inTransaction(4, 0)), marker('COMMIT', 5))
      log.setConfig({ ...CONFIG, ...PROMOTED })
      const offsetOf = (id: number) => valueOf(log.append(from(id, 0), 1)).baseOffset
      expect(offsetOf(3)).to.equal(5)
      if (origin === 'a truncation') await log.truncation.truncateTo(offsetOf(1))
      else if (origin !== 'memory') {
        await (origin === 'a snapshot' ? log.close() : log.abandon())
        log = await fixture.open({ highWatermark: 6 }, PROMOTED)
      }
      expect(log.producers.active.map(({ producerId }) => producerId)).to.deep.equal([3])
      expect(log.producers.find(7)).to.equal(undefined)
      expect([3, 1, 2, 7, 1, 2, 7].map(offsetOf)).to.deep.equal([5, 6, 7, 8, 6, 7, 8])
    })
  }

  it('tracks the transactions of a chain of mirrors, in which an id repeats with a lower epoch', async () => {
    const fixture = await createLogFixture()
    const before = await fixture.open({}, MIRRORED)
    copy(before, batch(0, inTransaction(8, 0)), marker('ABORT', 8), batch(0, inTransaction(0, 0)), marker('COMMIT', 0))
    copy(before, emptiedBatch(marker('COMMIT', 0), 0), batch(0, inTransaction(0, 0)))
    await before.close()
    const log = await fixture.open({ highWatermark: 3 }, MIRRORED)
    expect(log.lastStableOffset, 'while the commit marker is not replicated').to.equal(2)
    log.setHighWatermark(6)
    expect(log.lastStableOffset).to.equal(5)
    expect(log.producers.aborted.within(0, 6).map((one) => [one.firstOffset, one.lastOffset])).to.deep.equal([[0, 1]])
    expect(log.producers.openCopies.map((one) => one.currentTxnStartOffset)).to.deep.equal([5])
  })

  it('tells a new replica about an open transaction whose batches are deleted', async () => {
    const { log } = await openProtected()
    const { log: replica, time } = await openProtected()
    copy(log, batch(0, inTransaction(3, 0)), batch(0))
    await time.result(replica.truncation.truncateFullyAndStartAt(1))
    await time.result(replica.producers.adopt(log.producers.snapshotBefore(1)))
    expect(replica.producers.openCopies.map((one) => [one.producerId, one.producerEpoch])).to.deep.equal([[7, 3]])
  })

  for (const [policy, more, segments] of [
    ['delete', {}, 20],
    ['compact', { compaction: COMPACTION }, 1]
  ] as const) {
    it(`spreads old batches over as many segments as a source with cleanup.policy=${policy} does`, async () => {
      const fixture = await createLogFixture()
      const log = await fixture.open({}, { ...MIRRORED, ...more, segmentMs: 100 })
      copy(log, ...Array.from({ length: 20 }, (_, index) => batch(0, { timestamp: index * 1_000 })))
      expect(log.retention.input.segments.length).to.equal(segments)
      await fixture.time.advance(101)
      copy(log, batch(0, { timestamp: 20_000 }))
      expect(log.retention.input.segments.length).to.equal(segments + 1)
    })
  }

  it('stays readable if compaction and searches meet malformed records under a valid checksum', async () => {
    const fixture = await createLogFixture()
    const { disk, time } = fixture
    const log = await fixture.open({}, { ...MIRRORED, compaction: COMPACTION, segmentBytes: 100 })
    const malformed = batch(0).fill(0xff, BATCH_HEADER_BYTES)
    seal(malformed, 0)
    copy(log, malformed, batch(0))
    await log.flusher.flushNow()
    log.setHighWatermark(2)
    await failureOf(log.compaction.run(cleanerOf({ disk, clock: time, timers: time }).cleaning, LIMITS))
    expect(log.compaction.progress?.failure).to.contain('record 0 of 1')
    await failureOf(log.timestamps.offsetForTimestamp(0))
    expect(outline(await readAll(log))).to.equal('0-0@0 1-1@0')
  })

  it("does not fence a producer with a promotion's marker whose batches are gone", async () => {
    const log = await (await createLogFixture()).open({}, PROMOTED)
    const producer = { producerId: 7, producerEpoch: 9, coordinatorEpoch: COPIED_COORDINATOR_EPOCH }
    valueOf(log.appendReplicated(buildControlBatch({ type: 'ABORT', timestamp: 1, leaderEpoch: 1, ...producer })))
    expect(valueOf(log.append(from(7, 0), 1)).baseOffset).to.equal(1)
  })

  it("keeps tombstones and markers for delete.retention.ms, even if the source's horizon has passed", async () => {
    const fixture = await createLogFixture()
    const { disk, time } = fixture
    const log = await fixture.open({}, { ...MIRRORED, compaction: COMPACTION })
    const tombstone = filterBatch(record('a', null), 0, { keeps: () => true, horizonMs: 2 })!
    copy(log, record('first', ''), record('a', '1'), record('b', '1', inTransaction(0, 0)))
    valueOf(log.appendCopied(record('filler', '', { baseOffset: FAR }), 0))
    copy(log, withDeleteHorizon(marker('ABORT', 0), 0, 2), tombstone)
    const compact = async () => {
      copy(log, record('filler', ''))
      await time.advance(1)
      log.retention.sealOverdue()
      await log.flusher.flushNow()
      log.setHighWatermark(log.logEndOffset)
      // One pass covers at most 2^32 offsets.
      while (await log.compaction.run(cleanerOf({ disk, clock: time, timers: time }).cleaning, LIMITS));
      return contentOf(log)
    }
    expect(await compact()).to.equal('first ABORT a!')
    for (let round = 0; round < 2; round++) {
      await time.advance(RETENTION_MS)
      await compact()
    }
    expect(await contentOf(log)).to.not.include('a!')
  })
})
