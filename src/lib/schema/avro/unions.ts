// Decides how a union's value shows its branch. The value stands alone if its JSON form identifies the branch, and is
// otherwise wrapped as `{"branch name": value}`.

import { types } from 'node:util'

import { getOrCreate } from '../../base/maps.ts'
import { Decimal, isObject, type SchemaValue } from '../value.ts'
import { type AvroType, typeName, type UnionType } from './avro-type.ts'
import { logicalTypeOf } from './logical-types.ts'

const JSON_KINDS = {
  null: 'null',
  boolean: 'boolean',
  int: 'number',
  long: 'number',
  float: 'number',
  double: 'number',
  bytes: 'string',
  string: 'string',
  enum: 'string',
  fixed: 'string',
  array: 'array',
  map: 'object',
  record: 'object',
  union: 'object'
} as const
type JsonKind = (typeof JSON_KINDS)[AvroType['kind']]

interface Layout {
  readonly kinds: readonly JsonKind[]
  readonly isAmbiguous: boolean
  readonly indexes: ReadonlyMap<string, number>
  /** The indexes of the branches other than null, with the types that may round a number last. */
  readonly preferred: readonly number[]
}

const layouts = new WeakMap<UnionType, Layout>()

function layoutOf(union: UnionType): Layout {
  return getOrCreate(layouts, union, () => {
    const { branches } = union
    const kinds = branches.map(jsonKindOf)
    const rounding = branches.map((branch) => ['double', 'float'].indexOf(branch.kind))
    // Next to a string, NaN needs a wrapper, which an object could be mistaken for.
    const hasAmbiguousNaN = rounding.some((rank) => rank >= 0) && kinds.includes('string') && kinds.includes('object')
    return {
      kinds,
      isAmbiguous: new Set(kinds).size < kinds.length || hasAmbiguousNaN,
      indexes: new Map(branches.map((branch, index) => [typeName(branch), index])),
      preferred: [...kinds.keys()]
        .filter((index) => kinds[index] !== 'null')
        .sort((a, b) => rounding[a]! - rounding[b]!)
    }
  })
}

export function jsonKindOf(type: AvroType): JsonKind {
  return logicalTypeOf(type)?.jsonKind ?? JSON_KINDS[type.kind]
}

export function isNullable(type: AvroType): boolean {
  return type.kind === 'union' ? layoutOf(type).indexes.has('null') : type.kind === 'null'
}

export function needsWrapper(union: UnionType, value: SchemaValue): boolean {
  if (value === null) return false
  const { isAmbiguous, kinds } = layoutOf(union)
  return isAmbiguous || (typeof value === 'number' && !Number.isFinite(value) && kinds.includes('string'))
}

/** Returns the indexes of the branches that may accept an input, best first, and the input without its wrapper. */
export function findBranches(
  union: UnionType,
  value: unknown,
  isWrapped = false
): { candidates: readonly number[]; content: unknown } {
  const { kinds, indexes, isAmbiguous, preferred } = layoutOf(union)
  if (value === null) return { candidates: indexes.has('null') ? [indexes.get('null')!] : [], content: value }
  if (isObject(value)) {
    const [name = '', other] = Object.keys(value)
    const index = other === undefined ? indexes.get(name) : undefined
    if (
      index !== undefined &&
      (isWrapped || isAmbiguous || !union.branches.some((branch) => canHaveKey(branch, name)))
    ) {
      return { candidates: [index], content: value[name] }
    }
  }
  if (preferred.length === 1) return { candidates: preferred, content: value }
  const kind = jsonKindOfInput(value)
  const rank = (index: number): number => {
    // Text stays text, even if it could also be read as base64 or as a time.
    if (typeof value === 'string' && ['string', 'enum'].includes(union.branches[index]!.kind)) return 0
    if (kinds[index] === kind) return 1
    // The CSV cell `1` is a boolean only if it cannot be a number.
    return kinds[index] === 'boolean' ? 3 : 2
  }
  return { candidates: preferred.toSorted((a, b) => rank(a) - rank(b)), content: value }
}

function canHaveKey(type: AvroType, key: string): boolean {
  return type.kind === 'map' || (type.kind === 'record' && type.fields.has(key))
}

function jsonKindOfInput(value: unknown): JsonKind {
  if (typeof value === 'boolean') return 'boolean'
  if (typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal) return 'number'
  if (Array.isArray(value)) return 'array'
  return isObject(value) || types.isMap(value) ? 'object' : 'string'
}
