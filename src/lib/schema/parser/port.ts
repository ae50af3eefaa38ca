// The port through which a broker parses and compares schemas without loading a parser library.

import { InvalidSchemaError } from '../errors.ts'
import type { Incompatibility, SchemaSource } from '../types.ts'

export interface SchemaParserLimits {
  /** How long one request may run. Time spent in the queue or loading a format does not count. */
  readonly timeoutMs: number
  /** The heap limit of the parser process, in MiB. */
  readonly heapMb: number
}

/** The fields of the same names in `ParsedSchema`. */
export interface SchemaSummary {
  readonly canonical: string
  readonly normalized: string
  /** Avro with references: the normalized text with the referenced types expanded, as Java's serializers send it. */
  readonly inlined?: string | undefined
  /** Why the schema may be imported, but not registered as a new one. Each reason is one line. */
  readonly defect?: string | undefined
  readonly recordName: string | undefined
}

export interface SchemaCheck {
  readonly schema: SchemaSource
  readonly previous: SchemaSource
  /** Backward: `schema` must read the data of `previous`. Forward: the reverse. */
  readonly direction: 'backward' | 'forward'
  /** Applies the compatibility policy LENIENT, which affects only JSON Schema. */
  readonly isLenient?: boolean | undefined
}

export interface Requester {
  /** The parser's time and its queue are shared fairly between owners. */
  readonly owner: string
  /** Throws if the result is no longer needed. */
  readonly checkWanted: () => void
}

/**
 * A request rejects with `InvalidSchemaError` if a schema is invalid or needs too much time or memory, and with
 * `ParserUnavailableError` if it can be retried.
 */
export interface SchemaParser {
  parse(source: SchemaSource, requester?: Requester): Promise<SchemaSummary>
  /** Resolves with an empty list if the schemas are compatible. Schemas of different types never are. */
  check(check: SchemaCheck, requester?: Requester): Promise<readonly Incompatibility[]>
  /** Resolves with a Protobuf schema's descriptor in base64, an Avro schema with its references expanded, or the text. */
  serialize(source: SchemaSource, requester?: Requester): Promise<string>
  /** Starts the parser in the background or keeps it running, so that the next request does not wait for that. */
  warm(): void
  /** Stops the parser, and rejects all pending and later requests. */
  close(): void
}

/** Creates a parser, which starts on first use. `limits` is called whenever a limit is needed. */
export type OpenSchemaParser = (limits: () => SchemaParserLimits) => SchemaParser

/** The schema needs too much time or memory. It may be valid with higher limits, or on an idle machine. */
export class ParserLimitError extends InvalidSchemaError {}

/** The parser is overloaded, was closed or could not start. The schema is not at fault. */
export class ParserUnavailableError extends Error {
  override readonly name = 'ParserUnavailableError'
}
