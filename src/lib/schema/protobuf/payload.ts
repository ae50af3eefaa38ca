// A payload: the message indexes, which are the path to the message's type in its file, and then the message.

import { isDeepStrictEqual } from 'node:util'

import type { DescFile, DescMessage } from '@bufbuild/protobuf'
import { nestedTypes } from '@bufbuild/protobuf/reflect'
import { BinaryReader, BinaryWriter, type WireType } from '@bufbuild/protobuf/wire'

import { getOrCreate } from '../../base/maps.ts'
import { isError } from '../../base/realms.ts'
import { InvalidValueError, quote } from '../errors.ts'
import type { EncodeOptions, NamedValue } from '../format.ts'
import { MAX_SCHEMA_DEPTH, MAX_VALUE_DEPTH } from '../limits.ts'
import type { CompiledSchema } from './compile.ts'
import { standardRow } from './csv-row.ts'
import { type DecodedMessage, Decoder } from './decode.ts'
import { Encoder } from './encode.ts'
import { acceptsWireType, layoutOf } from './layout.ts'
import { messagesAtIndex, messagesInIndexOrder } from './map-entries.ts'
import { LimitError } from './traversal.ts'

/** A smaller first byte would be the tag of field 0, so it can only be the number of indexes. */
const MIN_TAG = 8
const MAX_READINGS = 100
const NAME_THE_TYPE = 'name its type with --schema-message or --key-schema-message, or with messageName in the SDK'

/** One way to read a payload. */
interface Reading {
  readonly type: DescMessage
  readonly start: number
}

interface Choice {
  readonly reading: Reading
  readonly named: NamedValue
}

const prefixes = new WeakMap<DescMessage, Uint8Array>()

export function encodePayload(
  file: DescFile,
  schema: CompiledSchema,
  value: unknown,
  options: EncodeOptions
): Uint8Array {
  const type = options.messageName === undefined ? firstMessage(file) : findByName(file, schema, options.messageName)
  const prefix = getOrCreate(prefixes, type, () => {
    const indexes = indexesOf(type, schema)
    const writer = new BinaryWriter()
    for (const number of type === file.messages[0] ? [0] : [indexes.length, ...indexes]) writer.sint32(number)
    return writer.finish()
  })
  const input = options.fromText ? standardRow(type, value) : value
  const message = new Encoder(schema.registry, options.fromText ?? false).encode(type, input)
  const payload = new Uint8Array(prefix.length + message.length)
  payload.set(prefix)
  payload.set(message, prefix.length)
  return payload
}

/** Nearly all payloads have one reading. */
export function decodePayload(
  file: DescFile,
  schema: CompiledSchema,
  payload: Uint8Array,
  messageName: string | undefined
): NamedValue {
  const expected = messageName === undefined ? undefined : findByName(file, schema, messageName)
  const read = (unindexed: readonly DescMessage[]): Reading[] =>
    listReadings(file, schema, payload, { expected, unindexed })
  if ((payload[0] ?? MIN_TAG) < MIN_TAG) return decodeReadings(schema, payload, read([])).named
  // @kafkajs/confluent-schema-registry writes no indexes.
  if (expected) return decodeReadings(schema, payload, read([expected])).named
  const types = possibleTypes(file, schema, payload)
  const standalone = standaloneTypes(file)
  const part = types.find((type) => !standalone.has(type))
  // Confluent's deserializers obey indexes, and default to the first message. Such a record must not fail because it
  // resembles a part.
  const defined =
    part && tryDecode(() => decodeReadings(schema, payload, read(types.filter((type) => standalone.has(type)))))
  if (!defined || (defined.reading.start === 0 && defined.reading.type !== file.messages[0]))
    return decodeReadings(schema, payload, read(types)).named
  const doubt = `the payload, read as ${defined.reading.type.typeName}, may be ${part.typeName} without message indexes`
  return { ...defined.named, warning: `${doubt}; ${NAME_THE_TYPE}` }
}

function tryDecode(decode: () => Choice): Choice | undefined {
  try {
    return decode()
  } catch (error) {
    if (error instanceof LimitError || !(error instanceof InvalidValueError)) throw error
    return undefined
  }
}

const standaloneTypesByFile = new WeakMap<DescFile, Set<DescMessage>>()

/** Returns the first message, and the other top-level messages that are not part of another one. */
function standaloneTypes(file: DescFile): Set<DescMessage> {
  return getOrCreate(standaloneTypesByFile, file, () => {
    const fields = [...nestedTypes(file)].flatMap((type) => (type.kind === 'message' ? type.fields : []))
    const parts = new Set(fields.filter(({ message, parent }) => message !== parent).map(({ message }) => message))
    return new Set(file.messages.filter((type, index) => index === 0 || !parts.has(type)))
  })
}

