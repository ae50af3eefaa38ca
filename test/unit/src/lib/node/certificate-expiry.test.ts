// Tests the periodic expiry check of the node's certificate.

import { expect } from 'chai'

import { watchExpiry } from '../../../../../src/lib/node/certificate-expiry.ts'
import type { Certificates } from '../../../../../src/lib/os/certificates.ts'
import { failOnInternalError, FakeLogger, FakeMetrics } from '../../../../support/fake-ports.ts'
import { FakeTime } from '../../../../support/fake-time.ts'

describe('certificate expiry check', () => {
  it('sets a metric, and warns daily during the last 14 days until the certificate is renewed', async () => {
    const timers = new FakeTime()
    const logger = new FakeLogger()
    const metrics = new FakeMetrics()
    const certificates = { daysLeft: 14 }
    const end = watchExpiry(
      { certificates: certificates as Certificates, listeners: new Map() },
      {
        timers,
        logger,
        metrics,
        onInternalError: failOnInternalError
      }
    )
    const after = async (minutes: number, daysLeft: number) => {
      certificates.daysLeft = daysLeft
      await timers.advance(minutes * 60_000)
      return [metrics.gauges.get('weir_tls_certificate_days_left'), logger.texts('warn').length]
    }
    expect(await after(0, 14)).to.deep.equal([14, 0])
    expect(await after(1, 13)).to.deep.equal([13, 1])
    expect(await after(24 * 60 - 1, 13)).to.deep.equal([13, 1])
    expect(await after(1, 12)).to.deep.equal([12, 2])
    expect(await after(24 * 60, 364)).to.deep.equal([364, 2])
    end()
    expect(timers.pending).to.equal(0)
  })

  it("covers a listener's own certificate", () => {
    const timers = new FakeTime()
    const logger = new FakeLogger()
    const metrics = new FakeMetrics()
    const listeners = new Map([['OUTSIDE', { daysLeft: 3 } as Certificates]])
    const certificates = { daysLeft: 300 } as Certificates
    watchExpiry({ certificates, listeners }, { timers, logger, metrics, onInternalError: failOnInternalError })()
    expect(metrics.gauges.get('weir_tls_certificate_days_left')).to.equal(3)
    expect(JSON.stringify(logger.lines)).to.include('OUTSIDE')
  })

  it('continues after a check fails with an internal error', async () => {
    const timers = new FakeTime()
    const metrics = new FakeMetrics()
    const reported: unknown[] = []
    let checks = 0
    const certificates = {
      get daysLeft() {
        if (++checks === 2) throw new TypeError('a bug')
        return 100 - checks
      }
    } as Certificates
    const end = watchExpiry(
      { certificates, listeners: new Map() },
      {
        logger: new FakeLogger(),
        metrics,
        timers,
        onInternalError: (error) => reported.push(error)
      }
    )
    await timers.advance(120_000)
    end()
    expect(reported.map(String)).to.deep.equal(['TypeError: a bug'])
    expect(metrics.gauges.get('weir_tls_certificate_days_left')).to.equal(97)
  })
})
