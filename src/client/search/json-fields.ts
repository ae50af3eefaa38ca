// Finds a field in the bytes of a JSON document, in one pass and without building the document.
//
// `JSON.parse` is unsuitable, because it rounds large numbers and needs many times the memory of its input. This reader
// recurses only along the path, so the depth of the document does not matter. It does not validate what it skips.

import { isError } from '../../lib/base/realms.ts'
import { foldCase } from './text-forms.ts'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const COLON = 0x3a
const OPEN_ARRAY = 0x5b
const CLOSE_ARRAY = 0x5d
const OPEN_OBJECT = 0x7b
const CLOSE_OBJECT = 0x7d
/** The longest escape sequence for one byte is `\u0000`. */
const ESCAPED_BYTES_MAX = 6
/** These take the place of a position. Both end the search. */
const FOUND = -1
const MALFORMED = -2

/** A string to compare with the strings of a document, together with its UTF-8 encoding. */
export interface JsonText {
  readonly text: string
  readonly bytes: Uint8Array
  /** The result of `foldCase`, if case is ignored. */
  readonly folded: string | undefined
}

/** The name of a member, the index of an element, or `'any'` for every element of an array. */
export type PathStep = JsonText | number | 'any'

/** Tests the JSON value in `json[start, end)`. */
export type ValueTest = (json: Buffer, start: number, end: number) => boolean

export interface FieldQuery {
  readonly path: readonly PathStep[]
  readonly test: ValueTest
  /** Called if the document has an array where the query expects an object or a single value. */
  readonly onArray: () => void
}

/** True if a value at `path` passes the test. If a name occurs more than once in an object, each value is tested. */
export function hasField(json: Buffer, query: FieldQuery): boolean {
  const hasByteOrderMark = json[0] === 0xef && json[1] === 0xbb && json[2] === 0xbf
  return visit(json, skipSpace(json, hasByteOrderMark ? 3 : 0), query, 0) === FOUND
}

/** True if `json[start, end)` is a JSON string whose content is `expected`. */
export function isString(json: Buffer, start: number, end: number, expected: JsonText): boolean {
  const { bytes, folded, text } = expected
  const length = end - start - 2
  if (json[start] !== QUOTE || length > ESCAPED_BYTES_MAX * bytes.length) return false
  if (folded !== undefined) {
    const found = stringAt(json, start, end)
    return found !== undefined && foldCase(found) === folded
  }
  if (length < bytes.length) return false
  for (let index = 0; index < length; index++) {
    const byte = json[start + 1 + index]
    if (byte === BACKSLASH) return parseString(json.toString('utf8', start, end)) === text
    if (byte !== bytes[index]) return false
  }
  return true
}

/** Returns the content of the value in `json[start, end)`, or undefined if it is not a string. */
export function stringAt(json: Buffer, start: number, end: number): string | undefined {
  if (json[start] !== QUOTE) return undefined
  const quoted = json.toString('utf8', start, end)
  return quoted.includes('\\') ? parseString(quoted) : quoted.slice(1, -1)
}

/** Returns the content of a quoted JSON string, or undefined if `quoted` is anything else. */
export function parseString(quoted: string): string | undefined {
  if (!quoted.startsWith('"')) return undefined
  try {
    return JSON.parse(quoted) as string
  } catch (error) {
    if (isError(error, SyntaxError)) return undefined
    throw error
  }
}

/** Searches the value at `start` for the path from `depth` on. Returns the end of the value, FOUND or MALFORMED. */
function visit(json: Buffer, start: number, query: FieldQuery, depth: number): number {
  const step = query.path[depth]
  const isMember = typeof step === 'object'
  if (json[start] === OPEN_ARRAY && (isMember || step === undefined)) query.onArray()
  if (step === undefined) {
    const end = skipValue(json, start)
    return end >= 0 && query.test(json, start, end) ? FOUND : end
  }
  if (json[start] !== (isMember ? OPEN_OBJECT : OPEN_ARRAY)) return skipValue(json, start)
  const close = isMember ? CLOSE_OBJECT : CLOSE_ARRAY
  let at = skipSpace(json, start + 1)
  if (json[at] === close) return at + 1
  for (let index = 0; ; index++) {
    let isOnPath = step === 'any' || step === index
    if (isMember) {
      const nameEnd = json[at] === QUOTE ? skipString(json, at) : MALFORMED
      if (nameEnd < 0) return MALFORMED
      isOnPath = isString(json, at, nameEnd, step)
      at = skipSpace(json, nameEnd)
      if (json[at] !== COLON) return MALFORMED
      at = skipSpace(json, at + 1)
    }
    at = isOnPath ? visit(json, at, query, depth + 1) : skipValue(json, at)
    if (at < 0) return at
    at = skipSpace(json, at)
    if (json[at] !== COMMA) return json[at] === close ? at + 1 : MALFORMED
    at = skipSpace(json, at + 1)
  }
}

function skipValue(json: Buffer, start: number): number {
  const first = json[start]
  if (first === QUOTE) return skipString(json, start)
  if (first === OPEN_OBJECT || first === OPEN_ARRAY) return skipNested(json, start)
  for (let at = start; at < json.length; at++) {
    const byte = json[at]!
    if (byte === COMMA || byte === CLOSE_OBJECT || byte === CLOSE_ARRAY || isSpace(byte)) {
      return at > start ? at : MALFORMED
    }
  }
  return MALFORMED
}

function skipString(json: Buffer, start: number): number {
  for (let at = start + 1; at < json.length; at++) {
    const byte = json[at]
    if (byte === QUOTE) return at + 1
    if (byte === BACKSLASH) at++
  }
  return MALFORMED
}

function skipNested(json: Buffer, start: number): number {
  let depth = 0
  for (let at = start; at >= 0 && at < json.length;) {
    const byte = json[at]
    at = byte === QUOTE ? skipString(json, at) : at + 1
    if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) depth++
    else if ((byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) && --depth === 0) return at
  }
  return MALFORMED
}

function skipSpace(json: Buffer, start: number): number {
  let at = start
  while (at < json.length && isSpace(json[at]!)) at++
  return at
}

function isSpace(byte: number): boolean {
  return byte === 0x20 || byte === 0x0a || byte === 0x0d || byte === 0x09
}
