// Tests the estimate of the page cache that replaces mincore.

import { expect } from 'chai'

import { RecentRanges } from '../../../../../src/lib/os/recent-ranges.ts'

describe('recent ranges', () => {
  it('cover only bytes that were used', () => {
    const ranges = new RecentRanges()
    expect(ranges.has(0, 1, 0)).to.equal(false)
    ranges.add(100, 200, 0)
    ranges.add(200, 300, 0)
    ranges.add(400, 500, 0)
    expect([ranges.has(150, 300, 1), ranges.has(99, 101, 1), ranges.has(250, 450, 1)]).to.deep.equal([
      true,
      false,
      false
    ])
  })

  it('expire even in a file that keeps growing', () => {
    const ranges = new RecentRanges()
    for (let second = 0; second <= 6; second++) ranges.add(second, second + 1, second * 1_000)
    expect([ranges.has(0, 1, 6_000), ranges.has(6, 7, 6_000), ranges.has(6, 7, 12_000)]).to.deep.equal([
      false,
      true,
      false
    ])
  })
})
