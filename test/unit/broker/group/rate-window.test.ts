// Tests the sliding window of a queue's rate limit.

import { expect } from 'chai'

import { PERMIT_LEASE_MS, RateWindow, type RateRecord } from '../../../../broker/group/share/rate-window.ts'
import { clockOf } from '../../../support/fake-time.ts'

function windowOf(max: number, stored: RateRecord | null = null) {
  const limit = { max, durationMs: 1_000 }
  const time = { ms: 0, wallStepMs: 0 }
  const clock = clockOf({ monotonicMs: () => time.ms, wallMs: () => time.ms + time.wallStepMs })
  const window = new RateWindow(clock, stored)
  let grants = 0
  let granted = 0
  return {
    time,
    window,
    takeAt: (ms: number, wanted: number, partition = 0) => {
      time.ms = ms
      const permits = window.take({ topicId: 't', partition, grant: ++grants, wanted, used: 0 }, limit)
      if (permits.granted > 0) granted = grants
      return permits.granted
    },
    report: (used: number) => window.report({ topicId: 't', partition: 0, grant: granted, wanted: 0, used }, limit)
  }
}

describe('the window of a rate limit', () => {
  it('frees unused permits at once, and used ones a period after their report, whatever the wall clock does', () => {
    const { report, takeAt, time } = windowOf(10)
    expect([takeAt(0, 99), takeAt(400, 99)]).to.deep.equal([10, 0])
    report(7)
    time.wallStepMs = 3_600_000
    expect([takeAt(400, 99), takeAt(1_399, 99), takeAt(1_400, 99)]).to.deep.equal([3, 0, 7])
  })

  it('counts a grant without a report as used at the end of its lease, also on the next coordinator', () => {
    const first = windowOf(10)
    first.takeAt(0, 10)
    const fromFastClock = { counts: [10], timesMs: [3_600_000] }
    for (const { takeAt } of [first, windowOf(10, first.window.toStored()), windowOf(10, fromFastClock)]) {
      expect([takeAt(PERMIT_LEASE_MS + 999, 10), takeAt(PERMIT_LEASE_MS + 1_000, 10)]).to.deep.equal([0, 10])
    }
  })

  it('keeps a permit for the first partition in the line, until that partition stays away', () => {
    const { report, takeAt } = windowOf(1)
    takeAt(0, 1)
    report(1)
    expect([takeAt(1, 1, 1), takeAt(1_000, 1), takeAt(1_300, 1)]).to.deep.equal([0, 0, 1])
  })

  it('stores a bounded number of entries', () => {
    const { report, takeAt, window } = windowOf(1_000_000)
    for (let ms = 0; ms < 3_000; ms++) report(takeAt(ms, 1))
    expect(window.toStored().counts.length).to.be.within(64, 66)
  })
})
