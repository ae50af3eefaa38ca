// The public types of the SDK for decoding the keys and values that a schema registry's serializers write.

import type { SchemaType } from '../../lib/schema/types.ts'
import type { ConsumedRecord } from '../consumer/consumer-types.ts'

export type RecordPart = 'key' | 'value'

export type EncodedRecord = Pick<ConsumedRecord, 'key' | 'value' | 'headers'>

export interface RecordToDecode extends EncodedRecord {
  /** Lets a decoder tell a 64-bit integer from 8 bytes that start with a schema id. */
  readonly topic?: string | undefined
}

export interface DecodedSchema {
  /** Undefined if the record identifies its schema by a GUID. */
  readonly schemaId: number | undefined
  readonly type: SchemaType
  /** Protobuf: the full name of the value's message type, unless the payload fits several. */
  readonly messageName?: string
  /** Protobuf: the payload has fields that the schema does not declare, and that the value therefore lacks. */
  readonly hasUnknownFields?: boolean
  /** Why the value may differ from what its producer wrote. */
  readonly warning?: string
}

export interface DecodedPart extends DecodedSchema {
  readonly status: 'decoded'
  readonly value: unknown
  /** The value as JSON on one line, with exact numbers. */
  readonly json: string
}

/** A key or value that appears to name a schema, but cannot be decoded. */
export interface UndecodablePart {
  readonly status: 'failed'
  readonly schemaId: number | undefined
  /** With `'registry'`, the registry is unavailable or has denied access, and the record itself may be valid. */
  readonly problem: 'registry' | 'unknown-schema' | 'invalid-schema' | 'invalid-payload'
  /** May quote the record or the registry, so escape it before display. */
  readonly reason: string
}

/** The status `'plain'` means that the key or value is null or does not name a schema. */
export type DecodeResult = DecodedPart | UndecodablePart | { readonly status: 'plain' }

export interface DecodedRecord {
  readonly key: DecodeResult
  readonly value: DecodeResult
}

/** Decodes records for display and search. It caches schemas, so do not share it between users with different ACLs. */
export interface RecordDecoder {
  /** Returns a promise only if a schema has to be loaded, or for `checkIntegers`. Failures are part of the result. */
  decode(record: RecordToDecode): DecodedRecord | Promise<DecodedRecord>
}

/** A key or value in a search result. */
export type FoundPart =
  | UndecodablePart
  | (DecodedSchema & {
      readonly status: 'decoded'
      /** Truncated to `truncateBytes`. */
      readonly json: string
      /** The size of the whole JSON text. */
      readonly jsonBytes: number
    })
