// Validates the records passed to `send` and converts them to the format used by batches.

import { types } from 'node:util'

import { DUE_TIME_HEADER, dueTimeHeader } from '../../lib/base/due-time.ts'
import { weirError } from '../../lib/base/error-code.ts'
import type { NewRecord } from '../../lib/records/builder.ts'
import type { Clock } from '../../lib/ports.ts'
import { invalidArgumentError } from '../arguments/argument-rules.ts'
import { checkRecord } from '../arguments/arguments.ts'
import type { HeaderValue, OutgoingRecord } from '../types.ts'

const NO_HEADERS: NewRecord['headers'] = []

export interface CheckedRecord extends NewRecord {
  /** The time from the record's timestamp until it is due. It is absent if the record is already due. */
  readonly delayMs?: number
}

/** Converts a record. Throws INVALID_REQUEST, INVALID_TOPIC_EXCEPTION or INVALID_TIMESTAMP if it is invalid. */
export function toRecord(outgoing: OutgoingRecord, clock: Clock, hasPartitioner: boolean): CheckedRecord {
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
  const record = {
    key: bytesOf(outgoing.key, 'key'),
    value: bytesOf(outgoing.value, 'value'),
    timestamp,
    headers: headersOf(outgoing.headers)
  }
  if ((outgoing.delayMs ?? outgoing.deliverAt ?? null) === null) return record
  const nowMs = clock.wallMs()
  const dueMs = dueTimeOf(outgoing, nowMs)
  // A job that is sent again still has its earlier due time.
  const headers = record.headers.filter(({ key }) => key !== DUE_TIME_HEADER)
  // A time that has passed here is sent too, because this clock may be ahead of the leader's.
  if (outgoing.delayMs !== 0) headers.push(dueTimeHeader(dueMs))
  return dueMs <= nowMs ? { ...record, headers } : { ...record, headers, delayMs: dueMs - timestamp }
}

function dueTimeOf({ delayMs, deliverAt }: OutgoingRecord, nowMs: number): number {
  if (deliverAt === undefined || deliverAt === null) {
    if (Number.isFinite(delayMs) && delayMs! >= 0) return nowMs + delayMs!
    throw invalidArgumentError('send', 'record.delayMs', 'a number of milliseconds, 0 or more', delayMs)
  }
  if (delayMs !== undefined && delayMs !== null) {
    throw weirError('INVALID_REQUEST', 'send: delayMs and deliverAt are mutually exclusive', 'set only one of them')
  }
  const dueMs = types.isDate(deliverAt) ? deliverAt.getTime() : deliverAt
  if (Number.isFinite(dueMs) && dueMs >= 0) return dueMs
  throw invalidArgumentError('send', 'record.deliverAt', 'a valid Date or milliseconds since the Unix epoch', dueMs)
}

/** Adds headers, which replace those of the same names. */
export function withHeaders(record: CheckedRecord, added: Readonly<Record<string, string>>): CheckedRecord {
  return {
    ...record,
    headers: [...record.headers.filter(({ key }) => !Object.hasOwn(added, key)), ...headersOf(added)]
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

function bytesOf(value: unknown, field: string): Uint8Array | null {
  if (value === null || value === undefined) return null
  // `TextEncoder` would allocate an ArrayBuffer for each string, which takes several times as long.
  if (typeof value === 'string') return Buffer.from(value)
  if (value instanceof Uint8Array) return value
  // The libraries that encode a request accept only the arrays of their own realm.
  if (types.isUint8Array(value)) return new Uint8Array(value.buffer, value.byteOffset, value.length)
  throw weirError(
    'INVALID_REQUEST',
    `the record's ${field} has the unsupported type ${typeof value}`,
    'use a string, a Uint8Array or null'
  )
}
