// The codecs of record batches. All are synchronous, and none allocates beyond the cap it is given.

import { constants, gunzipSync, gzipSync } from 'node:zlib'

import { lz4Library, snappyLibrary, zstdLibrary } from './codec-libraries.ts'
import { tooLarge } from './decompression-limit.ts'
import { lz4ContentSize } from './lz4-frame.ts'
import { frameSnappy, snappyBlocks, snappyContentSize } from './snappy-framing.ts'
import { zstdFrames } from './zstd-frame.ts'

export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

export interface Codec {
  readonly name: CodecName
  /** As in the attributes of a batch. */
  readonly id: number
  /** The caller owns the result; `none` returns `bytes` itself. Only gzip and zstd have a `level`. */
  compress(bytes: Uint8Array, level?: number): Uint8Array
  /**
   * The caller owns the result; `none` returns `bytes` itself. Throws RangeError, before it allocates more, when the
   * result exceeds `maxBytes`. Throws Error when `bytes` is corrupt, and with `forJava` also when Kafka's Java clients
   * could not read it. (A log may hold such data, since earlier releases accepted it.)
   */
  decompress(bytes: Uint8Array, maxBytes: number, forJava?: boolean): Uint8Array
}

const DEFLATE_RATIO_MAX = 1032
const ZSTD_LEVEL = 3
/**
 * The levels above 19 need up to 700 MB for a large input, and WebAssembly never returns memory. They are only used up
 * to this size, where they need no more than level 19 ever does: about 90 MB.
 */
const ZSTD_ULTRA_BYTES_MAX = 4 * 1024 * 1024
const ZSTD_LARGE_LEVEL_MAX = 19
/** Negated number of zstd's error "destination buffer is too small", as the library words it. */
const ZSTD_TOO_SMALL = 'code -70'

const none: Codec = {
  name: 'none',
  id: 0,
  compress: (bytes) => bytes,
  decompress(bytes, maxBytes) {
    if (bytes.length > maxBytes) throw tooLarge('none', maxBytes)
    return bytes
  }
}

const gzip: Codec = {
  name: 'gzip',
  id: 1,
  compress: (bytes, level = constants.Z_DEFAULT_COMPRESSION) => plain(gzipSync(bytes, { level })),
  decompress(bytes, maxBytes) {
    try {
      // zlib takes no limit of 0.
      const content = gunzipSync(bytes, {
        maxOutputLength: Math.max(1, maxBytes),
        chunkSize: gzipChunkSize(bytes, maxBytes)
      })
      if (content.length <= maxBytes) return plain(content)
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
    throw tooLarge('gzip', maxBytes)
  }
}

/**
 * The last four bytes of gzip data claim the size of its content. With an output buffer of that size, zlib does not
 * have to join small ones, which would take twice the memory.
 */
function gzipChunkSize(bytes: Uint8Array, maxBytes: number): number {
  const claimed = bytes.length < 4 ? 0 : buffer(bytes).readUInt32LE(bytes.length - 4)
  return Math.max(Math.min(claimed, DEFLATE_RATIO_MAX * bytes.length, maxBytes) + 1, constants.Z_DEFAULT_CHUNK)
}

/** Writes the framing of Kafka's Java clients; reads it and raw snappy. */
const snappy: Codec = {
  name: 'snappy',
  id: 2,
  compress: (bytes) => frameSnappy(bytes, (block) => snappyLibrary().compressSync(block)),
  decompress(bytes, maxBytes) {
    const blocks = snappyBlocks(bytes)
    let size = 0
    for (const block of blocks) size += snappyContentSize(block)
    if (size > maxBytes) throw tooLarge('snappy', maxBytes)
    return joined(blocks.map((block) => snappyLibrary().uncompressSync(block)))
  }
}

/** Writes LZ4 frames with independent blocks, since Kafka's Java clients read no others; reads linked blocks, too. */
const lz4: Codec = {
  name: 'lz4',
  id: 3,
  compress: (bytes) => plain(lz4Library().compressFrameSync(buffer(bytes))),
  decompress(bytes, maxBytes, forJava) {
    lz4ContentSize(bytes, maxBytes, forJava)
    return plain(lz4Library().decompressFrameSync(buffer(bytes)))
  }
}

const zstd: Codec = {
  name: 'zstd',
  id: 4,
  compress: (bytes, level = ZSTD_LEVEL) =>
    zstdLibrary().compress(
      buffer(bytes),
      bytes.length > ZSTD_ULTRA_BYTES_MAX ? Math.min(level, ZSTD_LARGE_LEVEL_MAX) : level
    ),
  decompress(bytes, maxBytes, forJava) {
    const parts: Uint8Array[] = []
    let remaining = maxBytes
    for (const { from, to, mostBytes, exact } of zstdFrames(bytes, forJava)) {
      if (exact && mostBytes > remaining) throw tooLarge('zstd', maxBytes)
      const part = zstdFrame(bytes.subarray(from, to), Math.min(mostBytes, remaining))
      if (part === undefined) {
        throw exact ? new Error('a zstd frame that claims too little') : tooLarge('zstd', maxBytes)
      }
      parts.push(part)
      remaining -= part.length
    }
    return joined(parts)
  }
}

/** Undefined when `capacity` bytes are too few. */
function zstdFrame(frame: Uint8Array, capacity: number): Uint8Array | undefined {
  const { decompress } = zstdLibrary()
  try {
    return decompress(buffer(frame), { defaultHeapSize: capacity })
  } catch (error) {
    if (error instanceof Error && error.message.endsWith(ZSTD_TOO_SMALL)) return undefined
    throw new Error('corrupt zstd frame', { cause: error })
  }
}

/** The codec with id `n` is at index `n`. */
export const CODECS: readonly Codec[] = [none, gzip, snappy, lz4, zstd]

/** Undefined for an unknown name. */
export function codecByName(name: string): Codec | undefined {
  return CODECS.find((codec) => codec.name === name)
}

/** Undefined for an unknown id. */
export function codecById(id: number): Codec | undefined {
  return CODECS[id]
}

/** Callers get Uint8Arrays, because the `slice` of a Buffer does not copy. */
function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function buffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? plain(parts[0]!) : plain(Buffer.concat(parts))
}
