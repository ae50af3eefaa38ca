// Converts between Avro's logical types and the integers and bytes that store them.

import { Buffer } from 'node:buffer'

import { bufferOf } from '../../base/bytes.ts'
import { digitsIn, fromTwosComplement, toTwosComplement } from '../binary-numbers.ts'
import { toDecimal, toInteger, toTimestamp } from '../convert.ts'
import { InvalidValueError } from '../errors.ts'
import type { JsonNode } from '../json-text.ts'
import { Decimal, isObject, type SchemaValue, Timestamp } from '../value.ts'
import type { AvroType, FixedType, PrimitiveType } from './avro-type.ts'
import { AvroReader, AvroWriter } from './binary.ts'
import { isIntegerNode } from './java-json.ts'

export interface LogicalType<Stored = SchemaValue> {
  /** The accepted input, for error messages. */
  readonly expected: string
  readonly jsonKind: 'number' | 'string' | 'object'
  /** The attributes that configure the type and differ from their defaults. */
  readonly parameters?: readonly string[]
  /** True if a CSV cell may mean something else than `encode` would store. */
  isAmbiguous?(cell: string): boolean
  decode(stored: Stored): SchemaValue
  /** Returns undefined if the value cannot be stored exactly. */
  encode(value: unknown): Stored | undefined
}

const NANO = 1n
const MICRO = 1000n
const MILLI = 1_000_000n
const DAY = 86_400_000n * MILLI
const YEAR_2001 = 10n ** 18n
const YEAR_2286 = 10n ** 19n
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i
const DURATION_FIELDS = ['months', 'days', 'milliseconds']

/** A count of `unit` nanoseconds. Its text is an ISO 8601 time without `prefix` and `suffix`. */
function temporal(unit: bigint, example: string, prefix = '', suffix = ''): LogicalType<bigint | number> {
  return {
    expected: `a value such as "${example}", with no finer precision`,
    jsonKind: 'string',
    // Spreadsheets count days from 1900, and exports often have seconds. Only a recent timestamp reveals its unit.
    isAmbiguous(cell) {
      const count = toInteger(cell)
      return (
        count !== undefined && (unit === DAY || prefix !== '' || count * unit < YEAR_2001 || count * unit >= YEAR_2286)
      )
    },
    decode(count) {
      const time = new Timestamp(BigInt(count) * unit)
      if (suffix === '') return time
      const text = time.toString()
      // A time of day outside the day has no ISO form.
      return text.startsWith(prefix) ? text.slice(prefix.length, -suffix.length) : `${count}`
    },
    encode(value) {
      const nanos = toTimestamp(typeof value === 'string' ? prefix + value + suffix : value)?.epochNanoseconds
      if (nanos === undefined) return toInteger(value)
      const isOutsideDay = prefix !== '' && (nanos < 0n || nanos >= DAY)
      return nanos % unit === 0n && !isOutsideDay ? nanos / unit : undefined
    }
  }
}

/** Other writers do not validate these strings, and whatever is decoded must be accepted again. */
const uuidString: LogicalType<string> = {
  expected: 'a UUID',
  jsonKind: 'string',
  decode: (text) => text,
  encode: (value) => (typeof value === 'string' ? value : undefined)
}

const uuidFixed: LogicalType<Uint8Array> = {
  expected: 'a UUID',
  jsonKind: 'string',
  decode: (bytes) =>
    bufferOf(bytes)
      .toString('hex')
      .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-'),
  encode: (value) =>
    typeof value === 'string' && UUID.test(value) ? Buffer.from(value.replaceAll('-', ''), 'hex') : undefined
}

const duration: LogicalType<Uint8Array> = {
  expected: 'an object with months, days and milliseconds',
  jsonKind: 'object',
  decode: (bytes) =>
    Object.fromEntries(DURATION_FIELDS.map((name, index) => [name, bufferOf(bytes).readUInt32LE(4 * index)])),
  encode(value) {
    if (!isObject(value) || Object.keys(value).length !== DURATION_FIELDS.length) return undefined
    const bytes = Buffer.alloc(12)
    for (const [index, name] of DURATION_FIELDS.entries()) {
      const count = toInteger(value[name])
      if (count === undefined || BigInt.asUintN(32, count) !== count) return undefined
      bytes.writeUInt32LE(Number(count), 4 * index)
    }
    return bytes
  }
}

