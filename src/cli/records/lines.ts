// Splits a stream of bytes into lines, or into what another separator ends. Nothing is decoded or copied, except lines
// that begin in one chunk and end in another.

import { UsageError } from '../parse.ts'

const LF = 0x0a
const CR = 0x0d
const NEWLINE = Uint8Array.of(LF)
/** Longest line. No broker accepts a record of this size. */
const LINE_BYTES_MAX = 64 * 1024 * 1024

export interface LineOptions {
  /** What ends a line; at least one byte. Default `\n`. */
  readonly separator?: Uint8Array
  /** Drops a `\r` before the end of a line. */
  readonly dropCr?: boolean
  readonly maxBytes?: number
}

/** A line is the bytes from `start` to `end` (exclusive), without what ended it. They are its own, or in the chunk. */
export type OnLine = (bytes: Uint8Array, start: number, end: number) => void

export class LineSplitter {
  readonly #separator: Uint8Array
  readonly #dropCr: boolean
  readonly #maxBytes: number
  readonly #onLine: OnLine
  /** The begun line. */
  #parts: Uint8Array[] = []
  #bytes = 0
  #lineNumber = 1

  constructor(onLine: OnLine, { separator = NEWLINE, dropCr = false, maxBytes = LINE_BYTES_MAX }: LineOptions = {}) {
    this.#onLine = onLine
    this.#separator = separator
    this.#dropCr = dropCr
    this.#maxBytes = maxBytes
  }

  /** Hands out the lines that the chunk completes. Throws UsageError when a line is longer than `maxBytes`. */
  push(chunk: Uint8Array): void {
    // `indexOf` of a Buffer is much slower.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length)
    const { length } = this.#separator
    const last = this.#separator[length - 1]!
    let from = 0
    for (let at = bytes.indexOf(last); at >= 0; at = bytes.indexOf(last, at + 1)) {
      if (length > 1 && !this.#endsWithSeparator(bytes.subarray(from, at + 1))) continue
      if (this.#bytes === 0) this.#hand(bytes, from, at + 1 - length)
      else {
        this.#keep(bytes.subarray(from, at + 1))
        this.#handKept(length)
      }
      from = at + 1
    }
    if (from < bytes.length) this.#keep(bytes.subarray(from))
  }

  /** Hands out the last line, when nothing ended it. Returns whether there was one. */
  end(): boolean {
    if (this.#bytes === 0) return false
    this.#handKept(0)
    return true
  }

  /** Whether the begun line, with `tail` behind it, ends with the separator. */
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

  #keep(part: Uint8Array): void {
    this.#bytes += part.length
    if (this.#bytes > this.#maxBytes) {
      throw new UsageError(`line ${this.#lineNumber} is longer than ${this.#maxBytes} bytes`)
    }
    this.#parts.push(part)
  }

  #handKept(separatorBytes: number): void {
    const line = this.#parts.length === 1 ? this.#parts[0]! : Buffer.concat(this.#parts)
    this.#parts = []
    this.#bytes = 0
    this.#hand(line, 0, line.length - separatorBytes)
  }

  #hand(bytes: Uint8Array, start: number, end: number): void {
    this.#lineNumber++
    this.#onLine(bytes, start, this.#dropCr && end > start && bytes[end - 1] === CR ? end - 1 : end)
  }
}
