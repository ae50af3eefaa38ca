// Tests how a node follows the cluster's time.

import { expect } from 'chai'

import { ClusterClock } from '../../../../../src/lib/time/cluster-clock.ts'
import { clockOf } from '../../../../support/fake-time.ts'

describe('ClusterClock', () => {
  let machine: { monotonicMs: number; wallMs: number }
  let clock: ClusterClock

  beforeEach(() => {
    machine = { monotonicMs: 0, wallMs: 1_000_000 }
    clock = new ClusterClock(clockOf({ monotonicMs: () => machine.monotonicMs, wallMs: () => machine.wallMs }))
  })

  it("has no agreed time at first, and then uses the machine's clock while that is close", () => {
    expect([clock.wallMs(), clock.agreedMs()]).to.deep.equal([1_000_000, undefined])
    clock.follow({ agreed: true, timeMs: 1_000_400 })
    expect(clock.agreedMs()).to.equal(1_000_000)
    machine = { monotonicMs: 10_000, wallMs: 9_000_000 }
    expect([clock.agreedMs(), clock.machineMs()]).to.deep.equal([1_010_900, 9_000_000])
  })

  it('replaces a provisional time at once, and never returns to one', () => {
    clock.follow({ agreed: false, timeMs: 9_000_000 })
    expect([clock.wallMs(), clock.agreedMs()]).to.deep.equal([8_999_500, undefined])
    clock.follow({ agreed: true, timeMs: 1_000_000 })
    clock.follow({ agreed: false, timeMs: 9_000_000 })
    expect(clock.time).to.deep.equal({ agreed: true, timeMs: 1_000_000 })
  })

  it('ignores delayed reports, but follows a step backward that persists', () => {
    clock.follow({ agreed: true, timeMs: 1_000_000 })
    machine.monotonicMs = 60_000
    clock.follow({ agreed: true, timeMs: 1_000_100 })
    expect(clock.time.timeMs).to.equal(1_060_000)
    machine.monotonicMs = 63_000
    clock.follow({ agreed: true, timeMs: 1_003_100 })
    expect(clock.time.timeMs).to.equal(1_003_100)
  })

  it('trusts the machine under a controller of release 0.5, unless it already has an agreed time', () => {
    clock.follow(undefined)
    machine.wallMs = 5_000_000
    expect(clock.agreedMs()).to.equal(5_000_000)
    clock.follow({ agreed: true, timeMs: 1_000_000 })
    clock.follow(undefined)
    expect(clock.agreedMs()).to.equal(1_000_500)
  })
})
