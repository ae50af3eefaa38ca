// Runs a short, seeded subset of `make fuzz LISTENER=bucket`.

import { expect } from 'chai'

import { fuzzBucket, SAMPLES } from './bucket-objects.ts'

describe('fuzzer of the objects in a bucket', () => {
  it('finds no violation, and exercises both valid and malformed objects of every kind', async () => {
    const { findings, outcomes } = await fuzzBucket(1, 3_000)
    expect(findings).to.deep.equal([])
    for (const { name } of SAMPLES)
      expect(Math.min(outcomes[name]!.accepted, outcomes[name]!.rejected), name).to.be.above(0)
  })
})
