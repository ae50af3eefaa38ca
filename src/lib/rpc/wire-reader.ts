// Reads the protobuf wire format, representing int64 as numbers. A value that is not a safe integer is rejected or
// clamped, never rounded.

import protobuf from 'protobufjs'

import { clampInt64 } from '../base/int64.ts'

const TWO_28 = 2 ** 28
const TWO_56 = 2 ** 56
const START_GROUP = 3
const END_GROUP = 4

/**
 * A reader that returns `bytes` fields as views of the input. A caller can copy such a view with `slice`, because it is
 * a Uint8Array. On a Buffer, `slice` would not make a copy.
 */
export class WireReader extends protobuf.Reader {
  readonly #clamps: boolean

  /** If `clamps` is true, an int64 outside ±(2^53−1) is clamped instead of throwing RangeError. */
  constructor(bytes: Uint8Array, clamps = false) {
    super(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength))
    this.discardUnknown = true
    this.#clamps = clamps
  }

  /** Reads the length prefix of a field, and returns the position after the field. */
  fieldEnd(): number {
    const end = this.size() + this.pos
    if (end > this.len) throw new RangeError(`a field extends ${end - this.len} bytes past the end of its message`)
    return end
  }

  /**
   * Skips the value of an unknown field whose tag has been read. A proto2 group has no length prefix, so its fields are
   * skipped one by one, and each counts toward the budget.
   */
  skipField(tag: number, budget: { addElement(): void }): void {
    const endTags: number[] = []
    for (let next = tag; ; next = this.tag()) {
      if (next === endTags.at(-1)) endTags.pop()
      else if ((next & 7) === START_GROUP && next >>> 3 > 0) endTags.push(next - START_GROUP + END_GROUP)
      else this.skipType(next & 7, 0, next >>> 3)
      if (endTags.length === 0) return
      budget.addElement()
    }
  }

  // The base class declares the return type as Long, but the code that protobufjs generates also accepts a number.
  override int64(): never {
    return this.#int64() as never
  }

  #int64(): number {
    // Read the 64-bit two's complement value, 7 bits per byte, into `low` (28 bits), `middle` (28 bits) and `high` (8
    // bits, including the sign bit).
    let low = 0
    let middle = 0
    let high = 0
    for (let index = 0; index < 10; index++) {
      if (this.pos >= this.len) throw new RangeError('an int64 extends past the end of its message')
      const byte = this.buf[this.pos++]!
      const bits = byte & 0x7f
      if (index < 4) low |= bits << (7 * index)
      else if (index < 8) middle |= bits << (7 * (index - 4))
      else high |= (bits << (7 * (index - 8))) & 0xff
      if (byte >= 0x80) continue
      const value = (high < 0x80 ? high : high - 0x100) * TWO_56 + middle * TWO_28 + low
      return this.#clamps ? clampInt64(value) : safe(value)
    }
    throw new RangeError('an int64 is longer than ten bytes')
  }
}

/** A reader that throws RangeError if a message, including its nested messages, has more than `fieldsMax` fields. */
export class BoundedReader extends WireReader {
  #fieldsLeft: number

  constructor(bytes: Uint8Array, clamps: boolean, fieldsMax: number) {
    super(bytes, clamps)
    this.#fieldsLeft = fieldsMax
  }

  override tag(): number {
    if (--this.#fieldsLeft < 0) throw new RangeError('too many fields')
    return super.tag()
  }

  // Each byte of a packed list counts as a field. The generated decoders read such a list with one call.
  static {
    for (const type of Object.keys(protobuf.types.packed)) {
      const name = `${type}s` as 'int32s'
      const read = Reflect.get(protobuf.Reader.prototype, name)
      this.prototype[name] = function (this: BoundedReader, array?: number[]) {
        const start = this.pos
        this.#fieldsLeft -= this.size()
        if (this.#fieldsLeft < 0) throw new RangeError('too many fields')
        this.pos = start
        return read.call(this, array)
      }
    }
  }
}

/**
 * Throws unless `value` is a safe integer. Rounding cannot hide an overflow, because a sum outside the safe range never
 * rounds to a safe integer.
 */
function safe(value: number): number {
  if (Number.isSafeInteger(value)) return value
  throw new RangeError(`int64 ${value} is beyond ±${Number.MAX_SAFE_INTEGER}`)
}
