// Computes the decompressed size of an LZ4 frame without decompressing it. This is needed to enforce a size limit,
// because a frame need not declare its size and the decoder has no limit of its own.

import { readInt32 } from '../base/int64.ts'
import { tooLarge } from './decompression-limit.ts'

export const LZ4_MAGIC = 0x04224d18
const VERSION = 1
export const BLOCK_CHECKSUM_BIT = 0x10
export const CONTENT_SIZE_BIT = 0x08
export const CONTENT_CHECKSUM_BIT = 0x04
export const INDEPENDENT_BIT = 0x20
const DICTIONARY_BIT = 0x01
const MIN_MATCH = 4
/**
 * Java's decoder requires at least this many bytes of input to remain when it reads a match: 2 for the match offset, 1
 * for the next token, and 5 for literals.
 */
const INPUT_AFTER_LITERALS = 8
/** Java's decoder fails if a match starts within this many bytes of the end of a full-size block. */
export const MATCH_START_MARGIN = 12

/**
 * Returns the exact decompressed size of the LZ4 frame in `bytes`, without decompressing it. Throws RangeError if the
 * size exceeds `maxBytes`. Throws Error if the frame is malformed or is followed by other bytes. With `isProduced`, also
 * throws Error if Kafka's Java clients could not read the frame.
 */
export function lz4ContentSize(bytes: Uint8Array, maxBytes: number, isProduced = false): number {
  if (bytes.length < 11 || readInt32(bytes, 0) !== LZ4_MAGIC) throw new Error('the data is not an LZ4 frame')
  const flags = bytes[4]!
  if (flags >> 6 !== VERSION) throw new Error(`unsupported LZ4 frame version ${flags >> 6}, expected ${VERSION}`)
  if ((flags & DICTIONARY_BIT) !== 0) throw new Error('LZ4 frames that require a dictionary are not supported')
  if (isProduced && (flags & INDEPENDENT_BIT) === 0) {
    throw new Error('the LZ4 frame has linked blocks, which Java consumers cannot read; use independent blocks')
  }
  const sizeCode = (bytes[5]! >> 4) & 7
  if (sizeCode < 4) throw new Error(`invalid block size code ${sizeCode} in LZ4 frame`)
  const maxBlock = 2 ** (8 + 2 * sizeCode)
  const blockTrailer = (flags & BLOCK_CHECKSUM_BIT) === 0 ? 0 : 4
  let at = (flags & CONTENT_SIZE_BIT) === 0 ? 7 : 15
  let total = 0
  for (;;) {
    if (at + 4 > bytes.length) throw new Error('the LZ4 frame has no end mark')
    const header = littleEndian32(bytes, at)
    at += 4
    if (header === 0) break
    const end = at + (header & 0x7fffffff)
    if (end + blockTrailer > bytes.length) throw new Error('an LZ4 block extends past the end of the data')
    const size = header >= 0x80000000 ? end - at : blockContentSize(bytes, at, end, isProduced ? maxBlock : Infinity)
    if (size > maxBlock)
      throw new Error(`LZ4 block of ${size} bytes exceeds the frame's maximum block size of ${maxBlock}`)
    total += size
    if (total > maxBytes) throw tooLarge('lz4', maxBytes)
    at = end + blockTrailer
  }
  if ((flags & CONTENT_CHECKSUM_BIT) !== 0) at += 4
  if (at !== bytes.length)
    throw new Error(`the LZ4 frame is ${at} bytes long, but the compressed input is ${bytes.length} bytes long`)
  return total
}

/**
 * Returns the decompressed size of one LZ4 block. The last sequence of a block has literals but no match. `javaMax` is
 * the size of the Java decoder's buffer, or Infinity to skip the Java compatibility checks.
 */
function blockContentSize(bytes: Uint8Array, from: number, end: number, javaMax: number): number {
  let at = from
  let size = 0
  while (at < end) {
    const token = bytes[at++]!
    let literals = token >> 4
    if (literals === 15) {
      let more = 255
      while (more === 255 && at < end) {
        more = bytes[at++]!
        literals += more
      }
    }
    at += literals
    size += literals
    if (at >= end) break
    if (javaMax < Infinity && (end - at < INPUT_AFTER_LITERALS || size > javaMax - MATCH_START_MARGIN)) {
      throw new Error('an LZ4 match starts too close to the end of its block')
    }
    at += 2
    let match = token & 15
    if (match === 15) {
      let more = 255
      while (more === 255 && at < end) {
        more = bytes[at++]!
        match += more
      }
    }
    size += match + MIN_MATCH
  }
  if (at !== end) throw new Error('an LZ4 sequence extends past the end of its block')
  return size
}

function littleEndian32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
}
