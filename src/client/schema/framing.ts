// Reads and writes the bytes by which a key or value names its schema: a prefix, or a header beside a bare payload.

import { bufferOf } from '../../lib/base/bytes.ts'
import type { RecordWalker } from '../../lib/records/record.ts'
import type { EncodedRecord, RecordPart } from './decoder-types.ts'

const MAGIC_ID = 0
const MAGIC_GUID = 1
const ID_PREFIX_BYTES = 5
const GUID_PREFIX_BYTES = 17
export const HEADERS = { key: '__key_schema_id', value: '__value_schema_id' }
const HEADER_SUFFIX = '_schema_id'

/** A schema's id or GUID. */
export type SchemaKey = number | string

export interface Frame {
  readonly schemaKey: SchemaKey
  /** Starts with the message indexes if the schema is a Protobuf schema. */
  readonly payload: Uint8Array
}

/** Returns undefined if the key or value is null or names no schema. A valid header takes precedence over a prefix. */
export function readFrame(record: EncodedRecord, part: RecordPart): Frame | undefined {
  const bytes = record[part]
  if (bytes === null) return undefined
  const header = record.headers.findLast(({ key }) => key === HEADERS[part])?.value
  const frame = header ? (readGuidPrefix(header) ?? readIdPrefix(header)) : undefined
  if (frame === undefined) return readIdPrefix(bytes)
  return { ...frame, payload: frame.payload.length === 0 ? bytes : Buffer.concat([frame.payload, bytes]) }
}

/** Returns false only if no record of a batch names a schema. `content` holds its uncompressed records. */
export function mayNameSchema(walker: RecordWalker, content: Uint8Array): boolean {
  const { bytes } = walker
  const hasPrefix = (start: number, end: number) =>
    end - start >= ID_PREFIX_BYTES && start >= 0 && bytes[start] === MAGIC_ID
  let isFound = false
  let hasHeaders = false
  while (!isFound && walker.next()) {
    isFound = hasPrefix(walker.keyStart, walker.keyEnd) || hasPrefix(walker.valueStart, walker.valueEnd)
    hasHeaders ||= walker.headerCount > 0
  }
  walker.rewind()
  return isFound || (hasHeaders && bufferOf(content).includes(HEADER_SUFFIX))
}

export function readIdPrefix(bytes: Uint8Array): Frame | undefined {
  if (bytes[0] !== MAGIC_ID || bytes.length < ID_PREFIX_BYTES) return undefined
  const id = bufferOf(bytes).readInt32BE(1)
  return id < 0 ? undefined : { schemaKey: id, payload: bytes.subarray(ID_PREFIX_BYTES) }
}

function readGuidPrefix(bytes: Uint8Array): Frame | undefined {
  if (bytes[0] !== MAGIC_GUID || bytes.length < GUID_PREFIX_BYTES) return undefined
  const hex = bufferOf(bytes).toString('hex', 1, GUID_PREFIX_BYTES)
  return {
    schemaKey: hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
    payload: bytes.subarray(GUID_PREFIX_BYTES)
  }
}

export function writeFrame(id: number, payload: Uint8Array): Uint8Array {
  const bytes = Buffer.allocUnsafe(ID_PREFIX_BYTES + payload.length)
  bytes[0] = MAGIC_ID
  bytes.writeInt32BE(id, 1)
  bytes.set(payload, ID_PREFIX_BYTES)
  return bytes
}
