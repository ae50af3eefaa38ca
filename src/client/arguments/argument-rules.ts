// Rules for the arguments of public calls, which JavaScript programs pass without a compiler's check. A rule rejects
// a value whose meaning would be lost, and accepts one that is outside of the types but is understood, such as '3' for
// a number. Ranges are checked where the value is used. The rule for objects is in `argument-shape.ts`.

import { weirError, type WeirError } from '../../base/error-code.ts'

/** Throws INVALID_REQUEST. `call` and `path` name the value in the error, as in `send` and `record.headers[0]`. */
export type Check = (value: unknown, call: string, path: string) => void

export interface Rule {
  /** Not called for undefined or null, which stand for a value that was left out. */
  readonly check?: Check
  readonly isRequired?: boolean
  /** The value affects speed or diagnostics only, so a call is correct without it. */
  readonly isTuning?: boolean
}

export function applyRule({ check, isRequired }: Rule, value: unknown, call: string, path: string): void {
  if (value !== undefined && value !== null) check?.(value, call, path)
  else if (isRequired === true) throw weirError('INVALID_REQUEST', `${call}: ${path} is missing`)
}

export function required(rule: Rule): Rule {
  return { ...rule, isRequired: true }
}

export function tuning(rule: Rule): Rule {
  return { ...rule, isTuning: true }
}

/** For a value that is validated where it is used. */
export const CHECKED_ON_USE: Rule = {}

/** Protobuf would encode any other value as the empty string, which often means "all". */
export const STRING: Rule = {
  check: (value, call, path) => {
    if (typeof value === 'string') return
    const isScalar = typeof value === 'number' || typeof value === 'boolean'
    throw wrongValue(call, path, 'a string', value, isScalar ? `"${value}"` : undefined)
  }
}

export const INTEGER = satisfying('an integer', (value) => Number.isSafeInteger(toNumber(value)))
export const NUMBER = satisfying('a number', (value) => !Number.isNaN(toNumber(value)))
export const FUNCTION = satisfying('a function', (value) => typeof value === 'function')
/** The string 'false' is the dangerous case: it is truthy. */
export const BOOLEAN = satisfying(
  'true or false',
  (value) =>
    typeof value === 'boolean' || value === 0 || value === 1 || value === 'true' || value === '1' || value === ''
)
export const ABORT_SIGNAL = satisfying(
  'an AbortSignal',
  (value) => typeof (value as Partial<AbortSignal>).addEventListener === 'function'
)

/** An array or another iterable. A string is iterable too, and would be read letter by letter. */
export function listOf(item: Rule): Rule {
  const itemRule = required(item)
  return {
    check: (value, call, path) => {
      if (!isIterable(value)) {
        const meant =
          typeof value === 'string'
            ? value.split(',').map((part) => part.trim())
            : typeof value === 'number'
              ? [value]
              : undefined
        throw wrongValue(call, path, 'an array', value, meant && JSON.stringify(meant))
      }
      // Other iterables may be readable only once.
      if (!Array.isArray(value)) return
      for (const [index, one] of value.entries()) applyRule(itemRule, one, call, `${path}[${index}]`)
    }
  }
}

/** An object with keys of the caller's choice. A falsy value, as from `condition && { … }`, is an empty one. */
export function dictionaryOf(item: Rule): Rule {
  return {
    check: (value, call, path) => {
      if (value === false || value === '' || value === 0) return
      checkObject(value, call, path)
      if (item === CHECKED_ON_USE) return
      for (const [key, one] of Object.entries(value)) applyRule(item, one, call, `${path}[${JSON.stringify(key)}]`)
    }
  }
}

/** Rejects arrays, maps and promises too: their content is not in their properties. */
export function checkObject(
  value: unknown,
  call: string,
  path: string
): asserts value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null || isIterable(value) || value instanceof Promise) {
    throw wrongValue(call, path, 'an object', value)
  }
}

export function wrongValue(call: string, path: string, expected: string, value: unknown, meant?: string): WeirError {
  return weirError(
    'INVALID_REQUEST',
    `${call}: ${path}: expected ${expected}, got ${describe(value)}${
      meant === undefined ? '' : `; did you mean ${meant}?`
    }`
  )
}

function satisfying(expected: string, isValid: (value: unknown) => boolean): Rule {
  return {
    check: (value, call, path) => {
      if (!isValid(value)) throw wrongValue(call, path, expected, value)
    }
  }
}

function toNumber(value: unknown): number {
  return typeof value === 'number' || (typeof value === 'string' && value.trim() !== '') ? Number(value) : NaN
}

function isIterable(value: unknown): boolean {
  return typeof value === 'object' && value !== null && Symbol.iterator in value
}

/** Leaves out the content of strings and objects, which may be secret. */
function describe(value: unknown): string {
  if (typeof value === 'number' || typeof value === 'boolean' || value === null) return String(value)
  if (Array.isArray(value)) return 'an array'
  if (typeof value !== 'object') return `a ${typeof value}`
  const tag = Object.prototype.toString.call(value).slice('[object '.length, -1)
  return tag === 'Object' ? 'an object' : `an instance of ${tag}`
}
