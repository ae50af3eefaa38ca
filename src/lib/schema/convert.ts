// Converts the inputs of the encoders: decoded values, their JSON forms and CSV cells. Each conversion returns
// undefined if the input does not represent such a value.

import { Buffer } from 'node:buffer'
import { types } from 'node:util'

import { quote } from './errors.ts'
import { Decimal, Timestamp } from './value.ts'

export function toDecimal(value: unknown): Decimal | undefined {
  if (value instanceof Decimal) return value
  const isConvertible = typeof value === 'string' || typeof value === 'number' || typeof value === 'bigint'
  return isConvertible ? Decimal.parse(String(value)) : undefined
}

/**
 * Rejects a `number` beyond 2^53, because it may already have been rounded. Text needs plain digits: in a CSV cell,
 * `2.000` may mean two thousand, and `9.0072E+15` is an id that a spreadsheet has rounded.
 */
export function toInteger(value: unknown): bigint | undefined {
  if (typeof value === 'bigint') return value
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : undefined
  if (typeof value === 'string' && !/^-?\d+(\.0)?$/.test(value)) return undefined
  return toDecimal(value)?.toUnscaled(0)
}

/** Rounds to the nearest double, and rejects a finite number that would become infinite. */
export function toFloat(value: unknown): number | undefined {
  if (typeof value === 'number') return value
  if (value === 'NaN' || value === 'Infinity' || value === '-Infinity') return Number(value)
  const number = toDecimal(value)?.toNumber()
  return Number.isFinite(number) ? number : undefined
}

export function toBoolean(value: unknown): boolean | undefined {
  if (typeof value === 'boolean') return value
  return typeof value === 'string' && /^(true|false)$/i.test(value) ? value.toLowerCase() === 'true' : undefined
}

/** A string is read as padded base64. */
export function toBytes(value: unknown): Uint8Array | undefined {
  if (types.isUint8Array(value)) return value
  if (typeof value !== 'string') return undefined
  const bytes = Buffer.from(value, 'base64')
  return bytes.toString('base64') === value ? bytes : undefined
}

export function toTimestamp(value: unknown): Timestamp | undefined {
  if (value instanceof Timestamp) return value
  if (types.isDate(value)) return Number.isNaN(value.getTime()) ? undefined : Timestamp.fromDate(value)
  return typeof value === 'string' ? Timestamp.parse(value) : undefined
}

/** Describes a rejected input briefly, for an error message. */
export function describeValue(value: unknown): string {
  if (typeof value === 'string') return quote(value)
  if (typeof value === 'function') return 'a function'
  if (Array.isArray(value)) return 'an array'
  if (types.isUint8Array(value)) return `${value.length} bytes`
  if (types.isDate(value)) return toTimestamp(value)?.toString() ?? 'an invalid date'
  if (value instanceof Decimal || value instanceof Timestamp) return value.toString()
  return typeof value === 'object' && value !== null ? 'an object' : String(value)
}
