// Tests the normal operation of a partition log: append, roll, read, truncate, close and reopen.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { TailBudget } from '../../../../broker/log/tail-cache.ts'
import { errorName } from '../../../../src/lib/base/error-code.ts'
import { baseOffset, partitionLeaderEpoch } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { seeded } from '../../../support/numbers.ts'
import {
  CLEAN,
  endsOf,
  createLogFixture,
  outline,
  rawLog,
  readAll,
  split,
  UNCLEAN,
  type LogFixture
} from './log-fixture.ts'
import { batch, concat, DIR, type BatchShape } from './samples.ts'

const BATCH_BYTES = batch(0).length

function logFiles({ disk }: LogFixture): string[] {
  return disk
    .view()
    .map(({ path }) => path)
    .filter((path) => path.endsWith('.log'))
    .map((path) => String(Number(path.slice(DIR.length + 1, -4))))
}

/** Appends a batch as the leader. Returns the formatted result or the error name. */
function append(log: PartitionLog, shape: BatchShape = {}, epoch = 0): string {
  const result = log.append(batch(0, shape), epoch)
  return result.ok ? `${result.value.baseOffset}-${result.value.lastOffset}` : errorName(result.fault.code)
}

function sequence(first: number, records = 1, more: BatchShape = {}): BatchShape {
  return { producerId: 9, producerEpoch: 0, baseSequence: first, records, ...more }
}

describe('partition log, append', () => {
  it('assigns offsets and the leader epoch, and advances the log end offset', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    expect([log.logStartOffset, log.logEndOffset, log.epochs.latestEpoch]).to.deep.equal([0, 0, -1])
    expect(append(log, { records: 3 }, 4)).to.equal('0-2')
    expect(append(log, {}, 5)).to.equal('3-3')
    expect([log.logEndOffset, log.epochs.latestEpoch, log.flushedOffset]).to.deep.equal([4, 5, 0])
    expect(outline(rawLog(fixture.disk))).to.equal('0-2@4 3-3@5')
    expect(log.epochs.endOffsetFor(4)).to.deep.equal({ epoch: 4, endOffset: 3 })
  })

  it('sets the append time with LogAppendTime, and returns the same time for a duplicate', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { messageTimestampType: 'LogAppendTime' })
    const firstMs = fixture.time.wallMs()
    const once = log.append(batch(0, sequence(0)), 0)
    await fixture.time.advance(5)
    expect(log.append(batch(0, sequence(0)), 0)).to.deep.equal(once)
    expect(once).to.deep.equal({ ok: true, value: { baseOffset: 0, lastOffset: 0, logAppendTimeMs: firstMs } })
    expect(await log.timestamps.offsetForTimestamp(firstMs)).to.deep.equal({
      offset: 0,
      timestamp: firstMs,
      leaderEpoch: 0
    })
  })

  it('rejects a batch larger than a segment', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: BATCH_BYTES - 1 })
    const result = log.append(batch(0), 0)
    expect(result.ok ? '' : result.fault.message).to.contain(`segment.bytes=${BATCH_BYTES - 1}`)
    expect(log.logEndOffset).to.equal(0)
  })

  it('appends replicated batches unchanged, either all or none', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    expect(
      log.appendReplicated(concat(batch(0, { records: 2, leaderEpoch: 3 }), batch(2, { leaderEpoch: 7 }))).ok
    ).to.equal(true)
    const corrupted = batch(5)
    corrupted[corrupted.length - 1]! ^= 1
    const rejected: readonly (readonly [string, Uint8Array])[] = [
      ['CORRUPT_MESSAGE', concat(batch(3), batch(4), corrupted)],
      ['CORRUPT_MESSAGE', concat(batch(3), batch(4).subarray(0, 70))],
      ['CORRUPT_MESSAGE', concat(batch(3), batch(4).subarray(0, 20))],
      ['OFFSET_OUT_OF_RANGE', batch(2)],
      ['OFFSET_OUT_OF_RANGE', concat(batch(3), batch(3))],
      ['OFFSET_OUT_OF_RANGE', batch(3 + 2 ** 31)]
    ]
    for (const [name, bytes] of rejected) {
      const result = log.appendReplicated(bytes)
      expect(result.ok ? 'taken' : errorName(result.fault.code)).to.equal(name)
    }
    const beyond = batch(3)
    beyond.fill(0xff, 0, 8)
    expect(log.appendReplicated(beyond).ok).to.equal(false)
    expect(log.appendReplicated(new Uint8Array(0)).ok).to.equal(true)
    expect(outline(rawLog(fixture.disk))).to.equal('0-1@3 2-2@7')
    expect([log.logEndOffset, log.epochs.latestEpoch, log.offline]).to.deep.equal([3, 7, false])
  })

  it('rejects appends after close', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    append(log)
    const closing = log.close()
    expect(append(log)).to.equal('KAFKA_STORAGE_ERROR')
    expect(log.appendReplicated(batch(1)).ok).to.equal(false)
    expect(await closing).to.equal(true)
    expect(append(log)).to.equal('KAFKA_STORAGE_ERROR')
    await log.truncation.truncateTo(0)
    log.beginEpoch(9)
    await log.retention.apply()
    expect(outline(rawLog(fixture.disk))).to.equal('0-0@0')
    expect(fixture.metrics.offline).to.equal(0)
    expect(fixture.disk.view().every(({ durable }) => durable)).to.equal(true)
  })
})

