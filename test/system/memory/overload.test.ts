// Runs a small version of `make test-memory`.

import { expect } from 'chai'

import { openFilesMax } from '../../../src/lib/os/open-files-limit.ts'
import { overload } from './overload.ts'

describe('an overloaded broker @slow', () => {
  it('stays within its memory budget and serves healthy clients', async function () {
    if (process.platform !== 'linux' || openFilesMax() < 4_096) this.skip()
    const findings = await overload({
      budgetMib: 128,
      rssMibMax: 400,
      connections: 1_200,
      stalledConsumers: 100,
      largeRequests: 3,
      requestMb: 40
    })
    expect(findings.filter(([, holds]) => !holds).map(([text]) => text)).to.deep.equal([])
  })
})
