// Checks a value against the keywords that have no subschemas.

import { describeValue } from '../convert.ts'
import { quote } from '../errors.ts'
import type { JsonMap, JsonNode } from '../json-text.ts'
import { Decimal } from '../value.ts'
import type { Budget } from './budget.ts'
import { compareNumbers, identityOf, isMultiple, kindOf } from './exact-values.ts'
import type { Patterns } from './patterns.ts'
import { describeKinds, type Bound, type SchemaNode } from './schema-node.ts'

const MAX_LISTED_VALUES = 10

/** Returns what is wrong with `value`, or undefined. */
export function findViolation(
  node: SchemaNode,
  value: JsonNode,
  patterns: Patterns,
  budget: Budget
): string | undefined {
  const identify = (item: JsonNode) => {
    const identity = identityOf(item)
    budget.spend(identity.length)
    return identity
  }
  const mismatch = (expected: string) => `expected ${expected}, got ${describeValue(value)}`
  const kind = kindOf(value)
  if (node.kinds.length === 0) return 'the schema allows no value here'
  if (!node.kinds.includes(kind)) return mismatch(describeKinds(node.kinds))
  if (node.values?.has(identify(value)) === false) {
    const isListable = node.values.size <= MAX_LISTED_VALUES && node.values.size > 0
    return mismatch(isListable ? [...node.values.values()].map(describeValue).join(' or ') : 'a value of the enum')
  }
  const bound = node.bounds.find((each) => each.kinds.includes(kind) && !isWithin(each, measure(value)))
  if (bound !== undefined) return `${describeValue(value)} violates ${bound.keyword} ${bound.limit.text}`
  if (value instanceof Decimal && node.multipleOf !== undefined && !isMultiple(value, node.multipleOf)) {
    return mismatch(`a multiple of ${node.multipleOf.text}`)
  }
  if (typeof value === 'string' && node.pattern !== undefined && !patterns.test(node.pattern, value)) {
    return mismatch(`a match of the pattern ${quote(node.pattern)}`)
  }
  if (Array.isArray(value) && node.uniqueItems === true && new Set(value.map(identify)).size < value.length) {
    return 'the items must be unique'
  }
  return value instanceof Map ? findMissingProperty(node, value, budget) : undefined
}

export function isWithin(bound: Bound, number: Decimal): boolean {
  const order = compareNumbers(number, bound.limit)
  return order === 0 ? !bound.isExclusive : order < 0 === bound.isUpper
}

/** Returns the quantity that a bound limits. The length of a string is counted in code points. */
function measure(value: JsonNode): Decimal {
  if (value instanceof Decimal) return value
  if (typeof value === 'string') return new Decimal(`${value.replaceAll(/[\u{10000}-\u{10ffff}]/gu, '.').length}`)
  return new Decimal(`${value instanceof Map ? value.size : (value as JsonNode[]).length}`)
}

function findMissingProperty(node: SchemaNode, object: JsonMap, budget: Budget): string | undefined {
  const missing = node.required.find((name) => !object.has(name))
  if (missing !== undefined) return `the required property ${quote(missing)} is missing`
  for (const [present, names] of node.dependentRequired) {
    budget.spend(1 + names.length)
    const dependent = object.has(present) ? names.find((name) => !object.has(name)) : undefined
    if (dependent !== undefined) return `the property ${quote(present)} requires the property ${quote(dependent)}`
  }
  return undefined
}
