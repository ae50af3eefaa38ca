// Decodes a message within the limits on values and nesting, which the library's own decoder does not have.

import { Buffer, isUtf8 } from 'node:buffer'

import type { DescMessage, DescOneof, Registry } from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'

import { shortestFloat } from '../binary-numbers.ts'
import { InvalidValueError } from '../errors.ts'
import { type SchemaObject, type SchemaValue, setField } from '../value.ts'
import { type Field, fieldsOf, isGroup, keyOf, valuesOf } from './fields.ts'
import { type Scalar, scalarOf, SCALARS, type ScalarValue } from './scalars.ts'
import { Traversal } from './traversal.ts'
import { conversionOf } from './well-known.ts'

/** A byte array occupies about 200 bytes of heap, so it counts as this many additional values. */
const BYTE_ARRAY_OVERHEAD = 2

export interface DecodedMessage {
  readonly value: SchemaValue
  /** Whether fields that the schema does not declare were skipped. */
  readonly hasUnknownFields: boolean
}

/** All messages that one decoder reads count toward the same limit. */
export class Decoder {
  readonly #registry: Registry | undefined
  readonly #traversal = new Traversal()
  #hasUnknownFields = false

  /** `registry` supplies extensions. */
  constructor(registry?: Registry) {
    this.#registry = registry
  }

  decode(type: DescMessage, bytes: Uint8Array): DecodedMessage {
    this.#hasUnknownFields = false
    const value = this.#traversal.run(type.name, () => this.#message(type, [bytes]))
    return { value, hasUnknownFields: this.#hasUnknownFields }
  }

  /** A message may occur in several parts, which are merged. */
  #message(type: DescMessage, parts: readonly Uint8Array[]): SchemaValue {
    const { required, implicit } = fieldsOf(type)
    const found = this.#readFields(type, parts)
    const missing = required.find((field) => !found.has(field))
    if (missing) throw new InvalidValueError(`the required field ${missing.name} is missing`)
    for (const field of implicit) {
      if (found.has(field)) continue
      this.#traversal.count()
      found.set(field, [])
    }
    const object: SchemaObject = {}
    for (const [field, items] of [...found].sort(([a], [b]) => a.number - b.number)) {
      this.#traversal.enter(field.name)
      setField(object, this.#traversal.countName(keyOf(field)), this.#field(field, items))
      this.#traversal.leave()
    }
    const conversion = conversionOf(type)
    return conversion ? conversion.toValue(object) : object
  }

  /** Returns the occurrences of each field: a list's final values, or else scalars and the bytes of messages. */
  #readFields(type: DescMessage, parts: readonly Uint8Array[]): Map<Field, SchemaValue[]> {
    const { byNumber } = fieldsOf(type)
    const found = new Map<Field, SchemaValue[]>()
    let cases: Map<DescOneof, Field> | undefined
    for (const part of parts) {
      for (const input = new Input(part); input.pos < input.len; ) {
        const [number, wireType] = input.tag()
        const field = byNumber.get(number) ?? this.#registry?.getExtensionFor(type, number)
        if (!field) {
          this.#skip(input, number, wireType)
          continue
        }
        if (field.oneof) {
          cases ??= new Map()
          const previous = cases.get(field.oneof)
          if (previous && previous !== field) found.delete(previous)
          cases.set(field.oneof, field)
        }
        const items = found.get(field) ?? []
        found.set(field, items)
        this.#traversal.enter(field.name)
        if (field.fieldKind === 'list') this.#readListItems(input, field, wireType, items)
        else if (field.fieldKind === 'map') items.push(this.#readBytes(input, wireType))
        else items.push(this.#readItem(input, field, wireType))
        this.#traversal.leave()
      }
    }
    return found
  }

  #readListItems(input: Input, field: Field, wireType: WireType, items: SchemaValue[]): void {
    const itemType = field.message || wireType !== WireType.LengthDelimited ? wireType : scalarOf(field).wireType
    const readNext = (source: Input): void => {
      this.#traversal.enter(items.length)
      items.push(this.#single(field, [this.#readItem(source, field, itemType)]))
      this.#traversal.leave()
    }
    if (itemType === wireType) readNext(input)
    else for (const packed = new Input(input.bytes()); packed.pos < packed.len; ) readNext(packed)
  }

  #readItem(input: Input, field: Field, wireType: WireType): ScalarValue {
    if (!field.message) return this.#readScalar(input, scalarOf(field), wireType)
    if (!isGroup(field)) return this.#readBytes(input, wireType)
    this.#expect(WireType.StartGroup, wireType)
    return this.#readGroup(input, field.number)
  }

  #readBytes(input: Input, wireType: WireType): Uint8Array {
    this.#expect(WireType.LengthDelimited, wireType)
    return input.bytes()
  }

