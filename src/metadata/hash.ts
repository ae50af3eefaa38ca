// A hash of metadata that finds corruption. It is not safe against deliberate collisions.

/** 16 hex digits: two FNV-1a lanes of 32 bits with different seeds. */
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
