// Compiles a message schema (see schema.ts) into a reader and a writer for one version.
//
// The reader never allocates memory based only on a length or count that a message declares. It checks each count
// against the remaining bytes. It also limits the total number of list elements and unknown tagged fields per message.

import { assert } from '../base/assert.ts'
import type { ResponsePart } from '../base/file-range.ts'
import type { ByteReader } from '../base/bytes.ts'
import { PartsWriter } from './parts-writer.ts'
import { NO_UUID, type AnyField, type Shape, type FieldType } from './schema.ts'

/**
 * The maximum total number of list elements in one message. An element can take as little as two bytes on the wire, but
 * about 100 bytes in memory.
 */
export const ELEMENTS_MAX = 200_000
/**
 * The maximum total size of the strings in one request. Unlike records, strings are decoded, hashed and often repeated
 * in the response.
 */
const TEXT_BYTES_MAX = 16 * 1024 * 1024
export const TAGGED_FIELDS_MAX = 64
const STRING_BYTES_MAX = 32_767
/** Each field caches its last decoded string for reuse, if the string has at most this many bytes. */
const CACHED_STRING_BYTES_MAX = 255
/**
 * Matches request fields that hold the name of a topic, user or setting. A valid name is rarely longer than
 * `NAME_LENGTH_MAX`.
 */
const NAME_FIELD = /^(name|topic|(topic|subscribedTopic|resource|entity)Names?|entityType|key)$/
const NAME_LENGTH_MAX = 255
/**
 * A name that is longer than `NAME_LENGTH_MAX` counts toward `ELEMENTS_MAX` as `length / NAME_LENGTH_PER_ELEMENT`
 * elements.
 */
const NAME_LENGTH_PER_ELEMENT = 8
const SHORT_TEXT_LENGTH = 16
const UUID_BYTES = 16
const encoder = new TextEncoder()
/** Reused for every string, because allocating a buffer takes longer than encoding. */
const encodedString = new Uint8Array(STRING_BYTES_MAX)

export interface MessageLimits {
  readonly elements: number
  readonly textBytes: number
}

const DEFAULT_LIMITS: MessageLimits = { elements: ELEMENTS_MAX, textBytes: TEXT_BYTES_MAX }
export const UNLIMITED: MessageLimits = { elements: Infinity, textBytes: Infinity }
/**
 * The limits for requests that change the settings of many topics. MirrorMaker 2 lists every setting of every topic in
 * one request, including those that have their default value.
 */
export const SETTINGS_LIMITS: MessageLimits = { elements: 1_000_000, textBytes: 2 * TEXT_BYTES_MAX }
/** Beyond `ELEMENTS_MAX`, a message needs this many bytes per element, so that a small one cannot take much memory. */
const ELEMENT_BYTES_MIN = 16

export interface DecodeState {
  readonly reader: ByteReader
  readonly elementsMax: number
  readonly textBytesMax: number
  elements: number
  /** The number of extra elements to count toward `ELEMENTS_MAX` for each entry of the next list. See `chargeName`. */
  itemSurcharge: number
  /** The total size of the strings decoded so far. */
  stringBytes: number
  /** If true, decoding fails with EXCEEDS_ONE_SLICE if the message exceeds `SLICE_ELEMENTS` or `SLICE_BYTES`. */
  readonly isOneSlice: boolean
}

/**
 * The limits of a slice, which is the part of a large message that is decoded or encoded in one event loop iteration. A
 * slice takes a few milliseconds.
 */
export const SLICE_ELEMENTS = 5_000
export const SLICE_BYTES = 256 * 1024
export const EXCEEDS_ONE_SLICE = 'message is too large to decode in one event loop iteration'

export interface KafkaCodec {
  /** The encoded size of the smallest possible value. */
  readonly minBytes: number
  /** Decodes a value. If decoding fails, it sets `reader.fault` and the result is meaningless. */
  read(from: DecodeState): unknown
  /** Throws RangeError when the value is out of range for its type. */
  write(to: PartsWriter, value: unknown): void
  /** The internal structure of a list, or of a struct that contains a list. Used by sliced-codec.ts. */
  readonly list?: { readonly element: KafkaCodec; readCount(from: DecodeState): number; readonly length: LengthCodec }
  readonly struct?: StructParts | undefined
}

