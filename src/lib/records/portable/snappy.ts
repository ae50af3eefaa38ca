// Raw Snappy blocks in JavaScript, for programs that run without the native package.

import { snappyContentSize } from '../snappy-framing.ts'
import { findMatches, InputBuffer, Lz77Output } from './lz77.ts'

/**
 * The element type in the lowest two bits of a tag: a literal, or a copy with a 1-byte or 2-byte distance. The
 * remaining value, 3, is a copy with a 4-byte distance.
 */
const LITERAL = 0
const COPY_1 = 1
const COPY_2 = 2
const COPY_LENGTH_MAX = 64
/** The longest literal whose length fits in the tag. Greater lengths are stored in 1 to 4 bytes after the tag. */
const SHORT_LITERAL_MAX = 60

export function compressSnappy(block: Uint8Array): Uint8Array {
  const output = new Lz77Output(32 + block.length + Math.ceil(block.length / 6))
  let size = block.length
  for (; size >= 0x80; size >>>= 7) output.byte(size | 0x80)
  output.byte(size)
  const tail = findMatches(block, 0, (literals, distance, length) => {
    writeLiterals(output, literals)
    for (let rest = length; rest > 0; rest -= COPY_LENGTH_MAX) {
      output.byte(((Math.min(rest, COPY_LENGTH_MAX) - 1) << 2) | COPY_2)
      output.littleEndian(distance, 2)
    }
  })
  writeLiterals(output, tail)
  return output.written
}

function writeLiterals(output: Lz77Output, literals: Uint8Array): void {
  if (literals.length === 0) return
  const stored = literals.length - 1
  const lengthBytes = stored < SHORT_LITERAL_MAX ? 0 : Math.ceil((32 - Math.clz32(stored)) / 8)
  output.byte(((lengthBytes === 0 ? stored : SHORT_LITERAL_MAX - 1 + lengthBytes) << 2) | LITERAL)
  output.littleEndian(stored, lengthBytes)
  output.literals(literals)
}

/** Decompresses a raw block whose size the caller has already checked. */
export function decompressSnappy(block: Uint8Array): Uint8Array {
  const size = snappyContentSize(block)
  const output = new Lz77Output(size)
  const input = new InputBuffer(block.subarray(block.findIndex((byte) => byte < 0x80) + 1))
  while (!input.isAtEnd) {
    const tag = input.byte()
    const kind = tag & 3
    const value = tag >> 2
    if (kind === LITERAL) {
      const stored = value < SHORT_LITERAL_MAX ? value : input.littleEndian(value - SHORT_LITERAL_MAX + 1)
      output.literals(input.take(stored + 1))
    } else if (kind === COPY_1) output.match(((value >> 3) << 8) | input.byte(), (value & 7) + 4)
    else output.match(input.littleEndian(kind === COPY_2 ? 2 : 4), value + 1)
  }
  const { written } = output
  if (written.length !== size) throw new Error(`snappy block expands to ${written.length} bytes, but declares ${size}`)
  return written
}
