// Builds the graph of a schema. Each subschema is read once, however many times it is referenced.

import { InvalidSchemaError, InvalidValueError, quote } from '../errors.ts'
import type { JsonMap, JsonNode } from '../json-text.ts'
import { MAX_SCHEMA_DEPTH } from '../limits.ts'
import type { ResolvedReference } from '../types.ts'
import { Documents } from './documents.ts'
import type { IgnoredKeywords } from './ignored-keywords.ts'
import { KeywordReader } from './keywords.ts'
import { ANYTHING, NOTHING, possibleParts, type SchemaNode } from './schema-node.ts'

const MAX_SUBSCHEMAS = 100_000

export interface SchemaGraph {
  readonly root: SchemaNode
  /** Describes an endless cycle. Other registries accept those, so their schemas must stay importable. */
  readonly defect: string | undefined
}

interface LocatedNode {
  readonly node: SchemaNode
  readonly path: string
}

export function buildGraph(
  root: JsonNode,
  references: readonly ResolvedReference[],
  ignored?: IgnoredKeywords
): SchemaGraph {
  const documents = new Documents(root, references)
  const nodes = new Map<JsonMap, LocatedNode>()
  const subschema = (schema: JsonNode, path: string): SchemaNode => {
    if (typeof schema === 'boolean') return schema ? ANYTHING : NOTHING
    if (!(schema instanceof Map))
      throw new InvalidSchemaError(`the schema at ${quote(path)} must be an object or a boolean`)
    if (!nodes.has(schema)) nodes.set(schema, { node: { ...ANYTHING }, path })
    if (nodes.size > MAX_SUBSCHEMAS)
      throw new InvalidSchemaError(`the schema exceeds the limit of ${MAX_SUBSCHEMAS} subschemas`)
    return nodes.get(schema)!.node
  }
  const graph = subschema(root, '#')
  // Iterating over a Map also visits the entries added during the loop.
  for (const [schema, { node, path }] of nodes) {
    const resolve = (ref: string, isDynamic: boolean) =>
      subschema(isDynamic ? documents.resolveDynamic(ref, schema) : documents.resolve(ref, schema), ref)
    const { draft } = documents.scopeOf(schema)
    try {
      const reader = new KeywordReader(schema, { draft, path, subschema, resolve })
      Object.assign(node, reader.read())
      ignored?.add(schema, reader.applied, draft, path)
    } catch (error) {
      throw error instanceof InvalidValueError ? new InvalidSchemaError(`${error.message} at ${quote(path)}`) : error
    }
  }
  return { root: graph, defect: findEndlessCycle(nodes.values()) }
}

/** Recursion through a property or an item ends with the value. Any other recursion never ends. */
function findEndlessCycle(nodes: Iterable<LocatedNode>): string | undefined {
  let defect: string | undefined
  const open = new Set<SchemaNode>()
  const finished = new Set<SchemaNode>()
  const visit = (node: SchemaNode, path: string): void => {
    if (finished.has(node)) return
    if (open.has(node)) {
      defect ??= `the schema at ${quote(path)} has an endless $ref cycle, which passes through no property or item`
      return
    }
    if (open.size > MAX_SCHEMA_DEPTH) {
      throw new InvalidSchemaError(`the $ref chain at ${quote(path)} exceeds the limit of ${MAX_SCHEMA_DEPTH} levels`)
    }
    open.add(node)
    for (const part of possibleParts(node).concat(node.not ?? [])) visit(part, path)
    open.delete(node)
    finished.add(node)
  }
  for (const { node, path } of nodes) visit(node, path)
  return defect
}
