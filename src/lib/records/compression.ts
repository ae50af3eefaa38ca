// The compression codecs for record batches. All are synchronous, and decompression never allocates beyond its limit.

import { constants, gunzipSync, gzipSync } from 'node:zlib'

import { bufferOf } from '../base/bytes.ts'
import { lz4Library, snappyLibrary, zstdCompressor, zstdLibrary } from './codec-libraries.ts'
import { tooLarge } from './decompression-limit.ts'
import { lz4ContentSize } from './lz4-frame.ts'
import { gzipIntoScratch } from './scratch/gzip.ts'
import { lz4IntoScratch } from './scratch/lz4.ts'
import { frameSnappy, snappyBlocks, snappyContentSize } from './snappy-framing.ts'
import { CorruptFrameError } from './zstd-decoder.ts'
import { zstdFrames } from './zstd-frame.ts'

export type CodecName = 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'

export interface CompressionCodec {
  readonly name: CodecName
  /** The codec id stored in the batch attributes. */
  readonly id: number
  /** Compresses `bytes` into a new buffer. The `none` codec returns `bytes` itself. Only gzip and zstd use `level`. */
  compress(bytes: Uint8Array, level?: number): Uint8Array
  /**
   * Decompresses `bytes` into a new buffer. The `none` codec returns `bytes` itself.
   *
   * Throws RangeError if the result would exceed `maxBytes`, before allocating more than that. Throws Error if `bytes`
   * is corrupt. With `isProduced`, also throws Error if Kafka's Java clients or earlier releases could not read the
   * data. That check is optional because existing logs may contain such data.
   */
  decompress(bytes: Uint8Array, maxBytes: number, isProduced?: boolean): Uint8Array
  /** Like `decompress`, but may return a reused buffer. The result is valid only until any codec is used again. */
  decompressShared(bytes: Uint8Array, maxBytes: number, isProduced?: boolean): Uint8Array
}

const DEFLATE_RATIO_MAX = 1032
const ZSTD_LEVEL = 3
/**
 * The largest input for which zstd levels above 19 are used. For larger inputs these levels need up to 700 MB, and
 * WebAssembly never releases memory. Up to this size they need about 90 MB, no more than level 19.
 */
const ZSTD_ULTRA_BYTES_MAX = 4 * 1024 * 1024
const ZSTD_LARGE_LEVEL_MAX = 19

const none: CompressionCodec = {
  name: 'none',
  id: 0,
  compress: (bytes) => bytes,
  decompress(bytes, maxBytes) {
    if (bytes.length > maxBytes) throw tooLarge('none', maxBytes)
    return bytes
  },
  decompressShared: (bytes, maxBytes) => none.decompress(bytes, maxBytes)
}

const gzip: CompressionCodec = {
  name: 'gzip',
  id: 1,
  compress: (bytes, level = constants.Z_DEFAULT_COMPRESSION) => plain(gzipSync(bytes, { level })),
  decompress(bytes, maxBytes) {
    try {
      // zlib does not accept an output limit of 0.
      const content = gunzipSync(bytes, {
        maxOutputLength: Math.max(1, maxBytes),
        chunkSize: gzipChunkSize(bytes, maxBytes)
      })
      if (content.length <= maxBytes) return plain(content)
    } catch (error) {
      if ((error as Error).name !== 'RangeError') throw error
    }
    throw tooLarge('gzip', maxBytes)
  },
  decompressShared: (bytes, maxBytes) =>
    gzipIntoScratch(bytes, gzipClaimedSize(bytes), maxBytes) ?? gzip.decompress(bytes, maxBytes)
}

function gzipClaimedSize(bytes: Uint8Array): number {
  return bytes.length < 4 ? 0 : bufferOf(bytes).readUInt32LE(bytes.length - 4)
}

/**
 * Returns the output buffer size for gunzip, based on the uncompressed size in the last four bytes of the gzip data.
 * With a single buffer of that size, zlib does not need to concatenate chunks, which would double the memory use.
 */
