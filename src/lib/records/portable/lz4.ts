// LZ4 frames in JavaScript, for programs that run without the native package.

import {
  BLOCK_CHECKSUM_BIT,
  CONTENT_CHECKSUM_BIT,
  CONTENT_SIZE_BIT,
  INDEPENDENT_BIT,
  lz4ContentSize
} from '../lz4-frame.ts'
import { findMatches, InputBuffer, MIN_MATCH, Lz77Output } from './lz77.ts'
import { xxHash32 } from './xxhash32.ts'

/** The frame header: magic number, flags (version 1, independent blocks), 64 KiB block size, and header checksum. */
const HEADER = Uint8Array.of(0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82)
const MAGIC_BYTES = 4
/** The bits of the first two bytes of the descriptor that must be zero. */
const RESERVED_BITS = 0x028f
const BLOCK_BYTES = 64 * 1024
/** This bit is set in the size field of an uncompressed block. */
const STORED_BIT = 0x80000000
/** The format requires that no match starts in the last 12 bytes of a block. */
const TAIL_BYTES = 12
/** If a length field in a token has this value, the length continues in the following bytes. */
const LONG_LENGTH = 15

export function compressLz4(bytes: Uint8Array): Uint8Array {
  const output = new Lz77Output(HEADER.length + bytes.length + 4 * (Math.ceil(bytes.length / BLOCK_BYTES) + 1))
  output.literals(HEADER)
  for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
    const block = bytes.subarray(at, at + BLOCK_BYTES)
    const compressed = compressBlock(block)
    const isSmaller = compressed.length < block.length
    output.littleEndian(isSmaller ? compressed.length : STORED_BIT + block.length, 4)
    output.literals(isSmaller ? compressed : block)
  }
  output.littleEndian(0, 4)
  return output.written
}

function compressBlock(block: Uint8Array): Uint8Array {
  const output = new Lz77Output(block.length + Math.ceil(block.length / 255) + 16)
  const writeLiterals = (literals: Uint8Array, matchLength: number) => {
    output.byte((Math.min(literals.length, LONG_LENGTH) << 4) | Math.min(matchLength, LONG_LENGTH))
    writeLongLength(output, literals.length)
    output.literals(literals)
  }
  const tail = findMatches(block, TAIL_BYTES, (literals, distance, length) => {
    writeLiterals(literals, length - MIN_MATCH)
    output.littleEndian(distance, 2)
    writeLongLength(output, length - MIN_MATCH)
  })
  writeLiterals(tail, 0)
  return output.written
}

function writeLongLength(output: Lz77Output, length: number): void {
  for (let rest = length - LONG_LENGTH; rest >= 0; rest -= 255) output.byte(Math.min(rest, 255))
}

/**
 * Decompresses a frame whose size the caller has already checked. It rejects what the native package rejects, because
 * a broker must not store a batch that consumers cannot read.
 */
export function decompressLz4(frame: Uint8Array): Uint8Array {
  const contentBytes = lz4ContentSize(frame, Infinity)
  const output = new Lz77Output(contentBytes)
  const input = new InputBuffer(frame.subarray(MAGIC_BYTES))
  const flags = readDescriptor(input, contentBytes)
  const verify = (bit: number, bytes: Uint8Array, what: string) => {
    if ((flags & bit) !== 0 && input.littleEndian(4) !== xxHash32(bytes)) throw new Error(`wrong LZ4 ${what} checksum`)
  }
  for (let size = input.littleEndian(4); size !== 0; size = input.littleEndian(4)) {
    const block = input.take(size % STORED_BIT)
    verify(BLOCK_CHECKSUM_BIT, block, 'block')
    if ((flags & INDEPENDENT_BIT) !== 0) output.startBlock()
    if (size >= STORED_BIT) output.literals(block)
    else decompressBlock(new InputBuffer(block), output)
  }
  verify(CONTENT_CHECKSUM_BIT, output.written, 'content')
  return output.written
}

/** Verifies the frame descriptor, and returns its flags. */
function readDescriptor(input: InputBuffer, contentBytes: number): number {
  const flags = input.byte()
  const sizeCode = input.byte()
  if ((((flags << 8) | sizeCode) & RESERVED_BITS) !== 0) throw new Error('the LZ4 frame has reserved bits set')
  const size = input.take((flags & CONTENT_SIZE_BIT) === 0 ? 0 : 8)
  const checksum = (xxHash32(Uint8Array.of(flags, sizeCode, ...size)) >>> 8) & 255
  if (input.byte() !== checksum) throw new Error('wrong LZ4 header checksum')
  const declared = size.length === 0 ? contentBytes : new InputBuffer(size).littleEndian(8)
  if (declared !== contentBytes) throw new Error(`LZ4 frame expands to ${contentBytes} bytes, but declares ${declared}`)
  return flags
}

/** A block must end with literals. */
function decompressBlock(input: InputBuffer, output: Lz77Output): void {
  for (;;) {
    const token = input.byte()
    output.literals(input.take(readLength(input, token >> 4)))
    if (input.isAtEnd) return
    output.match(input.littleEndian(2), readLength(input, token & 15) + MIN_MATCH)
  }
}

function readLength(input: InputBuffer, start: number): number {
  let length = start
  for (let more = start === LONG_LENGTH ? 255 : 0; more === 255; length += more) more = input.byte()
  return length
}
