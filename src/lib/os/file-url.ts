// Converts between a directory and the `file:` URL of a bucket. A Windows share is `file:////server/share` (RFC 8089,
// appendix E.3.2), because a URL with a host is more often a mistyped path.

import { posix, sep, win32 } from 'node:path'

import { ObjectStoreError } from '../ports.ts'

const IS_WINDOWS = sep === win32.sep
/** The characters that a URL parser would interpret or drop. It also reads `/C|` as a drive. */
const SPECIAL = /[%#?\\\p{Cc}\u2028\u2029]| $|(?<=^\/[a-zA-Z])\|/gu

/**
 * Unlike `pathToFileURL`, this leaves spaces and non-ASCII characters as they are. A cluster compares the URL with the
 * one that an earlier release has stored.
 */
export function urlOfDirectory(dir: string, isWindows = IS_WINDOWS): string {
  const path = isWindows ? withSlashes(win32.resolve(dir)) : posix.resolve(dir)
  return `file://${path.replace(/\/$/, '').replace(SPECIAL, encodeURIComponent)}`
}

function withSlashes(path: string): string {
  const plain = path.replace(/^\\\\\?\\(UNC\\)?/, (_prefix, share?: string) => (share === undefined ? '' : '\\\\'))
  return plain.replaceAll('\\', '/').replace(/^(?!\/)/, '/')
}

/** `url` must have passed `bucketUrlFault`. Throws ObjectStoreError if it names no directory on this platform. */
export function directoryOfUrl(url: string, isWindows = IS_WINDOWS): string {
  const path = new URL(url).pathname.replace(/(%[0-9a-f]{2})+/gi, (escapes) =>
    Buffer.from(escapes.replaceAll('%', ''), 'hex').toString()
  )
  if (!isWindows) return posix.resolve(path)
  if (/^\/[a-z]:(\/|$)/i.test(path)) return win32.resolve(`${path.slice(1)}/`)
  if (/^\/\/[^/]+\/[^/]/.test(path)) return win32.resolve(path)
  throw new ObjectStoreError(
    'denied',
    `${url} has no drive or share: expected file:///C:/directory or file:////server/share/directory`
  )
}
