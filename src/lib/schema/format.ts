// The interface that Avro, Protobuf and JSON Schema implement.

import type { Incompatibility, ResolvedReference } from './types.ts'
import type { SchemaValue } from './value.ts'

export interface EncodeOptions {
  /** The value is a CSV row: every field is a string, which is converted to the type that the schema has for it. */
  readonly fromText?: boolean | undefined
  /** Avro: the value is in the specification's JSON encoding, which has one character for each stored byte. */
  readonly avroJson?: boolean | undefined
  /** Avro: called for each string that would be another valid value with `avroJson`. */
  readonly onAmbiguous?: ((field: string, text: string) => void) | undefined
  /** Protobuf: the name of the message type. Default: the first one in the file. */
  readonly messageName?: string | undefined
}

export interface NamedValue {
  readonly value: SchemaValue
  /** The full name of the value's Protobuf message. Absent if the payload fits several equally well. */
  readonly messageName?: string
  /** Why the payload may have another type. */
  readonly warning?: string
  /** The payload has fields that the message does not declare. */
  readonly hasUnknownFields?: boolean
}

/** A valid schema. A payload is everything after the schema id, which for Protobuf includes the message indexes. */
export interface ParsedSchema {
  /** The text that the registry stores and compares. */
  readonly canonical: string
  /** The text that the registry stores and compares with `normalize=true`. */
  readonly normalized: string
  /** Avro with references: the normalized text with the referenced types expanded, as Java's serializers send it. */
  readonly inlined?: string | undefined
  /** The full name of the Avro type or of the first Protobuf message, or the title of a JSON schema. */
  readonly recordName: string | undefined
  /**
   * Why the schema may not be registered as a new one. Older registries accepted such schemas, so they can still be
   * imported and used.
   */
  readonly defect?: string | undefined
  /** Protobuf: the FileDescriptorProto in base64. */
  readonly serialized?: string
  /** Describes the parts of the schema that have no effect, or that other libraries reject. */
  warnings?(): string[]
  /** Describes the compatible changes that make other libraries misread values. */
  changeWarnings?(older: this): string[]
  /** Protobuf: true if this schema has every field and enum value that records of `other` can contain. */
  includes?(other: this): boolean
  /** Avro: returns the canonical text with the referenced types expanded. */
  resolve?(): string
  /**
   * Decodes a payload that was written with this schema, or throws an `InvalidValueError`. Avro converts the value to
   * the `reader` schema, if there is one. Protobuf requires the type `messageName`, if there is one.
   */
  decode(payload: Uint8Array, reader?: this, messageName?: string): SchemaValue
  /** Protobuf: like `decode`, and also tells which of the schema's messages the payload holds. */
  decodeNamed?(payload: Uint8Array, messageName?: string): NamedValue
  /** Encodes a decoded value or its JSON form, or throws an `InvalidValueError` that names the field. */
  encode(value: unknown, options?: EncodeOptions): Uint8Array
}

/** Which of two compared schemas is the new one. A remedy is a change to the new schema. */
export type NewSchema = 'reader' | 'writer'

export interface SchemaFormat<Schema extends ParsedSchema = ParsedSchema> {
  /** Parses a schema, or throws an `InvalidSchemaError`. `references` is ordered as in `SchemaSource`. */
  parse(text: string, references: readonly ResolvedReference[]): Schema
  /**
   * Lists the reasons why `reader` cannot read all data of `writer`. The new schema is the reader in a backward check,
   * which is the default, and the writer in a forward check. `isLenient` selects JSON Schema's LENIENT policy.
   */
  incompatibilities(reader: Schema, writer: Schema, newSchema?: NewSchema, isLenient?: boolean): Incompatibility[]
}
