// A test identity provider that signs tokens and publishes its public keys.

import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'

import { exportJWK, generateKeyPair, SignJWT, type JWTPayload } from 'jose'

export const ISSUER = 'https://id.example'
export const AUDIENCE = 'weir'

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
