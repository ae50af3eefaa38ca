// Compares bounds, `multipleOf` and `pattern`.

import { quote } from '../../errors.ts'
import { Decimal } from '../../value.ts'
import { isWithin } from '../assertions.ts'
import { compareNumbers, isMultiple } from '../exact-values.ts'
import type { Bound, Kind, SchemaNode } from '../schema-node.ts'
import type { Writer } from './comparison.ts'

/** Describes the constraints of `reader` that the writer's values of one kind may violate. */
export function unmetConstraints(reader: SchemaNode, writer: Writer, kind: Kind): string[] {
  const isNumeric = kind === 'integer' || kind === 'number'
  const boundsOf = (node: SchemaNode) => node.bounds.filter((bound) => bound.kinds.includes(kind))
  const unmet = boundsOf(reader)
    .filter((bound) => isNumeric || bound.isUpper || bound.limit.toNumber() > 0)
    .filter((bound) => !writer.flatMap(boundsOf).some((given) => implies(given, bound)))
    .map(({ keyword, limit }) => `${keyword} ${limit.text}`)
  const { multipleOf, pattern } = reader
  if (isNumeric && multipleOf !== undefined) {
    const steps = writer.flatMap((node) => node.multipleOf ?? []).concat(kind === 'integer' ? new Decimal('1') : [])
    if (!steps.some((step) => isMultiple(step, multipleOf))) unmet.push(`multipleOf ${multipleOf.text}`)
  }
  if (kind === 'string' && pattern !== undefined && !writer.some((node) => node.pattern === pattern)) {
    unmet.push(`the pattern ${quote(pattern)}`)
  }
  return unmet
}

function implies(given: Bound, needed: Bound): boolean {
  if (given.isUpper !== needed.isUpper) return false
  return isWithin(needed, given.limit) || (given.isExclusive && compareNumbers(given.limit, needed.limit) === 0)
}
