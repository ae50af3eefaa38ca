// The primitive values of Avro's binary encoding.

import { Buffer } from 'node:buffer'

import { ByteReader, ByteWriter } from '../../base/bytes.ts'

const scratch = Buffer.alloc(8)

export class AvroReader extends ByteReader {
  readonly #source: Uint8Array

  constructor(source: Uint8Array) {
    super(source)
    this.#source = source
  }

  /** Returns a view of the bytes that were read since a position. */
  since(start: number): Uint8Array {
    return this.#source.subarray(start, this.position)
  }

  long(): bigint {
    let zigzag = 0n
    for (let shift = 0n; shift < 64n; shift += 7n) {
      const byte = this.uint8()
      zigzag |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80 && zigzag >> 64n === 0n) return (zigzag >> 1n) ^ -(zigzag & 1n)
    }
    this.fail('varint longer than 64 bits')
    return 0n
  }

  float(kind: 'float' | 'double'): number {
    scratch.set(this.bytes(kind === 'float' ? 4 : 8))
    return kind === 'float' ? scratch.readFloatLE() : scratch.readDoubleLE()
  }

  /** Returns a view of bytes that have a length prefix. */
  sized(): Uint8Array {
    return this.bytes(this.varlong())
  }
}

export class AvroWriter extends ByteWriter {
  constructor() {
    // V8 allocates up to 64 bytes on its heap, which is much faster.
    super(64)
  }

  /** Returns false if there is no value or it is out of range. */
  integer(kind: 'int' | 'long', value: bigint | undefined): boolean {
    if (value === undefined || BigInt.asIntN(kind === 'int' ? 32 : 64, value) !== value) return false
    let rest = (value << 1n) ^ (value >> 63n)
    for (; rest >= 0x80n; rest >>= 7n) this.int8(Number(rest & 0x7fn) | 0x80)
    this.int8(Number(rest))
    return true
  }

  float(kind: 'float' | 'double', value: number): void {
    this.bytes(scratch.subarray(0, kind === 'float' ? scratch.writeFloatLE(value) : scratch.writeDoubleLE(value)))
  }

  sized(value: Uint8Array | string): void {
    const bytes = typeof value === 'string' ? Buffer.from(value) : value
    this.varlong(bytes.length)
    this.bytes(bytes)
  }
}

/** Returns how many values a name or a default counts as. A schema's text can be repeated at no cost in a payload. */
export function weigh(text: { readonly length: number }): number {
  return Math.floor(text.length / 32)
}
