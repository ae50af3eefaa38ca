// Tests corrupt batches. A corrupt batch must never be served, must not affect other records, and is repaired from a
// valid replica.

import { expect } from 'chai'

import { CorruptRangeError } from '../../../../broker/log/segment/corruption.ts'
import type { PartitionLog } from '../../../../broker/log/partition-log.ts'
import { readReplica } from '../../../../broker/replica/recovery/replica-read.ts'
import { Repairs } from '../../../../broker/replica/recovery/repairs.ts'
import { weirError } from '../../../../src/lib/base/error-code.ts'
import { buildBatch, buildControlBatch } from '../../../../src/lib/records/builder.ts'
import { failureOf } from '../../../support/failures.ts'
import { flip, repair } from './bit-rot.ts'
import { createDataDirFixture, orders, outline, rawLog, readAll, type DataDirFixture } from './log-fixture.ts'
import { batch, concat, DIR } from './samples.ts'

/** Two segments, each with three batches of two records. The leader epoch changes within both segments. */
const BATCHES = [1, 1, 2, 2, 4, 4].map((leaderEpoch, index) =>
  batch(2 * index, { records: 2, valueBytes: 1, leaderEpoch, timestamp: 1000 + 10 * index })
)
const BYTES = BATCHES[0]!.length
const LOG = orders({ segmentBytes: 3 * BYTES })
const FILES = [`${DIR}/00000000000000000000`, `${DIR}/00000000000000000006`]
/** The files that are missing in each restart scenario. */
const STARTS = {
  'a clean shutdown': [],
  'a clean shutdown without summaries': ['log-summaries'],
  'a crash': ['.kafka_cleanshutdown']
}

async function stopped(
  batches: readonly Uint8Array[] = BATCHES,
  of = LOG,
  isProtected = true
): Promise<DataDirFixture> {
  const fixture = createDataDirFixture()
  const manager = await fixture.open()
  if (isProtected) manager.enableReplicaState()
  expect((await manager.open(of)).appendReplicated(concat(...batches)).ok).to.equal(true)
  await manager.close(1)
  return fixture
}

function copyOf({ disk }: DataDirFixture, without: readonly string[] = []): DataDirFixture {
  const fixture = createDataDirFixture()
  for (const { path } of disk.view()) {
    if (!without.some((name) => path.endsWith(name))) fixture.disk.put(path, disk.copyOf(path))
  }
  return fixture
}

async function started(fixture: DataDirFixture): Promise<PartitionLog> {
  return (await fixture.open()).open(LOG)
}

/** Returns, in hex, the first batch served for a read at each offset starting from `first`. */
async function served(log: PartitionLog, first = 0): Promise<readonly string[]> {
  const found: string[] = []
  for (let count = 0; count < log.logEndOffset; count++) {
    const offset = (first + count) % log.logEndOffset
    try {
      const { bytes } = await log.read({ offset, endOffset: log.logEndOffset, maxBytes: 1e6, atLeastOneBatch: true })
      expect(hex(concat(...BATCHES))).to.contain(hex(bytes))
      found[offset] = hex(bytes.subarray(0, BYTES))
    } catch (error) {
      if (!(error instanceof CorruptRangeError)) throw error
      found[offset] = 'corrupted'
    }
  }
  return found
}

function hex(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('hex')
}

function allBut(...corrupted: readonly number[]): readonly string[] {
  return BATCHES.map((bytes, index) => (corrupted.includes(index) ? 'corrupted' : hex(bytes))).flatMap((one) => [
    one,
    one
  ])
}

