// Derives the security of the schema registry's port from a broker's configuration.

import { readProtocols } from '../../../lib/config/kafka-listeners.ts'
import type { BrokerConfig } from '../../../lib/config/keys.ts'
import { hostSettings, nodeFiles } from '../../http/gateway/settings.ts'
import type { RegistrySettings } from '../messages.ts'

/** `advertised` is the broker's advertised gRPC address. */
export function registrySettings(config: BrokerConfig, advertised: string): RegistrySettings {
  return {
    ...hostSettings(config, advertised, config['schema.registry.listen']),
    ...portSecurity(config),
    clusterId: config['cluster.id'],
    serverTls: config['tls.mode'] === 'off' ? undefined : nodeFiles(config),
    principalMappingRules: config['ssl.principal.mapping.rules']
  }
}

/**
 * With tls.mode=required, the port follows the gRPC port. Otherwise it authenticates clients if any Kafka listener does,
 * because it has to be reachable by the same clients.
 */
function portSecurity(config: BrokerConfig): Pick<RegistrySettings, 'allowsPlain' | 'authentication'> {
  if (config['tls.mode'] === 'required') {
    return { allowsPlain: false, authentication: config['tls.client.auth'] === 'none' ? 'any' : 'certificate' }
  }
  const protocols = new Set(readProtocols(config['kafka.security']).values())
  if (protocols.has('SASL_PLAINTEXT')) return { allowsPlain: true, authentication: 'any' }
  if (protocols.has('SASL_SSL')) return { allowsPlain: false, authentication: 'any' }
  if (protocols.has('SSL')) return { allowsPlain: false, authentication: 'certificate' }
  return { allowsPlain: true, authentication: 'none' }
}