describe('partition log, roll', () => {
  it('rolls before a segment exceeds segment.bytes', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: 3 * BATCH_BYTES })
    for (let count = 0; count < 7; count++) append(log)
    expect(logFiles(fixture)).to.deep.equal(['0', '3', '6'])
    expect(log.sizeBytes).to.equal(7 * BATCH_BYTES)
  })

  it('rolls before the timestamps of a segment span more than segment.ms', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentMs: 100 })
    for (const timestamp of [1000, 1100, 1101, 900, 1201, 1202, -1]) append(log, { timestamp })
    expect(logFiles(fixture)).to.deep.equal(['0', '2', '5'])
  })

  it('rolls when an index is full', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentIndexBytes: 3 * 12 })
    for (let count = 0; count < 7; count++) append(log, { timestamp: 1000 + count })
    for (const { path, size } of fixture.disk.view()) if (path.endsWith('index')) expect(size, path).to.be.at.most(36)
    expect(logFiles(fixture)).to.deep.equal(['0', '3', '6'])
  })

  it('rolls when a relative offset would exceed 31 bits', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    for (const offset of [0, 2 ** 31 - 1, 2 ** 31]) expect(log.appendReplicated(batch(offset)).ok).to.equal(true)
    expect(logFiles(fixture)).to.deep.equal(['0', String(2 ** 31)])
    expect(outline(await readAll(log))).to.equal(`0-0@0 ${2 ** 31 - 1}-${2 ** 31 - 1}@0 ${2 ** 31}-${2 ** 31}@0`)
  })

  it('starts the next segment at the log end offset, so that a gap between segments always means corruption', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: BATCH_BYTES })
    log.appendReplicated(batch(0))
    log.appendReplicated(batch(10))
    expect(logFiles(fixture)).to.deep.equal(['0', '1'])
    await log.close()
    const again = await fixture.open()
    expect(outline(await readAll(again))).to.equal('0-0@0 10-10@0')
    expect(fixture.logger.texts('warn')).to.deep.equal([])
  })

  it('continues in the last segment after a clean shutdown', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: 3 * BATCH_BYTES })
    for (let count = 0; count < 4; count++) append(log)
    await log.close()
    const again = await fixture.open(CLEAN, { segmentBytes: 3 * BATCH_BYTES })
    for (let count = 0; count < 3; count++) append(again)
    expect(logFiles(fixture)).to.deep.equal(['0', '3', '6'])
  })
})

