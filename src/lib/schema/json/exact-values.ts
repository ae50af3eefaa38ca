// Compares JSON values without rounding their numbers.

import { printJson, type JsonNode } from '../json-text.ts'
import { MAX_NUMBER_DIGITS } from '../limits.ts'
import { Decimal } from '../value.ts'
import type { Kind } from './schema-node.ts'

/**
 * Larger differences between exponents are clamped, so that `1e999999999` is cheap. This changes no result, because a
 * number has fewer digits than this, and also fewer factors 2 and 5.
 */
const MAX_SHIFT = 4 * MAX_NUMBER_DIGITS
const ONE = new Decimal('1')

function toSameScale(a: Decimal, b: Decimal): [bigint, bigint] {
  const shift = a.scale === b.scale ? 0 : a.scale - b.scale
  const factor = 10n ** BigInt(Math.min(Math.abs(shift), MAX_SHIFT))
  return shift > 0 ? [a.unscaled, b.unscaled * factor] : [a.unscaled * factor, b.unscaled]
}

export function compareNumbers(a: Decimal, b: Decimal): number {
  const [x, y] = a.toNumber() === b.toNumber() ? toSameScale(a, b) : [a.toNumber(), b.toNumber()]
  return x < y ? -1 : x > y ? 1 : 0
}

export function isMultiple(value: Decimal, divisor: Decimal): boolean {
  const [x, y] = toSameScale(value, divisor)
  return x % y === 0n
}

export function kindOf(value: JsonNode): Kind {
  if (value === null) return 'null'
  if (value instanceof Decimal) return value.scale <= 0 || isMultiple(value, ONE) ? 'integer' : 'number'
  if (value instanceof Map) return 'object'
  if (Array.isArray(value)) return 'array'
  return typeof value === 'string' ? 'string' : 'boolean'
}

/** Returns a copy with the keys of every object in order, and with each number passed through `mapNumber`. */
export function sortKeys(value: JsonNode, mapNumber = (number: Decimal): Decimal => number): JsonNode {
  if (value instanceof Decimal) return mapNumber(value)
  if (Array.isArray(value)) return value.map((item) => sortKeys(item, mapNumber))
  if (!(value instanceof Map)) return value
  return new Map([...value.keys()].sort().map((key) => [key, sortKeys(value.get(key)!, mapNumber)]))
}

/** Returns a text that is the same for values that JSON Schema considers equal, such as `1` and `1.0`. */
export function identityOf(value: JsonNode): string {
  return printJson(sortKeys(value, withoutTrailingZeros))
}

function withoutTrailingZeros(number: Decimal): Decimal {
  const digits = String(number.unscaled)
  let end = digits.length
  while (digits[end - 1] === '0') end--
  return new Decimal(end === 0 ? '0' : `${digits.slice(0, end)}e${digits.length - end - number.scale}`)
}
