// The public types of the serializer and the deserializer.

import type { EncodedRecord, RecordPart } from './decoder-types.ts'
import type { SchemaReference, SchemaType, VersionSelector } from './registry-types.ts'

/** Set at most one of `schema`, `version` and `id`. By default, the subject's latest version is used. */
export interface SerializerOptions {
  /** The topic from which the subject is derived. */
  readonly topic?: string | undefined
  /** Default: `'value'`. */
  readonly part?: RecordPart | undefined
  /**
   * The subject is `TOPIC-key` or `TOPIC-value` with `'topic'`, the record's full name with `'record'`, and
   * `TOPIC-NAME` with `'topic-record'`. The last two require `schema`. Default: `'topic'`.
   */
  readonly subjectStrategy?: 'topic' | 'record' | 'topic-record' | undefined
  /** Overrides the derived subject. */
  readonly subject?: string | undefined
  /** The schema as text, or an Avro or JSON schema as an object. */
  readonly schema?: string | object | undefined
  /** The type of `schema`. Default: `'AVRO'`. */
  readonly type?: SchemaType | undefined
  /** The registered schemas that `schema` uses. */
  readonly references?: readonly SchemaReference[] | undefined
  /** If false, the subject must already have `schema`. Default: true. */
  readonly autoRegister?: boolean | undefined
  /** If true, `schema` is normalized before it is registered or looked up. Default: the subject's configuration. */
  readonly normalize?: boolean | undefined
  /** A version of the subject. `'latest'` is resolved once, when the serializer is created. */
  readonly version?: VersionSelector | undefined
  /** The id of a registered schema. It needs no subject. */
  readonly id?: number | undefined
  /** The name of the Protobuf message. Default: the first one in the file. */
  readonly messageName?: string | undefined
  /**
   * If true, `serializeJson` reads Avro's standard JSON, in which bytes and decimals have one character per byte. If
   * false, they are base64 and digits. Default: false, with one warning for each field where both readings fit.
   */
  readonly avroJson?: boolean | undefined
  /** Receives the warnings of `serializeJson`. Default: a process warning with the code WEIR_AMBIGUOUS_VALUE. */
  readonly onWarning?: ((message: string) => void) | undefined
  /** If true and the registry is external, the schema is first parsed in a child process with limits. Default: false. */
  readonly isolate?: boolean | undefined
}

/** Encodes keys or values with one schema. A value that does not match it throws INVALID_RECORD, naming the field. */
export interface Serializer<T = unknown> {
  readonly schemaId: number
  readonly type: SchemaType
  /** Null stays null, so that a tombstone remains a tombstone. */
  serialize(this: void, value: T | null): Uint8Array | null
  /** Like `serialize`, for JSON text. Its numbers are read exactly. */
  serializeJson(this: void, json: string): Uint8Array | null
  /** Like `serialize`, for a CSV row. Each cell is converted to the type of its field. */
  serializeCells(this: void, cells: Readonly<Record<string, string | null>>): Uint8Array
  /** Returns a serializer for another Protobuf message of the same schema. The other formats ignore the name. */
  forMessage<Message = unknown>(this: void, name: string): Serializer<Message>
}

export interface DeserializerOptions {
  /** An Avro schema to which Avro data is converted, for example to fill in the defaults of newer fields. */
  readonly readerSchema?: string | object | undefined
  /** The registered schemas that `readerSchema` uses. */
  readonly references?: readonly SchemaReference[] | undefined
  /** The type of all Protobuf data. It is needed only if the message indexes are missing or ambiguous. */
  readonly messageName?: string | undefined
  /** If true, each schema of an external registry is first parsed in a child process with limits. Default: false. */
  readonly isolate?: boolean | undefined
}

/**
 * Decodes keys or values with the schemas that wrote them, without checking them against `T`. Null stays null. A method
 * rejects with INVALID_RECORD if the data is malformed, and with a `SchemaRegistryError` if its schema cannot be loaded.
 */
export interface Deserializer<T = unknown> {
  /** Decodes the value of a record or a job. */
  value(this: void, record: EncodedRecord): Promise<T | null>
  key(this: void, record: EncodedRecord): Promise<T | null>
  /** Decodes bytes that start with a schema id. Unlike the other methods, it cannot find an id in a header. */
  deserialize(this: void, bytes: Uint8Array | null): Promise<T | null>
}
