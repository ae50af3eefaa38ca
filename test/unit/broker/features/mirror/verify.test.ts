// Tests the comparison of a mirrored partition with its source.

import { expect } from 'chai'

import { comparePage, type ComparedPartition } from '../../../../../broker/features/mirror/verify/compare-page.ts'
import { KeyCheck } from '../../../../../broker/features/mirror/verify/key-check.ts'
import type { PageReader } from '../../../../../broker/features/mirror/verify/page-reads.ts'
import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { lastOffset, setBaseOffset } from '../../../../../src/lib/records/batch.ts'
import {
  buildBatch,
  buildControlBatch,
  type BatchOptions,
  type NewRecord
} from '../../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { emptiedBatch, filterBatch } from '../../../../../src/lib/records/filter-batch.ts'
import { FakeTime } from '../../../../support/fake-time.ts'
import { unreadableBatch } from '../../../../support/unreadable-batch.ts'

const OTHER = Buffer.from('secret')

/** Returns three records. `change` applies to the second. */
function batch(baseOffset: number, options: BatchOptions = {}, change: Partial<NewRecord> = {}): Uint8Array {
  const record = { key: Buffer.from('k'), value: Buffer.from('v'), headers: [], timestamp: 5 }
  return buildBatch([record, { ...record, ...change }, record], { baseOffset, leaderEpoch: 0, ...options })
}

/** Like Kafka, the reader ends its responses with part of a batch. */
function reader(batches: readonly Uint8Array[], start = 0, perRead = 2): PageReader {
  return {
    startOffset: () => Promise.resolve(start),
    endOffset: () => Promise.resolve(batches.length === 0 ? start : lastOffset(batches.at(-1)!) + 1),
    read: (offset) => {
      const found = batches.slice(batches.findIndex((one) => lastOffset(one) >= offset)).slice(0, perRead + 1)
      return Promise.resolve(Buffer.concat(found.map((one, at) => (at === perRead ? one.subarray(0, 70) : one))))
    }
  }
}

async function verify(source: PageReader, copy: PageReader, more: Partial<ComparedPartition> = {}): Promise<string> {
  const partition = { source, copy, isCompacted: false, localEpoch: Infinity, ...more }
  for (let offset = 0, endOffset = -1, records = 0, compacted = 0; ;) {
    const page = await comparePage(new FakeTime(), partition, { offset, endOffset })
    if (page.difference) return `${page.difference.offset}: ${page.difference.reason}`
    records += page.records
    compacted += page.compacted
    offset = page.nextOffset
    endOffset = page.endOffset
    if (offset >= endOffset) return `${records} equal, ${compacted} compacted`
  }
}

