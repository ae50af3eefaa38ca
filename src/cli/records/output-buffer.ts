// A growable byte buffer that collects the output of many records for a single write.

const INITIAL_BYTES = 64 * 1024
/** Up to this many bytes, copying in a loop is faster than calling `Buffer.set`. */
const SHORT = 64
/** A UTF-16 code unit takes at most three bytes in UTF-8. */
const MOST_UTF8_BYTES = 3

export class OutputBuffer {
  #buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES)
  #length = 0

  get length(): number {
    return this.#length
  }

  bytes(bytes: Uint8Array): void {
    const { length } = bytes
    this.#reserve(length)
    if (length > SHORT) this.#buffer.set(bytes, this.#length)
    else for (let at = 0; at < length; at++) this.#buffer[this.#length + at] = bytes[at]!
    this.#length += length
  }

  text(text: string): void {
    this.#reserve(text.length * MOST_UTF8_BYTES)
    this.#length += this.#buffer.write(text, this.#length)
  }

  /** Appends the decimal digits of an integer that is at least -1. */
  integer(value: number): void {
    const digits = String(value)
    this.#reserve(digits.length)
    for (let at = 0; at < digits.length; at++) this.#buffer[this.#length++] = digits.charCodeAt(at)
  }

  /** Returns the collected bytes and empties the buffer. The result is valid only until the next append. */
  take(): Uint8Array {
    const taken = this.#buffer.subarray(0, this.#length)
    this.#length = 0
    return taken
  }

  #reserve(bytes: number): void {
    const end = this.#length + bytes
    if (end <= this.#buffer.length) return
    const grown = Buffer.allocUnsafeSlow(Math.max(end, 2 * this.#buffer.length))
    grown.set(this.#buffer.subarray(0, this.#length))
    this.#buffer = grown
  }
}
