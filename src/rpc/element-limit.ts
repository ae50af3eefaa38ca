// Limits the elements of a request before it is decoded: an element takes one or two bytes of a message, but about a
// hundred bytes of memory and a microsecond to decode.

import protobuf from 'protobufjs'

import { WireReader } from './wire-reader.ts'

export const ELEMENTS_MAX = 500_000
const LENGTH_DELIMITED = 2
const CONTINUATION_BIT = 0x80

/**
 * Throws RangeError when the message is malformed or has too many elements, those of nested messages included. An
 * element is an item of a repeated field, an unknown field, or a further occurrence of a singular field.
 */
export function checkElementCount(type: protobuf.Type, bytes: Uint8Array): void {
  if (bytes.length <= ELEMENTS_MAX) return
  let count: number
  try {
    count = countElements(type, new WireReader(bytes), bytes.length)
  } catch (error) {
    // protobufjs also throws Error for malformed bytes.
    throw new RangeError(`${type.name}: ${(error as Error).message}`, { cause: error })
  }
  if (count > ELEMENTS_MAX) {
    throw new RangeError(`${type.name}: more than ${ELEMENTS_MAX} elements in one request: send less at a time`)
  }
}

/** Stops counting once the limit is exceeded. No message type contains itself, so the recursion is shallow. */
function countElements(type: protobuf.Type, reader: WireReader, end: number): number {
  let count = 0
  /** One bit for each field number; every message has fewer than 32. */
  let seen = 0
  while (reader.pos < end && count <= ELEMENTS_MAX) {
    const tag = reader.uint32()
    const [id, wireType] = [tag >>> 3, tag & 7]
    const field = type.fieldsById[id]
    if (field === undefined || field.repeated || (seen & (1 << id)) !== 0) count++
    seen |= 1 << id
    if (field === undefined || wireType !== LENGTH_DELIMITED) {
      reader.skipType(wireType)
      continue
    }
    const size = reader.uint32()
    const fieldEnd = reader.pos + size
    if (fieldEnd > end) throw new RangeError(`${field.name} ends beyond its message`)
    if (field.resolvedType instanceof protobuf.Type) count += countElements(field.resolvedType, reader, fieldEnd)
    else if (isPacked(field)) count += countVarints(reader, fieldEnd)
    reader.pos = fieldEnd
  }
  return count
}

function isPacked({ repeated, type }: protobuf.Field): boolean {
  return repeated && type !== 'string' && type !== 'bytes'
}

function countVarints({ buf, pos }: WireReader, end: number): number {
  let count = 0
  for (let at = pos; at < end; at++) if (buf[at]! < CONTINUATION_BIT) count++
  return count
}
