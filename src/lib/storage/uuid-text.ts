// Converts UUIDs between their in-memory form (32 hex digits) and the form that Kafka uses in files (base64url).

const HEX = /^[0-9a-f]{32}$/
const BASE64_URL = /^[A-Za-z0-9_-]{22}$/

/** Converts an id of 32 hex digits to base64url. */
export function uuidText(id: string): string {
  return Buffer.from(id, 'hex').toString('base64url')
}

/** Parses an id stored as base64url or, in format version 1, as hex digits. Returns undefined for any other text. */
export function parseUuidText(text: string): string | undefined {
  if (HEX.test(text)) return text
  return BASE64_URL.test(text) ? Buffer.from(text, 'base64url').toString('hex') : undefined
}
