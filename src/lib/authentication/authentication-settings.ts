// Creates a node's authenticator from its configuration.

import type { AuditLog } from '../access/audit.ts'
import { userPrincipal } from '../base/principal.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { tokenCheck, type TokenRules } from '../os/token-keys.ts'
import type { Ports } from '../ports.ts'
import { Authenticator } from './authenticator.ts'
import { mechanismsOf } from './sasl.ts'

export interface TokenConfig {
  readonly 'sasl.oauthbearer.jwks.endpoint.url': string
  readonly 'sasl.oauthbearer.jwks.endpoint.refresh.ms': number
  readonly 'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': number
  readonly 'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': number
  readonly 'sasl.oauthbearer.expected.issuer': string
  readonly 'sasl.oauthbearer.expected.audience': string
  readonly 'sasl.oauthbearer.sub.claim.name': string
  readonly 'sasl.oauthbearer.clock.skew.seconds': number
}

export interface AuthenticationConfig extends TokenConfig {
  readonly 'sasl.enabled.mechanisms': string
  /** Present only in a broker's configuration. */
  readonly 'sasl.revoke.connections.enable'?: boolean
  readonly 'connections.max.reauth.ms': number
}

/** Returns undefined if no SASL mechanism is enabled. Clients then use certificates or remain anonymous. */
export function createAuthenticator(
  config: AuthenticationConfig,
  { clock, logger, random, timers }: Pick<Ports, 'clock' | 'logger' | 'random' | 'timers'>,
  image: () => MetadataImage,
  audit: AuditLog
): Authenticator | undefined {
  const mechanisms = config['sasl.enabled.mechanisms']
  return mechanisms === ''
    ? undefined
    : new Authenticator({
        image,
        clock,
        random,
        timers,
        lifetimeMs: config['connections.max.reauth.ms'],
        acceptsPasswords: mechanismsOf(mechanisms).some((mechanism) => mechanism !== 'OAUTHBEARER'),
        onFailure: (user, peer, reason) => {
          audit.recordAuthenticationFailure(userPrincipal(user, peer), reason)
        },
        keepsConnections: config['sasl.revoke.connections.enable'] === false,
        checkToken: mechanisms.includes('OAUTHBEARER') ? tokenCheck(tokenRules(config), { clock, logger }) : undefined
      })
}

export function tokenRules(config: TokenConfig): TokenRules {
  const audience = config['sasl.oauthbearer.expected.audience']
  return {
    keys: config['sasl.oauthbearer.jwks.endpoint.url'],
    refreshMs: config['sasl.oauthbearer.jwks.endpoint.refresh.ms'],
    backoffMs: config['sasl.oauthbearer.jwks.endpoint.retry.backoff.ms'],
    backoffMaxMs: config['sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms'],
    issuer: config['sasl.oauthbearer.expected.issuer'],
    // The whole value also counts, because release 0.3 reads it as a single audience, which may contain commas.
    audiences: [audience, ...audience.split(',').map((one) => one.trim())].filter((one) => one !== ''),
    nameClaim: config['sasl.oauthbearer.sub.claim.name'],
    skewSeconds: config['sasl.oauthbearer.clock.skew.seconds']
  }
}
