// Validates values with Ajv, which applies the subschemas and calls `findViolation` for each of them.
//
// Ajv compiles schemas to code, so it gets a translation of the graph that contains none of the user's text: names and
// patterns are written in hex, which also makes `__proto__` an ordinary name. It gets a matching skeleton of the value,
// in which each scalar is replaced by a serial number.

import { Ajv2020, type ErrorObject, type SchemaObject, type ValidateFunction } from 'ajv/dist/2020.js'
import { Buffer } from 'node:buffer'

import { InvalidValueError, quote } from '../errors.ts'
import type { JsonNode } from '../json-text.ts'
import { Decimal } from '../value.ts'
import { findViolation } from './assertions.ts'
import { Budget } from './budget.ts'
import { Patterns } from './patterns.ts'
import { NOTHING, type SchemaNode } from './schema-node.ts'
import { propertyStep, ROOT_PATH } from './value-path.ts'

const SINGLE_SUBSCHEMAS = [
  'additionalProperties',
  'unevaluatedProperties',
  'propertyNames',
  'items',
  'unevaluatedItems',
  'not'
] as const
/** Ajv nests its code one level deeper for each property, so the properties of a wide object are split into groups. */
const PROPERTIES_PER_GROUP = 100
/** A failure costs more than a success, because Ajv keeps the errors of all branches of a union. */
const STEPS_PER_FAILURE = 50

const toKey = (text: string): string => `x${Buffer.from(text, 'utf16le').toString('hex')}`
const fromKey = (key: string): string => Buffer.from(key.slice(1), 'hex').toString('utf16le')

export class Validator {
  readonly budget = new Budget()
  readonly patterns = new Patterns(this.budget)
  #ajv: Ajv2020 | undefined
  /** The translated nodes. The keyword `node` is an index into this list. */
  readonly #nodes: SchemaNode[] = []
  readonly #ids = new Map<SchemaNode, string>()
  readonly #untranslated: SchemaNode[] = []
  /** The value that each part of the current skeleton stands for. */
  readonly #values = new Map<unknown, JsonNode>()

  /** Returns the path and the reason if `value` does not match. Throws `InvalidValueError` at a limit. */
  validate(node: SchemaNode, value: JsonNode): string | undefined {
    try {
      const validate = this.#compile(node)
      return validate(this.#toSkeleton(value)) ? undefined : describeErrors(validate.errors ?? [])
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      throw new InvalidValueError('the schema has too many nested subschemas or alternatives to validate a value')
    } finally {
      this.#values.clear()
    }
  }

  accepts(node: SchemaNode, value: JsonNode): boolean {
    return this.validate(node, value) === undefined
  }

  #compile(root: SchemaNode): ValidateFunction {
    this.#ajv ??= this.#createAjv()
    const id = this.#idOf(root)
    for (let node = this.#untranslated.pop(); node !== undefined; node = this.#untranslated.pop()) {
      this.#ajv.addSchema(this.#translate(node), this.#idOf(node))
    }
    return this.#ajv.getSchema(id) as ValidateFunction
  }

  #createAjv(): Ajv2020 {
    const compilePattern = (key: string) => {
      const pattern = fromKey(key)
      return { test: (name: string) => this.patterns.test(pattern, fromKey(name)), toString: () => key }
    }
    const validate = (index: number, data: unknown): boolean => {
      const node = this.#nodes[index]!
      const value = typeof data === 'string' ? fromKey(data) : (this.#values.get(data) as JsonNode)
      const message = findViolation(node, value, this.patterns, this.budget)
      this.budget.spend(stepsOf(node, value) + (message === undefined ? 0 : STEPS_PER_FAILURE))
      if (message !== undefined) Object.assign(validate, { errors: [{ keyword: 'node', message, params: {} }] })
      return message === undefined
    }
    const code = { optimize: false, regExp: Object.assign(compilePattern, { code: 'compilePattern' }) }
    const ajv = new Ajv2020({
      meta: false,
      validateSchema: false,
      strict: false,
      inlineRefs: false,
      logger: false,
      code
    })
    return ajv.addKeyword({ keyword: 'node', before: '$ref', validate })
  }