  #readScalar(input: Input, scalar: Scalar, wireType: WireType): ScalarValue {
    this.#expect(scalar.wireType, wireType)
    if (scalar.name === 'float') return shortestFloat(input.float())
    if (scalar.name !== 'bytes') return input[scalar.name]()
    this.#traversal.count(BYTE_ARRAY_OVERHEAD)
    // The caller may reuse the payload's buffer.
    return new Uint8Array(input.bytes())
  }

  #expect(expected: WireType, found: WireType): void {
    this.#traversal.count()
    if (found !== expected) throw new InvalidValueError(`expected wire type ${expected}, found ${found}`)
  }

  #skip(input: Input, number: number, wireType: WireType): void {
    this.#hasUnknownFields = true
    this.#skipValue(input, number, wireType)
  }

  /** Skipped values count too, because the content of nested groups is skipped once for each level. */
  #skipValue(input: Input, number: number, wireType: WireType): void {
    this.#traversal.count()
    if (wireType === WireType.EndGroup) throw new InvalidValueError(`unexpected end of group ${number}`)
    if (wireType === WireType.StartGroup) this.#readGroup(input, number)
    else if (wireType === WireType.LengthDelimited) input.bytes()
    else if (wireType === WireType.Varint) input.uint32()
    else input.skip(wireType)
  }

  #readGroup(input: Input, groupNumber: number): Uint8Array {
    const start = input.pos
    this.#traversal.enter(`${groupNumber}`)
    for (;;) {
      const end = input.pos
      const [number, wireType] = input.tag()
      if (wireType === WireType.EndGroup && number === groupNumber) {
        this.#traversal.leave()
        return input.data.subarray(start, end)
      }
      this.#skipValue(input, number, wireType)
    }
  }

  #field(field: Field, items: SchemaValue[]): SchemaValue {
    if (field.fieldKind === 'list') return items
    if (field.fieldKind !== 'map') return this.#single(field, items)
    const map: SchemaObject = {}
    const keyType = SCALARS[field.mapKey]
    for (const [index, entry] of items.entries()) {
      this.#traversal.enter(index)
      let key = keyType.zero
      const values: SchemaValue[] = []
      for (const input = new Input(entry as Uint8Array); input.pos < input.len; ) {
        const [number, wireType] = input.tag()
        if (number === 1) key = this.#readScalar(input, keyType, wireType)
        else if (number === 2) values.push(this.#readItem(input, field, wireType))
        else this.#skip(input, number, wireType)
      }
      setField(map, String(key), this.#single(field, values))
      this.#traversal.leave()
    }
    return map
  }

  /** Returns one value from its occurrences. Of several scalars, the last one wins. */
  #single(field: Field, items: readonly SchemaValue[]): SchemaValue {
    if (field.message) return this.#message(field.message, items as Uint8Array[])
    const value = items.at(-1) ?? scalarOf(field).zero
    const name = field.enum && valuesOf(field.enum).names.get(value as number)
    return name === undefined ? value : this.#traversal.countName(name)
  }
}

/** The library's reader truncates lengths to 32 bits, and alters invalid UTF-8 and byte order marks. */
class Input extends BinaryReader {
  readonly data: Uint8Array

  constructor(data: Uint8Array) {
    super(data)
    this.data = data
  }

  override bytes(): Uint8Array {
    const length = (this.data[this.pos] ?? 0) < 0x80 ? this.uint32() : this.uint64()
    const remaining = this.len - this.pos
    if (Number(length) > remaining)
      throw new InvalidValueError(`the value claims ${length} bytes, but only ${remaining} remain`)
    return this.data.subarray(this.pos, (this.pos += Number(length)))
  }

  override string(): string {
    const bytes = this.bytes()
    if (!isUtf8(bytes)) throw new InvalidValueError('the string is not valid UTF-8')
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()
  }
}
