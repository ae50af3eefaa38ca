// Maps a record's key to a partition as Kafka does, with murmur2.

const SEED = 0x9747b28c
const MIX = 0x5bd1e995

/** Kafka's murmur2 (seed 0x9747b28c) as a signed 32-bit integer. */
export function murmur2(bytes: Uint8Array, start = 0, end = bytes.length): number {
  const length = end - start
  let hash = SEED ^ length
  const whole = start + (length & ~3)
  for (let at = start; at < whole; at += 4) {
    let word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
    word = Math.imul(word, MIX)
    word ^= word >>> 24
    word = Math.imul(word, MIX)
    hash = Math.imul(hash, MIX) ^ word
  }
  const rest = end - whole
  if (rest > 0) {
    if (rest > 2) hash ^= bytes[whole + 2]! << 16
    if (rest > 1) hash ^= bytes[whole + 1]! << 8
    hash = Math.imul(hash ^ bytes[whole]!, MIX)
  }
  hash ^= hash >>> 13
  hash = Math.imul(hash, MIX)
  return (hash ^ (hash >>> 15)) | 0
}

/** Returns the partition for the key in `bytes`. The result matches the default partitioner of Kafka's Java client. */
export function partitionForKey(bytes: Uint8Array, partitionCount: number, start = 0, end = bytes.length): number {
  return (murmur2(bytes, start, end) & 0x7fffffff) % partitionCount
}
