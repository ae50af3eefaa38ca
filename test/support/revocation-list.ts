// Revokes certificates of an authority that `weir secure` has made.

import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const HOUR_MS = 3_600_000
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

/** The list as PEM, signed by the authority in `dir`, good for an hour. `revoked`: certificates as PEM. */
export function revocationList(dir: string, ...revoked: readonly Buffer[]): Promise<string> {
  return signedList(dir, Date.now() - 1_000, revoked)
}

/** An empty list that expired an hour ago. */
export function expiredRevocationList(dir: string): Promise<string> {
  return signedList(dir, Date.now() - 2 * HOUR_MS, [])
}

async function signedList(dir: string, issuedMs: number, revoked: readonly Buffer[]): Promise<string> {
  const der = createPrivateKey(readFileSync(join(dir, 'ca.key'))).export({ type: 'pkcs8', format: 'der' })
  const { X509Certificate: Certificate, X509CrlGenerator } = await import('@peculiar/x509')
  const list = await X509CrlGenerator.create({
    issuer: new Certificate(readFileSync(join(dir, 'ca.pem'), 'utf8')).subject,
    thisUpdate: new Date(issuedMs),
    nextUpdate: new Date(issuedMs + HOUR_MS),
    entries: revoked.map((pem) => ({
      serialNumber: new X509Certificate(pem).serialNumber,
      revocationDate: new Date()
    })),
    signingAlgorithm: ALGORITHM,
    signingKey: await webcrypto.subtle.importKey('pkcs8', der, ALGORITHM, true, ['sign'])
  })
  // The library leaves out the first word of the label, which OpenSSL wants.
  return `${list.toString('pem').replaceAll(/(BEGIN|END) CRL/g, '$1 X509 CRL')}\n`
}