export interface StructParts {
  readonly members: readonly FieldCodec[]
  readonly blank: Readonly<Record<string, unknown>>
  readTags(from: DecodeState, value: Record<string, unknown>): void
  writeTags(to: PartsWriter, value: Readonly<Record<string, unknown>>): void
}

export interface CodecVersion {
  readonly version: number
  readonly flexible: boolean
  readonly isRequest?: boolean
}

export function startDecoding(reader: ByteReader, isOneSlice = false, limits = DEFAULT_LIMITS): DecodeState {
  const forSize = Math.max(ELEMENTS_MAX, Math.floor(reader.remaining / ELEMENT_BYTES_MIN))
  const elementsMax = limits === UNLIMITED ? Infinity : Math.min(limits.elements, forSize)
  return {
    reader,
    elementsMax,
    textBytesMax: limits.textBytes,
    elements: 0,
    itemSurcharge: 0,
    stringBytes: 0,
    isOneSlice
  }
}

function chargeElements(from: DecodeState, count: number): void {
  const { elementsMax, reader } = from
  from.elements += count
  if (from.elements > elementsMax) reader.fail(`the message has more than ${elementsMax} elements`)
  else if (count > ELEMENTS_MAX && elementsMax < Infinity) reader.fail(`a list has more than ${ELEMENTS_MAX} elements`)
  if (from.isOneSlice && from.elements > SLICE_ELEMENTS) reader.fail(EXCEEDS_ONE_SLICE)
}

const compiled = new WeakMap<Shape, KafkaCodec[]>()

/**
 * Returns the cached codec of `shape` for a version, compiling it on first use. The cache is keyed by version only, so
 * `at.flexible` must always be the same for a given shape and version.
 */
export function codecFor(shape: Shape, at: CodecVersion): KafkaCodec {
  let versions = compiled.get(shape)
  if (versions === undefined) compiled.set(shape, (versions = []))
  return (versions[at.version] ??= compile(shape, at))
}

/** Compiles the codec of a struct, which is either a whole message or a nested value. */
export function compile(shape: Shape, at: CodecVersion): KafkaCodec {
  const fields = Object.entries(shape).filter(
    ([, { traits }]) => traits.first <= at.version && at.version <= traits.last
  )
  const isListAfter = (index: number) => fields.slice(index + 1).some(([, { traits }]) => traits.type.kind === 'list')
  const untagged = fields.flatMap(([name, field], index) =>
    field.traits.tag < 0 ? fieldCodecOf(name, field, at, isListAfter(index)) : []
  )
  const tagged = fields
    .filter(([, { traits }]) => traits.tag >= 0)
    .map(([name, field]) => ({ ...fieldCodecOf(name, field, at), tag: field.traits.tag }))
    .sort((a, b) => a.tag - b.tag)
  assert(tagged.length === 0 || at.flexible, 'tagged fields require a flexible version')
  const blank = Object.fromEntries(Object.entries(shape).map(([name, { traits }]) => [name, traits.defaultValue]))
  const hasList = untagged.some(({ codec }) => (codec.list ?? codec.struct) !== undefined)
  return {
    struct: !hasList
      ? undefined
      : {
          members: untagged,
          blank,
          readTags: (from, value) => {
            if (at.flexible) readTagged(from, tagged, value)
          },
          writeTags: (to, value) => {
            if (at.flexible) writeTagged(to, tagged, value)
          }
        },
    minBytes: untagged.reduce((sum, { codec }) => sum + codec.minBytes, at.flexible ? 1 : 0),
    read: (from) => {
      const value: Record<string, unknown> = { ...blank }
      for (const { name, codec } of untagged) value[name] = codec.read(from)
      if (at.flexible) readTagged(from, tagged, value)
      return value
    },
    write: (to, value) => {
      const struct = value as Readonly<Record<string, unknown>>
      for (const member of untagged) member.codec.write(to, valueToWrite(member, struct))
      if (at.flexible) writeTagged(to, tagged, struct)
    }
  }
}

