// Encodes a value or a CSV row as JSON text, after validating it.

import { Buffer } from 'node:buffer'
import { types } from 'node:util'

import { getOrCreate } from '../../base/maps.ts'
import { standardBoolean, standardNumber } from '../cells.ts'
import { describeValue, toBoolean, toDecimal, toTimestamp, toInteger } from '../convert.ts'
import { InvalidValueError, quote } from '../errors.ts'
import { printJson, readInputJson, type JsonMap, type JsonNode } from '../json-text.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'
import { Decimal, isObject } from '../value.ts'
import { commonKinds, KINDS, possibleParts, withParts, type SchemaNode } from './schema-node.ts'
import type { Validator } from './validator.ts'
import { formatPath, type PathStep } from './value-path.ts'

const BASE_STEPS = 2_000_000
const STEPS_PER_CHARACTER = 500
const MAX_STEPS = 50_000_000

export function encodeJson(schema: SchemaNode, validator: Validator, input: unknown, fromText: boolean): Uint8Array {
  let value = toJsonNode(input)
  let text = printJson(value)
  validator.budget.reset(Math.min(BASE_STEPS + STEPS_PER_CHARACTER * text.length, MAX_STEPS))
  if (fromText && value instanceof Map) {
    // Converting again applies the limits to the row as a whole.
    value = toJsonNode(convertRow(schema, validator, value))
    text = printJson(value)
  }
  const violation = validator.validate(schema, value)
  if (violation !== undefined) throw new InvalidValueError(`${formatPath(violation.path)}: ${violation.reason}`)
  return Buffer.from(text)
}

/** Omits undefined properties, and rejects everything else that `JSON.stringify` would drop or turn into null. */
function toJsonNode(input: unknown): JsonNode {
  let items = 0
  const steps: PathStep[] = []
  const convertAt = (step: PathStep, value: unknown): JsonNode => {
    if (steps.push(step) > MAX_VALUE_DEPTH)
      throw new InvalidValueError(`the value exceeds the limit of ${MAX_VALUE_DEPTH} levels of nesting`)
    const node = convert(value)
    steps.pop()
    return node
  }
  const convert = (value: unknown): JsonNode => {
    if (++items > MAX_VALUE_ITEMS)
      throw new InvalidValueError(`the value exceeds the limit of ${MAX_VALUE_ITEMS} items`)
    if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
    if (Array.isArray(value)) return Array.from(value, (item, index) => convertAt(index, item))
    if (types.isUint8Array(value)) return Buffer.from(value).toString('base64')
    if (types.isMap(value) || isObject(value)) {
      const object: JsonMap = new Map()
      for (const [name, item] of types.isMap(value) ? value : Object.entries(value)) {
        if (item !== undefined) object.set(String(name), convertAt(String(name), item))
      }
      return object
    }
    const scalar = toDecimal(Object.is(value, -0) ? '-0' : value) ?? toTimestamp(value)?.toString()
    if (scalar !== undefined) return scalar
    throw new InvalidValueError(`${formatPath(steps)}: JSON cannot represent ${describeValue(value)}`)
  }
  return convert(input)
}

/** Gives each cell the first reading that its property accepts. An empty cell without such a reading is omitted. */
function convertRow(schema: SchemaNode, validator: Validator, row: JsonMap): JsonMap {
  const mandatory = new Set(withParts([schema]))
  const conditional = withParts([schema], possibleParts).filter((part) => !mandatory.has(part))
  const converted: JsonMap = new Map()
  for (const [name, cell] of row) {
    validator.budget.spend(mandatory.size + conditional.length)
    const schemasIn = (parts: Iterable<SchemaNode>) =>
      [...parts].flatMap((part) => validator.patterns.schemasOfProperty(part, name))
    const all = schemasIn(mandatory)
    const some = schemasIn(conditional)
    if (all.length + some.length === 0) rejectMisspelling(name, [...mandatory, ...conditional])
    const readings = typeof cell === 'string' && all.length + some.length > 0 ? readingsOf(cell) : [cell]
    const valid = readings.filter((reading) => all.every((node) => validator.accepts(node, reading)))
    const preferred = valid.filter((reading) => some.some((node) => validator.accepts(node, reading)))
    const [value] = all.length === 0 && some.length > 0 ? preferred : [...preferred, ...valid]
    if (value instanceof Decimal && typeof cell === 'string') rejectAmbiguousInteger(name, cell, [...all, ...some])
    if (value !== undefined) converted.set(name, value)
    // Validation will reject the cell. The reading of the expected type gives the more useful error.
    else if (cell !== '')
      converted.set(name, commonKinds(withParts(all)).includes('string') ? cell : readings.slice(0, 2).at(-1)!)
  }
  return converted
}

/** An open object would accept the column `ID` as an untyped extra property next to its `id`. */
function rejectMisspelling(column: string, parts: readonly SchemaNode[]): void {
  const folded = column.trim().toLowerCase()
  const meant = parts.map((part) => foldedNamesOf(part).get(folded)).find((name) => name !== undefined)
  if (meant !== undefined)
    throw new InvalidValueError(`the column ${quote(column)} is not a property; rename it to ${quote(meant)}`)
}

const foldedNames = new WeakMap<SchemaNode, Map<string, string>>()

function foldedNamesOf(node: SchemaNode): ReadonlyMap<string, string> {
  return getOrCreate(
    foldedNames,
    node,
    () => new Map([...node.properties.keys()].map((name) => [name.toLowerCase(), name]))
  )
}

/** In an integer column, `2.000` may mean 2000, and `9.00720E+15` has been rounded by a spreadsheet. */
function rejectAmbiguousInteger(column: string, cell: string, schemas: readonly SchemaNode[]): void {
  if (toInteger(cell) !== undefined) return
  const typed = withParts(schemas, possibleParts).filter(({ kinds }) => kinds !== KINDS && kinds.includes('integer'))
  if (typed.length === 0 || typed.some(({ kinds }) => kinds.includes('number'))) return
  throw new InvalidValueError(`${formatPath([column])}: expected an integer in plain digits, got ${quote(cell)}`)
}

function readingsOf(cell: string): JsonNode[] {
  if (cell === '') return [null, '']
  try {
    const parsed =
      toBoolean(cell) ??
      toDecimal(standardNumber(cell)) ??
      (/^(null$|[[{])/.test(cell) ? toJsonNode(readInputJson(cell)) : undefined)
    return [cell, parsed, toBoolean(standardBoolean(cell))].filter((reading) => reading !== undefined)
  } catch (error) {
    if (error instanceof InvalidValueError) return [cell]
    throw error
  }
}
