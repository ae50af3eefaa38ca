// The JSON members that describe a decoded key or value, in `weir consume --decode` and in the console's downloads.

import type { DecodedSchema, RecordPart, UndecodablePart } from './decoder-types.ts'

/** Returns a member such as `"valueSchema":{…}`, from which `weir produce --jsonl` takes the Protobuf message. */
export function schemaMember(
  name: RecordPart,
  { hasUnknownFields, messageName, schemaId, type, warning }: DecodedSchema
): string {
  return `"${name}Schema":${JSON.stringify({ id: schemaId, type, message: messageName, hasUnknownFields, warning })}`
}

/** Returns a member such as `"valueError":{…}`. */
export function errorMember(name: RecordPart, { problem, reason, schemaId }: UndecodablePart): string {
  return `"${name}Error":${JSON.stringify({ code: problem, schemaId, message: reason })}`
}
