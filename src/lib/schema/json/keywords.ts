// Reads the keywords of one schema object according to its draft, and checks their values.

import { InvalidSchemaError, quote } from '../errors.ts'
import type { JsonMap, JsonNode } from '../json-text.ts'
import { Decimal } from '../value.ts'
import { identityOf, kindOf } from './exact-values.ts'
import { isValidPattern } from './patterns.ts'
import { ANYTHING, KINDS, NO_ENTRIES, type Bound, type Kind, type SchemaNode } from './schema-node.ts'

/** The draft that introduced each keyword. Earlier drafts ignore it, like any unknown keyword. */
export const FIRST_DRAFT: Readonly<Record<string, number>> = {
  const: 6,
  contains: 6,
  propertyNames: 6,
  if: 7,
  $recursiveRef: 2019,
  dependentRequired: 2019,
  dependentSchemas: 2019,
  maxContains: 2019,
  minContains: 2019,
  unevaluatedItems: 2019,
  unevaluatedProperties: 2019,
  $dynamicRef: 2020,
  prefixItems: 2020
}
const NUMBER_BOUNDS = [
  ['minimum', 'exclusiveMinimum'],
  ['maximum', 'exclusiveMaximum']
] as const
const SIZE_BOUNDS = [
  ['minLength', 'string'],
  ['maxLength', 'string'],
  ['minItems', 'array'],
  ['maxItems', 'array'],
  ['minProperties', 'object'],
  ['maxProperties', 'object']
] as const

export interface KeywordContext {
  readonly draft: number
  /** The location of the schema, for error messages. */
  readonly path: string
  /** Both functions return a node that may be filled in later. */
  readonly subschema: (schema: JsonNode, path: string) => SchemaNode
  readonly resolve: (ref: string, isDynamic: boolean) => SchemaNode
}

export class KeywordReader {
  /** The keywords that `read` has applied. */
  readonly applied = new Set<string>()
  readonly #schema: JsonMap
  readonly #context: KeywordContext

  constructor(schema: JsonMap, context: KeywordContext) {
    this.#schema = schema
    this.#context = context
  }

  read(): SchemaNode {
    const base = { ...ANYTHING, ref: this.#ref('$ref'), hasDefault: this.#schema.has('default') }
    // Up to draft 7, the keywords next to a `$ref` have no effect.
    if (base.ref !== undefined && this.#context.draft <= 7) return base
    const multipleOf = this.#number('multipleOf')
    if (multipleOf !== undefined && multipleOf.unscaled <= 0) throw this.#invalid('multipleOf', 'greater than 0')
    const pattern = this.#string('pattern')
    if (pattern !== undefined) this.#checkPattern('pattern', pattern)
    return {
      ...base,
      kinds: this.#kinds(),
      values: this.#values(),
      bounds: this.#bounds(),
      multipleOf,
      pattern,
      allOf: this.#parts(),
      not: this.#subschema('not'),
      ...this.#objectKeywords(),
      ...this.#arrayKeywords()
    }
  }

  #kinds(): readonly Kind[] {
    const type = this.#get('type')
    if (type === undefined) return KINDS
    const types = Array.isArray(type) ? type : [type]
    if (!types.every((name) => KINDS.includes(name as Kind)))
      throw this.#invalid('type', `one or more of ${KINDS.join(', ')}`)
    return KINDS.filter((kind) => types.includes(kind) || (kind === 'integer' && types.includes('number')))
  }

  #values(): SchemaNode['values'] {
    const listed = this.#array('enum')
    const values = listed && new Map(listed.map((value) => [identityOf(value), value]))
    const constant = this.#get('const')
    if (constant === undefined) return values
    return values?.has(identityOf(constant)) === false ? NO_ENTRIES : new Map([[identityOf(constant), constant]])
  }

