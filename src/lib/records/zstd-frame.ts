// Splits zstd data into frames. Also computes an upper bound on the decompressed size of each frame, using only the
// frame and block headers.

import { CorruptFrameError } from './zstd-decoder.ts'

const MAGIC = 0xfd2fb528
const SKIPPABLE_MAGIC = 0x184d2a50
const MAX_BLOCK_BYTES = 128 * 1024
/** The largest window size that Java's decoder accepts. */
const JAVA_WINDOW_BYTES = 128 * 2 ** 20
const SINGLE_SEGMENT_BIT = 0x20
const CHECKSUM_BIT = 0x04
const NO_DICTIONARY = 0
const RAW_BLOCK = 0
const RUN_BLOCK = 1
const COMPRESSED_BLOCK = 2

/** A zstd frame that occupies the bytes [from, to) of its buffer. */
export interface ZstdFrame {
  readonly from: number
  readonly to: number
  /** An upper bound for the decompressed size. */
  readonly maxContentBytes: number
  /** True if the frame declares its content size, in which case `maxContentBytes` is exact. */
  readonly exact: boolean
}

/**
 * Returns the frames in `bytes`, excluding skippable frames. Throws CorruptFrameError if a frame is malformed or needs
 * a dictionary. With `isProduced`, throws Error if Kafka's Java clients or release 0.5 could not read it.
 */
export function zstdFrames(bytes: Uint8Array, isProduced = false): ZstdFrame[] {
  const frames: ZstdFrame[] = []
  let at = 0
  while (at < bytes.length) {
    const magic = littleEndian(bytes, at, 4)
    if (magic === MAGIC) {
      const frame = frameAt(bytes, at, isProduced)
      frames.push(frame)
      at = frame.to
    } else if ((magic & 0xfffffff0) === SKIPPABLE_MAGIC) {
      at += 8 + littleEndian(bytes, at + 4, 4)
      if (at > bytes.length) throw new CorruptFrameError('a skippable zstd frame extends past the end of the data')
    } else {
      throw new CorruptFrameError('the data is not a zstd frame')
    }
  }
  if (frames.length === 0) throw new CorruptFrameError('the data contains no zstd frame')
  return frames
}

function frameAt(bytes: Uint8Array, from: number, isProduced: boolean): ZstdFrame {
  const descriptor = littleEndian(bytes, from + 4, 1)
  const singleSegment = (descriptor & SINGLE_SEGMENT_BIT) !== 0
  let at = from + 5
  let maxBlock = MAX_BLOCK_BYTES
  if (!singleSegment) {
    const window = windowSize(littleEndian(bytes, at, 1))
    if (isProduced && window > JAVA_WINDOW_BYTES) {
      throw new Error(
        `zstd window size of ${window} bytes exceeds the ${JAVA_WINDOW_BYTES} bytes that Java consumers support`
      )
    }
    maxBlock = Math.min(maxBlock, window)
    at++
  }
  const dictionaryIdBytes = [0, 1, 2, 4][descriptor & 0x03]!
  if (littleEndian(bytes, at, dictionaryIdBytes) !== NO_DICTIONARY) {
    throw new CorruptFrameError('zstd frames that require a dictionary are not supported')
  }
  if (isProduced && dictionaryIdBytes > 0) throw new Error('zstd frames with a dictionary id of 0 are not supported')
  at += dictionaryIdBytes
  const sizeBytes = [singleSegment ? 1 : 0, 2, 4, 8][descriptor >> 6]!
  const claimed = littleEndian(bytes, at, sizeBytes) + (sizeBytes === 2 ? 256 : 0)
  at += sizeBytes
  if (singleSegment) maxBlock = Math.min(maxBlock, claimed)
  const blocks = blocksFrom(bytes, at, maxBlock)
  const to = blocks.to + ((descriptor & CHECKSUM_BIT) === 0 ? 0 : 4)
  if (to > bytes.length) throw new CorruptFrameError('a zstd frame extends past the end of the data')
  if (sizeBytes === 0) return { from, to, maxContentBytes: blocks.maxContentBytes, exact: false }
  if (claimed > blocks.maxContentBytes) {
    throw new CorruptFrameError(
      `zstd frame declares ${claimed} bytes, but its blocks hold at most ${blocks.maxContentBytes}`
    )
  }
  return { from, to, maxContentBytes: claimed, exact: true }
}

function windowSize(descriptor: number): number {
  const base = 2 ** (10 + (descriptor >> 3))
  return base + (base / 8) * (descriptor & 7)
}

function blocksFrom(bytes: Uint8Array, from: number, maxBlock: number): { to: number; maxContentBytes: number } {
  let at = from
  let maxContentBytes = 0
  for (;;) {
    const header = littleEndian(bytes, at, 3)
    const type = (header >> 1) & 3
    const size = header >> 3
    at += 3
    if (type === RAW_BLOCK || type === RUN_BLOCK) maxContentBytes += size
    else if (type === COMPRESSED_BLOCK) maxContentBytes += maxBlock
    else throw new CorruptFrameError('a zstd block has a reserved block type')
    at += type === RUN_BLOCK ? 1 : size
    if (at > bytes.length) throw new CorruptFrameError('a zstd block extends past the end of the data')
    if ((header & 1) === 1) return { to: at, maxContentBytes }
  }
}

/** Reads a little-endian unsigned integer of 0 to 8 bytes. Values above 2^53 lose precision in their last digits. */
function littleEndian(bytes: Uint8Array, at: number, length: number): number {
  if (at + length > bytes.length) throw new CorruptFrameError('the zstd frame is truncated')
  let value = 0
  for (let index = length - 1; index >= 0; index--) value = value * 256 + bytes[at + index]!
  return value
}
