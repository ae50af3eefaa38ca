// A sequential reader and writer for binary data: big-endian integers, varints, bytes and strings. The reader does not
// throw. After the first error it returns zeros, and `fault` describes the error.

import { assert } from './assert.ts'
import { readClampedInt64, readInt64, writeInt64, readInt32, writeInt32, readInt16, writeInt16 } from './int64.ts'
import { isError } from './realms.ts'

const EMPTY = new Uint8Array(0)
// `ignoreBOM` preserves a leading U+FEFF instead of stripping it as a byte-order mark.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const lenientDecoder = new TextDecoder('utf-8', { ignoreBOM: true })
/** Matches typical names and ids. Copying such strings by hand is much faster than calling TextEncoder. */
const SHORT_ASCII = /^[ -~]{0,255}$/
const encoder = new TextEncoder()

export class ByteReader {
  readonly #bytes: Uint8Array
  #at: number
  readonly #end: number
  #fault: string | undefined

  /**
   * Reads the range [from, end). An out-of-bounds range sets `fault` instead of throwing, as lengths may be untrusted.
   */
  constructor(bytes: Uint8Array, from = 0, end = bytes.length) {
    const within = from >= 0 && from <= end && end <= bytes.length
    this.#bytes = bytes
    this.#at = within ? from : 0
    this.#end = within ? end : 0
    if (!within) this.fail(`range [${from}, ${end}) is out of bounds for ${bytes.length} bytes`)
  }

  /** The first read error, or undefined if all reads succeeded. It is enough to check it once, after the last read. */
  get fault(): string | undefined {
    return this.#fault
  }
  get position(): number {
    return this.#at
  }
  get remaining(): number {
    return this.#end - this.#at
  }

  fail(reason: string): void {
    this.#fault ??= `${reason} at byte ${this.#at}`
    this.#at = this.#end
  }

