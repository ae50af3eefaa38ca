// Tells from a health report which machine a broker runs on.

import { hostOf } from '../../lib/base/address.ts'
import type { HealthReport } from '../types.ts'

/** Returns undefined if the host is only the advertised name, which may belong to a load balancer. */
export function declaredHostOf(health: HealthReport | undefined, id: number): string | undefined {
  const broker = health?.observation.metadata?.cluster.brokers.find((one) => one.id === id)
  return broker === undefined || broker.host === hostOf(broker.address) ? undefined : broker.host
}
