// The periodic check of the node's certificate.

import { expect } from 'chai'

import { watchExpiry } from '../../src/node/certificate-expiry.ts'
import type { Certificates } from '../../src/os/certificates.ts'
import { FakeLogger, FakeMetrics } from '../support/fake-ports.ts'
import { FakeTime } from '../support/fake-time.ts'

describe('the check of the certificate expiry', () => {
  it('skips a round that has an internal error', async () => {
    const [timers, metrics] = [new FakeTime(), new FakeMetrics()]
    const reported: unknown[] = []
    let checks = 0
    const certificates = { get daysLeft() {
      if (++checks === 2) throw new TypeError('a bug')
      return 100 - checks
    } } as Certificates
    const end = watchExpiry(certificates, {
      logger: new FakeLogger(), metrics, timers, onInternalError: (error) => reported.push(error) })
    await timers.advance(120_000)
    end()
    expect(reported.map(String)).to.deep.equal(['TypeError: a bug'])
    expect(metrics.gauges.get('weir_tls_certificate_days_left')).to.equal(97)
  })
})
