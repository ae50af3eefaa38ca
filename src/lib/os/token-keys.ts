// Verifies tokens signed by an identity provider (JWT, RFC 7519) against the provider's published keys.

import type { JWTVerifyGetKey } from 'jose'

import type { Clock } from '../ports.ts'
import { SigningKeys, type KeySource, type SigningKeyPorts } from './signing-keys.ts'

export interface TokenRules extends KeySource {
  /** If empty, the issuer is not checked. */
  readonly issuer: string
  /** A token needs one of these. If there are none, the audience is not checked. */
  readonly audiences: readonly string[]
  /** The allowed clock skew between the identity provider and this machine. */
  readonly skewSeconds: number
  /** The claim that contains the user name. */
  readonly nameClaim: string
}

/**
 * The result of verifying a token. A valid token yields its user and its expiry time in ms since the Unix epoch.
 * Otherwise the result says why the token was rejected, or why it cannot be verified at the moment. The result never
 * contains any part of the token.
 */
export type CheckedToken =
  | { readonly user: string; readonly expiresMs: number }
  | { readonly rejected: string }
  | { readonly unavailable: string }

/** Only asymmetric algorithms are allowed, so that a party that can verify tokens cannot also sign them. */
const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519']

const KEYS_UNAVAILABLE = { unavailable: 'cannot load the keys from sasl.oauthbearer.jwks.endpoint.url' }
const UNKNOWN_KEY = { rejected: 'the signing key is not in the key set of the identity provider' }

export function tokenCheck(
  rules: TokenRules,
  ports: SigningKeyPorts & { readonly clock: Pick<Clock, 'wallMs'> }
): (token: string) => Promise<CheckedToken> {
  const keys = new SigningKeys(rules, ports)
  return async (token) => {
    const first = await verify(token, await keys.current(), rules, ports.clock.wallMs())
    if (first !== UNKNOWN_KEY) return first
    const second = await verify(token, await keys.reloaded(), rules, ports.clock.wallMs())
    return second === UNKNOWN_KEY && keys.isStale ? KEYS_UNAVAILABLE : second
  }
}

async function verify(
  token: string,
  keys: JWTVerifyGetKey | undefined,
  rules: TokenRules,
  nowMs: number
): Promise<CheckedToken> {
  if (keys === undefined) return KEYS_UNAVAILABLE
  const { errors, jwtVerify } = await import('jose')
  try {
    const { payload } = await jwtVerify(token, keys, {
      ...(rules.issuer !== '' && { issuer: rules.issuer }),
      ...(rules.audiences.length > 0 && { audience: [...rules.audiences] }),
      algorithms: ALGORITHMS,
      currentDate: new Date(nowMs),
      clockTolerance: rules.skewSeconds,
      requiredClaims: ['exp', rules.nameClaim]
    })
    const user = payload[rules.nameClaim]
    if (typeof user !== 'string' || user === '')
      return { rejected: `the ${rules.nameClaim} claim must be a non-empty string` }
    // A token that is valid only because of the allowed skew would otherwise yield a session that has already expired.
    const expires = payload.exp! + (payload.exp! * 1000 <= nowMs ? rules.skewSeconds : 0)
    // Cap the expiry time. The `exp` claim may be any number, but the remaining session time must fit in an int64.
    return { user, expiresMs: Math.min(Math.floor(expires * 1000), Number.MAX_SAFE_INTEGER) }
  } catch (error) {
    return error instanceof errors.JWKSNoMatchingKey ? UNKNOWN_KEY : { rejected: (error as Error).message }
  }
}
