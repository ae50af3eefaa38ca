// Generates Avro schemas, compatible and incompatible changes to them, and values in the form that avsc writes.

import * as fc from 'fast-check'

export type Schema = string | Schema[] | Definition

interface Definition {
  type: string
  name?: string
  aliases?: string[]
  fields?: Field[]
  symbols?: string[]
  default?: string
  size?: number
  items?: Schema
  values?: Schema
}

interface Field {
  name: string
  type: Schema
  aliases?: string[]
  default?: unknown
}

export interface Evolution {
  readonly before: Schema
  readonly after: Schema
  /** Values of `before`, with wrapped unions. */
  readonly values: readonly unknown[]
}

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string']
const PROMOTED: Record<string, string> = {
  int: 'long',
  long: 'float',
  float: 'double',
  string: 'bytes',
  bytes: 'string'
}
const DEFAULTS: Record<string, unknown> = {
  boolean: true,
  int: -7,
  long: 2 ** 40,
  float: 1.5,
  double: 1e21,
  bytes: 'ÿ',
  string: 'é'
}

export const evolutions: fc.Arbitrary<Evolution> = fc.noBias(fc.gen()).map((draw) => {
  const generator = new Generator((count) => draw(fc.nat, count - 1))
  const before = generator.record(3)
  return {
    before,
    after: generator.change(before),
    values: Array.from({ length: 8 }, () => generator.value(before, 6))
  }
})

function branchName(schema: Schema): string {
  return typeof schema === 'string' ? schema : Array.isArray(schema) ? 'union' : (schema.name ?? schema.type)
}

function union(branches: Schema[]): Schema[] {
  return [...new Map(branches.flat().map((branch) => [branchName(branch), branch])).values()]
}

function defaultOf(schema: Schema): unknown {
  if (typeof schema === 'string') return DEFAULTS[schema] ?? null
  if (Array.isArray(schema)) return defaultOf(schema[0]!)
  if (schema.fields) return Object.fromEntries(schema.fields.map((field) => [field.name, defaultOf(field.type)]))
  if (schema.items) return [defaultOf(schema.items)]
  if (schema.values) return { key: defaultOf(schema.values) }
  return schema.symbols?.[0] ?? 'x'.repeat(schema.size!)
}

class Generator {
  readonly #below: (count: number) => number
  readonly #records = new Map<string, Definition>()
  readonly #renamed = new Map<string, string>()
  #names = 0

  constructor(below: (count: number) => number) {
    this.#below = below
  }

  record(depth: number): Definition {
    const name = this.#name('a.Record')
    const fields = this.#several(1, () => this.#field(depth - 1))
    if (this.#oneIn(5)) fields.push({ name: 'next', type: ['null', name] })
    const record = { type: 'record', name, fields }
    this.#records.set(name, record)
    return record
  }

  change(schema: Schema): Schema {
    if (this.#oneIn(40)) return this.#type(1)
    if (this.#oneIn(12)) return union([this.#type(0), this.change(schema)])
    if (typeof schema === 'string')
      return this.#renamed.get(schema) ?? (this.#oneIn(3) ? (PROMOTED[schema] ?? schema) : schema)
    if (Array.isArray(schema))
      return union(
        this.#edit(
          schema.map((branch) => this.change(branch)),
          () => this.#type(1)
        )
      )
    if (schema.items) return { type: 'array', items: this.change(schema.items) }
    if (schema.values) return { type: 'map', values: this.change(schema.values) }
    const changed = { ...schema, ...this.#rename(schema.name!) }
    if (this.#oneIn(10)) changed.name = changed.name.replace('a.', 'b.')
    this.#renamed.set(schema.name!, changed.name)
    if (schema.fields) {
      const fields = schema.fields.map(
        (field): Field => ({ ...this.#rename(field.name), type: this.change(field.type) })
      )
      return { ...changed, fields: this.#edit(fields, () => this.#field(1)) }
    }
    if (!schema.symbols) return { ...changed, size: schema.size! + (this.#oneIn(8) ? 1 : 0) }
    const symbols = this.#edit(schema.symbols, () => this.#name('S'))
    return { ...changed, symbols, ...(this.#oneIn(2) && { default: symbols[0]! }) }
  }

  value(schema: Schema, depth: number): unknown {
    if (Array.isArray(schema)) {
      const branch = depth > 0 ? this.#pick(schema) : schema[0]!
      return branch === 'null' ? null : { [branchName(branch)]: this.value(branch, depth - 1) }
    }
    if (typeof schema === 'string')
      return this.#records.has(schema) ? this.value(this.#records.get(schema)!, depth) : this.#scalar(schema)
    const { fields, items, values, symbols, size } = schema
    if (fields) return Object.fromEntries(fields.map((field) => [field.name, this.value(field.type, depth - 1)]))
    if (items) return this.#several(0, () => this.value(items, depth - 1))
    if (values) return Object.fromEntries(this.#several(0, () => [this.#name('key'), this.value(values, depth - 1)]))
    return symbols ? this.#pick(symbols) : Buffer.alloc(size!, this.#below(256))
  }

  /** The numbers are exact in every type that they can be promoted to. */
  #scalar(type: string): unknown {
    const integer = this.#below(20_000) - 10_000
    const text = this.#pick(['', 'text', 'NaN', '12', 'é😀'])
    const bytes = Buffer.from(text, 'latin1')
    return {
      null: null,
      boolean: integer > 0,
      int: integer,
      long: integer * 64,
      float: integer / 4,
      double: integer / 7,
      bytes,
      string: text
    }[type]
  }

  #type(depth: number): Schema {
    const choices: (() => Schema)[] = [
      () => ({ type: 'enum', name: this.#name('a.Enum'), symbols: this.#several(1, () => this.#name('S')) }),
      () => ({ type: 'fixed', name: this.#name('a.Fixed'), size: 1 + this.#below(4) }),
      () => ({ type: 'array', items: this.#type(depth - 1) }),
      () => ({ type: 'map', values: this.#type(depth - 1) }),
      () => union(this.#several(1, () => this.#type(depth - 1))),
      () => this.record(depth)
    ]
    return depth > 0 && !this.#oneIn(3) ? this.#pick(choices)() : this.#pick(PRIMITIVES)
  }

  #field(depth: number): Field {
    const type = this.#type(depth)
    return { name: this.#name('field'), type, ...(!this.#oneIn(4) && { default: defaultOf(type) }) }
  }

  #rename(name: string): { name: string; aliases?: string[] } {
    if (!this.#oneIn(8)) return { name }
    return { name: `${name}x`, ...(!this.#oneIn(4) && { aliases: [name] }) }
  }

  /** May remove, add and reorder items. */
  #edit<T>(items: readonly T[], create: () => T): T[] {
    const edited = [...items]
    if (edited.length > 1 && this.#oneIn(4)) edited.splice(this.#below(edited.length), 1)
    if (this.#oneIn(3)) edited.push(create())
    return this.#oneIn(3) ? edited.toReversed() : edited
  }

  #several<T>(least: number, create: () => T): T[] {
    return Array.from({ length: least + this.#below(4) }, create)
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#below(items.length)]!
  }

  /** Shrinks to false. */
  #oneIn(count: number): boolean {
    return this.#below(count) === count - 1
  }

  #name(prefix: string): string {
    return `${prefix}${this.#names++}`
  }
}
