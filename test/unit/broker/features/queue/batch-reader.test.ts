// Tests decoded batches, and the limits of their cache.

import { expect } from 'chai'

import { BatchCache, BatchReader, type BatchSource } from '../../../../../broker/features/queue/batch-reader.ts'
import type { DecodedBatch } from '../../../../../broker/features/queue/decoded-batch.ts'
import { recompressInline } from '../../../../../broker/wiring/compression-thread.ts'
import { buildBatch } from '../../../../../src/lib/records/builder.ts'
import { recordsIn } from '../../../../../src/lib/records/record.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

const MIB = 2 ** 20

function readerOf(batchCache = new BatchCache()): BatchReader {
  const source: BatchSource = {
    isolation: () => 'committed',
    isInLog: () => true,
    hasRedriven: () => false,
    read: () => Promise.resolve(undefined)
  }
  return new BatchReader({ batchCache, timers: new FakeTime(), recompress: recompressInline }, source)
}

/** Returns a batch of eight records. */
function batchAt(baseOffset: number, valueBytes: number): Uint8Array {
  const record = { key: null, value: Buffer.alloc(valueBytes), headers: [], timestamp: 1 }
  return buildBatch(
    Array.from({ length: 8 }, () => record),
    { baseOffset }
  )
}

describe('BatchReader', () => {
  it('extracts records from a batch that is too large to decompress inline', async () => {
    const batch = (await readerOf().decode(await recompressInline(batchAt(10, MIB), 'gzip'))) as DecodedBatch
    const extracted = batch.extract([
      { first: 11, last: 12 },
      { first: 17, last: 17 }
    ])
    expect(Array.from(recordsIn(extracted), ({ offset }) => offset)).to.deep.equal([11, 12, 17])
    expect([-1, MIB, 3 * MIB, 9 * MIB].map((bytes) => batch.lastWithin(12, bytes))).to.deep.equal([11, 11, 13, 17])
  })

  it('returns a corrupt batch as it is', async () => {
    const batch = batchAt(0, 2_000).fill(0xff, 61, 70)
    expect(await readerOf().decode(batch)).to.equal(batch)
  })

  it('keeps the batches in use within one limit for all readers, and frees idle ones', async () => {
    const cache = new BatchCache()
    const busy = readerOf(cache)
    const scanning = readerOf(cache)
    await busy.read(0, 1, true)
    const used = await busy.decode(batchAt(0, MIB / 8))
    for (let index = 0; index < 30; index++) {
      await scanning.decode(batchAt(8 * index, MIB / 8))
      expect((await busy.read(3, 1, true)).batches[0]).to.equal(used)
    }
    expect(cache.bytes).to.be.within(22 * MIB, 24 * MIB)
    scanning.close()
    busy.evictIdle()
    expect(cache.bytes).to.be.within(MIB, 2 * MIB)
    busy.evictIdle()
    expect(cache.bytes).to.equal(0)
  })
})
