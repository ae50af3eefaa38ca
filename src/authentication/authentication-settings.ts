// Creates a node's authenticator from its configuration.

import type { AuditLog } from '../access/audit.ts'
import { userPrincipal } from '../base/principal.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { tokenCheck } from '../os/token-keys.ts'
import type { Ports } from '../ports.ts'
import { Authenticator } from './authenticator.ts'
import { mechanismsOf } from './sasl.ts'

export interface AuthenticationConfig {
  readonly 'sasl.enabled.mechanisms': string
  readonly 'sasl.oauthbearer.jwks.endpoint.url': string
  readonly 'sasl.oauthbearer.expected.issuer': string
  readonly 'sasl.oauthbearer.expected.audience': string
  readonly 'sasl.oauthbearer.sub.claim.name': string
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
        checkToken: !mechanisms.includes('OAUTHBEARER')
          ? undefined
          : tokenCheck(
              {
                keys: config['sasl.oauthbearer.jwks.endpoint.url'],
                issuer: config['sasl.oauthbearer.expected.issuer'],
                audience: config['sasl.oauthbearer.expected.audience'],
                nameClaim: config['sasl.oauthbearer.sub.claim.name']
              },
              { clock, logger }
            )
      })
}
