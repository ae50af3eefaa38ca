// Decodes Avro's binary encoding by interpreting a schema resolution. The time and memory are bounded for any input.

import { Buffer } from 'node:buffer'

import { shortestFloat } from '../binary-numbers.ts'
import { InvalidValueError } from '../errors.ts'
import { MAX_VALUE_DEPTH, MAX_VALUE_ITEMS } from '../limits.ts'
import { Decimal, type SchemaObject, type SchemaValue, setField } from '../value.ts'
import { type AvroType, type EnumType, type FixedType, type PrimitiveType, rootPath, typeName } from './avro-type.ts'
import { AvroReader, weigh } from './binary.ts'
import { adviseReader } from './compatibility.ts'
import { logicalTypeOf } from './logical-types.ts'
import { formatPath, type Path } from './path.ts'
import type { Conflict, Pair, RecordPlan } from './resolution.ts'
import { needsWrapper } from './unions.ts'

/** Nulls and empty records occupy no bytes, so a few bytes could otherwise claim the full limit of values. */
const FREE_ITEMS = 65_536
const ITEMS_PER_BYTE = 64
/** A buffer takes about as much memory as this many other values. */
const BUFFER_WEIGHT = 2

export function decode(root: Pair, payload: Uint8Array): SchemaValue {
  const decoder = new Decoder(payload.length)
  try {
    return decoder.readAll(root, payload)
  } catch (error) {
    if (!(error instanceof InvalidValueError)) throw error
    throw new InvalidValueError(`${formatPath(rootPath(root.writer), decoder.path)}: ${error.message}`)
  }
}

class Decoder {
  /** The location of the current value. An error leaves it in place. */
  readonly path: Path = []
  readonly #maxItems: number
  #items = 0

  constructor(payloadBytes: number) {
    this.#maxItems = Math.min(MAX_VALUE_ITEMS, FREE_ITEMS + ITEMS_PER_BYTE * payloadBytes)
  }

  readAll(pair: Pair, bytes: Uint8Array): SchemaValue {
    const input = new AvroReader(bytes)
    const value = this.#read(pair, input)
    if (input.remaining > 0) throw new InvalidValueError(`the value ends at byte ${input.position} of ${bytes.length}`)
    return value
  }

