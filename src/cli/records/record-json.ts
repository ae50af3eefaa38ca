// Converts records to and from JSON Lines without loss: bytes become a string when they are valid UTF-8, otherwise
// `{"base64": "…"}`. `produce --jsonl` reads what `consume --format json` prints.

import type { DecodedRecord, DecodeResult, RecordPart } from '../../client/schema/decoder-types.ts'
import { errorMember, schemaMember } from '../../client/schema/part-members.ts'
import type { ConsumedRecord, OutgoingRecord } from '../../client/types.ts'
import { isError } from '../../lib/base/realms.ts'
import { nearest } from '../../lib/base/spelling.ts'
import type { OutputBuffer } from './output-buffer.ts'
import { quoted, UsageError } from '../parse.ts'

export type JsonBytes = string | { readonly base64: string } | null

// `ignoreBOM` preserves a leading U+FEFF, which is part of the record data.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
const encoder = new TextEncoder()
const FIELDS = ['topic', 'partition', 'offset', 'timestamp', 'key', 'value', 'headers'] as const
/** Includes the fields that `consume --decode` adds. */
const KNOWN_FIELDS = new Set<string>([...FIELDS, 'keySchema', 'valueSchema', 'keyError', 'valueError'])
/** With the `u` flag, this matches only unpaired surrogates, which UTF-8 cannot represent. */
const LONE_SURROGATE = /\p{Surrogate}/u
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/
const PLAIN_JSON_HINT =
  'to send each object unchanged as a value, remove --jsonl, and select its key with --key-field NAME'

/** A record parsed from the input of `weir produce`. */
export type RecordLine = Omit<OutgoingRecord, 'topic'> & {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
  /** Has an entry for each part that `consume --decode` has printed. */
  readonly decodedAs?: Readonly<Partial<Record<RecordPart, DecodedAs>>>
}

export interface DecodedAs {
  /** The Protobuf message. */
  readonly messageName?: string
}

