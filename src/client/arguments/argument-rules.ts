// Validation rules for the arguments of the public API, which JavaScript callers pass without type checking. A rule
// rejects a value that would be misinterpreted. It accepts a value of the wrong type if the meaning is clear, such as
// '3' for a number. Ranges are checked where the value is used. The rule for objects is in `argument-shape.ts`.

import { weirError, type WeirError } from '../../lib/base/error-code.ts'

/**
 * Throws INVALID_REQUEST if `value` is invalid. `call` (such as `send`) and `path` (such as `record.headers[0]`)
 * identify the value in the error message.
 */
export type ArgumentCheck = (value: unknown, call: string, path: string) => void

export interface ArgumentRule {
  /** Validates the value. It is not called for undefined or null, which mean that the value was omitted. */
  readonly check?: ArgumentCheck
  readonly isRequired?: boolean
  /** True if the value affects only performance or diagnostics, so the call is still correct without it. */
  readonly isTuning?: boolean
  /**
   * Returns true if setting this option of `object` to `value` has the same effect as omitting it. A misnamed key with
   * such a value can be ignored. Default: `isEmpty`.
   */
  readonly isDefault?: (value: unknown, object: Readonly<Record<string, unknown>>) => boolean
}

export function applyRule({ check, isRequired }: ArgumentRule, value: unknown, call: string, path: string): void {
  if (value !== undefined && value !== null) check?.(value, call, path)
  else if (isRequired === true) throw weirError('INVALID_REQUEST', `${call}: ${path} is missing`)
}

export function required(rule: ArgumentRule): ArgumentRule {
  return { ...rule, isRequired: true }
}

export function tuning(rule: ArgumentRule): ArgumentRule {
  return { ...rule, isTuning: true }
}

/** Also accepts `values`, such as the result of `condition && value`. The code that uses the argument must handle them. */
export function orOneOf(rule: ArgumentRule, ...values: readonly unknown[]): ArgumentRule {
  return {
    ...rule,
    check: (value, call, path) => {
      if (!values.includes(value)) rule.check?.(value, call, path)
    }
  }
}

/** Declares the `values` that select the default, in addition to the empty ones. */
export function defaultingTo(rule: ArgumentRule, ...values: readonly unknown[]): ArgumentRule {
  return { ...rule, isDefault: (value) => isEmpty(value) || values.includes(value) }
}

/** True for undefined, null, false, an empty string, and a collection or plain object without entries. */
export function isEmpty(value: unknown): boolean {
  if (typeof value !== 'object') return value === undefined || value === false || value === ''
  if (value === null) return true
  if (Array.isArray(value)) return value.length === 0
  if (value instanceof Map || value instanceof Set) return value.size === 0
  // The prototype is not compared with `Object.prototype`, which differs between the realms of a test runner.
  return Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null && Object.keys(value).length === 0
}

export function withoutNulls<T extends object>(options: T): { [Key in keyof T]?: NonNullable<T[Key]> } {
  return Object.fromEntries(
    Object.entries(options).filter(([, value]) => value !== null && value !== undefined)
  ) as object
}

/** An empty rule, for values that are validated where they are used. */
export const CHECKED_ON_USE: ArgumentRule = {}

/** Accepts only strings. Protobuf would encode any other value as an empty string, which often means "all". */
export const STRING: ArgumentRule = {
  check: (value, call, path) => {
    if (typeof value === 'string') return
    const isScalar = typeof value === 'number' || typeof value === 'boolean'
    throw invalidArgumentError(call, path, 'a string', value, isScalar ? `"${value}"` : undefined)
  }
}

