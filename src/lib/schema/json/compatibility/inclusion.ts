// Decides whether a reader's schema accepts every value of a writer's schema. The writer's values are split into
// cases, by the branches of its unions and then by kind, and each constraint of the reader must follow from the
// constraints of each case. What cannot be shown in this way is reported as incompatible.

import { describeValue } from '../../convert.ts'
import { InvalidValueError } from '../../errors.ts'
import type { NewSchema } from '../../format.ts'
import { MAX_INCOMPATIBILITIES, MAX_SCHEMA_DEPTH } from '../../limits.ts'
import type { Incompatibility } from '../../types.ts'
import {
  ANYTHING,
  commonKinds,
  describeKinds,
  KINDS,
  mandatoryParts,
  NOTHING,
  possibleParts,
  withParts,
  type Kind,
  type SchemaNode
} from '../schema-node.ts'
import type { SchemaGraph } from '../schema-graph.ts'
import { Validator } from '../validator.ts'
import { ROOT_PATH } from '../value-path.ts'
import { compareArrays } from './array-rules.ts'
import type { Comparison, Policy, Writer } from './comparison.ts'
import { Equality } from './equality.ts'
import { under, Wording, type Findings } from './findings.ts'
import { ObjectRules } from './object-rules.ts'
import { unmetConstraints } from './scalar-rules.ts'

const MAX_STEPS = 10_000_000
const STEPS_PER_PAIR = 100
const MAX_DEPTH = 2 * MAX_SCHEMA_DEPTH
const KIND_NODES = new Map(KINDS.map((kind): [Kind, SchemaNode] => [kind, { ...ANYTHING, kinds: [kind] }]))

export function findIncompatibilities(
  reader: SchemaGraph,
  writer: SchemaGraph,
  newSchema: NewSchema,
  isLenient: boolean
): Incompatibility[] {
  const inclusion = new Inclusion(isLenient ? 'lenient' : 'strict', new Wording(newSchema))
  try {
    const defect = reader.defect ?? writer.defect
    if (defect !== undefined) throw new InvalidValueError(defect)
    return [...under(ROOT_PATH, inclusion.compare(reader.root, [writer.root]))]
  } catch (error) {
    if (!(error instanceof InvalidValueError)) throw error
    const remedy = 'simplify the schema, or register it under the compatibility level NONE'
    return [{ path: ROOT_PATH, problem: `the schemas cannot be compared: ${error.message}`, remedy }]
  }
}

class Inclusion implements Comparison {
  policy: Policy
  readonly wording: Wording
  readonly validator = new Validator()
  readonly #equality = new Equality(this.validator.budget)
  readonly #ownKeywords = new Map<SchemaNode, SchemaNode>()
  readonly #branchSets = new Map<SchemaNode['union'], Set<SchemaNode>>()
  /** The index of the branch that matched last, for each union of the reader. */
  readonly #lastMatches = new Map<readonly SchemaNode[], number>()
  readonly #results = new Map<string, Findings>()
  /** The keys of the results without findings, in the order in which their comparisons began. */
  readonly #successes: string[] = []
  #depth = 0

  constructor(policy: Policy, wording: Wording) {
    this.policy = policy
    this.wording = wording
    this.validator.budget.reset(MAX_STEPS)
  }

