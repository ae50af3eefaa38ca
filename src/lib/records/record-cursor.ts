// Decodes record fields (zig-zag varints and length-prefixed bytes) without allocating objects.
//
// As with ByteReader, every read returns 0 after the first error, and `fault` describes that error. This class is
// faster than ByteReader for single-byte varints, which are by far the most common. The speed matters because the
// broker decodes every produced record.

import { decodeTimeDelta, type ExactTime } from './timestamp.ts'

const TWO_28 = 2 ** 28

export class RecordCursor {
  readonly bytes: Uint8Array
  readonly end: number
  at: number
  fault: string | undefined

  /** Creates a cursor over [from, end), which must be a valid range of `bytes`. */
  constructor(bytes: Uint8Array, from: number, end: number) {
    this.bytes = bytes
    this.at = from
    this.end = end
  }

  /** Records the error, unless there already is one, and moves the cursor to the end. */
  fail(reason: string): 0 {
    this.fault ??= reason
    this.at = this.end
    return 0
  }

  int8(): number {
    if (this.at >= this.end) return this.fail('the records are truncated')
    return (this.bytes[this.at++]! << 24) >> 24
  }

  /** Reads a signed 32-bit varint. */
  varint(): number {
    if (this.at < this.end) {
      const byte = this.bytes[this.at]!
      if (byte < 0x80) {
        this.at++
        return (byte >>> 1) ^ -(byte & 1)
      }
    }
    return this.#longVarint()
  }

  #longVarint(): number {
    // Most lengths and offset deltas take two bytes.
    const { at, bytes } = this
    if (at + 1 < this.end && bytes[at + 1]! < 0x80) {
      this.at = at + 2
      const short = (bytes[at]! & 0x7f) | (bytes[at + 1]! << 7)
      return (short >>> 1) ^ -(short & 1)
    }
    let raw = 0
    for (let shift = 0; shift < 35; shift += 7) {
      if (this.at >= this.end) return this.fail('a varint is truncated')
      const byte = this.bytes[this.at++]!
      if (shift === 28 && byte > 0x0f) break
      raw |= (byte & 0x7f) << shift
      if (byte < 0x80) return (raw >>> 1) ^ -(raw & 1)
    }
    return this.fail('a varint has more than 32 bits')
  }

  /** Reads a signed 64-bit varint, which only a timestamp delta is. */
  varlong(): ExactTime {
    if (this.at < this.end) {
      const byte = this.bytes[this.at]!
      if (byte < 0x80) {
        this.at++
        return (byte >>> 1) ^ -(byte & 1)
      }
    }
    return this.#longVarlong()
  }

  #longVarlong(): ExactTime {
    const from = this.at
    let low = 0
    let high = 0
    for (let index = 0; index < 10; index++) {
      if (this.at >= this.end) return this.fail('a varint is truncated')
      const byte = this.bytes[this.at++]!
      if (index === 9 && byte > 1) break
      if (index < 4) low |= (byte & 0x7f) << (7 * index)
      else high += (byte & 0x7f) * 2 ** (7 * (index - 4))
      if (byte < 0x80) {
        // The zig-zag encoded value is raw = high · 2^28 + low. It decodes to raw / 2 if even, and -(raw + 1) / 2 if
        // odd.
        const half = high * (TWO_28 / 2) + (low >>> 1)
        const value = (low & 1) === 0 ? half : -half - 1
        return Number.isSafeInteger(value) ? value : decodeTimeDelta(this.bytes.subarray(from, this.at))
      }
    }
    return this.fail('a varint has more than 64 bits')
  }

  /**
   * Skips a length-prefixed field and returns its length. A length of -1 means null and is valid only if `nullable`.
   */
  skipBytes(what: string, nullable: boolean): number {
    const length = this.varint()
    if (length < (nullable ? -1 : 0)) return this.fail(`${what} has invalid length ${length}`)
    if (length > this.end - this.at) return this.fail(`${what} of ${length} bytes extends past the end of the batch`)
    if (length > 0) this.at += length
    return length
  }

  skipHeaders(count: number): void {
    if (count < 0) this.fail(`invalid header count ${count}`)
    for (let index = 0; index < count && this.fault === undefined; index++) {
      this.skipBytes('a header key', false)
      this.skipBytes('a header value', true)
    }
  }

  /** Reads a length-prefixed field and returns a view of its bytes, or null. */
  nullableBytes(what: string): Uint8Array | null {
    const length = this.skipBytes(what, true)
    return length < 0 ? null : this.bytes.subarray(this.at - length, this.at)
  }
}
