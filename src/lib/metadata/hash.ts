// A non-cryptographic hash for detecting corrupt metadata.

/** Returns 16 hex digits, computed from two 32-bit FNV-1a lanes with different seeds. */
export function hashOf(chunks: Iterable<Uint8Array>): string {
  let high = 0x811c9dc5
  let low = 0x9747b28c
  for (const chunk of chunks) {
    for (const byte of chunk) {
      high = Math.imul(high ^ byte, 0x01000193)
      low = Math.imul(low ^ byte, 0x01000193) ^ (low >>> 15)
    }
  }
  const hex = (word: number) => (word >>> 0).toString(16).padStart(8, '0')
  return hex(high) + hex(low)
}
