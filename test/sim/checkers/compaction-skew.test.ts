// Tests which records the compacted topic checker exempts after a leader change.

import { expect } from 'chai'

import { setBaseOffset } from '../../../src/records/batch.ts'
import { buildBatch } from '../../../src/records/builder.ts'
import { CompactionSkew } from './compaction-skew.ts'
import { ModelPartition } from './model-partition.ts'

const OFFSETS = [0, 1, 2]

/** Returns the affected offsets. `logs` lists the offsets on each broker, and `leaders` the successive leader ids. */
function affected(logs: number[][], leaders: number[], corruptOffset?: number) {
  const { brokers } = new ModelPartition()
  for (const [index, offsets] of logs.entries()) {
    for (const offset of offsets) {
      const bytes = buildBatch([{ key: Buffer.from('k'), value: Buffer.from('v'), timestamp: 0, headers: [] }])
      setBaseOffset(bytes, 0, offset)
      if (index === 1 && offset === corruptOffset) bytes.fill(0xff, -8)
      brokers[index]!.write(bytes)
    }
  }
  const skew = new CompactionSkew(brokers, 't')
  for (const leader of leaders) {
    for (const { id, replica } of brokers) replica.role = id === leader ? 'leader' : 'follower'
    skew.observeLeaders()
  }
  return OFFSETS.filter((offset) => skew.affects(offset))
}

describe('compaction skew', () => {
  it('affects only the records that the next leader had already removed', () => {
    expect(affected([OFFSETS, [0, 2]], [1, 2])).to.deep.equal([1])
  })

  it('does not affect a read from a single leader', () => {
    expect(affected([OFFSETS, [0, 2]], [1, 1])).to.deep.equal([])
    expect(affected([OFFSETS, [0, 2]], [2, 2])).to.deep.equal([])
  })

  it('ignores a replica that was not a leader', () => {
    expect(affected([OFFSETS, OFFSETS, [0, 2]], [1, 2])).to.deep.equal([])
  })

  it('does not count unreplicated or corrupt records as removed', () => {
    expect(affected([OFFSETS, [0]], [1, 2])).to.deep.equal([])
    expect(affected([OFFSETS, OFFSETS], [1, 2], 1)).to.deep.equal([])
  })
})