describe('the verification of a mirrored partition', () => {
  const log = [0, 3, 6, 9].map((offset) => batch(offset))

  it('ignores leader epochs, page sizes, a trimmed start and records that are not copied yet', async () => {
    const source = [0, 3, 6, 9, 12].map((offset) => batch(offset, { leaderEpoch: 7 }))
    expect(await verify(reader(source, 1, 3), reader(log, 0, 1))).to.equal('11 equal, 0 compacted')
    expect(await verify(reader([], 40), reader([], 40))).to.equal('0 equal, 0 compacted')
  })

  for (const [field, change] of [
    ['keys', { key: OTHER }],
    ['values', { value: null }],
    ['headers', { headers: [{ key: 'h', value: OTHER }] }],
    ['timestamps', { timestamp: 6 }]
  ] as const) {
    it(`finds different ${field}, even in a compacted topic`, async () => {
      const copy = reader(log.with(3, batch(9, {}, change)))
      expect(await verify(reader(log), copy, { isCompacted: true })).to.equal(
        `10: the records differ in their ${field}`
      )
    })
  }

  it('finds a different producer or transaction outcome', async () => {
    expect(await verify(reader(log), reader([batch(0, { producerId: 1 })]))).to.include('producers')
    const marker = (type: 'ABORT' | 'COMMIT') =>
      reader([buildControlBatch({ type, producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 1 })])
    expect(await verify(marker('ABORT'), marker('COMMIT'))).to.match(/^0: the records differ/)
  })

  it('finds records that either side lacks', async () => {
    expect(await verify(reader(log), reader(log.toSpliced(1, 1)))).to.equal('3: the record is missing from the copy')
    const keyless = reader(log.with(1, batch(3, {}, { key: null })))
    expect(await verify(reader(log.toSpliced(1, 1)), keyless)).to.equal('4: the record is missing at the source')
    expect(await verify(reader(log), reader(log, 3))).to.include('the copy starts at 3')
    expect(await verify(reader(log.slice(0, 3)), reader(log), { isCompacted: true })).to.include('ends at offset 9')
  })

  it('finds a corrupt batch', async () => {
    const corrupt = reader(log.with(1, Uint8Array.from(log[1]!).fill(9, 65, 66)))
    expect(await verify(corrupt, reader(log))).to.match(/^3: the source has an invalid batch: CRC/)
    expect(await verify(reader(log), corrupt)).to.match(/^3: the copy has an invalid batch: CRC/)
  })

  it('finds a damaged base offset that has hidden a batch from the copy', async () => {
    for (const wrongOffset of [0, 6]) {
      for (const perRead of [1, 2, 9]) {
        const source = reader(log.with(1, batch(wrongOffset)), 0, perRead)
        expect(await verify(source, reader(log.toSpliced(1, 1)))).to.include('out of order')
      }
    }
  })

  it('names a hole that both sides have, unless the topic is compacted', async () => {
    const holeOf = async (batches: readonly Uint8Array[], offset: number, isCompacted = false) => {
      const partition = { source: reader(batches), copy: reader(batches), isCompacted, localEpoch: Infinity }
      return (await comparePage(new FakeTime(), partition, { offset, endOffset: -1 })).holeOffset
    }
    for (const offset of [0, 1, 3]) {
      expect(await holeOf(log.toSpliced(1, 1), offset)).to.equal(3)
      expect(await holeOf(log.toSpliced(1, 1), offset, true)).to.equal(undefined)
      expect(await holeOf(log, offset)).to.equal(undefined)
    }
  })

  it('counts the records that only one side has compacted', async () => {
    const zipped = batch(0, { codec: codecByName('gzip') }, { value: null })
    const cleaned = filterBatch(zipped, 0, { keeps: ({ offset }) => offset > 0, horizonMs: 99 })!
    const source = reader([cleaned, batch(3), batch(50)])
    const copy = reader([zipped, emptiedBatch(batch(3), 0), batch(50)])
    expect(await verify(source, copy, { isCompacted: true })).to.equal('5 equal, 4 compacted')
  })

  it('continues after an unreadable batch that is trimmed, or compacted at the source', async () => {
    const copy = log.with(0, unreadableBatch())
    expect(await verify(reader(copy, 1), reader(copy))).to.equal('9 equal, 0 compacted')
    const cleaned = filterBatch(batch(0), 0, { keeps: ({ offset }) => offset > 0, horizonMs: 0 })!
    for (const source of [log.slice(1), log.with(0, cleaned)]) {
      expect(await verify(reader(source), reader(copy), { isCompacted: true })).to.equal('9 equal, 3 compacted')
      expect(await verify(reader(source), reader(copy))).to.include('cannot be decoded')
    }
    expect(await verify(reader(copy), reader(log.slice(1)), { isCompacted: true })).to.include('cannot be decoded')
  })

  it('checks the keys around an unreadable batch', async () => {
    const copy = log.with(1, unreadableBatch({ baseOffset: 3 }))
    for (const [source, differsAt] of [
      [copy.slice(1), undefined],
      [copy.with(3, emptiedBatch(log[3]!, 0)), 11]
    ] as const) {
      const partition = { source: reader(source), copy: reader(copy), isCompacted: true, localEpoch: Infinity }
      const check = new KeyCheck({ timers: new FakeTime(), random: seededRandom(1) }, 12)
      while (!check.isFinished) await check.step(partition)
      expect(check.difference?.offset).to.equal(differsAt)
    }
  })

  it('does not take an empty response for compaction', async () => {
    const silent = { ...reader(log), read: () => Promise.resolve(new Uint8Array(0)) }
    expect(await verify(silent, reader(log), { isCompacted: true }).catch(String)).to.include('no records')
  })

  it('ends at the first write after a promotion', async () => {
    const copy = reader([...log, batch(12, { leaderEpoch: 1 })])
    expect(await verify(reader(log), copy, { localEpoch: 1 })).to.equal('12 equal, 0 compacted')
  })
})

