// Tests which records the compacted topic checker exempts after a leader change.

import { expect } from 'chai'

import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { CompactionSkew } from './compaction-skew.ts'
import { ModelPartition } from './model-partition.ts'

const RETENTION_MS = 100

/**
 * Broker 2 removes the only record at 1,000 ms. Each fetch is a time and a leader id, and the one from broker 1 returns
 * the record.
 */
function isAffected(...fetches: [number, number][]) {
  const cluster = new ModelPartition()
  const skew = new CompactionSkew(cluster, 't')
  for (const broker of cluster.brokers) {
    broker.write(buildBatch([{ key: Buffer.from('k'), value: Buffer.from('v'), timestamp: 0, headers: [] }]))
  }
  skew.observe(1_000, [])
  cluster.brokers[1].cutTo(0)
  for (const [nowMs, leader] of fetches) {
    for (const { id, replica } of cluster.brokers) replica.role = id === leader ? 'leader' : 'follower'
    skew.observe(nowMs, leader === 1 ? [{ offset: 0 }] : [])
  }
  return skew.affects(0, RETENTION_MS)
}

describe('compaction skew', () => {
  it("affects a record only once the next leader's retention period has ended", () => {
    expect(isAffected([1_090, 1], [1_099, 2])).to.equal(false)
    expect(isAffected([1_090, 1], [1_100, 2])).to.equal(true)
  })

  it('ignores a replica that was not the leader after the record was read', () => {
    expect(isAffected([1_200, 1])).to.equal(false)
    expect(isAffected([1_200, 1], [1_210, 3])).to.equal(false)
    expect(isAffected([1_200, 2], [1_210, 1])).to.equal(false)
  })
})
