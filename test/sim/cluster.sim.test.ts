// Runs some seeds of the cluster simulator in every run of the suite. `make sim RUNS=n` runs more, on all cores.

import { expect } from 'chai'

import { simulate } from './simulate.ts'

const SEEDS = [1, 2]

describe('simulated clusters', () => {
  for (const seed of SEEDS) {
    it(`seed ${seed} violates no invariant, and serves everything after the faults end`, async () => {
      const { acknowledged, faults, violation } = await simulate(seed)
      expect(violation?.message, `make sim SEED=${seed}`).to.equal(undefined)
      expect(acknowledged).to.be.above(100)
      expect(faults).to.be.above(10)
    })
  }

  it('the same seed gives the same run, another seed another one @slow', async () => {
    const hashes: string[] = []
    // A quarter of the usual time: `make sim` runs some whole seeds twice.
    for (const seed of [7, 7, 8]) hashes.push((await simulate(seed, { totalMs: 15_000 })).hash)
    expect(hashes[1]).to.equal(hashes[0])
    expect(hashes[2]).to.not.equal(hashes[0])
  })
})
