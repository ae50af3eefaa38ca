// Builds a node's TLS setup from its configuration. Inconsistent settings prevent startup, so that a node never serves
// plaintext by mistake.

import { weirError } from '../base/error-code.ts'
import type { ListenerFileConfig } from '../base/listeners.ts'
import { parsePrincipalMapping } from '../base/principal-mapping.ts'
import { Certificates } from '../os/certificates.ts'
import type { Clock, Logger } from '../ports.ts'
import type { NetworkTls } from './grpc-network.ts'
import { listenerCertificates } from './listener-certificates.ts'
import type { ServerTls } from './node-certificate.ts'

export interface TlsConfig extends ListenerFileConfig {
  readonly 'cluster.id': string
  readonly 'tls.mode': 'off' | 'accepted' | 'used' | 'required'
  readonly 'tls.cert.file': string
  readonly 'tls.key.file': string
  readonly 'tls.ca.file': string
  readonly 'tls.crl.file': string
  readonly 'tls.client.auth': 'required' | 'none'
  readonly 'ssl.principal.mapping.rules': string
  readonly 'sasl.enabled.mechanisms': string
  /** Present only in a broker's configuration. */
  readonly 'kafka.security'?: string
  readonly 'sasl.oauthbearer.jwks.endpoint.url': string
  readonly 'sasl.oauthbearer.expected.issuer': string
  readonly 'sasl.oauthbearer.expected.audience': string
  readonly 'sasl.oauthbearer.allow.unverified.issuer'?: boolean
  readonly 'sasl.oauthbearer.allow.unverified.audience'?: boolean
  readonly 'super.users': string
  readonly 'allow.everyone.if.no.acl.found': boolean
}

export interface NodeTls extends NetworkTls {
  readonly certificates: Certificates
  readonly accept: ServerTls
  /** The certificates of the Kafka listeners that have their own files, by listener name. */
  readonly listeners: ReadonlyMap<string, Certificates>
}

const TOKEN_KEYS = [
  'sasl.oauthbearer.jwks.endpoint.url',
  'sasl.oauthbearer.expected.issuer',
  'sasl.oauthbearer.expected.audience'
] as const
const FILES = ['tls.cert.file', 'tls.key.file', 'tls.ca.file', 'tls.crl.file'] as const
/** The minimum interval between log lines about rejected connections. */
const REJECTION_LOG_MS = 1_000

/** Returns undefined if TLS is disabled. Throws WeirError INVALID_CONFIG if the settings are invalid. */
export function nodeTls(
  config: TlsConfig,
  ports: { readonly clock: Clock; readonly logger: Logger }
): NodeTls | undefined {
  const { logger } = ports
  const mode = config['tls.mode']
  checkTlsConfig(config)
  const rules = config['ssl.principal.mapping.rules']
  const principalMapping = rules === '' ? undefined : parsePrincipalMapping(rules)
  if (mode === 'off') return undefined
  const cert = config['tls.cert.file']
  const key = config['tls.key.file'] === '' ? cert : config['tls.key.file']
  const files = { cert, key, ca: config['tls.ca.file'], crl: config['tls.crl.file'] }
  const certificates = new Certificates(files, (reason) => {
    logger.error('failed to reload TLS certificates, keeping the previous ones', { reason })
  })
  return {
    certificates,
    listeners: listenerCertificates(config, files, logger),
    dial: mode === 'accepted' ? undefined : certificates,
    accept: {
      certificates,
      clusterId: config['cluster.id'],
      allowsPlain: mode !== 'required',
      principalMapping,
      needsCertificate: mode === 'required' && config['tls.client.auth'] === 'required',
      onRejected: createRejectionLogger(ports)
    }
  }
}

