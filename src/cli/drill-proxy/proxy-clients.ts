// Connects the two clients of the `publish` drill to a cluster, through their load balancers.

import { join } from 'node:path'

import type { PublisherOptions } from '../../drill/publish/publishers.ts'
import type { LocalCluster } from '../local/local-cluster.ts'
import { isHaproxyInstalled, withHaproxy } from './haproxy.ts'
import { withNginx } from './nginx.ts'
import { PlainClient } from './plain-client.ts'

/** Without HAProxy, both clients use nginx. They are closed when `use` has finished. */
export function withProxyClients<T>(
  { bootstrap, brokers, data }: LocalCluster,
  use: (clients: Pick<PublisherOptions, 'client' | 'distantClient'>) => Promise<T>
): Promise<T> {
  return withNginx(join(data, 'nginx'), bootstrap, (nginx) => {
    const connect = async (proxy: PlainClient['proxy'], address: string) => {
      const client = new PlainClient('nginx', nginx, brokers)
      const distantClient = new PlainClient(proxy, address, brokers)
      try {
        return await use({ client, distantClient })
      } finally {
        client.close()
        distantClient.close()
      }
    }
    if (!isHaproxyInstalled()) return connect('nginx', nginx)
    return withHaproxy(join(data, 'haproxy'), bootstrap, (haproxy) => connect('haproxy', haproxy))
  })
}
