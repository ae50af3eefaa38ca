// Tests that a mirror copies and compares records whose timestamps are beyond 2^53, such as nanoseconds.

import { expect } from 'chai'

import { compareBatches } from '../../../../../broker/features/mirror/fetch/fetched-batches.ts'
import { INT64_MAX, INT64_MIN, NANOSECONDS, wideBatch } from '../../../../support/wide-batch.ts'
import { batch, startFetcher } from './fetcher-fixture.ts'

describe('a mirror of records with timestamps beyond 2^53', () => {
  const batches = () => [
    batch(0, 'a=1'),
    wideBatch([NANOSECONDS, 1_000n], { baseOffset: 1 }),
    wideBatch([INT64_MIN, INT64_MAX], { baseOffset: 3 })
  ]

  it('copies them, and continues after them under a new leader', async () => {
    const { progress, reelect, stops, time, view } = await startFetcher({ featureLevel: 5 })
    view.batches = batches()
    await time.advance(8_000)
    await reelect()
    view.batches.push(batch(5, 'b=1'))
    await time.advance(8_000)
    expect(stops.map(({ reason }) => reason)).to.deep.equal([])
    expect(progress()).to.include({ state: 'copying', logEndOffset: 6 }).and.not.have.property('hole')
  })

  it('waits before them until the upgrade is finalized', async () => {
    const { progress, stops, time, view } = await startFetcher({ featureLevel: 4 })
    view.batches = batches()
    await time.advance(8_000)
    expect(stops.map(({ reason }) => reason)).to.deep.equal([])
    expect(progress()).to.include({ state: 'retrying', logEndOffset: 1 })
    expect(progress().reason).to.include('feature level 5')
  })

  it('tells two of them apart', () => {
    expect(compareBatches(wideBatch([NANOSECONDS]), wideBatch([NANOSECONDS + 1n]))).to.equal('different')
  })
})