  #take(length: number): number {
    if (length < 0 || this.#at + length > this.#end) {
      this.fail(`expected ${length} bytes but only ${this.#end - this.#at} remain`)
      return -1
    }
    const at = this.#at
    this.#at += length
    return at
  }

  int8(): number {
    const at = this.#take(1)
    return at < 0 ? 0 : (this.#bytes[at]! << 24) >> 24
  }
  uint8(): number {
    const at = this.#take(1)
    return at < 0 ? 0 : this.#bytes[at]!
  }
  int16(): number {
    const at = this.#take(2)
    return at < 0 ? 0 : readInt16(this.#bytes, at)
  }
  int32(): number {
    const at = this.#take(4)
    return at < 0 ? 0 : readInt32(this.#bytes, at)
  }
  uint32(): number {
    const at = this.#take(4)
    return at < 0 ? 0 : readInt32(this.#bytes, at) >>> 0
  }
  int64(): number {
    const at = this.#take(8)
    if (at < 0) return 0
    try {
      return readInt64(this.#bytes, at)
    } catch (error) {
      if (!isError(error, RangeError)) throw error
      this.fail(error.message)
      return 0
    }
  }

  /** Like `int64`, but clamps the value to ±(2^53−1). */
  clampedInt64(): number {
    const at = this.#take(8)
    return at < 0 ? 0 : readClampedInt64(this.#bytes, at)
  }

  /** Reads an unsigned varint of at most 32 bits (5 bytes). */
  uvarint(): number {
    let value = 0
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.uint8()
      value += (byte & 0x7f) * 2 ** shift
      if (byte < 0x80) {
        if (value > 0xffffffff) break
        return this.#fault === undefined ? value : 0
      }
    }
    this.fail('varint longer than 32 bits')
    return 0
  }

  /** Reads a zigzag varint of at most 32 bits. */
  varint(): number {
    const raw = this.uvarint()
    return (raw >>> 1) ^ -(raw & 1)
  }

  /** Reads a zigzag varlong of at most 10 bytes. A value outside ±(2^53−1) is an error. */
  varlong(): number {
    let low = 0
    let high = 0
    let scale = 1
    for (let index = 0; index < 10; index++) {
      const byte = this.uint8()
      const part = byte & 0x7f
      if (index < 4) low |= part << (7 * index)
      else {
        high += part * scale
        scale *= 0x80
      }
      if (byte < 0x80) {
        // raw = high * 2^28 + low; zig-zag: even -> raw / 2, odd -> -(raw + 1) / 2
        const half = high * 2 ** 27 + Math.floor(low / 2)
        const value = low % 2 === 0 ? half : -half - 1
        if (!Number.isSafeInteger(value)) break
        return this.#fault === undefined ? value : 0
      }
    }
    this.fail('varlong beyond ±(2^53−1)')
    return 0
  }

  /**
   * Returns a view of the next `length` bytes. The view retains the whole buffer, so copy data that outlives the
   * request.
   */
  bytes(length: number): Uint8Array {
    const at = this.#take(length)
    return at < 0 ? EMPTY : this.#bytes.subarray(at, at + length)
  }

  skip(length: number): void {
    this.#take(length)
  }

  /** True if `text` is ASCII and equals the next bytes. Does not advance the position. */
  isNext(text: string): boolean {
    if (text.length > this.remaining) return false
    for (let index = 0; index < text.length; index++) {
      const code = text.charCodeAt(index)
      if (code > 0x7f || this.#bytes[this.#at + index] !== code) return false
    }
    return true
  }

  /** Reads `length` bytes of UTF-8. Malformed UTF-8 is an error. */
  utf8(length: number): string {
    const view = this.bytes(length)
    try {
      return decoder.decode(view)
    } catch (error) {
      if (!isError(error, TypeError)) throw error
      this.fail('malformed UTF-8')
      return ''
    }
  }

  /**
   * Like `utf8`, but replaces malformed bytes with question marks, so the result never encodes to more than `length`
   * bytes.
   */
  lenientUtf8(length: number): string {
    const view = this.bytes(length)
    // The strict decoder would throw for each malformed string, which is too slow for a request that has thousands.
    const text = lenientDecoder.decode(view)
    if (!text.includes('\uFFFD')) return text
    // Valid input can contain U+FFFD too. Only valid input encodes back to the same bytes.
    const encoded = encoder.encode(text)
    if (encoded.length === length && encoded.every((byte, at) => byte === view[at])) return text
    // Split and join instead of calling `replaceAll`. V8 would represent the result of `replaceAll` as a tree of
    // substrings, which takes dozens of bytes per match and is slow to flatten.
    return text.split('\uFFFD').join('?')
  }

  /** Reads a UTF-8 string with an int16 length prefix. */
  string(): string {
    return this.utf8(this.int16())
  }

  /** Like `string`, but avoids decoding if the value is ASCII and equals `likely`. */
  stringLike(likely: string): string {
    const length = this.int16()
    let isSame = length === likely.length && length <= this.remaining
    for (let index = 0; isSame && index < length; index++) {
      const byte = this.#bytes[this.#at + index]!
      isSame = byte < 0x80 && byte === likely.charCodeAt(index)
    }
    if (!isSame) return this.utf8(length)
    this.#at += length
    return likely
  }

  /**
   * Validates an element count. Sets `fault` if `declared` is negative, or if the remaining input is too short for that
   * many elements of `bytesEach` (>= 1) bytes.
   */
  count(declared: number, bytesEach: number): number {
    if (declared < 0 || declared * bytesEach > this.remaining) {
      this.fail(`count ${declared} is invalid for the remaining ${this.remaining} bytes`)
      return 0
    }
    return declared
  }
}

export class ByteWriter {
  #bytes: Uint8Array
  #at = 0

  /** `initial` is the first buffer, or its size. */
  constructor(initial: Uint8Array | number = 256) {
    this.#bytes = typeof initial === 'number' ? new Uint8Array(initial) : initial
  }

  get length(): number {
    return this.#at
  }

  /** Starts again at the beginning of the buffer, so later writes overwrite the result of `finish`. */
  clear(): void {
    this.#at = 0
  }

  #advance(length: number): number {
    const at = this.#at
    const end = at + length
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(end, this.#bytes.length * 2))
      grown.set(this.#bytes.subarray(0, at))
      this.#bytes = grown
    }
    this.#at = end
    return at
  }

  int8(value: number): void {
    const at = this.#advance(1)
    this.#bytes[at] = value
  }
  int16(value: number): void {
    const at = this.#advance(2)
    writeInt16(this.#bytes, value, at)
  }
  int32(value: number): void {
    const at = this.#advance(4)
    writeInt32(this.#bytes, value, at)
  }
  int64(value: number): void {
    const at = this.#advance(8)
    writeInt64(this.#bytes, value, at)
  }

  /** Writes an unsigned varint. Throws RangeError unless `value` is in [0, 2^53). The reader accepts only 32 bits. */
  uvarint(value: number): void {
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new RangeError(`${value} is not an integer in [0, 2^53)`)
    }
    let rest = value
    while (rest >= 0x80) {
      this.int8((rest & 0x7f) | 0x80)
      rest = Math.floor(rest / 0x80)
    }
    this.int8(rest)
  }

  /** Writes a zigzag varint. Throws RangeError unless `value` is a signed 32-bit integer. */
  varint(value: number): void {
    if ((value | 0) !== value) throw new RangeError(`${value} is not a signed 32-bit integer`)
    this.uvarint(((value << 1) ^ (value >> 31)) >>> 0)
  }

  /**
   * Writes a zigzag varlong. Throws RangeError unless `value` is a safe integer. The first byte is computed separately,
   * because 2·|value| can exceed 2^53.
   */
  varlong(value: number): void {
    if (!Number.isSafeInteger(value)) throw new RangeError(`${value} is not an integer within ±(2^53−1)`)
    const half = value >= 0 ? value : -(value + 1)
    const sign = value >= 0 ? 0 : 1
    const first = (half & 63) * 2 + sign
    const rest = Math.floor(half / 64)
    if (rest === 0) {
      this.int8(first)
      return
    }
    this.int8(first | 0x80)
    this.uvarint(rest)
  }

  bytes(bytes: Uint8Array): void {
    const at = this.#advance(bytes.length)
    this.#bytes.set(bytes, at)
  }

  /** Writes a UTF-8 string without a length prefix. */
  utf8(text: string): void {
    this.bytes(encoder.encode(text))
  }

  /** Writes a UTF-8 string of at most 32767 bytes with an int16 length prefix. */
  string(text: string): void {
    if (SHORT_ASCII.test(text)) {
      this.int16(text.length)
      const at = this.#advance(text.length)
      for (let index = 0; index < text.length; index++) this.#bytes[at + index] = text.charCodeAt(index)
      return
    }
    const bytes = encoder.encode(text)
    if (bytes.length > 0x7fff) throw new RangeError(`string of ${bytes.length} bytes is longer than 32767`)
    this.int16(bytes.length)
    this.bytes(bytes)
  }

  /** Overwrites four previously written bytes. Used for lengths and checksums that are known only at the end. */
  patchInt32(at: number, value: number): void {
    assert(at >= 0 && at + 4 <= this.#at, 'the patched range must already have been written')
    writeInt32(this.#bytes, value, at)
  }

  /** Returns a view of the written bytes, which is valid until the writer is used again. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#at)
  }
}

/** Copies the parts into a new array that, unlike the result of `Buffer.concat`, never shares pooled memory. */
export function concat(parts: readonly Uint8Array[]): Uint8Array {
  if (parts.length === 1) return new Uint8Array(parts[0]!)
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
