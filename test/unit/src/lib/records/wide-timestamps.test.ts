// Tests that batches with any int64 as a timestamp can be validated, read and rewritten.

import { expect } from 'chai'

import { checkBatch, deleteHorizonMs, maxTimestamp } from '../../../../../src/lib/records/batch.ts'
import { codecByName } from '../../../../../src/lib/records/compression.ts'
import { emptiedBatch, filterBatch, replaceValues } from '../../../../../src/lib/records/filter-batch.ts'
import { recompressBatch } from '../../../../../src/lib/records/recompress.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { exactTimestamps, INT64_MAX, INT64_MIN, NANOSECONDS, wideBatch } from '../../../../support/wide-batch.ts'
import { message, NOW, resealed, verdict } from './samples.ts'

const MAX = Number.MAX_SAFE_INTEGER
const MS = BigInt(NOW)
const VALUES = [INT64_MIN, -NANOSECONDS, -2n, -1n, 0n, MS, BigInt(MAX), 2n ** 53n, NANOSECONDS, INT64_MAX]
const TRIPLES = VALUES.flatMap((a) => VALUES.flatMap((b) => VALUES.map((c) => [a, b, c])))
const clamped = (value: bigint) => Math.max(-MAX, Math.min(MAX, Number(value)))
const largest = (values: readonly bigint[]) => values.reduce((a, b) => (a > b ? a : b), -1n)

describe('timestamps beyond 2^53', () => {
  it('are valid in a stored batch, are read as the nearest safe integer, and leave their neighbors exact', () => {
    for (const timestamps of TRIPLES) {
      const bytes = wideBatch(timestamps)
      expect(checkBatch(bytes, 0, bytes.length)).to.equal(undefined)
      expect(maxTimestamp(bytes)).to.equal(clamped(largest(timestamps)))
      expect(Array.from(recordsIn(bytes), ({ timestamp }) => timestamp)).to.deep.equal(timestamps.map(clamped))
    }
  })

  it('stay exact when compaction removes a record, or sets a delete horizon', () => {
    for (const timestamps of TRIPLES) {
      for (const hasTombstones of [false, true]) {
        const filter = { keeps: ({ offset }: { offset: number }) => offset > 0, horizonMs: NOW }
        const bytes = filterBatch(wideBatch(timestamps, { hasTombstones }), 0, filter)!
        const records = timestamps.slice(1)
        expect(exactTimestamps(bytes)).to.deep.equal({ largest: largest(records), records })
        expect(deleteHorizonMs(bytes, 0)).to.equal(hasTombstones ? NOW : undefined)
      }
    }
  })

  it('stay exact when a batch is recompressed, masked or emptied', () => {
    const records = [NANOSECONDS, MS, NANOSECONDS + 1n]
    const bytes = wideBatch(records)
    const plain = recompressBatch(recompressBatch(bytes, codecByName('gzip')!), codecByName('none')!)
    for (const one of [plain, replaceValues(bytes, () => Buffer.from('masked'))]) {
      expect(exactTimestamps(one)).to.deep.equal({ largest: NANOSECONDS + 1n, records })
    }
    expect(exactTimestamps(emptiedBatch(bytes, 0)).largest).to.equal(NANOSECONDS + 1n)
  })

  describe('in a produced batch', () => {
    const allowed = { allowsWideTimestamps: true, timestampAfterMaxMs: MAX }
    const BATCHES = [[NANOSECONDS], [MS, NANOSECONDS + 1n, NANOSECONDS], [INT64_MAX, -1n], [-1n, BigInt(MAX)]]

    it('are accepted by a topic without a limit, which corrects the largest timestamp exactly', () => {
      for (const records of BATCHES) {
        const bytes = resealed(wideBatch(records), (copy) => copy.fill(0x7e, 35, 43))
        expect(message(bytes, allowed)).to.equal('')
        expect(exactTimestamps(bytes)).to.deep.equal({ largest: largest(records), records })
        expect(message(wideBatch(records), { ...allowed, timestampType: 'LogAppendTime' })).to.equal('')
      }
    })

    it('are subject to message.timestamp.after.max.ms', () => {
      for (const records of BATCHES) {
        expect(message(wideBatch(records), { ...allowed, timestampAfterMaxMs: 1 })).to.include('after.max.ms=1')
      }
    })

    it('are rejected while a replica of release 0.5 could receive them', () => {
      for (const records of BATCHES) {
        expect(verdict(wideBatch(records), { timestampAfterMaxMs: MAX })).to.equal('INVALID_TIMESTAMP')
      }
    })
  })
})
