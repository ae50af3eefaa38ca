// Tests the pages of parked records against a map, and their stored format.

import { expect } from 'chai'

import { PAGE_BYTES_MAX } from '../../../../../../broker/group/share/delivery-state.ts'
import { HashTable } from '../../../../../../broker/features/queue/schedule/hash-table.ts'
import { hashKey } from '../../../../../../broker/features/queue/schedule/key-index.ts'
import {
  NO_HISTORY,
  timeOf,
  Turn,
  Wait,
  type ParkedRecord
} from '../../../../../../broker/features/queue/schedule/parked-page.ts'
import { ParkedRecords } from '../../../../../../broker/features/queue/schedule/parked-records.ts'
import { noop } from '../../../../../../src/lib/base/async.ts'
import { seededRandom } from '../../../../../../src/lib/base/seeded-random.ts'

const NOW = { wallMs: 1_700_000_000_000, monotonicMs: 5_000 }

describe('HashTable', () => {
  it('behaves like a map while it grows and shrinks', () => {
    const random = seededRandom(1)
    const hashes = Array.from({ length: 3_000 }, () => random.below(2 ** 20) * 2 ** 32 + random.uint32() + 1)
    const table = new HashTable<number>()
    const model = new Map<number, number>()
    for (const percent of [1, 90, 50, 2, 70, 0]) {
      for (const hash of hashes) {
        const isSet = random.below(100) < percent
        for (const map of [table, model]) {
          if (isSet) map.set(hash, percent)
          else map.delete(hash)
        }
      }
      expect(hashes.filter((hash) => table.get(hash) !== model.get(hash))).to.deep.equal([])
    }
  })
})

describe('ParkedRecords', () => {
  it('stores exactly its records while pages split and merge', () => {
    const random = seededRandom(1)
    const model = new Map<number, ParkedRecord>()
    const stored = new Map<number, Uint8Array>()
    const changed = new Set<number>()
    let parked = new ParkedRecords((page) => changed.add(page))
    for (let round = 0; round < 16; round++) {
      for (let added = 0; added < (round < 8 ? 400 : 0); added++) {
        const offset = random.uint32() * 1_000
        const wait = random.below(4) as Wait
        const dueMs = wait === Wait.none ? 0 : timeOf(wait, NOW) + random.below(1_000) - 100
        const reason = '語'.repeat(offset < 2 ** 40 ? random.below(256) : 3)
        const history = wait === Wait.backoff ? { ...NO_HISTORY, failures: 2, reason, worker: 'w' } : NO_HISTORY
        model.set(offset, { offset, wait, dueMs, history, keyHash: added % 2 === 0 ? undefined : 2 ** 52 - added })
        parked.add(model.get(offset)!, Turn.unknown)
      }
      for (const offset of model.keys())
        if (random.below(round < 8 ? 9 : 2) === 0 && model.delete(offset)) parked.remove(offset)
      const expected = [...model.values()].sort((a, b) => a.offset - b.offset)
      const ready = expected.filter(({ dueMs, wait }) => dueMs <= timeOf(wait, NOW))
      expect(parked.counts(NOW).ready).to.equal(ready.length)
      expect(parked.nextBacklog(NOW, 1)[0]).to.deep.equal(ready.find(({ wait }) => wait === Wait.none))
      expect(parked.nextTimed(NOW, 1)[0]).to.deep.equal(ready.find(({ wait }) => wait !== Wait.none))
      for (const page of changed) {
        const bytes = parked.encodePage(page, NOW)
        expect(bytes?.length ?? 0).to.be.below(PAGE_BYTES_MAX)
        if (bytes === undefined) stored.delete(page)
        else stored.set(page, bytes)
      }
      changed.clear()
      if (round % 3 !== 0) continue
      parked = new ParkedRecords((page) => changed.add(page))
      for (const [page, bytes] of stored) parked.loadPage(page, bytes, NOW)
      expect(parked.select(0, Infinity)).to.deep.equal(expected)
    }
    expect(stored.size).to.be.within(1, 3)
  })

  it('rejects a page that is empty, truncated, out of order or of a later format', () => {
    for (const bytes of [[0], [0, 2, 1], [0, 2, 0, 0, 0], [0, 2, 16], [1, 2, 0]]) {
      expect(new ParkedRecords(noop).loadPage(7, Uint8Array.from(bytes), NOW)?.message).to.contain('invalid page 7')
    }
  })

  it('gives similar keys distinct hashes, which never change', () => {
    const hashOf = (key: string) => hashKey(Buffer.from(key), 0, key.length)
    expect(new Set(Array.from({ length: 200_000 }, (_, index) => hashOf(`user-${index}`))).size).to.equal(200_000)
    expect(hashOf('user-1')).to.equal(1_077_164_126_019_307)
  })
})