const bigDecimal: LogicalType<Uint8Array> = {
  expected: 'a decimal',
  jsonKind: 'number',
  decode(bytes) {
    const input = new AvroReader(bytes)
    const value = Decimal.fromUnscaled(fromTwosComplement(input.sized()), input.varint())
    if (input.fault !== undefined || input.remaining > 0) throw new InvalidValueError('malformed big-decimal')
    return value
  },
  encode(value) {
    const number = toDecimal(value)
    if (number === undefined) return undefined
    const output = new AvroWriter()
    output.sized(toTwosComplement(number.unscaled))
    return output.integer('int', toInteger(number.scale)) ? output.finish() : undefined
  }
}

/** The keys are the logical type and the underlying type. */
const WITHOUT_PARAMETERS = new Map<string, LogicalType>([
  ['date int', temporal(DAY, '2026-01-31', '', 'T00:00:00.000Z')],
  ['time-millis int', temporal(MILLI, '12:00:00.123', '1970-01-01T', 'Z')],
  ['time-micros long', temporal(MICRO, '12:00:00.123456', '1970-01-01T', 'Z')],
  ['timestamp-millis long', temporal(MILLI, '2026-01-31T12:00:00.123Z')],
  ['timestamp-micros long', temporal(MICRO, '2026-01-31T12:00:00.123456Z')],
  ['timestamp-nanos long', temporal(NANO, '2026-01-31T12:00:00.123456789Z')],
  ['local-timestamp-millis long', temporal(MILLI, '2026-01-31T12:00:00.123', '', 'Z')],
  ['local-timestamp-micros long', temporal(MICRO, '2026-01-31T12:00:00.123456', '', 'Z')],
  ['local-timestamp-nanos long', temporal(NANO, '2026-01-31T12:00:00.123456789', '', 'Z')],
  ['uuid string', uuidString],
  ['uuid fixed 16', uuidFixed],
  ['duration fixed 12', duration],
  ['big-decimal bytes', bigDecimal]
])

const found = new WeakMap<AvroType, LogicalType | undefined>()

/** Ignores unknown and invalid logical types, as the specification requires. */
export function logicalTypeOf(type: AvroType): LogicalType | undefined {
  const name = type.kind === 'union' ? undefined : type.properties.get('logicalType')
  if (typeof name !== 'string') return undefined
  if (!found.has(type)) {
    const underlying = type.kind === 'fixed' ? `fixed ${type.size}` : type.kind
    const isDecimal = name === 'decimal' && (type.kind === 'bytes' || type.kind === 'fixed')
    found.set(type, isDecimal ? decimal(type) : WITHOUT_PARAMETERS.get(`${name} ${underlying}`))
  }
  return found.get(type)
}

function decimal(type: PrimitiveType | FixedType): LogicalType<Uint8Array> | undefined {
  const integer = (node: JsonNode | undefined): number => (isIntegerNode(node) ? Number(node) : Number.NaN)
  const precision = integer(type.properties.get('precision'))
  const scale = type.properties.has('scale') ? integer(type.properties.get('scale')) : 0
  const size = type.kind === 'fixed' ? type.size : undefined
  const maxPrecision = size === undefined ? 2 ** 31 - 1 : digitsIn(size)
  if (!(precision > 0 && precision <= maxPrecision && scale >= 0 && scale <= precision)) return undefined
  return {
    expected: `a decimal with at most ${precision - scale} digits before the point and ${scale} after it`,
    jsonKind: 'number',
    parameters: scale === 0 ? ['precision'] : ['precision', 'scale'],
    decode: (bytes) => Decimal.fromUnscaled(fromTwosComplement(bytes), scale),
    encode(value) {
      const unscaled = toDecimal(value)?.toUnscaled(scale)
      if (unscaled === undefined || `${unscaled}`.replace('-', '').length > precision) return undefined
      return toTwosComplement(unscaled, size)
    }
  }
}
