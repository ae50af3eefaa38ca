// Decides whether two schema graphs have the same constraints, so that unchanged parts need no comparison.

import type { Budget } from '../budget.ts'
import type { SchemaNode } from '../schema-node.ts'

interface Outline {
  readonly id: number
  /** The same for all nodes that differ at most in their children. */
  readonly shape: number
  readonly children: readonly SchemaNode[]
}

interface Pair {
  readonly key: string
  readonly a: Outline
  readonly b: Outline
  readonly parent: Pair | undefined
}

export class Equality {
  readonly #budget: Budget
  readonly #outlines = new Map<SchemaNode, Outline>()
  readonly #shapes = new Map<string, number>()
  readonly #results = new Map<string, boolean>()

  constructor(budget: Budget) {
    this.#budget = budget
  }

  /** Returns a number that is unique to `node`. */
  idOf(node: SchemaNode): number {
    return this.#outlineOf(node).id
  }

  shapeOf(node: SchemaNode): number {
    return this.#outlineOf(node).shape
  }

  areEqual(first: SchemaNode, second: SchemaNode): boolean {
    const pairs = new Map<string, Pair>()
    const canBeEqual = (x: SchemaNode, y: SchemaNode, parent?: Pair): boolean => {
      this.#budget.spend(2)
      const a = this.#outlineOf(x)
      const b = this.#outlineOf(y)
      if (a.shape !== b.shape || a.children.length === 0) return a.shape === b.shape
      this.#budget.spend(8)
      const key = `${a.id} ${b.id}`
      if (!this.#results.has(key) && !pairs.has(key)) pairs.set(key, { key, a, b, parent })
      return this.#results.get(key) ?? true
    }
    if (!canBeEqual(first, second)) return false
    // The search is breadth-first, so it stops at the nearest difference.
    for (const pair of pairs.values()) {
      if (pair.a.children.every((child, index) => canBeEqual(child, pair.b.children[index]!, pair))) continue
      for (let unequal: Pair | undefined = pair; unequal; unequal = unequal.parent)
        this.#results.set(unequal.key, false)
      return false
    }
    for (const key of pairs.keys()) this.#results.set(key, true)
    return true
  }

  #outlineOf(node: SchemaNode): Outline {
    const known = this.#outlines.get(node)
    if (known !== undefined) return known
    const children: SchemaNode[] = []
    // Defaults matter only for properties that become required, which does not happen in equal graphs.
    const fields = { ...node, hasDefault: undefined, values: node.values && [...node.values.keys()].sort() }
    const text = JSON.stringify(fields, (_, value: unknown) => {
      if (value instanceof Map) return [...(value as Map<string, unknown>)].sort(([a], [b]) => (a < b ? -1 : 1))
      const isChild = value !== fields && typeof value === 'object' && value !== null && 'allOf' in value
      return isChild ? children.push(value as SchemaNode) : value === false ? undefined : value
    })
    if (!this.#shapes.has(text)) this.#shapes.set(text, this.#shapes.size)
    const outline = { id: this.#outlines.size, shape: this.#shapes.get(text)!, children }
    this.#outlines.set(node, outline)
    return outline
  }
}
