// Rejects declarations that would make records ambiguous. protoc has more rules, but registries accept schemas that
// break them, and those must remain importable.

import { ScalarType } from '@bufbuild/protobuf'
import type { DescriptorProto, EnumDescriptorProto, FieldDescriptorProto } from '@bufbuild/protobuf/wkt'

import { shortestFloat } from '../binary-numbers.ts'
import { InvalidSchemaError, quote } from '../errors.ts'
import { escapeBytes, parseInteger, unescapeBytes } from './literals.ts'
import { SCALARS, scalarTypeOf } from './scalars.ts'
import type { Scope } from './scope.ts'
import { isMapEntry, Label, MAX_FIELD_NUMBER, Type } from './source-file.ts'

const INVALID_KEY_TYPES = new Set([Type.FLOAT, Type.DOUBLE, Type.BYTES])

export function checkMessage(message: DescriptorProto): void {
  const names = new Map<number, string>()
  for (const { name, number } of message.field) {
    const other = names.get(number)
    if (other !== undefined)
      throw new InvalidSchemaError(`the fields ${other} and ${name} both have the number ${number}`)
    names.set(number, name)
  }
  for (const { start, end } of [...message.reservedRange, ...message.extensionRange]) {
    if (start < 0 || end <= start || end >= 2 ** 31)
      throw new InvalidSchemaError(`invalid range ${start} to ${end - 1}`)
  }
  if (!isMapEntry(message)) return
  const [key] = message.field
  if (!key || [...names].join() !== '1,key,2,value' || message.field.some(({ label }) => label === Label.REPEATED)) {
    throw new InvalidSchemaError('a map entry must have exactly the fields key = 1 and value = 2')
  }
  if (key.typeName !== '' || INVALID_KEY_TYPES.has(key.type))
    throw new InvalidSchemaError('a map key must be an integer, a bool or a string')
}

export function checkEnum(type: EnumDescriptorProto): void {
  if (type.value.length === 0) throw new InvalidSchemaError('an enum needs at least one value')
}

/** `type` is the field's message or enum. */
export function checkField(field: FieldDescriptorProto, scope: Scope, type: Scope | undefined): void {
  if (field.number < 1 || field.number > MAX_FIELD_NUMBER) {
    throw new InvalidSchemaError(`the field number ${field.number} is not between 1 and ${MAX_FIELD_NUMBER}`)
  }
  if (!type && !(Object.hasOwn(field, 'type') && field.type in SCALARS))
    throw new InvalidSchemaError('the field has no type')
  if (type?.element?.$typeName !== 'google.protobuf.DescriptorProto') return
  const { name } = type.element
  const isSibling = type.parent === scope.parent
  if (isMapEntry(type.element) && !(isSibling && field.label === Label.REPEATED && field.extendee === '')) {
    throw new InvalidSchemaError(`${type.fullName} is not the map entry of this field: use map<K, V>`)
  }
  if (field.type === Type.GROUP && !(isSibling && name.toLowerCase() === field.name)) {
    throw new InvalidSchemaError(`${type.fullName} is not the group of this field`)
  }
}

/** Checks a field's default value, and returns its standard spelling. */
export function normalizeDefault(field: FieldDescriptorProto, type: Scope | undefined): string {
  const text = field.defaultValue
  const isEnumValue =
    field.type === Type.ENUM && type?.find(text, (found) => found.fullName === `${type.fullName}.${text}`)
  if (isEnumValue) return text
  const value = type ? undefined : normalizeScalar(text, scalarTypeOf(field))
  if (value === undefined)
    throw new InvalidSchemaError(`the default ${quote(text)} does not match the type of the field`)
  return value
}

function normalizeScalar(text: string, type: ScalarType): string | undefined {
  if (type === ScalarType.STRING) return text
  if (type === ScalarType.BYTES) return escapeBytes(unescapeBytes(text))
  if (type === ScalarType.BOOL) return /^(true|false)$/.test(text) ? text : undefined
  if (type !== ScalarType.FLOAT && type !== ScalarType.DOUBLE)
    return SCALARS[type].convert(parseInteger(text))?.toString()
  if (/^-?nan$/i.test(text)) return 'nan'
  const number = Number(parseInteger(text) || text.replace(/inf$/, 'Infinity'))
  if (Number.isNaN(number)) return undefined
  const rounded = type === ScalarType.FLOAT ? shortestFloat(number) : number
  return Object.is(rounded, -0) ? '-0' : String(rounded).replace('Infinity', 'inf')
}
