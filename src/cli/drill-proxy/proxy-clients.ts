// Connects the two clients of the `publish` drill to a cluster, through their load balancers.

import { join } from 'node:path'

import { ROUND_TRIP_MS, type DrillClients } from '../../drill/publish/records-client.ts'
import { systemTimers } from '../../lib/os/system.ts'
import type { LocalCluster } from '../local/local-cluster.ts'
import { withDelayedLink } from './delayed-link.ts'
import { isHaproxyInstalled, withHaproxy } from './haproxy.ts'
import { withNginx } from './nginx.ts'
import { PlainClient } from './plain-client.ts'

/** The clients are closed when `use` has finished. */
export function withProxyClients<T>(
  { bootstrap, brokers, data }: LocalCluster,
  use: (clients: DrillClients) => Promise<T>
): Promise<T> {
  return withNginx(join(data, 'nginx'), bootstrap, (nginx) => {
    const withDistantProxy = (proxy: PlainClient['proxy'], target: string) =>
      withDelayedLink({ target, roundTripMs: ROUND_TRIP_MS, timers: systemTimers() }, async (link) => {
        const client = new PlainClient('nginx', nginx, brokers)
        const distantClient = new PlainClient(proxy, link, brokers)
        try {
          return await use({ client, distantClient })
        } finally {
          client.close()
          distantClient.close()
        }
      })
    if (!isHaproxyInstalled()) return withDistantProxy('nginx', nginx)
    return withHaproxy(join(data, 'haproxy'), bootstrap, (haproxy) => withDistantProxy('haproxy', haproxy))
  })
}