/** Throws WeirError INVALID_CONFIG if the settings contradict each other. Reads no files. */
export function checkTlsConfig(config: TlsConfig): void {
  checkSecuritySettings(config)
  const mode = config['tls.mode']
  const given = FILES.filter((name) => config[name] !== '')
  if (mode === 'off') {
    if (given.length === 0) return
    throw weirError(
      'INVALID_CONFIG',
      `${given.join(', ')} cannot be used with tls.mode=off`,
      'set tls.mode=required, or remove the certificate settings'
    )
  }
  const missing = (['tls.cert.file', 'tls.ca.file'] as const).filter((name) => config[name] === '')
  if (missing.length > 0) {
    throw weirError(
      'INVALID_CONFIG',
      `tls.mode=${mode} requires ${missing.join(' and ')}`,
      'run `weir secure init` to create the certificates'
    )
  }
}

/** Validates the authentication and authorization settings. */
function checkSecuritySettings(config: TlsConfig): void {
  const isRequired = config['tls.mode'] === 'required'
  const mechanisms = config['sasl.enabled.mechanisms']
  const hasOwnListener = config['kafka.security']?.includes('SASL_') === true
  if (mechanisms !== '' && !hasOwnListener && (!isRequired || config['tls.client.auth'] !== 'none')) {
    throw weirError(
      'INVALID_CONFIG',
      'sasl.enabled.mechanisms requires tls.mode=required and tls.client.auth=none',
      'set both, so that passwords are encrypted and clients can connect without a certificate; ' +
        'alternatively, use kafka.security to enable SASL on a single Kafka listener'
    )
  }
  if (mechanisms === '' && isRequired && config['tls.client.auth'] === 'none') {
    throw weirError(
      'INVALID_CONFIG',
      'tls.client.auth=none requires sasl.enabled.mechanisms',
      'otherwise clients have no way to authenticate'
    )
  }
  checkTokenSettings(config)
  if (config['super.users'] !== '' && !isRequired) {
    throw weirError(
      'INVALID_CONFIG',
      'super.users requires tls.mode=required',
      'otherwise clients are not authenticated'
    )
  }
  if (config['allow.everyone.if.no.acl.found'] && config['super.users'] === '') {
    throw weirError(
      'INVALID_CONFIG',
      'allow.everyone.if.no.acl.found requires super.users',
      'authorization is disabled unless super.users is set'
    )
  }
}

function checkTokenSettings(config: TlsConfig): void {
  if (!config['sasl.enabled.mechanisms'].includes('OAUTHBEARER')) {
    const given = TOKEN_KEYS.filter((name) => config[name] !== '')
    if (given.length === 0) return
    throw weirError(
      'INVALID_CONFIG',
      `${given.join(', ')} cannot be used without OAUTHBEARER`,
      'add OAUTHBEARER to sasl.enabled.mechanisms, or remove these settings'
    )
  }
  const waived = new Set(
    (['issuer', 'audience'] as const)
      .filter((claim) => config[`sasl.oauthbearer.allow.unverified.${claim}`] === true)
      .map((claim) => `sasl.oauthbearer.expected.${claim}`)
  )
  const missing = TOKEN_KEYS.filter((name) => config[name] === '' && !waived.has(name))
  if (missing.length === 0) return
  throw weirError(
    'INVALID_CONFIG',
    `OAUTHBEARER in sasl.enabled.mechanisms requires ${missing.join(', ')}`,
    'set each of these settings, or waive a check with sasl.oauthbearer.allow.unverified.issuer or .audience'
  )
}

export function createRejectionLogger({
  clock,
  logger
}: {
  readonly clock: Clock
  readonly logger: Logger
}): ServerTls['onRejected'] {
  let loggedMs = -Infinity
  let unlogged = 0
  return (peer, reason) => {
    unlogged++
    const nowMs = clock.monotonicMs()
    if (nowMs - loggedMs < REJECTION_LOG_MS) return
    logger.warn('rejected connection', { peer, reason, refused: unlogged })
    loggedMs = nowMs
    unlogged = 0
  }
}
