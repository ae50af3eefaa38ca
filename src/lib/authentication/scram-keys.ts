// Derives the stored SCRAM keys from a salted password. Kafka's admin clients send the salted password instead of the
// plain one.

import { keysOf } from '../os/scram.ts'

const NO_BYTES = new Uint8Array(0)

/** Returns the stored key and server key. For an unknown mechanism, returns empty keys, which fail validation later. */
export function scramKeys(
  mechanism: string,
  salted: Uint8Array
): { readonly storedKey: Uint8Array; readonly serverKey: Uint8Array } {
  return mechanism === 'SCRAM-SHA-256' || mechanism === 'SCRAM-SHA-512'
    ? keysOf(mechanism, salted)
    : { storedKey: NO_BYTES, serverKey: NO_BYTES }
}
