// Tests that the log start checker accepts exactly the deletions that a trim or a retention limit allows.

import { expect } from 'chai'

import type { TopicConfig } from '../../../../src/lib/config/keys.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import { AppendedBatches } from '../swarm/appended-batches.ts'
import { CommittedLog } from './committed-log.ts'
import { LogStarts } from './log-starts.ts'

const batchAt = (baseOffset: number) =>
  buildBatch([{ key: null, value: null, headers: [], timestamp: 100 * baseOffset }], { baseOffset, leaderEpoch: 0 })

/** Returns the highest accepted start, at time 1000, of a log whose ten records have the timestamps 0, 100 and so on. */
function highestStart(settings: Partial<TopicConfig>, trimmed = 0, role: 'leader' | 'follower' = 'leader'): number {
  const batches = new AppendedBatches(
    new CommittedLog({ topic: 't', topicId: 'T', partition: 0, mayBeCompacted: false })
  )
  for (let offset = 0; offset < 10; offset++) {
    batches.add(offset, batchAt(offset))
    batches.commit(offset, 0)
    batches.log.append({ id: String(offset), key: '', value: '' })
  }
  const violations: string[] = []
  const checker = new LogStarts({ fail: (_, what) => violations.push(what) })
  checker.allowTrim('t-0', trimmed)
  const config = { 'cleanup.policy': 'delete', 'retention.ms': -1, 'retention.bytes': -1, ...settings } as TopicConfig
  for (let logStartOffset = 1; logStartOffset <= 10; logStartOffset++) {
    const replica = { topicId: 'T', topic: 't', index: 0, config, role, image: { isr: [1] }, log: { logStartOffset } }
    checker.check({ id: 1, name: 'b1', time: { highestWallMs: 1_000 } }, replica, batches)
    if (violations.length > 0) return logStartOffset - 1
  }
  return 10
}

describe('log start checker', () => {
  it('accepts no deletion without a limit, or without the delete policy', () => {
    expect(highestStart({})).to.equal(0)
    expect(highestStart({ 'cleanup.policy': 'compact', 'retention.ms': 0 })).to.equal(0)
  })

  it('accepts no retention by an in-sync follower on its own', () => {
    expect(highestStart({ 'retention.ms': 0 }, 2, 'follower')).to.equal(2)
  })

  it('accepts a deletion up to a trim, the age limit or the size limit', () => {
    expect(highestStart({}, 2)).to.equal(2)
    expect(highestStart({ 'retention.ms': 700 })).to.equal(3)
    expect(highestStart({ 'retention.bytes': 4 * batchAt(0).length })).to.equal(6)
  })
})
