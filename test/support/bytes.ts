// Converts between strings and UTF-8 bytes, so that tests can use readable keys and values.

import type { ResponsePart } from '../../src/lib/base/file-range.ts'

export function bytes(content: string): Uint8Array {
  return new TextEncoder().encode(content)
}

export function text(content: Uint8Array): string {
  return new TextDecoder().decode(content)
}

/** Joins the parts of a response that has no file ranges. */
export function joinParts(parts: readonly ResponsePart[]): Buffer {
  return Buffer.concat(parts as readonly Uint8Array[])
}
