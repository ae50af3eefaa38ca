// The model that .proto text and serialized descriptors are both read into.

import type {
  DescriptorProto,
  DescriptorProto_ExtensionRange,
  EnumDescriptorProto,
  EnumValueDescriptorProto,
  FieldDescriptorProto,
  FileDescriptorProto,
  MethodDescriptorProto,
  OneofDescriptorProto,
  ServiceDescriptorProto
} from '@bufbuild/protobuf/wkt'

import { InvalidSchemaError } from '../errors.ts'

export { FieldDescriptorProto_Label as Label, FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'

export const MAX_FIELD_NUMBER = 2 ** 29 - 1
export const MAX_ENUM_NUMBER = 2 ** 31 - 1

/** Anything that can have options. */
export type Element =
  | FileDescriptorProto
  | DescriptorProto
  | DescriptorProto_ExtensionRange
  | FieldDescriptorProto
  | OneofDescriptorProto
  | EnumDescriptorProto
  | EnumValueDescriptorProto
  | ServiceDescriptorProto
  | MethodDescriptorProto

/** Anything that can declare messages, enums and extensions. */
export type Container = FileDescriptorProto | DescriptorProto

export interface TextOption {
  /** The parts of the name, such as `(confluent.field_meta)` and `doc`. */
  readonly path: readonly string[]
  /** The value in Protobuf's text format. */
  readonly value: string
}

export interface SourceFile {
  readonly proto: FileDescriptorProto
  /** The options that are not in `proto`. After compilation, only those without a definition remain. */
  readonly textOptions: Map<Element, TextOption[]>
  /** The map entries that the source declares as messages, as descriptors do, rather than implies with `map<K, V>`. */
  readonly declaredEntries: Set<DescriptorProto>
}

export function messagesOf(container: Container): DescriptorProto[] {
  return 'messageType' in container ? container.messageType : container.nestedType
}

export function isMapEntry(message: DescriptorProto): boolean {
  return message.options?.mapEntry === true
}

/** The position of a field's oneof, unless that only stands for proto3's `optional`. */
export function oneofIndexOf(field: FieldDescriptorProto): number | undefined {
  return Object.hasOwn(field, 'oneofIndex') && !field.proto3Optional ? field.oneofIndex : undefined
}

export function hasDefault(field: FieldDescriptorProto): boolean {
  return Object.hasOwn(field, 'defaultValue')
}

export function defaultJsonName(fieldName: string): string {
  return fieldName.replace(/_+(.?)/g, (_, next: string) => next.toUpperCase())
}

export function mapEntryName(fieldName: string): string {
  return `${defaultJsonName(`_${fieldName}`)}Entry`
}

/** Runs a step, and says in its error which part of the schema is invalid. The library throws plain errors. */
export function within<T>(context: string, step: () => T): T {
  try {
    return step()
  } catch (error) {
    throw new InvalidSchemaError(`${context}: ${(error as Error).message.slice(0, 1500)}`, { cause: error })
  }
}
