// Tests how internal errors are logged and counted.

import { expect } from 'chai'

import { internalErrorReporter } from '../../../../../src/lib/observe/internal-errors.ts'
import { FakeLogger, FakeMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('internal errors', () => {
  it('are all counted, and up to 10 per second are logged with their stack trace and context', async () => {
    const clock = new FakeTime()
    const logger = new FakeLogger()
    const metrics = new FakeMetrics()
    const report = internalErrorReporter({ clock, logger, metrics }, {})
    const bug = new TypeError('bug')
    for (let count = 0; count < 25; count++) report(bug, { request: 'Fetch' })
    await clock.advance(1_000)
    report('not an Error', {})
    expect(metrics.counts.get('weir_internal_errors_total')).to.equal(26)
    expect(logger.lines).to.have.length(11)
    expect(logger.lines[0]).to.deep.equal({
      level: 'error',
      text: 'internal error',
      fields: { request: 'Fetch', error: bug.stack }
    })
    expect(logger.lines[10]!.fields).to.deep.equal({ error: 'not an Error', suppressed: 15 })
  })
})
