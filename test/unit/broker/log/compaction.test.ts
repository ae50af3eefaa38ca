// Tests compaction on random logs, including crashes between any two file operations. Compaction must keep the latest
// record of each key, and must preserve record bytes, offsets, leader epochs and producer state.

import { expect } from 'chai'

import { Flusher } from '../../../../broker/log/flusher.ts'
import type { LogConfig } from '../../../../broker/log/log-config.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { ProducerTable } from '../../../../broker/log/producer/producer-table.ts'
import { noop } from '../../../../src/lib/base/async.ts'
import { valueOf } from '../../../../src/lib/base/error-code.ts'
import { isControl, isTransactional } from '../../../../src/lib/records/batch.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { CODECS } from '../../../../src/lib/records/compression.ts'
import { batchesIn, markerAt, recordsOf, type StoredRecord } from '../../../../src/lib/records/record.ts'
import { EPOCH_FILE } from '../../../../src/lib/storage/checkpoint-format.ts'
import type { MemoryDisk } from '../../../../src/testing/memory-disk.ts'
import { CrashingDisk, NEVER, type CrashPoint } from '../../../support/crashing-disk.ts'
import { seeded } from '../../../support/numbers.ts'
import { cleanerOf, endsOf, createLogFixture, quickDisk, readAll, UNCLEAN, type LogFixture } from './log-fixture.ts'
import { DIR } from './samples.ts'

const EPOCHS = 6
const CONFIG: Partial<LogConfig> = {
  segmentBytes: 700,
  indexIntervalBytes: 150,
  fileDeleteDelayMs: 0,
  compaction: { minDirtyRatio: 0, minLagMs: 0, maxLagMs: Infinity, deleteRetentionMs: 1_000 }
}

/** The state of a log before compaction. All of its records are committed and durable. */
interface UncompactedLog {
  readonly records: readonly StoredRecord[]
  readonly end: number
  readonly epochEnds: readonly string[]
  /** The next sequence number of each producer. */
  readonly sequences: ReadonlyMap<number, number>
}

const utf8 = (text: string) => new TextEncoder().encode(text)
const keyOf = (record: StoredRecord) => Buffer.from(record.key!).toString()

/** Fills an empty log with batches of random keys, sizes, codecs, producers and leader epochs. */
async function fill(log: PartitionLog, random: () => number, batches: number): Promise<UncompactedLog> {
  const below = (bound: number) => Math.floor(random() * bound)
  const sequences = new Map<number, number>()
  for (let count = 0; count < batches; count++) {
    const id = below(4) - 1
    const baseSequence = sequences.get(id) ?? 0
    const records = Array.from({ length: 1 + below(4) }, (_unset, index) => ({
      key: utf8(`key ${below(9)}`),
      value: below(5) === 0 ? null : utf8('v'.repeat(below(60))),
      headers: [],
      timestamp: 5_000 + below(100) + index
    }))
    const producer = id < 0 ? {} : { producerId: id, producerEpoch: 0, baseSequence }
    if (id >= 0) sequences.set(id, baseSequence + records.length)
    const epoch = Math.floor((count * EPOCHS) / batches)
    // Producer 2 is transactional.
    const transactional = id === 2
    const batch = buildBatch(records, { codec: CODECS[below(CODECS.length)]!, ...producer, transactional })
    expect(log.append(batch, epoch).ok).to.equal(true)
    if (below(4) === 0) log.append(marker(below(2) === 0 ? 'ABORT' : 'COMMIT', below(3) * 5_000), epoch)
  }
  log.append(marker('COMMIT', 0), EPOCHS - 1)
  await log.flusher.flushNow()
  log.setHighWatermark(log.logEndOffset)
  return {
    records: committedIn(await readAll(log)),
    end: log.logEndOffset,
    sequences,
    epochEnds: endsOf((epoch) => log.epochs.endOffsetFor(epoch), EPOCHS)
  }
}