describe('partition log, read', () => {
  it('returns the same complete batches from the cache and from files for any offset', async () => {
    const random = seeded(3)
    const fixture = await createLogFixture()
    let log = await fixture.open({}, { segmentBytes: 2_000, indexIntervalBytes: 300 })
    for (let count = 0; count < 60; count++) {
      append(log, { records: 1 + Math.floor(random() * 4), valueBytes: Math.floor(random() * 200) }, count >> 4)
    }
    const raw = split(rawLog(fixture.disk))
    expect(logFiles(fixture).length).to.be.above(5)
    for (const where of ['memory', 'files']) {
      for (let offset = 0; offset < log.logEndOffset; offset++) {
        const expected = raw.slice(raw.findLastIndex((bytes) => baseOffset(bytes) <= offset))
        const got = await readAll(log, offset, 1 + offset * 7)
        expect(Buffer.compare(got, concat(...expected)), `from ${offset}, ${where}`).to.equal(0)
      }
      if (where === 'files') break
      await log.close()
      log = await fixture.open(CLEAN)
    }
  })

  it('respects the end offset and the byte limit', async () => {
    for (const cacheBytes of [2 ** 20, 0]) {
      const fixture = await createLogFixture({ tailBudget: new TailBudget(cacheBytes) })
      const log = await fixture.open({}, { segmentBytes: 4 * BATCH_BYTES })
      for (let count = 0; count < 6; count++) append(log)
      const read = async (offset: number, endOffset: number, maxBytes: number, atLeastOneBatch = true) => {
        const { bytes, nextOffset } = await log.read({ offset, endOffset, maxBytes, atLeastOneBatch })
        return [outline(bytes), nextOffset]
      }
      expect(await read(1, 3, 10_000)).to.deep.equal(['1-1@0 2-2@0', 3])
      expect(await read(1, 6, 2 * BATCH_BYTES + 1)).to.deep.equal(['1-1@0 2-2@0', 3])
      expect(await read(1, 6, 1)).to.deep.equal(['1-1@0', 2])
      expect(await read(1, 6, 1, false)).to.deep.equal(['', 1])
      expect(await read(6, 9, 10_000)).to.deep.equal(['', 6])
      expect(await read(3, 3, 10_000)).to.deep.equal(['', 3])
      expect(await read(4, 100, 10_000)).to.deep.equal(['4-4@0 5-5@0', 6])
    }
  })

  it('fills the tail cache only when there is a consumer, and serves cache misses from the file', async () => {
    const tailBudget = new TailBudget(32 * 2 ** 20)
    const log = await (await createLogFixture({ tailBudget })).open({}, { segmentBytes: 2 ** 30 })
    const cachedAfter = async (read: (offset: number) => Promise<void>) => {
      for (let count = 0; count < 40; count++) {
        append(log, { valueBytes: 200_000 })
        await read(log.logEndOffset - 1)
        log.setHighWatermark(log.logEndOffset)
      }
      return tailBudget.bytes / (256 * 1024)
    }
    const readOne = async (offset: number) => {
      const { bytes } = await log.read({ offset, endOffset: offset + 1, maxBytes: 1, atLeastOneBatch: true })
      expect(outline(bytes)).to.equal(`${offset}-${offset}@0`)
    }
    expect(await cachedAfter(readOne), 'chunks with a follower').to.equal(1)
    expect(await cachedAfter((offset) => readOne(offset - 3)), 'chunks with a consumer').to.equal(41)
  })

  it('finds the first record at or after a timestamp in any segment, and the first with the largest timestamp', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: 2 * BATCH_BYTES })
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.equal(undefined)
    for (const timestamp of [100, 300, 200, 500, 500]) append(log, { timestamp }, timestamp < 500 ? 1 : 2)
    const at = async (timestamp: number) => (await log.timestamps.offsetForTimestamp(timestamp))?.offset
    expect([await at(0), await at(101), await at(300), await at(301), await at(501)]).to.deep.equal([
      0,
      1,
      1,
      3,
      undefined
    ])
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.deep.equal({ offset: 3, timestamp: 500, leaderEpoch: 2 })
    log.retention.deleteRecordsBefore(2)
    expect(await at(0)).to.equal(2)
  })

  it('finds the largest timestamp among the remaining records after a trim', async () => {
    const log = await (await createLogFixture()).open({}, { segmentBytes: 4 * BATCH_BYTES })
    const buildAt = (timestamps: readonly number[]) =>
      buildBatch(timestamps.map((timestamp) => ({ key: null, value: null, headers: [], timestamp })))
    for (const timestamps of [[900, 800, 100], [200, 700], [600], [300], [500], [400]]) {
      expect(log.append(buildAt(timestamps), 0).ok).to.equal(true)
    }
    const found = []
    for (let start = 0; start <= log.logEndOffset; start++) {
      log.retention.deleteRecordsBefore(start)
      found.push((await log.timestamps.offsetOfMaxTimestamp())?.offset)
    }
    expect(found).to.deep.equal([0, 1, 4, 4, 4, 5, 7, 7, 8, undefined])
  })

  it('returns the first remaining record for the largest timestamp if no record has a timestamp', async () => {
    const log = await (await createLogFixture()).open({}, { segmentBytes: 2 * BATCH_BYTES })
    append(log, { timestamp: -1 }, 1)
    expect(await log.timestamps.offsetOfMaxTimestamp()).to.deep.equal({ offset: 0, timestamp: -1, leaderEpoch: 1 })
    for (const timestamp of [-1, 100, -1, -1]) append(log, { timestamp }, 1)
    const found = []
    for (let start = 0; start <= log.logEndOffset; start++) {
      log.retention.deleteRecordsBefore(start)
      found.push((await log.timestamps.offsetOfMaxTimestamp())?.offset)
    }
    expect(found).to.deep.equal([2, 2, 2, 3, 4, undefined])
  })
})