describe('a flipped bit in a log', () => {
  for (const [start, without] of Object.entries(STARTS)) {
    it(`at any byte affects only one batch until it is repaired, after ${start} @slow`, async () => {
      const sound = await stopped()
      const peer = await started(copyOf(sound))
      for (let at = 0; at < 6 * BYTES; at++) {
        // Try more bit flips in the lowest byte of the base offset, length, leader epoch and last offset delta, because
        // such flips produce plausible values.
        for (const mask of [7, 11, 15, 26].includes(at % BYTES) ? [1, 2, 4, 8] : [1 << (at % 8)]) {
          const why = `byte ${at % BYTES} of batch ${Math.floor(at / BYTES)} ^ ${mask}`
          const fixture = copyOf(sound, without)
          flip(fixture, `${FILES[Math.floor(at / 3 / BYTES)]}.log`, at % (3 * BYTES), mask)
          const log = await started(fixture)
          expect(await served(log, at + mask), why).to.deep.equal(allBut(Math.floor(at / BYTES)))
          await repair(log, peer)
          expect(hex(await readAll(log)), why).to.equal(hex(concat(...BATCHES)))
          fixture.disk.losePower()
          expect(hex(rawLog(fixture.disk)), why).to.equal(hex(concat(...BATCHES)))
        }
      }
    })
  }

  it('keeps the log online if the segment is truncated while the copy is being fetched', async () => {
    const fixture = await stopped()
    flip(fixture, `${FILES[1]}.log`, 2 * BYTES - 2)
    const log = await started(fixture)
    await served(log)
    await log.repairer.repair(log.corruptRanges[0]!, async () => {
      await log.truncation.truncateTo(6)
      return new Uint8Array(0)
    })
    expect(log.offline).to.equal(false)
    expect(hex(await readAll(log))).to.equal(hex(concat(...BATCHES.slice(0, 3))))
  })

  it('is detected when it moves the first batch of a segment partly into the previous segment', async () => {
    const batches = [0, 3, 6, 9].map((offset) => batch(offset, { records: 3 }))
    const twoSegments = orders({ segmentBytes: 2 * batches[0]!.length })
    const sound = await stopped(batches, twoSegments)
    const peer = await (await copyOf(sound).open()).open(twoSegments)
    for (const offset of [6, 7, 8]) {
      const fixture = copyOf(sound)
      flip(fixture, `${FILES[1]}.log`, 7, 2)
      const log = await (await fixture.open()).open(twoSegments)
      const read = Promise.resolve(log.read({ offset, endOffset: 12, maxBytes: 1e6, atLeastOneBatch: true }))
      expect(await failureOf(read), `offset ${offset}`).to.be.instanceOf(CorruptRangeError)
      await repair(log, peer)
      expect(hex(await readAll(log))).to.equal(hex(concat(...batches)))
    }
  })

  it('in the base offset of the only batch of a segment does not make recovery drop later segments', async () => {
    const batches = [0, 3, 6].map((offset) => batch(offset, { records: 3 }))
    const threeSegments = orders({ segmentBytes: batches[0]!.length })
    const sound = await stopped(batches, threeSegments)
    const peer = await (await copyOf(sound).open()).open(threeSegments)
    for (const [start, without] of Object.entries(STARTS)) {
      const fixture = copyOf(sound, without)
      flip(fixture, `${DIR}/00000000000000000003.log`, 7)
      const log = await (await fixture.open()).open(threeSegments)
      expect(await failureOf(readAll(log)), start).to.be.instanceOf(CorruptRangeError)
      await repair(log, peer)
      expect(hex(await readAll(log)), start).to.equal(hex(concat(...batches)))
    }
  })

  it('at any byte of an index does not change any lookup result', async () => {
    const sound = await stopped()
    for (const path of FILES.flatMap((file) => [`${file}.index`, `${file}.timeindex`])) {
      for (let at = 0; at < sound.disk.copyOf(path).length; at++) {
        const fixture = copyOf(sound)
        flip(fixture, path, at, 2)
        const log = await started(fixture)
        expect(await served(log), `${path} ${at}`).to.deep.equal(allBut())
        for (const index of BATCHES.keys()) {
          expect((await log.timestamps.offsetForTimestamp(1001 + 10 * index))?.offset, `${path} ${at}`).to.equal(
            2 * index + 1
          )
        }
      }
    }
  })

  it('is detected by the rate-limited scrubber, including in a later pass', async () => {
    const fixture = await stopped()
    flip(fixture, `${FILES[1]}.log`, 65)
    const manager = await fixture.open({ scrub: { bytesPerSecond: 512 * 1024, intervalMs: 60_000 } })
    let reported: readonly number[] = []
    manager.onCorruption = ({ log }) => {
      reported = log.corruptRanges.map(({ from }) => from.offset)
    }
    await manager.open(LOG)
    await fixture.time.advance(5_500)
    expect([reported, fixture.metrics.counts.get('weir_log_scrubbed_bytes_total')]).to.deep.equal([[], 3 * BYTES])
    await fixture.time.advance(5_000)
    expect(reported).to.deep.equal([6])
    fixture.disk.openNow(`${FILES[0]}.log`).writeNow([Uint8Array.of(0xee)], BYTES + 65)
    await fixture.time.advance(60_000)
    expect(reported).to.deep.equal([2, 6])
  })

  it('is reported in the metrics until repaired, and readers wait 30 s for a replica that is down', async () => {
    const fixture = await stopped()
    const peer = await started(copyOf(fixture))
    flip(fixture, `${FILES[1]}.log`, 65)
    const { time, logger, metrics } = fixture
    let isPeerUp = false
    const repairs = new Repairs({
      clock: time,
      timers: time,
      logger,
      metrics,
      otherLeaderOf: () => undefined,
      peersOf: () => [2],
      readReplica: (_, request) =>
        isPeerUp ? readReplica(peer, request) : Promise.reject(weirError('NETWORK_EXCEPTION', 'broker 2 is down'))
    })
    const manager = await fixture.open()
    manager.onCorruption = (hosted) => {
      repairs.add(hosted)
    }
    const log = await manager.open(LOG)
    expect(await served(log)).to.deep.equal(allBut(3))
    const after = async (ms: number) => {
      await time.advance(ms)
      return {
        noGoodCopy: repairs.ranges[0]?.noGoodCopy,
        records: metrics.gauges.get('weir_log_damaged_records'),
        found: metrics.counts.get('weir_log_damage_found_total'),
        repaired: metrics.counts.get('weir_log_damage_repaired_total')
      }
    }
    expect(await after(29_500)).to.deep.equal({ noGoodCopy: false, records: 2, found: 1, repaired: undefined })
    expect(await after(1_000)).to.deep.equal({ noGoodCopy: true, records: 2, found: 1, repaired: undefined })
    isPeerUp = true
    expect(await after(2_000)).to.deep.equal({ noGoodCopy: undefined, records: undefined, found: 1, repaired: 1 })
    expect(await served(log)).to.deep.equal(allBut())
  })

  it('in leader-epoch-checkpoint is reported as the cause, and is resolved by deleting that file below level 3', async () => {
    const fixture = copyOf(await stopped(BATCHES, LOG, false), ['log-summaries'])
    fixture.disk.put(`${DIR}/leader-epoch-checkpoint`, Buffer.from('0\n3\n1 0\n3 4\n4 8\n'))
    const manager = await fixture.open()
    const log = await manager.open(LOG)
    expect(await served(log)).to.deep.equal(allBut(2, 3))
    expect(log.corruptRanges[0]!.reason).to.contain('leader-epoch-checkpoint')
    await manager.close(1)
    const next = await started(copyOf(fixture, ['log-summaries', 'leader-epoch-checkpoint']))
    expect(await served(next)).to.deep.equal(allBut())
  })

  it('in the epoch of an unverifiable batch does not make that the latest epoch of the log', async () => {
    const fixture = copyOf(await stopped(BATCHES, LOG, false), ['.kafka_cleanshutdown', 'checkpoint', 'log-summaries'])
    flip(fixture, `${FILES[1]}.log`, BYTES + 14, 8)
    const log = await started(fixture)
    expect([log.logEndOffset, log.epochs.latestEpoch, log.integrity.condition]).to.deep.equal([8, 2, 'uncertain'])
  })

  it('is resolved by restoring the segment from a backup while the broker is stopped', async () => {
    const fixture = await stopped()
    const path = `${FILES[0]}.log`
    const backup = fixture.disk.copyOf(path)
    flip(fixture, path, 65)
    const manager = await fixture.open()
    expect(await served(await manager.open(LOG))).to.deep.equal(allBut(0))
    await manager.close(1)
    fixture.disk.put(path, backup)
    expect(await served(await started(fixture))).to.deep.equal(allBut())
  })

  it('is detected when it moves a batch within the surrounding compaction gaps', async () => {
    const compacted = orders({ compaction: { minDirtyRatio: 0, minLagMs: 0, maxLagMs: 0, deleteRetentionMs: 1 } })
    const batches = [0, 4, 10].map((offset) => batch(offset, { leaderEpoch: 1 }))
    const fixture = await stopped(batches, compacted)
    flip(fixture, `${FILES[0]}.log`, batches[0]!.length + 7)
    const log = await (await fixture.open()).open(compacted)
    expect(await failureOf(readAll(log))).to.be.instanceOf(CorruptRangeError)
    expect(log.corruptRanges.map(({ from, to }) => [from.offset, to.offset])).to.deep.equal([[1, 10]])
  })

  it('does not cause a record value to be mistaken for a batch', async () => {
    const outer = buildBatch([{ key: null, value: batch(3, { leaderEpoch: 1 }), headers: [], timestamp: 1 }], {
      baseOffset: 2,
      leaderEpoch: 1
    })
    const fixture = await stopped([BATCHES[0]!, outer, batch(3, { leaderEpoch: 1, records: 3 })], orders())
    flip(fixture, `${FILES[0]}.log`, BYTES + 9)
    expect(outline(await readAll(await started(fixture), 3))).to.equal('3-5@1')
  })
})

