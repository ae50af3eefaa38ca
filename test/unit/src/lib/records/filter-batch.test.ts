// Tests that filtering a batch for compaction leaves the retained records and the header fields unchanged.

import { expect } from 'chai'

import * as batch from '../../../../../src/lib/records/batch.ts'
import { buildBatch, type NewRecord } from '../../../../../src/lib/records/builder.ts'
import { CODECS } from '../../../../../src/lib/records/compression.ts'
import { emptiedBatch, filterBatch, type RecordFilter } from '../../../../../src/lib/records/filter-batch.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { RecordKeyWalker } from '../../../../../src/lib/records/record-key-walker.ts'
import { seeded } from '../../../../support/numbers.ts'
import { GOLDEN_RECORDS, NOW, record, resealed, text } from './samples.ts'

const HORIZON = NOW + 86_400_000
const OPTIONS = { baseOffset: 100, leaderEpoch: 3, producerId: 7, producerEpoch: 1, baseSequence: 40 }

function keeping(keeps: (walk: RecordKeyWalker) => boolean): RecordFilter {
  return { keeps, horizonMs: HORIZON }
}

/** Returns a filter that keeps only the records at the given offsets. */
function only(...offsets: readonly number[]): RecordFilter {
  return keeping(({ offset }) => offsets.includes(offset))
}

/** Returns the header fields that filtering must preserve. */
function identity(bytes: Uint8Array): readonly number[] {
  return [
    batch.baseOffset(bytes),
    batch.lastOffset(bytes),
    batch.partitionLeaderEpoch(bytes),
    batch.producerId(bytes),
    batch.producerEpoch(bytes),
    batch.baseSequence(bytes)
  ]
}

describe('filter batch', () => {
  const values = (count: number) =>
    Array.from(
      { length: count },
      (_unset, index): NewRecord =>
        record(`value ${index}`, {
          key: text(`k${index}`),
          timestamp: NOW + index,
          headers: [{ key: 'h', value: text('x') }]
        })
    )

  it('returns the original bytes when nothing changes', () => {
    const bytes = buildBatch(values(3), OPTIONS)
    const padded = Uint8Array.from([9, 9, ...bytes, 9])
    const left = filterBatch(
      padded,
      2,
      keeping(() => true)
    )
    expect(left?.buffer).to.equal(padded.buffer)
    expect(left).to.deep.equal(bytes)
  })

  it('keeps a batch readable when its delete horizon grows it beyond the produce size limit @slow', () => {
    const records = [record(new Uint8Array(64 * 2 ** 20 - 20)), record(null)]
    const bytes = buildBatch(records, { codec: CODECS[3] })
    expect(new RecordKeyWalker(bytes, 0).bytes.length).to.equal(64 * 2 ** 20)
    expect([
      ...recordsIn(
        filterBatch(
          bytes,
          0,
          keeping(() => true)
        )!
      )
    ]).to.have.length(2)
  })

  it('returns undefined when no record is retained', () => {
    expect(
      filterBatch(
        buildBatch(values(3), OPTIONS),
        0,
        keeping(() => false)
      )
    ).to.equal(undefined)
  })

  it('preserves records, offsets, sequence numbers and codec for any selection of records', () => {
    const random = seeded(3)
    for (const codec of CODECS) {
      for (let round = 0; round < 40; round++) {
        const bytes = buildBatch(values(1 + Math.floor(random() * 9)), { ...OPTIONS, codec })
        const before = [...recordsIn(bytes)]
        const kept = before.filter(() => random() < 0.5)
        const left = filterBatch(bytes, 0, only(...kept.map(({ offset }) => offset)))
        if (left === undefined) {
          expect(kept).to.deep.equal([])
          continue
        }
        expect(batch.checkBatch(left, 0, left.length)).to.equal(undefined)
        expect([...recordsIn(left)]).to.deep.equal(kept)
        expect(identity(left)).to.deep.equal(identity(bytes))
        expect(batch.codecOf(left)).to.equal(codec.id)
        expect(batch.maxTimestamp(left)).to.equal(Math.max(...kept.map(({ timestamp }) => timestamp)))
      }
    }
  })

  it('sets a delete horizon when a tombstone is retained, without changing record timestamps', () => {
    const bytes = buildBatch([...GOLDEN_RECORDS, record(null, { key: text('gone'), timestamp: NOW - 5 })], OPTIONS)
    expect(batch.deleteHorizonMs(bytes, 0)).to.equal(undefined)
    const left = filterBatch(
      bytes,
      0,
      keeping(() => true)
    )!
    expect(batch.checkBatch(left, 0, left.length)).to.equal(undefined)
    expect(batch.deleteHorizonMs(left, 0)).to.equal(HORIZON)
    expect([...recordsIn(left)]).to.deep.equal([...recordsIn(bytes)])
    expect(
      filterBatch(
        left,
        0,
        keeping(() => true)
      )
    ).to.deep.equal(left)
    const later = filterBatch(left, 0, { keeps: () => true, horizonMs: HORIZON + 1 })!
    expect([batch.deleteHorizonMs(later, 0), [...recordsIn(later)]]).to.deep.equal([HORIZON + 1, [...recordsIn(bytes)]])
    const fewer = filterBatch(left, 0, only(100, 103))!
    expect([...recordsIn(fewer)].map(({ offset, timestamp }) => [offset, timestamp])).to.deep.equal([
      [100, NOW],
      [103, NOW - 5]
    ])
    expect(batch.deleteHorizonMs(fewer, 0)).to.equal(HORIZON)
  })

  it('builds a valid empty batch that keeps its offsets and sequence numbers', () => {
    for (const codec of CODECS) {
      const bytes = buildBatch(values(3), { ...OPTIONS, codec })
      const left = emptiedBatch(bytes, 0)
      expect(batch.checkBatch(left, 0, left.length)).to.equal(undefined)
      expect([...recordsIn(left)]).to.deep.equal([])
      expect(identity(left)).to.deep.equal(identity(bytes))
      expect(batch.maxTimestamp(left)).to.equal(batch.maxTimestamp(bytes))
    }
  })
})

describe('RecordKeyWalker', () => {
  it('returns the same fields as the full record decoder', () => {
    for (const codec of CODECS) {
      const bytes = buildBatch(GOLDEN_RECORDS, { ...OPTIONS, codec })
      const walk = new RecordKeyWalker(bytes, 0)
      for (const { key, offset, timestamp, value } of recordsIn(bytes)) {
        expect(walk.next()).to.equal(true)
        const found = walk.keyLength < 0 ? null : walk.bytes.slice(walk.keyFrom, walk.keyFrom + walk.keyLength)
        expect(found).to.deep.equal(key === null ? null : Uint8Array.from(key))
        expect([walk.offset, walk.hasValue, batch.baseTimestamp(bytes) + Number(walk.timestampDelta)]).to.deep.equal([
          offset,
          value !== null,
          timestamp
        ])
      }
      expect(walk.next()).to.equal(false)
    }
  })

  it('rejects records with an incorrect length', () => {
    const bytes = resealed(buildBatch([record('value', { key: text('key') })]), (copy) => {
      copy[61] = 0x7e
    })
    expect(() => new RecordKeyWalker(bytes, 0).next()).to.throw(/record 0 of 1/)
  })
})
