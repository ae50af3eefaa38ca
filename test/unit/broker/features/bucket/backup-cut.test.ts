// Tests the order in which the steps of a round fix the end offsets.

import { expect } from 'chai'

import { LocalCut } from '../../../../../broker/features/bucket/backup/local-cut.ts'
import type { Partition } from '../../../../../broker/replica/partition.ts'
import { noop } from '../../../../../src/lib/base/async.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../../../../src/lib/metadata/topic-name.ts'
import { systemTimers } from '../../../../../src/lib/os/system.ts'

describe('the cut of a restore point', () => {
  it('ends groups before records, and schemas after them', () => {
    const cut = new LocalCut(systemTimers(), 'attempt', 60_000)
    const log = { highWatermark: 0, epochs: { epochAt: () => 0 }, pin: () => ({ release: noop }) }
    const leader = { knowsCommittedEnd: true, missedMarkersEnd: 0 }
    for (const topic of [SCHEMAS_TOPIC, 'orders', OFFSETS_TOPIC]) {
      cut.add({ topic, topicId: topic, index: 0, leader, log } as unknown as Partition, true)
    }
    for (const phase of ['groups', 'topics', 'schemas'] as const) {
      log.highWatermark++
      cut.noteEnds(phase)
    }
    const ends = Array.from(cut.partitions.values(), ({ endOffset }) => endOffset)
    cut.close()
    expect(ends).to.deep.equal([3, 2, 1])
  })
})
