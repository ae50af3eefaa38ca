// Tests the hash table of record ids against a Map, and the removal of duplicates from a batch.

import { expect } from 'chai'

import { ID_BYTES, IdIndex, NOT_FOUND } from '../../../../broker/log/ids/id-index.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { maxTimestamp } from '../../../../src/lib/records/batch.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { withoutRecords } from '../../../../src/lib/records/filter-batch.ts'
import { RECORD_ID_HEADER, recordIdOf } from '../../../../src/lib/records/record-id.ts'
import { RecordKeyWalker } from '../../../../src/lib/records/record-key-walker.ts'

function randomHashes(count: number): Int32Array {
  const random = seededRandom(1)
  return Int32Array.from({ length: 3 * count }, () => random.uint32())
}

describe('the index of record ids', () => {
  for (const firstOffset of [0, 2 ** 30 - 1_000, 2 ** 53 - 10 ** 6]) {
    it(`agrees with a Map through growth, expiry and truncation, from offset ${firstOffset}`, () => {
      const ids = 100_000
      const hashes = randomHashes(ids)
      const random = seededRandom(2)
      const index = new IdIndex()
      const model = new Map<number, number>()
      let end = firstOffset
      let mismatches = 0
      for (let step = 1; step <= 200_000; step++) {
        const id = random.below(ids)
        const known = model.get(id) ?? NOT_FOUND
        const expected = known >= index.liveFrom ? known : NOT_FOUND
        if (index.get(hashes, 3 * id) !== expected || index.add(hashes, 3 * id, end, false) !== expected) mismatches++
        if (expected === NOT_FOUND) model.set(id, end++)
        if (step % 20_000 !== 0) continue
        index.liveFrom = Math.max(index.liveFrom, end - 60_000)
        end -= 500
        index.truncateTo(end)
        for (const [other, offset] of model) if (offset >= end) model.delete(other)
      }
      expect([mismatches, index.shardCount > 1, index.liveFrom > firstOffset]).to.deep.equal([0, true, true])
    })
  }

  it('distinguishes hashes that differ in one word', () => {
    const index = new IdIndex()
    const hashes = Int32Array.of(0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1)
    const add = () => [0, 1, 2, 3].map((id) => index.add(hashes, 3 * id, id, false))
    expect([add(), add()]).to.deep.equal([
      [-1, -1, -1, -1],
      [0, 1, 2, 3]
    ])
  })

  it('stays within the size that the memory budget counts, while ids keep expiring', () => {
    const live = 50_000
    const hashes = randomHashes(6 * live)
    const index = new IdIndex()
    for (let offset = 0; offset < 6 * live; offset++) {
      index.liveFrom = Math.max(offset - live, 0)
      index.add(hashes, 3 * offset, offset, false)
      if (offset >= live && offset % 1_000 === 0) expect(index.bytes / live).to.be.at.most(1.05 * ID_BYTES)
    }
  })
})

describe('the records of an id batch', () => {
  it('are renumbered without the duplicates, exactly as if the others had been sent alone', () => {
    const random = seededRandom(3)
    const records = Array.from({ length: 9_000 }, (_unset, index) => ({
      key: index % 3 === 0 ? null : Buffer.from(`k${index}`),
      value: Buffer.alloc(random.below(130), index),
      headers: [{ key: RECORD_ID_HEADER, value: Buffer.from(String(index)) }],
      timestamp: 10 ** 6 + random.below(10 ** 5)
    }))
    for (const oneIn of [2, 100, 8_000]) {
      const isKept = records.map((_record, index) => index === 0 || random.below(oneIn) === 0)
      const dropped = isKept.flatMap((keeps, index) => (keeps ? [] : [index]))
      const alone = buildBatch(records.filter((_record, index) => isKept[index]))
      expect(Buffer.compare(withoutRecords(buildBatch(records), dropped), alone)).to.equal(0)
    }
  })

  it('do not keep the timestamp of a duplicate', () => {
    const records = [900, 5, 7].map((timestamp) => ({ key: null, value: null, headers: [], timestamp }))
    expect(maxTimestamp(withoutRecords(buildBatch(records), [0]))).to.equal(7)
  })

  it('have the id in their last id header', () => {
    const header = (key: string, text: string | null) => ({ key, value: text === null ? null : Buffer.from(text) })
    const lists = [
      [header('weir.id', 'copied'), header('weir.id', 'own'), header('trace', 'x')],
      [header('id', 'a'), header('weir.ie', 'a')],
      [header('weir.id', 'a'), header('weir.id', null)]
    ]
    const batch = buildBatch(lists.map((headers) => ({ key: null, value: Buffer.from('v'), headers, timestamp: 0 })))
    const ids = []
    for (const walker = new RecordKeyWalker(batch, 0); walker.next();) {
      const id = recordIdOf(walker)
      ids.push(id && Buffer.from(id).toString())
    }
    expect(ids).to.deep.equal(['own', undefined, undefined])
  })
})
