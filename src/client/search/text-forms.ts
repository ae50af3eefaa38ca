// Handles the different ways to store the same text: with JSON escapes, and with composed or decomposed accents.

const BACKSLASH = 0x5c
const LETTER_U = 0x75
/** Matches the characters that JSON can escape without `\u`. */
const HAS_SHORT_ESCAPE = /["\\/\p{Cc}]/u
const SHORT_ESCAPES = new Map([...Buffer.from('"\\/bfnrt')].map((byte, at) => [byte, '"\\/\b\f\n\r\t'.charCodeAt(at)]))
/** The value of each byte as a hexadecimal digit, or NaN. */
const HEX = Array.from({ length: 256 }, (_, byte) => Number.parseInt(String.fromCharCode(byte), 16))
const UNICODE_ESCAPE_BYTES = 6

export function unicodeForms(text: string): readonly string[] {
  return [...new Set([text, text.normalize('NFC'), text.normalize('NFD')])]
}

/** Upper case is used because the lower case of a Greek sigma depends on its position in the word. */
export function foldCase(text: string): string {
  return text.toUpperCase()
}

/** Returns bytes that every escaped spelling of `text` contains. */
export function escapePrefix(text: string): Buffer {
  return Buffer.from(HAS_SHORT_ESCAPE.test(text) ? '\\' : '\\u')
}

/** Returns a copy in which JSON's escape sequences are decoded to UTF-8. The input need not be valid JSON or UTF-8. */
export function decodeEscapes(bytes: Buffer): Buffer {
  const decoded = Buffer.allocUnsafe(bytes.length)
  let length = 0
  for (let at = 0; at < bytes.length;) {
    const unit = escapedUnitAt(bytes, at)
    if (Number.isNaN(unit)) {
      const short = bytes[at] === BACKSLASH ? SHORT_ESCAPES.get(bytes[at + 1] ?? 0) : undefined
      decoded[length++] = short ?? bytes[at]!
      at += short === undefined ? 1 : 2
      continue
    }
    const low = unit >> 10 === 0xd800 >> 10 ? escapedUnitAt(bytes, at + UNICODE_ESCAPE_BYTES) : 0
    const character = low >> 10 === 0xdc00 >> 10 ? String.fromCharCode(unit, low) : String.fromCharCode(unit)
    length += decoded.write(character, length)
    at += character.length * UNICODE_ESCAPE_BYTES
  }
  return decoded.subarray(0, length)
}

/** Returns the UTF-16 code unit of the `\uXXXX` at `start`, or NaN if there is none. */
function escapedUnitAt(bytes: Buffer, start: number): number {
  if (bytes[start] !== BACKSLASH || bytes[start + 1] !== LETTER_U) return NaN
  let unit = 0
  for (let at = start + 2; at < start + UNICODE_ESCAPE_BYTES; at++) unit = 16 * unit + HEX[bytes[at] ?? 0]!
  return unit
}
