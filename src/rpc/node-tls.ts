// TLS of a node, from its configuration. Settings that contradict each other stop the start, so that no node serves
// plainly by mistake.

import { weirError } from '../base/error-code.ts'
import { parsePrincipalMapping } from '../base/principal-mapping.ts'
import { Certificates } from '../os/certificates.ts'
import type { Clock, Logger } from '../ports.ts'
import type { NetworkTls } from './grpc-network.ts'
import type { ServerTls } from './node-certificate.ts'

export interface TlsConfig {
  readonly 'cluster.id': string
  readonly 'tls.mode': 'off' | 'accepted' | 'used' | 'required'
  readonly 'tls.cert.file': string
  readonly 'tls.key.file': string
  readonly 'tls.ca.file': string
  readonly 'tls.crl.file': string
  readonly 'tls.client.auth': 'required' | 'none'
  readonly 'ssl.principal.mapping.rules': string
  readonly 'sasl.enabled.mechanisms': string
  /** Of brokers only. */
  readonly 'kafka.security'?: string
  readonly 'sasl.oauthbearer.jwks.endpoint.url': string
  readonly 'sasl.oauthbearer.expected.issuer': string
  readonly 'sasl.oauthbearer.expected.audience': string
  readonly 'super.users': string
  readonly 'allow.everyone.if.no.acl.found': boolean
}

export interface NodeTls extends NetworkTls {
  readonly certificates: Certificates
  readonly accept: ServerTls
}

const TOKEN_KEYS = [
  'sasl.oauthbearer.jwks.endpoint.url',
  'sasl.oauthbearer.expected.issuer',
  'sasl.oauthbearer.expected.audience'
] as const
const FILES = ['tls.cert.file', 'tls.key.file', 'tls.ca.file', 'tls.crl.file'] as const
/** Time between two log lines about refused connections, ms. */
const REFUSAL_LOG_MS = 1_000

/** Undefined when all connections are plain. Throws WeirError INVALID_CONFIG. */
export function nodeTls(
  config: TlsConfig,
  ports: { readonly clock: Clock; readonly logger: Logger }
): NodeTls | undefined {
  const { logger } = ports
  const mode = config['tls.mode']
  checkIdentities(config)
  const rules = config['ssl.principal.mapping.rules']
  const principalMapping = rules === '' ? undefined : parsePrincipalMapping(rules)
  const given = FILES.filter((name) => config[name] !== '')
  if (mode === 'off') {
    if (given.length === 0) return undefined
    throw weirError(
      'INVALID_CONFIG',
      `${given.join(', ')} and tls.mode=off contradict each other`,
      'set tls.mode=required, or leave the files out'
    )
  }
  const missing = (['tls.cert.file', 'tls.ca.file'] as const).filter((name) => config[name] === '')
  if (missing.length > 0) {
    throw weirError(
      'INVALID_CONFIG',
      `tls.mode=${mode} needs ${missing.join(' and ')}`,
      '`weir secure init` makes them'
    )
  }
  const cert = config['tls.cert.file']
  const certificates = new Certificates(
    {
      cert,
      key: config['tls.key.file'] === '' ? cert : config['tls.key.file'],
      ca: config['tls.ca.file'],
      crl: config['tls.crl.file']
    },
    (why) => {
      logger.error('changed certificates are not used', { reason: why })
    }
  )
  return {
    certificates,
    dial: mode === 'accepted' ? undefined : certificates,
    accept: {
      certificates,
      clusterId: config['cluster.id'],
      allowsPlain: mode !== 'required',
      principalMapping,
      needsCertificate: mode === 'required' && config['tls.client.auth'] === 'required',
      onRefused: refusalLog(ports)
    }
  }
}

/** Settings about who somebody is, and what users may do. */
function checkIdentities(config: TlsConfig): void {
  const isRequired = config['tls.mode'] === 'required'
  const mechanisms = config['sasl.enabled.mechanisms']
  const hasOwnListener = config['kafka.security']?.includes('SASL_') === true
  if (mechanisms !== '' && !hasOwnListener && (!isRequired || config['tls.client.auth'] !== 'none')) {
    throw weirError(
      'INVALID_CONFIG',
      'sasl.enabled.mechanisms needs tls.mode=required and tls.client.auth=none',
      'passwords travel with TLS only, and who has a certificate needs none; kafka.security allows more for a listener'
    )
  }
  if (mechanisms === '' && isRequired && config['tls.client.auth'] === 'none') {
    throw weirError(
      'INVALID_CONFIG',
      'tls.client.auth=none needs sasl.enabled.mechanisms',
      'otherwise clients could not say who they are'
    )
  }
  const missing = TOKEN_KEYS.filter((name) => config[name] === '')
  if (mechanisms.includes('OAUTHBEARER') ? missing.length > 0 : missing.length < TOKEN_KEYS.length) {
    throw weirError(
      'INVALID_CONFIG',
      `OAUTHBEARER in sasl.enabled.mechanisms needs ${TOKEN_KEYS.join(', ')}`,
      'set all of them, or none: a token for somebody else must not open this cluster'
    )
  }
  if (config['super.users'] !== '' && !isRequired) {
    throw weirError('INVALID_CONFIG', 'super.users needs tls.mode=required', 'otherwise nobody proves who they are')
  }
  if (config['allow.everyone.if.no.acl.found'] && config['super.users'] === '') {
    throw weirError(
      'INVALID_CONFIG',
      'allow.everyone.if.no.acl.found needs super.users',
      'without super users nobody is refused anything'
    )
  }
}

export function refusalLog({
  clock,
  logger
}: {
  readonly clock: Clock
  readonly logger: Logger
}): ServerTls['onRefused'] {
  let loggedMs = -Infinity
  let unlogged = 0
  return (peer, why) => {
    unlogged++
    const nowMs = clock.monotonicMs()
    if (nowMs - loggedMs < REFUSAL_LOG_MS) return
    logger.warn('connection refused', { peer, reason: why, refused: unlogged })
    loggedMs = nowMs
    unlogged = 0
  }
}
