// Decodes a large message in steps. An element takes one or two bytes of a message, but about a hundred bytes of memory
// and up to a microsecond to decode. The code that protobufjs generates cannot be interrupted, so this walks the
// descriptors, with the same result.

import protobuf from 'protobufjs'

import type { WireReader } from './wire-reader.ts'

/** Most elements of a request: items of repeated fields, unknown fields, and further occurrences of singular fields. */
export const ELEMENTS_MAX = 500_000

export interface DecodeLimits {
  readonly elements: number
  readonly stringBytes: number
}
/** A string is decoded, and perhaps repeated in the response, in one piece. No valid name is nearly as long. */
export const REQUEST_LIMITS: DecodeLimits = { elements: ELEMENTS_MAX, stringBytes: 4 * 1024 * 1024 }
export const NO_LIMITS: DecodeLimits = { elements: Infinity, stringBytes: Infinity }

/** A few milliseconds of work. */
const FIELDS_PER_STEP = 16_384
/** A string counts as one more field for each so many bytes. */
const FIELD_BYTES = 64
const LENGTH_DELIMITED = 2
const START_GROUP = 3

/**
 * Decodes to plain objects with every field: defaults, empty arrays, null for no message. Only `optional` fields and
 * members of a oneof may be missing.
 */
export const CONVERSION = { defaults: true, longs: Number, enums: Number }

type Fields = Record<string, unknown>

interface FieldPlan {
  readonly name: string
  readonly wireType: number
  readonly isRepeated: boolean
  /** The other members of its oneof. */
  readonly excludes: readonly string[]
  /** A message type, or the method that reads a scalar. */
  readonly content: MessagePlan | ScalarMethod
}

type ScalarMethod = 'bool' | 'bytes' | 'double' | 'int32' | 'int64' | 'stringVerify'

interface MessagePlan {
  readonly type: protobuf.Type
  readonly byId: readonly (FieldPlan | undefined)[]
}

/** A message, or a packed list of numbers, whose end has not been reached yet. */
interface Open {
  readonly plan: MessagePlan
  readonly message: Fields
  readonly end: number
  readonly packed: FieldPlan | undefined
  /** One bit for each field number; every message has fewer than 32. */
  seen: number
}

const plans = new Map<protobuf.Type, MessagePlan>()

/** No message type contains itself or a map. */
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

/** Throws on malformed bytes, and beyond `limits`. The elements of nested messages count too. */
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
      throw new RangeError(`more than ${limits.elements} elements in one request: send less at a time`)
    }
    if (isDone) return message
    yield
  }
}

class Decoder {
  elements = 0
  readonly #reader: WireReader
  /** The innermost is last. The reader ends where that one does. */
  readonly #open: Open[]
  readonly #stringBytesMax: number
  #fieldsLeft = 0

  constructor(reader: WireReader, root: Open, stringBytesMax: number) {
    this.#stringBytesMax = stringBytesMax
    this.#reader = reader
    this.#open = [root]
  }

  /** Returns true at the end of the message. */
  step(): boolean {
    const reader = this.#reader
    for (this.#fieldsLeft = FIELDS_PER_STEP; this.#fieldsLeft > 0; this.#fieldsLeft--) {
      const open = this.#open[this.#open.length - 1]
      if (open === undefined) return true
      if (reader.pos > open.end) throw new RangeError(`a field ends beyond its ${open.plan.type.name}`)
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

  #readField(open: Open): void {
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
      // A group has no length, so it could not be skipped in steps. proto3 has none.
      if (wireType === START_GROUP) throw new RangeError(`field ${id} is a group`)
      reader.skipType(wireType, 0, id)
    }
  }

  #readValue(message: Fields, { content, excludes, isRepeated, name }: FieldPlan): void {
    let value: unknown
    if (typeof content === 'string') {
      value = this.#readScalar(content)
    } else {
      // A further occurrence of a singular message is merged into the first.
      value = (isRepeated ? undefined : message[name]) ?? content.type.toObject(NO_FIELDS, CONVERSION)
      this.#enter(content, value as Fields, undefined)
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
      throw new RangeError(`a string of ${bytes} bytes, the limit is ${this.#stringBytesMax}`)
    }
    this.#fieldsLeft -= Math.floor(bytes / FIELD_BYTES)
    reader.pos = start
    return reader.stringVerify()
  }

  #enter(plan: MessagePlan, message: Fields, packed: FieldPlan | undefined): void {
    const reader = this.#reader
    const end = reader.size() + reader.pos
    if (end > reader.len) throw new RangeError(`a length ends ${end - reader.len} bytes beyond its message`)
    this.#open.push({ plan, message, end, packed, seen: 0 })
  }
}