  #idOf(node: SchemaNode): string {
    if (!this.#ids.has(node)) {
      this.#ids.set(node, `schema${this.#ids.size}`)
      this.#untranslated.push(node)
    }
    return this.#ids.get(node)!
  }

  #translate(node: SchemaNode): SchemaObject {
    const all = (nodes: readonly SchemaNode[]) => nodes.map((each) => this.#translate(each))
    const named = (entries: Iterable<[string, SchemaNode]>) =>
      Object.fromEntries([...entries].map(([name, each]) => [toKey(name), this.#translate(each)]))
    const { ref, union, condition, contains } = node
    const keywords = new Map<string, unknown>([['node', this.#nodes.push(node) - 1]])
    const [allOf, properties] = [all(node.allOf), [...node.properties]]
    for (let start = 0; start < properties.length; start += PROPERTIES_PER_GROUP) {
      allOf.push({ properties: named(properties.slice(start, start + PROPERTIES_PER_GROUP)) })
    }
    if (allOf.length > 0) keywords.set('allOf', allOf)
    if (node.additionalProperties)
      keywords.set('properties', Object.fromEntries(properties.map(([name]) => [toKey(name), true])))
    for (const keyword of SINGLE_SUBSCHEMAS) {
      const child = node[keyword]
      if (child !== undefined) keywords.set(keyword, child !== NOTHING && this.#translate(child))
    }
    for (const keyword of ['patternProperties', 'dependentSchemas'] as const) {
      if (node[keyword].size > 0) keywords.set(keyword, named(node[keyword]))
    }
    if (node.prefixItems.length > 0) keywords.set('prefixItems', all(node.prefixItems))
    if (ref) keywords.set('$ref', this.#idOf(ref))
    if (union) keywords.set(union.keyword, all(union.branches))
    if (contains)
      keywords
        .set('contains', this.#translate(contains.schema))
        .set('minContains', contains.min)
        .set('maxContains', contains.max)
    if (condition) {
      const [test, ifTrue, ifFalse] = all([condition.test, condition.ifTrue, condition.ifFalse])
      keywords.set('if', test).set('then', ifTrue).set('else', ifFalse)
    }
    return Object.fromEntries(keywords)
  }

  #toSkeleton(value: JsonNode): unknown {
    let skeleton: unknown = this.#values.size
    if (Array.isArray(value)) skeleton = value.map((item) => this.#toSkeleton(item))
    else if (value instanceof Map)
      skeleton = Object.fromEntries([...value].map(([name, item]) => [toKey(name), this.#toSkeleton(item)]))
    this.#values.set(skeleton, value)
    this.budget.spend(1)
    return skeleton
  }
}

/** Estimates the work of applying one node, without its subschemas. */
function stepsOf(node: SchemaNode, value: JsonNode): number {
  if (typeof value === 'string') return 2 + value.length / 100
  if (value instanceof Decimal) return 5 + value.text.length + Math.min(Math.abs(value.scale), 1000)
  return 2 + (value instanceof Map ? value.size + (node.properties.size + node.dependentSchemas.size) / 10 : 0)
}

/** Of the branches of a union, the one that failed deepest in the value is most likely the intended one. */
function describeErrors(errors: readonly ErrorObject[]): string {
  const depthOf = (error: ErrorObject) => error.instancePath.split('/').length
  const deepest = errors.reduce((best, error) => (depthOf(error) > depthOf(best) ? error : best))
  const steps = deepest.instancePath.split('/').slice(1)
  const path = steps.map((step) => (step.startsWith('x') ? propertyStep(fromKey(step)) : `[${step}]`)).join('')
  const reasons = new Set(errors.filter((error) => error.instancePath === deepest.instancePath).map(describeError))
  return `${ROOT_PATH}${path}: ${[...reasons].slice(-4).join('; ')}`
}

function describeError({ params, message, keyword }: ErrorObject): string {
  const key: unknown = params['additionalProperty'] ?? params['unevaluatedProperty'] ?? params['propertyName']
  if (typeof key === 'string') return `the schema does not allow the property ${quote(fromKey(key))}`
  return keyword === 'not' ? 'must not match the schema in "not"' : (message ?? keyword)
}
