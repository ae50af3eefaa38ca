// The message types that stand for a single value, such as a time or a decimal.

import { type DescMessage, getExtension, type Registry } from '@bufbuild/protobuf'

import { fromTwosComplement, toTwosComplement } from '../binary-numbers.ts'
import { toDecimal, toTimestamp } from '../convert.ts'
import { InvalidValueError } from '../errors.ts'
import { Decimal, isObject, type SchemaObject, type SchemaValue, Timestamp } from '../value.ts'
import type { Field } from './fields.ts'
import { scalarOf } from './scalars.ts'

export interface Conversion {
  /** The fields that the type must have, since a schema can declare anything under a well-known name. */
  readonly signature: string
  /** Describes the value in an error message. */
  readonly expected: string
  /** Whether a CSV cell holds the value itself, and not JSON. */
  readonly isScalar: boolean
  /** Returns the fields themselves if they do not form a valid value. */
  toValue(fields: SchemaObject): SchemaValue
  /** Returns undefined if the input is not such a value, in which case it may still be the fields. */
  toFields(value: unknown, scaleOfField: () => number | undefined): object | undefined
}

const NANOS_PER_SECOND = 1_000_000_000n

const timestamp: Conversion = {
  signature: 'int64 seconds,int32 nanos',
  expected: 'an ISO 8601 time',
  isScalar: true,
  toValue(fields) {
    const { seconds = 0n, nanos = 0 } = fields as { seconds?: bigint; nanos?: number }
    return nanos < 0 || nanos >= 1e9 ? fields : new Timestamp(seconds * NANOS_PER_SECOND + BigInt(nanos))
  },
  toFields(value) {
    const total = toTimestamp(value)?.epochNanoseconds
    if (total === undefined) return undefined
    const nanos = ((total % NANOS_PER_SECOND) + NANOS_PER_SECOND) % NANOS_PER_SECOND
    return { seconds: (total - nanos) / NANOS_PER_SECOND, nanos }
  }
}

const duration: Conversion = {
  signature: timestamp.signature,
  expected: 'a duration such as "1.5s"',
  isScalar: true,
  toValue(fields) {
    const { seconds = 0n, nanos = 0 } = fields as { seconds?: bigint; nanos?: number }
    if (Math.abs(nanos) >= 1e9 || Number(seconds) * nanos < 0) return fields
    return `${Decimal.fromUnscaled(seconds * NANOS_PER_SECOND + BigInt(nanos), 9).text.replace(/\.?0{1,9}$/, '')}s`
  },
  toFields(value) {
    const total =
      typeof value === 'string' && value.endsWith('s') ? toDecimal(value.slice(0, -1))?.toUnscaled(9) : undefined
    return total === undefined ? undefined : { seconds: total / NANOS_PER_SECOND, nanos: total % NANOS_PER_SECOND }
  }
}

const decimal: Conversion = {
  signature: 'bytes value,uint32 precision,int32 scale',
  expected: 'a decimal number',
  isScalar: true,
  toValue(fields) {
    const { value = new Uint8Array(), scale = 0 } = fields as { value?: Uint8Array; scale?: number }
    return Decimal.fromUnscaled(fromTwosComplement(value), scale)
  },
  toFields(value, scaleOfField) {
    const number = toDecimal(value)
    if (!number) return undefined
    const scale = scaleOfField() ?? number.scale
    const unscaled = number.toUnscaled(scale)
    if (unscaled === undefined) throw new InvalidValueError(`${number.text} does not fit the field's scale of ${scale}`)
    return { value: toTwosComplement(unscaled), precision: `${unscaled}`.replace('-', '').length, scale }
  }
}

const jsonValue: Conversion = {
  signature:
    'int32 null_value,double number_value,string string_value,bool bool_value,Struct struct_value,ListValue list_value',
  expected: 'a JSON value',
  isScalar: false,
  toValue: (fields) => ('null_value' in fields ? null : (Object.values(fields)[0] ?? null)),
  toFields(value) {
    if (value === null) return { null_value: 0 }
    if (typeof value === 'string') return { string_value: value }
    if (typeof value === 'boolean') return { bool_value: value }
    if (Array.isArray(value)) return { list_value: value }
    if (isObject(value)) return { struct_value: value }
    if (typeof value !== 'number') checkNotRounded(toDecimal(value))
    return { number_value: value }
  }
}

/** An integer with all its digits must be a double, or the way that one is printed. `1.1e300` is a rounded number. */
function checkNotRounded(number: Decimal | undefined): void {
  if (!number || number.scale < 0) return
  const integer = number.toUnscaled(0)
  const double = number.toNumber()
  if (integer === undefined || !Number.isFinite(double)) return
  if (integer === BigInt(double) || integer === toDecimal(double)?.toUnscaled(0)) return
  throw new InvalidValueError(
    `${number.text} would be rounded to ${double}, because a Struct or Value stores doubles; write it as a string`
  )
}

const fieldMask: Conversion = {
  signature: 'list string paths',
  expected: 'paths such as "user.displayName,photo"',
  isScalar: false,
  toValue: (fields) => fields,
  toFields(value) {
    if (typeof value !== 'string' || value.includes('_')) return undefined
    return { paths: value === '' ? [] : value.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`).split(',') }
  }
}

/** A message that stands for its only field. */
function wrapper(type: string, name: string, expected: string, isScalar: boolean): Conversion {
  return {
    signature: `${type} ${name}`,
    expected,
    isScalar,
    toValue: (fields) => fields[name] ?? fields,
    toFields: (value) =>
      value === null || value === undefined || (isScalar && isObject(value)) ? undefined : { [name]: value }
  }
}

const CONVERSIONS = new Map<string, Conversion>([
  ['google.protobuf.Timestamp', timestamp],
  ['google.protobuf.Duration', duration],
  ['confluent.type.Decimal', decimal],
  ['google.protobuf.FieldMask', fieldMask],
  ['google.protobuf.Value', jsonValue],
  ['google.protobuf.Struct', wrapper('map Value', 'fields', 'an object', false)],
  ['google.protobuf.ListValue', wrapper('list Value', 'values', 'an array', false)],
  ...['Double', 'Float', 'Int64', 'UInt64', 'Int32', 'UInt32', 'Bool', 'String', 'Bytes'].map(
    (type) => [`google.protobuf.${type}Value`, wrapper(type.toLowerCase(), 'value', type.toLowerCase(), true)] as const
  )
])

const signatures = new WeakMap<DescMessage, string>()

export function conversionOf(type: DescMessage): Conversion | undefined {
  const conversion = CONVERSIONS.get(type.typeName)
  if (!conversion) return undefined
  if (!signatures.has(type)) signatures.set(type, type.fields.map(signatureOf).join())
  return signatures.get(type) === conversion.signature ? conversion : undefined
}

function signatureOf(field: Field): string {
  const collection = field.fieldKind === 'list' || field.fieldKind === 'map' ? `${field.fieldKind} ` : ''
  return `${collection}${field.message?.name ?? scalarOf(field).name} ${field.name}`
}

/** Kafka Connect declares the scale of a decimal field in `confluent.field_meta`, and expects it in every value. */
export function declaredScale(field: Field, registry: Registry): number | undefined {
  const extension = registry.getExtension('confluent.field_meta')
  if (!extension || !field.proto.options) return undefined
  const scale = (getExtension(field.proto.options, extension) as { params?: { scale?: string } }).params?.scale ?? ''
  return /^-?\d+$/.test(scale) ? Number(scale) : undefined
}
