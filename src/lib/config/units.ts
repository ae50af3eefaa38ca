// Converts sizes and durations with a unit, such as `64MB` and `10s`, to the plain numbers that settings store.

import type { Key } from './key.ts'

const DURATION_MS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['min', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000]
])
/** The length in milliseconds of each `unit` that a duration setting can have. */
const SETTING_UNIT_MS: ReadonlyMap<string, number> = new Map([
  ['ms', 1],
  ['minutes', 60_000],
  ['hours', 3_600_000]
])
/** Each prefix is 1024 times the previous one, whether it is written as in `M`, `MB` or `MiB`. */
const SIZE_PREFIXES = 'kmgt'
const SIZE_UNIT = /^(?:b|([kmgt])(?:i?b)?)(?:\/s)?$/i
const QUANTITY = /^(\d{1,16})(?:\.(\d{1,6}))? ?([A-Za-z/]{1,5})$/

/**
 * Returns `text` as a plain number in the setting's own unit. Returns `text` unchanged if it has no unit that suits the
 * setting. A fractional size is rounded down, but a duration must be exact: 90m is not a value for a setting in hours.
 */
export function withoutUnit(key: Key, text: string): string {
  const [, whole, fraction = '', unit] = QUANTITY.exec(text) ?? []
  if (key.type !== 'int' || unit === undefined) return text
  if (key.unit.startsWith('bytes')) return String(parseSize(text) ?? text)
  // Scale the digits to an integer, because 1.1 * 60_000 is not exact. An unsuitable unit results in NaN.
  const amount = Number(`${whole}${fraction}`) * (DURATION_MS.get(unit) ?? NaN)
  const divisor = 10 ** fraction.length * (SETTING_UNIT_MS.get(key.unit) ?? NaN)
  return amount % divisor === 0 ? String(amount / divisor) : text
}

/** Returns the bytes of a size with a unit, rounded down, or undefined for any other text. */
export function parseSize(text: string): number | undefined {
  const [, whole, fraction = '', unit = ''] = QUANTITY.exec(text) ?? []
  const bytes = sizeBytes(unit)
  return bytes === undefined ? undefined : Math.floor(Number(`${whole}.${fraction}`) * bytes)
}

function sizeBytes(unit: string): number | undefined {
  const match = SIZE_UNIT.exec(unit)
  if (match === null) return undefined
  return match[1] === undefined ? 1 : 1024 ** (SIZE_PREFIXES.indexOf(match[1].toLowerCase()) + 1)
}