describe('a flipped bit in a base offset next to another corrupt batch', () => {
  const batches = Array.from({ length: 6 }, (_, offset) => batch(offset, { records: 1, timestamp: 1000 + offset }))
  const { length: size } = batches[0]!
  const ONE_SEGMENT = orders()
  const cases = [...batches.keys()].flatMap((corrupt) =>
    [...batches.keys()].flatMap((moved) => [1, 2, 4].map((mask) => ({ corrupt, moved, mask })))
  )

  for (const [start, without] of Object.entries(STARTS)) {
    it(`never serves or keeps a batch at the wrong offset, after ${start}`, async () => {
      const sound = await stopped(batches, ONE_SEGMENT)
      const peer = await (await copyOf(sound).open()).open(ONE_SEGMENT)
      for (const { corrupt, moved, mask } of cases) {
        const why = `batch ${corrupt} is corrupt, and the base offset of batch ${moved} ^ ${mask}`
        const fixture = copyOf(sound, without)
        flip(fixture, `${FILES[0]}.log`, (corrupt + 1) * size - 2)
        flip(fixture, `${FILES[0]}.log`, moved * size + 7, mask)
        const log = await (await fixture.open()).open(ONE_SEGMENT)
        for (const [offset, expected] of batches.entries()) {
          try {
            const { bytes } = await log.read({ offset, endOffset: offset + 1, maxBytes: 1e6, atLeastOneBatch: true })
            expect(hex(bytes), `${why}: offset ${offset}`).to.equal(hex(expected))
          } catch (error) {
            if (!(error instanceof CorruptRangeError)) throw error
          }
        }
        await repair(log, peer)
        expect(hex(await readAll(log)), why).to.equal(hex(concat(...batches)))
      }
    })
  }
})

