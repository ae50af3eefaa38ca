// What the rules for objects and arrays need from the comparison that calls them.

import type { SchemaNode } from '../schema-node.ts'
import type { Validator } from '../validator.ts'
import type { Findings, Wording } from './findings.ts'

/** The values that a writer can produce are those that match all of these nodes. An empty list allows any value. */
export type Writer = readonly SchemaNode[]

/**
 * `exact` requires that the reader accepts every value of the writer. `strict` and `lenient` are the compatibility
 * policies, which make the exceptions that object-rules.ts describes.
 */
export type Policy = 'exact' | 'strict' | 'lenient'

export interface Comparison {
  readonly policy: Policy
  readonly wording: Wording
  readonly validator: Validator
  compare(reader: SchemaNode, writer: Writer): Findings
  /** Compares under the policy `exact`. */
  includes(reader: SchemaNode, writer: Writer): boolean
  /** Returns `reader` and those of its parts that apply to every value of the writer. */
  appliedParts(reader: SchemaNode, writer: Writer): SchemaNode[]
  /** Returns `node`, which is one of `writer`, and those of its parts that may apply to a value of the writer. */
  possibleParts(node: SchemaNode, writer: Writer): SchemaNode[]
}
