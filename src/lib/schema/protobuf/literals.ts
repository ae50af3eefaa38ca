// Reads and prints the string and integer literals of the Protobuf language.

import { Buffer, isUtf8 } from 'node:buffer'

import { InvalidSchemaError, quote } from '../errors.ts'

const ESCAPE_LETTERS = 'nrt"\'\\abfv?'
const ESCAPED_CHARACTERS = '\n\r\t"\'\\\x07\b\f\v?'
const ESCAPE =
  /\\([0-7]{1,3}|[xX][\da-fA-F]{1,2}|u[dD][89abAB][\da-fA-F]{2}\\u[\da-fA-F]{4}|u[\da-fA-F]{4}|U00(?:0[\da-fA-F]|10)[\da-fA-F]{4}|.?)/g

/** Returns undefined unless the text is a decimal, octal or hexadecimal integer of a plausible length. */
export function parseInteger(text: string): bigint | undefined {
  const [, sign, digits] = /^(-?)(0[0-7]{0,30}|[1-9]\d{0,30}|0x[\da-f]{1,30})$/i.exec(text) ?? []
  return digits === undefined ? undefined : BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign ? -1n : 1n)
}

/** Returns the bytes that the text between a literal's quotes stands for. */
export function unescapeBytes(text: string): Buffer {
  const toByteString = (characters: string): string => Buffer.from(characters).toString('latin1')
  const bytes = toByteString(text).replace(ESCAPE, (escape, code: string) => {
    if (/^[0-7]/.test(code)) return String.fromCharCode(parseInt(code, 8))
    if (/^x./i.test(code)) return String.fromCharCode(parseInt(code.slice(1), 16))
    if (/^u./i.test(code)) {
      return toByteString(String.fromCodePoint(...code.split('\\').map((unit) => parseInt(unit.slice(1), 16))))
    }
    if (code === '' || !ESCAPE_LETTERS.includes(code)) throw new InvalidSchemaError(`invalid escape ${quote(escape)}`)
    return ESCAPED_CHARACTERS.charAt(ESCAPE_LETTERS.indexOf(code))
  })
  return Buffer.from(bytes, 'latin1')
}

/** Escapes bytes as protoc does in a default value. */
export function escapeBytes(bytes: Buffer): string {
  return bytes
    .toString('latin1')
    .replace(/["'\\]|[^ -~]/g, (byte) =>
      /[\n\r\t"'\\]/.test(byte)
        ? `\\${ESCAPE_LETTERS.charAt(ESCAPED_CHARACTERS.indexOf(byte))}`
        : `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`
    )
}

export function printString(text: string): string {
  return `"${text.replace(/["\\\p{Cc}]/gu, (character) => escapeBytes(Buffer.from(character)))}"`
}

export function printBytes(bytes: Buffer): string {
  return isUtf8(bytes) ? printString(bytes.toString()) : `"${escapeBytes(bytes)}"`
}
