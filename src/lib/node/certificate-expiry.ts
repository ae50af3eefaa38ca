// Reports the shortest remaining validity of the node's TLS certificates as a metric, and logs a warning before each
// certificate expires.

import { every } from '../base/background-task.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../error-boundary.ts'
import type { Ports } from '../ports.ts'
import type { NodeTls } from '../rpc/node-tls.ts'

const CHECK_MS = 60_000
const CHECKS_PER_DAY = 24 * 60
const WARN_DAYS = 14

/** Starts the periodic check and returns a function that stops it. */
export function watchExpiry(
  { certificates, listeners }: Pick<NodeTls, 'certificates' | 'listeners'>,
  deps: BoundaryDependencies & Pick<Ports, 'logger' | 'metrics'>
): () => void {
  const { logger, metrics } = deps
  const boundary = new ErrorBoundary(deps, { task: 'certificate expiry check' })
  let checks = 0
  const check = () => {
    const all = [
      { daysLeft: certificates.daysLeft },
      ...Array.from(listeners, ([listener, { daysLeft }]) => ({ daysLeft, listener }))
    ]
    metrics.gauge('weir_tls_certificate_days_left', Math.min(...all.map(({ daysLeft }) => daysLeft)))
    const expiring = all.filter(({ daysLeft }) => daysLeft < WARN_DAYS)
    if (expiring.length > 0 && checks++ % CHECKS_PER_DAY === 0) {
      for (const fields of expiring) logger.warn('TLS certificate expires soon', fields)
    }
  }
  boundary.run(check)
  return every(boundary, CHECK_MS, check)
}
