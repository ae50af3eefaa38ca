// Converts a decoded value, its JSON form, standard JSON or a CSV row to a message, and encodes it with the library.

import { types } from 'node:util'

import { type DescEnum, type DescMessage, type DescOneof, type Registry, ScalarType } from '@bufbuild/protobuf'

import { describeValue, toDecimal } from '../convert.ts'
import { InvalidValueError, quote } from '../errors.ts'
import { readInputJson } from '../json-text.ts'
import { isObject } from '../value.ts'
import { readAny } from './any.ts'
import { sparseMessage, writeMessage } from './codec.ts'
import { type Field, fieldsOf, isImplicit, isRequired, valuesOf } from './fields.ts'
import { type Layout, layoutOf, setSlot, type Slot, type WireMessage } from './layout.ts'
import { type Scalar, scalarOf, SCALARS, type ScalarValue } from './scalars.ts'
import { Traversal } from './traversal.ts'
import { conversionOf, declaredScale } from './well-known.ts'

export class Encoder {
  readonly #registry: Registry
  readonly #isCsv: boolean
  readonly #traversal = new Traversal()
  #weight = 0

  /** `registry` supplies extensions, and the types that an `Any` may hold. */
  constructor(registry: Registry, isCsv: boolean) {
    this.#registry = registry
    this.#isCsv = isCsv
  }

  encode(type: DescMessage, value: unknown): Uint8Array {
    return this.#traversal.run(type.name, () => this.#toBinary(type, value, this.#isCsv))
  }

  #toBinary(type: DescMessage, value: unknown, isCsvRow: boolean): Uint8Array {
    const layout = layoutOf(type, this.#registry)
    const message = this.#message(layout, value, undefined, isCsvRow)
    return writeMessage(layout, message, this.#weight)
  }

  #message(layout: Layout, value: unknown, holder: Field | undefined, isCsvRow = false): WireMessage {
    const { type } = layout
    const conversion = conversionOf(type)
    const object =
      conversion?.toFields(value, () => holder && declaredScale(holder, this.#registry)) ??
      this.#packAny(type, value) ??
      value
    if (!isObject(object)) throw mismatch(conversion?.expected ?? 'an object', value)
    const given = new Map<Field | DescOneof, { key: string; field: Field; item: unknown }>()
    for (const [key, item] of Object.entries(object)) {
      if (item === undefined) continue
      const field = this.#findField(type, key)
      if (isUnset(field, item, isCsvRow)) continue
      const other = given.get(field.oneof ?? field)
      // Null also means unset, so a NullValue gives way to another field of its oneof.
      if (other && field.enum && item === null) continue
      if (other && !(other.field.enum && other.item === null)) {
        const target = field.oneof ? `oneof ${field.oneof.name}` : `field ${field.name}`
        throw new InvalidValueError(`${quote(other.key)} and ${quote(key)} both set the ${target}`)
      }
      given.set(field.oneof ?? field, { key, field, item })
    }
    const missing = fieldsOf(type).required.find((field) => !given.has(field))
    if (missing) throw new InvalidValueError(`the required field ${missing.name} is missing`)
    const message = this.#create(layout)
    for (const { field, item } of given.values()) {
      this.#traversal.enter(field.name)
      const slot = layout.slots.get(field.number)
      if (slot?.field !== field) throw new InvalidValueError(`another field also has the number ${field.number}`)
      const input = isCsvRow && typeof item === 'string' && hasJsonCells(field) ? readInputJson(item) : item
      setSlot(message, slot, this.#field(slot, input))
      this.#traversal.leave()
    }
    return message
  }

  #create(layout: Layout): WireMessage {
    this.#weight += layout.weight
    return sparseMessage(layout)
  }

  #packAny(type: DescMessage, json: unknown): object | undefined {
    const content = readAny(type, json, this.#registry)
    if (!content) return undefined
    this.#traversal.enter('value')
    const value = this.#toBinary(content.type, content.value, false)
    this.#traversal.leave()
    return { type_url: content.url, value }
  }

  #findField(type: DescMessage, key: string): Field {
    const field = fieldsOf(type).byName.get(key)
    if (field) return field
    const extension = this.#registry.getExtension(key.slice(1, -1))
    if (extension?.jsonName === key && extension.extendee === type) return extension
    throw new InvalidValueError(`unknown field ${quote(key)}`)
  }

  #field(slot: Slot, value: unknown): unknown {
    if (!slot.isRepeated) return this.#item(slot, value, isImplicit(slot.field))
    return slot.field.fieldKind === 'map' ? this.#map(slot.child!, value) : this.#list(slot, value)
  }

