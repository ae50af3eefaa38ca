// Encodes a decoded value, its JSON form or a CSV row in Avro's binary encoding. It drops no field, and rounds only
// floating-point numbers.

import { types } from 'node:util'

import { standardBoolean, standardNumber, standardTime } from '../cells.ts'
import { describeValue, toBoolean, toBytes, toFloat, toInteger } from '../convert.ts'
import { InvalidValueError } from '../errors.ts'
import type { EncodeOptions } from '../format.ts'
import { readInputJson } from '../json-text.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'
import { Decimal, getField, isObject } from '../value.ts'
import {
  type AvroType,
  type CollectionType,
  describeType,
  type EnumType,
  type FixedType,
  listSome,
  type PrimitiveType,
  type RecordType,
  rootPath,
  type UnionType
} from './avro-type.ts'
import { AvroWriter, weigh } from './binary.ts'
import { logicalTypeOf } from './logical-types.ts'
import { formatPath, type Path } from './path.ts'
import { readStandardBytes } from './standard-json.ts'
import { findBranches, isNullable, jsonKindOf } from './unions.ts'

/** Why a value does not fit. It is returned instead of thrown, because unions try their branches in turn. */
interface Mismatch {
  readonly path: Path
  readonly describe: () => string
}

export function encode(type: AvroType, value: unknown, options: EncodeOptions): Uint8Array {
  const output = new AvroWriter()
  const mismatch = new Encoder(options).write(output, type, value, 0)
  if (mismatch) throw new InvalidValueError(`${formatPath(rootPath(type), mismatch.path)}: ${mismatch.describe()}`)
  return output.finish()
}

class Encoder {
  readonly #options: EncodeOptions
  #items = 0
  /** The innermost field that is being written. It is tracked only for `onAmbiguous`. */
  #field = 'value'

  constructor(options: EncodeOptions) {
    this.#options = options
  }

  write(output: AvroWriter, type: AvroType, input: unknown, depth: number): Mismatch | undefined {
    if (depth > MAX_VALUE_DEPTH) {
      throw new InvalidValueError(`the value is cyclic, or its nesting exceeds the limit of ${MAX_VALUE_DEPTH} levels`)
    }
    let value = input
    if (typeof input === 'string' && this.#isCell(depth)) {
      try {
        if (isAmbiguousCell(type, input)) return wrongType(type, input)
        value = convertCell(type, input)
      } catch (error) {
        if (!(error instanceof InvalidValueError)) throw error
        return { path: [], describe: () => `expected ${describeType(type)} as JSON: ${error.message}` }
      }
    }
    if (type.kind === 'union') return this.#writeUnion(output, type, value, depth)
    if (type.kind === 'record') return this.#writeRecord(output, type, value, depth)
    if ('element' in type) return this.#writeCollection(output, type, value, depth)
    if (typeof value === 'string' && (type.kind === 'bytes' || type.kind === 'fixed'))
      return this.#writeBytesText(output, type, value)
    return writeLogical(output, type, value)
  }

  #writeBytesText(output: AvroWriter, type: PrimitiveType | FixedType, text: string): Mismatch | undefined {
    const { avroJson, onAmbiguous } = this.#options
    if (avroJson) {
      if (writeScalar(output, type, readStandardBytes(type, text))) return undefined
      const expected = logicalTypeOf(type)?.expected ?? describeType(type)
      return {
        path: [],
        describe: () => `expected ${expected}, as one character per byte, found ${describeValue(text)}`
      }
    }
    const mismatch = writeLogical(output, type, text)
    if (!onAmbiguous || text === '' || !readStandardBytes(type, text)) return mismatch
    if (mismatch) {
      const remedy = "for Avro's standard JSON, use --avro-json, or avroJson in the SDK"
      return { path: [], describe: () => `${mismatch.describe()}; ${remedy}` }
    }
    onAmbiguous(this.#field, text)
    return undefined
  }

  #writeUnion(output: AvroWriter, union: UnionType, value: unknown, depth: number): Mismatch | undefined {
    const { candidates, content } = findBranches(union, value, this.#options.avroJson)
    if (candidates.length === 1) {
      output.varint(candidates[0]!)
      return this.write(output, union.branches[candidates[0]!]!, content, depth)
    }
    let deepest = wrongType(union, value)
    for (const index of candidates) {
      const attempt = new AvroWriter()
      const mismatch = this.write(attempt, union.branches[index]!, content, depth)
      if (!mismatch) {
        output.varint(index)
        output.bytes(attempt.finish())
        return undefined
      }
      this.#count(1 + weigh(attempt))
      if (mismatch.path.length > deepest.path.length) deepest = mismatch
    }
    return deepest
  }

