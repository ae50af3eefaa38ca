// Runs a short, seeded subset of `make fuzz LISTENER=source`.

import { expect } from 'chai'

import { fuzzSource } from './source-responses.ts'

describe("fuzzer of a mirror's source", () => {
  it('finds no violation, and exercises both valid and malformed responses of every API', async () => {
    const { findings, outcomes } = await fuzzSource(1, 3_000)
    expect(findings).to.deep.equal([])
    expect(outcomes).to.include.keys('ApiVersions', 'SaslAuthenticate', 'Metadata', 'Fetch', 'OffsetFetch')
    for (const [name, { accepted, closed }] of Object.entries(outcomes)) {
      expect(Math.min(accepted, closed), name).to.be.above(0)
    }
  })
})
