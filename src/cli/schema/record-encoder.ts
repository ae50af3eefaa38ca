// Encodes the keys and values of `weir produce` with their schemas, before the records are validated and sent.

import { WeirError } from '../../lib/base/error-code.ts'
import { isError } from '../../lib/base/realms.ts'
import { HEADERS } from '../../client/schema/framing.ts'
import type { Serializer } from '../../client/schema/serializer-types.ts'
import { createSerializer } from '../../client/schema/serializer.ts'
import { standardBoolean, standardNumber, standardTime } from '../../lib/schema/cells.ts'
import type { CommandRun } from '../command-run.ts'
import { quoted, UsageError } from '../parse.ts'
import { decodeUtf8, type InputOptions, type RecordSink } from '../records/record-input.ts'
import { parseJson, type DecodedAs } from '../records/record-json.ts'
import { parseRecordRow, parseValueRow, type EncodedParts } from './json-rows.ts'
import type { SchemaOptions } from './produce-options.ts'
import { openRegistry } from './registry-options.ts'

const EMPTY = new Uint8Array(0)

/** A decoded record keeps its Protobuf message, unless an option selects one. */
type SerializerFor = (decodedAs?: DecodedAs) => Serializer

/** Loads the schemas once, so that the whole input is encoded with the same versions. */
export async function openEncoder(
  run: CommandRun,
  options: SchemaOptions,
  input: InputOptions
): Promise<RecordEncoder> {
  const registry = await openRegistry(run, options)
  const load = async (name: 'schema' | 'keySchema') => {
    const subject = options[name]
    const version = options[`${name}Version`]
    const messageName = options[`${name}Message`]
    if (subject === undefined) return undefined
    const serializer = await createSerializer(registry, {
      subject,
      version,
      messageName,
      isolate: true,
      avroJson: input.form === 'csv' ? false : options.avroJson,
      onWarning: (message) => run.note(`warning: ${message}`)
    })
    // The output of --decode is never in Avro's standard JSON.
    const forDecoded =
      input.form === 'jsonl' && serializer.type === 'AVRO'
        ? await createSerializer(registry, { id: serializer.schemaId, isolate: true, avroJson: false })
        : serializer
    return (decodedAs?: DecodedAs) => {
      if (decodedAs === undefined) return serializer
      return decodedAs.messageName === undefined
        ? forDecoded
        : forDecoded.forMessage(messageName ?? decodedAs.messageName)
    }
  }
  return new RecordEncoder(await load('keySchema'), await load('schema'), input)
}

export class RecordEncoder {
  /** The options with which the input must be read. */
  readonly inputOptions: InputOptions
  readonly #keys: SerializerFor | undefined
  readonly #values: SerializerFor | undefined

  constructor(keys: SerializerFor | undefined, values: SerializerFor | undefined, input: InputOptions) {
    this.#keys = keys
    this.#values = values
    const encoded = { key: keys !== undefined, value: values !== undefined }
    this.inputOptions = { ...input, hasValueSchema: encoded.value, parseJson: jsonParserOf(input, encoded) }
  }

  /** Encodes the text of --key. Returns undefined if keys have no schema. */
  encodeDefaultKey(text: string): Uint8Array | undefined {
    return this.#keys && encodeKey(this.#keys(), text)
  }

  /** Returns a sink that encodes each record and passes it to `next`. Null keys and values stay null. */
  before(next: RecordSink): RecordSink {
    // Readers prefer a header to the prefix, so a copied header would make them use the old schema.
    const staleHeaders = new Set([this.#keys && HEADERS.key, this.#values && HEADERS.value])
    return {
      record: ({ decodedAs, ...record }, line) => {
        const headers = record.headers.filter(({ key }) => !staleHeaders.has(key))
        next.record(
          {
            ...record,
            headers,
            key: this.#encodeKey(record.key, decodedAs?.key),
            value: this.#encodeValue(record.value, decodedAs?.value)
          },
          line
        )
      },
      parts: ({ bytes, keyEnd, keyStart, valueEnd, valueStart }, line) => {
        const key = this.#encodeKey(keyStart < 0 ? null : bytes.subarray(keyStart, keyEnd))
        const value = this.#encodeValue(valueStart < 0 ? null : bytes.subarray(valueStart, valueEnd))
        const joined = Buffer.concat([key ?? EMPTY, value ?? EMPTY])
        const middle = key?.length ?? 0
        next.parts(
          {
            bytes: joined,
            keyStart: key === null ? -1 : 0,
            keyEnd: keyEnd < 0 ? -1 : middle,
            valueStart: value === null ? -1 : middle,
            valueEnd: joined.length
          },
          line
        )
      }
    }
  }

  #encodeKey(key: Uint8Array | null, decodedAs?: DecodedAs): Uint8Array | null {
    if (key === null || this.#keys === undefined) return key
    const text = decodeUtf8(key)
    return encodeKey(this.#keys(decodedAs), text, this.inputOptions.form === 'csv' ? cellReadingsOf : readingsOf)
  }

  #encodeValue(value: Uint8Array | null, decodedAs?: DecodedAs): Uint8Array | null {
    if (value === null || this.#values === undefined) return value
    const text = decodeUtf8(value)
    try {
      return this.inputOptions.form === 'csv'
        ? this.#values().serializeCells(JSON.parse(text) as Record<string, string | null>)
        : this.#values(decodedAs).serializeJson(text)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      // A syntax error has the same causes and remedies as without a schema.
      parseJson(text, 'expected one JSON value per line, which `jq -c .` produces; for CSV input, add --csv')
      const isPadded = this.inputOptions.form === 'csv' && /":" | "[,}]/.test(text)
      throw new UsageError(
        error.message,
        isPadded ? 'the row has spaces around a cell; --trim removes them' : error.hint
      )
    }
  }
}

/** Returns undefined if the input is not split as JSON, but as CSV or at separators. */
function jsonParserOf(input: InputOptions, encoded: EncodedParts): InputOptions['parseJson'] {
  const { form, keyField, keySeparator, nullMarker, recordSeparator } = input
  if (form === 'jsonl') return (text, onMissingValue) => parseRecordRow(text, encoded, onMissingValue)
  if (form !== 'lines' || (keySeparator ?? recordSeparator ?? nullMarker) !== undefined) return undefined
  return encoded.value || keyField !== undefined ? (text) => parseValueRow(text, encoded, keyField) : undefined
}

/** Quotes around a key are optional: `alice` and `7` can be strings, and `"7"` a number, if the schema requires it. */
function encodeKey(serializer: Serializer, text: string, read = readingsOf): Uint8Array {
  let reason = ''
  for (const json of read(text)) {
    try {
      const key = serializer.serializeJson(json)
      if (key !== null) return key
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      if (reason === '' || json.startsWith('{')) reason = error.message
    }
  }
  throw new UsageError(`invalid key ${quoted(text)}: ${reason}`)
}

function readingsOf(text: string): readonly string[] {
  const json = parseIfJson(text)
  if (json === undefined) return [JSON.stringify(text)]
  if (typeof json === 'string') return [text, json]
  return typeof json === 'object' && json !== null ? [text] : [text, JSON.stringify(text)]
}

function cellReadingsOf(cell: string): readonly string[] {
  return [JSON.stringify(cell), standardNumber(cell), standardBoolean(cell), JSON.stringify(standardTime(cell))]
}

function parseIfJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    return undefined
  }
}