export interface FieldCodec {
  readonly name: string
  readonly codec: KafkaCodec
  readonly nullable: boolean
  /** The value to write in place of undefined, or in place of null if this version does not allow null. */
  readonly defaultValue: unknown
}
interface TaggedFieldCodec extends FieldCodec {
  readonly tag: number
}

export function valueToWrite(
  { defaultValue, name, nullable }: FieldCodec,
  struct: Readonly<Record<string, unknown>>
): unknown {
  const given = struct[name]
  return given === undefined || (given === null && !nullable) ? defaultValue : given
}

function fieldCodecOf(name: string, { traits }: AnyField, at: CodecVersion, precedesList = false): FieldCodec {
  const nullable = at.version >= traits.nullableFrom
  // In versions in which the field cannot be null, its default is the empty value.
  const defaultValue = traits.defaultValue === null && !nullable ? emptyOf(traits.type) : traits.defaultValue
  const onLong =
    at.isRequest === true && NAME_FIELD.test(name)
      ? chargeName(precedesList && traits.type.kind === 'string')
      : undefined
  return { name, codec: codecOf(traits.type, nullable, at, onLong), nullable, defaultValue }
}

/**
 * Counts a long name toward the message's element limit, because request handlers spend time hashing and copying names.
 * If a list of partitions follows a topic name, the name is counted again for each partition, because handlers process
 * the name once per partition.
 */
function chargeName(precedesList: boolean): OnLongString {
  return (from, length) => {
    const elements = Math.ceil(length / NAME_LENGTH_PER_ELEMENT)
    chargeElements(from, elements)
    if (precedesList) from.itemSurcharge = elements
  }
}

function emptyOf(type: FieldType): unknown {
  return type.kind === 'string' ? '' : type.kind === 'bytes' ? new Uint8Array(0) : []
}

function readTagged(from: DecodeState, tagged: readonly TaggedFieldCodec[], value: Record<string, unknown>): void {
  const { reader } = from
  const count = reader.uvarint()
  if (count > TAGGED_FIELDS_MAX) return reader.fail(`too many tagged fields: ${count} (limit ${TAGGED_FIELDS_MAX})`)
  for (let index = 0; index < count; index++) {
    const tag = reader.uvarint()
    const size = reader.uvarint()
    const member = tagged.find((one) => one.tag === tag)
    const end = reader.position + size
    if (member === undefined) chargeElements(from, 1)
    if (member === undefined || size > reader.remaining) {
      reader.skip(size)
      continue
    }
    value[member.name] = member.codec.read(from)
    if (reader.position !== end)
      return reader.fail(`tagged field ${tag} does not match its declared size of ${size} bytes`)
  }
}

/** The writer is reused, because allocating its buffer takes longer than encoding a tagged field. */
let spareWriter: PartsWriter | undefined

function writeTagged(
  to: PartsWriter,
  tagged: readonly TaggedFieldCodec[],
  value: Readonly<Record<string, unknown>>
): void {
  if (tagged.length === 0) return to.small.int8(0)
  const given = tagged.filter(({ name }) => value[name] !== undefined)
  to.small.uvarint(given.length)
  for (const { name, tag, codec } of given) {
    const content = spareWriter ?? new PartsWriter()
    spareWriter = undefined
    codec.write(content, value[name])
    to.small.uvarint(tag)
    to.small.uvarint(content.length)
    for (const part of content.finish()) to.bytes(part)
    if (content.clearIfCopied()) spareWriter = content
  }
}

