// Splits a byte stream into lines, using a configurable separator. Lines are not decoded, and are copied only if they
// span chunks.

import { UsageError } from '../parse.ts'

const LF = 0x0a
const CR = 0x0d
const NEWLINE = Uint8Array.of(LF)
/** The maximum line length. A broker would reject a record this large anyway. */
const LINE_BYTES_MAX = 64 * 1024 * 1024

export interface LineOptions {
  /** The line separator, at least one byte long. Default: `\n`. */
  readonly separator?: Uint8Array
  /** If true, a trailing `\r` is removed from each line. */
  readonly dropCr?: boolean
  readonly maxBytes?: number
}

/** Receives a line as `bytes[start, end)`, without the separator. `bytes` is either the input chunk or a copy. */
export type OnLine = (bytes: Uint8Array, start: number, end: number) => void

export class LineSplitter {
  readonly #separator: Uint8Array
  readonly #dropCr: boolean
  readonly #maxBytes: number
  readonly #onLine: OnLine
  /** The fragments of the current incomplete line. */
  #parts: Uint8Array[] = []
  #bytes = 0
  #lineNumber = 1

  constructor(onLine: OnLine, { separator = NEWLINE, dropCr = false, maxBytes = LINE_BYTES_MAX }: LineOptions = {}) {
    this.#onLine = onLine
    this.#separator = separator
    this.#dropCr = dropCr
    this.#maxBytes = maxBytes
  }

  /** Emits every line that `chunk` completes. Throws UsageError if a line is longer than `maxBytes`. */
  push(chunk: Uint8Array): void {
    // Use a plain Uint8Array, because `Buffer.indexOf` is much slower.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length)
    const { length } = this.#separator
    const last = this.#separator[length - 1]!
    let from = 0
    for (let at = bytes.indexOf(last); at >= 0; at = bytes.indexOf(last, at + 1)) {
      if (length > 1 && !this.#endsWithSeparator(bytes.subarray(from, at + 1))) continue
      if (this.#bytes === 0) this.#emit(bytes, from, at + 1 - length)
      else {
        this.#buffer(bytes.subarray(from, at + 1))
        this.#emitBuffered(length)
      }
      from = at + 1
    }
    if (from < bytes.length) this.#buffer(bytes.subarray(from))
  }

  /** Emits the last line if it has no trailing separator. Returns true if there was such a line. */
  end(): boolean {
    if (this.#bytes === 0) return false
    this.#emitBuffered(0)
    return true
  }

  /** True if the buffered fragments followed by `tail` end with the separator. */
  #endsWithSeparator(tail: Uint8Array): boolean {
    const { length } = this.#separator
    if (this.#bytes + tail.length < length) return false
    let end = tail
    if (tail.length < length) {
      this.#parts = [Buffer.concat(this.#parts)]
      end = Buffer.concat([this.#parts[0]!.subarray(-length), tail])
    }
    return Buffer.compare(end.subarray(-length), this.#separator) === 0
  }

  #buffer(part: Uint8Array): void {
    this.#bytes += part.length
    if (this.#bytes > this.#maxBytes) {
      throw new UsageError(`line ${this.#lineNumber} is longer than ${this.#maxBytes} bytes`)
    }
    this.#parts.push(part)
  }

  #emitBuffered(separatorBytes: number): void {
    const line = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts)
    this.#parts = []
    this.#bytes = 0
    this.#emit(line, 0, line.length - separatorBytes)
  }

  #emit(bytes: Uint8Array, start: number, end: number): void {
    this.#lineNumber++
    this.#onLine(bytes, start, this.#dropCr && end > start && bytes[end - 1] === CR ? end - 1 : end)
  }
}
