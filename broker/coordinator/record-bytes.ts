// Encodes and decodes the keys and values of coordinator records: a version number followed by that version's fields.

import { type ByteReader, concat } from '../../src/lib/base/bytes.ts'
import { codecFor, startDecoding, UNLIMITED } from '../../src/lib/kafka/message-codec.ts'
import { PartsWriter } from '../../src/lib/kafka/parts-writer.ts'
import type { Shape } from '../../src/lib/kafka/schema.ts'

const SPARE_BYTES_MAX = 4_096
/** The writer is reused, because allocating its buffer takes longer than encoding a committed offset. */
let spare: PartsWriter | undefined

export function writeVersioned(version: number, shape: Shape, fields: unknown, flexible: boolean): Uint8Array {
  const to = spare ?? new PartsWriter()
  spare = undefined
  to.small.int16(version)
  codecFor(shape, { version, flexible }).write(to, fields)
  const parts = to.finish()
  if (parts.length === 1 && to.length <= SPARE_BYTES_MAX) {
    to.small.clear()
    spare = to
  }
  return concat(parts)
}

/** Decodes the fields of a key or value. `reader` must be positioned after the version number. */
export function readFields(
  shape: Shape,
  version: number,
  flexible: boolean,
  reader: ByteReader
): Record<string, unknown> {
  // Every record that was written must be loadable, so the element count is limited only by the record's size.
  const source = startDecoding(reader, false, UNLIMITED)
  return codecFor(shape, { version, flexible }).read(source) as Record<string, unknown>
}
