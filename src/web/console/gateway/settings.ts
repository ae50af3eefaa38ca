// Derives the console's settings from a broker's configuration.

import { consoleAccess } from '../../../lib/base/console-access.ts'
import type { BrokerConfig } from '../../../lib/config/keys.ts'
import { hostSettings } from '../../http/gateway/settings.ts'
import type { LoginMethod } from '../api/session.ts'
import type { ConsoleSettings } from '../messages.ts'

/** `advertised` is the broker's advertised gRPC address. */
export function consoleSettings(config: BrokerConfig, advertised: string): ConsoleSettings {
  const access = consoleAccess(config)
  const host = hostSettings(config, advertised, config.http)
  return {
    ...host,
    clusterId: config['cluster.id'],
    brokerId: config['node.id'],
    loginMethods: host.isSecure ? loginMethods(config) : [],
    readOnlyReason: access.mode === 'read-write' ? undefined : access.reason,
    sessionIdleMs: config['console.session.idle.ms'],
    schemaRegistry: {
      isEnabled: config['schema.registry.listen'] !== '',
      url: config['schema.registry.url'],
      credentialsFile: config['schema.registry.credentials.file'],
      caFile: config['schema.registry.ca.file']
    }
  }
}

/** As on the gRPC port, `tls.client.auth=required` admits only certificates, even if a Kafka listener uses SASL. */
function loginMethods(config: BrokerConfig): readonly LoginMethod[] {
  const mechanisms = config['tls.client.auth'] === 'none' ? config['sasl.enabled.mechanisms'] : ''
  return [
    ...(/PLAIN|SCRAM/.test(mechanisms) ? (['password'] as const) : []),
    ...(mechanisms.includes('OAUTHBEARER') ? (['token'] as const) : [])
  ]
}
