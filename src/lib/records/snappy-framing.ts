// Handles the two forms of Snappy data in record batches: a single raw block, and the snappy-java (xerial) framing that
// Kafka's Java clients write.

import { readInt32, writeInt32 } from '../base/int64.ts'

const SIGNATURE = Uint8Array.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0)
/** The header consists of the signature, the version and the minimum compatible version. */
const HEADER_BYTES = SIGNATURE.length + 8
const VERSION = 1
/** The uncompressed size of a block, the same as in snappy-java. */
const BLOCK_BYTES = 32 * 1024

/** Returns views of the raw blocks in `bytes`. Unframed data is a single block. Throws Error on malformed framing. */
export function snappyBlocks(bytes: Uint8Array): Uint8Array[] {
  if (!isFramed(bytes)) return [bytes]
  if (readInt32(bytes, SIGNATURE.length + 4) > VERSION) {
    throw new Error(`unsupported snappy framing version ${readInt32(bytes, SIGNATURE.length + 4)}`)
  }
  const blocks: Uint8Array[] = []
  let at = HEADER_BYTES
  while (at < bytes.length) {
    if (at + 4 > bytes.length) throw new Error('the snappy framing is truncated')
    const size = readInt32(bytes, at)
    at += 4
    if (size <= 0 || at + size > bytes.length)
      throw new Error(`snappy block size ${size} is invalid or extends past the end of the data`)
    blocks.push(bytes.subarray(at, at + size))
    at += size
  }
  return blocks
}

/** Splits `bytes` into blocks, compresses each with `compressBlock`, and wraps them in the snappy-java framing. */
export function frameSnappy(bytes: Uint8Array, compressBlock: (block: Uint8Array) => Uint8Array): Uint8Array {
  const blocks: Uint8Array[] = []
  let size = HEADER_BYTES
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = compressBlock(bytes.subarray(at, at + BLOCK_BYTES))
    blocks.push(block)
    size += 4 + block.length
  }
  const framed = new Uint8Array(size)
  framed.set(SIGNATURE)
  writeInt32(framed, VERSION, SIGNATURE.length)
  writeInt32(framed, VERSION, SIGNATURE.length + 4)
  let at = HEADER_BYTES
  for (const block of blocks) {
    writeInt32(framed, block.length, at)
    framed.set(block, at + 4)
    at += 4 + block.length
  }
  return framed
}

/** Returns the decompressed size that a raw block declares in its leading varint. */
export function snappyContentSize(block: Uint8Array): number {
  let value = 0
  for (let index = 0; index < 5 && index < block.length; index++) {
    const byte = block[index]!
    value += (byte & 0x7f) * 2 ** (7 * index)
    if (byte < 0x80) return value
  }
  throw new Error('the snappy block has no valid size prefix')
}

function isFramed(bytes: Uint8Array): boolean {
  return bytes.length >= HEADER_BYTES && SIGNATURE.every((byte, index) => bytes[index] === byte)
}
