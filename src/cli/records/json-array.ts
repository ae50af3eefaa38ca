// Splits a JSON array into its elements while it arrives, so that it may be larger than memory. The elements are parsed
// by others.

import { UsageError } from '../parse.ts'

const [QUOTE, BACKSLASH, COMMA, OPEN, CLOSE, LF] = [0x22, 0x5c, 0x2c, 0x5b, 0x5d, 0x0a]
const [OPEN_MAP, CLOSE_MAP] = [0x7b, 0x7d]
const ELEMENT_BYTES_MAX = 64 * 1024 * 1024

export function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === LF || byte === 0x0d || byte === 0x09
}

/** `line` is where the element begins, from 1. */
export type OnElement = (json: Uint8Array, line: number) => void

/** Throws UsageError, with the line, when the input is no array. */
export class ArraySplitter {
  readonly #onElement: OnElement
  #state: 'before' | 'inside' | 'behind' = 'before'
  /** Brackets and braces that the element has open. */
  #depth = 0
  #inString = false
  #escaped = false
  #line = 1
  /** Where the element begins; undefined before its first byte. */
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
      if (this.#inString) this.#string(byte)
      else if (this.#state !== 'inside') {
        this.#outside(byte)
        from = at + 1
      } else if (this.#depth === 0 && (byte === COMMA || byte === CLOSE)) {
        this.#keep(chunk.subarray(from, at))
        this.#finish(byte)
        from = at + 1
      } else this.#element(byte)
    }
    if (this.#state === 'inside') this.#keep(chunk.subarray(from))
  }

  end(): void {
    if (this.#state === 'behind') return
    throw new UsageError(
      `line ${this.#startLine ?? this.#line}: the array of records has no end`,
      'a `]` is missing, or a quote or brace before it'
    )
  }

  #string(byte: number): void {
    if (this.#escaped) this.#escaped = false
    else if (byte === BACKSLASH) this.#escaped = true
    else if (byte === QUOTE) this.#inString = false
  }

  #outside(byte: number): void {
    if (isSpace(byte)) return
    if (this.#state === 'before' && byte === OPEN) this.#state = 'inside'
    else throw new UsageError(`line ${this.#line}: something follows the array of records`, 'send one array at a time')
  }

  #element(byte: number): void {
    if (this.#startLine === undefined && !isSpace(byte)) this.#startLine = this.#line
    if (byte === QUOTE) this.#inString = true
    else if (byte === OPEN || byte === OPEN_MAP) this.#depth++
    else if (byte === CLOSE || byte === CLOSE_MAP) this.#depth--
  }

  #finish(end: number): void {
    const line = this.#startLine
    // An empty array has no element, and a comma may stand behind the last one.
    if (line === undefined && end === COMMA) throw new UsageError(`line ${this.#line}: nothing before a comma`)
    const json = Buffer.concat(this.#parts)
    this.#parts = []
    this.#bytes = 0
    this.#startLine = undefined
    if (end === CLOSE) this.#state = 'behind'
    if (line !== undefined) this.#onElement(json, line)
  }

  #keep(part: Uint8Array): void {
    this.#bytes += part.length
    if (this.#bytes > ELEMENT_BYTES_MAX) {
      throw new UsageError(`line ${this.#startLine ?? this.#line}: a record of more than ${ELEMENT_BYTES_MAX} bytes`)
    }
    this.#parts.push(part)
  }
}
