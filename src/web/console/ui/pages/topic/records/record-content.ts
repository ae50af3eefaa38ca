// Decodes the key or value of a record for display: as text, as indented JSON, or as a hex dump.

import { printable } from '../../../../../../lib/base/printable.ts'
import type { Bytes } from '../../../../api/records.ts'

const HEX_ROW_BYTES = 16
/** Deeper levels are not indented further, because the text would grow quadratically. */
const INDENT_LEVELS_MAX = 24
const JSON_TOKEN = /"(?:[^"\\]|\\.?)*"?|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/gs
/** Matches the control characters that ordinary text does not contain. */
const BINARY = /[^\P{Cc}\t\n\r]/u

export interface Content {
  readonly bytes: Uint8Array
  /** The size of the whole key or value. `bytes` may be only its beginning. */
  readonly size: number
  /** Invalid UTF-8 is replaced with U+FFFD. */
  readonly text: string
  readonly isUtf8: boolean
  readonly format: 'json' | 'text' | 'hex'
}

export interface JsonToken {
  readonly kind: 'name' | 'string' | 'number' | 'literal' | 'plain'
  readonly text: string
}

export function decode({ base64, size }: Bytes): Content {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
  // In streaming mode, a character that the truncation has split is not an error.
  const stream = bytes.length < size
  const toText = (fatal: boolean) => new TextDecoder('utf-8', { fatal, ignoreBOM: true }).decode(bytes, { stream })
  try {
    const text = toText(true)
    return {
      bytes,
      size,
      text,
      isUtf8: true,
      format: isJson(text, stream) ? 'json' : BINARY.test(text) ? 'hex' : 'text'
    }
  } catch (error) {
    if (!(error instanceof TypeError)) throw error
    return { bytes, size, text: toText(false), isUtf8: false, format: 'hex' }
  }
}

/** Returns the JSON form of bytes that the server has decoded with their schema. */
export function decodedContent({ decoded }: Bytes): Content | undefined {
  if (decoded?.status !== 'decoded') return undefined
  const { json, jsonBytes } = decoded
  return { bytes: new TextEncoder().encode(json), size: jsonBytes, text: json, isUtf8: true, format: 'json' }
}

function isJson(text: string, isTruncated: boolean): boolean {
  if (isTruncated) return /^\s*(?:\{\s*"|\[\s*["{[\d])/.test(text)
  try {
    JSON.parse(text)
    return /^\s*[{[]/.test(text)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return false
  }
}

/** Indents JSON without parsing its values, so that numbers, repeated names and their order appear exactly as stored. */
export function indentJson(text: string): readonly JsonToken[] {
  const words = text.match(JSON_TOKEN) ?? []
  let depth = 0
  const newLine = () => `\n${'  '.repeat(Math.max(0, Math.min(depth, INDENT_LEVELS_MAX)))}`
  return words.map((word, index): JsonToken => {
    if (word.startsWith('"')) return { kind: words[index + 1] === ':' ? 'name' : 'string', text: printable(word) }
    if (word === '{' || word === '[') depth++
    if (word === '}' || word === ']') depth--
    if (word === '{' || word === '[' || word === ',') return { kind: 'plain', text: word + newLine() }
    if (word === '}' || word === ']') return { kind: 'plain', text: newLine() + word }
    if (word === ':') return { kind: 'plain', text: ': ' }
    if (/^[{[]/.test(word)) return { kind: 'plain', text: word.replace(/\s+/, '') }
    return { kind: /^[-\d]/.test(word) ? 'number' : 'literal', text: printable(word) }
  })
}

export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ')
}

/** Formats bytes as `hexdump -C` does. */
export function hexDump(bytes: Uint8Array): string {
  return Array.from({ length: Math.ceil(bytes.length / HEX_ROW_BYTES) }, (_, index) => {
    const row = bytes.subarray(index * HEX_ROW_BYTES, (index + 1) * HEX_ROW_BYTES)
    const characters = Array.from(row, (byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.'))
    const position = (index * HEX_ROW_BYTES).toString(16).padStart(6, '0')
    return `${position}  ${hexOf(row).padEnd(3 * HEX_ROW_BYTES)} ${characters.join('')}`
  }).join('\n')
}

/** Reads binary data of 4 or 8 bytes as Kafka's integer serializers write it. */
export function describeInteger({ bytes, format, size }: Content): string | undefined {
  if (format !== 'hex' || (size !== 4 && size !== 8)) return undefined
  const view = new DataView(bytes.buffer)
  return size === 4 ? `as int32: ${view.getInt32(0)}` : `as int64: ${view.getBigInt64(0)}`
}
