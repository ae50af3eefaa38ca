// Decompresses LZ4 frames with independent blocks and no optional fields into the scratch buffer.

import { readInt32 } from '../../base/int64.ts'
import { LZ4_MAGIC, MATCH_START_MARGIN } from '../lz4-frame.ts'
import { MIN_MATCH } from '../portable/lz77.ts'
import { SCRATCH_BYTES, scratchBuffer, type ScratchBuffer } from './scratch-buffer.ts'

const HEADER_BYTES = 7
/** The maximum block size for each supported frame descriptor: flags, block size code and header checksum. */
const BLOCK_BYTES_BY_DESCRIPTOR = new Map([
  [0x604082, 2 ** 16],
  [0x6050fb, 2 ** 18],
  [0x606051, 2 ** 20],
  [0x607073, 2 ** 22]
])
const LAST_LITERALS_MIN = 5

export function lz4IntoScratch(frame: Uint8Array, maxBytes: number): Uint8Array | undefined {
  const { length } = frame
  if (length < HEADER_BYTES || length > SCRATCH_BYTES / 2 || readInt32(frame, 0) !== LZ4_MAGIC) return undefined
  const maxBlock = BLOCK_BYTES_BY_DESCRIPTOR.get(readInt32(frame, 3) & 0xffffff)
  if (maxBlock === undefined) return undefined
  // The output follows the input, so that literals and matches are copied in the same way.
  const scratch = scratchBuffer()
  scratch.bytes.set(frame)
  const limit = Math.min(length + maxBytes, SCRATCH_BYTES)
  let to = length
  for (let at = HEADER_BYTES; at + 4 <= length && to >= 0;) {
    const header = scratch.view.getInt32(at, true)
    at += 4
    if (header === 0) return at === length ? scratch.bytes.subarray(length, to) : undefined
    const size = header & 0x7fffffff
    if (size === 0 || size > maxBlock || at + size > length || to + size > limit) return undefined
    if (header > 0) to = decodeBlock(scratch, at, at + size, to, Math.min(to + maxBlock, limit))
    else {
      scratch.copy(at, to, size)
      to += size
    }
    at += size
  }
  return undefined
}

/** Decodes the block in [from, end) into [start, limit). Returns the end of the output, or -1. */
function decodeBlock(scratch: ScratchBuffer, from: number, end: number, start: number, limit: number): number {
  const { view } = scratch
  let at = from
  let to = start
  while (at < end) {
    const token = view.getUint8(at++)
    let literals = token >> 4
    if (literals === 15) for (let more = 255; more === 255 && at < end; literals += more) more = view.getUint8(at++)
    if (at + literals > end || to + literals > limit) return -1
    scratch.copy(at, to, literals)
    at += literals
    to += literals
    if (at === end) return literals < LAST_LITERALS_MIN ? -1 : to
    const distance = view.getUint16(at, true)
    at += 2
    let match = token & 15
    if (match === 15) for (let more = 255; more === 255 && at < end; match += more) more = view.getUint8(at++)
    match += MIN_MATCH
    if (distance === 0 || distance > to - start || to + Math.max(match, MATCH_START_MARGIN) > limit) return -1
    scratch.copy(to - distance, to, match)
    to += match
  }
  return -1
}
