// Decodes a large protobuf message incrementally. A list element can be as small as one or two bytes on the wire, yet
// decoding it takes about 100 bytes of memory and up to a microsecond. The decoders that protobufjs generates cannot be
// suspended, so this module walks the descriptors instead and produces the same result.

import protobuf from 'protobufjs'

import type { WireReader } from './wire-reader.ts'

/** The maximum number of elements in a request. Repeated-field items, unknown fields and duplicate fields all count. */
export const ELEMENTS_MAX = 500_000

export interface DecodeLimits {
  readonly elements: number
  readonly stringBytes: number
}
/**
 * The limits for requests. String length is limited because a string is decoded in a single step and may be repeated in
 * the response. Valid names are far below the limit.
 */
export const REQUEST_LIMITS: DecodeLimits = { elements: ELEMENTS_MAX, stringBytes: 4 * 1024 * 1024 }
export const NO_LIMITS: DecodeLimits = { elements: Infinity, stringBytes: Infinity }

/** The number of fields decoded per step. A step takes a few milliseconds. */
const FIELDS_PER_STEP = 16_384
/** Decoding this many bytes of a string takes about as long as decoding one field. */
const FIELD_BYTES = 64
const LENGTH_DELIMITED = 2
const START_GROUP = 3

/**
 * Conversion options that produce plain objects with every field set: defaults, empty arrays, and null for an absent
 * message. Only `optional` fields and members of a oneof may be missing.
 */
export const CONVERSION = { defaults: true, longs: Number, enums: Number }

type DecodedFields = Record<string, unknown>

interface FieldPlan {
  readonly name: string
  readonly wireType: number
  readonly isRepeated: boolean
  /** The other members of the field's oneof, which are cleared when this field is set. */
  readonly excludes: readonly string[]
  /** How to decode the field: the decoding plan of a nested message, or the name of the reader method for a scalar. */
  readonly content: MessagePlan | ScalarMethod
}

type ScalarMethod = 'bool' | 'bytes' | 'double' | 'int32' | 'int64' | 'stringVerify'

interface MessagePlan {
  readonly type: protobuf.Type
  readonly byId: readonly (FieldPlan | undefined)[]
}

/** A message or packed list that is currently being decoded. */
interface OpenMessage {
  readonly plan: MessagePlan
  readonly message: DecodedFields
  readonly end: number
  readonly packed: FieldPlan | undefined
  /** A bit set of the field numbers seen so far, modulo 32. A collision only counts one element too many. */
  seen: number
}

const plans = new Map<protobuf.Type, MessagePlan>()

/** Returns the cached decoding plan of a type. Recursive types and map fields are not supported. */
function planOf(type: protobuf.Type): MessagePlan {
  const known = plans.get(type)
  if (known !== undefined) return known
  const byId: FieldPlan[] = []
  for (const field of type.fieldsArray) {
    const { id, name, partOf, repeated, resolvedType } = field.resolve()
    const scalar = resolvedType instanceof protobuf.Enum ? 'int32' : field.type
    byId[id] = {
      name,
      isRepeated: repeated,
      excludes: partOf?.oneof.filter((other) => other !== name) ?? [],
      wireType: (protobuf.types.basic as Record<string, number>)[scalar] ?? LENGTH_DELIMITED,
      content:
        resolvedType instanceof protobuf.Type
          ? planOf(resolvedType)
          : scalar === 'string'
            ? 'stringVerify'
            : (scalar as ScalarMethod)
    }
  }
  plans.set(type, { type, byId })
  return { type, byId }
}

const NO_FIELDS = {} as protobuf.Message

