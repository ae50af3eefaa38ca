// Implements the schema format interface for Avro.

import { getOrCreate } from '../../base/maps.ts'
import type { EncodeOptions, ParsedSchema, SchemaFormat } from '../format.ts'
import type { ResolvedReference } from '../types.ts'
import type { SchemaValue } from '../value.ts'
import type { AvroType } from './avro-type.ts'
import { AvroReader, AvroWriter } from './binary.ts'
import { listIncompatibilities } from './compatibility.ts'
import { decode } from './decode.ts'
import { encode } from './encode.ts'
import { parseTypes } from './parse.ts'
import { printSchema } from './print.ts'
import { type Pair, resolve } from './resolution.ts'
import { listChangeWarnings, listWarnings } from './warnings.ts'

export class AvroSchema implements ParsedSchema {
  readonly root: AvroType
  readonly canonical: string
  readonly normalized: string
  readonly inlined: string | undefined
  readonly recordName: string | undefined
  readonly defect: string | undefined
  readonly #resolutions = new WeakMap<AvroSchema, Pair>()

  constructor(text: string, references: readonly ResolvedReference[]) {
    const { root, referenced, defect } = parseTypes(text, references)
    this.root = root
    this.canonical = printSchema(root, referenced, 'canonical')
    this.normalized = printSchema(root, referenced, 'normalized')
    this.inlined = references.length === 0 ? undefined : printSchema(root, new Set(), 'normalized')
    this.recordName = 'name' in root ? root.name : undefined
    this.defect = defect
  }

  warnings(): string[] {
    return listWarnings(this.root)
  }

  changeWarnings(older: AvroSchema): string[] {
    return listChangeWarnings(this.root, older.root)
  }

  resolve(): string {
    return printSchema(this.root, new Set(), 'canonical')
  }

  decode(payload: Uint8Array, reader: AvroSchema = this): SchemaValue {
    return decode(
      getOrCreate(this.#resolutions, reader, () => resolve(reader.root, this.root)),
      this.root.kind === 'bytes' ? withLength(payload) : payload
    )
  }

  encode(value: unknown, options: EncodeOptions = {}): Uint8Array {
    const bytes = encode(this.root, value, options)
    return this.root.kind === 'bytes' ? new AvroReader(bytes).sized() : bytes
  }
}

/** If the whole schema is `bytes`, Confluent's serializers omit the length that Avro's encoding starts with. */
function withLength(payload: Uint8Array): Uint8Array {
  const output = new AvroWriter()
  output.sized(payload)
  return output.finish()
}

export const avroFormat: SchemaFormat<AvroSchema> = {
  parse: (text, references) => new AvroSchema(text, references),
  incompatibilities: (reader, writer, newSchema = 'reader') =>
    listIncompatibilities(resolve(reader.root, writer.root), newSchema)
}
