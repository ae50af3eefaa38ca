// The fast path of record validation, for records without headers whose varints have one or two bytes. It keeps its
// position in a local variable and checks the bounds once, which is several times faster than `RecordCursor`.

import type { RecordCursor } from './record-cursor.ts'

/** The zig-zag encoding of -1, the length of a null key or value. */
const NULL_LENGTH = 1
/** Two bytes encode only values below this, so a larger result means that the varint continues. */
const TWO_BYTE_LIMIT = 1 << 14

/**
 * Skips the record at the cursor and returns its timestamp delta, if the record is simple and valid. Otherwise returns
 * undefined without moving the cursor. Except for the timestamp delta, the fields stay zig-zag encoded.
 */
export function walkSimpleRecord(
  cursor: RecordCursor,
  index: number,
  bytesMax: number,
  needsKey: boolean
): number | undefined {
  const { bytes } = cursor
  // A read past the end of `bytes` yields undefined. `at` never decreases, so the final bounds check then fails.
  let at = cursor.at
  let length = bytes[at++]!
  if (length >= 0x80) length += (bytes[at++]! << 7) - 0x80
  if (length >= TWO_BYTE_LIMIT || (length & 1) !== 0 || length >> 1 > bytesMax) return undefined
  const end = at + (length >> 1)
  // Skip the attributes.
  at++
  let time = bytes[at++]!
  if (time >= 0x80) time += (bytes[at++]! << 7) - 0x80
  let offsetDelta = bytes[at++]!
  if (offsetDelta >= 0x80) offsetDelta += (bytes[at++]! << 7) - 0x80
  if ((time | offsetDelta) >= TWO_BYTE_LIMIT || offsetDelta !== 2 * index) return undefined
  // A key or value whose length has more than two bytes ends after `end`.
  let key = bytes[at++]!
  if (key >= 0x80) key += (bytes[at++]! << 7) - 0x80
  if ((key & 1) !== 0 && (key !== NULL_LENGTH || needsKey)) return undefined
  at += key >> 1
  let value = bytes[at++]!
  if (value >= 0x80) value += (bytes[at++]! << 7) - 0x80
  if ((value & 1) !== 0 && value !== NULL_LENGTH) return undefined
  at += value >> 1
  if (at + 1 !== end || end > cursor.end || bytes[at] !== 0) return undefined
  cursor.at = end
  return (time >> 1) ^ -(time & 1)
}
