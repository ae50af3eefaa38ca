// Validates the records passed to `send` and converts them to the format used by batches.

import { weirError } from '../../base/error-code.ts'
import type { NewRecord } from '../../records/builder.ts'
import type { Clock } from '../../ports.ts'
import { checkRecord } from '../arguments/arguments.ts'
import type { HeaderValue, OutgoingRecord } from '../types.ts'

const encoder = new TextEncoder()
const NO_HEADERS: NewRecord['headers'] = []

/** Converts a record. Throws INVALID_REQUEST, INVALID_TOPIC_EXCEPTION or INVALID_TIMESTAMP if it is invalid. */
export function toRecord(outgoing: OutgoingRecord, clock: Clock, hasPartitioner: boolean): NewRecord {
  checkRecord(outgoing, hasPartitioner)
  if (typeof outgoing.topic !== 'string' || outgoing.topic === '') {
    throw weirError('INVALID_TOPIC_EXCEPTION', 'the record has no topic', 'set `topic`')
  }
  const timestamp = outgoing.timestamp ?? clock.wallMs()
  if (!Number.isSafeInteger(timestamp) || timestamp < 0) {
    throw weirError(
      'INVALID_TIMESTAMP',
      `invalid timestamp ${timestamp}: expected a non-negative integer number of milliseconds since the Unix epoch`,
      'omit the timestamp to use the current time'
    )
  }
  return {
    key: bytesOf(outgoing.key, 'key'),
    value: bytesOf(outgoing.value, 'value'),
    timestamp,
    headers: headersOf(outgoing.headers)
  }
}

/** Returns a deep copy of a record that shares no memory with the caller's buffers. */
export function copyRecord({ headers, key, timestamp, value }: NewRecord): NewRecord {
  return {
    key: copyBytes(key),
    value: copyBytes(value),
    timestamp,
    headers: headers.map((header) => ({ key: header.key, value: copyBytes(header.value) }))
  }
}

function copyBytes(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : new Uint8Array(bytes)
}

function headersOf(headers: OutgoingRecord['headers']): NewRecord['headers'] {
  if (headers === undefined || headers === null) return NO_HEADERS
  if (isList(headers)) return headers.map(({ key, value }) => ({ key, value: bytesOf(value, `header ${key}`) }))
  return Object.entries(headers).map(([key, value]) => ({ key, value: bytesOf(value, `header ${key}`) }))
}

function isList(
  headers: NonNullable<OutgoingRecord['headers']>
): headers is readonly { readonly key: string; readonly value: HeaderValue }[] {
  return Array.isArray(headers)
}

function bytesOf(value: HeaderValue | undefined, field: string): Uint8Array | null {
  if (value === null || value === undefined) return null
  if (typeof value === 'string') return encoder.encode(value)
  if (value instanceof Uint8Array) return value
  throw weirError(
    'INVALID_REQUEST',
    `the record's ${field} has the unsupported type ${typeof value}`,
    'use a string, a Uint8Array or null'
  )
}
