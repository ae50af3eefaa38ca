// Tests Raft under random faults. Generates many short histories from fixed seeds, and checks each history at every
// step.

import { expect } from 'chai'

import { seededRandom } from '../../../../src/lib/base/seeded-random.ts'
import { RandomSchedule, type Coverage } from './random-schedule.ts'

const SCHEDULES = 350
const STEPS = 800

describe('Raft under faults', () => {
  it(`keeps its invariants in ${SCHEDULES} random histories @slow`, () => {
    const coverage: Coverage = {
      leaders: 0,
      applied: 0,
      installed: 0,
      replaced: 0,
      transferred: 0,
      reads: 0,
      lostReadys: 0,
      steppedDown: 0
    }
    const first = Number(process.env['SEED'] ?? 1)
    const count = process.env['SEED'] === undefined ? SCHEDULES : 1
    for (let seed = first; seed < first + count; seed++) {
      try {
        new RandomSchedule(seededRandom(seed), coverage).run(STEPS)
      } catch (error) {
        throw new Error(`reproduce with SEED=${seed}: ${String(error)}`, { cause: error })
      }
    }
    // Check that every kind of event occurred in the random histories. Skip this check if only one history was run.
    if (count === 1) return
    for (const [event, times] of Object.entries(coverage)) expect(times, event).to.be.greaterThan(count / 20)
  })
})
