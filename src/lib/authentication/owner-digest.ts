// Binds an id that a client has chosen to the client's principal, in a text of fixed length.

import { fingerprint } from '../os/scram.ts'

/** 120 bits in Base64. */
const DIGEST_CHARACTERS = 20

export function ownerDigest(principal: string, id: string): string {
  return fingerprint(JSON.stringify([principal, id])).slice(0, DIGEST_CHARACTERS)
}