function codecOf(type: FieldType, nullable: boolean, at: CodecVersion, onLong?: OnLongString): KafkaCodec {
  switch (type.kind) {
    case 'int8':
      return simple(
        1,
        ({ reader }) => reader.int8(),
        ({ small }, value) => {
          small.int8(value as number)
        }
      )
    case 'int16':
      return simple(
        2,
        ({ reader }) => reader.int16(),
        ({ small }, value) => {
          small.int16(value as number)
        }
      )
    case 'uint16':
      return simple(
        2,
        ({ reader }) => reader.int16() & 0xffff,
        ({ small }, value) => {
          small.int16(value as number)
        }
      )
    case 'int32':
      return simple(
        4,
        ({ reader }) => reader.int32(),
        ({ small }, value) => {
          small.int32(value as number)
        }
      )
    case 'int64':
      return simple(
        8,
        ({ reader }) => reader.clampedInt64(),
        ({ small }, value) => {
          small.int64(value as number)
        }
      )
    case 'float64':
      return simple(8, readFloat64, writeFloat64)
    case 'bool':
      return simple(
        1,
        ({ reader }) => reader.int8() !== 0,
        ({ small }, value) => {
          small.int8(Number(value))
        }
      )
    case 'uuid':
      return simple(UUID_BYTES, uuidReader(), uuidWriter())
    case 'string':
      return stringCodec(lengthCodec(at.flexible, 2, nullable), onLong)
    case 'bytes':
      return bytesCodec(lengthCodec(at.flexible, 4, nullable))
    case 'list':
      return listCodec(codecOf(type.of, false, at, onLong), lengthCodec(at.flexible, 4, nullable))
    case 'struct':
      return nullable ? nullableStruct(compile(type.shape, at)) : compile(type.shape, at)
  }
}

function simple(minBytes: number, read: KafkaCodec['read'], write: KafkaCodec['write']): KafkaCodec {
  return { minBytes, read, write }
}

function readFloat64({ reader }: DecodeState): number {
  const bytes = reader.bytes(8)
  return bytes.length < 8 ? 0 : new DataView(bytes.buffer, bytes.byteOffset).getFloat64(0)
}

function writeFloat64({ small }: PartsWriter, value: unknown): void {
  const view = new DataView(new ArrayBuffer(8))
  view.setFloat64(0, value as number)
  small.bytes(new Uint8Array(view.buffer))
}

// ---- lengths ----------------------------------------------------------------------------------------------

/** Reads and writes a length prefix. A length of -1 means null. */
export interface LengthCodec {
  readonly minBytes: number
  read(from: DecodeState): number
  write(to: PartsWriter, length: number): void
}

function lengthCodec(flexible: boolean, width: 2 | 4, nullable: boolean): LengthCodec {
  const checked = (reader: ByteReader, length: number): number => {
    if (length >= 0 || (length === -1 && nullable)) return length
    reader.fail(length === -1 ? 'null in a non-nullable field' : `invalid length ${length}`)
    return 0
  }
  if (flexible) {
    return {
      minBytes: 1,
      read: ({ reader }) => checked(reader, reader.uvarint() - 1),
      write: ({ small }, length) => {
        small.uvarint(length + 1)
      }
    }
  }
  if (width === 2) {
    return {
      minBytes: 2,
      read: ({ reader }) => checked(reader, reader.int16()),
      write: ({ small }, length) => {
        small.int16(length)
      }
    }
  }
  return {
    minBytes: 4,
    read: ({ reader }) => checked(reader, reader.int32()),
    write: ({ small }, length) => {
      small.int32(length)
    }
  }
}

type OnLongString = (from: DecodeState, length: number) => void

function lengthOf(value: { readonly length: number } | null): number {
  return value === null ? -1 : value.length
}

/**
 * Creates a string codec that reuses the previously decoded string if the bytes are the same. Fields often repeat a
 * value, such as the topic name in a coordinator's records. Comparing is faster than decoding and saves memory.
 */
function stringCodec(length: LengthCodec, onLong?: OnLongString): KafkaCodec {
  let last = ''
  return {
    minBytes: length.minBytes,
    read: (from) => {
      const { reader } = from
      const size = length.read(from)
      if (size > STRING_BYTES_MAX) reader.fail(`string of ${size} bytes exceeds the limit of ${STRING_BYTES_MAX}`)
      if (size < 0) return null
      from.stringBytes += size
      if (from.stringBytes > from.textBytesMax)
        reader.fail(`the message has more than ${from.textBytesMax} bytes of text`)
      if (from.isOneSlice && from.stringBytes > SLICE_BYTES) reader.fail(EXCEEDS_ONE_SLICE)
      if (size === last.length && reader.isNext(last)) {
        reader.skip(size)
        return last
      }
      const text = reader.lenientUtf8(size)
      // Cache only ASCII strings, which are the strings whose length equals their size in bytes.
      if (text.length === size && size <= CACHED_STRING_BYTES_MAX) last = text
      else if (text.length > NAME_LENGTH_MAX) onLong?.(from, text.length)
      return text
    },
    write: (to, value) => {
      if (value === null) return length.write(to, -1)
      if (isShortAscii(value as string)) {
        const text = value as string
        length.write(to, text.length)
        for (let at = 0; at < text.length; at++) to.small.int8(text.charCodeAt(at))
        return
      }
      const { read, written } = encoder.encodeInto(value as string, encodedString)
      if (read < (value as string).length) {
        const bytes = encoder.encode(value as string).length
        throw new RangeError(`string of ${bytes} bytes exceeds the limit of ${STRING_BYTES_MAX}`)
      }
      length.write(to, written)
      to.small.bytes(encodedString.subarray(0, written))
    }
  }
}