/** Decodes a message. Throws if it is malformed or exceeds `limits`, counting the elements of nested messages too. */
export function* decodeStepwise(
  type: protobuf.Type,
  reader: WireReader,
  limits: DecodeLimits
): Generator<void, unknown> {
  const message = type.toObject(NO_FIELDS, CONVERSION)
  const root = { plan: planOf(type), message, end: reader.len, packed: undefined, seen: 0 }
  const decoder = new Decoder(reader, root, limits.stringBytes)
  for (;;) {
    const isDone = decoder.step()
    if (decoder.elements > limits.elements) {
      throw new RangeError(`more than ${limits.elements} elements in one request: send smaller requests`)
    }
    if (isDone) return message
    yield
  }
}

class Decoder {
  elements = 0
  readonly #reader: WireReader
  /** The stack of open messages, innermost last. The reader's limit is set to the end of the innermost message. */
  readonly #open: OpenMessage[]
  readonly #stringBytesMax: number
  #fieldsLeft = 0

  constructor(reader: WireReader, root: OpenMessage, stringBytesMax: number) {
    this.#stringBytesMax = stringBytesMax
    this.#reader = reader
    this.#open = [root]
  }

  /** Decodes the next group of fields. Returns true when the message is complete. */
  step(): boolean {
    const reader = this.#reader
    for (this.#fieldsLeft = FIELDS_PER_STEP; this.#fieldsLeft > 0; this.#fieldsLeft--) {
      const open = this.#open[this.#open.length - 1]
      if (open === undefined) return true
      if (reader.pos > open.end) throw new RangeError(`a field extends past the end of ${open.plan.type.name}`)
      reader.len = open.end
      if (reader.pos === open.end) {
        this.#open.pop()
      } else if (open.packed === undefined) {
        this.#readField(open)
      } else {
        this.elements++
        this.#readValue(open.message, open.packed)
      }
    }
    return false
  }

  #readField(open: OpenMessage): void {
    const reader = this.#reader
    const tag = reader.tag()
    const id = tag >>> 3
    const wireType = tag & 7
    const field = open.plan.byId[id]
    if (field === undefined || field.isRepeated || (open.seen & (1 << id)) !== 0) this.elements++
    if (field !== undefined) open.seen |= 1 << id
    if (field?.wireType === wireType) {
      this.#readValue(open.message, field)
    } else if (field?.isRepeated === true && wireType === LENGTH_DELIMITED) {
      this.#enter(open.plan, open.message, field)
    } else {
      // Groups have no length prefix, so they cannot be skipped incrementally. proto3 does not use them.
      if (wireType === START_GROUP) throw new RangeError(`field ${id} uses the unsupported group wire type`)
      reader.skipType(wireType, 0, id)
    }
  }

  #readValue(message: DecodedFields, { content, excludes, isRepeated, name }: FieldPlan): void {
    let value: unknown
    if (typeof content === 'string') {
      value = this.#readScalar(content)
    } else {
      // A duplicate of a singular message field is merged into the first occurrence.
      value = (isRepeated ? undefined : message[name]) ?? content.type.toObject(NO_FIELDS, CONVERSION)
      this.#enter(content, value as DecodedFields, undefined)
    }
    if (isRepeated) (message[name] as unknown[]).push(value)
    else message[name] = value
    for (const other of excludes) if (message[other] !== undefined) Reflect.deleteProperty(message, other)
  }

  #readScalar(method: ScalarMethod): unknown {
    const reader = this.#reader
    if (method !== 'stringVerify') return reader[method]()
    const start = reader.pos
    const bytes = reader.size()
    if (bytes > this.#stringBytesMax) {
      throw new RangeError(`a string of ${bytes} bytes exceeds the limit of ${this.#stringBytesMax}`)
    }
    this.#fieldsLeft -= Math.floor(bytes / FIELD_BYTES)
    reader.pos = start
    return reader.stringVerify()
  }

  #enter(plan: MessagePlan, message: DecodedFields, packed: FieldPlan | undefined): void {
    const reader = this.#reader
    const end = reader.size() + reader.pos
    if (end > reader.len) throw new RangeError(`a field extends ${end - reader.len} bytes past the end of its message`)
    this.#open.push({ plan, message, end, packed, seen: 0 })
  }
}
