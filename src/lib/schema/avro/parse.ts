// Builds the types of a schema from its validated structure and from the attributes that avsc does not keep.

import { toFloat } from '../convert.ts'
import { InvalidSchemaError, quote } from '../errors.ts'
import { type JsonMap, type JsonNode, readSchemaJson } from '../json-text.ts'
import { MAX_REFERENCES, MAX_SCHEMA_DEPTH } from '../limits.ts'
import type { ResolvedReference } from '../types.ts'
import {
  type AvroType,
  ELEMENT_KEY,
  type Field,
  isPrimitiveName,
  type NamedType,
  type RecordType,
  typeName
} from './avro-type.ts'
import { DefaultEncoder } from './defaults.ts'
import { doubleNode } from './java-json.ts'
import { findNameDefects } from './names.ts'
import { printDefinition } from './print.ts'
import { nestingError, optionalString, readAliases, readOrder, type Structure, StructureParser } from './structure.ts'

const TYPE_KEYS = ['type', 'name', 'namespace', 'doc', 'aliases', 'fields', 'symbols', 'items', 'values', 'size']
const ENUM_KEYS = [...TYPE_KEYS, 'default']
const FIELD_KEYS = ['type', 'name', 'doc', 'aliases', 'default', 'order']

export interface ParsedTypes {
  readonly root: AvroType
  /** The names of the references' top-level types. */
  readonly referenced: ReadonlySet<string>
  readonly defect: string | undefined
}

export function parseTypes(text: string, references: readonly ResolvedReference[]): ParsedTypes {
  if (references.length > MAX_REFERENCES) {
    throw new InvalidSchemaError(`the schema has ${references.length} references, and the limit is ${MAX_REFERENCES}`)
  }
  const builder = new TypeBuilder()
  const referenced = new Set<string>()
  for (const { name, schema } of references) {
    try {
      referenced.add(typeName(builder.add(schema).root))
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error
      throw new InvalidSchemaError(`in the reference ${quote(name)}: ${error.message}`)
    }
  }
  return { ...builder.add(text), referenced }
}

class TypeBuilder {
  readonly #parser = new StructureParser()
  readonly #defaults = new DefaultEncoder()
  readonly #byStructure = new Map<Structure, NamedType>()
  readonly #byName = new Map<string, NamedType>()
  /** The types that the current text defines. */
  #defined: NamedType[] = []

  add(text: string): Omit<ParsedTypes, 'referenced'> {
    const node = readSchemaJson(text, { allowComments: true })
    this.#defined = []
    const root = this.#build(node, this.#parser.parse(node), 0)
    const defects = this.#defined.flatMap((type) => this.#complete(type))
    return { root, defect: [...new Set(defects)].filter(Boolean).join('\n') || undefined }
  }

  /** Performs the steps that need the whole graph, and returns the defects. */
  #complete(type: NamedType): (string | undefined)[] {
    // Stored texts repeat the types that are nested in their references.
    const earlier = this.#byName.get(type.name)
    if (earlier && printDefinition(earlier) !== printDefinition(type)) {
      throw new InvalidSchemaError(`the type ${quote(type.name)} has a different definition in a reference`)
    }
    this.#byName.set(type.name, type)
    const fields = type.kind === 'record' ? [...type.fields.values()] : []
    return [...findNameDefects(type), ...fields.map((field) => this.#defaults.prepare(type.name, field))]
  }

  #build(node: JsonNode | undefined, structure: Structure, depth: number): AvroType {
    if (depth > MAX_SCHEMA_DEPTH) throw nestingError()
    const known = this.#byStructure.get(structure)
    if (known) return known
    if (Array.isArray(node)) {
      return {
        kind: 'union',
        branches: node.map((branch, index) => this.#build(branch, structure.types[index]!, depth + 1))
      }
    }
    const attributes =
      this.#parser.definitionOf(structure) ?? (node instanceof Map ? node : new Map<string, JsonNode>())
    const kind = attributes.get('type') ?? node
    const properties = omit(attributes, kind === 'enum' ? ENUM_KEYS : TYPE_KEYS)
    if (isPrimitiveName(kind)) return { kind, properties }
    if (kind === 'array' || kind === 'map') {
      const element = kind === 'array' ? structure.itemsType : structure.valuesType
      return { kind, properties, element: this.#build(attributes.get(ELEMENT_KEY[kind]), element, depth + 1) }
    }
    const named = {
      name: this.#parser.unmask(structure.name),
      aliases: new Set(structure.aliases.map((alias) => this.#parser.unmask(alias))),
      doc: optionalString(attributes, 'doc'),
      properties
    }
    if (isPrimitiveName(named.name)) throw new InvalidSchemaError(`cannot redefine the primitive type ${named.name}`)
    if (kind === 'fixed') return this.#define(structure, { ...named, kind, size: structure.size })
    if (kind === 'enum') {
      const symbols = attributes.get('symbols') as string[]
      const indexes = new Map(symbols.map((symbol, index) => [symbol, index]))
      return this.#define(structure, {
        ...named,
        kind,
        symbols,
        indexes,
        default: optionalString(attributes, 'default')
      })
    }
    const record: RecordType = { ...named, kind: 'record', isError: kind === 'error', fields: new Map() }
    this.#define(structure, record)
    for (const [index, fieldNode] of (attributes.get('fields') as JsonMap[]).entries()) {
      const field = this.#buildField(fieldNode, structure.fields[index]!.type, depth + 1)
      record.fields.set(field.name, field)
    }
    return record
  }

  #buildField(node: JsonMap, structure: Structure, depth: number): Field {
    const name = node.get('name') as string
    const where = `field ${quote(name)}`
    const type = this.#build(node.get('type'), structure, depth)
    const given = node.get('default')
    // Java reads a quoted default of a floating-point field as a number.
    const quoted = typeof given === 'string' && ['float', 'double'].includes(type.kind) ? toFloat(given) : undefined
    return {
      name,
      type,
      aliases: new Set(readAliases(node, where)),
      doc: optionalString(node, 'doc'),
      order: readOrder(node, where),
      default: quoted === undefined ? given : doubleNode(quoted),
      properties: omit(node, FIELD_KEYS)
    }
  }

  #define(structure: Structure, type: NamedType): NamedType {
    this.#byStructure.set(structure, type)
    this.#defined.push(type)
    return type
  }
}

function omit(node: JsonMap, keys: readonly string[]): JsonMap {
  return new Map([...node].filter(([key]) => !keys.includes(key)))
}
