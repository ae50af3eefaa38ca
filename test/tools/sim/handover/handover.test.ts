// Runs a handover seed for each kind of member.

import { expect } from 'chai'

import { simulateSwarm } from '../swarm/simulate-swarm.ts'

const features = 'only handovers'

describe('handover seeds', function () {
  this.timeout(600_000)

  for (const [seed, kinds] of [
    [1, '"careful"'],
    [5, '"careful","paced","plain","consumer"'],
    [9, '"worker"']
  ] as const) {
    it(`keep the order of each key with members of the kinds ${kinds}`, async () => {
      const { diagram, faults, reads, violation } = await simulateSwarm(seed, { features, keepTrace: 100_000 })
      expect(violation?.message, `make sim SWARM=1 SEED=${seed} FEATURES='${features}'`).to.equal(undefined)
      expect(diagram).to.include(`"kinds":[${kinds}]`)
      expect(faults).to.be.above(2)
      expect(reads).to.be.above(1_000)
    })
  }

  it('produce the same run for the same seed', async () => {
    const run = () => simulateSwarm(5, { features, totalMs: 40_000 })
    expect((await run()).hash).to.equal((await run()).hash)
  })
})
