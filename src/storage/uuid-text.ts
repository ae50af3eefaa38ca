// Ids in files, as Kafka writes them: 16 bytes as base64url. In memory they are 32 hex digits.

const HEX = /^[0-9a-f]{32}$/
const BASE64_URL = /^[A-Za-z0-9_-]{22}$/

/** `id`: 32 hex digits. */
export function uuidText(id: string): string {
  return Buffer.from(id, 'hex').toString('base64url')
}

/** The id in a file. Format v1 (commit 53e3f92) has the hex digits. Undefined for a text that is neither. */
export function parseUuidText(text: string): string | undefined {
  if (HEX.test(text)) return text
  return BASE64_URL.test(text) ? Buffer.from(text, 'base64url').toString('hex') : undefined
}
