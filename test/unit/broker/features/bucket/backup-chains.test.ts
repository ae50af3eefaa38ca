// Tests the rules for continuing and shortening a backup's chain of extents.

import { expect } from 'chai'

import { nextPage, validPart, withoutSmallTail } from '../../../../../broker/features/bucket/backup/chains.ts'
import { batchBytesOf, type Extent } from '../../../../../src/lib/archive/backup/extent.ts'

function extent(endOffset: number, bytes = 100, level = 0): Extent {
  return { pack: { key: 'p', bytes }, position: 0, bytes, crc: 0, level, batchBytes: bytes, endOffset, lastEpoch: 1 }
}

describe('the chain of a backup', () => {
  const chain = { baseOffset: 5, appliedOffset: 0, extents: [10, 20, 30].map((end) => extent(end)) }
  const log = {
    baseOffset: 5,
    endOffset: 99,
    compaction: { appliedOffset: 0, purgedOffset: -1 },
    epochs: { epochAt: (_offset: number): number => 1 }
  }
  const ends = (change: Partial<typeof log>, previous = chain) =>
    validPart(previous, { ...log, ...change }).extents.map(({ endOffset }) => endOffset)

  it('keeps only the extents that the log still has', () => {
    expect(ends({ baseOffset: 10 })).to.deep.equal([20, 30])
    expect(ends({ endOffset: 29 })).to.deep.equal([10, 20])
    expect(ends({ epochs: { epochAt: (offset) => (offset < 19 ? 1 : 2) } })).to.deep.equal([10])
  })

  it('restarts if the log begins earlier, because those packs may have been swept', () => {
    expect(ends({ baseOffset: 4 })).to.deep.equal([])
  })

  it('restarts after missing a tombstone, unless it never had the deleted records', () => {
    const purged = (purgedOffset: number) => ({ compaction: { appliedOffset: 90, purgedOffset } })
    expect(ends(purged(30))).to.have.length(3)
    expect(ends(purged(31))).to.deep.equal([])
    expect(ends(purged(50), { ...chain, appliedOffset: 50 })).to.have.length(3)
    expect(ends(purged(51), { ...chain, appliedOffset: 50 })).to.deep.equal([])
  })

  for (const [roundBytes, amplificationMax] of [
    [100, 10],
    [30_000, 4],
    [8e6, 1]
  ] as const) {
    it(`stays short over 20,000 rounds of ${roundBytes} bytes`, () => {
      let extents: Extent[] = []
      let uploaded = 0
      let longest = 0
      for (let round = 1; round <= 20_000; round++) {
        const kept = withoutSmallTail({ ...chain, extents }, 8 + (round % 8)).extents
        const bytes = roundBytes + batchBytesOf(extents.slice(kept.length))
        uploaded += bytes
        extents = [...kept, extent(round, bytes)]
        for (let page = nextPage(extents); page !== undefined; page = nextPage(extents))
          extents.splice(page.from, page.to - page.from, extent(round, 1_000, extents[page.from]!.level + 1))
        longest = Math.max(longest, extents.length)
      }
      expect(longest).to.be.below(64)
      expect(uploaded / (20_000 * roundBytes)).to.be.at.most(amplificationMax)
    })
  }
})
