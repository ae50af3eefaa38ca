// A test identity provider that signs tokens and publishes its public keys.

import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

import { exportJWK, generateKeyPair, SignJWT, type JWTPayload } from 'jose'

import { tokenRules } from '../../../../../src/lib/authentication/authentication-settings.ts'
import { loadConfig } from '../../../../../src/lib/config/config.ts'
import { OAUTH_KEYS } from '../../../../../src/lib/config/oauth-keys.ts'
import type { TokenRules } from '../../../../../src/lib/os/token-keys.ts'

export const ISSUER = 'https://id.example'
export const AUDIENCE = 'weir'

/** Returns the rules of a node that trusts the keys at `url`. The names in `settings` omit `sasl.oauthbearer.`. */
export function rulesFor(url: string, settings: Readonly<Record<string, string>> = {}): TokenRules {
  const all = { 'jwks.endpoint.url': url, 'expected.issuer': ISSUER, 'expected.audience': AUDIENCE, ...settings }
  const flags = Object.fromEntries(Object.entries(all).map(([name, value]) => [`sasl.oauthbearer.${name}`, value]))
  return tokenRules(loadConfig(OAUTH_KEYS, 'broker', { flags }))
}

export interface IdentityProvider {
  /** The public keys as a JSON Web Key Set. */
  readonly jwks: { readonly keys: readonly object[] }
  token(claims: JWTPayload, expires?: string | number): Promise<string>
  /** Writes the keys to a file, and returns its URL. */
  publish(file: string): string
}

export async function identityProvider(kid = '1'): Promise<IdentityProvider> {
  const { privateKey, publicKey } = await generateKeyPair('ES256')
  const jwks = { keys: [{ ...(await exportJWK(publicKey)), kid, alg: 'ES256' }] }
  return {
    jwks,
    token: (claims, expires = '1h') =>
      new SignJWT({ iss: ISSUER, aud: AUDIENCE, ...claims })
        .setProtectedHeader({ alg: 'ES256', kid })
        .setIssuedAt()
        .setExpirationTime(expires)
        .sign(privateKey),
    publish: (file) => {
      writeFileSync(file, JSON.stringify(jwks))
      return pathToFileURL(file).href
    }
  }
}
