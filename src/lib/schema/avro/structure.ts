// Has avsc validate the structure of a schema and bind its names to their definitions. avsc generates code from names
// and uses them as object keys, so it receives a copy in which every name is a placeholder, and no other text remains.

import avsc from 'avsc'

import { getOrCreate } from '../../base/maps.ts'
import { isError } from '../../base/realms.ts'
import { describeValue } from '../convert.ts'
import { InvalidSchemaError, quote } from '../errors.ts'
import { type JsonMap, type JsonNode, printJson } from '../json-text.ts'
import { MAX_SCHEMA_DEPTH } from '../limits.ts'
import { Decimal } from '../value.ts'
import { ELEMENT_KEY, isPrimitiveName, namespaceOf, shortName } from './avro-type.ts'

const MAX_NAME_LENGTH = 1000
/** These limits bound the time that avsc takes. The first two include the references. */
const MAX_NAMED_TYPES = 5000
const MAX_TYPES = 100_000
const MAX_RECORD_FIELDS = 10_000
const MAX_MESSAGE_LENGTH = 300

/** The properties of avsc's types that are used here. Each kind of type has only its own. */
export interface Structure {
  readonly name: string
  readonly aliases: readonly string[]
  readonly fields: readonly { readonly type: Structure }[]
  readonly types: readonly Structure[]
  readonly itemsType: Structure
  readonly valuesType: Structure
  readonly size: number
}

/** avsc compiles seven functions for each record, which takes most of its time. None of them would ever be called. */
class UncompiledRecord extends avsc.types.RecordType {}
for (const part of ['BranchConstructor', 'Constructor', 'Reader', 'Skipper', 'Writer', 'Checker'])
  Object.assign(UncompiledRecord.prototype, { [`_create${part}`]: () => undefined })

/** Parses the references of a schema and then the schema. Each may use the types of the earlier ones. */
export class StructureParser {
  readonly #placeholders = new Map<string, string>()
  readonly #names: string[] = []
  readonly #earlierTypes: Record<string, avsc.Type> = {}
  /** The definitions in the current text, by their masked full names. */
  readonly #definitions = new Map<string, { readonly node: JsonMap; readonly masked: object }>()
  #namedTypes = 0
  #types = 0