  #bounds(): Bound[] {
    const bounds: Bound[] = []
    const add = (keyword: string, kinds: readonly Kind[], limit: Decimal | undefined) => {
      if (limit === undefined) return
      bounds.push({
        keyword,
        kinds,
        limit,
        isUpper: /max/i.test(keyword),
        isExclusive: keyword.startsWith('exclusive')
      })
    }
    for (const [inclusive, exclusive] of NUMBER_BOUNDS) {
      // In draft 4, the exclusive keyword is a flag that modifies the inclusive one.
      const flag = this.#get(exclusive)
      add(flag === true ? exclusive : inclusive, ['integer', 'number'], this.#number(inclusive))
      if (typeof flag !== 'boolean') add(exclusive, ['integer', 'number'], this.#number(exclusive))
    }
    for (const [keyword, kind] of SIZE_BOUNDS) add(keyword, [kind], this.#integer(keyword))
    return bounds
  }

  #parts(): SchemaNode[] {
    const parts = this.#subschemas('allOf') ?? []
    for (const keyword of ['anyOf', 'oneOf'] as const) {
      const branches = this.#subschemas(keyword)
      if (branches !== undefined) parts.push({ ...ANYTHING, union: { keyword, branches } })
    }
    const test = this.#subschema('if')
    if (test !== undefined) {
      const ifTrue = this.#subschema('then') ?? ANYTHING
      const ifFalse = this.#subschema('else') ?? ANYTHING
      parts.push({ ...ANYTHING, condition: { test, ifTrue, ifFalse } })
    }
    const ref = this.#ref('$dynamicRef') ?? this.#ref('$recursiveRef')
    if (ref !== undefined) parts.push({ ...ANYTHING, ref })
    return parts
  }

  #objectKeywords(): Partial<SchemaNode> {
    const patterns = this.#entries('patternProperties')
    for (const [pattern] of patterns) this.#checkPattern('patternProperties', pattern)
    const dependencies = this.#entries('dependencies')
    const lists = [...dependencies.filter(([, value]) => Array.isArray(value)), ...this.#entries('dependentRequired')]
    const schemas = [...dependencies.filter(([, value]) => !Array.isArray(value)), ...this.#entries('dependentSchemas')]
    // Generators for draft 3 put `"required": true` on scalar properties, where later drafts never read it.
    const required = this.#kinds().includes('object') ? this.#get('required') : undefined
    return {
      properties: mapValues(this.#entries('properties'), (value, name) => this.#child(value, `properties/${name}`)),
      patternProperties: mapValues(patterns, (value, name) => this.#child(value, `patternProperties/${name}`)),
      additionalProperties: this.#subschema('additionalProperties'),
      unevaluatedProperties: this.#subschema('unevaluatedProperties'),
      propertyNames: this.#subschema('propertyNames'),
      required: this.#names('required', required ?? []),
      dependentRequired: mapValues(lists, (value, name) => this.#names(`the dependencies of ${quote(name)}`, value)),
      dependentSchemas: mapValues(schemas, (value, name) => this.#child(value, `dependencies/${name}`))
    }
  }

  #arrayKeywords(): Partial<SchemaNode> {
    const isOldTuple = this.#context.draft < 2020 && Array.isArray(this.#get('items'))
    const uniqueItems = this.#get('uniqueItems') ?? false
    if (typeof uniqueItems !== 'boolean') throw this.#invalid('uniqueItems', 'a boolean')
    const schema = this.#subschema('contains')
    const min = this.#integer('minContains')?.toNumber() ?? 1
    const max = this.#integer('maxContains')?.toNumber() ?? Number.MAX_SAFE_INTEGER
    return {
      prefixItems: this.#subschemas(isOldTuple ? 'items' : 'prefixItems') ?? [],
      items: this.#subschema(isOldTuple ? 'additionalItems' : 'items'),
      unusedItems:
        this.#schema.has('items') || this.#context.draft >= 2020 ? undefined : this.#subschema('additionalItems'),
      unevaluatedItems: this.#subschema('unevaluatedItems'),
      uniqueItems,
      contains: schema && { schema, min, max }
    }
  }

  #get(keyword: string): JsonNode | undefined {
    const value = this.#schema.get(keyword)
    if (value === undefined || this.#context.draft < (FIRST_DRAFT[keyword] ?? 0)) return undefined
    this.applied.add(keyword)
    return value
  }

  #string(keyword: string): string | undefined {
    const value = this.#get(keyword)
    if (value === undefined || typeof value === 'string') return value
    throw this.#invalid(keyword, 'a string')
  }

  #number(keyword: string): Decimal | undefined {
    const value = this.#get(keyword)
    if (value === undefined || value instanceof Decimal) return value
    throw this.#invalid(keyword, 'a number')
  }

  #integer(keyword: string): Decimal | undefined {
    const value = this.#number(keyword)
    if (value === undefined || kindOf(value) === 'integer') return value
    throw this.#invalid(keyword, 'an integer')
  }

  #array(keyword: string): JsonNode[] | undefined {
    const value = this.#get(keyword)
    if (value === undefined || Array.isArray(value)) return value
    throw this.#invalid(keyword, 'an array')
  }

  #entries(keyword: string): [string, JsonNode][] {
    const value = this.#get(keyword)
    if (value === undefined) return []
    if (value instanceof Map) return [...value]
    throw this.#invalid(keyword, 'an object')
  }

  #names(keyword: string, value: JsonNode): string[] {
    if (Array.isArray(value) && value.every((name) => typeof name === 'string')) return [...new Set(value)].sort()
    throw this.#invalid(keyword, 'an array of property names')
  }

  #ref(keyword: string): SchemaNode | undefined {
    const ref = this.#string(keyword)
    return ref === undefined ? undefined : this.#context.resolve(ref, keyword !== '$ref')
  }

  #subschema(keyword: string): SchemaNode | undefined {
    const value = this.#get(keyword)
    return value === undefined ? undefined : this.#child(value, keyword)
  }

  #subschemas(keyword: string): SchemaNode[] | undefined {
    return this.#array(keyword)?.map((value, index) => this.#child(value, `${keyword}/${index}`))
  }

  #child(value: JsonNode, step: string): SchemaNode {
    return this.#context.subschema(value, `${this.#context.path}/${step}`)
  }

  #checkPattern(keyword: string, pattern: string): void {
    if (!isValidPattern(pattern)) throw this.#invalid(keyword, `a valid regular expression, not ${quote(pattern)}`)
  }

  #invalid(keyword: string, expected: string): InvalidSchemaError {
    return new InvalidSchemaError(`${keyword} at ${quote(this.#context.path)} must be ${expected}`)
  }
}

function mapValues<T>(
  entries: readonly [string, JsonNode][],
  map: (value: JsonNode, name: string) => T
): ReadonlyMap<string, T> {
  return entries.length === 0 ? NO_ENTRIES : new Map(entries.map(([name, value]) => [name, map(value, name)]))
}
