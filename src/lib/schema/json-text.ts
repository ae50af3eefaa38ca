// Reads and prints JSON without losing digits or keys. The lossless-json package reorders numeric keys, which are part
// of a schema's identity, has no limits, and needs 31 MB of heap for a string of 1 MB.

import { Buffer } from 'node:buffer'
import { types } from 'node:util'

import { isError } from '../base/realms.ts'
import { InvalidSchemaError, InvalidValueError, quote } from './errors.ts'
import { MAX_SCHEMA_DEPTH, MAX_SCHEMA_LENGTH, MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from './limits.ts'
import { Decimal, type SchemaValue, setField, Timestamp } from './value.ts'

/** JSON as it was written: keys keep their order, and numbers their spelling. Of duplicate keys, the last one wins. */
export type JsonNode = null | boolean | string | Decimal | JsonNode[] | JsonMap
export type JsonMap = Map<string, JsonNode>

/** A node whose children are already converted. */
type ShallowNode<T> = null | boolean | string | Decimal | T[] | Map<string, T>

/** Reads the text of a schema, or throws an `InvalidSchemaError`. */
export function readSchemaJson(text: string, { allowComments = false } = {}): JsonNode {
  if (text.length > MAX_SCHEMA_LENGTH) {
    throw new InvalidSchemaError(`the schema has ${text.length} characters, and the limit is ${MAX_SCHEMA_LENGTH}`)
  }
  try {
    return new JsonReader<JsonNode>(text, (node) => node, MAX_SCHEMA_DEPTH, allowComments).read()
  } catch (error) {
    throw error instanceof InvalidValueError ? new InvalidSchemaError(error.message) : error
  }
}

/** Reads a payload as `toValue` converts it, or throws an `InvalidValueError`. */
export function readJson(text: string): SchemaValue {
  return new JsonReader(text, toValue).read()
}

/** Like `readJson`, for an encoder. A number keeps its spelling, because `19.90` and `19.9` differ in their scale. */
export function readInputJson(text: string): SchemaValue {
  return new JsonReader<SchemaValue>(text, (node) =>
    node instanceof Decimal && /[.e]/i.test(node.text) ? node : toValue(node)
  ).read()
}

/** Prints a payload on one line, and keeps the order of its keys and the spelling of its numbers. */
export function compactJson(text: string): string {
  return new JsonReader(text, toText).read()
}

function toText(node: ShallowNode<string>): string {
  if (Array.isArray(node)) return `[${node.join(',')}]`
  if (!(node instanceof Map)) return printJson(node)
  return `{${Array.from(node, ([key, text]) => `${JSON.stringify(key)}:${text}`).join(',')}}`
}

/** Converts to plain objects and numbers. A number that would lose digits becomes a `bigint` or a `Decimal`. */
function toValue(node: ShallowNode<SchemaValue>): SchemaValue {
  if (node instanceof Decimal) return toExactNumber(node)
  if (!(node instanceof Map)) return node
  const object: Record<string, SchemaValue> = {}
  for (const [key, value] of node) setField(object, key, value)
  return object
}

function toExactNumber(decimal: Decimal): number | bigint | Decimal {
  const number = decimal.toNumber()
  if (/^-?\d+$/.test(decimal.text)) return Number.isSafeInteger(number) ? number : BigInt(decimal.text)
  const printed = String(number)
  const isExact = printed === decimal.text || Decimal.parse(printed)?.toUnscaled(decimal.scale) === decimal.unscaled
  return isExact ? number : decimal
}

/** Prints compact, exact JSON. Bytes become base64, timestamps ISO 8601 text, and NaN and the infinities strings. */
export function printJson(value: SchemaValue | JsonNode): string {
  if (typeof value === 'bigint' || value instanceof Decimal) return value.toString()
  if (typeof value === 'number' && !Number.isFinite(value)) return `"${value}"`
  if (Object.is(value, -0)) return '-0'
  if (typeof value !== 'object' || value === null || value instanceof Timestamp) return JSON.stringify(value)
  if (types.isUint8Array(value)) return `"${Buffer.from(value).toString('base64')}"`
  if (Array.isArray(value)) return `[${value.map(printJson).join(',')}]`
  const entries = value instanceof Map ? [...value] : Object.entries(value)
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${printJson(item)}`).join(',')}}`
}

const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const COMMENT = /\/\/.*|\/\*[\s\S]*?\*\//y

/** Converts each node as soon as it is complete, so that a payload is never in memory as two trees. */
class JsonReader<T> {
  readonly #text: string
  readonly #convert: (node: ShallowNode<T>) => T
  readonly #maxDepth: number
  readonly #allowComments: boolean
  #position = 0
  #items = 0

  constructor(text: string, convert: (node: ShallowNode<T>) => T, maxDepth = MAX_VALUE_DEPTH, allowComments = false) {
    this.#text = text
    this.#convert = convert
    this.#maxDepth = maxDepth
    this.#allowComments = allowComments
  }

  read(): T {
    const node = this.#readNode(0)
    if (this.#peek() !== undefined) throw this.#syntaxError('the end of the text')
    return this.#convert(node)
  }

  #readNode(depth: number): ShallowNode<T> {
    if (depth > this.#maxDepth)
      throw new InvalidValueError(`JSON nesting exceeds the limit of ${this.#maxDepth} levels`)
    if (++this.#items > MAX_VALUE_ITEMS)
      throw new InvalidValueError(`JSON exceeds the limit of ${MAX_VALUE_ITEMS} values`)
    if (this.#peek() === '"') return this.#readString()
    if (this.#accept('[')) return this.#readArray(depth + 1)
    if (this.#accept('{')) return this.#readObject(depth + 1)
    const literal = this.#match(LITERAL)
    if (literal === undefined) throw this.#syntaxError('a value')
    if (literal === 'null') return null
    return literal === 'true' || literal === 'false' ? literal === 'true' : new Decimal(literal)
  }

  #readArray(depth: number): T[] {
    const items: T[] = []
    while (!this.#accept(']')) {
      if (items.length > 0 && !this.#accept(',')) throw this.#syntaxError('"," or "]"')
      items.push(this.#convert(this.#readNode(depth)))
    }
    // An array that has grown keeps room for at least 17 items, and its copy does not.
    return items.slice()
  }

  #readObject(depth: number): Map<string, T> {
    const entries = new Map<string, T>()
    while (!this.#accept('}')) {
      if (entries.size > 0 && !this.#accept(',')) throw this.#syntaxError('"," or "}"')
      if (this.#peek() !== '"') throw this.#syntaxError('a key in double quotes')
      const key = this.#readString()
      if (!this.#accept(':')) throw this.#syntaxError('":"')
      entries.set(key, this.#convert(this.#readNode(depth)))
    }
    return entries
  }

  #readString(): string {
    const text = this.#text
    let end = this.#position + 1
    while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1
    try {
      const value = JSON.parse(text.slice(this.#position, end + 1)) as string
      this.#position = end + 1
      return value
    } catch (error) {
      if (!isError(error, SyntaxError)) throw error
      throw this.#syntaxError('a terminated string with valid escapes')
    }
  }

  /** Skips white space and comments, and returns the next character. */
  #peek(): string | undefined {
    for (;;) {
      const next = this.#text[this.#position]
      if (next === ' ' || next === '\n' || next === '\t' || next === '\r') this.#position++
      else if (next !== '/' || !this.#allowComments || this.#match(COMMENT) === undefined) return next
    }
  }

  #accept(character: string): boolean {
    if (this.#peek() !== character) return false
    this.#position++
    return true
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#position
    const match = pattern.exec(this.#text)?.[0]
    this.#position += match?.length ?? 0
    return match
  }

  #syntaxError(expected: string): InvalidValueError {
    const rest = this.#text.slice(this.#position, this.#position + 20)
    const found = rest === '' ? 'the end of the text' : quote(rest)
    return new InvalidValueError(`invalid JSON at position ${this.#position}: expected ${expected}, found ${found}`)
  }
}