  parse(node: JsonNode): Structure {
    this.#definitions.clear()
    const masked = this.#maskType(node, '', 'the schema')
    const registry: Record<string, avsc.Type> = {}
    try {
      const type = avsc.Type.forSchema(masked as avsc.Schema, {
        registry,
        wrapUnions: true,
        typeHook: (schema, options) => this.#lookUp(schema, options)
      })
      Object.assign(this.#earlierTypes, registry)
      return type as unknown as Structure
    } catch (error) {
      // A long chain of names that are used before their definitions exhausts the stack.
      if (isError(error, RangeError)) throw nestingError()
      const message = this.unmask((error as Error).message.slice(0, MAX_MESSAGE_LENGTH)).slice(0, MAX_MESSAGE_LENGTH)
      const remedy = message.startsWith('undefined type') ? '; define it, or add a reference' : ''
      throw new InvalidSchemaError(message + remedy)
    }
  }

  /** Replaces the placeholders in a text from avsc with the names. */
  unmask(text: string): string {
    return text.replace(/N(\d+)_/g, (_, index: string) => this.#names[Number(index)]!)
  }

  /** Returns the source of a named type that the latest text defines. */
  definitionOf(structure: Structure): JsonMap | undefined {
    return this.#definitions.get(structure.name)?.node
  }

  /** Adds Java's rules: a name may precede its definition, and a short name may refer to a type without a namespace. */
  #lookUp(schema: unknown, options: avsc.ForSchemaOptions): avsc.Type | undefined {
    if (typeof schema !== 'string') {
      const { name = '', fields } = schema as { name?: string; fields?: unknown }
      return options.registry[name] ?? (fields ? new UncompiledRecord(schema as avsc.Schema, options) : undefined)
    }
    if (isPrimitiveName(schema)) return undefined
    const names = [`${options.namespace}.${schema}`, schema.replace(/^\./, '')]
    const known = names.map((name) => options.registry[name] ?? this.#earlierTypes[name]).find(Boolean)
    const later = names.map((name) => this.#definitions.get(name)).find(Boolean)
    return known ?? (later && avsc.Type.forSchema(later.masked as avsc.Schema, options))
  }

  #maskType(node: JsonNode | undefined, namespace: string, where: string): unknown {
    checkLimit(++this.#types, MAX_TYPES, 'the schema', 'types')
    if (typeof node === 'string') return isPrimitiveName(node) ? node : this.#maskFullName(node)
    // Empty unions and enums are valid, but avsc rejects them.
    if (Array.isArray(node))
      return node.length === 0 ? ['null'] : node.map((branch) => this.#maskType(branch, namespace, where))
    if (!(node instanceof Map)) throw unexpected(`the type of ${where}`, 'a string, an object or an array', node)
    const type = readString(node, 'type', where)
    switch (type) {
      case 'array':
      case 'map': {
        const key = ELEMENT_KEY[type]
        if (!node.has(key)) throw new InvalidSchemaError(`the ${type} of ${where} has no "${key}"`)
        return { type, [key]: this.#maskType(node.get(key), namespace, where) }
      }
      case 'record':
      case 'error':
      case 'enum':
      case 'fixed':
        return this.#maskDefinition(node, type, readString(node, 'name', `the ${type} of ${where}`), namespace)
      default:
        return this.#maskType(type, namespace, where)
    }
  }

  #maskDefinition(node: JsonMap, type: string, name: string, enclosing: string): unknown {
    const where = `${type} ${quote(name)}`
    const namespace = name.includes('.') ? namespaceOf(name) : (optionalString(node, 'namespace') ?? enclosing)
    const maskedNamespace = namespace && this.#mask(namespace)
    const fullName = (namespace && `${maskedNamespace}.`) + this.#maskName(shortName(name), `${type} name`)
    const first = this.#definitions.get(fullName)
    if (first) {
      if (printJson(first.node) !== printJson(node))
        throw new InvalidSchemaError(`${where} has two different definitions`)
      return first.masked
    }
    const aliases = readAliases(node, where).map((alias) => this.#maskFullName(alias))
    this.#namedTypes += aliases.length
    checkLimit(++this.#namedTypes, MAX_NAMED_TYPES, 'the schema', 'named types and their aliases')
    const masked = { type, name: fullName, namespace: maskedNamespace, aliases }
    this.#definitions.set(fullName, { node, masked })
    return Object.assign(masked, this.#maskBody(node, type, namespace, where))
  }

  #maskBody(node: JsonMap, type: string, namespace: string, where: string): object {
    if (type === 'fixed') {
      const size = node.get('size')
      if (!(size instanceof Decimal && /^\d+$/.test(size.text))) throw unexpected(`"size" of ${where}`, 'a count', size)
      return { size: size.toNumber() }
    }
    if (type !== 'enum') return { fields: this.#maskFields(node.get('fields'), namespace, where) }
    const symbols = readStrings(node, 'symbols', where)
    checkUnique(symbols, 'symbol', where)
    const fallback = optionalString(node, 'default')
    if (fallback !== undefined && !symbols.includes(fallback)) {
      throw unexpected(`the default of ${where}`, 'one of its symbols', fallback)
    }
    return {
      symbols: symbols.length === 0 ? ['_'] : symbols.map((symbol) => this.#maskName(symbol, 'symbol'))
    }
  }

  #maskFields(fields: JsonNode | undefined, namespace: string, record: string): unknown[] {
    if (!Array.isArray(fields) || !fields.every((field) => field instanceof Map)) {
      throw unexpected(`"fields" of ${record}`, 'an array of objects', fields)
    }
    checkLimit(fields.length, MAX_RECORD_FIELDS, record, 'fields')
    const names = fields.map((field) => readString(field, 'name', `a field of ${record}`))
    checkUnique(names, 'field', record)
    return names.map((name, index) => ({
      name: this.#maskName(name, 'field name'),
      type: this.#maskType(fields[index]!.get('type'), namespace, `field ${quote(name)} of ${record}`)
    }))
  }

  #maskName(name: string, what: string): string {
    if (name === '') throw new InvalidSchemaError(`invalid ${what} "": it must not be empty`)
    return this.#mask(name)
  }

  #maskFullName(name: string): string {
    const namespace = namespaceOf(name)
    const prefix = name.includes('.') ? `${namespace && this.#mask(namespace)}.` : ''
    return prefix + this.#mask(shortName(name))
  }

  #mask(name: string): string {
    return getOrCreate(this.#placeholders, name, () => {
      checkLimit(name.length, MAX_NAME_LENGTH, `the name ${quote(name)}`, 'characters')
      return `N${this.#names.push(name) - 1}_`
    })
  }
}

export function nestingError(): InvalidSchemaError {
  return new InvalidSchemaError(`the nesting of the types exceeds the limit of ${MAX_SCHEMA_DEPTH} levels`)
}

export function optionalString(node: JsonMap, key: string): string | undefined {
  const value = node.get(key)
  return typeof value === 'string' ? value : undefined
}

export function readAliases(node: JsonMap, where: string): string[] {
  return node.has('aliases') ? readStrings(node, 'aliases', where) : []
}

export function readOrder(field: JsonMap, where: string): string {
  const order = field.has('order') ? readString(field, 'order', where).toLowerCase() : 'ascending'
  if (['ascending', 'descending', 'ignore'].includes(order)) return order
  throw unexpected(`"order" of ${where}`, 'ascending, descending or ignore', order)
}

function readString(node: JsonMap, key: string, where: string): string {
  const value = node.get(key)
  if (typeof value !== 'string') throw unexpected(`"${key}" of ${where}`, 'a string', value)
  return value
}

function readStrings(node: JsonMap, key: string, where: string): string[] {
  const value = node.get(key)
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value
  throw unexpected(`"${key}" of ${where}`, 'an array of strings', value)
}

/** avsc finds duplicates too, but its message prints the whole list. */
function checkUnique(names: readonly string[], what: string, where: string): void {
  const seen = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) throw new InvalidSchemaError(`duplicate ${what} ${quote(name)} in ${where}`)
    seen.add(name)
  }
}

function checkLimit(count: number, limit: number, what: string, unit: string): void {
  if (count > limit) throw new InvalidSchemaError(`${what} exceeds the limit of ${limit} ${unit}`)
}

function unexpected(what: string, expected: string, found: JsonNode | undefined): InvalidSchemaError {
  if (found === undefined) return new InvalidSchemaError(`${what} is missing`)
  return new InvalidSchemaError(`${what} must be ${expected}, found ${describeValue(found)}`)
}
