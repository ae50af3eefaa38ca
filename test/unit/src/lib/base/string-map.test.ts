// Tests that StringMap behaves like a Map, including for long keys that V8 hashes by length only.

import { expect } from 'chai'

import { seededRandom } from '../../../../../src/lib/base/seeded-random.ts'
import { StringMap, StringSet } from '../../../../../src/lib/base/string-map.ts'

describe('StringMap', () => {
  it('has the same entries and order as a Map after the same operations', () => {
    const keys = [0, 16_382, 16_383, 32_765, 32_766, 49_149].flatMap((length) =>
      ['a', 'b', 'x'].flatMap((end) => ['x'.repeat(length) + end, end + 'x'.repeat(length)])
    )
    const random = seededRandom(1)
    const map = new StringMap<number>()
    const model = new Map<string, number>()
    const numbered = (entries: Iterable<[string, number]>) =>
      Array.from(entries, ([key, value]) => [keys.indexOf(key), value])
    for (let step = 0; step < 600; step++) {
      const key = keys[random.below(keys.length)]!
      expect([map.get(key), map.has(key)]).to.deep.equal([model.get(key), model.has(key)])
      if (step === 300) for (const one of [map, model]) one.clear()
      else if (random.below(3) === 0) expect(map.delete(key)).to.equal(model.delete(key))
      else for (const one of [map, model]) one.set(key, step)
      expect([map.get(key), map.size]).to.deep.equal([model.get(key), model.size])
    }
    expect(numbered(new StringMap(map))).to.deep.equal(numbered(model))
    expect([...map.keys()].map((key) => keys.indexOf(key))).to.deep.equal(numbered(model).map(([index]) => index))
  })

  it('never stores a key that V8 would hash by length only', () => {
    const map = new StringMap([['x'.repeat(16_384), 1]])
    expect([...Map.prototype.keys.call(map)].map((key) => typeof key)).to.deep.equal(['object'])
  })
})

describe('StringSet', () => {
  it('distinguishes long strings that differ only at the end', () => {
    const long = 'x'.repeat(16_384)
    const set = new StringSet([`${long}a`, `${long}b`, `${long}a`, 'a'])
    expect([set.size, set.has(`${long}b`), set.has(`${long}c`)]).to.deep.equal([3, true, false])
  })
})
