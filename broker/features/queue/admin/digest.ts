// A short digest, with which two nodes tell whether they have the same bytes.

import { createHash } from 'node:crypto'

/** Returns a positive integer of up to 48 bits. It does not withstand an attacker who chooses the bytes. */
export function shortDigest(label: string, bytes: Uint8Array): number {
  return createHash('sha256').update(label).update(bytes).digest().readUIntBE(0, 6) || 1
}
