// Compares the keywords for objects.
//
// Both policies let a property become required if it has a default, or if neither schema declares it. The lenient
// policy also allows adding properties to an open object, removing them from a closed one, and closing an open one.

import { quote } from '../../errors.ts'
import { canOverlap } from '../patterns.ts'
import { ANYTHING, NOTHING, withParts, type SchemaNode } from '../schema-node.ts'
import { propertyStep } from '../value-path.ts'
import type { Comparison, Writer } from './comparison.ts'
import { under, type Findings } from './findings.ts'

const ANY_STRING: SchemaNode = { ...ANYTHING, kinds: ['string'] }

export class ObjectRules {
  readonly #comparison: Comparison
  readonly #reader: SchemaNode
  readonly #writer: Writer
  /** The parts that can exempt a property from the reader's `unevaluatedProperties`. */
  readonly #readerParts: readonly SchemaNode[]
  /** The same for each node of the writer. */
  readonly #writerParts: readonly (readonly SchemaNode[])[]

  constructor(comparison: Comparison, reader: SchemaNode, writer: Writer) {
    this.#comparison = comparison
    this.#reader = reader
    this.#writer = writer
    this.#readerParts = reader.unevaluatedProperties ? comparison.appliedParts(reader, writer) : [reader]
    this.#writerParts = writer.map((node) =>
      node.unevaluatedProperties ? comparison.possibleParts(node, writer) : [node]
    )
  }

  compare(): Findings {
    const parts = this.#writerParts.flat()
    const names = new Set([this.#reader, ...parts].flatMap((node) => [...node.properties.keys()]))
    const patterns = new Set(parts.flatMap((node) => [...node.patternProperties.keys()]))
    const breadth = parts.length + this.#readerParts.length + this.#reader.patternProperties.size
    this.#comparison.validator.budget.spend((names.size + patterns.size) * breadth)
    return [
      ...[...names].flatMap((name) => under(propertyStep(name), this.#compareProperty(name))),
      ...[...patterns, undefined].flatMap((pattern) => this.#compareUndeclared(pattern, patterns)),
      ...this.#comparePresence(names),
      ...this.#compareNames()
    ]
  }

  #compareProperty(name: string): Findings {
    const comparison = this.#comparison
    const isInReader = this.#reader.properties.has(name)
    const isInWriter = this.#writer.some((node) => node.properties.has(name))
    const unlessLenient = (findings: Findings) => (comparison.policy === 'lenient' ? [] : findings)
    const needed = constraints(this.#reader, this.#readerParts, this.#schemasOf(name))
    const given = this.#given(this.#schemasOf(name))
    const findings = needed.flatMap((schema) => comparison.compare(schema, given))
    if (findings.length === 0) return findings
    if (!isInWriter && this.#allowsAnything(given)) return unlessLenient(comparison.wording.openModel(name))
    return !isInReader && needed.includes(NOTHING) ? unlessLenient(comparison.wording.closedModel(name)) : findings
  }

  /** Compares the undeclared properties that match one of the writer's patterns or, without `pattern`, none of them. */
  #compareUndeclared(pattern: string | undefined, writerPatterns: ReadonlySet<string>): Findings {
    const comparison = this.#comparison
    const ownSchemas = (node: SchemaNode) => {
      const schema =
        (pattern === undefined ? undefined : node.patternProperties.get(pattern)) ?? node.additionalProperties
      return schema === undefined ? [] : [schema]
    }
    const mayMatchAnother = ({ patternProperties }: SchemaNode) =>
      pattern !== undefined &&
      !patternProperties.has(pattern) &&
      [...patternProperties.keys()].some((other) => canOverlap(other, pattern))
    const given = this.#given((node) => (mayMatchAnother(node) ? [ANYTHING] : ownSchemas(node)))
    const needed = constraints(this.#reader, this.#readerParts, ownSchemas)
    for (const [other, schema] of this.#reader.patternProperties) {
      if (!writerPatterns.has(other) && (pattern === undefined || canOverlap(other, pattern))) needed.push(schema)
    }
    const findings = needed.flatMap((schema) => comparison.compare(schema, given))
    if (findings.length === 0 || !(needed.includes(NOTHING) || this.#allowsAnything(given)))
      return under('.*', findings)
    if (comparison.policy === 'lenient') return []
    return comparison.wording.rejected(
      pattern === undefined ? 'arbitrary additional properties' : `properties that match ${quote(pattern)}`
    )
  }

  #comparePresence(declared: ReadonlySet<string>): Findings {
    const comparison = this.#comparison
    const reader = this.#reader
    const writer = this.#writer
    const present = new Set(writer.flatMap((node) => node.required))
    const hasDefault = (name: string) =>
      withParts([reader.properties.get(name) ?? ANYTHING]).some((node) => node.hasDefault)
    const isForbidden = (name: string) => this.#given(this.#schemasOf(name)).includes(NOTHING)
    // A schema without properties of its own usually requires those of a neighboring schema.
    const isUnknown = (name: string) => reader.properties.size > 0 && !declared.has(name) && !isForbidden(name)
    const findings = reader.required
      .filter((name) => !present.has(name) && (comparison.policy === 'exact' || !(hasDefault(name) || isUnknown(name))))
      .map((name) => under(propertyStep(name), comparison.wording.required(name)))
    for (const [name, dependents] of reader.dependentRequired) {
      const given = new Set(writer.flatMap((node) => node.dependentRequired.get(name) ?? []))
      const missing = dependents.find((dependent) => !present.has(dependent) && !given.has(dependent))
      if (missing === undefined || isForbidden(name)) continue
      findings.push(comparison.wording.constrained(`a dependency of ${quote(name)} on ${quote(missing)}`))
    }
    for (const [name, schema] of reader.dependentSchemas) {
      const given = writer.flatMap((node) => node.dependentSchemas.get(name) ?? [])
      if (isForbidden(name) || comparison.includes(schema, writer)) continue
      findings.push(
        given.length > 0
          ? comparison.compare(schema, given)
          : comparison.wording.constrained(`a dependent schema for ${quote(name)}`)
      )
    }
    return findings.flat()
  }

  #compareNames(): Findings {
    const needed = this.#reader.propertyNames
    const given = this.#writer.flatMap((node) => node.propertyNames ?? [])
    if (needed === undefined || this.#comparison.includes(needed, [ANY_STRING, ...given])) return []
    return this.#comparison.wording.constrained('a "propertyNames" constraint')
  }

  #schemasOf(name: string): SchemaLookup {
    return (node) => this.#comparison.validator.patterns.schemasOfProperty(node, name)
  }

  #given(lookUp: SchemaLookup): Writer {
    return this.#writer.flatMap((node, index) => constraints(node, this.#writerParts[index]!, lookUp))
  }

  #allowsAnything(given: Writer): boolean {
    return given.every((schema) => this.#comparison.includes(schema, []))
  }
}

/** Returns the schemas that one node has for some property, apart from `unevaluatedProperties`. */
type SchemaLookup = (node: SchemaNode) => SchemaNode[]

function constraints(node: SchemaNode, parts: readonly SchemaNode[], lookUp: SchemaLookup): SchemaNode[] {
  const own = lookUp(node)
  if (own.length > 0 || node.unevaluatedProperties === undefined) return own
  const isEvaluated = parts.some((part) => part !== node && (lookUp(part).length > 0 || part.unevaluatedProperties))
  return isEvaluated ? [] : [node.unevaluatedProperties]
}
