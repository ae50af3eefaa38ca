// Avro's schema resolution: pairs each type of a writer's schema with the reader's type that receives its values. The
// compatibility check and the decoder both use the result, so they cannot disagree.

import { getOrCreate } from '../../base/maps.ts'
import { InvalidSchemaError } from '../errors.ts'
import { type AvroType, type Field, type RecordType, shortName, typeName, type UnionType } from './avro-type.ts'

const MAX_PAIRS = 200_000
const MAX_STEPS = 5_000_000

/** The other types that can read each type, starting with the most exact one. */
const PROMOTIONS: Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>> = {
  int: ['long', 'double', 'float'],
  long: ['double', 'float'],
  float: ['double'],
  string: ['bytes'],
  bytes: ['string']
}

export type Conflict =
  | { readonly kind: 'type' | 'name' }
  | { readonly kind: 'size'; readonly reader: number; readonly writer: number }
  | { readonly kind: 'symbols'; readonly missing: readonly string[] }
  | { readonly kind: 'default' | 'aliases'; readonly field: Field }

export interface Pair {
  readonly reader: AvroType
  readonly writer: AvroType
  /** The problems of this pair itself, as opposed to those of its parts. */
  readonly conflicts: Conflict[]
  /**
   * The pairs of the writer's branches, of the elements, or of the reader's fields. If only the reader is a union, they
   * are its matching branches, best first, of which one must be readable.
   */
  readonly parts: Pair[]
  /** Whether every value of the writer can be read. */
  isReadable: boolean
  record?: RecordPlan
}

export interface RecordPlan {
  /** The reader's fields, in the order of `parts`. */
  readonly fields: readonly Field[]
  /** The writer's fields, each with the indexes of the reader's fields that receive it, or a pair to skip it. */
  readonly sources: readonly {
    readonly name: string
    readonly targets: readonly number[]
    readonly skip: Pair | undefined
  }[]
}

export function resolve(reader: AvroType, writer: AvroType): Pair {
  return new Resolver().resolve(reader, writer)
}

/** Whether the reader chooses one of its branches. */
export function isChoice(pair: Pair): boolean {
  return pair.reader.kind === 'union' && pair.writer.kind !== 'union'
}

/** Uses work lists instead of recursion, because named types can form cycles and very long chains. */
class Resolver {
  readonly #byTypes = new Map<AvroType, Map<AvroType, Pair>>()
  readonly #pairs: Pair[] = []
  #steps = 0

  resolve(reader: AvroType, writer: AvroType): Pair {
    const root = this.#pair(reader, writer)
    for (const pair of this.#pairs) this.#expand(pair)
    markUnreadable(this.#pairs)
    for (const pair of this.#pairs.filter(isChoice))
      pair.parts.sort((a, b) => Number(b.isReadable) - Number(a.isReadable))
    return root
  }

  #pair(reader: AvroType, writer: AvroType): Pair {
    this.#count(1)
    const byWriter = getOrCreate(this.#byTypes, reader, () => new Map())
    return getOrCreate(byWriter, writer, () => {
      const pair: Pair = { reader, writer, conflicts: [], parts: [], isReadable: true }
      this.#pairs.push(pair)
      return pair
    })
  }

  #expand(pair: Pair): void {
    const { reader, writer, conflicts, parts } = pair
    if (writer.kind === 'union') {
      for (const branch of writer.branches) parts.push(this.#pair(reader, branch))
    } else if (reader.kind === 'union') {
      for (const branch of this.#matchBranches(reader, writer)) parts.push(this.#pair(branch, writer))
      if (parts.length === 0) conflicts.push({ kind: 'type' })
    } else if (distance(reader, writer) === undefined) {
      conflicts.push({ kind: reader.kind === writer.kind ? 'name' : 'type' })
    } else if ('element' in reader && 'element' in writer) {
      parts.push(this.#pair(reader.element, writer.element))
    } else if (reader.kind === 'record' && writer.kind === 'record') {
      pair.record = this.#matchFields(pair, reader, writer)
    } else if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size) {
      conflicts.push({ kind: 'size', reader: reader.size, writer: writer.size })
    } else if (reader.kind === 'enum' && writer.kind === 'enum' && reader.default === undefined) {
      this.#count(writer.symbols.length)
      const missing = writer.symbols.filter((symbol) => !reader.indexes.has(symbol))
      if (missing.length > 0) conflicts.push({ kind: 'symbols', missing })
    }
  }

  #matchBranches(reader: UnionType, writer: AvroType): AvroType[] {
    if (reader.branches.includes(writer)) return [writer]
    this.#count(reader.branches.length)
    return reader.branches
      .filter((branch) => distance(branch, writer) !== undefined)
      .sort((a, b) => distance(a, writer)! - distance(b, writer)!)
  }

  #matchFields(pair: Pair, reader: RecordType, writer: RecordType): RecordPlan {
    const fields = [...reader.fields.values()]
    const targetsOf = new Map<Field, number[]>()
    for (const [index, field] of fields.entries()) {
      this.#count(field.aliases.size)
      const names = reader === writer ? [field.name] : [...new Set([field.name, ...field.aliases])]
      const [source, other] = names.flatMap((name) => writer.fields.get(name) ?? [])
      if (other) pair.conflicts.push({ kind: 'aliases', field })
      if (source) getOrCreate(targetsOf, source, () => []).push(index)
      else if (!field.encodedDefault) pair.conflicts.push({ kind: 'default', field })
      pair.parts.push(this.#pair(field.type, (source ?? field).type))
    }
    const sources = [...writer.fields.values()].map((field) => {
      const targets = targetsOf.get(field)
      return {
        name: field.name,
        targets: targets ?? [],
        skip: targets ? undefined : this.#pair(field.type, field.type)
      }
    })
    // A field's plan takes about ten times the time and memory of the other steps.
    this.#count(10 * (fields.length + sources.length))
    return { fields, sources }
  }

  #count(steps: number): void {
    this.#steps += steps
    if (this.#steps > MAX_STEPS || this.#pairs.length > MAX_PAIRS) {
      throw new InvalidSchemaError(
        `comparing the schemas exceeds the limit of ${MAX_PAIRS} pairs of types or ${MAX_STEPS} steps`
      )
    }
  }
}

/** Ranks how well two types match, without looking inside them. Zero is best, and undefined means no match. */
function distance(reader: AvroType, writer: AvroType): number | undefined {
  if (reader.kind !== writer.kind) {
    const index = PROMOTIONS[writer.kind]?.indexOf(reader.kind) ?? -1
    return index < 0 ? undefined : index + 1
  }
  const name = typeName(writer)
  if (!('name' in reader) || reader.name === name) return 0
  if (reader.aliases.has(name)) return 1
  return shortName(reader.name) === shortName(name) ? 2 : undefined
}

/** Propagates conflicts to the pairs that depend on them. A cycle without a conflict stays readable. */
function markUnreadable(pairs: readonly Pair[]): void {
  const unreadable = new Set(pairs.filter((pair) => pair.conflicts.length > 0))
  if (unreadable.size === 0) return
  const parents = new Map<Pair, Pair[]>()
  for (const pair of pairs) for (const part of pair.parts) getOrCreate(parents, part, () => []).push(pair)
  const failedParts = new Map<Pair, number>()
  for (const pair of unreadable) {
    pair.isReadable = false
    for (const parent of parents.get(pair) ?? []) {
      const failed = (failedParts.get(parent) ?? 0) + 1
      failedParts.set(parent, failed)
      if (!isChoice(parent) || failed === parent.parts.length) unreadable.add(parent)
    }
  }
}
