// Tests the placement of markers when more transactions are open at a lost range than it has offsets.

import { expect } from 'chai'

import { ProducerState } from '../../../../broker/log/producer/producer-state.ts'
import { LossPlanner } from '../../../../broker/log/repair/loss-plan.ts'
import { buildBatch } from '../../../../src/lib/records/builder.ts'
import type { ProducerEntry } from '../../../../src/lib/storage/producer-snapshot.ts'

/** Loses the one offset between two batches of producer 9. */
function planWith(inheritedIds: readonly number[]) {
  const producers = new ProducerState()
  producers.markIncomplete(0)
  const inherited = inheritedIds.map((id) => ({ producerId: id, producerEpoch: 0, currentTxnFirstOffset: id }))
  const planner = new LossPlanner(producers, inherited as ProducerEntry[])
  const add = (baseOffset: number) => {
    const fields = {
      baseOffset,
      leaderEpoch: 0,
      producerId: 9,
      producerEpoch: 0,
      baseSequence: 0,
      transactional: true
    }
    planner.addBatch(buildBatch([{ key: null, value: null, headers: [], timestamp: 0 }], fields), 0)
  }
  add(10)
  planner.addLostRange({ fromOffset: 11, toOffset: 12 })
  add(12)
  return planner.finish()
}

describe('a transaction that began before the local log', () => {
  it('gets the lost offset for its marker, while a local one gives up its batch', () => {
    const { overwrites, substitutions } = planWith([1])
    expect(substitutions[0]!.markers.map(({ producerId }) => producerId)).to.deep.equal([1])
    expect(overwrites).to.have.length(1)
  })

  it('is never left without a marker', () => {
    expect(() => planWith([1, 2])).to.throw(/no room for the marker of producer 2/)
  })
})
