// The format of small files that hold a line of JSON with a version, followed by a line with its CRC-32C.

import { crc32c } from '../records/crc32c.ts'

export function encodeCheckedJson(version: number, fields: object): string {
  return withChecksum(JSON.stringify({ version, ...fields }))
}

/** Returns undefined if the text is corrupt or has another version. */
export function decodeCheckedJson(version: number, text: string): unknown {
  const json = text.split('\n', 1)[0]!
  return json.startsWith(`{"version":${version},`) && text === withChecksum(json) ? JSON.parse(json) : undefined
}

function withChecksum(json: string): string {
  return `${json}\n${crc32c(new TextEncoder().encode(json))}\n`
}
