// Reports the remaining validity of the node's TLS certificate as a metric, and logs a warning before the certificate
// expires.

import { ErrorBoundary, type BoundaryDependencies } from '../error-boundary.ts'
import type { Certificates } from '../os/certificates.ts'
import type { Ports, Timer } from '../ports.ts'

const CHECK_MS = 60_000
const CHECKS_PER_DAY = 24 * 60
const WARN_DAYS = 14

/** Starts the periodic check and returns a function that stops it. */
export function watchExpiry(
  certificates: Certificates,
  deps: BoundaryDependencies & Pick<Ports, 'logger' | 'metrics'>
): () => void {
  const { logger, metrics } = deps
  const boundary = new ErrorBoundary(deps, { task: 'certificate expiry check' })
  let checks = 0
  let timer: Timer
  const check = () => {
    timer = boundary.after(CHECK_MS, check)
    const { daysLeft } = certificates
    metrics.gauge('weir_tls_certificate_days_left', daysLeft)
    if (daysLeft < WARN_DAYS && checks++ % CHECKS_PER_DAY === 0) {
      logger.warn('TLS certificate expires soon', { daysLeft })
    }
  }
  boundary.run(check)
  return () => {
    boundary.cancel(timer)
  }
}