  #writeRecord(output: AvroWriter, type: RecordType, value: unknown, depth: number): Mismatch | undefined {
    if (!isObject(value)) return wrongType(type, value)
    const keys = Object.keys(value)
    this.#count(Math.max(keys.length, type.fields.size))
    const unknown = keys.find((key) => !type.fields.has(key) && value[key] !== undefined)
    if (unknown !== undefined) {
      return {
        path: [unknown],
        describe: () => `unknown field; ${type.name} has ${listSome([...type.fields.keys()]) || 'none'}`
      }
    }
    for (const field of type.fields.values()) {
      const item = getField(value, field.name)
      const isMissing = item === undefined || (item === '' && this.#isCell(depth + 1) && !acceptsEmptyCell(field.type))
      if (isMissing && field.encodedDefault) {
        this.#count(weigh(field.encodedDefault))
        output.bytes(field.encodedDefault)
      } else if (isMissing && !isNullable(field.type)) {
        return { path: [field.name], describe: () => 'the field is missing, and it has no default' }
      } else {
        const outer = this.#field
        if (this.#options.onAmbiguous) this.#field = `${type.name}.${field.name}`
        const mismatch = this.write(output, field.type, item ?? null, depth + 1)
        this.#field = outer
        if (mismatch) return within(field.name, mismatch)
      }
    }
    return undefined
  }

  #writeCollection(output: AvroWriter, type: CollectionType, value: unknown, depth: number): Mismatch | undefined {
    const items = isObject(value) ? new Map(Object.entries(value)) : value
    if (!(type.kind === 'array' ? Array.isArray(items) : types.isMap(items))) return wrongType(type, value)
    const collection = items as unknown[] | Map<unknown, unknown>
    const count = Array.isArray(collection) ? collection.length : collection.size
    this.#count(count)
    if (count > 0) output.varlong(count)
    for (const [key, item] of collection.entries()) {
      if (type.kind === 'map') {
        if (!isText(key))
          return { path: [], describe: () => `expected a string as the key, found ${describeValue(key)}` }
        output.sized(key)
      }
      const mismatch = this.write(output, type.element, item, depth + 1)
      if (mismatch) return within(key as string | number, mismatch)
    }
    output.varlong(0)
    return undefined
  }

  /** Deeper strings come from JSON inside a cell, and are not converted. */
  #isCell(depth: number): boolean {
    return this.#options.fromText === true && depth <= 1
  }

  #count(items: number): void {
    this.#items += items
    if (this.#items > MAX_VALUE_ITEMS)
      throw new InvalidValueError(`the record exceeds the limit of ${MAX_VALUE_ITEMS} values`)
  }
}

function acceptsEmptyCell(type: AvroType): boolean {
  if (type.kind === 'union') return type.branches.some(acceptsEmptyCell)
  return ['null', 'string', 'bytes'].includes(type.kind) && !logicalTypeOf(type)
}

function isAmbiguousCell(type: AvroType, cell: string): boolean {
  if (type.kind !== 'int' && type.kind !== 'long') return false
  return logicalTypeOf(type)?.isAmbiguous?.(cell) ?? toInteger(cell) === undefined
}

function convertCell(type: AvroType, cell: string): unknown {
  if (cell === '' && isNullable(type)) return null
  if (type.kind === 'union') return cell
  const kind = jsonKindOf(type)
  if (kind === 'boolean') return toBoolean(standardBoolean(cell)) ?? cell
  if (kind === 'number') return Decimal.parse(standardNumber(cell)) ?? cell
  if (type.kind === 'long') return standardTime(cell)
  return kind === 'array' || kind === 'object' ? readInputJson(cell) : cell
}

/** UTF-8 cannot represent an unpaired surrogate. */
function isText(value: unknown): value is string {
  return typeof value === 'string' && !/\p{Surrogate}/u.test(value)
}

function writeLogical(
  output: AvroWriter,
  type: PrimitiveType | FixedType | EnumType,
  value: unknown
): Mismatch | undefined {
  const logical = logicalTypeOf(type)
  return writeScalar(output, type, logical ? logical.encode(value) : value) ? undefined : wrongType(type, value)
}

/** Returns false if the value does not fit. Numbers may be quoted only where plain JSON cannot represent them all. */
function writeScalar(output: AvroWriter, type: PrimitiveType | FixedType | EnumType, value: unknown): boolean {
  switch (type.kind) {
    case 'null':
      return value === null
    case 'boolean':
      output.int8(value ? 1 : 0)
      return typeof value === 'boolean'
    case 'int':
      return typeof value !== 'string' && output.integer('int', toInteger(value))
    case 'long':
      return output.integer('long', toInteger(value))
    case 'float':
    case 'double': {
      const number = toFloat(value)
      if (number === undefined) return false
      output.float(type.kind, number)
      if (!Number.isFinite(number)) return true
      return typeof value !== 'string' && (type.kind === 'double' || Number.isFinite(Math.fround(number)))
    }
    case 'string':
      if (!isText(value)) return false
      output.sized(value)
      return true
    case 'bytes': {
      const bytes = toBytes(value)
      if (bytes) output.sized(bytes)
      return bytes !== undefined
    }
    case 'fixed': {
      const bytes = toBytes(value)
      if (bytes) output.bytes(bytes)
      return bytes?.length === type.size
    }
    case 'enum': {
      const index = typeof value === 'string' ? type.indexes.get(value) : undefined
      if (index !== undefined) output.varint(index)
      return index !== undefined
    }
  }
}

function within(step: string | number, mismatch: Mismatch): Mismatch {
  mismatch.path.unshift(step)
  return mismatch
}

function wrongType(type: AvroType, value: unknown): Mismatch {
  return {
    path: [],
    describe: () =>
      `expected ${logicalTypeOf(type)?.expected ?? describeInput(type, value)}, found ${describeValue(value)}`
  }
}

function describeInput(type: AvroType, value: unknown): string {
  if (type.kind === 'enum') return `one of ${listSome(type.symbols)}`
  if (type.kind === 'fixed') return `${type.size} bytes (base64 in text)`
  if (type.kind === 'bytes') return 'bytes (base64 in text)'
  if (type.kind === 'int') return 'a 32-bit integer'
  if (type.kind === 'long') return `a 64-bit integer${Number.isInteger(value) ? ' (a bigint beyond 2^53)' : ''}`
  if (type.kind === 'string' && typeof value === 'string') return 'a string without unpaired surrogates'
  return describeType(type)
}
