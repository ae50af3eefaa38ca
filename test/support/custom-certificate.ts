// Issues certificates with an arbitrary subject, as a corporate CA would. They are signed by the CA of `weir secure`.

import { createPrivateKey, KeyObject, randomBytes, webcrypto } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

import type { JsonGeneralName } from '@peculiar/x509'

const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

/**
 * Writes a key and a certificate for client and server use to a PEM file in `dir`, and returns the file's path.
 * `subject` is in encoding order, which is the reverse of the order in which Kafka prints it.
 */
export async function customCertificate(dir: string, subject: string, ...names: JsonGeneralName[]): Promise<string> {
  await import('reflect-metadata')
  const { SubjectAlternativeNameExtension, X509Certificate, X509CertificateGenerator } = await import('@peculiar/x509')
  const caKey = createPrivateKey(readFileSync(join(dir, 'ca.key'))).export({ type: 'pkcs8', format: 'der' })
  const { privateKey, publicKey } = await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify'])
  const serialNumber = `01${randomBytes(8).toString('hex')}`
  const certificate = await X509CertificateGenerator.create({
    serialNumber,
    subject,
    issuer: new X509Certificate(readFileSync(join(dir, 'ca.pem'), 'utf8')).subject,
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 30 * 24 * 3_600_000),
    signingAlgorithm: ALGORITHM,
    publicKey,
    signingKey: await webcrypto.subtle.importKey('pkcs8', caKey, ALGORITHM, true, ['sign']),
    extensions: names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]
  })
  const file = join(dir, `${serialNumber}.pem`)
  const key = KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }) as string
  writeFileSync(file, `${key}${certificate.toString('pem')}\n`)
  return file
}
