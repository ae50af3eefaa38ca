// Tests that the seeded generator is deterministic and uniform, and that its forks are independent.

import { expect } from 'chai'

import { fromSeed, seededRandom, type SeededRandom } from '../../../../../src/lib/base/seeded-random.ts'

function draw(random: SeededRandom, count: number): number[] {
  return Array.from({ length: count }, () => random.uint32())
}

describe('seededRandom', () => {
  it('matches the xoshiro128** reference implementation', () => {
    // The first outputs of the reference implementation (Blackman and Vigna) for the state 1, 2, 3, 4.
    expect(draw(fromSeed([1, 2, 3, 4]), 4)).to.deep.equal([11520, 0, 5927040, 70819200])
  })

  it('produces the same sequence only for the same seed', () => {
    expect(draw(seededRandom(7), 20)).to.deep.equal(draw(seededRandom(7), 20))
    expect(draw(seededRandom(7), 20)).to.not.deep.equal(draw(seededRandom(8), 20))
    expect(new Set(draw(seededRandom(0), 100)).size).to.equal(100)
  })

  it('avoids the all-zero state', () => {
    expect(new Set(draw(fromSeed([0, 0, 0, 0]), 100)).size).to.be.greaterThan(90)
  })

  it('draws uniformly below a bound', () => {
    const random = seededRandom(1)
    const counts = new Array<number>(6).fill(0)
    for (let draws = 0; draws < 60_000; draws++) counts[random.below(6)]!++
    for (const count of counts) expect(count).to.be.within(9_500, 10_500)
    expect(random.below(1)).to.equal(0)
    expect(random.below(2 ** 32)).to.be.within(0, 2 ** 32 - 1)
    for (const bound of [0, -1, 1.5, 2 ** 32 + 1, Number.NaN]) expect(() => random.below(bound)).to.throw('bound')
  })

  it('draws uniformly from a bound that does not divide 2^32', () => {
    // With a plain modulo, values in the lowest third of this range would be twice as likely as the other values.
    const random = seededRandom(2)
    const bound = 3 * 2 ** 30
    let low = 0
    for (let draws = 0; draws < 10_000; draws++) if (random.below(bound) < 2 ** 30) low++
    expect(low).to.be.within(3_133, 3_533)
  })

  it('generates ids of 32 hex digits', () => {
    const random = seededRandom(3)
    const ids = Array.from({ length: 100 }, () => random.id())
    for (const id of ids) expect(id).to.match(/^[0-9a-f]{32}$/)
    expect(new Set(ids).size).to.equal(100)
  })

  it('derives forks from only the seed and the name', () => {
    const fresh = seededRandom(9)
    const used = seededRandom(9)
    draw(used, 50)
    expect(draw(used.fork('disk'), 10)).to.deep.equal(draw(fresh.fork('disk'), 10))
    const names = ['disk', 'ksid', 'disk2', '', 'd', 'dd', 'a', 'b', 'ab', 'ba']
    const firsts = names.map((name) => fresh.fork(name).uint32())
    expect(new Set([...firsts, seededRandom(9).uint32()]).size).to.equal(names.length + 1)
    expect(seededRandom(10).fork('disk').uint32()).to.not.equal(fresh.fork('disk').uint32())
    expect(fresh.fork('a').fork('b').uint32()).to.not.equal(fresh.fork('b').fork('a').uint32())
  })
})
