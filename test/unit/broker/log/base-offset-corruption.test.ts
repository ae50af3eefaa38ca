// Flips bits in base offsets, which the batch checksum does not cover, in logs with and without compaction gaps.

import { expect } from 'chai'

import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import { failureOf } from '../../../support/failures.ts'
import { flip, repair } from './bit-rot.ts'
import { createLogFixture, outline, readAll } from './log-fixture.ts'
import { batch, DIR } from './samples.ts'

const RECORDS = 3
const DENSE = [0, 3, 6, 9, 12, 15]
const COMPACTED = [
  [0, 5, 8, 14, 17, 23],
  [1, 5, 15, 20, 28, 31],
  [2, 6, 9, 13, 24, 30]
]
const COMPACTION = { minDirtyRatio: 0, minLagMs: 0, maxLagMs: 0, deleteRetentionMs: 1 }
const BASE_OFFSET_BYTE = 7
const EPOCH_BYTE = 15
const RECORD_BYTE = 65

interface Layout {
  /** The base offset of each batch. */
  readonly offsets: readonly number[]
  readonly batchesPerSegment: number
  /** The base offset of the first segment. */
  readonly startAt?: number
  readonly trimTo?: number
  /** True for a log below feature level 3. */
  readonly isUnprotected?: boolean
  /** If set, the broker crashed with this recovery point. Otherwise it shut down cleanly. */
  readonly recoveryPoint?: number | undefined
}

type Flip = readonly [batch: number, byte: number, mask: number]

const batchAt = (offset: number) =>
  batch(offset, { records: RECORDS, leaderEpoch: 1 + Math.floor(offset / 13), timestamp: 1000 + offset })

/** Writes a log, flips bits in its files, and reopens it. */
async function reopened(layout: Layout, ...flips: readonly Flip[]): Promise<PartitionLog> {
  const { offsets, batchesPerSegment, startAt = 0, trimTo = startAt, recoveryPoint } = layout
  const size = batchAt(0).length
  const hasGaps = offsets.some((offset, index) => index > 0 && offset > offsets[index - 1]! + RECORDS)
  const config = { segmentBytes: batchesPerSegment * size, compaction: hasGaps ? COMPACTION : undefined }
  const fixture = await createLogFixture()
  fixture.deps.epochJournal.isEnabled = layout.isUnprotected !== true
  const log = await fixture.open({ logStartOffset: startAt }, config)
  let stored = log.checkpoint.offsets.layout
  for (const offset of offsets) {
    expect(log.appendReplicated(batchAt(offset)).ok).to.equal(true)
    await log.flusher.flushNow()
    await log.checkpoint.prepare()
    if (offset < (recoveryPoint ?? Infinity)) stored = log.checkpoint.offsets.layout
  }
  await log.close()
  const files = (await fixture.disk.list(DIR)).filter((name) => name.endsWith('.log')).sort()
  for (const [index, byte, mask] of flips) {
    const file = files[Math.floor(index / batchesPerSegment)]!
    flip(fixture, `${DIR}/${file}`, (index % batchesPerSegment) * size + byte, mask)
  }
  const clean = recoveryPoint === undefined
  return fixture.open(
    { clean, layout: stored, recoveryPoint: recoveryPoint ?? log.logEndOffset, logStartOffset: trimTo },
    config
  )
}

async function readAt(log: PartitionLog, offset: number) {
  return log.read({ offset, endOffset: log.logEndOffset, maxBytes: 1e6, atLeastOneBatch: true })
}

const peers = new WeakMap<Layout, PartitionLog>()

/** Asserts that a corrupt replica equals an intact one after it has been read, repaired, and has caught up. */
async function expectRepaired(layout: Layout, ...flips: readonly Flip[]): Promise<void> {
  const why = JSON.stringify({ ...layout, flips })
  const peer = peers.get(layout) ?? (await reopened(layout))
  const log = await reopened(layout, ...flips)
  peers.set(layout, peer)
  expect(log.logEndOffset, why).to.be.at.least(layout.recoveryPoint ?? peer.logEndOffset)
  for (let offset = log.logStartOffset; offset < log.logEndOffset; offset++) {
    const intact = Buffer.from((await readAt(peer, offset)).bytes)
    await readAt(log, offset).then(
      ({ bytes }) => expect(bytes.length > 0 && intact.indexOf(bytes), why).to.equal(0),
      (error: unknown) => expect(error, why).to.be.instanceOf(CorruptRangeError)
    )
  }
  const epochs = peer.epochs.entries.filter(({ startOffset }) => startOffset < log.logEndOffset)
  expect(log.epochs.entries, why).to.deep.equal(epochs)
  await repair(log, peer)
  expect(log.appendReplicated(await readAll(peer, log.logEndOffset)), why).to.not.have.property('fault')
  expect(outline(await readAll(log)), why).to.equal(outline(await readAll(peer)))
  expect(Buffer.compare(await readAll(log), await readAll(peer)), why).to.equal(0)
}

function layoutsOf(offsets: readonly number[]): readonly Layout[] {
  const recoveryPoints = [undefined, 0, ...offsets.map((offset) => offset + RECORDS)]
  return [1, 2, 3, 6].flatMap((batchesPerSegment) =>
    recoveryPoints.map((recoveryPoint) => ({ offsets, batchesPerSegment, recoveryPoint }))
  )
}