describe('partition log, idempotence', () => {
  const SENT = [0, 1, 2, 3, 4, 5, 6].map((first) => sequence(2 * first, 2))

  /**
   * Resends all seven batches. The last five must be recognized as duplicates, and the first two rejected as too old. A
   * new batch with a sequence gap must be rejected too.
   */
  function expectKnown(log: PartitionLog, why: string): void {
    const end = log.logEndOffset
    for (const [index, shape] of SENT.entries()) {
      const expected = index < 2 ? 'OUT_OF_ORDER_SEQUENCE_NUMBER' : `${2 * index}-${2 * index + 1}`
      expect(append(log, shape), `${why}, batch ${index}`).to.equal(expected)
    }
    expect(append(log, sequence(15)), why).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    expect(log.logEndOffset, why).to.equal(end)
  }

  const segmentBytes = 2 * batch(0, SENT[0]).length

  it('returns the original offsets for duplicates and rejects sequence gaps, across rolls', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes })
    for (const [index, shape] of SENT.entries()) {
      expect(append(log, shape)).to.equal(`${2 * index}-${2 * index + 1}`)
      expect(append(log, shape)).to.equal(`${2 * index}-${2 * index + 1}`)
    }
    expectKnown(log, 'live')
    expect(logFiles(fixture)).to.deep.equal(['0', '4', '8', '12'])
  })

  for (const [why, hints] of [
    ['clean', { ...CLEAN, recoveryPoint: 14 }],
    ['unclean', UNCLEAN],
    ['unclean, half of it durable', { ...UNCLEAN, recoveryPoint: 9 }]
  ] as const) {
    it(`restores the producer state on reopening (${why})`, async () => {
      const fixture = await createLogFixture()
      const log = await fixture.open({}, { segmentBytes })
      for (const shape of SENT) append(log, shape)
      await log.close()
      expectKnown(await fixture.open(hints, { segmentBytes }), why)
    })
  }

  it('discards only the producer state of truncated batches', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes })
    for (const shape of SENT) append(log, shape)
    for (const [cut, index] of [
      [13, 6],
      [8, 4],
      [6, 3]
    ] as const) {
      await log.truncation.truncateTo(cut)
      expect(log.logEndOffset).to.equal(2 * index)
      const known = SENT.slice(Math.max(0, index - 5), index)
      expect(known.map((shape) => append(log, shape))).to.deep.equal(
        known.map(({ baseSequence }) => `${baseSequence}-${baseSequence! + 1}`)
      )
      expect(append(log, sequence(2 * index + 2, 2))).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
    }
    for (const shape of SENT.slice(3)) append(log, shape)
    expectKnown(log, 'again')
  })

  it('does not apply a snapshot of truncated batches to the batches that replace them', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes })
    for (const shape of SENT) append(log, shape)
    await log.truncation.truncateTo(4)
    for (let count = 0; count < 8; count++) append(log, { ...sequence(2 * count, 2), producerId: 11 })
    await log.close()
    const again = await fixture.open({ ...CLEAN, recoveryPoint: 20 }, { segmentBytes })
    expect(append(again, SENT[2])).to.equal('20-21')
  })

  it('accepts any sequence number after the log is reset to a new offset, even after a restart', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes })
    for (const shape of SENT) append(log, shape)
    await log.truncation.truncateFullyAndStartAt(100)
    await log.close()
    const again = await fixture.open({ ...CLEAN, recoveryPoint: 100 }, { segmentBytes })
    expect([again.logStartOffset, again.logEndOffset]).to.deep.equal([100, 100])
    expect(append(again, SENT[6])).to.equal('100-101')
    expect(append(again, SENT[6])).to.equal('100-101')
    expect(append(again, SENT[5])).to.equal('OUT_OF_ORDER_SEQUENCE_NUMBER')
  })

  it('expires idle producers during retention', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { producerIdExpirationMs: 1_000 })
    append(log, SENT[0])
    await fixture.time.advance(900)
    await log.retention.apply()
    expect(append(log, SENT[0])).to.equal('0-1')
    await fixture.time.advance(200)
    await log.retention.apply()
    expect(log.producers.active).to.deep.equal([])
    expect(append(log, SENT[1])).to.equal('2-3')
  })

  it('does not check the sequence numbers of control batches', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    append(log, SENT[0])
    const marker = buildControlBatch({
      type: 'COMMIT',
      producerId: 9,
      producerEpoch: 1,
      coordinatorEpoch: 0,
      timestamp: 5
    })
    expect(log.append(marker, 3).ok).to.equal(true)
    expect(partitionLeaderEpoch(marker)).to.equal(3)
    expect(append(log, SENT[1])).to.equal('INVALID_PRODUCER_EPOCH')
  })
})

