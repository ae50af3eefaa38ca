// SipHash-1-3 with 128 bits of output, by which compaction tells record keys apart. It is keyed with a secret, so that
// a producer cannot choose a key whose hash equals that of another key and thereby delete that key's record.
// `node:crypto` has no SipHash, and each call of its digests costs about a microsecond.
//
// Source: Aumasson and Bernstein, "SipHash: a fast short-input PRF" (2012).

const FINAL_ROUNDS = 3

/**
 * Writes the four words of the hash of `length` bytes at `from` to `into`. `secret` has four words. All words are
 * little-endian, and each 64-bit variable is a pair of a low and a high word.
 */
export function hashKey(secret: Uint32Array, bytes: Uint8Array, from: number, length: number, into: Uint32Array): void {
  let low0 = secret[0]! ^ 0x70736575,
    high0 = secret[1]! ^ 0x736f6d65
  let low1 = secret[2]! ^ 0x6e646f6d ^ 0xee,
    high1 = secret[3]! ^ 0x646f7261
  let low2 = secret[0]! ^ 0x6e657261,
    high2 = secret[1]! ^ 0x6c796765
  let low3 = secret[2]! ^ 0x79746573,
    high3 = secret[3]! ^ 0x74656462
  const blocks = (length >>> 3) + 1
  const end = from + length
  for (let round = 0; round < blocks + 2 * FINAL_ROUNDS; round++) {
    let low = 0,
      high = 0
    if (round < blocks) {
      low = wordAt(bytes, from + 8 * round, end)
      high = wordAt(bytes, from + 8 * round + 4, end) | (round === blocks - 1 ? length << 24 : 0)
    } else if (round === blocks) {
      low2 ^= 0xee
    } else if (round === blocks + FINAL_ROUNDS) {
      into[0] = low0 ^ low1 ^ low2 ^ low3
      into[1] = high0 ^ high1 ^ high2 ^ high3
      low1 ^= 0xdd
    }
    low3 ^= low
    high3 ^= high

    high0 = highOfSum(low0, high0, low1, high1)
    low0 = (low0 + low1) | 0
    let rotated = rotate(low1, high1, 13)
    high1 = rotate(high1, low1, 13) ^ high0
    low1 = rotated ^ low0
    high2 = highOfSum(low2, high2, low3, high3)
    low2 = (low2 + low3) | 0
    rotated = rotate(low3, high3, 16)
    high3 = rotate(high3, low3, 16) ^ high2
    low3 = rotated ^ low2
    // Variable 0 is rotated by 32 bits before this addition, and variable 2 after the next one.
    rotated = highOfSum(high0, low0, low3, high3)
    low0 = (high0 + low3) | 0
    high0 = rotated
    rotated = rotate(low3, high3, 21)
    high3 = rotate(high3, low3, 21) ^ high0
    low3 = rotated ^ low0
    rotated = highOfSum(low2, high2, low1, high1)
    high2 = (low2 + low1) | 0
    low2 = rotated
    rotated = rotate(low1, high1, 17)
    high1 = rotate(high1, low1, 17) ^ low2
    low1 = rotated ^ high2

    low0 ^= low
    high0 ^= high
  }
  into[2] = low0 ^ low1 ^ low2 ^ low3
  into[3] = high0 ^ high1 ^ high2 ^ high3
}

/** The high word of a 64-bit sum. */
function highOfSum(lowA: number, highA: number, lowB: number, highB: number): number {
  const carry = ((lowA & lowB) | ((lowA | lowB) & ~(lowA + lowB))) >>> 31
  return (highA + highB + carry) | 0
}

/** One word of a 64-bit value that is rotated left by less than 32 bits. */
function rotate(word: number, other: number, bits: number): number {
  return (word << bits) | (other >>> (32 - bits))
}

/** Bytes from `end` on are read as zeros. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  if (at + 4 <= end) return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
  let word = 0
  for (let index = at; index < end; index++) word |= bytes[index]! << (8 * (index - at))
  return word
}
