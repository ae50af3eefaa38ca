// Decides whether two schema graphs have the same constraints, so that unchanged parts need no comparison.

import type { Budget } from '../budget.ts'
import type { SchemaNode } from '../schema-node.ts'

export function areEqual(first: SchemaNode, second: SchemaNode, budget: Budget): boolean {
  const visited = new Map<object, Set<object>>()
  const pairs: [object, object][] = [[first, second]]
  const canBeEqual = (a: unknown, b: unknown): boolean => {
    if (a === b) return true
    if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
    const partners = visited.get(a) ?? new Set()
    if (!partners.has(b)) pairs.push([a, b])
    visited.set(a, partners.add(b))
    return true
  }
  // The search is breadth-first, so it stops at the nearest difference.
  for (const [a, b] of pairs) {
    const keys = keysOf(a)
    budget.spend(2 + keys.length / 2)
    if (keys.length !== keysOf(b).length || !keys.every((key) => canBeEqual(get(a, key), get(b, key)))) return false
  }
  return true
}

function keysOf(container: object): string[] {
  return container instanceof Map ? [...(container as Map<string, unknown>).keys()] : Object.keys(container)
}

function get(container: object, key: string): unknown {
  return container instanceof Map ? container.get(key) : (container as Record<string, unknown>)[key]
}
