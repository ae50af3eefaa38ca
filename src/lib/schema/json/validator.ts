// Validates a value by walking the schema's graph. Unlike a validator that generates code, such as Ajv, this keeps
// numbers exact, has no compilation cost, and can stop at a limit.

import { InvalidValueError, quote } from '../errors.ts'
import type { JsonMap, JsonNode } from '../json-text.ts'
import { MAX_VALUE_DEPTH } from '../limits.ts'
import { Decimal } from '../value.ts'
import { findViolation } from './assertions.ts'
import { Budget } from './budget.ts'
import { kindOf } from './exact-values.ts'
import { Patterns } from './patterns.ts'
import { commonKinds, mandatoryParts, withParts, type SchemaNode } from './schema-node.ts'
import type { PathStep } from './value-path.ts'

/** A level of a recursive value typically passes through a property, a union, its branch and a `$ref`. */
const MAX_DEPTH = 5 * MAX_VALUE_DEPTH
const STEPS_PER_FAILURE = 10

export interface Violation {
  readonly path: PathStep[]
  readonly reason: string
}

/** The members of one value that a subschema has applied to. They are collected only for `unevaluated` keywords. */
type Evaluated = PathStep[] | undefined

export class Validator {
  readonly budget = new Budget()
  readonly patterns = new Patterns(this.budget)
  #depth = 0

  /** Throws `InvalidValueError` at a limit. */
  validate(node: SchemaNode, value: JsonNode): Violation | undefined {
    this.#depth = 0
    return this.#check(node, value)
  }

  accepts(node: SchemaNode, value: JsonNode): boolean {
    return this.validate(node, value) === undefined
  }

  #check(node: SchemaNode, value: JsonNode, outer?: PathStep[]): Violation | undefined {
    if (++this.#depth > MAX_DEPTH)
      throw new InvalidValueError(`validation exceeds the limit of ${MAX_DEPTH} nested subschemas`)
    this.budget.spend(stepsOf(value) + node.dependentSchemas.size)
    const evaluated: Evaluated = (outer ?? node.unevaluatedProperties ?? node.unevaluatedItems) && []
    const reason = findViolation(node, value, this.patterns, this.budget)
    let violation = reason === undefined ? this.#checkParts(node, value, evaluated) : violationOf(reason)
    if (value instanceof Map) violation ??= this.#checkProperties(node, value, evaluated)
    else if (Array.isArray(value))
      violation ??= this.#checkContains(node, value, evaluated) ?? this.#checkItems(node, value, evaluated)
    if (violation !== undefined) this.budget.spend(STEPS_PER_FAILURE)
    else if (outer !== undefined) for (const member of new Set(evaluated)) outer.push(member)
    this.#depth--
    return violation
  }

  #checkParts(node: SchemaNode, value: JsonNode, evaluated: Evaluated): Violation | undefined {
    if (node.union) return this.#checkUnion(node.union, value, evaluated)
    if (node.condition) {
      const { test, ifTrue, ifFalse } = node.condition
      return this.#check(this.#check(test, value, evaluated) === undefined ? ifTrue : ifFalse, value, evaluated)
    }
    if (node.not && this.#check(node.not, value) === undefined)
      return violationOf('the value matches the schema in "not"')
    let violation: Violation | undefined
    for (const part of mandatoryParts(node)) {
      violation = this.#check(part, value, evaluated)
      if (violation !== undefined) return violation
    }
    for (const [name, part] of node.dependentSchemas) {
      if (value instanceof Map && value.has(name)) violation ??= this.#check(part, value, evaluated)
    }
    return violation
  }

  #checkUnion(
    { keyword, branches }: NonNullable<SchemaNode['union']>,
    value: JsonNode,
    evaluated: Evaluated
  ): Violation | undefined {
    const violations: Violation[] = []
    for (const branch of branches) {
      const violation = this.#check(branch, value, evaluated)
      if (violation !== undefined) violations.push(violation)
      else if (keyword === 'anyOf' && evaluated === undefined) return undefined
    }
    const matches = branches.length - violations.length
    if (matches > 1 && keyword === 'oneOf')
      return violationOf(`the value matches ${matches} branches of oneOf, and must match only one`)
    if (matches > 0) return undefined
    const plausible = violations.filter((_, index) => this.#isPlausible(branches[index]!, value))
    return plausible.length === 1 ? plausible[0] : violationOf(`the value matches no branch of ${keyword}`)
  }

  /** Whether a value has the type and the constant properties of a branch, and so was probably meant to match it. */
  #isPlausible(branch: SchemaNode, value: JsonNode): boolean {
    const parts = withParts([branch])
    this.budget.spend(parts.length * stepsOf(value))
    const conflicts = (tag: SchemaNode | undefined, member: JsonNode) =>
      tag?.values?.size === 1 && findViolation(tag, member, this.patterns, this.budget) !== undefined
    const members = value instanceof Map ? [...value] : []
    return (
      commonKinds(parts).includes(kindOf(value)) &&
      !parts.some((part) => members.some(([name, member]) => conflicts(part.properties.get(name), member)))
    )
  }

  #checkProperties(node: SchemaNode, object: JsonMap, evaluated: Evaluated): Violation | undefined {
    const exempt = node.unevaluatedProperties && new Set(evaluated)
    for (const [name, member] of object) {
      const badName = node.propertyNames && this.#check(node.propertyNames, name)
      if (badName) return violationOf(`invalid property name ${quote(name)}: ${badName.reason}`)
      const schemas = this.patterns.schemasOfProperty(node, name)
      if (schemas.length === 0 && exempt?.has(name) === false) schemas.push(node.unevaluatedProperties!)
      for (const schema of schemas) {
        if (schema.kinds.length === 0) return violationOf(`the schema does not allow the property ${quote(name)}`)
        const violation = this.#check(schema, member)
        if (violation) return under(name, violation)
        evaluated?.push(name)
      }
    }
    return undefined
  }

  #checkItems(node: SchemaNode, items: readonly JsonNode[], evaluated: Evaluated): Violation | undefined {
    const exempt = node.unevaluatedItems && new Set(evaluated)
    for (const [index, item] of items.entries()) {
      const schema = node.prefixItems[index] ?? node.items ?? (exempt?.has(index) ? undefined : node.unevaluatedItems)
      if (schema === undefined) continue
      const violation = this.#check(schema, item)
      if (violation) return under(index, violation)
      evaluated?.push(index)
    }
    return undefined
  }

  #checkContains({ contains }: SchemaNode, items: readonly JsonNode[], evaluated: Evaluated): Violation | undefined {
    if (contains === undefined) return undefined
    const matches = [...items.keys()].filter((index) => this.#check(contains.schema, items[index]!) === undefined)
    for (const index of matches) evaluated?.push(index)
    if (matches.length >= contains.min && matches.length <= contains.max) return undefined
    const expected = matches.length < contains.min ? `at least ${contains.min}` : `at most ${contains.max}`
    return violationOf(`expected ${expected} of the items to match "contains", got ${matches.length}`)
  }
}

function violationOf(reason: string): Violation {
  return { path: [], reason }
}

function under(step: PathStep, violation: Violation): Violation {
  violation.path.unshift(step)
  return violation
}

/** Estimates the work of applying one node to a value, without its subschemas. */
function stepsOf(value: JsonNode): number {
  if (typeof value === 'string') return 2 + value.length / 100
  if (value instanceof Decimal) return 5 + value.text.length + Math.min(Math.abs(value.scale), 1000)
  return 2 + (value instanceof Map ? value.size : Array.isArray(value) ? value.length : 0)
}
