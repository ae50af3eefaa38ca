// Encodes a decoded value, its JSON form or a CSV row as a message.

import { types } from 'node:util'

import { type DescEnum, type DescMessage, type DescOneof, type Registry, ScalarType } from '@bufbuild/protobuf'
import { type BinaryWriter, WireType } from '@bufbuild/protobuf/wire'

import { describeValue } from '../convert.ts'
import { InvalidValueError, quote } from '../errors.ts'
import { readInputJson } from '../json-text.ts'
import { isObject } from '../value.ts'
import { type Field, fieldsOf, isGroup, isImplicit, isRequired, valuesOf } from './fields.ts'
import { type Scalar, scalarOf, SCALARS, type ScalarValue } from './scalars.ts'
import { Traversal } from './traversal.ts'
import { conversionOf, declaredScale } from './well-known.ts'

export class Encoder {
  readonly #writer: BinaryWriter
  readonly #registry: Registry
  readonly #traversal = new Traversal()

  /** `registry` supplies extensions. */
  constructor(writer: BinaryWriter, registry: Registry) {
    this.#writer = writer
    this.#registry = registry
  }

  encode(type: DescMessage, value: unknown, isCsvRow: boolean): void {
    this.#traversal.run(type.name, () => this.#message(type, value, undefined, isCsvRow))
  }

  #message(type: DescMessage, value: unknown, holder: Field | undefined, isCsvRow = false): void {
    const conversion = conversionOf(type)
    const object = conversion?.toFields(value, () => holder && declaredScale(holder, this.#registry)) ?? value
    if (!isObject(object)) throw mismatch(conversion?.expected ?? 'an object', value)
    const given = new Map<Field | DescOneof, { key: string; field: Field; item: unknown }>()
    for (const [key, item] of Object.entries(object)) {
      if (item === undefined) continue
      const field = this.#findField(type, key)
      if (isUnset(field, item, isCsvRow)) continue
      const other = given.get(field.oneof ?? field)
      if (other) {
        const target = field.oneof ? `oneof ${field.oneof.name}` : `field ${field.name}`
        throw new InvalidValueError(`${quote(other.key)} and ${quote(key)} both set the ${target}`)
      }
      given.set(field.oneof ?? field, { key, field, item })
    }
    const missing = fieldsOf(type).required.find((field) => !given.has(field))
    if (missing) throw new InvalidValueError(`the required field ${missing.name} is missing`)
    // Equal keys must have equal bytes, since they choose the partition.
    for (const { field, item } of [...given.values()].sort((a, b) => a.field.number - b.field.number)) {
      this.#traversal.enter(field.name)
      this.#field(field, isCsvRow && typeof item === 'string' && hasJsonCells(field) ? readInputJson(item) : item)
      this.#traversal.leave()
    }
  }

  #findField(type: DescMessage, key: string): Field {
    const field = fieldsOf(type).byName.get(key)
    if (field) return field
    const extension = this.#registry.getExtension(key.slice(1, -1))
    if (extension?.jsonName === key && extension.extendee === type) return extension
    throw new InvalidValueError(`unknown field ${quote(key)}`)
  }

  #field(field: Field, value: unknown): void {
    if (field.fieldKind === 'list') this.#list(field, field.packed, value)
    else if (field.fieldKind === 'map') this.#map(field, SCALARS[field.mapKey], value)
    else this.#item(field, field.number, value, isImplicit(field))
  }

  #list(field: Field, isPacked: boolean, value: unknown): void {
    if (!Array.isArray(value)) throw mismatch('an array', value)
    if (value.length === 0) return
    if (isPacked) this.#writer.tag(field.number, WireType.LengthDelimited).fork()
    for (const [index, item] of value.entries()) {
      this.#traversal.enter(index)
      if (isPacked) this.#scalar(scalarOf(field), convertItem(field, item))
      else this.#item(field, field.number, item)
      this.#traversal.leave()
    }
    if (isPacked) this.#writer.join()
  }

  #map(field: Field, keyType: Scalar, value: unknown): void {
    if (!types.isMap(value) && !isObject(value)) throw mismatch('an object', value)
    for (const [key, item] of types.isMap(value) ? value : Object.entries(value)) {
      if (item === undefined) continue
      this.#traversal.count()
      this.#traversal.enter(describeValue(key))
      this.#writer.tag(field.number, WireType.LengthDelimited).fork().tag(1, keyType.wireType)
      this.#scalar(keyType, convertScalar(keyType, key))
      this.#item(field, 2, item)
      this.#writer.join()
      this.#traversal.leave()
    }
  }

  #item(field: Field, number: number, value: unknown, omitsZero = false): void {
    const writer = this.#writer
    if (field.message) {
      this.#traversal.count()
      if (isGroup(field)) writer.tag(number, WireType.StartGroup)
      else writer.tag(number, WireType.LengthDelimited).fork()
      this.#message(field.message, value, field)
      if (isGroup(field)) writer.tag(number, WireType.EndGroup)
      else writer.join()
      return
    }
    const scalar = scalarOf(field)
    const converted = convertItem(field, value)
    if (omitsZero && (typeof converted === 'object' ? converted.length === 0 : Object.is(converted, scalar.zero)))
      return
    writer.tag(number, scalar.wireType)
    this.#scalar(scalar, converted)
  }

  #scalar(scalar: Scalar, value: ScalarValue): void {
    this.#traversal.count()
    this.#writer[scalar.name](value as never)
  }
}

function isUnset(field: Field, value: unknown, isCell: boolean): boolean {
  if (value === null) return !(field.fieldKind === 'message' && field.message.typeName === 'google.protobuf.Value')
  const needsText = isRequired(field) && (field.scalar === ScalarType.STRING || field.scalar === ScalarType.BYTES)
  return isCell && value === '' && !needsText
}

function hasJsonCells(field: Field): boolean {
  return field.fieldKind === 'message'
    ? !conversionOf(field.message)?.isScalar
    : field.fieldKind === 'list' || field.fieldKind === 'map'
}

function convertItem(field: Field, value: unknown): ScalarValue {
  return field.enum ? convertEnum(field.enum, value) : convertScalar(scalarOf(field), value)
}

function convertScalar(scalar: Scalar, value: unknown): ScalarValue {
  const converted = scalar.convert(value)
  if (converted === undefined) throw mismatch(scalar.name === 'bytes' ? 'bytes or base64' : scalar.name, value)
  return converted
}

function convertEnum(type: DescEnum, value: unknown): ScalarValue {
  const number = valuesOf(type).numbers.get(value) ?? SCALARS[ScalarType.INT32].convert(value)
  if (typeof number === 'number' && (type.open || number in type.value)) return number
  const names = type.values.slice(0, 10).map(({ name }) => name)
  throw mismatch(`one of ${names.join(', ')}${names.length < type.values.length ? ', …' : ''}`, value)
}

function mismatch(expected: string, value: unknown): InvalidValueError {
  return new InvalidValueError(`expected ${expected}, found ${describeValue(value)}`)
}
