// The listeners of a broker for Kafka clients, each with a name, an address and security of its own, as in Kafka.

import { weirError } from '../base/error-code.ts'
import { readListeners } from '../base/listeners.ts'

/** Kafka's names: whether connections have TLS, and how clients say who they are. */
export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number]

export interface ListenerConfig {
  /** Empty for one without a name. */
  readonly name: string
  readonly address: string
  /** What clients are told; `auto` = the bound address. */
  readonly advertised: string
  readonly protocol: SecurityProtocol
}

export interface KafkaListenConfig {
  readonly 'kafka.listen': string
  readonly 'kafka.advertised': string
  readonly 'kafka.security': string
  readonly 'tls.mode': string
  readonly 'tls.client.auth': string
  readonly 'sasl.enabled.mechanisms': string
}

/** Throws WeirError INVALID_CONFIG when the settings contradict each other. */
export function kafkaListeners(config: KafkaListenConfig): readonly ListenerConfig[] {
  const listeners = readListeners(config['kafka.listen'])
  const isAuto = config['kafka.advertised'] === 'auto'
  const advertised = isAuto ? new Map<string, string>() : readListeners(config['kafka.advertised'])
  const protocols = readProtocols(config['kafka.security'])
  if (listeners === undefined || advertised === undefined) {
    throw invalid('kafka.listen and kafka.advertised name each listener once', 'like INSIDE://h:9092,OUTSIDE://h:9093')
  }
  const unknown = [...advertised.keys(), ...protocols.keys()].find((name) => !listeners.has(name))
  if (unknown !== undefined && listeners.size > 0) {
    throw invalid(`kafka.listen has no listener ${JSON.stringify(unknown)}, but kafka.advertised or kafka.security has`)
  }
  return [...listeners].map(([name, address]) => {
    const protocol = protocols.get(name) ?? protocolByDefault(config)
    if (protocol.endsWith('SSL') && config['tls.mode'] === 'off') {
      throw invalid(`${protocol} in kafka.security needs certificates`, 'set tls.mode and the files')
    }
    if (protocol.startsWith('SASL') && config['sasl.enabled.mechanisms'] === '') {
      throw invalid(`${protocol} in kafka.security needs sasl.enabled.mechanisms`)
    }
    return { name, address, protocol, advertised: advertised.get(name) ?? 'auto' }
  })
}

/** What the settings of the whole node say. */
export function protocolByDefault(config: Pick<KafkaListenConfig, 'tls.mode' | 'tls.client.auth'>): SecurityProtocol {
  if (config['tls.mode'] !== 'required') return 'PLAINTEXT'
  return config['tls.client.auth'] === 'none' ? 'SASL_SSL' : 'SSL'
}

/** `INSIDE:SSL,OUTSIDE:SASL_SSL`; the form of the setting is checked before. */
function readProtocols(text: string): ReadonlyMap<string, SecurityProtocol> {
  return new Map(
    text
      .split(',')
      .filter((part) => part !== '')
      .map((part) => part.trim().split(':') as [string, SecurityProtocol])
  )
}

function invalid(message: string, hint?: string): Error {
  return weirError('INVALID_CONFIG', message, hint)
}