  #read(pair: Pair, input: AvroReader): SchemaValue {
    const { reader, writer, parts, conflicts } = pair
    if (conflicts[0] && conflicts[0].kind !== 'symbols') throw this.#unreadable(pair, conflicts[0])
    if (writer.kind === 'union') return this.#read(select(parts, input, 'union'), input)
    if (reader.kind === 'union') {
      const value = this.#read(parts[0]!, input)
      if (!needsWrapper(reader, value)) return value
      const name = typeName(parts[0]!.reader)
      this.#count(1 + weigh(name))
      return { [name]: value }
    }
    if (writer.kind === 'record') return this.#readRecord(pair.record!, parts, input)
    if (writer.kind === 'enum') return this.#readEnum(pair, reader as EnumType, writer, input)
    if ('element' in writer) return this.#readCollection(writer.kind === 'array' ? [] : {}, parts[0]!, input)
    const stored = checked(input, readScalar(writer, input))
    const logical = logicalTypeOf(reader)
    if (!logical && (reader.kind === 'bytes' || reader.kind === 'fixed')) this.#count(BUFFER_WEIGHT)
    if (!logical) return promote(stored, reader)
    // Only the writer's scale or time unit gives the stored number its true value.
    const value = logicalTypeOf(writer)?.decode(stored) ?? logical.decode(promote(stored, reader))
    if (value instanceof Decimal) this.#count(weigh(value.text))
    return value
  }

  #readAt(step: string | number, pair: Pair, input: AvroReader): SchemaValue {
    if (this.path.push(step) > MAX_VALUE_DEPTH) {
      throw new InvalidValueError(`the nesting exceeds the limit of ${MAX_VALUE_DEPTH} levels`)
    }
    const value = this.#read(pair, input)
    this.path.pop()
    return value
  }

  #readRecord({ fields, sources }: RecordPlan, parts: readonly Pair[], input: AvroReader): SchemaObject {
    this.#count(Math.max(fields.length, sources.length))
    const values = new Array<SchemaValue | undefined>(fields.length)
    for (const { name, targets, skip } of sources) {
      if (skip) this.#readAt(name, skip, input)
      const start = input.position
      for (const target of targets) {
        // Through aliases, several fields can receive the same bytes.
        const source = target === targets[0] ? input : this.#reuse(input.since(start))
        values[target] = this.#readAt(name, parts[target]!, source)
      }
    }
    const record: SchemaObject = {}
    for (const [index, { name, encodedDefault }] of fields.entries()) {
      this.#count(weigh(name))
      const value = values[index]
      setField(
        record,
        name,
        value === undefined ? this.#readAt(name, parts[index]!, this.#reuse(encodedDefault!)) : value
      )
    }
    return record
  }

  #readEnum(pair: Pair, reader: EnumType, writer: EnumType, input: AvroReader): string {
    const written = select(writer.symbols, input, 'enum')
    const symbol = reader.indexes.has(written) ? written : reader.default
    if (symbol === undefined) throw this.#unreadable(pair, { kind: 'symbols', missing: [written] })
    this.#count(weigh(symbol))
    return symbol
  }

  #readCollection(items: SchemaValue[] | SchemaObject, element: Pair, input: AvroReader): SchemaValue {
    for (;;) {
      const count = checked(input, input.varlong())
      if (count === 0) return items
      // A negative count is followed by the block's size in bytes.
      if (count < 0) checked(input, input.varlong())
      this.#count(Math.abs(count))
      for (let left = Math.abs(count); left > 0; left--) {
        if (Array.isArray(items)) items.push(this.#readAt(items.length, element, input))
        else {
          const key = checked(input, input.utf8(input.varlong()))
          setField(items, key, this.#readAt(key, element, input))
        }
      }
    }
  }

  #reuse(bytes: Uint8Array): AvroReader {
    this.#count(weigh(bytes))
    return new AvroReader(bytes)
  }

  #count(items: number): void {
    this.#items += items
    if (this.#items > this.#maxItems) {
      throw new InvalidValueError(
        `the payload claims at least ${this.#items} values, and the limit for its size is ${this.#maxItems}`
      )
    }
  }

  #unreadable(pair: Pair, conflict: Conflict): InvalidValueError {
    if ('field' in conflict) this.path.push(conflict.field.name)
    const { problem, remedy } = adviseReader(pair, conflict, false)
    return new InvalidValueError(`in the reader's schema, ${problem}; ${remedy}`)
  }
}

function checked<T>(input: AvroReader, value: T): T {
  if (input.fault !== undefined) throw new InvalidValueError(input.fault)
  return value
}

function select<T>(choices: readonly T[], input: AvroReader, what: string): T {
  const index = checked(input, input.varint())
  const choice = choices[index]
  if (choice === undefined)
    throw new InvalidValueError(`invalid ${what} index ${index}: there are ${choices.length} choices`)
  return choice
}

type Scalar = null | boolean | number | bigint | string | Uint8Array

function readScalar(type: PrimitiveType | FixedType, input: AvroReader): Scalar {
  switch (type.kind) {
    case 'null':
      return null
    case 'boolean': {
      const byte = input.uint8()
      if (byte > 1) input.fail(`invalid boolean ${byte}`)
      return byte === 1
    }
    case 'int':
      return input.varint()
    case 'long':
      return input.long()
    case 'float':
    case 'double':
      return input.float(type.kind)
    case 'string':
      return input.utf8(input.varlong())
    case 'bytes':
      return input.sized()
    case 'fixed':
      return input.bytes(type.size)
  }
}

/** Converts to the reader's type. Bytes are copied, so that the result does not depend on the payload's buffer. */
function promote(value: Scalar, { kind }: AvroType): Scalar {
  if (kind === 'long') return BigInt(value as number | bigint)
  if (kind === 'float') return shortestFloat(Number(value))
  if (kind === 'double') return Number(value)
  if (kind === 'string') return typeof value === 'string' ? value : Buffer.from(value as Uint8Array).toString()
  if (kind !== 'bytes' && kind !== 'fixed') return value
  return new Uint8Array(typeof value === 'string' ? Buffer.from(value) : (value as Uint8Array))
}
