// A parsed Avro schema: a graph of types, which has cycles if the schema is recursive.

import type { JsonMap, JsonNode } from '../json-text.ts'

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const

export type AvroType = PrimitiveType | NamedType | CollectionType | UnionType
export type NamedType = RecordType | EnumType | FixedType

interface Annotated {
  /** The attributes that do not define the structure, such as `logicalType`. */
  readonly properties: JsonMap
}

interface Named extends Annotated {
  /** The full name. The aliases are full names too. */
  readonly name: string
  readonly aliases: ReadonlySet<string>
  readonly doc: string | undefined
}

export interface PrimitiveType extends Annotated {
  readonly kind: (typeof PRIMITIVES)[number]
}

export interface RecordType extends Named {
  readonly kind: 'record'
  readonly isError: boolean
  readonly fields: Map<string, Field>
}

export interface Field extends Annotated {
  readonly name: string
  readonly aliases: ReadonlySet<string>
  readonly doc: string | undefined
  readonly type: AvroType
  readonly order: string
  readonly default: JsonNode | undefined
  /** The binary encoding of the default, if the field has one and it is valid. */
  encodedDefault?: Uint8Array | undefined
}

export interface EnumType extends Named {
  readonly kind: 'enum'
  readonly symbols: readonly string[]
  readonly indexes: ReadonlyMap<string, number>
  readonly default: string | undefined
}

export interface FixedType extends Named {
  readonly kind: 'fixed'
  readonly size: number
}

export interface CollectionType extends Annotated {
  readonly kind: 'array' | 'map'
  readonly element: AvroType
}

export interface UnionType {
  readonly kind: 'union'
  readonly branches: readonly AvroType[]
}

/** The attribute that holds the element type. */
export const ELEMENT_KEY = { array: 'items', map: 'values' } as const

export function isPrimitiveName(name: unknown): name is PrimitiveType['kind'] {
  return PRIMITIVES.some((primitive) => primitive === name)
}

/** Returns the name that identifies a type among the branches of a union. */
export function typeName(type: AvroType): string {
  return 'name' in type ? type.name : type.kind
}

export function shortName(fullName: string): string {
  return fullName.slice(fullName.lastIndexOf('.') + 1)
}

export function namespaceOf(fullName: string): string {
  return fullName.slice(0, Math.max(0, fullName.lastIndexOf('.')))
}

/** Returns the start of the paths in messages, such as `Order` in `Order.customer.email`. */
export function rootPath(type: AvroType): string {
  return 'name' in type ? shortName(type.name) : 'value'
}

export function describeType(type: AvroType): string {
  if (type.kind === 'union') return `[${listSome(type.branches, typeName)}]`
  return 'name' in type ? `${type.kind} ${type.name}` : type.kind
}

const MAX_LISTED = 10

/** Lists the first items for a message. */
export function listSome<T>(items: readonly T[], show: (item: T) => string = String): string {
  const listed = items.slice(0, MAX_LISTED).map(show).join(', ')
  return items.length > MAX_LISTED ? `${listed} and ${items.length - MAX_LISTED} more` : listed
}
