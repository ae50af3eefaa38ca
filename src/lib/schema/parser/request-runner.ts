// Runs parser requests, and caches parsed schemas, since a registration parses one schema and then compares it.

import { isError } from '../../base/realms.ts'
import { InvalidSchemaError } from '../errors.ts'
import type { ParsedSchema, SchemaFormat } from '../format.ts'
import type { Incompatibility, SchemaSource } from '../types.ts'
import type { ParserRequest } from './messages.ts'
import type { SchemaCheck } from './port.ts'

export const MAX_CACHED_SCHEMAS = 256
/** A parsed schema can occupy 50 times as much memory as its text. */
export const MAX_CACHED_CHARACTERS = 1024 * 1024

export class RequestRunner {
  /** Ordered from the least to the most recently used. */
  readonly #cache = new Map<string, ParsedSchema>()
  #cachedCharacters = 0

  /** `format` is the format of `request.schema`. Returns the result of the `SchemaParser` method of the same name. */
  run(format: SchemaFormat, request: ParserRequest): unknown {
    try {
      if (request.kind === 'check') return this.#check(format, request)
      const parsed = this.#parse(format, request.schema)
      if (request.kind === 'serialize') return parsed.serialized ?? parsed.resolve?.() ?? parsed.canonical
      return {
        canonical: parsed.canonical,
        normalized: parsed.normalized,
        recordName: parsed.recordName,
        ...(parsed.inlined && { inlined: parsed.inlined }),
        ...(parsed.defect && { defect: parsed.defect })
      }
    } catch (error) {
      // V8 reports a stack overflow and an oversized string or collection as a RangeError.
      throw isError(error, RangeError) ? new InvalidSchemaError(`the schema is too complex: ${error.message}`) : error
    }
  }

  #check(format: SchemaFormat, { schema, previous, direction, isLenient }: SchemaCheck): Incompatibility[] {
    const parsed = this.#parse(format, schema)
    if (schema.schemaType !== previous.schemaType) {
      const problem = `the schema type changed from ${previous.schemaType} to ${schema.schemaType}`
      return [{ path: 'schemaType', problem, remedy: 'keep the type, or register the schema under another subject' }]
    }
    const old = this.#parse(format, previous)
    return direction === 'backward'
      ? format.incompatibilities(parsed, old, 'reader', isLenient)
      : format.incompatibilities(old, parsed, 'writer', isLenient)
  }

  #parse(format: SchemaFormat, { schemaType, schema, references }: SchemaSource): ParsedSchema {
    const key = JSON.stringify([schemaType, schema, references])
    const parsed = this.#cache.get(key) ?? format.parse(schema, references)
    if (key.length > MAX_CACHED_CHARACTERS) return parsed
    if (!this.#cache.delete(key)) this.#cachedCharacters += key.length
    this.#cache.set(key, parsed)
    for (const oldest of this.#cache.keys()) {
      if (this.#cache.size <= MAX_CACHED_SCHEMAS && this.#cachedCharacters <= MAX_CACHED_CHARACTERS) break
      this.#cache.delete(oldest)
      this.#cachedCharacters -= oldest.length
    }
    return parsed
  }
}
