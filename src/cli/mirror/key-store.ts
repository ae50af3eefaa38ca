// Reads keys and certificates from PEM, JKS and PKCS12 data. The content determines the format, because `keytool`
// writes PKCS12 by default, even to a file that is named and configured as JKS.

import { createPrivateKey, X509Certificate, type KeyObject, type PrivateKeyInput } from 'node:crypto'

import { isError } from '../../lib/base/realms.ts'
import { decodeTextFile } from '../../lib/base/text-file.ts'
import { UsageError } from '../parse.ts'
import { readJks } from './jks.ts'
import { readPkcs12, type DerEntries } from './pkcs12.ts'

const JKS_MAGIC = 'feedfeed'
const DER_SEQUENCE = 0x30
const PEM_BLOCK = /-----BEGIN ([A-Z\d ]+)-----((?:[^-]+-(?!-))*[^-]*)-----END \1-----/g

export interface KeyStore {
  readonly keys: readonly KeyObject[]
  readonly certificates: readonly X509Certificate[]
}

/** Without a `keyPassword`, which is empty for an unencrypted key, only the certificates are needed. */
export function readKeyStore(bytes: Buffer, password: string | undefined, keyPassword?: string): KeyStore {
  if (bytes.toString('hex', 0, 4) === JKS_MAGIC) return fromDer(readJks(bytes, password, keyPassword))
  const text = decodeTextFile(bytes)
  if (text.includes('-----BEGIN ')) return readPem(text, keyPassword)
  if (bytes[0] === DER_SEQUENCE) return fromDer(readPkcs12(bytes, password))
  throw new UsageError('expected PEM, JKS or PKCS12 data')
}

/** Returns the only private key and its certificate chain, in PEM format. */
export function clientIdentity({ certificates, keys }: KeyStore): { readonly cert: string; readonly key: string } {
  const [key] = keys
  if (key === undefined || keys.length > 1) {
    throw new UsageError(
      `found ${keys.length} private keys, but exactly one is needed`,
      key && 'copy one to a new store with `keytool -importkeystore -srcalias ALIAS`'
    )
  }
  const chain: X509Certificate[] = []
  for (let next = certificates.find((one) => one.checkPrivateKey(key)); next !== undefined;) {
    chain.push(next)
    next = certificates.find((one) => chain.at(-1)!.checkIssued(one) && !chain.some(({ raw }) => raw.equals(one.raw)))
  }
  if (chain.length === 0) throw new UsageError('no certificate matches the private key')
  return { cert: toPem(chain), key: key.export({ type: 'pkcs8', format: 'pem' }).toString() }
}

export function toPem(certificates: readonly X509Certificate[]): string {
  return certificates.map((certificate) => certificate.toString()).join('')
}

function fromDer({ certificates, keys }: DerEntries): KeyStore {
  return {
    keys: keys.map((key) => parseKey({ key, format: 'der', type: 'pkcs8' })),
    certificates: certificates.map(parseCertificate)
  }
}

/** In a configuration file, the line breaks of PEM data are missing, or are written as spaces or as `\n`. */
function readPem(text: string, passphrase: string | undefined): KeyStore {
  const blocks = [...text.replaceAll('\\n', '\n').matchAll(PEM_BLOCK)]
  if (blocks.length !== text.split('-----BEGIN ').length - 1) {
    throw new UsageError('the PEM data is incomplete', 'in a properties file, end each continued line with a backslash')
  }
  const labeled = (suffix: string) =>
    blocks
      .filter(([, label]) => label!.endsWith(suffix))
      .map(([block, label, body]) =>
        body!.includes('DEK-Info:')
          ? block
          : `-----BEGIN ${label}-----\n${body!.replaceAll(/\s/g, '')}\n-----END ${label}-----\n`
      )
  return {
    keys: passphrase === undefined ? [] : labeled('PRIVATE KEY').map((key) => parseKey({ key, passphrase })),
    certificates: labeled('CERTIFICATE').map(parseCertificate)
  }
}

function parseKey(input: PrivateKeyInput): KeyObject {
  try {
    return createPrivateKey(input)
  } catch (error) {
    if (!isError(error)) throw error
    throw new UsageError('cannot read the private key', 'if it is encrypted, check ssl.key.password')
  }
}

function parseCertificate(data: string | Buffer): X509Certificate {
  try {
    return new X509Certificate(data)
  } catch (error) {
    if (!isError(error)) throw error
    throw new UsageError('a certificate is corrupt')
  }
}
