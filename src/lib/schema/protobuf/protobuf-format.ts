// The Protobuf schema format.

import { Buffer } from 'node:buffer'

import { create, type DescFile, toBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'

import { quote } from '../errors.ts'
import type { EncodeOptions, NamedValue, ParsedSchema, SchemaFormat } from '../format.ts'
import type { ResolvedReference } from '../types.ts'
import type { SchemaValue } from '../value.ts'
import { findIncompatibilities } from './compatibility.ts'
import { compile, type CompiledSchema } from './compile.ts'
import { includesFields } from './inclusion.ts'
import { copyInIndexOrder } from './map-entries.ts'
import { decodePayload, encodePayload } from './payload.ts'
import { print } from './print.ts'

export class ProtobufSchema implements ParsedSchema {
  readonly canonical: string
  readonly recordName: string | undefined
  /** The file with the records' types. A schema that only re-exports one file stands for that file. */
  readonly file: DescFile
  readonly #compiled: CompiledSchema

  constructor(text: string, references: readonly ResolvedReference[]) {
    // Only the canonical text is stored. Compiling it proves that it can be read back, and that everything else
    // follows from it.
    const { canonical, compiled } = canonicalize(text, references)
    this.canonical = canonical
    this.#compiled = compiled ?? compile(canonical, references)
    const { file } = this.#compiled
    const [imported, ...others] = file.dependencies
    const isReexport =
      file.messages.length + file.enums.length + others.length === 0 && file.proto.publicDependency.length === 1
    this.file = isReexport && imported ? imported : file
    this.recordName = (this.file.messages[0] ?? this.file.enums[0])?.typeName
  }

  get normalized(): string {
    return print(this.#compiled, { normalize: true })
  }

  get serialized(): string {
    const { file, declaredEntries } = this.#compiled
    const messageType = copyInIndexOrder(file.proto, declaredEntries)
    const proto = Object.assign(create(FileDescriptorProtoSchema), file.proto, { messageType })
    return Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString('base64')
  }

  warnings(): string[] {
    const { registry, source } = this.#compiled
    return source.proto.dependency
      .filter((path) => registry.getFile(path) === undefined)
      .map((path) => `the import ${quote(path)} and its options are ignored: it has no reference`)
  }

  includes(other: ProtobufSchema): boolean {
    return includesFields(this.file, other.file)
  }

  decode(payload: Uint8Array, _reader?: ProtobufSchema, messageName?: string): SchemaValue {
    return decodePayload(this.file, this.#compiled, payload, messageName).value
  }

  decodeNamed(payload: Uint8Array, messageName?: string): NamedValue {
    return decodePayload(this.file, this.#compiled, payload, messageName)
  }

  encode(value: unknown, options: EncodeOptions = {}): Uint8Array {
    return encodePayload(this.file, this.#compiled, value, options)
  }
}

/** Also returns the compiled schema if the text is already canonical, as that of a stored schema is. */
function canonicalize(
  text: string,
  references: readonly ResolvedReference[]
): { canonical: string; compiled?: CompiledSchema } {
  const compiled = compile(text, references)
  const canonical = print(compiled, { normalize: false })
  return canonical === text ? { canonical, compiled } : { canonical }
}

export const protobufFormat: SchemaFormat<ProtobufSchema> = {
  parse: (text, references) => new ProtobufSchema(text, references),
  incompatibilities: (reader, writer, newSchema = 'reader') =>
    findIncompatibilities(reader.file, writer.file, newSchema)
}
