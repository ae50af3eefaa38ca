// Checks tokens that an identity provider has signed (JWT, RFC 7519), with the keys that it publishes.

import type { JWTVerifyGetKey } from 'jose'

import { SigningKeys, type SigningKeyPorts } from './signing-keys.ts'

export interface TokenRules {
  /** `https://…` or `file:///…` of the keys (JWKS, RFC 7517). */
  readonly keys: string
  readonly issuer: string
  readonly audience: string
  /** The claim that names the user. */
  readonly nameClaim: string
}

/**
 * The user and the end of the token (wall clock, ms), why it is refused, or why it cannot be checked now. It never has
 * a part of the token.
 */
export type CheckedToken =
  | { readonly user: string; readonly expiresMs: number }
  | { readonly refused: string }
  | { readonly unavailable: string }

/** Signatures that only the provider can make, and everybody can check. */
const ALGORITHMS = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519']
/** By which the clocks of the provider and of this machine may differ. */
const TOLERANCE = '10s'

const KEYS_UNAVAILABLE = { unavailable: 'the keys at sasl.oauthbearer.jwks.endpoint.url cannot be loaded' }
const UNKNOWN_KEY = { refused: 'it is not signed with a key of the identity provider' }

export function tokenCheck(rules: TokenRules, ports: SigningKeyPorts): (token: string) => Promise<CheckedToken> {
  const keys = new SigningKeys(rules.keys, ports)
  return async (token) => {
    const first = await verify(token, await keys.current(), rules)
    if (first !== UNKNOWN_KEY) return first
    const second = await verify(token, await keys.reloaded(), rules)
    return second === UNKNOWN_KEY && keys.isStale ? KEYS_UNAVAILABLE : second
  }
}

async function verify(token: string, keys: JWTVerifyGetKey | undefined, rules: TokenRules): Promise<CheckedToken> {
  if (keys === undefined) return KEYS_UNAVAILABLE
  const { errors, jwtVerify } = await import('jose')
  try {
    const { payload } = await jwtVerify(token, keys, {
      issuer: rules.issuer,
      audience: rules.audience,
      algorithms: ALGORITHMS,
      clockTolerance: TOLERANCE,
      requiredClaims: ['exp', rules.nameClaim]
    })
    const user = payload[rules.nameClaim]
    if (typeof user !== 'string' || user === '') return { refused: `its claim ${rules.nameClaim} is no name` }
    // The claim may be any number, but clients are told the remaining time as an int64.
    return { user, expiresMs: Math.min(Math.floor(payload.exp! * 1000), Number.MAX_SAFE_INTEGER) }
  } catch (error) {
    return error instanceof errors.JWKSNoMatchingKey ? UNKNOWN_KEY : { refused: (error as Error).message }
  }
}
