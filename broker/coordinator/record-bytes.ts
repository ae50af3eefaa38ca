// Keys and values of the records of coordinators: a version number, then the fields of that version.

import type { ByteReader } from '../../src/base/bytes.ts'
import { codecFor } from '../../src/kafka/message-codec.ts'
import { PartsWriter } from '../../src/kafka/parts-writer.ts'
import type { Shape } from '../../src/kafka/schema.ts'

export function writeVersioned(version: number, shape: Shape, fields: unknown, flexible: boolean): Uint8Array {
  const to = new PartsWriter()
  to.small.int16(version)
  codecFor(shape, { version, flexible }).write(to, fields)
  const parts = to.finish()
  return parts.length === 1 ? parts[0]! : concat(parts)
}

function concat(parts: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

/** `reader` is behind the version number. */
export function readFields(
  shape: Shape,
  version: number,
  flexible: boolean,
  reader: ByteReader
): Record<string, unknown> {
  // Whatever was written must load, so only the size of the record limits its elements.
  const source = { reader, elementsLeft: Infinity, itemSurcharge: 0, stringBytes: 0, isOneSlice: false }
  return codecFor(shape, { version, flexible }).read(source) as Record<string, unknown>
}
