// Generates schemas of draft 2020-12, small changes to them, and values. All draw on a few names and numbers, so that
// values often match.

import type { SeededRandom } from '../../../../../../src/lib/base/seeded-random.ts'

export type Schema = Record<string, unknown>

const NAMES = ['a', 'b', 'xa']
const SCALARS = [null, true, false, 0, 1, 2, 3, 4, -1, 1.5, '', 'a', 'xa', 'bbb']
const TYPES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object', ['string', 'null']]

export class SchemaGenerator {
  readonly #random: SeededRandom

  constructor(random: SeededRandom) {
    this.#random = random
  }

  value(depth = 2): unknown {
    const shape = depth === 0 ? 0 : this.#random.below(3)
    if (shape === 0) return this.#pick(SCALARS)
    return shape === 1 ? this.#list(0, () => this.value(depth - 1)) : this.#named(NAMES, () => this.value(depth - 1))
  }

  schema(depth = 2): Schema {
    return Object.assign({}, ...this.#list(1, () => this.#keywords(depth))) as Schema
  }

  /** Adds, replaces or removes keywords in one subschema. */
  change(original: Schema): Schema {
    const copy = structuredClone(original)
    const subschemas = [copy]
    for (const schema of subschemas) {
      const groups = ['properties', 'patternProperties', 'allOf', 'anyOf', 'prefixItems'].flatMap((key): unknown[] =>
        Object.values(schema[key] ?? {})
      )
      const children = [
        ...groups,
        ...['items', 'not', 'else', 'contains', 'additionalProperties'].map((key) => schema[key])
      ]
      subschemas.push(...(children.filter((child) => typeof child === 'object') as Schema[]))
    }
    const target = this.#pick(subschemas)
    if (this.#random.below(3) === 0) Reflect.deleteProperty(target, this.#pick(Object.keys(target)))
    else Object.assign(target, this.#keywords(1))
    return copy
  }

  #keywords(depth: number): Schema {
    const child = () => (this.#random.below(5) === 0 ? this.#pick([true, false]) : this.schema(depth - 1))
    const nested = () => (this.#random.below(8) === 0 ? { $ref: '#' } : child())
    const flat = [
      () => ({ type: this.#pick(TYPES) }),
      () => ({ enum: this.#list(1, () => this.value(this.#random.below(2))) }),
      () => ({
        [this.#pick(['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'])]: this.#pick([
          0.5, 1, 2
        ])
      }),
      () => ({ [this.#pick(['min', 'max']) + this.#pick(['Length', 'Items', 'Properties'])]: this.#random.below(3) }),
      () =>
        this.#pick<Schema>([
          { pattern: '^x' },
          { pattern: 'a$' },
          { uniqueItems: true },
          { dependentRequired: { a: ['b'] } }
        ]),
      () => ({ allOf: [{ required: [this.#pick(NAMES)] }] })
    ]
    const deep = [
      () => ({ properties: this.#named(NAMES, nested) }),
      () => ({ properties: this.#named(NAMES, nested), additionalProperties: false }),
      () => ({ patternProperties: this.#named(['^x', '^b'], nested) }),
      () => ({ [this.#pick(['additionalProperties', 'unevaluatedProperties', 'items'])]: nested() }),
      () => ({ [this.#pick(['allOf', 'anyOf', 'anyOf', 'prefixItems'])]: this.#list(1, child) }),
      () => ({ [this.#pick(['not', 'contains', 'propertyNames', 'unevaluatedItems'])]: child() }),
      () => ({ dependentSchemas: this.#named(NAMES, child) }),
      () => ({ if: child(), [this.#pick(['then', 'else'])]: child() })
    ]
    return this.#pick<() => Schema>(depth === 0 ? flat : [...flat, ...deep])()
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!
  }

  #list<T>(min: number, item: () => T): T[] {
    return Array.from({ length: min + this.#random.below(3) }, item)
  }

  #named(names: readonly string[], item: () => unknown): Schema {
    return Object.fromEntries(names.filter(() => this.#random.below(2) === 0).map((name) => [name, item()]))
  }
}