  #list(slot: Slot, value: unknown): unknown[] {
    if (!Array.isArray(value)) throw mismatch('an array', value)
    const items: unknown[] = []
    for (const item of value) {
      this.#traversal.enter(items.length)
      items.push(this.#item(slot, item))
      this.#traversal.leave()
    }
    return items
  }

  #map(layout: Layout, value: unknown): WireMessage[] {
    if (!types.isMap(value) && !isObject(value)) throw mismatch('an object', value)
    const entries: WireMessage[] = []
    for (const [key, item] of types.isMap(value) ? value : Object.entries(value)) {
      if (item === undefined) continue
      this.#traversal.count()
      this.#traversal.enter(describeValue(key))
      const entry = this.#create(layout)
      for (const [number, slot] of layout.slots) setSlot(entry, slot, this.#item(slot, number === 1 ? key : item))
      entries.push(entry)
      this.#traversal.leave()
    }
    return entries
  }

  #item({ child, field }: Slot, value: unknown, omitsZero = false): WireMessage | ScalarValue | undefined {
    if (child) {
      this.#traversal.count()
      return this.#message(child, value, field)
    }
    const scalar = scalarOf(field)
    const converted = field.enum ? convertEnum(field.enum, value) : convertScalar(scalar, value, this.#isCsv)
    if (omitsZero && (typeof converted === 'object' ? converted.length === 0 : Object.is(converted, scalar.zero)))
      return undefined
    this.#traversal.count()
    return converted
  }
}

const NULL_VALUE = 'google.protobuf.NullValue'

function isUnset(field: Field, value: unknown, isCell: boolean): boolean {
  if (value === null && field.fieldKind === 'enum') return field.enum.typeName !== NULL_VALUE
  if (value === null) return !(field.fieldKind === 'message' && field.message.typeName === 'google.protobuf.Value')
  const needsText = isRequired(field) && (field.scalar === ScalarType.STRING || field.scalar === ScalarType.BYTES)
  return isCell && value === '' && !needsText
}

function hasJsonCells(field: Field): boolean {
  return field.fieldKind === 'message'
    ? !conversionOf(field.message)?.isScalar
    : field.fieldKind === 'list' || field.fieldKind === 'map'
}

/** Standard JSON allows an integer such as `"1e3"`. In CSV, that is more likely one that a spreadsheet has rounded. */
function convertScalar(scalar: Scalar, value: unknown, isCsv: boolean): ScalarValue {
  let converted = scalar.convert(value)
  if (converted === undefined && !isCsv && typeof value === 'string' && /e/i.test(value))
    converted = scalar.convert(toDecimal(value))
  if (converted === undefined) throw mismatch(scalar.name === 'bytes' ? 'bytes or base64' : scalar.name, value)
  return converted
}

function convertEnum(type: DescEnum, value: unknown): ScalarValue {
  if (value === null && type.typeName === NULL_VALUE) return 0
  const number = valuesOf(type).numbers.get(value) ?? SCALARS[ScalarType.INT32].convert(value)
  if (typeof number === 'number' && (type.open || number in type.value)) return number
  const names = type.values.slice(0, 10).map(({ name }) => name)
  throw mismatch(`one of ${names.join(', ')}${names.length < type.values.length ? ', …' : ''}`, value)
}

function mismatch(expected: string, value: unknown): InvalidValueError {
  return new InvalidValueError(`expected ${expected}, found ${describeValue(value)}`)
}
