// Tests the totals that a broker reports for the console's throughput chart.

import { expect } from 'chai'

import { UsageMeter } from '../../../../broker/replica/status/usage-meter.ts'
import { clockOf } from '../../../support/fake-time.ts'

describe('usage meter', () => {
  it('counts every byte once, and keeps the traffic of a removed replica', () => {
    let nowMs = 40
    const clock = clockOf({ monotonicMs: () => nowMs, wallMs: () => 1_000 + nowMs })
    const meter = new UsageMeter(clock, { diskSpace: { totalBytes: 900, usableBytes: 700 } })
    const kept = { producedBytes: 10, fetchedBytes: 1, log: { sizeBytes: 100 } }
    const removed = { producedBytes: 20, fetchedBytes: 2, log: { sizeBytes: 50 } }
    expect(meter.read([kept, removed])).to.include({ producedBytes: 30, fetchedBytes: 3, logBytes: 150 })

    nowMs = 100
    kept.producedBytes += 5
    const created = { producedBytes: 0, fetchedBytes: 4, log: { sizeBytes: 7 } }
    expect(meter.read([kept, created])).to.deep.equal({
      startTimeMs: 1_040,
      uptimeMs: 60,
      producedBytes: 35,
      fetchedBytes: 7,
      logBytes: 107,
      totalBytes: 900,
      usableBytes: 700
    })
  })
})
