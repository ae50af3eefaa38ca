// Decodes a large protobuf message incrementally. A list element can be as small as one or two bytes on the wire, yet
// decoding it takes about 100 bytes of memory and up to a microsecond. The decoders that protobufjs generates cannot be
// suspended, so this module walks the descriptors instead and produces the same result. It can also index lists of
// records instead of decoding them.

import protobuf from 'protobufjs'

import { RecordIndex, type DecodeBudget } from './record-index.ts'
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
  /** The name of the type's `repeated Record` field, if it has one. */
  readonly recordList: string | undefined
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
  const plan = { type, byId, recordList: type.fieldsArray.find(isRecordList)?.name }
  plans.set(type, plan)
  return plan
}

export function isRecordList(field: protobuf.Field): boolean {
  return field.repeated && field.resolve().resolvedType?.fullName === '.weir.v1.Record'
}

const NO_FIELDS = {} as protobuf.Message

/**
 * Decodes a message. Throws if it is malformed or exceeds `limits`, counting the elements of nested messages too. With
 * `indexesRecords`, each list of records becomes a `RecordIndex`.
 */
export function* decodeStepwise(
  type: protobuf.Type,
  reader: WireReader,
  limits: DecodeLimits,
  indexesRecords = false
): Generator<void, unknown> {
  const decoder = new Decoder(planOf(type), reader, limits, indexesRecords)
  while (!decoder.step()) yield
  return decoder.message
}

class Decoder implements DecodeBudget {
  readonly message: DecodedFields
  fieldsLeft = 0
  readonly #reader: WireReader
  /** The stack of open messages, innermost last. The reader's limit is set to the end of the innermost message. */
  readonly #open: OpenMessage[]
  readonly #limits: DecodeLimits
  readonly #indexesRecords: boolean
  #elements = 0
  /** The index whose last record is incomplete. While it is set, the reader's limit is the end of that record. */
  #openIndex: RecordIndex | undefined

  constructor(plan: MessagePlan, reader: WireReader, limits: DecodeLimits, indexesRecords: boolean) {
    this.#limits = limits
    this.#reader = reader
    this.#indexesRecords = indexesRecords
    this.message = this.#createMessage(plan)
    this.#open = [{ plan, message: this.message, end: reader.len, packed: undefined, seen: 0 }]
  }

  addElement(): void {
    if (++this.#elements <= this.#limits.elements) return
    throw new RangeError(`more than ${this.#limits.elements} elements in one request: send smaller requests`)
  }

  addString(bytes: number): void {
    if (bytes > this.#limits.stringBytes) {
      throw new RangeError(`a string of ${bytes} bytes exceeds the limit of ${this.#limits.stringBytes}`)
    }
    this.fieldsLeft -= Math.floor(bytes / FIELD_BYTES)
  }

  /** Decodes the next group of fields. Returns true when the message is complete. */
  step(): boolean {
    const reader = this.#reader
    for (this.fieldsLeft = FIELDS_PER_STEP; this.fieldsLeft > 0; this.fieldsLeft--) {
      if (this.#openIndex?.readFields(reader, this) === false) return false
      this.#openIndex = undefined
      const open = this.#open[this.#open.length - 1]
      if (open === undefined) return true
      if (reader.pos > open.end) throw new RangeError(`a field extends past the end of ${open.plan.type.name}`)
      reader.len = open.end
      if (reader.pos === open.end) {
        this.#open.pop()
      } else if (open.packed === undefined) {
        this.#readField(open)
      } else {
        this.addElement()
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
    if (field === undefined || field.isRepeated || (open.seen & (1 << id)) !== 0) this.addElement()
    if (field !== undefined) open.seen |= 1 << id
    if (field?.wireType === wireType) {
      if (this.#indexesRecords && field.name === open.plan.recordList)
        this.#enterRecord(open.message[field.name] as RecordIndex)
      else this.#readValue(open.message, field)
    } else if (field?.isRepeated === true && wireType === LENGTH_DELIMITED) {
      this.#enter(open.plan, open.message, field)
    } else {
      reader.skipField(tag, this)
    }
  }

  #readValue(message: DecodedFields, { content, excludes, isRepeated, name }: FieldPlan): void {
    let value: unknown
    if (typeof content === 'string') {
      value = this.#readScalar(content)
    } else {
      // A duplicate of a singular message field is merged into the first occurrence.
      value = (isRepeated ? undefined : message[name]) ?? this.#createMessage(content)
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
    this.addString(reader.size())
    reader.pos = start
    return reader.stringVerify()
  }

  #createMessage({ recordList, type }: MessagePlan): DecodedFields {
    const message = type.toObject(NO_FIELDS, CONVERSION)
    if (this.#indexesRecords && recordList !== undefined) message[recordList] = new RecordIndex(this.#reader.buf)
    return message
  }

  #enter(plan: MessagePlan, message: DecodedFields, packed: FieldPlan | undefined): void {
    this.#open.push({ plan, message, end: this.#reader.fieldEnd(), packed, seen: 0 })
  }

  #enterRecord(index: RecordIndex): void {
    this.#reader.len = this.#reader.fieldEnd()
    index.addRecord()
    this.#openIndex = index
  }
}