describe('the verification of records that only one side of a compacted topic has', () => {
  /** Each word is an offset: a key, with `-` for a tombstone or `*` in a transaction, a marker, or `.` for a gap. */
  const logOf = (text: string) =>
    reader(
      text.split(' ').flatMap((word, baseOffset) => {
        const producer = { baseOffset, producerId: 1, producerEpoch: 0 }
        if (word === '.') return []
        if (word === 'COMMIT' || word === 'ABORT') {
          const marker = buildControlBatch({ ...producer, type: word, coordinatorEpoch: 0, timestamp: 1 })
          setBaseOffset(marker, 0, baseOffset)
          return [marker]
        }
        const record = { key: Buffer.from(word[0]!), value: word[1] === '-' ? null : OTHER, headers: [], timestamp: 1 }
        return [buildBatch([record], word[1] === '*' ? { ...producer, transactional: true } : { baseOffset })]
      })
    )

  for (const [source, copy, differsAt] of [
    ['. a z', 'a a z', undefined],
    ['. . a z', 'a* COMMIT a z', undefined],
    ['. a z', 'b a z', 0],
    ['. a b b', 'a a . b', 2]
  ] as const) {
    it(`${differsAt === undefined ? 'accepts' : 'rejects'} "${copy}" if "${source}" is no longer compacted`, async () => {
      const partition = { source: logOf(source), copy: logOf(copy), isCompacted: false, localEpoch: Infinity }
      const check = new KeyCheck({ timers: new FakeTime(), random: seededRandom(1) }, copy.split(' ').length)
      while (!check.isFinished) await check.step(partition)
      expect(check.difference?.offset).to.equal(differsAt)
    })
  }

  for (const [source, copy, differsAt] of [
    ['a . a b', '. b a b', undefined],
    ['a a- z', '. . z', undefined],
    ['. . z', 'a a- z', undefined],
    ['. z a', 'a z', undefined],
    ['a a* ABORT z', 'a . . z', undefined],
    ['. a* z COMMIT', 'a a* z', undefined],
    ['a . z ABORT', 'a a* z', undefined],
    ['a* COMMIT a* COMMIT', '. . a* COMMIT', undefined],
    ['a b a z', '. . a z', 1],
    ['a z a', '. z', 0],
    ['a a z', 'a . z', 1],
    ['a a- z', 'a . z', 1],
    ['. . z', 'a . z', 0],
    ['a a* ABORT z', '. a* ABORT z', 0],
    ['a* z', '. z', 0],
    ['a* ABORT b* COMMIT', 'a* . b* COMMIT', 1]
  ] as const) {
    it(`${differsAt === undefined ? 'accepts' : 'rejects'} "${copy}" as a copy of "${source}"`, async () => {
      const partition = { source: logOf(source), copy: logOf(copy), isCompacted: true, localEpoch: Infinity }
      expect(await verify(partition.source, partition.copy, partition)).to.match(/[1-9] compacted/)
      for (const perPass of [1, 100]) {
        const check = new KeyCheck({ timers: new FakeTime(), random: seededRandom(1) }, copy.split(' ').length, perPass)
        while (!check.isFinished) await check.step(partition)
        expect(check.difference?.offset).to.equal(differsAt)
      }
    })
  }
})
