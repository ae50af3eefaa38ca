// Reads PKCS #12 key stores with node-forge. Node.js cannot export their contents, and lacks the RC2 cipher with which
// Java 8 and OpenSSL 1 encrypt them.

import { isError } from '../../lib/base/realms.ts'
import { UsageError } from '../parse.ts'
import { asn1, pkcs12, pki } from './forge-package.ts'

/** The unencrypted PKCS #8 keys and the X.509 certificates of a key store, in DER format. */
export interface DerEntries {
  readonly keys: Buffer[]
  readonly certificates: Buffer[]
}

export function readPkcs12(bytes: Buffer, password: string | undefined): DerEntries {
  const toDer = (value: asn1.Asn1) => Buffer.from(asn1.toDer(value).getBytes(), 'latin1')
  const bags = decrypt(bytes, password).safeContents.flatMap(({ safeBags }) => safeBags)
  const isCertificate = ({ type }: pkcs12.Bag) => type === pki.oids['certBag']
  // The library decodes RSA keys and certificates, and leaves all others as ASN.1.
  return {
    keys: bags
      .filter((bag) => !isCertificate(bag))
      .map((bag) => toDer(bag.key ? pki.wrapRsaPrivateKey(pki.privateKeyToAsn1(bag.key)) : bag.asn1)),
    certificates: bags.filter(isCertificate).map((bag) => toDer(bag.cert ? pki.certificateToAsn1(bag.cert) : bag.asn1))
  }
}

function decrypt(bytes: Buffer, password: string | undefined): pkcs12.Pkcs12Pfx {
  try {
    return pkcs12.pkcs12FromAsn1(asn1.fromDer(bytes.toString('latin1')), password ?? '')
  } catch (error) {
    if (isError(error) && error.message.includes('MAC could not be verified')) {
      throw new UsageError(`the password of the PKCS12 file is ${password === undefined ? 'missing' : 'wrong'}`)
    }
    throw new UsageError(
      'the file is not valid PKCS12, or uses an unsupported algorithm or a password that is not ASCII',
      'convert it to PEM with `openssl pkcs12 -in FILE -out FILE.pem`'
    )
  }
}

/** Returns the ciphertext in a PKCS #8 EncryptedPrivateKeyInfo. */
export function encryptedDataOf(der: Buffer): Buffer {
  try {
    const [, data] = asn1.fromDer(der.toString('latin1')).value as asn1.Asn1[]
    return Buffer.from(data!.value as string, 'latin1')
  } catch (error) {
    if (!isError(error)) throw error
    throw new UsageError('a private key is corrupt')
  }
}