export const INTEGER = satisfying('an integer', (value) => Number.isSafeInteger(toNumber(value)))
export const NUMBER = satisfying('a number', (value) => !Number.isNaN(toNumber(value)))
export const FUNCTION = satisfying('a function', (value) => typeof value === 'function')
/** Accepts booleans and their unambiguous equivalents, such as 0 and 1. Rejects 'false', which is truthy. */
export const BOOLEAN = satisfying(
  'true or false',
  (value) =>
    typeof value === 'boolean' || value === 0 || value === 1 || value === 'true' || value === '1' || value === ''
)
/** A boolean that is only tested for truthiness, so that a count or a word such as 'yes' also works as intended. */
export const TRUTHY = satisfying('true or false', (value) =>
  typeof value === 'string'
    ? /^(?:|1|true|y|yes|on)$/i.test(value)
    : typeof value === 'boolean' || (typeof value === 'number' && value >= 0)
)
const isSignal = (value: unknown) => typeof (value as Partial<AbortSignal> | null)?.addEventListener === 'function'
export const ABORT_SIGNAL: ArgumentRule = {
  ...satisfying('an AbortSignal', isSignal),
  isDefault: (value) => ![value].flat().some(isSignal)
}

export function oneOf(...values: readonly string[]): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (values.includes(value as string)) return
      throw invalidArgumentError(call, path, values.map((one) => `'${one}'`).join(' or '), value)
    }
  }
}

/** Accepts an array or another iterable. Rejects strings, which would be iterated character by character. */
export function listOf(item: ArgumentRule, { allowsGaps = false } = {}): ArgumentRule {
  const itemRule = allowsGaps ? item : required(item)
  return {
    check: (value, call, path) => {
      if (!isIterable(value)) {
        const suggestion =
          typeof value === 'string'
            ? value.split(',').map((part) => part.trim())
            : typeof value === 'number'
              ? [value]
              : undefined
        throw invalidArgumentError(call, path, 'an array', value, suggestion && JSON.stringify(suggestion))
      }
      // Check the items of arrays only. Iterating over another iterable, such as a generator, could exhaust it.
      if (!Array.isArray(value)) return
      for (const [index, element] of value.entries()) applyRule(itemRule, element, call, `${path}[${index}]`)
    }
  }
}

/** Accepts an object with arbitrary keys. A falsy value, as from `condition && { … }`, is treated as empty. */
export function dictionaryOf(item: ArgumentRule): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (value === false || value === '' || value === 0 || (isIterable(value) && isEmpty(value))) return
      checkObject(value, call, path)
      if (item === CHECKED_ON_USE) return
      for (const [key, element] of Object.entries(value))
        applyRule(item, element, call, `${path}[${JSON.stringify(key)}]`)
    }
  }
}

/** Throws unless `value` is an object. Iterables and promises are rejected too, as their content would be ignored. */
export function checkObject(
  value: unknown,
  call: string,
  path: string
): asserts value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || isIterable(value) || value instanceof Promise) {
    throw invalidArgumentError(call, path, 'an object', value)
  }
}

export function invalidArgumentError(
  call: string,
  path: string,
  expected: string,
  value: unknown,
  suggestion?: string
): WeirError {
  return weirError(
    'INVALID_REQUEST',
    `${call}: ${path}: expected ${expected}, got ${describeValue(value)}${
      suggestion === undefined ? '' : `; did you mean ${suggestion}?`
    }`
  )
}

function satisfying(expected: string, isValid: (value: unknown) => boolean): ArgumentRule {
  return {
    check: (value, call, path) => {
      if (!isValid(value)) throw invalidArgumentError(call, path, expected, value)
    }
  }
}

function toNumber(value: unknown): number {
  return typeof value === 'number' || (typeof value === 'string' && value.trim() !== '') ? Number(value) : NaN
}

function isIterable(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Symbol.iterator in value
}

/** Describes a value for an error message. Omits the content of strings and objects, which may contain secrets. */
function describeValue(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return String(value)
  if (Array.isArray(value)) return 'an array'
  if (typeof value !== 'object') return `a ${typeof value}`
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1)
  return tag === 'Object' ? 'an object' : `an instance of ${tag}`
}
