// Validates the defaults of fields, and converts them to the binary encoding for the encoder and the decoder.

import { Buffer } from 'node:buffer'

import { describeValue, toFloat, toInteger } from '../convert.ts'
import { InvalidSchemaError } from '../errors.ts'
import type { JsonNode } from '../json-text.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'
import { type AvroType, describeType, type Field } from './avro-type.ts'
import { AvroWriter, weigh } from './binary.ts'
import { isIntegerNode } from './java-json.ts'

/** Limits the work for a whole schema, because defaults that omit fields expand to further defaults. */
export class DefaultEncoder {
  #items = 0
  #path = ''
  /** Java accepts any string as the default of an enum or a fixed, although no reader can use a wrong one. */
  #acceptsAnyString = false

  /** Sets `encodedDefault` if the default is usable. Returns a message if it has the wrong type. */
  prepare(record: string, field: Field): string | undefined {
    if (field.default === undefined) return undefined
    this.#path = `${record}.${field.name}`
    this.#acceptsAnyString = false
    field.encodedDefault = this.#encode(field.type, field.default, 0)
    this.#acceptsAnyString = true
    if (field.encodedDefault ?? this.#encode(field.type, field.default, 0)) return undefined
    const found = describeValue(field.default)
    return `invalid default of ${this.#path}: expected ${describeType(field.type)}, found ${found}`
  }

  #encode(type: AvroType, node: JsonNode | undefined, depth: number): Uint8Array | undefined {
    const output = new AvroWriter()
    return this.#write(output, type, node, depth) ? output.finish() : undefined
  }

  #write(output: AvroWriter, type: AvroType, node: JsonNode | undefined, depth: number): boolean {
    this.#count(1 + (typeof node === 'string' ? weigh(node) : 0), depth)
    switch (type.kind) {
      case 'null':
        return node === null
      case 'boolean':
        output.int8(node ? 1 : 0)
        return typeof node === 'boolean'
      case 'int':
      case 'long':
        return isIntegerNode(node) && output.integer(type.kind, toInteger(node))
      case 'float':
      case 'double': {
        const value = toFloat(node)
        if (value === undefined || (typeof node === 'string' && Number.isFinite(value))) return false
        output.float(type.kind, value)
        return true
      }
      case 'string':
      case 'bytes':
        if (typeof node !== 'string') return false
        output.sized(Buffer.from(node, type.kind === 'bytes' ? 'latin1' : 'utf8'))
        return true
      case 'fixed':
        if (typeof node !== 'string') return false
        output.bytes(Buffer.from(node, 'latin1'))
        return node.length === type.size || this.#acceptsAnyString
      case 'enum':
        if (typeof node !== 'string') return false
        output.varint(type.indexes.get(node) ?? 0)
        return type.indexes.has(node) || this.#acceptsAnyString
      case 'array':
        return Array.isArray(node) && this.#writeItems(output, type.element, node.entries(), node.length, depth)
      case 'map':
        return node instanceof Map && this.#writeItems(output, type.element, node, node.size, depth)
      case 'record':
        if (!(node instanceof Map)) return false
        for (const field of type.fields.values()) {
          const value = node.has(field.name) ? node.get(field.name) : field.default
          if (!this.#write(output, field.type, value, depth + 1)) return false
        }
        return true
      case 'union':
        return type.branches.some((branch, index) => {
          const bytes = this.#encode(branch, node, depth)
          if (bytes === undefined) return false
          this.#count(weigh(bytes), depth)
          output.varint(index)
          output.bytes(bytes)
          return true
        })
    }
  }

  #writeItems(
    output: AvroWriter,
    type: AvroType,
    entries: Iterable<[string | number, JsonNode]>,
    count: number,
    depth: number
  ): boolean {
    if (count > 0) output.varlong(count)
    for (const [key, item] of entries) {
      if (typeof key === 'string') {
        this.#count(weigh(key), depth)
        output.sized(key)
      }
      if (!this.#write(output, type, item, depth + 1)) return false
    }
    output.varlong(0)
    return true
  }

  #count(items: number, depth: number): void {
    this.#items += items
    if (this.#items > MAX_VALUE_ITEMS) {
      throw new InvalidSchemaError(
        `the defaults up to ${this.#path} expand beyond the limit of ${MAX_VALUE_ITEMS} values`
      )
    }
    if (depth > MAX_VALUE_DEPTH) {
      throw new InvalidSchemaError(
        `the default of ${this.#path} is cyclic or exceeds the limit of ${MAX_VALUE_DEPTH} levels`
      )
    }
  }
}
