// Validates numeric options. The error message includes the option's name, value and valid range.

import { weirError } from '../../lib/base/error-code.ts'

export interface IntegerRange {
  readonly name: string
  readonly min: number
  readonly max: number
  readonly defaultValue: number
}

/** Returns `value`, or the default if it is undefined. Throws INVALID_REQUEST unless it is an integer in the range. */
export function integerOption(value: number | undefined, range: IntegerRange): number {
  if (value === undefined) return range.defaultValue
  if (Number.isSafeInteger(value) && value >= range.min && value <= range.max) return value
  throw weirError(
    'INVALID_REQUEST',
    `${range.name}=${value}: expected an integer from ${range.min} to ${range.max}`,
    `omit it to use the default of ${range.defaultValue}`
  )
}

export const TIMEOUT_MS: Omit<IntegerRange, 'name' | 'defaultValue'> = { min: 1, max: 24 * 3_600_000 }
