// Splits .proto text into tokens, in linear time.

import { Buffer, isUtf8 } from 'node:buffer'

import { InvalidSchemaError, quote } from '../errors.ts'
import { MAX_SCHEMA_DEPTH } from '../limits.ts'
import { parseInteger, unescapeBytes } from './literals.ts'

/** The most tokens in a schema and its imports, which bounds the memory that they occupy. */
const MAX_TOKENS = 1_000_000

const IGNORED = /\s+|\/\/[^\n]*|\/\*[^]*?\*\//y
const TOKEN = /[a-z_]\w*|\.?\d[\d.]*(?:e[+-])?\w*|[^]|$/iy

/** The number of tokens read so far, which the scanners of a schema and its imports share. */
export interface TokenCount {
  tokens: number
}

export class Scanner {
  readonly #text: string
  readonly #count: TokenCount
  #start = 0
  #token = ''

  constructor(text: string, count: TokenCount) {
    this.#text = text
    this.#count = count
    this.next()
  }

  /** Whether the next token is one of these. At the end of the text, the token is empty. */
  isAt(...tokens: string[]): boolean {
    return tokens.includes(this.#token)
  }

  isAtName(): boolean {
    return /^[a-z_]/i.test(this.#token)
  }

  isAtString(): boolean {
    return /^["']/.test(this.#token)
  }

  /** Whether the token after the next is one of these. */
  isFollowedBy(...tokens: string[]): boolean {
    return tokens.includes(this.#tokenAt(this.#nextStart()))
  }

  next(): string {
    if (++this.#count.tokens > MAX_TOKENS) {
      throw new InvalidSchemaError(`the schema and its imports exceed the limit of ${MAX_TOKENS} tokens`)
    }
    const token = this.#token
    this.#start = this.#nextStart()
    this.#token = this.#tokenAt(this.#start)
    return token
  }

  accept(token: string): boolean {
    if (this.#token !== token) return false
    this.next()
    return true
  }

  expect(token: string): void {
    if (!this.accept(token)) throw this.unexpected(`"${token}"`)
  }

  readName(): string {
    if (!this.isAtName()) throw this.unexpected('a name')
    return this.next()
  }

  readDottedName(): string {
    let name = (this.accept('.') ? '.' : '') + this.readName()
    while (this.accept('.')) name += `.${this.readName()}`
    return name
  }

  readInteger(): number {
    const value = parseInteger((this.accept('-') ? '-' : '') + this.#token)
    if (value === undefined || BigInt.asIntN(32, value) !== value) throw this.unexpected('a 32-bit integer')
    this.next()
    return Number(value)
  }

  /** Reads a number or a name, with its sign. */
  readConstant(): string {
    const sign = this.accept('-') ? '-' : ''
    if (!/^\.?\w/.test(this.#token)) throw this.unexpected('a value')
    return sign + this.next()
  }

  /** Reads adjacent string literals. */
  readBytes(): Buffer {
    if (!this.isAtString()) throw this.unexpected('a string')
    const parts: Buffer[] = []
    while (this.isAtString()) parts.push(unescapeBytes(this.next().slice(1, -1)))
    return Buffer.concat(parts)
  }

  readString(): string {
    const bytes = this.readBytes()
    if (!isUtf8(bytes)) throw this.error('the string is not valid UTF-8')
    return bytes.toString()
  }

  /** Returns a function that goes back to the current token. Each character that is read again counts as a token. */
  mark(): () => void {
    const start = this.#start
    const token = this.#token
    return () => {
      this.#count.tokens += this.#start - start
      this.#start = start
      this.#token = token
    }
  }

  checkDepth(depth: number): void {
    if (depth > MAX_SCHEMA_DEPTH) throw this.error(`nesting exceeds the limit of ${MAX_SCHEMA_DEPTH} levels`)
  }

  unexpected(expected: string): InvalidSchemaError {
    return this.error(`expected ${expected}, found ${this.#token === '' ? 'the end of the text' : quote(this.#token)}`)
  }

  error(problem: string, position = this.#start): InvalidSchemaError {
    let line = 1
    for (let index = 0; index < position; index++) if (this.#text[index] === '\n') line++
    return new InvalidSchemaError(`line ${line}: ${problem}`)
  }

  #nextStart(): number {
    let position = this.#start + this.#token.length
    IGNORED.lastIndex = position
    while (IGNORED.test(this.#text)) position = IGNORED.lastIndex
    if (this.#text.startsWith('/*', position)) throw this.error('unterminated comment', position)
    return position
  }

  #tokenAt(start: number): string {
    const text = this.#text
    TOKEN.lastIndex = start
    const token = TOKEN.exec(text)?.[0] ?? ''
    if (token !== '"' && token !== "'") return token
    for (let end = start + 1; end < text.length && text[end] !== '\n'; end += text[end] === '\\' ? 2 : 1) {
      if (text[end] === token) return text.slice(start, end + 1)
    }
    throw this.error('unterminated string', start)
  }
}
