// Derives the settings of a host process from a broker's configuration.

import { hostOf } from '../../../lib/base/address.ts'
import type { BrokerConfig } from '../../../lib/config/keys.ts'
import type { CertificateFiles } from '../../../lib/os/certificates.ts'
import type { HostSettings } from '../messages.ts'

/** `advertised` is the broker's advertised gRPC address, and `listen` is the address of the application. */
export function hostSettings(config: BrokerConfig, advertised: string, listen: string): HostSettings {
  const hosts = ['localhost', hostOf(listen), hostOf(advertised), ...config['console.allowed.hosts'].split(',')]
  return {
    bootstrap: advertised,
    tls: certificateFiles(config),
    isSecure: config['tls.mode'] === 'required',
    allowedHosts: hosts.map((host) => host.trim().toLowerCase()).filter((host) => host !== '')
  }
}

/**
 * Only delegated calls may use the node's certificate. While TLS is being rolled out, other nodes may already require
 * certificates, and they would give anonymous users the permissions of a node.
 */
function certificateFiles(config: BrokerConfig): CertificateFiles | undefined {
  if (config['tls.mode'] === 'used') return { ...nodeFiles(config), cert: '', key: '' }
  return config['tls.mode'] === 'required' ? nodeFiles(config) : undefined
}

export function nodeFiles(config: BrokerConfig): CertificateFiles {
  const cert = config['tls.cert.file']
  return { ca: config['tls.ca.file'], crl: config['tls.crl.file'], cert, key: config['tls.key.file'] || cert }
}