export function bytesToJson(bytes: Uint8Array | null): JsonBytes {
  if (bytes === null) return null
  try {
    return decoder.decode(bytes)
  } catch (error) {
    if (!isError(error, TypeError)) throw error
    return { base64: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64') }
  }
}

/**
 * The inverse of `bytesToJson`. Treats undefined as null. If `json` is invalid, throws a UsageError whose message
 * refers to the value as `what`.
 */
export function bytesFromJson(json: unknown, what: string): Uint8Array | null {
  if (json === null || json === undefined) return null
  if (typeof json === 'string') {
    if (LONE_SURROGATE.test(json))
      throw new UsageError(`${what} contains an unpaired surrogate, which cannot be encoded as UTF-8`)
    return encoder.encode(json)
  }
  if (isObject(json) && Object.keys(json).length === 1 && typeof json['base64'] === 'string') {
    if (!BASE64.test(json['base64'])) throw new UsageError(`invalid base64 in ${what}`)
    return Buffer.from(json['base64'], 'base64')
  }
  throw new UsageError(
    `invalid type for ${what}: ${quoted(JSON.stringify(json))}`,
    `expected a string, null, or {"base64": "…"}; ${PLAIN_JSON_HINT}`
  )
}

export function printJson(record: ConsumedRecord, out: OutputBuffer): void {
  out.text(formatRecordLine(record))
}

/** Formats a record as one line of JSON, without a trailing newline. */
export function formatRecordLine(record: ConsumedRecord): string {
  return JSON.stringify({
    topic: record.topic,
    partition: record.partition,
    offset: record.offset,
    timestamp: record.timestamp,
    key: bytesToJson(record.key),
    value: bytesToJson(record.value),
    headers: headersToJson(record.headers)
  })
}

/** Like `formatRecordLine`, but embeds the JSON of a decoded key or value as text, so that its numbers stay exact. */
export function formatDecodedLine(record: ConsumedRecord, decoded: DecodedRecord): string {
  const { headers, key, offset, partition, timestamp, topic, value } = record
  const members = [
    membersOf({ topic, partition, offset, timestamp }),
    partMembers('key', key, decoded.key),
    partMembers('value', value, decoded.value),
    membersOf({ headers: headersToJson(headers) })
  ]
  return `{${members.join(',')}}`
}

function partMembers(name: RecordPart, bytes: Uint8Array | null, part: DecodeResult): string {
  if (part.status === 'decoded') return `"${name}":${part.json},${schemaMember(name, part)}`
  const raw = membersOf({ [name]: bytesToJson(bytes) })
  return part.status === 'failed' ? `${raw},${errorMember(name, part)}` : raw
}

function membersOf(object: object): string {
  return JSON.stringify(object).slice(1, -1)
}

export function headersToJson(headers: ConsumedRecord['headers']): { key: string; value: JsonBytes }[] {
  return headers.map(({ key, value }) => ({ key, value: bytesToJson(value) }))
}

/** Returns the key or the value of a JSON record. Throws UsageError if it is decoded, since it would lose its schema. */
export function readRawPart(json: Readonly<Record<string, unknown>>, name: RecordPart): Uint8Array | null {
  if (json[name === 'key' ? 'keySchema' : 'valueSchema'] === undefined) return bytesFromJson(json[name], `the ${name}`)
  throw new UsageError(
    `the ${name} was decoded by \`consume --decode\``,
    `add ${name === 'key' ? '--key-schema' : '--schema'} SUBJECT to encode it, or remove --decode to copy its bytes`
  )
}

/**
 * Parses one JSON record. `topic` and `offset` are ignored, because the record may come from another topic. `headers`
 * may be an array or an object. Throws UsageError for an invalid record, and SourceError if the line is the error
 * document printed by a failed `weir consume`. Calls `onMissingValue` if a tombstone is implied instead of written as
 * null.
 */
export function parseRecordLine(line: string, onMissingValue?: () => void, readPart = readRawPart): RecordLine {
  const json = parseJson(
    line,
    'expected one record per line, such as {"key":"k","value":"v"}; `jq -c .` produces this format'
  )
  if (!isObject(json)) throw new UsageError(`expected an object, found ${quoted(line)}`)
  const failure = json['error']
  if (isObject(failure) && typeof failure['code'] === 'string') {
    throw new SourceError(`${failure['code']}: ${String(failure['message'])}`)
  }
  const [name, ...otherNames] = Object.keys(json).filter((key) => !KNOWN_FIELDS.has(key))
  if (name !== undefined) {
    // A single unknown field may be a typo. Several suggest that the input is not in the record format at all.
    const near = otherNames.length === 0 && name.length > 2 ? nearest(FIELDS, name) : undefined
    throw new UsageError(
      `unknown field ${quoted(name)}`,
      near === undefined ? `valid fields are ${FIELDS.join(', ')}; ${PLAIN_JSON_HINT}` : `did you mean ${near}?`
    )
  }
  // A record with an offset comes from `weir consume`, so its timestamp is already in milliseconds.
  if (json['offset'] === undefined) checkUnit(json['timestamp'])
  const timestamp = integerOf(json, 'timestamp')
  const partition = integerOf(json, 'partition')
  if (json['value'] === undefined) onMissingValue?.()
  return {
    key: readPart(json, 'key'),
    value: readPart(json, 'value'),
    headers: headersOf(json['headers']),
    ...(timestamp === undefined ? {} : { timestamp }),
    ...(partition === undefined ? {} : { partition })
  }
}

/** Thrown when the program that generates the input has written an error report instead of a record. */
export class SourceError extends Error {}

/** Throws a UsageError with `hint` if the line is not valid JSON. */
export function parseJson(line: string, hint: string): unknown {
  try {
    return JSON.parse(line)
  } catch (error) {
    if (!isError(error, SyntaxError)) throw error
    // A `\r` with more data after it suggests that the input uses `\r` line endings, because valid JSON has no raw `\r`
    // inside a string.
    throw new UsageError(
      `invalid JSON: ${error.message}`,
      /\r\s*\S/.test(line) ? "the input uses \\r line endings; convert them with `tr '\\r' '\\n'`" : hint
    )
  }
}

function headersOf(json: unknown): RecordLine['headers'] {
  if (json === null || json === undefined) return []
  if (Array.isArray(json)) {
    return json.map((header: unknown, index) => {
      if (
        !isObject(header) ||
        typeof header['key'] !== 'string' ||
        Object.keys(header).some((name) => name !== 'key' && name !== 'value')
      ) {
        throw new UsageError(
          `invalid header ${index}: ${quoted(JSON.stringify(header))}`,
          'expected {"key": …, "value": …}'
        )
      }
      return headerOf(header['key'], header['value'])
    })
  }
  if (!isObject(json))
    throw new UsageError(`invalid headers ${quoted(JSON.stringify(json))}`, 'expected an array or an object')
  return Object.entries(json).map(([key, value]) => headerOf(key, value))
}

function headerOf(key: string, value: unknown): RecordLine['headers'][number] {
  if (LONE_SURROGATE.test(key)) throw new UsageError(`header key ${quoted(key)} contains an unpaired surrogate`)
  return { key, value: bytesFromJson(value, `header ${quoted(key)}`) }
}

function integerOf(json: Readonly<Record<string, unknown>>, name: 'timestamp' | 'partition'): number | undefined {
  const value = json[name]
  if (value === null || value === undefined) return undefined
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number
  throw new UsageError(`invalid ${name} ${quoted(JSON.stringify(value))}`, 'expected a non-negative integer')
}

/** Units in which timestamps are often given by mistake, each with the number of units per millisecond. */
const UNITS: readonly (readonly [name: string, perMs: number])[] = [
  ['seconds', 1e-3],
  ['microseconds', 1e3],
  ['nanoseconds', 1e6]
]
const YEAR_2001_MS = 1e12
const YEAR_2286_MS = 1e13

/**
 * Rejects a timestamp that appears to be in the wrong unit. A value in seconds, for example, would be interpreted as a
 * date in 1970, and retention would delete the record immediately.
 */
function checkUnit(timestamp: unknown): void {
  if (typeof timestamp !== 'number') return
  const unit = UNITS.find(([, perMs]) => timestamp / perMs >= YEAR_2001_MS && timestamp / perMs < YEAR_2286_MS)
  if (unit === undefined) return
  const [name, perMs] = unit
  throw new UsageError(
    `timestamp ${timestamp} looks like ${name} since 1970, not milliseconds`,
    `in milliseconds, it is ${Math.round(timestamp / perMs)}`
  )
}

export function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}
