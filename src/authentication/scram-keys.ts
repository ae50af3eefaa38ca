// What a cluster keeps of a password that Kafka's tools have already salted.

import { keysOf } from '../os/scram.ts'

const NO_BYTES = new Uint8Array(0)

/** Empty keys, which nobody accepts, for a mechanism that does not exist. */
export function scramKeys(
  mechanism: string,
  salted: Uint8Array
): { readonly storedKey: Uint8Array; readonly serverKey: Uint8Array } {
  return mechanism === 'SCRAM-SHA-256' || mechanism === 'SCRAM-SHA-512'
    ? keysOf(mechanism, salted)
    : { storedKey: NO_BYTES, serverKey: NO_BYTES }
}