/** The readings that explain every field must agree. */
function decodeReadings(schema: CompiledSchema, payload: Uint8Array, readings: readonly Reading[]): Choice {
  if (readings.length > MAX_READINGS) {
    throw new InvalidValueError(
      `the payload has ${readings.length} possible types, and the limit is ${MAX_READINGS}; ${NAME_THE_TYPE}`
    )
  }
  const decoder = new Decoder(schema.registry)
  const results: (DecodedMessage & Reading)[] = []
  let failure: unknown
  for (const { type, start } of readings) {
    try {
      const { value, hasUnknownFields } = decoder.decode(type, payload.subarray(start))
      if (start > 0 || !hasUnknownFields) results.push({ type, start, value, hasUnknownFields })
      else
        failure ??= new InvalidValueError(
          `the payload has no message indexes, and has fields that ${type.typeName} does not declare`
        )
    } catch (error) {
      if (error instanceof LimitError) throw error
      failure ??= error
    }
  }
  const complete = results.filter(({ hasUnknownFields }) => !hasUnknownFields)
  const [result, ...others] = complete.length > 0 ? complete : results
  if (!result) throw failure
  const rival = others.find(({ value }) => !isDeepStrictEqual(value, result.value))
  if (!rival) {
    const named = {
      value: result.value,
      ...(result.hasUnknownFields && { hasUnknownFields: true }),
      ...(others.every(({ type }) => type === result.type) && { messageName: result.type.typeName })
    }
    return { reading: result, named }
  }
  const cause =
    readings[0]!.start > 0
      ? 'serializers disagree on whether maps count in message indexes'
      : 'it has no message indexes'
  throw new InvalidValueError(
    `the payload fits both ${result.type.typeName} and ${rival.type.typeName}, and ${cause}; ${NAME_THE_TYPE}`
  )
}

function listReadings(
  file: DescFile,
  schema: CompiledSchema,
  payload: Uint8Array,
  { expected, unindexed }: { expected: DescMessage | undefined; unindexed: readonly DescMessage[] }
): Reading[] {
  if (payload[0] === 0 && !expected) return [{ type: firstMessage(file), start: 1 }]
  const reader = new BinaryReader(payload)
  const indexes = readIndexes(reader)
  const [first = -1, ...rest] = indexes
  let types = first < 0 ? [] : file.messages.slice(first, first + 1)
  for (const index of rest) types = types.flatMap((type) => messagesAtIndex(type, index, schema.declaredEntries))
  const readings = [
    ...types.filter((type) => type === (expected ?? type)).map((type) => ({ type, start: reader.pos })),
    ...unindexed.map((type) => ({ type, start: 0 }))
  ]
  if (readings.length > 0) return readings
  if (indexes.length === 0) throw new InvalidValueError('the message indexes are malformed')
  const what = expected ? `message ${expected.typeName}` : 'message'
  throw new InvalidValueError(`the schema has no ${what} at the indexes [${indexes.join(', ')}]`)
}

/** Returns the messages that declare all of the payload's outer fields, or else the first, whose error says why not. */
function possibleTypes(file: DescFile, schema: CompiledSchema, payload: Uint8Array): DescMessage[] {
  let layouts = [...nestedTypes(file)]
    .filter((type) => type.kind === 'message')
    .map((type) => layoutOf(type, schema.registry))
  const seen = new Set<number>()
  for (const reader = new BinaryReader(payload); layouts.length > 1 && reader.pos < reader.len;) {
    const tag = skipField(reader)
    if (!tag) return [layouts[0]!.type]
    const [number, wireType] = tag
    if (seen.has(number)) continue
    seen.add(number)
    layouts = layouts.filter(({ slots }) => slots.has(number) && acceptsWireType(slots.get(number)!, wireType))
  }
  return layouts.length > 0 ? layouts.map(({ type }) => type) : [firstMessage(file)]
}

/** Returns the field's tag, or undefined if it is malformed, in which case no type can decode the payload. */
function skipField(reader: BinaryReader): [number, WireType] | undefined {
  try {
    const [number, wireType] = reader.tag()
    reader.skip(wireType, number, MAX_VALUE_DEPTH)
    return [number, wireType]
  } catch (error) {
    // The library reports malformed data with plain errors.
    if (isError(error, TypeError)) throw error
    return undefined
  }
}

/** Returns no indexes if they are malformed. */
function readIndexes(reader: BinaryReader): number[] {
  try {
    const length = reader.sint32()
    if (length === 0) return [0]
    return length > Math.min(MAX_SCHEMA_DEPTH, reader.len) ? [] : Array.from({ length }, () => reader.sint32())
  } catch (error) {
    if (isError(error, RangeError) || (error as Error).message === 'invalid varint') return []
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