const marker = (type: 'ABORT' | 'COMMIT', timestamp: number) =>
  buildControlBatch({
    type,
    producerId: 2,
    producerEpoch: 0,
    coordinatorEpoch: 0,
    timestamp
  })

/** Returns the records of a log that are not aborted. The log must have no open transaction. */
function committedIn(bytes: Uint8Array): readonly StoredRecord[] {
  const found: StoredRecord[] = []
  let open: StoredRecord[] = []
  for (const at of batchesIn(bytes)) {
    if (!isTransactional(bytes, at)) found.push(...recordsOf(bytes, at))
    else if (!isControl(bytes, at)) open.push(...recordsOf(bytes, at))
    else {
      if (markerAt(bytes, at)!.type === 'COMMIT') found.push(...open)
      open = []
    }
  }
  expect(open, 'a marker is missing').to.deep.equal([])
  return found.sort((a, b) => a.offset - b.offset)
}

async function compact(log: PartitionLog, fixture: LogFixture, mapBytesMax = 2 ** 16): Promise<void> {
  const { cleaning } = cleanerOf(fixture.deps)
  await log.compaction.run(cleaning, { mapBytesMax, ioBytesPerSecond: Infinity, minFreeBytes: 0 })
}

/** Verifies a compacted log. Before `cleanedOffset`, only the latest record of each key may remain. */
async function check(log: PartitionLog, before: UncompactedLog, cleanedOffset: number, why: string): Promise<void> {
  const left = committedIn(await readAll(log))
  const originals = new Map(before.records.map((record) => [record.offset, record]))
  for (const record of left) expect(record, why).to.deep.equal(originals.get(record.offset))
  const lastOf = (records: readonly StoredRecord[]) => new Map(records.map((record) => [keyOf(record), record.offset]))
  const found = lastOf(left)
  for (const [key, offset] of lastOf(before.records)) {
    const isGone = originals.get(offset)!.value === null && !found.has(key)
    if (!isGone) expect(found.get(key), `${why}: last record of ${key}`).to.equal(offset)
  }
  const cleaned = left.filter(({ offset }) => offset < cleanedOffset)
  expect(new Set(cleaned.map(keyOf)).size, `${why}: one record of each key`).to.equal(cleaned.length)
  expect([log.logStartOffset, log.logEndOffset], why).to.deep.equal([0, before.end])
  expect(
    endsOf((epoch) => log.epochs.endOffsetFor(epoch), EPOCHS),
    `${why}: epochs`
  ).to.deep.equal(before.epochEnds)
  for (const [producerId, baseSequence] of before.sequences) {
    const next = buildBatch([{ key: utf8('key 0'), value: null, headers: [], timestamp: 1 }], {
      producerId,
      producerEpoch: 0,
      baseSequence
    })
    expect(log.append(next, EPOCHS).ok, `${why}: producer ${producerId} goes on`).to.equal(true)
  }
}

/** Opens the log as a new process would, using only the files on disk. */
async function reopened(
  disk: MemoryDisk,
  end: number
): Promise<{ readonly fixture: LogFixture; readonly log: PartitionLog }> {
  const fixture = await createLogFixture({}, disk)
  return { fixture, log: await fixture.open({ recoveryPoint: end, highWatermark: end }, CONFIG) }
}

