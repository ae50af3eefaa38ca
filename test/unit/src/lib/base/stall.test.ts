// Tests the definition of a stalled partition.

import { expect } from 'chai'

import { isStalled } from '../../../../../src/lib/base/stall.ts'

describe('isStalled', () => {
  for (const [stalledMs, sinceOutageMs, expected] of [
    [2_999, undefined, false],
    [3_000, undefined, true],
    [499, 499, false],
    [500, 0, true],
    [500, 2_500, true],
    [500, 2_501, false]
  ] as const) {
    it(`is ${expected} after ${stalledMs} ms without a commit (ms since an outage: ${sinceOutageMs ?? 'none'})`, () => {
      expect(isStalled(stalledMs, sinceOutageMs)).to.equal(expected)
    })
  }
})
