// Compiles a schema and its references into the descriptors of @bufbuild/protobuf, which generates no code.

import { create, createFileRegistry, type DescFile, type FileRegistry } from '@bufbuild/protobuf'
import {
  type DescriptorProto,
  type FileDescriptorProto,
  FileDescriptorProtoSchema,
  FileDescriptorSetSchema
} from '@bufbuild/protobuf/wkt'

import { InvalidSchemaError } from '../errors.ts'
import { MAX_REFERENCES } from '../limits.ts'
import type { ResolvedReference } from '../types.ts'
import { type LinkedFile, Linker } from './link.ts'
import { applyCustomOptions } from './options.ts'
import { within } from './source-file.ts'

export interface CompiledSchema {
  readonly source: LinkedFile
  readonly file: DescFile
  readonly registry: FileRegistry
  /** The map entries that count in message indexes, including those of imports. */
  readonly declaredEntries: ReadonlySet<DescriptorProto>
}

export function compile(text: string, references: readonly ResolvedReference[]): CompiledSchema {
  if (references.length > MAX_REFERENCES) {
    throw new InvalidSchemaError(`the schema has ${references.length} references, and the limit is ${MAX_REFERENCES}`)
  }
  const linker = new Linker(references)
  const source = linker.linkSchema(text)
  const files = [...linker.files.values()]
  const set = create(FileDescriptorSetSchema, {
    file: files.map(({ proto }) => withoutMissingImports(proto, linker.files))
  })
  const registry = within('invalid descriptor', () => createFileRegistry(set))
  for (const file of files) within('invalid option', () => applyCustomOptions(file, registry))
  const file = registry.getFile(source.proto.name) as DescFile
  if (source.proto.options) file.proto.options = source.proto.options
  return { source, file, registry, declaredEntries: new Set(files.flatMap((each) => [...each.declaredEntries])) }
}

/** Returns a shallow copy. No Protobuf runtime loads a descriptor with an import that it cannot find. */
function withoutMissingImports(proto: FileDescriptorProto, files: ReadonlyMap<string, unknown>): FileDescriptorProto {
  const dependency = [...new Set(proto.dependency)].filter((path) => files.has(path))
  const renumber = (indexes: number[]): number[] =>
    indexes.map((index) => dependency.indexOf(proto.dependency[index] ?? '')).filter((index) => index >= 0)
  return Object.assign(create(FileDescriptorProtoSchema), proto, {
    dependency,
    publicDependency: renumber(proto.publicDependency),
    weakDependency: renumber(proto.weakDependency)
  })
}
