// Resolves the configuration of a broker's Kafka listeners. Each has a name, an address and a security protocol.

import { weirError } from '../base/error-code.ts'
import { LISTENER_FILE_SETTINGS, readListenerFiles, readListeners, type ListenerFileConfig } from '../base/listeners.ts'

/** Kafka's security protocols, which determine whether connections use TLS and how clients authenticate. */
export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const
export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number]

export interface ListenerConfig {
  /** The listener name, or empty for an unnamed listener. */
  readonly name: string
  readonly address: string
  /** The address advertised to clients. `auto` means the bound address. */
  readonly advertised: string
  readonly protocol: SecurityProtocol
}

export interface KafkaListenConfig extends ListenerFileConfig {
  readonly 'kafka.listen': string
  readonly 'kafka.advertised': string
  readonly 'kafka.security': string
  readonly 'tls.mode': string
  readonly 'tls.client.auth': string
  readonly 'sasl.enabled.mechanisms': string
}

/** Returns the configured listeners. Throws WeirError INVALID_CONFIG if the settings are inconsistent. */
export function kafkaListeners(config: KafkaListenConfig): readonly ListenerConfig[] {
  const listeners = readListeners(config['kafka.listen'])
  const isAuto = config['kafka.advertised'] === 'auto'
  const advertised = isAuto ? new Map<string, string>() : readListeners(config['kafka.advertised'])
  const protocols = readProtocols(config['kafka.security'])
  if (listeners === undefined || advertised === undefined) {
    throw invalid(
      `listener names must be unique in ${listeners === undefined ? 'kafka.listen' : 'kafka.advertised'}`,
      'example: INSIDE://h:9092,OUTSIDE://h:9093'
    )
  }
  const unknown = [...advertised.keys(), ...protocols.keys()].find((name) => !listeners.has(name))
  if (unknown !== undefined && listeners.size > 0) {
    const setting = advertised.has(unknown) ? 'kafka.advertised' : 'kafka.security'
    throw invalid(`listener ${JSON.stringify(unknown)} in ${setting} is not defined in kafka.listen`)
  }
  const resolved = [...listeners].map(([name, address]) => {
    const protocol = protocols.get(name) ?? defaultProtocol(config)
    if (protocol.endsWith('SSL') && config['tls.mode'] === 'off') {
      throw invalid(`${protocol} in kafka.security requires TLS`, 'set tls.mode, tls.cert.file and tls.ca.file')
    }
    if (protocol.startsWith('SASL') && config['sasl.enabled.mechanisms'] === '') {
      throw invalid(`${protocol} in kafka.security requires sasl.enabled.mechanisms`)
    }
    return { name, address, protocol, advertised: advertised.get(name) ?? 'auto' }
  })
  checkListenerFiles(config, resolved)
  return resolved
}

/** Rejects a TLS file that would be ignored, and an empty path, which for a CA would mean all public CAs. */
function checkListenerFiles(config: ListenerFileConfig, listeners: readonly ListenerConfig[]): void {
  for (const setting of LISTENER_FILE_SETTINGS) {
    const seen = new Set<string>()
    for (const [name, path] of readListenerFiles(config[setting])) {
      const subject = `listener ${JSON.stringify(name)} in ${setting}`
      const protocol = listeners.find((listener) => listener.name === name)?.protocol
      if (protocol === undefined) throw invalid(`${subject} is not defined in kafka.listen`, 'write LISTENER:PATH')
      if (path === '' || seen.has(name)) throw invalid(`${subject} must have exactly one path`)
      if (!protocol.endsWith('SSL'))
        throw invalid(`${subject} uses ${protocol}`, 'set SSL or SASL_SSL in kafka.security')
      seen.add(name)
    }
  }
}

/** Returns the security protocol of listeners that are not listed in kafka.security. */
export function defaultProtocol(config: Pick<KafkaListenConfig, 'tls.mode' | 'tls.client.auth'>): SecurityProtocol {
  if (config['tls.mode'] !== 'required') return 'PLAINTEXT'
  return config['tls.client.auth'] === 'none' ? 'SASL_SSL' : 'SSL'
}

/** Parses a value such as `INSIDE:SSL,OUTSIDE:SASL_SSL`. The syntax has already been validated. */
export function readProtocols(text: string): ReadonlyMap<string, SecurityProtocol> {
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
