// Prints the canonical and the normalized text of a schema. They identify stored schemas, so they must not change.

import { shortestFloat } from '../binary-numbers.ts'
import { byText } from '../../base/compare.ts'
import { InvalidSchemaError } from '../errors.ts'
import type { JsonMap, JsonNode } from '../json-text.ts'
import { MAX_SCHEMA_DEPTH, MAX_SCHEMA_LENGTH } from '../limits.ts'
import { Decimal } from '../value.ts'
import {
  type AvroType,
  ELEMENT_KEY,
  type Field,
  isPrimitiveName,
  type NamedType,
  namespaceOf,
  shortName
} from './avro-type.ts'
import { doubleNode, printJavaJson } from './java-json.ts'
import { logicalTypeOf } from './logical-types.ts'
import { nestingError } from './structure.ts'

/** The `bare` form is the normalized one without documentation and aliases. */
type Form = 'canonical' | 'normalized' | 'bare'
type Attributes = Record<string, JsonNode | undefined>

export function printSchema(root: AvroType, referenced: ReadonlySet<string>, form: Form): string {
  return printJavaJson(new Printer(form, (name) => referenced.has(name)).print(root, '', 0))
}

/** Returns a text that is equal for equivalent definitions of one name. Other types appear only by their names. */
export function printDefinition(type: NamedType): string {
  return printJavaJson(new Printer('bare', (name) => name !== type.name).print(type, '', 0))
}

class Printer {
  readonly #form: Form
  readonly #isExternal: (name: string) => boolean
  readonly #printed = new Set<string>()
  #namesLength = 0

  constructor(form: Form, isExternal: (name: string) => boolean) {
    this.#form = form
    this.#isExternal = isExternal
  }

  /** `depth` is the nesting of the output, which can exceed that of the input if references contribute nested types. */
  print(type: AvroType, namespace: string, depth: number): JsonNode {
    if (depth > MAX_SCHEMA_DEPTH) throw nestingError()
    if (type.kind === 'union') return type.branches.map((branch) => this.print(branch, namespace, depth + 1))
    if ('name' in type) return this.#printNamed(type, namespace, depth)
    const properties = this.#orderProperties(type.properties, type)
    if (!('element' in type)) return properties.size === 0 ? type.kind : merge({ type: type.kind }, properties)
    return merge(
      { type: type.kind, [ELEMENT_KEY[type.kind]]: this.print(type.element, namespace, depth + 1) },
      properties
    )
  }

  #printNamed(type: NamedType, enclosing: string, depth: number): JsonNode {
    if (this.#printed.has(type.name) || this.#isExternal(type.name)) return this.#printName(type.name, enclosing)
    this.#printed.add(type.name)
    const namespace = namespaceOf(type.name)
    const isCanonical = this.#form === 'canonical'
    const attributes: Attributes = {
      type: isCanonical && type.kind === 'record' && type.isError ? 'error' : type.kind,
      name: shortName(type.name),
      namespace: namespace === enclosing ? undefined : namespace,
      doc: this.#printDoc(isCanonical ? type.doc : type.doc || undefined)
    }
    if (type.kind === 'fixed') attributes.size = new Decimal(`${type.size}`)
    else if (type.kind === 'enum') Object.assign(attributes, { symbols: type.symbols, default: type.default })
    else attributes.fields = [...type.fields.values()].map((field) => this.#printField(field, namespace, depth + 2))
    const aliases = this.#orderAliases(type.aliases)?.map((alias) =>
      namespace !== '' && !alias.includes('.') ? `.${alias}` : this.#printName(alias, namespace)
    )
    return merge(attributes, this.#orderProperties(type.properties, type), { aliases })
  }

  #printField(field: Field, namespace: string, depth: number): JsonNode {
    const isVerbatim = this.#form === 'canonical' || field.default === undefined
    const attributes = {
      name: field.name,
      type: this.print(field.type, namespace, depth + 1),
      doc: this.#printDoc(field.doc),
      default: isVerbatim ? field.default : normalizeValue(field.default, field.type),
      order: field.order === 'ascending' ? undefined : field.order,
      aliases: this.#orderAliases(field.aliases)
    }
    return merge(attributes, this.#orderProperties(field.properties))
  }

  #printName(name: string, namespace: string): string {
    this.#namesLength += name.length
    if (this.#namesLength > MAX_SCHEMA_LENGTH) {
      throw new InvalidSchemaError(`the full names in the schema exceed the limit of ${MAX_SCHEMA_LENGTH} characters`)
    }
    const short = shortName(name)
    if (namespaceOf(name) === namespace) return isTypeKeyword(short) ? name : short
    // A name without a namespace needs a leading dot where the enclosing namespace has the same name.
    const local = `${namespace}.${name}`
    return name === short && (this.#printed.has(local) || this.#isExternal(local)) ? `.${name}` : name
  }

  #printDoc(doc: string | undefined): string | undefined {
    return this.#form === 'bare' ? undefined : doc
  }

  #orderAliases(aliases: ReadonlySet<string>): string[] | undefined {
    if (aliases.size === 0 || this.#form === 'bare') return undefined
    return this.#form === 'canonical' ? [...aliases] : [...aliases].sort(byText)
  }

  /** The normalized order is the attributes of a valid logical type, and then the others by name. */
  #orderProperties(properties: JsonMap, type?: AvroType): JsonMap {
    if (this.#form === 'canonical' || properties.size === 0) return properties
    const logical = type && logicalTypeOf(type)
    const leading = logical ? ['logicalType', ...(logical.parameters ?? [])] : []
    return new Map(
      [...leading, ...[...properties.keys()].sort(byText)].map((key) => [key, normalizeValue(properties.get(key)!)])
    )
  }
}

function isTypeKeyword(name: string): boolean {
  return isPrimitiveName(name) || ['record', 'enum', 'fixed', 'array', 'map', 'union'].includes(name)
}

/** Sorts the keys of a default or a property, and spells `1` and `1.0` alike where the type is floating-point. */
function normalizeValue(node: JsonNode, type?: AvroType): JsonNode {
  if (type?.kind === 'union') return normalizeValue(node, type.branches[0])
  if (node instanceof Decimal && type?.kind === 'double') return doubleNode(node.toNumber())
  if (node instanceof Decimal && type?.kind === 'float') return doubleNode(shortestFloat(node.toNumber()))
  const element = type && 'element' in type ? type.element : undefined
  if (Array.isArray(node)) return node.map((item) => normalizeValue(item, element))
  if (!(node instanceof Map)) return node
  const typeOf = (key: string): AvroType | undefined => (type?.kind === 'record' ? type.fields.get(key)?.type : element)
  return new Map([...node.keys()].sort(byText).map((key) => [key, normalizeValue(node.get(key)!, typeOf(key))]))
}

function merge(...parts: (Attributes | JsonMap)[]): JsonMap {
  const merged: JsonMap = new Map()
  for (const part of parts) {
    for (const [key, value] of part instanceof Map ? part : Object.entries(part)) {
      if (value !== undefined) merged.set(key, value)
    }
  }
  return merged
}
