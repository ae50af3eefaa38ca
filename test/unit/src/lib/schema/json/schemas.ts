// Builds and applies JSON schemas in tests.

import { InvalidValueError } from '../../../../../../src/lib/schema/errors.ts'
import type { ParsedSchema } from '../../../../../../src/lib/schema/format.ts'
import { jsonFormat } from '../../../../../../src/lib/schema/json/json-format.ts'
import type { Schema } from './generated-schemas.ts'

/** An object is parsed as draft 2020-12, and a text as it is. */
export function parse(schema: Schema | string): ReturnType<typeof jsonFormat.parse> {
  const $schema = 'https://json-schema.org/draft/2020-12/schema'
  return jsonFormat.parse(typeof schema === 'string' ? schema : JSON.stringify({ $schema, ...schema }), [])
}

export function accepts(schema: ParsedSchema, value: unknown): boolean {
  try {
    schema.encode(value)
    return true
  } catch (error) {
    if (error instanceof InvalidValueError) return false
    throw error
  }
}

export function ref(index: number): Schema {
  return { $ref: `#/$defs/${index}` }
}

/** Returns a schema with `count` numbered definitions and then `last`. Its root is the first definition. */
export function definitions(count: number, define: (index: number) => Schema, last: Schema): Schema {
  const all = [...Array.from({ length: count }, (_, index) => define(index)), last]
  return { ...ref(0), $defs: Object.fromEntries(all.entries()) }
}
