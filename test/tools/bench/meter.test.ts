// Tests the overall rate of a run and its steady-state rate, which excludes the first quarter.

import { expect } from 'chai'

import { Meter } from '../../../src/cli/bench/meter.ts'
import { FakeTime } from '../../support/fake-time.ts'

describe('Meter', () => {
  it('excludes the first quarter of the records from the steady-state rate', () => {
    const time = new FakeTime()
    const meter = new Meter(time, { records: 400, durationMs: Infinity })
    time.advanceWithoutTimers(1_000)
    meter.count(100, 100_000)
    meter.tick()
    time.advanceWithoutTimers(1_000)
    meter.count(300, 300_000)
    meter.tick()
    expect(meter.rates()).to.deep.equal({
      records: 400,
      bytes: 400_000,
      ms: 2_000,
      wholeRecordsPerSecond: 200,
      recordsPerSecond: 300,
      mbPerSecond: 0.3
    })
  })

  it('excludes the first quarter of the duration from the steady-state rate', () => {
    const time = new FakeTime()
    const meter = new Meter(time, { records: Infinity, durationMs: 4_000 })
    time.advanceWithoutTimers(1_000)
    meter.count(10, 10)
    meter.tick()
    time.advanceWithoutTimers(3_000)
    meter.count(600, 600)
    meter.tick()
    expect(meter.rates()).to.include({ wholeRecordsPerSecond: 153, recordsPerSecond: 200 })
  })

  it('uses the whole run when it stops within the first quarter', () => {
    const time = new FakeTime()
    const meter = new Meter(time, { records: 1_000, durationMs: Infinity })
    time.advanceWithoutTimers(500)
    meter.count(100, 100)
    meter.tick()
    expect(meter.rates()).to.include({ recordsPerSecond: 200, wholeRecordsPerSecond: 200 })
  })

  it('reports zero rates before any time has passed', () => {
    expect(new Meter(new FakeTime(), { records: 1, durationMs: 1 }).rates()).to.include({
      records: 0,
      ms: 0,
      recordsPerSecond: 0,
      mbPerSecond: 0
    })
  })
})
