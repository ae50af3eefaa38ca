// Tests what happens if the cleaner or a read runs between the steps of a truncation.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { buildBatch, buildControlBatch, type BatchOptions } from '../../../../src/lib/records/builder.ts'
import { batchesIn, recordsOf } from '../../../../src/lib/records/record.ts'
import { cleanerOf, createLogFixture, quickDisk, readAll } from './log-fixture.ts'

const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: 0, deleteRetentionMs: 1_000 }
const LIMITS = { mapBytesMax: 2 ** 16, ioBytesPerSecond: Infinity, minFreeBytes: 0 }
const COMMITTED = 0
const ABORTED = 1
const OPEN = 3
const UNREPLICATED = 4

function record(key: string, options: BatchOptions = {}): Uint8Array {
  return buildBatch([{ key: Buffer.from(key), value: Buffer.from('v'), headers: [], timestamp: 1 }], options)
}

const inTransaction = (producerId: number) => ({ producerId, producerEpoch: 0, baseSequence: 0, transactional: true })

/**
 * Creates a log with a sealed segment that holds two records with the same key. The first record is committed, and the
 * second is aborted. An open transaction follows these records.
 */
async function filled() {
  const fixture = await createLogFixture({}, quickDisk())
  const log = await fixture.open({}, { compaction: COMPACTION })
  log.append(record('key'), 0)
  log.append(record('key', inTransaction(7)), 0)
  log.append(buildControlBatch({ ...inTransaction(7), type: 'ABORT', coordinatorEpoch: 0, timestamp: 1 }), 0)
  log.retention.sealOverdue()
  log.append(record('open', inTransaction(8)), 0)
  log.append(record('unreplicated'), 0)
  await log.flusher.flushNow()
  log.setHighWatermark(UNREPLICATED)
  return { fixture, log }
}

/** Truncates the log to `offset`, calling `act` after each microtask until the truncation finishes. */
async function duringTruncation(log: PartitionLog, act: () => void, offset = UNREPLICATED): Promise<void> {
  let isDone = false
  const truncation = log.truncation.truncateTo(offset).finally(() => {
    isDone = true
  })
  for (;;) {
    await Promise.resolve()
    act()
    if (isDone) return truncation
  }
}

describe('log during a truncation', () => {
  it('does not let compaction replace a committed record with an aborted record', async () => {
    const { fixture, log } = await filled()
    const { cleaning } = cleanerOf(fixture.deps)
    let pass: Promise<unknown> | undefined
    await duringTruncation(log, () => {
      if (log.producers.aborted.within(0, Infinity).length === 0) pass ??= log.compaction.run(cleaning, LIMITS)
    })
    await pass
    await log.compaction.run(cleaning, LIMITS)
    const bytes = await readAll(log)
    const offsets = [...batchesIn(bytes)].flatMap((at) => [...recordsOf(bytes, at)].map(({ offset }) => offset))
    expect(offsets).to.include(COMMITTED).and.not.include(ABORTED)
  })

  for (const [where, offset] of [
    ['the start of a segment', OPEN],
    ['the middle of a sealed segment', ABORTED]
  ] as const) {
    it(`removes all later records although the active segment is overdue, if truncated to ${where}`, async () => {
      const { log } = await filled()
      const sealOnceTruncating = () => {
        if (log.logEndOffset === offset) log.retention.sealOverdue()
      }
      await duringTruncation(log, sealOnceTruncating, offset)
      expect(log.offline).to.equal(false)
      log.append(record('next'), 1)
      const bytes = await readAll(log)
      const offsets = [...batchesIn(bytes)].flatMap((at) => [...recordsOf(bytes, at)].map((one) => one.offset))
      expect(offsets).to.deep.equal(Array.from({ length: offset + 1 }, (_, index) => index))
      expect(log.sizeBytes).to.equal(bytes.length)
    })
  }

  it('does not expose open or unlisted aborted transactions to read_committed consumers', async () => {
    const { log } = await filled()
    await duringTruncation(log, () => {
      expect(log.lastStableOffset).to.be.at.most(log.producers.aborted.within(0, OPEN).length === 0 ? ABORTED : OPEN)
    })
    expect(log.lastStableOffset).to.equal(OPEN)
  })

  it('signals to an in-flight read that the list of aborted transactions is incomplete', async () => {
    const { log } = await filled()
    const { generation } = log.producers.aborted
    await duringTruncation(log, () => {
      if (log.producers.aborted.generation === generation)
        expect(log.producers.aborted.within(0, OPEN)).to.have.length(1)
    })
  })
})
