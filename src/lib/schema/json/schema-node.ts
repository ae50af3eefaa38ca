// The form in which schemas of all drafts are compared and applied: a graph without annotations, in which every `$ref`
// is resolved. The fields have the meaning of the keywords in draft 2020-12.

import type { JsonNode } from '../json-text.ts'
import type { Decimal } from '../value.ts'

/** Unlike JSON Schema's types, kinds are disjoint: `number` excludes the integers. */
export const KINDS = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object'] as const
export type Kind = (typeof KINDS)[number]

/** A limit on a number, or on the size of a string, an array or an object. */
export interface Bound {
  readonly keyword: string
  readonly kinds: readonly Kind[]
  readonly isUpper: boolean
  readonly isExclusive: boolean
  readonly limit: Decimal
}

export interface SchemaNode {
  readonly kinds: readonly Kind[]
  /** The values of `enum` or `const`, by their `identityOf`. */
  readonly values?: ReadonlyMap<string, JsonNode> | undefined
  readonly hasDefault?: boolean
  readonly bounds: readonly Bound[]
  readonly multipleOf?: Decimal | undefined
  readonly pattern?: string | undefined

  readonly properties: ReadonlyMap<string, SchemaNode>
  readonly patternProperties: ReadonlyMap<string, SchemaNode>
  readonly additionalProperties?: SchemaNode | undefined
  readonly unevaluatedProperties?: SchemaNode | undefined
  readonly propertyNames?: SchemaNode | undefined
  readonly required: readonly string[]
  readonly dependentRequired: ReadonlyMap<string, readonly string[]>
  readonly dependentSchemas: ReadonlyMap<string, SchemaNode>

  readonly prefixItems: readonly SchemaNode[]
  readonly items?: SchemaNode | undefined
  /** `additionalItems` without a tuple. It has no effect on values, but registries compare it. */
  readonly unusedItems?: SchemaNode | undefined
  readonly unevaluatedItems?: SchemaNode | undefined
  readonly uniqueItems?: boolean
  readonly contains?: { readonly schema: SchemaNode; readonly min: number; readonly max: number } | undefined

  readonly ref?: SchemaNode | undefined
  readonly allOf: readonly SchemaNode[]
  /** A node with a union or a condition has no other constraints, and is in the `allOf` of the declaring node. */
  readonly union?: { readonly keyword: 'anyOf' | 'oneOf'; readonly branches: readonly SchemaNode[] }
  readonly condition?: { readonly test: SchemaNode; readonly ifTrue: SchemaNode; readonly ifFalse: SchemaNode }
  readonly not?: SchemaNode | undefined
}

export const NO_ENTRIES: ReadonlyMap<string, never> = new Map<string, never>()

export const ANYTHING: SchemaNode = {
  kinds: KINDS,
  bounds: [],
  properties: NO_ENTRIES,
  patternProperties: NO_ENTRIES,
  required: [],
  dependentRequired: NO_ENTRIES,
  dependentSchemas: NO_ENTRIES,
  prefixItems: [],
  allOf: []
}

export const NOTHING: SchemaNode = { ...ANYTHING, kinds: [] }

/** Returns the subschemas that every value of `node` matches. */
export function mandatoryParts(node: SchemaNode): readonly SchemaNode[] {
  return node.ref === undefined ? node.allOf : [node.ref, ...node.allOf]
}

/** Returns the subschemas that some values of `node` match. */
export function possibleParts(node: SchemaNode): readonly SchemaNode[] {
  const conditional = node.condition === undefined ? [] : Object.values(node.condition)
  return [...mandatoryParts(node), ...(node.union?.branches ?? []), ...conditional, ...node.dependentSchemas.values()]
}

/** Returns `nodes` with their direct and indirect parts. */
export function withParts(nodes: readonly SchemaNode[], partsOf = mandatoryParts): SchemaNode[] {
  const all = new Set(nodes)
  for (const node of all) for (const part of partsOf(node)) all.add(part)
  return [...all]
}

/** Returns the kinds that all of `nodes` allow. */
export function commonKinds(nodes: readonly SchemaNode[]): Kind[] {
  return KINDS.filter((kind) => nodes.every((node) => node.kinds.includes(kind)))
}

export function describeKinds(kinds: readonly Kind[]): string {
  return kinds.filter((kind) => kind !== 'integer' || !kinds.includes('number')).join(' or ')
}
