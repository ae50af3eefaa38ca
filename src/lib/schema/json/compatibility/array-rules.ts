// Compares the keywords for arrays.

import type { SchemaNode } from '../schema-node.ts'
import type { Comparison, Writer } from './comparison.ts'
import { under, type Findings } from './findings.ts'

export function compareArrays(comparison: Comparison, reader: SchemaNode, writer: Writer): Findings {
  const { wording } = comparison
  const findings = [compareItems(comparison, reader, writer)]
  if (reader.unusedItems !== undefined) {
    const given = writer.flatMap((node) => node.unusedItems ?? node.items ?? [])
    findings.push(under('[*]', comparison.compare(reader.unusedItems, given)))
  }
  if (reader.uniqueItems === true && !writer.some((node) => node.uniqueItems))
    findings.push(wording.constrained('uniqueItems'))
  if (!keepsContains(comparison, reader, writer)) findings.push(wording.constrained('a "contains" constraint'))
  return findings.flat()
}

function compareItems(comparison: Comparison, reader: SchemaNode, writer: Writer): Findings {
  const readerParts = reader.unevaluatedItems ? comparison.appliedParts(reader, writer) : [reader]
  const writerParts = writer.map((node) => (node.unevaluatedItems ? comparison.possibleParts(node, writer) : [node]))
  const parts = [...readerParts, ...writerParts.flat()]
  // All items from this index on have the same schemas.
  const rest = parts.reduce((longest, part) => Math.max(longest, part.prefixItems.length), 0)
  const findings: Findings[] = []
  for (let index = 0; index <= rest; index++) {
    comparison.validator.budget.spend(parts.length)
    const needed = schemaOfItem(reader, index, (evaluates) => readerParts.some(evaluates))
    const given = writer.flatMap(
      (node, at) =>
        schemaOfItem(node, index, (evaluates) => writerParts[at]!.some((part) => evaluates(part) || part.contains)) ??
        []
    )
    if (needed !== undefined) findings.push(under(`[${index < rest ? index : '*'}]`, comparison.compare(needed, given)))
  }
  return findings.flat()
}

/** `hasPart` searches the parts of `node` that can exempt an item from `unevaluatedItems`. */
function schemaOfItem(
  node: SchemaNode,
  index: number,
  hasPart: (test: (part: SchemaNode) => boolean) => boolean
): SchemaNode | undefined {
  const ownSchema = (part: SchemaNode) => part.prefixItems[index] ?? part.items
  const isEvaluated = hasPart((part) => part !== node && (ownSchema(part) ?? part.unevaluatedItems) !== undefined)
  return ownSchema(node) ?? (isEvaluated ? undefined : node.unevaluatedItems)
}

function keepsContains(comparison: Comparison, { contains: needed }: SchemaNode, writer: Writer): boolean {
  if (needed === undefined) return true
  const given = writer.flatMap((node) => node.contains ?? [])
  const hasEnough =
    needed.min <= 0 ||
    given.some(({ min, schema }) => min >= needed.min && comparison.includes(needed.schema, [schema]))
  if (!hasEnough || needed.max === Number.MAX_SAFE_INTEGER) return hasEnough
  return given.some(({ max, schema }) => max <= needed.max && comparison.includes(schema, [needed.schema]))
}
