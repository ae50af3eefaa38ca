// Tests which batches count as unreadable, and that the readers of offsets and timestamps get past them.

import { expect } from 'chai'

import { firstRecordSince } from '../../../../../broker/log/segment/timestamp-search.ts'
import { concat } from '../../../../../src/lib/base/bytes.ts'
import { WeirError } from '../../../../../src/lib/base/error-code.ts'
import { BATCH_HEADER_BYTES } from '../../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { filterBatch } from '../../../../../src/lib/records/filter-batch.ts'
import { LENIENT_BYTES_MAX } from '../../../../../src/lib/records/lenient-zstd.ts'
import {
  catchUnreadable,
  isUnreadable,
  recordsIn,
  RecordWalker,
  walkOffsetsIn,
  walkReadableIn
} from '../../../../../src/lib/records/record.ts'
import { UnreadableBatchError } from '../../../../../src/lib/records/unreadable-batch.ts'
import { unreadableBatch } from '../../../../support/unreadable-batch.ts'

const zstd = codecByName('zstd')!
const record = (timestamp = 0) => ({ key: null, value: Uint8Array.of(1), headers: [], timestamp })
const RECORD_BYTES = 8
const OFFSET_DELTA_AT = 3

/** Returns a batch whose frame is valid, and whose last record has `byte` at position `at`. */
function withLastRecordByte(at: number, byte: number, firstValueBytes = 1): Uint8Array {
  const first = { ...record(), value: new Uint8Array(firstValueBytes) }
  const records = buildBatch([first, record(), record()]).slice(BATCH_HEADER_BYTES)
  records[records.length - RECORD_BYTES + at] = byte
  return unreadableBatch({ frame: zstd.compress(records) })
}

/** Returns a batch of three valid records in one uncompressed block. `header` follows the frame's magic number. */
function withFrameHeader(header: string): Uint8Array {
  const records = buildBatch([record(), record(), record()]).slice(BATCH_HEADER_BYTES)
  const lastBlockHeader = Uint8Array.of((records.length << 3) | 1, 0, 0)
  return unreadableBatch({ frame: concat([Buffer.from(`28b52ffd${header}`, 'hex'), lastBlockHeader, records]) })
}

describe('an unreadable batch', () => {
  const unreadable = {
    'a frame that only native decoders accept': unreadableBatch(),
    'a wrong record length': withLastRecordByte(0, 40),
    'a wrong record length after a large value': withLastRecordByte(0, 40, 2 * LENIENT_BYTES_MAX),
    'a content size larger than its blocks': withFrameHeader('8058400d0300'),
    'a frame that needs a dictionary': withFrameHeader('015807'),
    'a truncated frame': unreadableBatch({ frame: zstd.compress(new Uint8Array(9)).subarray(0, -1) }),
    'a repeated offset': withLastRecordByte(OFFSET_DELTA_AT, 2),
    'an offset after the end of the batch': withLastRecordByte(OFFSET_DELTA_AT, 6)
  }
  for (const [what, bytes] of Object.entries(unreadable)) {
    it(`is recognized before its first record if it has ${what}`, () => {
      expect(() => new RecordWalker(bytes, 0)).to.throw(UnreadableBatchError, 'offsets 0 to 2 are unreadable')
      expect(isUnreadable(bytes)).to.equal(true)
    })
  }

  it('is not a frame with the dictionary id 0, which stands for no dictionary', () => {
    for (const header of ['015800', '02580000', '035800000000', '210018']) {
      expect([...recordsIn(withFrameHeader(header))], header).to.have.lengthOf(3)
    }
  })

  it('cannot be produced with the dictionary id 0, which release 0.5 cannot read', () => {
    const validate = (header: string) => zstd.decompress(withFrameHeader(header).subarray(BATCH_HEADER_BYTES), 99, true)
    expect(validate('0058')).to.have.lengthOf(3 * RECORD_BYTES)
    expect(() => validate('015800')).to.throw('dictionary id of 0')
  })

  it('is not a valid or compacted batch', () => {
    expect(isUnreadable(withLastRecordByte(OFFSET_DELTA_AT, 4))).to.equal(false)
    const withHeader = { ...record(), headers: [{ key: 'h', value: null }] }
    const whole = buildBatch([record(), record(), withHeader, record()], { codec: zstd })
    const compacted = filterBatch(whole, 0, { keeps: ({ offset }) => offset !== 1, horizonMs: undefined })!
    expect([...recordsIn(compacted)].map(({ offset }) => offset)).to.deep.equal([0, 2, 3])
  })

  it('is not a batch with a wrong checksum, or one over a size limit', () => {
    const damaged = unreadableBatch()
    damaged[damaged.length - 1]! ^= 1
    expect(() => catchUnreadable(() => new RecordWalker(damaged, 0))).to.throw(WeirError, 'is corrupt')
    expect(() => catchUnreadable(() => new RecordWalker(unreadableBatch(), 0, 10))).to.throw(WeirError, 'expands')
  })

  const log = concat([unreadableBatch({ timestamp: 5 }), buildBatch([record(9)], { baseOffset: 3 })])

  it('has offsets, but no readable records', () => {
    const entries = Array.from(walkOffsetsIn(log), ({ offset, timestamp }) => `${offset}@${timestamp}`)
    expect(entries).to.deep.equal(['0@5', '1@5', '2@5', '3@9'])
    expect(Array.from(walkReadableIn(log), ({ offset }) => offset)).to.deep.equal([3])
  })

  it('matches a search by timestamp at its first eligible offset', () => {
    const find = (timestamp: number, fromOffset: number) => firstRecordSince({ bytes: log, timestamp, fromOffset })
    expect([find(5, 0), find(1, 2), find(1, 3), find(6, 0)].map((found) => found?.offset)).to.deep.equal([0, 2, 3, 3])
  })
})
