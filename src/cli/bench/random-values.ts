// Generates record values for benchmarks. As in Kafka's performance tools, the values are random uppercase letters,
// which are slightly compressible.

import type { Random } from '../../lib/ports.ts'

const KINDS = 64
/** The limit on the total size of all values. Fewer distinct values are generated if they are large. */
const TOTAL_BYTES = 1024 * 1024
const LETTERS = 26
const FIRST_LETTER = 65

/** Returns up to 64 random values of `bytes` bytes each, for the caller to cycle through. */
export function randomValues(random: Random, bytes: number): readonly Uint8Array[] {
  const kinds = Math.min(KINDS, Math.max(1, Math.floor(TOTAL_BYTES / bytes)))
  return Array.from({ length: kinds }, () => {
    const value = new Uint8Array(bytes)
    for (let at = 0; at < bytes; at++) value[at] = FIRST_LETTER + random.below(LETTERS)
    return value
  })
}
