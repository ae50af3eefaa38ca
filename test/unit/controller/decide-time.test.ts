// Tests the rules by which the active controller decides the cluster's time.

import { expect } from 'chai'
import * as fc from 'fast-check'

import { decideTime } from '../../../controller/time/decide-time.ts'

const UNAGREED = { agreed: false, timeMs: 0 }

/** Each item of `machines` lists the clocks of one machine's nodes. */
function decide(
  current: typeof UNAGREED,
  machines: readonly (readonly number[])[],
  silentMachines = 0,
  hasWaited = false
) {
  const readings = machines.flatMap((times, machineId) => times.map((timeMs) => ({ machineId, timeMs })))
  return decideTime({ current, readings, silentMachines, hasWaited, spreadMaxMs: 10 })
}

describe('decideTime', () => {
  it('takes the median of three machines, however many nodes each has and however many are silent', () => {
    expect(decide(UNAGREED, [[900, 900, 900, 900], [100], [300]], 7)).to.deep.equal({ agreed: true, timeMs: 300 })
  })

  it('keeps an agreed time between two machines, and moves it only as far as both require', () => {
    const decided = [50, 500, 950].map((timeMs) => decide({ agreed: true, timeMs }, [[100], [900]]).timeMs)
    expect(decided).to.deep.equal([100, 500, 900])
  })

  it('first agrees on the earlier of two close clocks, and stamps with the later of two distant ones', () => {
    expect(decide(UNAGREED, [[100], [110]])).to.deep.equal({ agreed: true, timeMs: 100 })
    expect(decide(UNAGREED, [[100], [111]])).to.deep.equal({ agreed: false, timeMs: 111 })
  })

  it('trusts neither one node, nor one machine of two', () => {
    const current = { agreed: true, timeMs: 100 }
    expect([decide(UNAGREED, [[900]]).agreed, decide(UNAGREED, [[900, 900]], 1).agreed]).to.deep.equal([false, false])
    expect([decide(current, [[900]]), decide(current, [[900, 900]], 1)]).to.deep.equal([current, current])
    expect(decide(current, [[900, 900]]).timeMs).to.equal(900)
  })

  it('calls matching clocks without a quorum unopposed after the wait, but never agreed', () => {
    expect(decide(UNAGREED, [[900, 900]], 1, true)).to.deep.equal({ agreed: false, timeMs: 900, unopposed: true })
    expect(decide(UNAGREED, [[100], [900]], 0, true)).to.deep.equal({ agreed: false, timeMs: 900 })
  })

  it('never lets one of several machines move an agreed time beyond the other clocks', () => {
    const right = fc.integer({ min: 1_000, max: 2_000 })
    const nodesOf = (time: fc.Arbitrary<number>) => fc.array(time, { minLength: 1, maxLength: 7 })
    const machines = fc.array(nodesOf(right), { minLength: 1, maxLength: 6 })
    fc.assert(
      fc.property(right, machines, nodesOf(fc.integer()), fc.nat(5), (timeMs, others, wrong, silent) => {
        expect(decide({ agreed: true, timeMs }, [wrong, ...others], silent).timeMs).to.be.within(1_000, 2_000)
      })
    )
  })
})
