// A payload: the message indexes, which are the path to the message's type in its file, and then the message.

import type { DescFile, DescMessage } from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'
import { BinaryReader, BinaryWriter } from '@bufbuild/protobuf/wire'

import { InvalidValueError, quote } from '../errors.ts'
import type { EncodeOptions } from '../format.ts'
import { MAX_SCHEMA_DEPTH } from '../limits.ts'
import type { SchemaValue } from '../value.ts'
import type { CompiledSchema } from './compile.ts'
import { decodeMessage } from './decode.ts'
import { Encoder } from './encode.ts'
import { messagesInIndexOrder } from './map-entries.ts'

/** A smaller first byte would be the tag of field 0, so it can only be the number of indexes. */
const MIN_TAG = 8

/** One way to read a payload. */
interface Reading {
  readonly type: DescMessage
  readonly start: number
}

export function encodePayload(
  file: DescFile,
  schema: CompiledSchema,
  value: unknown,
  options: EncodeOptions
): Uint8Array {
  const type = options.messageName === undefined ? firstMessage(file) : findByName(file, schema, options.messageName)
  const indexes = indexesOf(type, schema)
  const writer = new BinaryWriter()
  for (const number of type === file.messages[0] ? [0] : [indexes.length, ...indexes]) writer.sint32(number)
  new Encoder(writer, schema.registry).encode(type, value, options.fromText ?? false)
  return writer.finish()
}

/** Prefers the reading that explains every field. Nearly all payloads have only one. */
export function decodePayload(file: DescFile, schema: CompiledSchema, payload: Uint8Array): SchemaValue {
  let partial: SchemaValue | undefined
  let failure: Error | undefined
  for (const { type, start } of listReadings(file, schema, payload)) {
    try {
      const { value, hasUnknownFields } = decodeMessage(type, payload.subarray(start), schema.registry)
      if (!hasUnknownFields) return value
      if (start > 0) partial ??= value
    } catch (error) {
      failure ??= error as Error
    }
  }
  if (partial !== undefined) return partial
  throw (
    failure ??
    new InvalidValueError(
      `the payload has no message indexes, and has fields that ${firstMessage(file).typeName} does not declare`
    )
  )
}

function listReadings(file: DescFile, schema: CompiledSchema, payload: Uint8Array): Reading[] {
  if (payload[0] === 0) return [{ type: firstMessage(file), start: 1 }]
  const reader = new BinaryReader(payload)
  const indexes = readIndexes(reader)
  const [first = -1, ...rest] = indexes
  const follow = (nestedOf: (type: DescMessage) => readonly { name: string }[]): DescMessage | undefined =>
    rest.reduce(
      (type, index) => type && schema.registry.getMessage(`${type.typeName}.${nestedOf(type)[index]?.name ?? ''}`),
      file.messages[first]
    )
  const types = new Set([
    follow((type) => messagesInIndexOrder(type.proto, schema.declaredEntries)),
    // Regardless of the schema, Confluent's Python client counts map entries, and its JavaScript client does not.
    follow((type) => type.proto.nestedType),
    follow((type) => type.nestedMessages)
  ])
  const readings = [...types].flatMap((type) => (type ? [{ type, start: reader.pos }] : []))
  // @kafkajs/confluent-schema-registry writes no indexes.
  if ((payload[0] ?? MIN_TAG) >= MIN_TAG) readings.push({ type: firstMessage(file), start: 0 })
  if (readings.length > 0) return readings
  throw new InvalidValueError(
    indexes.length > 0
      ? `the schema has no message at the indexes [${indexes.join(', ')}]`
      : 'the message indexes are malformed'
  )
}

/** Returns no indexes if they are malformed. */
function readIndexes(reader: BinaryReader): number[] {
  try {
    const length = reader.sint32()
    return length > Math.min(MAX_SCHEMA_DEPTH, reader.len) ? [] : Array.from({ length }, () => reader.sint32())
  } catch (error) {
    if (error instanceof RangeError || (error as Error).message === 'invalid varint') return []
    throw error
  }
}

function indexesOf(type: DescMessage, schema: CompiledSchema): number[] {
  const index = messagesInIndexOrder((type.parent ?? type.file).proto, schema.declaredEntries).indexOf(type.proto)
  return type.parent ? [...indexesOf(type.parent, schema), index] : [index]
}

function firstMessage(file: DescFile): DescMessage {
  const [type] = file.messages
  if (!type) throw new InvalidValueError('the schema declares no message')
  return type
}

/** The package may be omitted. */
function findByName(file: DescFile, schema: CompiledSchema, name: string): DescMessage {
  const type = [name.replace(/^\./, ''), `${file.proto.package}.${name}`]
    .map((each) => schema.registry.getMessage(each))
    .find((each) => each?.file === file)
  if (type) return type
  const names = [...nestedTypes(file)]
    .filter(({ kind }) => kind === 'message')
    .slice(0, 10)
    .map(({ typeName }) => typeName)
  throw new InvalidValueError(
    `the schema has no message ${quote(name)}; its messages include ${names.join(', ') || 'none'}`
  )
}