describe('partition log, truncation and epochs', () => {
  it('removes every batch with a record at or after the offset', async () => {
    for (let cut = 0; cut <= 16; cut++) {
      const fixture = await createLogFixture()
      const log = await fixture.open({}, { segmentBytes: 2 * batch(0, { records: 3 }).length })
      for (let count = 0; count < 5; count++) append(log, { records: 3 }, count)
      const before = rawLog(fixture.disk)
      log.setHighWatermark(9)
      await log.truncation.truncateTo(cut)
      const end = Math.min(3 * Math.floor(cut / 3), 15)
      expect([log.logEndOffset, log.highWatermark, log.epochs.latestEpoch], `cut ${cut}`).to.deep.equal([
        end,
        Math.min(9, end),
        Math.ceil(end / 3) - 1
      ])
      expect(await readAll(log)).to.deep.equal(concat(...split(before).slice(0, end / 3)))
      expect(rawLog(fixture.disk)).to.deep.equal(await readAll(log))
      expect(append(log, { records: 3 }, 9)).to.equal(`${end}-${end + 2}`)
      expect(await readAll(log)).to.deep.equal(rawLog(fixture.disk))
    }
  })

  it('starts an epoch at the log end, saves it once it has batches, and drops it if it stays empty', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    append(log, {}, 1)
    log.beginEpoch(5)
    expect(endsOf((epoch) => log.epochs.endOffsetFor(epoch), 6)).to.deep.equal([
      '0 ends at 0',
      '1 ends at 1',
      '1 ends at 1',
      '1 ends at 1',
      '1 ends at 1',
      '5 ends at 1',
      'none'
    ])
    await log.checkpoint.prepare()
    fixture.disk.losePower()
    expect(Buffer.from(fixture.disk.copyOf(`${DIR}/leader-epoch-checkpoint`)).toString()).to.equal('0\n1\n1 0\n')
    const again = await fixture.open()
    expect([again.logEndOffset, again.epochs.latestEpoch]).to.deep.equal([0, -1])
    again.beginEpoch(6)
    expect(again.epochs.latestEpoch).to.equal(6)
    await again.truncation.truncateTo(0)
    expect(again.epochs.latestEpoch).to.equal(-1)
  })

  it('keeps the recovery point before an unsaved epoch, so that recovery rebuilds the epoch', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    append(log, {}, 1)
    await log.checkpoint.prepare()
    log.beginEpoch(5)
    append(log, {}, 5)
    await log.flusher.flushNow()
    expect([log.flushedOffset, log.checkpoint.recoveryPoint]).to.deep.equal([2, 1])
    fixture.disk.losePower()
    const again = await fixture.open({ recoveryPoint: 1 })
    expect([again.epochs.epochAt(0), again.epochs.epochAt(1), again.checkpoint.recoveryPoint]).to.deep.equal([1, 5, 2])
  })

  it('saves the truncation of an epoch even if the replacement batches have an older epoch', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    for (const epoch of [1, 1, 2, 2]) append(log, {}, epoch)
    await log.flusher.flushNow()
    await log.truncation.truncateTo(2)
    for (const offset of [2, 3, 4]) log.appendReplicated(batch(offset, { leaderEpoch: 1 }))
    await log.close()
    const again = await fixture.open({ ...CLEAN, recoveryPoint: 5 })
    expect([again.epochs.latestEpoch, again.epochs.endOffsetFor(1)]).to.deep.equal([1, { epoch: 1, endOffset: 5 }])
  })

  it('frees its cache memory when it is truncated, reset, taken offline or closed', async () => {
    const ends: readonly ((log: PartitionLog, fixture: LogFixture) => Promise<unknown>)[] = [
      (log) => log.truncation.truncateTo(1),
      (log) => log.truncation.truncateFullyAndStartAt(90),
      (log) => log.close(),
      (log) => log.abandon(),
      (log, { disk }) => {
        disk.failNext('sync', /./, 'EIO')
        return log.flusher.flushNow()
      }
    ]
    for (const end of ends) {
      const fixture = await createLogFixture()
      const log = await fixture.open()
      append(log)
      append(log)
      expect(fixture.deps.tailBudget.bytes).to.be.above(0)
      await end(log, fixture)
      expect(fixture.deps.tailBudget.bytes).to.equal(0)
    }
  })

  it('restarts at an offset after the log end', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open({}, { segmentBytes: BATCH_BYTES })
    for (let count = 0; count < 4; count++) append(log, {}, 2)
    await log.truncation.truncateFullyAndStartAt(50)
    expect([
      log.logStartOffset,
      log.logEndOffset,
      log.flushedOffset,
      log.highWatermark,
      log.epochs.latestEpoch
    ]).to.deep.equal([50, 50, 50, 50, -1])
    expect(logFiles(fixture)).to.deep.equal(['50'])
    log.appendReplicated(batch(50, { leaderEpoch: 3 }))
    await log.close()
    const again = await fixture.open({ clean: false, recoveryPoint: 4 })
    expect([again.logStartOffset, outline(await readAll(again))]).to.deep.equal([50, '50-50@3'])
    expect(fixture.metrics.lost).to.equal(0)
  })

  it('accepts the whole batch that contains its start offset, but no other overlapping batch', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    await log.truncation.truncateFullyAndStartAt(6)
    log.beginEpoch(7)
    expect(log.appendReplicated(batch(3, { records: 3 })).ok).to.equal(false)
    expect(log.appendReplicated(batch(4, { records: 4, leaderEpoch: 3 })).ok).to.equal(true)
    expect(log.appendReplicated(batch(7, { records: 4, leaderEpoch: 3 })).ok).to.equal(false)
    const state = (of: PartitionLog) => [
      of.logStartOffset,
      of.logEndOffset,
      of.epochs.latestEpoch,
      of.epochs.endOffsetFor(3)
    ]
    const whole = [6, 8, 3, { epoch: 3, endOffset: 8 }]
    expect(state(log)).to.deep.equal(whole)
    await log.close()
    for (const clean of [true, false]) {
      const again = await fixture.open({ clean, recoveryPoint: 0 })
      expect([...state(again), outline(await readAll(again))]).to.deep.equal([...whole, '4-7@3'])
      await again.close()
    }
    const last = await fixture.open(CLEAN)
    await last.truncation.truncateTo(7)
    expect([last.logStartOffset, last.logEndOffset, last.epochs.latestEpoch]).to.deep.equal([6, 6, -1])
  })

  it('lowers the log start offset when it truncates a batch that starts before it', async () => {
    const fixture = await createLogFixture()
    const log = await fixture.open()
    for (let count = 0; count < 3; count++) append(log, { records: 4 })
    log.setHighWatermark(12)
    log.retention.deleteRecordsBefore(6)
    await log.truncation.truncateTo(6)
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark]).to.deep.equal([4, 4, 4])
    await log.truncation.truncateFullyAndStartAt(6)
    expect(append(log)).to.equal('6-6')
  })
})