  compare(needed: SchemaNode, given: Writer): Findings {
    const reader = this.#unwrap(needed)
    const writer = this.#withParts(
      given.map((node) => this.#unwrap(node)),
      mandatoryParts
    )
    this.validator.budget.spend(STEPS_PER_PAIR)
    const ids = writer.map((node) => this.#equality.idOf(node)).sort((a, b) => a - b)
    const key = `${this.policy} ${this.#equality.idOf(reader)} ${ids.join()}`
    const known = this.#results.get(key)
    if (known !== undefined) return known
    if (++this.#depth > MAX_DEPTH) throw new InvalidValueError(`nesting exceeds the limit of ${MAX_DEPTH} levels`)
    // Recursive schemas return to this pair, which is then assumed to be compatible. If it is not, the results that
    // may depend on the assumption are discarded.
    this.#results.set(key, [])
    const position = this.#successes.push(key) - 1
    const findings = firstDistinct(this.#compareCases(reader, writer))
    if (findings.length > 0) for (const stale of this.#successes.splice(position)) this.#results.delete(stale)
    this.#results.set(key, findings)
    this.#depth--
    return findings
  }

  includes(reader: SchemaNode, writer: Writer): boolean {
    const { policy } = this
    this.policy = 'exact'
    const findings = this.compare(reader, writer)
    this.policy = policy
    return findings.length === 0
  }

  appliedParts(reader: SchemaNode, writer: Writer): SchemaNode[] {
    const applies = (branch: SchemaNode) => this.compare(branch, writer).length === 0
    return this.#withParts([reader], (node) => node.union?.branches.filter(applies) ?? mandatoryParts(node))
  }

  possibleParts(node: SchemaNode, writer: Writer): SchemaNode[] {
    return this.#withParts([node], (part) =>
      part.union?.keyword === 'oneOf' && writer.includes(part)
        ? this.#chosenBranches(part, writer)
        : possibleParts(part)
    )
  }

  #compareCases(reader: SchemaNode, writer: Writer): Findings {
    const kinds = commonKinds(writer)
    if (reader === ANYTHING || kinds.length === 0 || writer.some((node) => this.#equality.areEqual(reader, node)))
      return []
    const parts = mandatoryParts(reader)
    // Each part splits the writer's unions only if it has to. `unevaluated` keywords depend on the parts, though.
    if (parts.length > 0 && !hasUnevaluated(reader)) {
      return [this.#withoutParts(reader), ...parts].flatMap((part) => this.compare(part, writer))
    }
    const values = writer.find((node) => node.values)?.values
    if (values !== undefined) {
      return [...values.values()]
        .filter(
          (value) =>
            !this.validator.accepts(reader, value) && writer.every((node) => this.validator.accepts(node, value))
        )
        .flatMap((value) => this.wording.rejected(`the value ${describeValue(value)}`))
    }
    const undecided = writer.find((node) => node.union && this.#chosenBranches(node, writer).length === 0)?.union
    if (undecided !== undefined) {
      // Unions often have no bearing on a change, and splitting many of them would take exponential time.
      if (reader.union === undefined && this.#holdsInAllBranches(reader, writer, kinds)) return []
      for (const branch of this.#withoutKeptLeaves(undecided.branches, reader)) {
        const findings = this.compare(reader, [...writer, branch])
        if (findings.length > 0) return findings
      }
      return []
    }
    const branches = reader.union?.branches
    if (branches === undefined) return this.#compareKeywords(reader, writer, kinds)
    return kinds.flatMap((kind) => this.#compareBranches(branches, [...writer, KIND_NODES.get(kind)!], kind))
  }

  /** A labeled enum is a union of constants, and can have thousands of them. */
  #withoutKeptLeaves(branches: readonly SchemaNode[], reader: SchemaNode): SchemaNode[] {
    const kept = new Map(reader.union?.branches.map((branch) => [this.#equality.shapeOf(branch), branch]))
    this.validator.budget.spend(reader.union?.branches.length ?? 0)
    return branches.filter(
      (branch) => !this.#equality.areEqual(branch, kept.get(this.#equality.shapeOf(branch)) ?? NOTHING)
    )
  }

  #holdsInAllBranches(reader: SchemaNode, writer: Writer, kinds: readonly Kind[]): boolean {
    if (writer.some(hasUnevaluated)) return false
    // The exceptions of a policy depend on which properties the writer declares, which its branches may change.
    return this.policy === 'exact'
      ? this.#compareKeywords(reader, writer, kinds).length === 0
      : this.includes(reader, writer)
  }

  /** As in other registries, `oneOf` is treated as `anyOf`: a value that matches several branches is not detected. */
  #compareBranches(branches: readonly SchemaNode[], writer: Writer, kind: Kind): Findings {
    let closest: Findings | undefined
    // Branches usually keep their order, so beginning at the last match avoids trying every pair of them.
    const start = this.#lastMatches.get(branches) ?? 0
    for (let count = 0; count < branches.length; count++) {
      const index = (start + count) % branches.length
      if (!this.#canHaveKind(branches[index]!, kind)) continue
      const findings = this.compare(branches[index]!, writer)
      if (findings.length === 0) {
        this.#lastMatches.set(branches, index)
        return findings
      }
      if (closest === undefined || findings.length < closest.length) closest = findings
    }
    return closest ?? this.wording.rejected(`the type ${kind}`)
  }

  #compareKeywords(reader: SchemaNode, writer: Writer, kinds: readonly Kind[]): Findings {
    const lost = kinds.filter((kind) => !reader.kinds.includes(kind))
    if (lost.length > 0)
      return this.wording.rejected(reader.kinds.length === 0 ? 'a value here' : `the type ${describeKinds(lost)}`)
    const unmet = kinds.flatMap((kind) => unmetConstraints(reader, writer, kind))
    if (reader.values && !kinds.every((kind) => listsAllValues(reader, kind)))
      unmet.push('an "enum" or "const" constraint')
    if (reader.not && !this.#excludes(reader.not, writer)) unmet.push('a "not" constraint')
    return [
      ...unmet.flatMap((constraint) => this.wording.constrained(constraint)),
      ...(kinds.includes('object') ? new ObjectRules(this, reader, writer).compare() : []),
      ...(kinds.includes('array') ? compareArrays(this, reader, writer) : []),
      ...mandatoryParts(reader).flatMap((part) => this.compare(part, writer)),
      ...this.#compareCondition(reader, writer)
    ]
  }

  #compareCondition({ condition }: SchemaNode, writer: Writer): Findings {
    if (condition === undefined) return []
    const { test, ifTrue, ifFalse } = condition
    const given = writer.find((node) => node.condition && this.#equality.areEqual(node.condition.test, test))?.condition
    return [
      ...(this.#excludes(test, writer) ? [] : this.compare(ifTrue, [...writer, test, given?.ifTrue ?? ANYTHING])),
      ...(this.includes(test, writer) ? [] : this.compare(ifFalse, [...writer, given?.ifFalse ?? ANYTHING]))
    ]
  }

  /** Returns true only if no value of the writer matches `schema`. */
  #excludes(schema: SchemaNode, writer: Writer): boolean {
    if (!commonKinds(writer).some((kind) => this.#canHaveKind(schema, kind))) return true
    return writer.some((node) => node.not && this.includes(node.not, [schema]))
  }

  #chosenBranches({ union }: SchemaNode, writer: Writer): SchemaNode[] {
    const branches = this.#branchSets.get(union) ?? new Set(union?.branches.map((branch) => this.#unwrap(branch)))
    this.#branchSets.set(union, branches)
    this.validator.budget.spend(writer.length / 10)
    return writer.filter((node) => branches.has(node))
  }

  #canHaveKind(node: SchemaNode, kind: Kind): boolean {
    return this.#withParts([node], mandatoryParts).every((part) => part.kinds.includes(kind))
  }

  #withParts(nodes: readonly SchemaNode[], partsOf: typeof mandatoryParts): SchemaNode[] {
    const all = withParts(nodes, partsOf)
    this.validator.budget.spend(3 * all.length)
    return all
  }

  #withoutParts(node: SchemaNode): SchemaNode {
    if (!this.#ownKeywords.has(node)) this.#ownKeywords.set(node, { ...node, ref: undefined, allOf: [] })
    return this.#ownKeywords.get(node)!
  }

  /** Skips nodes that only wrap one other node, such as a plain `$ref`. */
  #unwrap(wrapper: SchemaNode): SchemaNode {
    let node = wrapper
    while (mandatoryParts(node).length === 1 && this.#equality.areEqual(this.#withoutParts(node), ANYTHING))
      node = mandatoryParts(node)[0]!
    return node
  }
}

function hasUnevaluated(node: SchemaNode): boolean {
  return (node.unevaluatedProperties ?? node.unevaluatedItems) !== undefined
}

function listsAllValues({ values }: SchemaNode, kind: Kind): boolean {
  const has = (identity: string) => values?.has(identity) === true
  return kind === 'null' ? has('null') : kind === 'boolean' && has('true') && has('false')
}

function firstDistinct(findings: Findings): Findings {
  const distinct = new Map<string, Incompatibility>()
  for (const finding of findings) {
    if (distinct.set(`${finding.path} ${finding.problem}`, finding).size === MAX_INCOMPATIBILITIES) break
  }
  return [...distinct.values()]
}
