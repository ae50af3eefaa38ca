// Validates the values in a query or JSON body. An invalid value results in a 400 response that names the field.

import { isError } from '../../../lib/base/realms.ts'
import { badRequest, type ApiError } from './api-error.ts'

const TEXT_CHARS_MAX = 1_000
const ITEMS_MAX = 1_000
const QUOTED_CHARS_MAX = 60

/** Returns the validated value or throws. `isQuery` is true if numbers and booleans arrive as strings. */
export interface Field<T> {
  (value: unknown, name: string, isQuery: boolean): T
  readonly schema?: FieldSchema
}
export type Fields = Readonly<Record<string, Field<unknown>>>

/** Describes a field, so that the fuzzer can build valid requests for every route. */
export type FieldSchema = { readonly isOptional?: boolean } & (
  | { readonly type: 'string'; readonly values?: readonly string[] }
  | { readonly type: 'number'; readonly min: number; readonly max: number }
  | { readonly type: 'boolean' }
  | { readonly type: 'list' | 'dictionary'; readonly item: Field<unknown> }
  | { readonly type: 'object'; readonly fields: Fields }
)

export type ValuesOf<F extends Fields> = { [Name in keyof F]: ReturnType<F[Name]> }

/** Ignores parameters that are not in `fields`. */
export function parseQuery<F extends Fields>(query: URLSearchParams, fields: F): ValuesOf<F> {
  return Object.fromEntries(
    Object.entries(fields).map(([name, field]) => [name, field(query.get(name) ?? undefined, name, true)])
  ) as ValuesOf<F>
}

export function text(maxLength = TEXT_CHARS_MAX, minLength = 0): Field<string> {
  return described({ type: 'string' }, (value, name) => {
    if (typeof value !== 'string') throw invalid(name, 'a string', value)
    if (value.length >= minLength && value.length <= maxLength) return value
    throw badRequest(`${name} has ${value.length} characters, but must have ${minLength} to ${maxLength}`)
  })
}

export function integer(min = 0, max = Number.MAX_SAFE_INTEGER): Field<number> {
  return numeric('an integer', min, max, Number.isInteger)
}

export function number(min: number, max: number): Field<number> {
  return numeric('a number', min, max, Number.isFinite)
}

export const boolean: Field<boolean> = described({ type: 'boolean' }, (value, name, isQuery) => {
  if (typeof value === 'boolean') return value
  if (isQuery && (value === 'true' || value === 'false')) return value === 'true'
  throw invalid(name, 'true or false', value)
})

export function oneOf<const T extends string>(...values: readonly T[]): Field<T> {
  return described({ type: 'string', values }, (value, name) => {
    if (values.includes(value as T)) return value as T
    throw invalid(name, `one of ${values.join(', ')}`, value)
  })
}

/** In a query, the items are separated by commas. */
export function listOf<T>(item: Field<T>, maxItems = ITEMS_MAX): Field<T[]> {
  return described({ type: 'list', item }, (value, name, isQuery) => {
    const items = isQuery && typeof value === 'string' ? value.split(',').filter((part) => part !== '') : value
    if (!Array.isArray(items)) throw invalid(name, 'an array', value)
    if (items.length > maxItems) throw badRequest(`${name} has ${items.length} items, but the limit is ${maxItems}`)
    return items.map((element, index) => item(element, `${name}[${index}]`, isQuery))
  })
}

/** Accepts an object with arbitrary keys. */
export function dictionaryOf<T>(item: Field<T>, maxItems = ITEMS_MAX): Field<Record<string, T>> {
  return described({ type: 'dictionary', item }, (value, name, isQuery) => {
    const entries = Object.entries(asObject(value, name))
    if (entries.length > maxItems) throw badRequest(`${name} has ${entries.length} keys, but the limit is ${maxItems}`)
    return Object.fromEntries(
      entries.map(([key, element]) => [
        text()(key, `a key of ${name}`, false),
        item(element, `${name}[${quote(key)}]`, isQuery)
      ])
    )
  })
}

export function object<F extends Fields>(fields: F): Field<ValuesOf<F>> {
  return described({ type: 'object', fields }, (value, name, isQuery) => {
    const given = new Map(Object.entries(asObject(value, name === '' ? 'the request body' : name)))
    const prefix = name === '' ? '' : `${name}.`
    const unknown = [...given.keys()].find((key) => !Object.hasOwn(fields, key))
    if (unknown !== undefined) {
      throw badRequest(`unknown field ${quote(prefix + unknown)}`, `the fields are ${Object.keys(fields).join(', ')}`)
    }
    return Object.fromEntries(
      Object.entries(fields).map(([key, field]) => [key, field(given.get(key), prefix + key, isQuery)])
    ) as ValuesOf<F>
  })
}

export function optional<T>(field: Field<T>): Field<T | undefined>
export function optional<T>(field: Field<T>, defaultValue: NoInfer<T>): Field<T>
export function optional<T>(field: Field<T>, defaultValue?: T): Field<T | undefined> {
  const schema = { ...(field.schema ?? ({ type: 'string' } as const)), isOptional: true }
  return described(schema, (value, name, isQuery) => (value === undefined ? defaultValue : field(value, name, isQuery)))
}

export function nullable<T>(field: Field<T>): Field<T | null> {
  const schema = field.schema ?? { type: 'string' }
  return described(schema, (value, name, isQuery) => (value === null ? null : field(value, name, isQuery)))
}

function described<T>(schema: FieldSchema, parse: Field<T>): Field<T> {
  return Object.assign(parse, { schema })
}

function numeric(kind: string, min: number, max: number, isValid: (value: number) => boolean): Field<number> {
  return described({ type: 'number', min, max }, (value, name, isQuery) => {
    const parsed = isQuery && typeof value === 'string' && /^-?\d+(\.\d+)?$/.test(value) ? Number(value) : value
    if (typeof parsed === 'number' && isValid(parsed) && parsed >= min && parsed <= max) return parsed
    throw invalid(name, `${kind} from ${min} to ${max}`, value)
  })
}

export function asObject(value: unknown, name: string): object {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value
  throw invalid(name, 'an object', value)
}

export function parseJson(body: string): unknown {
  try {
    return JSON.parse(body)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    // The parser's message quotes the body, which may contain a password.
    throw badRequest('the request body is not valid JSON')
  }
}

function invalid(name: string, expected: string, value: unknown): ApiError {
  if (value === undefined) return badRequest(`${name} is missing: expected ${expected}`)
  const isNested = typeof value === 'object' && value !== null
  const actual = typeof value === 'string' ? quote(value) : isNested ? 'an array or object' : String(value)
  return badRequest(`${name}: expected ${expected}, got ${actual}`)
}

function quote(value: string): string {
  return JSON.stringify(value.length > QUOTED_CHARS_MAX ? `${value.slice(0, QUOTED_CHARS_MAX)}…` : value)
}
