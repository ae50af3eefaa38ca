// Runs a small version of the floods of `make test-memory`.

import { expect } from 'chai'

import { floods } from './floods.ts'

describe('brokers with a heap of 48 MiB that are flooded with new ids', () => {
  it('keep serving steady clients, and name the cause in their health', async function () {
    if (process.platform !== 'linux') this.skip()
    const findings = await floods({
      budgetMib: 64,
      heapMib: 48,
      rssMibMax: 256,
      wideProducers: 256,
      producers: 10_000,
      ids: 10_000,
      deadlineMs: 280_000
    })
    const failed = findings.filter(([, holds]) => !holds).map(([text]) => text)
    expect(failed, failed.join('; ')).to.deep.equal([])
  })
})
