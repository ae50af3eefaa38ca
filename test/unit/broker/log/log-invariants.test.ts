// Tests that a broken invariant of a log is an assertion failure only if a disk cannot have caused it.

import { expect } from 'chai'

import { checkInvariants, type CheckedLog } from '../../../../broker/log/log-invariants.ts'
import { AssertionError } from '../../../../src/lib/base/assert.ts'
import { DiskError } from '../../../../src/lib/ports.ts'

const FIRST = { baseOffset: 2, nextOffset: 5 }
const EPOCH = { epoch: 1, startOffset: 3 }
const VALID: CheckedLog = {
  logStartOffset: 3,
  localStartOffset: 3,
  highWatermark: 7,
  logEndOffset: 9,
  durability: { savedLogStart: 0, flushedOffset: 6 },
  epochs: { entries: [EPOCH, { epoch: 4, startOffset: 9 }] },
  segments: { all: [FIRST, { baseOffset: 5, nextOffset: 9 }] }
}

const checking = (change: Partial<CheckedLog>) => () => checkInvariants({ ...VALID, ...change }, '/t-0')

describe('log invariants', () => {
  it('assert the order of offsets and epochs', () => {
    expect(checking({})).not.to.throw()
    expect(checking({ logStartOffset: 1 })).not.to.throw()
    for (const change of [
      { logStartOffset: 1, localStartOffset: 1 },
      { logStartOffset: 4 },
      { highWatermark: 2 },
      { highWatermark: 10 },
      { durability: { savedLogStart: 4, flushedOffset: 6 } },
      { durability: { savedLogStart: 0, flushedOffset: 10 } },
      { epochs: { entries: [EPOCH, { epoch: 1, startOffset: 4 }] } },
      { epochs: { entries: [EPOCH, { epoch: 2, startOffset: 3 }] } },
      { epochs: { entries: [EPOCH, { epoch: 2, startOffset: 10 }] } }
    ]) {
      expect(checking(change), JSON.stringify(change)).to.throw(AssertionError)
    }
  })

  it('treat a gap after a segment as a disk error', () => {
    expect(checking({ logEndOffset: 10 })).to.throw(DiskError)
    expect(checking({ segments: { all: [FIRST, { baseOffset: 6, nextOffset: 9 }] } })).to.throw(DiskError)
  })
})