function gzipChunkSize(bytes: Uint8Array, maxBytes: number): number {
  const claimed = gzipClaimedSize(bytes)
  return Math.max(Math.min(claimed, DEFLATE_RATIO_MAX * bytes.length, maxBytes) + 1, constants.Z_DEFAULT_CHUNK)
}

/** Writes the snappy-java framing used by Kafka's Java clients. Reads both that framing and raw Snappy blocks. */
const snappy: CompressionCodec = {
  name: 'snappy',
  id: 2,
  compress: (bytes) => frameSnappy(bytes, (block) => snappyLibrary().compressSync(block)),
  decompress(bytes, maxBytes) {
    const blocks = snappyBlocks(bytes)
    let size = 0
    for (const block of blocks) size += snappyContentSize(block)
    if (size > maxBytes) throw tooLarge('snappy', maxBytes)
    return concatenate(blocks.map((block) => snappyLibrary().uncompressSync(block)))
  },
  decompressShared: (bytes, maxBytes) => snappy.decompress(bytes, maxBytes)
}

/** Writes LZ4 frames with independent blocks, as Kafka's Java clients require. Also reads linked blocks. */
const lz4: CompressionCodec = {
  name: 'lz4',
  id: 3,
  compress: (bytes) => plain(lz4Library().compressFrameSync(bufferOf(bytes))),
  decompress(bytes, maxBytes, isProduced) {
    const shared = lz4IntoScratch(bytes, maxBytes)
    return shared === undefined ? lz4ByLibrary(bytes, maxBytes, isProduced) : new Uint8Array(shared)
  },
  decompressShared: (bytes, maxBytes, isProduced) =>
    lz4IntoScratch(bytes, maxBytes) ?? lz4ByLibrary(bytes, maxBytes, isProduced)
}

function lz4ByLibrary(bytes: Uint8Array, maxBytes: number, isProduced?: boolean): Uint8Array {
  lz4ContentSize(bytes, maxBytes, isProduced)
  return plain(lz4Library().decompressFrameSync(bufferOf(bytes)))
}

const zstd: CompressionCodec = {
  name: 'zstd',
  id: 4,
  compress: (bytes, level = ZSTD_LEVEL) =>
    zstdCompressor()(bytes, bytes.length > ZSTD_ULTRA_BYTES_MAX ? Math.min(level, ZSTD_LARGE_LEVEL_MAX) : level),
  decompress: (bytes, maxBytes, isProduced) => decompressZstd(bytes, maxBytes, isProduced, false),
  decompressShared: (bytes, maxBytes, isProduced) => decompressZstd(bytes, maxBytes, isProduced, true)
}

function decompressZstd(bytes: Uint8Array, maxBytes: number, isProduced: boolean | undefined, canShare: boolean) {
  const frames = zstdFrames(bytes, isProduced)
  const parts: Uint8Array[] = []
  let remaining = maxBytes
  for (const { from, to, maxContentBytes, exact } of frames) {
    if (exact && maxContentBytes > remaining) throw tooLarge('zstd', maxBytes)
    const part = zstdLibrary().decoder.decode(bytes.subarray(from, to), Math.min(maxContentBytes, remaining))
    if (part === undefined) {
      if (maxContentBytes > remaining) throw tooLarge('zstd', maxBytes)
      throw new CorruptFrameError(`zstd frame expands beyond ${exact ? 'its declared content size' : 'its blocks'}`)
    }
    parts.push(canShare && frames.length === 1 ? part : new Uint8Array(part))
    remaining -= part.length
  }
  return concatenate(parts)
}

/** The codec with id `n` is at index `n`. */
export const CODECS: readonly CompressionCodec[] = [none, gzip, snappy, lz4, zstd]

/** Returns the codec with the given name, or undefined if there is none. */
export function codecByName(name: string): CompressionCodec | undefined {
  return CODECS.find((codec) => codec.name === name)
}

/** Returns the codec with the given id, or undefined if there is none. */
export function codecById(id: number): CompressionCodec | undefined {
  return CODECS[id]
}

/** Returns a plain Uint8Array view. Callers must not get a Buffer, because its `slice` method does not copy. */
function plain(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

function concatenate(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? plain(parts[0]!) : plain(Buffer.concat(parts))
}
