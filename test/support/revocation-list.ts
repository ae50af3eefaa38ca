// Creates certificate revocation lists (CRLs) for a CA that `weir secure` created.

import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const HOUR_MS = 3_600_000
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

/** Returns a PEM CRL that is signed by the CA in `dir` and valid for an hour. `revoked` contains PEM certificates. */
export function revocationList(dir: string, ...revoked: readonly Buffer[]): Promise<string> {
  return signedList(dir, Date.now() - 1_000, revoked)
}

/** Returns an empty CRL that expired an hour ago. */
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
  // The library writes the PEM label `CRL`, but OpenSSL requires `X509 CRL`.
  return `${list.toString('pem').replaceAll(/(BEGIN|END) CRL/g, '$1 X509 CRL')}\n`
}
