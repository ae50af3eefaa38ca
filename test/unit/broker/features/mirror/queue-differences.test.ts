// Tests the differences of a queue whose source does not show all of its jobs.

import { expect } from 'chai'

import { stateStartingAt } from '../../../../../broker/group/share/delivery-state.ts'
import { compareQueueTopic } from '../../../../../broker/features/mirror/compare/queue-differences.ts'
import type { SourceOffset } from '../../../../../broker/features/mirror/groups/source-offsets.ts'
import { NO_SNAPSHOT, type Snapshot } from '../../../../../broker/features/mirror/queues/snapshots.ts'

const QUEUE = { group: 'q', topic: 't', isPlanned: false, isActive: false }

const copyAt = (offset: number): Snapshot => ({
  ...NO_SNAPSHOT,
  topicId: 'id',
  isCopy: true,
  state: stateStartingAt(offset)
})
const movedTo = (offset: number): Snapshot => ({ ...copyAt(offset), isCopy: false, finishedAtMove: 10 })

/** Returns the effect of each difference, its first number, and whether it refuses a promotion. */
function compare(local: Snapshot, source: Partial<SourceOffset>, queue = QUEUE): string[] {
  const position = { topic: 't', partition: 0, offset: 10, lag: 90, metadata: '', errorCode: 0, ...source }
  return compareQueueTopic(queue, [{ end: 100, local, source: undefined, position }]).map(
    ({ effect, message, needsAction }) =>
      [effect, /\d+/.exec(message)?.[0], needsAction && 'refused'].filter(Boolean).join(' ')
  )
}

describe('the differences of a queue with a Kafka source', () => {
  it('are empty if no job after the position has finished, or all have', () => {
    expect(compare(copyAt(10), {})).to.deep.equal([])
    expect(compare(copyAt(100), { lag: 0 })).to.deep.equal([])
  })

  it('count the finished and dead jobs that are not copied, also in a dry run', () => {
    expect(compare(copyAt(10), { lag: 1, deadJobs: 3 })).to.deep.equal(['lose 3', 'repeat 89'])
    expect(compare(NO_SNAPSHOT, { lag: 1 }, { ...QUEUE, isPlanned: true })).to.deep.equal(['repeat 89'])
  })

  it('are unknown without a lag', () => {
    expect(compare(copyAt(10), { lag: -1 })).to.deep.equal(['unknown'])
  })

  it('refuse a queue that has run in both clusters, but not one that has moved early', () => {
    expect(compare(movedTo(50), {})).to.deep.equal([])
    expect(compare(movedTo(11), { offset: 60, lag: 40 })).to.deep.equal(['repeat 49 refused'])
    expect(compare(movedTo(50), { offset: 20, lag: 80 })).to.deep.equal(['lose 30 refused'])
    expect(compare(movedTo(50), {}, { ...QUEUE, isActive: true })).to.deep.equal(['repeat refused'])
  })
})

describe('the differences of a queue with a Weir source', () => {
  it('warn, as release 0.4 did, of dead jobs that the source counts but its index lacks', () => {
    const source = { ...copyAt(100), state: stateStartingAt(100, 3) }
    const position = { topic: 't', partition: 0, offset: 100, lag: 0, metadata: '', errorCode: 0 }
    const [found, ...more] = compareQueueTopic(QUEUE, [{ end: 100, local: copyAt(100), source, position }])
    expect(found).to.include({ name: 'queue:q', effect: 'lose', needsAction: false })
    expect(more).to.deep.equal([])
  })
})
