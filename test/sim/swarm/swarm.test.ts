// Runs a few swarm seeds in every run of the suite, and tests the parts of the swarm that need no cluster.

import { expect } from 'chai'

import { buildBatch, buildControlBatch } from '../../../src/records/builder.ts'
import { FEATURES, FeatureTable } from './features.ts'
import { applyFetchRules } from './fetch-rules.ts'
import { simulateSwarm } from './simulate-swarm.ts'

describe('swarm seeds', function () {
  this.timeout(600_000)

  for (const seed of [1, 2]) {
    it(`seed ${seed} keeps every promise`, async () => {
      const { acknowledged, featureUse, reads, violation } = await simulateSwarm(seed)
      expect(violation?.message, `make sim SWARM=1 SEED=${seed}`).to.equal(undefined)
      expect(Math.min(acknowledged, reads)).to.be.above(50)
      expect(featureUse!.flat()).to.have.length.above(5)
    })
  }

  it('the same seed gives the same run', async () => {
    const { hash } = await simulateSwarm(5, { totalMs: 5_000 })
    expect((await simulateSwarm(5, { totalMs: 5_000 })).hash).to.equal(hash)
  })
})

describe('the table of features', () => {
  it('counts two features only where they met on one topic', () => {
    const table = new FeatureTable()
    table.add([
      ['compaction', 'trim'],
      ['compaction', 'quotas']
    ])
    expect(table.toJSON()['trim']).to.include({ compaction: 1, trim: 1, quotas: 0 })
    expect(table.emptyCells).to.include('quotas × trim').and.not.include('trim × compaction')
    table.add([FEATURES])
    expect(String(table)).to.match(/\n0 empty cells$/)
  })
})

describe('the rules of a Kafka consumer', () => {
  const producer = { producerId: 7, producerEpoch: 0 }
  const data = (baseOffset: number) =>
    buildBatch([{ key: null, value: null, headers: [], timestamp: 0 }], {
      ...producer,
      baseSequence: 0,
      transactional: true,
      baseOffset
    })
  const marker = (baseOffset: number, type: 'ABORT' | 'COMMIT') =>
    buildControlBatch({ ...producer, type, coordinatorEpoch: 0, timestamp: 0, baseOffset })
  const offsetsIn = (...batches: readonly Uint8Array[]) =>
    applyFetchRules(Buffer.concat(batches), 0, [{ producerId: 7, firstOffset: 0 }]).records.map(({ offset }) => offset)

  it('drops the records of a listed producer up to its abort marker', () => {
    expect(offsetsIn(data(0), marker(1, 'ABORT'), data(2), marker(3, 'COMMIT'))).to.deep.equal([2])
  })

  it('drops committed records as well when the abort marker is gone', () => {
    expect(offsetsIn(data(2), marker(3, 'COMMIT'), data(4))).to.deep.equal([])
  })

  it('fails on a response without a complete batch', () => {
    expect(() => applyFetchRules(data(0).subarray(0, 64), 0, [])).to.throw(/no complete batch/)
  })

  it('moves back when a response ends before the fetch offset', () => {
    expect(applyFetchRules(data(0), 5, [])).to.deep.equal({ records: [], nextOffset: 1 })
  })

  it('ignores a partial batch at the end', () => {
    const { nextOffset, records } = applyFetchRules(Buffer.concat([data(0), data(1).subarray(0, 64)]), 0, [])
    expect([records.length, nextOffset]).to.deep.equal([1, 1])
  })
})
