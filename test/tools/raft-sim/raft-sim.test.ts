// Runs the Raft simulator as part of the test suite. `make sim-raft RUNS=n` runs more seeds, and `SEED=n` runs one.

import { expect } from 'chai'

import { runRaftSeed } from './raft-world.ts'

const SEEDS = 2_000
const STEPS = 150
/** How often each event must occur. A value of n means at least once per n seeds, on average. */
const EXPECTED: Readonly<Record<string, number>> = {
  leaders: 1,
  committed: 1,
  bootstrapped: 1,
  promoted: 20,
  installed: 20,
  snapshots: 1,
  replaced: 100,
  reads: 2,
  transfers: 20,
  partitions: 3,
  leaderIsolations: 3,
  lostWrites: 3,
  failedWrites: 50,
  wipes: 20,
  wipesAfterPromise: 50,
  rollbacks: 4,
  levelDbCopies: 500,
  'add-learner': 12,
  promote: 30,
  remove: 15,
  leaderRemovals: 120,
  changesUndone: 100,
  membershipsInstalled: 20,
  addedAgainWithNewDisk: 120,
  addedAgainWithOldDisk: 80,
  'leader-not-ready': 10,
  'no-live-majority': 120
}

describe('simulated Raft', () => {
  it(`maintains R1 to R16 after every event and converges after the faults, for ${SEEDS} seeds @slow`, async () => {
    const coverage = new Map<string, number>()
    for (let seed = 1; seed <= SEEDS; seed++) {
      const run = await runRaftSeed(seed, STEPS)
      if (run.failure !== undefined) {
        throw new Error(`make sim-raft SEED=${seed} STEPS=${STEPS}: ${run.failure.message}`, { cause: run.failure })
      }
      for (const [event, times] of run.coverage) coverage.set(event, (coverage.get(event) ?? 0) + times)
    }
    for (const [event, seeds] of Object.entries(EXPECTED)) {
      expect(coverage.get(event) ?? 0, event).to.be.above(SEEDS / seeds)
    }
    const exempted = (coverage.get('rollbackTimedOut') ?? 0) + (coverage.get('rollbackOfMembership') ?? 0)
    expect(exempted, 'exempted runs').to.be.below(SEEDS / 100)
  })

  it('is deterministic for a given seed', async () => {
    const first = await runRaftSeed(11)
    const again = await runRaftSeed(11)
    expect([...again.coverage]).to.deep.equal([...first.coverage])
  })
})