describe('log repair', () => {
  /** Creates a log with three corrupt batches: the last two of the first segment, and the last one of the log. */
  async function corrupted() {
    const fixture = await stopped()
    fixture.disk.put(`${FILES[0]}.log`, fixture.disk.copyOf(`${FILES[0]}.log`).fill(0, BYTES + 30))
    flip(fixture, `${FILES[1]}.log`, 3 * BYTES - 1)
    const log = await started(fixture)
    expect(await served(log)).to.deep.equal(allBut(1, 2, 5))
    return { fixture, log }
  }

  it('does not copy from a replica that is corrupt at the same offsets, is shorter, or has diverged', async () => {
    const { log } = await corrupted()
    for (const peer of [
      (await corrupted()).log,
      await started(await stopped(BATCHES.slice(0, 2))),
      await started(await stopped([BATCHES[0]!, batch(2, { records: 4, leaderEpoch: 3 })]))
    ]) {
      expect(await failureOf(repair(log, peer))).to.be.instanceOf(CorruptRangeError)
    }
    expect(await served(log)).to.deep.equal(allBut(1, 2, 5))
  })

  it('rewrites segments when the other replica is more compacted', async () => {
    const { fixture, log } = await corrupted()
    const peer = await started(
      await stopped([BATCHES[1]!, batch(4, { leaderEpoch: 2 }), BATCHES[4]!, batch(12, { leaderEpoch: 4 })])
    )
    await repair(log, peer)
    const repaired = '0-1@1 2-3@1 4-4@2 5-5@2 6-7@2 8-9@4 11-11@4'
    expect([log.corruptRanges, outline(await readAll(log))]).to.deep.equal([[], repaired])
    fixture.disk.losePower()
    expect(outline(await readAll(await started(fixture)))).to.equal(repaired)
  })

  it('is not needed for truncated or deleted records', async () => {
    const { log } = await corrupted()
    await log.truncation.truncateTo(11)
    log.retention.deleteRecordsBefore(6)
    expect([log.corruptRanges, outline(await readAll(log))]).to.deep.equal([[], '6-7@2 8-9@4'])
  })

  it('must finish before read_committed consumers can read past a corrupt transaction marker', async () => {
    const producer = { producerId: 3, producerEpoch: 0, leaderEpoch: 0 }
    const batches = (['ABORT', 'COMMIT'] as const).flatMap((type, index) => [
      batch(2 * index, { ...producer, baseSequence: index, transactional: true }),
      buildControlBatch({ ...producer, type, coordinatorEpoch: 0, timestamp: 1, baseOffset: 2 * index + 1 })
    ])
    const sound = await stopped(batches, orders())
    const fixture = copyOf(sound, ['cleanshutdown', '.snapshot', '.txnindex'])
    flip(fixture, `${FILES[0]}.log`, batches[0]!.length + 65)
    const manager = await fixture.open()
    const log = await manager.open(LOG)
    log.setHighWatermark(4)
    expect([log.lastStableOffset, log.append(batch(0), 0).ok]).to.deep.equal([0, false])
    await repair(log, await started(sound))
    log.repairer.finish()
    const again = await manager.open(LOG)
    expect([again.lastStableOffset, again.producers.aborted.within(0, 4).length]).to.deep.equal([4, 1])
  })
})
