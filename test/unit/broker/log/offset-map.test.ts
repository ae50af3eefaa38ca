// Tests the key hash, and compares the offset map with a reference map that stores whole keys.

import { expect } from 'chai'

import { hashKey } from '../../../../broker/log/compaction/key-hash.ts'
import { OffsetMap } from '../../../../broker/log/compaction/offset-map.ts'
import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { seeded } from '../../../support/numbers.ts'

const utf8 = (text: string) => new TextEncoder().encode(text)

const RANDOM = seededRandom(3)
const SECRET = new Uint32Array(Uint8Array.from({ length: 16 }, (_unset, index) => index).buffer)

function hexHash(text: string): string {
  const into = new Uint32Array(4)
  hashKey(SECRET, utf8(`..${text}..`), 2, utf8(text).length, into)
  return Buffer.from(into.buffer).toString('hex')
}

describe('key hash', () => {
  it('matches SipHash-1-3 as computed by `openssl mac`, regardless of the bytes around the key', () => {
    for (const [key, hash] of [
      ['', 'e77ebcb22788a5befd62db6add303001'],
      ['0', '3e6cfbf197618d1b4f44dc6435cf9542'],
      ['0123456', 'd548798062584cea5b6c55f5aa4c7f87'],
      ['01234567', 'a16e6fe8803195e1d0249ca8cf3a2dbc'],
      ['order-0000012345', '0aa246e0897944440ae4ec8522f479ba'],
      ['a key that is longer than four blocks, ü', 'e6f30b0ae93da52b406e60714f6e8be8']
    ] as const) {
      expect(hexHash(key), key).to.equal(hash)
    }
  })
})

describe('offset map', () => {
  it('returns the latest offset of every key', () => {
    const random = seeded(5)
    const map = new OffsetMap({ firstOffset: 10, endOffset: 20_010, bytesMax: 2 ** 20 }, RANDOM)
    const model = new Map<string, number>()
    for (let offset = 10; offset < 20_010; offset++) {
      const key = 'k'.repeat(Math.floor(random() * 20)) + Math.floor(random() * 3_000)
      model.set(key, offset)
      expect(map.set(utf8(key), 0, utf8(key).length, offset)).to.equal(true)
    }
    expect(map.keys).to.equal(model.size)
    for (const [key, offset] of model) expect(map.get(utf8(key), 0, utf8(key).length), key).to.equal(offset)
    expect(map.get(utf8('unknown'), 0, 7)).to.equal(-1)
  })

  it('rejects new keys when full but still updates known keys', () => {
    const map = new OffsetMap({ firstOffset: 0, endOffset: 10 ** 9, bytesMax: 1_600 }, RANDOM)
    let taken = 0
    while (map.set(utf8(String(1_000 + taken)), 0, 4, taken)) taken++
    expect(taken, 'of 100 slots').to.equal(90)
    expect(map.set(utf8('1000'), 0, 4, 5_000)).to.equal(true)
    expect(map.get(utf8('1000'), 0, 4)).to.equal(5_000)
  })

  it('rejects offsets that are too far from the first offset', () => {
    const map = new OffsetMap({ firstOffset: 5, endOffset: 2 ** 40, bytesMax: 1_600 }, RANDOM)
    expect(map.set(utf8('a'), 0, 1, 2 ** 32 + 3)).to.equal(true)
    expect(map.get(utf8('a'), 0, 1)).to.equal(2 ** 32 + 3)
    expect(map.set(utf8('a'), 0, 1, 2 ** 32 + 5)).to.equal(false)
  })
})
