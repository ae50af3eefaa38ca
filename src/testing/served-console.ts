// Gives a broker of a test cluster the HTTP endpoint and web console that a broker process has.

import type { RunningBroker } from '../../broker/server.ts'
import type { BrokerConfig } from '../lib/config/keys.ts'
import { ConsoleGateway } from '../web/console/gateway/gateway.ts'
import { startEndpoint, type EndpointOptions } from '../lib/observe/endpoint.ts'
import type { Ports } from '../lib/ports.ts'

export interface ServedConsole {
  readonly url: string
  close(): Promise<void>
}

export async function serveConsole(
  broker: RunningBroker,
  config: BrokerConfig,
  ports: Pick<Ports, 'clock' | 'logger' | 'timers' | 'onInternalError'> & Pick<EndpointOptions, 'metrics'>,
  tls: EndpointOptions['tls']
): Promise<ServedConsole> {
  const { access, advertised, authenticator } = broker
  const gateway = new ConsoleGateway({ ...ports, config, access, advertised, authenticator })
  const endpoint = await startEndpoint({
    address: config.http,
    metrics: ports.metrics,
    timers: ports.timers,
    onInternalError: ports.onInternalError,
    health: () => ({ ok: broker.readiness().ready, detail: { kind: 'broker', id: broker.id, ...broker.status() } }),
    tls,
    authorize: broker.authorizeHttpRequest,
    console: () => gateway
  })
  return {
    url: `${tls?.allowsPlain === false ? 'https' : 'http'}://${endpoint.address}/console/`,
    close: () => {
      gateway.close()
      return endpoint.close()
    }
  }
}