/** Returns true for the flips that must be detected even without a gap index. */
function isDetectable({ offsets, batchesPerSegment, recoveryPoint }: Layout, index: number, mask: number): boolean {
  const moved = offsets[index]! ^ mask
  const overlapsPrevious = moved < (offsets[index - 1] ?? -RECORDS) + RECORDS
  if (offsets[index]! >= (recoveryPoint ?? Infinity)) return overlapsPrevious
  if (index === offsets.length - 1) return overlapsPrevious || moved > offsets[index]!
  return overlapsPrevious || (index + 1) % batchesPerSegment === 0 || moved + RECORDS > offsets[index + 1]!
}

describe('a log with flipped bits', () => {
  for (const offsets of [DENSE, ...COMPACTED]) {
    it(`loses no record with batches at ${offsets.join(', ')} @slow`, async () => {
      for (const layout of layoutsOf(offsets)) {
        for (const index of offsets.keys()) {
          await expectRepaired(layout, [index, RECORD_BYTE, 1])
          for (const mask of [1, 2, 4]) await expectRepaired(layout, [index, EPOCH_BYTE, mask])
          for (const mask of [1, 2, 4, 8, 16, 32]) {
            await expectRepaired(layout, [index, BASE_OFFSET_BYTE, mask])
          }
        }
      }
    })

    it(`detects overlaps below feature level 3 with batches at ${offsets.join(', ')} @slow`, async () => {
      for (const layout of layoutsOf(offsets).map((one) => ({ ...one, isUnprotected: true }))) {
        for (const index of offsets.keys()) {
          await expectRepaired(layout, [index, RECORD_BYTE, 1])
          for (const mask of [1, 2, 4, 8, 16, 32].filter((bit) => isDetectable(layout, index, bit))) {
            await expectRepaired(layout, [index, BASE_OFFSET_BYTE, mask])
          }
        }
      }
    })
  }

  it('repairs the first batch of a log that starts at or within that batch', async () => {
    for (const offsets of [[7], [7, 10], [7, 14]]) {
      for (const startAt of [7, 8, 9]) {
        for (const mask of [1, 2, 4, 8, 15]) {
          await expectRepaired({ offsets, batchesPerSegment: 2, startAt }, [0, BASE_OFFSET_BYTE, mask])
        }
      }
    }
  })

  it('repairs the base offsets of two adjacent batches', () =>
    expectRepaired({ offsets: DENSE, batchesPerSegment: 6 }, [1, BASE_OFFSET_BYTE, 1], [2, BASE_OFFSET_BYTE, 2]))

  it('keeps later segments if a base offset at or before the log start offset is corrupt', async () => {
    for (const trimTo of [3, 4, 7]) {
      await expectRepaired({ offsets: DENSE, batchesPerSegment: 1, trimTo }, [1, BASE_OFFSET_BYTE, 1])
    }
    await expectRepaired({ offsets: DENSE.slice(1), batchesPerSegment: 1, startAt: 3 }, [0, BASE_OFFSET_BYTE, 1])
  })

  it('does not truncate the batches after a gap at the recovery point', async () => {
    const log = await reopened({ offsets: [0, 3, 9], batchesPerSegment: 3, recoveryPoint: 6 }, [0, BASE_OFFSET_BYTE, 1])
    expect(outline(await readAll(log, 3))).to.equal('3-5@1 9-11@1')
  })

  it('repairs a corrupt leader epoch if the log starts with a gap', async () => {
    const layout = { offsets: COMPACTED[2]!, batchesPerSegment: 3 }
    for (const index of layout.offsets.keys()) await expectRepaired(layout, [index, EPOCH_BYTE, 64])
  })

  it('serves the successor of a corrupt batch that starts before the log', async () => {
    const log = await reopened({ offsets: [0, 3, 7, 10], batchesPerSegment: 4, startAt: 1 }, [0, RECORD_BYTE, 1])
    expect(await failureOf(readAt(log, 1))).to.be.instanceOf(CorruptRangeError)
    expect(outline(await readAll(log, 3))).to.equal('3-5@1 7-9@1 10-12@1')
  })

  it('stays online if it is trimmed while a corrupt batch is read', async () => {
    const log = await reopened({ offsets: DENSE, batchesPerSegment: 2 }, [2, BASE_OFFSET_BYTE, 2])
    const read = readAt(log, 6)
    log.retention.deleteRecordsBefore(6)
    expect(await failureOf(read)).to.be.instanceOf(CorruptRangeError)
    expect(log.offline).to.equal(false)
  })

  it('includes the preceding compaction gap in a corrupt range', async () => {
    const log = await reopened({ offsets: COMPACTED[1]!, batchesPerSegment: 6 }, [2, RECORD_BYTE, 1])
    for (const offset of [18, 9]) expect(await failureOf(readAt(log, offset))).to.be.instanceOf(CorruptRangeError)
    expect(log.corruptRanges.map(({ from, to }) => [from.offset, to.offset])).to.deep.equal([[8, 20]])
  })

  it('detects a corrupt base offset during a timestamp lookup', async () => {
    const log = await reopened({ offsets: DENSE, batchesPerSegment: 2 }, [2, BASE_OFFSET_BYTE, 2])
    expect(await failureOf(log.timestamps.offsetForTimestamp(1006))).to.be.instanceOf(CorruptRangeError)
  })
})
