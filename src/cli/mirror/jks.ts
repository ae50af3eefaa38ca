// Reads Java's JKS key stores: a header, a list of entries, and a SHA-1 digest that is keyed with the password.

import { createHash } from 'node:crypto'

import { UsageError } from '../parse.ts'
import { encryptedDataOf, type DerEntries } from './pkcs12.ts'

const KEY_ENTRY = 1
const SHA1_BYTES = 20
const TIMESTAMP_BYTES = 8
/** The format includes this constant in the digest. */
const DIGEST_SALT = Buffer.from('Mighty Aphrodite')

/** As in Java, the digest is checked only if there is a `password`. Keys are skipped if there is no `keyPassword`. */
export function readJks(bytes: Buffer, password: string | undefined, keyPassword: string | undefined): DerEntries {
  const body = bytes.subarray(0, -SHA1_BYTES)
  if (password !== undefined && !digest(password, DIGEST_SALT, body).equals(bytes.subarray(-SHA1_BYTES))) {
    throw new UsageError('the password is wrong, or the JKS file is corrupt')
  }
  let position = 4
  const take = (length: number) => {
    if (position + length > body.length) throw new UsageError('the JKS file is truncated')
    position += length
    return body.subarray(position - length, position)
  }
  const uint32 = () => take(4).readUInt32BE()
  const skipText = () => take(take(2).readUInt16BE())
  const hasCertificateTypes = uint32() > 1
  const entries: DerEntries = { keys: [], certificates: [] }
  for (let remaining = uint32(); remaining > 0; remaining--) {
    const isKey = uint32() === KEY_ENTRY
    skipText()
    take(TIMESTAMP_BYTES)
    if (isKey) {
      const key = take(uint32())
      if (keyPassword !== undefined) entries.keys.push(decryptKey(encryptedDataOf(key), keyPassword))
    }
    for (let chain = isKey ? uint32() : 1; chain > 0; chain--) {
      if (hasCertificateTypes) skipText()
      entries.certificates.push(take(uint32()))
    }
  }
  return entries
}

/** `data` is a salt, the key XORed with a chain of digests that starts at the salt, and the digest of the key. */
function decryptKey(data: Buffer, password: string): Buffer {
  const key = Buffer.from(data.subarray(SHA1_BYTES, -SHA1_BYTES))
  let pad = data.subarray(0, SHA1_BYTES)
  for (let index = 0; index < key.length; index++) {
    if (index % SHA1_BYTES === 0) pad = digest(password, pad)
    key[index]! ^= pad[index % SHA1_BYTES]!
  }
  if (digest(password, key).equals(data.subarray(-SHA1_BYTES))) return key
  throw new UsageError('cannot decrypt the private key', 'check ssl.key.password')
}

function digest(password: string, ...parts: readonly Buffer[]): Buffer {
  const hash = createHash('sha1').update(Buffer.from(password, 'utf16le').swap16())
  for (const part of parts) hash.update(part)
  return hash.digest()
}
