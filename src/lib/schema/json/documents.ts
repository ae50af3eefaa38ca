// Resolves `$ref` within a schema and its registered references. A URL is only a name: nothing is ever fetched.

import { isError } from '../../base/realms.ts'
import { InvalidSchemaError, quote } from '../errors.ts'
import { readSchemaJson, type JsonMap, type JsonNode } from '../json-text.ts'
import type { ResolvedReference } from '../types.ts'

const DEFAULT_BASE = 'weir://schemas/'
const DEFAULT_DRAFT = 7
const MAX_URI_LENGTH = 2048
export const META_SCHEMA = /^https?:\/\/json-schema\.org\/draft[-/](04|06|07|2019|2020)(?:-\d\d)?\/schema#?$/
/** The values of these keywords are data, in which `$id` means nothing. */
const DATA_KEYWORDS = new Set(['const', 'default', 'enum', 'examples'])
/** The keys in the values of these keywords are names, not keywords. */
const NAMING_KEYWORDS = new Set([
  '$defs',
  'definitions',
  'dependencies',
  'dependentSchemas',
  'patternProperties',
  'properties'
])

export interface Scope {
  readonly base: string
  /** 4, 6, 7, 2019 or 2020. */
  readonly draft: number
  /** The schema that `#` refers to. */
  readonly resource: JsonNode
}

export class Documents {
  readonly #rootScope: Scope
  readonly #scopes = new Map<JsonNode, Scope>()
  readonly #byName = new Map<string, JsonNode>()
  readonly #byUri = new Map<string, JsonNode>()

  constructor(root: JsonNode, references: readonly ResolvedReference[]) {
    this.#rootScope = this.#addDocument(root, DEFAULT_BASE, DEFAULT_DRAFT)
    for (const { name, schema } of references) {
      const document = readSchemaJson(schema)
      this.#byName.set(splitFragment(name)[0], document)
      this.#addDocument(document, resolveUri(name, this.#rootScope.base), this.#rootScope.draft)
    }
  }

  scopeOf(schema: JsonNode): Scope {
    return this.#scopes.get(schema) ?? this.#rootScope
  }

  /** Returns the schema that `ref` in `from` points to. */
  resolve(ref: string, from: JsonMap): JsonNode {
    const scope = this.scopeOf(from)
    const [name, fragment] = splitFragment(ref)
    const resource =
      name === '' ? scope.resource : (this.#byUri.get(resolveUri(name, scope.base)) ?? this.#byName.get(name))
    if (resource === undefined) {
      if (META_SCHEMA.test(ref)) return new Map([['type', ['object', 'boolean']]])
      throw new InvalidSchemaError(
        `cannot resolve $ref ${quote(ref)}: URLs and files are never fetched; ` +
          `register that schema, and add a reference with the name ${quote(name)}`
      )
    }
    const isPointer = fragment === '' || fragment.startsWith('/')
    const target = isPointer
      ? followPointer(resource, fragment)
      : this.#byUri.get(`${this.scopeOf(resource).base}#${fragment}`)
    if (target === undefined)
      throw new InvalidSchemaError(`cannot resolve $ref ${quote(ref)}: its target does not exist`)
    return target
  }

  /** Resolves `$dynamicRef` or `$recursiveRef`. Only the root schema can override the anchor. */
  resolveDynamic(ref: string, from: JsonMap): JsonNode {
    const [, anchor] = splitFragment(ref)
    const isDynamic = (schema: JsonNode | undefined): schema is JsonMap =>
      schema instanceof Map && (schema.get('$dynamicAnchor') === anchor || schema.get('$recursiveAnchor') === true)
    const target = this.resolve(ref, from)
    const override = anchor === '' ? this.#rootScope.resource : this.#byUri.get(`${this.#rootScope.base}#${anchor}`)
    return isDynamic(target) && isDynamic(override) ? override : target
  }

  #addDocument(resource: JsonNode, base: string, draft: number): Scope {
    const scope = { base, draft, resource }
    this.#byUri.set(base, resource)
    this.#index(resource, scope)
    return this.#scopes.get(resource) ?? scope
  }

  #index(schema: JsonNode, outer: Scope): void {
    if (Array.isArray(schema)) for (const item of schema) this.#index(item, outer)
    if (!(schema instanceof Map)) return
    const scope = this.#enter(schema, outer)
    this.#scopes.set(schema, scope)
    for (const [key, value] of schema) {
      if (NAMING_KEYWORDS.has(key) && value instanceof Map) this.#index([...value.values()], scope)
      else if (!DATA_KEYWORDS.has(key)) this.#index(value, scope)
    }
  }

  /** Registers the id and the anchors of a schema, and returns its scope. */
  #enter(schema: JsonMap, outer: Scope): Scope {
    const textOf = (keyword: string) => {
      const value = schema.get(keyword)
      return typeof value === 'string' ? value : ''
    }
    const draft = Number(META_SCHEMA.exec(textOf('$schema'))?.[1] ?? outer.draft)
    const isIdIgnored = draft <= 7 && schema.has('$ref') && schema !== outer.resource
    const [name, fragment] = splitFragment(isIdIgnored ? '' : textOf(draft === 4 ? 'id' : '$id'))
    const base = name === '' ? outer.base : resolveUri(name, outer.base)
    if (!this.#byUri.has(base)) this.#byUri.set(base, schema)
    for (const anchor of [fragment, textOf('$anchor'), textOf('$dynamicAnchor')]) {
      if (anchor !== '') this.#byUri.set(`${base}#${anchor}`, schema)
    }
    return { base, draft, resource: base === outer.base ? outer.resource : schema }
  }
}

function splitFragment(uri: string): [string, string] {
  const at = uri.indexOf('#')
  return at < 0 ? [uri, ''] : [uri.slice(0, at), uri.slice(at + 1)]
}

function resolveUri(uri: string, base: string): string {
  const [resolved] = splitFragment(URL.parse(uri, base)?.href ?? uri)
  if (resolved.length <= MAX_URI_LENGTH) return resolved
  throw new InvalidSchemaError(`the URI ${quote(resolved)} exceeds the limit of ${MAX_URI_LENGTH} characters`)
}

function followPointer(root: JsonNode, pointer: string): JsonNode | undefined {
  let node: JsonNode | undefined = root
  for (const token of pointer.split('/').slice(1)) {
    const key = percentDecode(token).replaceAll('~1', '/').replaceAll('~0', '~')
    if (node instanceof Map) node = node.get(key)
    else node = Array.isArray(node) && /^\d+$/.test(key) ? node[Number(key)] : undefined
  }
  return node
}

function percentDecode(token: string): string {
  try {
    return decodeURIComponent(token)
  } catch (error) {
    if (isError(error, URIError)) return token
    throw error
  }
}