describe('compaction', () => {
  it('keeps the latest record of each key for random logs and offset map sizes @slow', async () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = seeded(seed)
      const disk = quickDisk()
      const fixture = await createLogFixture({}, disk)
      const log = await fixture.open({}, CONFIG)
      const before = await fill(log, random, 10 + Math.floor(random() * 60))
      for (let pass = 0; pass < 4; pass++) {
        await compact(log, fixture, seed % 2 === 0 ? 16 * 6 : undefined)
        await fixture.time.advance(600)
      }
      const { cleanedOffset } = log.compaction
      await log.close()
      if (seed % 3 === 0) await disk.remove(`${DIR}/${EPOCH_FILE}`)
      const again = await reopened(disk, before.end)
      await check(again.log, before, cleanedOffset, `seed ${seed}`)
      expect(again.fixture.metrics.lost).to.equal(0)
    }
  })

  it('keeps the log online if it replaces a segment that is still waiting for the flusher', async () => {
    const stalledFlusher = new Flusher(1, () => {})
    const fixture = await createLogFixture({ flusher: stalledFlusher })
    const log = await fixture.open({}, CONFIG)
    const append = (valueBytes: number) => {
      const record = { key: utf8('key'), value: new Uint8Array(valueBytes), headers: [], timestamp: 5_000 }
      expect(log.append(buildBatch([record]), 0).ok).to.equal(true)
    }
    append(100)
    append(100)
    await log.flusher.flushNow()
    log.setHighWatermark(2)
    append(500)
    expect(log.segments.all.length).to.equal(2)

    await compact(log, fixture)
    await fixture.time.advance(1)
    await log.flusher.flushNow()
    expect(fixture.logger.lines).to.deep.equal([])
    expect(committedIn(await readAll(log)).map(({ offset }) => offset)).to.deep.equal([1, 2])
  })

  it('keeps the batches of evicted producers for a new replica', async () => {
    const budget = { limitBytes: () => 1_000, hasRoom: () => false, countEvictions: noop, countRejection: noop }
    const producerTable = new ProducerTable(budget)
    producerTable.isEvicting = true
    const fixture = await createLogFixture({ producerTable })
    const log = await fixture.open({}, CONFIG)
    const ids = Array.from({ length: 40 }, (_unset, id) => id)
    const batchOf = (producerId: number) =>
      buildBatch([{ key: utf8('key'), value: utf8('v'), headers: [], timestamp: 5_000 + producerId }], {
        producerId,
        producerEpoch: 0,
        baseSequence: 0
      })
    for (const id of ids) log.append(batchOf(id), 0)
    await log.flusher.flushNow()
    log.setHighWatermark(log.logEndOffset)
    expect(log.producers.active).to.have.length.below(10)
    await compact(log, fixture)

    const copied = await readAll(log)
    expect(committedIn(copied)).to.have.length.below(20)
    const replica = new ProducerState()
    for (const at of batchesIn(copied)) replica.update(copied, at)
    const offsetOfRetry = (id: number) => valueOf(replica.check(batchOf(id), 0, 0))?.baseOffset
    expect(ids.map(offsetOfRetry)).to.deep.equal(ids)
  })

  it('loses no records on a crash or power loss between any two file operations @slow', async () => {
    const crash = async (at: number, when: CrashPoint['when']) => {
      const disk = quickDisk()
      const first = await createLogFixture({}, disk)
      const filled = await first.open({}, CONFIG)
      const before = await fill(filled, seeded(11), 30)
      await filled.close()
      const crashing = new CrashingDisk(disk, { at, when })
      const fixture = await createLogFixture({ disk: crashing }, disk)
      const log = await fixture.open({ ...UNCLEAN, clean: true, highWatermark: before.end }, CONFIG)
      const opened = crashing.effects
      await compact(log, fixture).catch(() => undefined)
      return { before, disk, opened, effects: crashing.effects }
    }
    const { effects, opened } = await crash(NEVER.at, 'after')
    expect(effects - opened).to.be.above(30)
    for (let at = opened + 1; at <= effects; at++) {
      for (const death of ['kill', 'power loss']) {
        const { before, disk } = await crash(at, 'after')
        if (death === 'power loss') disk.losePower()
        const { fixture, log } = await reopened(disk, before.end)
        expect(fixture.metrics.lost, `${death} after effect ${at}`).to.equal(0)
        await check(log, before, 0, `${death} after effect ${at}`)
        const left = disk.view().filter(({ path }) => /deleted|cleaned|swap/.test(path))
        expect(left, `${death} after effect ${at}`).to.deep.equal([])
      }
    }
  })
})
