// The cryptographic operations of SCRAM (RFC 5802, RFC 7677), implemented with node:crypto.

import { createHash, createHmac, pbkdf2, randomBytes, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'

const derive = promisify(pbkdf2)

const HASHES = {
  'SCRAM-SHA-256': { name: 'sha256', bytes: 32 },
  'SCRAM-SHA-512': { name: 'sha512', bytes: 64 }
} as const
export type ScramName = keyof typeof HASHES

/** The keys that a server stores instead of the password. */
export interface ScramKeys {
  readonly storedKey: Buffer
  readonly serverKey: Buffer
}

export function saltedPassword(
  mechanism: ScramName,
  password: string,
  salt: Uint8Array,
  iterations: number
): Promise<Buffer> {
  const { bytes, name } = HASHES[mechanism]
  return derive(password, salt, iterations, bytes, name)
}

export function keysOf(mechanism: ScramName, salted: Uint8Array): ScramKeys {
  return {
    storedKey: hash(mechanism, hmac(mechanism, salted, 'Client Key')),
    serverKey: hmac(mechanism, salted, 'Server Key')
  }
}

const ITERATIONS = 4_096
const SALT_BYTES = 16

/**
 * Derives the credential that a server stores for a password. It keeps the parameters of the `current` credential, so
 * that an unchanged password yields the same keys. A missing or short salt is replaced by a random one.
 */
export async function newCredential(
  mechanism: ScramName,
  password: string,
  current?: { readonly iterations: number; readonly salt?: Uint8Array | undefined }
): Promise<
  ScramKeys & {
    readonly mechanism: ScramName
    readonly iterations: number
    readonly salt: Buffer
  }
> {
  const { iterations = ITERATIONS, salt: kept = [] } = current ?? {}
  const salt = kept.length >= SALT_BYTES ? Buffer.from(kept) : randomBytes(SALT_BYTES)
  const salted = await saltedPassword(mechanism, password, salt, iterations)
  return { mechanism, iterations, salt, ...keysOf(mechanism, salted) }
}

/** Returns a fake credential for an unknown user. It has the same sizes as a real one and depends only on `seed`. */
export function decoyCredential(
  mechanism: ScramName,
  seed: string
): ScramKeys & {
  readonly iterations: number
  readonly salt: Buffer
} {
  const secret = hash(mechanism, Buffer.from(seed))
  const salt = hmac(mechanism, secret, 'Salt').subarray(0, SALT_BYTES)
  return { iterations: ITERATIONS, salt, ...keysOf(mechanism, secret) }
}

/** Returns the proof with which a client shows that it knows the password. */
export function clientProof(mechanism: ScramName, salted: Uint8Array, authMessage: string): Buffer {
  const clientKey = hmac(mechanism, salted, 'Client Key')
  const signature = hmac(mechanism, hash(mechanism, clientKey), authMessage)
  return Buffer.from(signature.map((byte, index) => byte ^ clientKey[index]!))
}

/** True if `proof` shows that the client knows the password from which `storedKey` was derived. */
export function verifyProof(
  mechanism: ScramName,
  storedKey: Uint8Array,
  authMessage: string,
  proof: Uint8Array
): boolean {
  const signature = hmac(mechanism, storedKey, authMessage)
  if (proof.length !== signature.length) return false
  const clientKey = signature.map((byte, index) => byte ^ proof[index]!)
  return isSameKey(hash(mechanism, clientKey), storedKey)
}

/** Returns the server signature, which proves that the server has the user's credential. */
export function serverSignature(mechanism: ScramName, serverKey: Uint8Array, authMessage: string): Buffer {
  return hmac(mechanism, serverKey, authMessage)
}

export function isSameKey(one: Uint8Array, other: Uint8Array): boolean {
  return one.length === other.length && timingSafeEqual(one, other)
}

/** Returns a hash of a secret, for use as a lookup key that does not reveal the secret. */
export function fingerprint(secret: string): string {
  return createHash('sha256').update(secret).digest('base64')
}

function hmac(mechanism: ScramName, key: Uint8Array, text: string): Buffer {
  return createHmac(HASHES[mechanism].name, key).update(text).digest()
}

function hash(mechanism: ScramName, bytes: Uint8Array): Buffer {
  return createHash(HASHES[mechanism].name).update(bytes).digest()
}