/** Copying a short ASCII string character by character is faster than calling TextEncoder. */
function isShortAscii(text: string): boolean {
  if (text.length > SHORT_TEXT_LENGTH) return false
  for (let at = 0; at < text.length; at++) if (text.charCodeAt(at) > 0x7f) return false
  return true
}

function bytesCodec(length: LengthCodec): KafkaCodec {
  return {
    minBytes: length.minBytes,
    read: (from) => {
      const size = length.read(from)
      return size < 0 ? null : from.reader.bytes(size)
    },
    write: (to, value) => {
      if (value === null) return length.write(to, -1)
      const parts = value instanceof Uint8Array ? [value] : (value as readonly ResponsePart[])
      length.write(
        to,
        parts.reduce((sum, part) => sum + part.length, 0)
      )
      for (const part of parts) to.bytes(part)
    }
  }
}

function listCodec(element: KafkaCodec, length: LengthCodec): KafkaCodec {
  /** Returns the number of elements, or -1 for a null list. */
  const readCount = (from: DecodeState) => {
    const declared = length.read(from)
    const { itemSurcharge } = from
    from.itemSurcharge = 0
    if (declared < 0) return -1
    const count = from.reader.count(declared, element.minBytes)
    chargeElements(from, count * (1 + itemSurcharge))
    return count
  }
  return {
    list: { element, length, readCount },
    minBytes: length.minBytes,
    read: (from) => {
      const count = readCount(from)
      if (count < 0) return null
      const values: unknown[] = []
      for (let index = 0; index < count && from.reader.fault === undefined; index++) values.push(element.read(from))
      return values
    },
    write: (to, value) => {
      const values = value as readonly unknown[] | null
      length.write(to, lengthOf(values))
      if (values !== null) for (const one of values) element.write(to, one)
    }
  }
}

/** A nullable struct is preceded by one byte, which is 1 if the struct is present and -1 if it is null. */
function nullableStruct(struct: KafkaCodec): KafkaCodec {
  return {
    minBytes: 1,
    read: (from) => (from.reader.int8() < 0 ? null : struct.read(from)),
    write: (to, value) => {
      to.small.int8(value === null ? -1 : 1)
      if (value !== null) struct.write(to, value)
    }
  }
}

// ---- uuid -------------------------------------------------------------------------------------------------

const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'))

/** Creates a UUID reader that reuses the previously decoded string if the bytes are the same. */
function uuidReader(): KafkaCodec['read'] {
  const last = new Uint8Array(UUID_BYTES)
  let text = NO_UUID
  return ({ reader }) => {
    const bytes = reader.bytes(UUID_BYTES)
    if (bytes.length < UUID_BYTES || isSame(bytes, last)) return text
    last.set(bytes)
    text = Array.from(bytes, (byte) => HEX[byte]!).join('')
    return text
  }
}

function isSame(uuid: Uint8Array, other: Uint8Array): boolean {
  for (let at = 0; at < UUID_BYTES; at++) if (uuid[at] !== other[at]) return false
  return true
}

/** Creates a UUID writer that reuses the previously encoded bytes if the string is the same. */
function uuidWriter(): KafkaCodec['write'] {
  const bytes = new Uint8Array(UUID_BYTES)
  let last = NO_UUID
  return ({ small }, value) => {
    const text = value as string
    if (text !== last) {
      for (let at = 0; at < UUID_BYTES; at++) bytes[at] = Number.parseInt(text.slice(2 * at, 2 * at + 2), 16)
      last = text
    }
    small.bytes(bytes)
  }
}
