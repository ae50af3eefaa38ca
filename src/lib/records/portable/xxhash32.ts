// The 32-bit xxHash with seed 0, which LZ4 frames use for their checksums.

const PRIME_1 = 0x9e3779b1
const PRIME_2 = 0x85ebca77
const PRIME_3 = 0xc2b2ae3d
const PRIME_4 = 0x27d4eb2f
const PRIME_5 = 0x165667b1

const rotate = (value: number, bits: number) => (value << bits) | (value >>> (32 - bits))
const mix = (hash: number, input: number, bits: number, prime: number) => Math.imul(rotate(hash + input, bits), prime)

export function xxHash32(bytes: Uint8Array): number {
  const { length } = bytes
  const view = new DataView(bytes.buffer, bytes.byteOffset, length)
  const lanes = Int32Array.of(PRIME_1 + PRIME_2, PRIME_2, 0, -PRIME_1)
  let at = 0
  for (; at < length - (length % 16); at += 4) {
    const lane = (at >> 2) & 3
    lanes[lane] = mix(lanes[lane]!, Math.imul(view.getInt32(at, true), PRIME_2), 13, PRIME_1)
  }
  const merged = rotate(lanes[0]!, 1) + rotate(lanes[1]!, 7) + rotate(lanes[2]!, 12) + rotate(lanes[3]!, 18)
  let hash = (length < 16 ? PRIME_5 : merged) + length
  for (; at + 4 <= length; at += 4) hash = mix(hash, Math.imul(view.getInt32(at, true), PRIME_3), 17, PRIME_4)
  for (; at < length; at++) hash = mix(hash, Math.imul(bytes[at]!, PRIME_5), 11, PRIME_1)
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2)
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3)
  return (hash ^ (hash >>> 16)) >>> 0
}
