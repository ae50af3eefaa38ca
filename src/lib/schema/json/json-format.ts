// JSON Schema, drafts 4 to 2020-12.

import { Buffer, isUtf8 } from 'node:buffer'

import { InvalidValueError } from '../errors.ts'
import type { EncodeOptions, ParsedSchema, SchemaFormat } from '../format.ts'
import { printJson, readJson, readSchemaJson } from '../json-text.ts'
import type { ResolvedReference } from '../types.ts'
import type { SchemaValue } from '../value.ts'
import { findIncompatibilities } from './compatibility/inclusion.ts'
import { encodeJson } from './encode.ts'
import { sortKeys } from './exact-values.ts'
import { IgnoredKeywords } from './ignored-keywords.ts'
import { buildGraph, type SchemaGraph } from './schema-graph.ts'
import { Validator } from './validator.ts'

class JsonSchema implements ParsedSchema {
  readonly canonical: string
  readonly normalized: string
  readonly recordName: string | undefined
  readonly defect: string | undefined
  readonly graph: SchemaGraph
  readonly #references: readonly ResolvedReference[]
  #validator: Validator | undefined

  constructor(text: string, references: readonly ResolvedReference[]) {
    const document = readSchemaJson(text)
    const title = document instanceof Map ? document.get('title') : undefined
    this.#references = references
    this.graph = buildGraph(document, references)
    this.defect = this.graph.defect
    this.canonical = printJson(document)
    this.normalized = printJson(sortKeys(document))
    this.recordName = typeof title === 'string' ? title : undefined
  }

  warnings(): string[] {
    const ignored = new IgnoredKeywords()
    buildGraph(readSchemaJson(this.canonical), this.#references, ignored)
    return ignored.describe()
  }

  /** The payload is not validated. Most serializers do not validate either, and their records must stay readable. */
  decode(payload: Uint8Array): SchemaValue {
    if (!isUtf8(payload)) throw new InvalidValueError('the payload is not valid UTF-8')
    return readJson(Buffer.from(payload.buffer, payload.byteOffset, payload.length).toString())
  }

  encode(value: unknown, options?: EncodeOptions): Uint8Array {
    this.#validator ??= new Validator()
    return encodeJson(this.graph.root, this.#validator, value, options?.fromText === true)
  }
}

export const jsonFormat: SchemaFormat<JsonSchema> = {
  parse: (text, references) => new JsonSchema(text, references),
  incompatibilities: (reader, writer, newSchema = 'reader', isLenient = false) =>
    findIncompatibilities(reader.graph, writer.graph, newSchema, isLenient)
}
