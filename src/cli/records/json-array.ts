// Splits a streamed JSON array into the raw bytes of its elements, so the array can be larger than memory. The caller
// parses each element.
//
// The available streaming JSON libraries are unsuitable. stream-json does not report input positions.
// @streamparser/json decodes every token, which makes reading records 1.6 to 2 times slower. It also rejects malformed
// elements, which `--skip-lines` must be able to skip.

import { UsageError } from '../parse.ts'
import { skipByteOrderMarks, UTF8_BOM } from './text-encoding.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const OPEN = 0x5b
const CLOSE = 0x5d
const LF = 0x0a
const OPEN_MAP = 0x7b
const CLOSE_MAP = 0x7d
const ELEMENT_BYTES_MAX = 64 * 1024 * 1024

export function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === LF || byte === 0x0d || byte === 0x09
}

/** Splits a line such as `{…}{…}`, which results from concatenating a file that has no final line break. */
export function splitObjects(line: Uint8Array): readonly Uint8Array[] {
  const objects: Uint8Array[] = []
  let start = 0
  let depth = 0
  let inString = false
  for (let at = 0; at < line.length; at++) {
    const byte = line[at]
    if (byte === BACKSLASH) at++
    else if (byte === QUOTE) inString = !inString
    else if (!inString && byte === OPEN_MAP) depth++
    else if (!inString && byte === CLOSE_MAP && --depth === 0) {
      const next = skipByteOrderMarks(line, at + 1)
      if (line[next] !== OPEN_MAP) break
      objects.push(line.subarray(start, at + 1))
      start = next
    }
  }
  return [...objects, line.subarray(start)]
}

/** Receives the bytes of an element and the 1-based number of the line on which it starts. */
export type OnElement = (json: Uint8Array, line: number) => void

/** Splits consecutive JSON arrays incrementally. Throws a UsageError with the line number at any other input. */
export class ArraySplitter {
  readonly #onElement: OnElement
  #state: 'before' | 'inside' | 'after' = 'before'
  /** The number of unclosed brackets and braces in the current element. */
  #depth = 0
  #inString = false
  #escaped = false
  #line = 1
  /** The line on which the current element starts, or undefined before its first byte. */
  #startLine: number | undefined
  #parts: Uint8Array[] = []
  #bytes = 0

  constructor(onElement: OnElement) {
    this.#onElement = onElement
  }

  push(chunk: Uint8Array): void {
    let from = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!
      if (byte === LF) this.#line++
      if (this.#inString) this.#scanString(byte)
      else if (this.#state !== 'inside') {
        this.#scanOutside(byte)
        from = at + 1
      } else if (this.#depth === 0 && (byte === COMMA || byte === CLOSE)) {
        this.#buffer(chunk.subarray(from, at))
        this.#finishElement(byte)
        from = at + 1
      } else this.#scanElement(byte)
    }
    if (this.#state === 'inside') this.#buffer(chunk.subarray(from))
  }

  end(): void {
    if (this.#state === 'after') return
    throw new UsageError(
      `line ${this.#startLine ?? this.#line}: unterminated JSON array`,
      'check for a missing `]`, closing quote or closing brace'
    )
  }

  #scanString(byte: number): void {
    if (this.#escaped) this.#escaped = false
    else if (byte === BACKSLASH) this.#escaped = true
    else if (byte === QUOTE) this.#inString = false
  }

  #scanOutside(byte: number): void {
    if (isSpace(byte) || UTF8_BOM.includes(byte)) return
    if (byte === OPEN) this.#state = 'inside'
    else
      throw new UsageError(
        `line ${this.#line}: unexpected data after the JSON array`,
        'the input must consist either of arrays or of JSON Lines'
      )
  }

  #scanElement(byte: number): void {
    if (this.#startLine === undefined && !isSpace(byte)) this.#startLine = this.#line
    if (byte === QUOTE) this.#inString = true
    else if (byte === OPEN || byte === OPEN_MAP) this.#depth++
    else if (byte === CLOSE || byte === CLOSE_MAP) this.#depth--
  }

  #finishElement(end: number): void {
    const line = this.#startLine
    // Empty arrays and trailing commas are allowed. A comma with no element before it is an error.
    if (line === undefined && end === COMMA)
      throw new UsageError(`line ${this.#line}: expected an array element before the comma`)
    const json = Buffer.concat(this.#parts)
    this.#parts = []
    this.#bytes = 0
    this.#startLine = undefined
    if (end === CLOSE) this.#state = 'after'
    if (line !== undefined) this.#onElement(json, line)
  }

  #buffer(part: Uint8Array): void {
    this.#bytes += part.length
    if (this.#bytes > ELEMENT_BYTES_MAX) {
      throw new UsageError(
        `line ${this.#startLine ?? this.#line}: record is larger than the limit of ${ELEMENT_BYTES_MAX} bytes`
      )
    }
    this.#parts.push(part)
  }
}
