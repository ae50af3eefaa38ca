// Writes the results of a search as JSON Lines, in the format of `weir consume --format json`.
//
// A line is built in pieces, because the escaped text of one large record could exceed the console's heap.

import { isUtf8 } from 'node:buffer'

import type { FoundPart, RecordPart } from '../../../../client/schema/decoder-types.ts'
import { errorMember, schemaMember } from '../../../../client/schema/part-members.ts'
import type { FoundRecord, SearchResult, SearchWarning } from '../../../../client/types.ts'
import type { Clock } from '../../../../lib/ports.ts'
import type { ErrorBody } from '../../api/responses.ts'
import type { Write } from '../streaming.ts'

const EXPORT_BYTES_MAX = 1024 ** 3
const EXPORT_MS_MAX = 600_000
/** A multiple of 3, so that the pieces of base64 can be concatenated. */
const PIECE_BYTES = 3 * 64 * 1024

export interface RecordExport {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly first: SearchResult
  readonly next: (cursor: string) => Promise<SearchResult>
  readonly write: Write<string>
}

/** The name reports the omissions that are known at the start, because readers of the file expect only records. */
export function exportFileName(topic: string, first: SearchResult): string {
  const codes = new Set(omissionsOf(first).map(({ code }) => code))
  return [topic, ...(codes.size === 0 ? [] : ['incomplete', ...codes]), 'jsonl'].join('.')
}

function omissionsOf({ warnings = [] }: SearchResult): readonly SearchWarning[] {
  return warnings.filter(({ code }) => code !== 'literal-filter')
}

/**
 * If the export is incomplete for a reason that `exportFileName` does not report, its last line is an error document,
 * which `weir produce --jsonl` rejects.
 */
export async function exportRecords({ clock, first, next, write }: RecordExport): Promise<void> {
  const endMs = clock.monotonicMs() + EXPORT_MS_MAX
  const reported = new Set(omissionsOf(first).map(({ code }) => code))
  let unreported: SearchWarning | undefined
  let scannedBytes = 0
  for (let page = first; ;) {
    let text = ''
    for (const piece of linesOf(page.records)) {
      text += piece
      if (text.length < PIECE_BYTES) continue
      await write(text)
      text = ''
    }
    // An empty line shows the gateway that a search without matches is still running. Readers of the file skip it.
    await write(page.records.length === 0 && page.cursor !== undefined ? '\n' : text)
    scannedBytes += page.scannedBytes
    unreported ??= omissionsOf(page).find(({ code }) => !reported.has(code))
    if (page.cursor === undefined || page.stoppedBy === 'unavailable') {
      const [partition] = [...first.unavailablePartitions, ...page.unavailablePartitions]
      if (partition !== undefined)
        return write(errorLine('LEADER_NOT_AVAILABLE', `partition ${partition} had no leader`, 'try again later'))
      if (unreported === undefined) return
      return write(errorLine('INVALID_REQUEST', unreported.message, 'change the filter, or delete this line'))
    }
    if (scannedBytes >= EXPORT_BYTES_MAX || clock.monotonicMs() >= endMs) {
      const limits = `it may read at most ${EXPORT_BYTES_MAX} bytes and run for ${EXPORT_MS_MAX} ms`
      return write(errorLine('POLICY_VIOLATION', limits, 'select fewer records, or use `weir consume --format json`'))
    }
    page = await next(page.cursor)
  }
}

function errorLine(code: string, reason: string, hint: string): string {
  const body: ErrorBody = { error: { code, message: `the download is incomplete: ${reason}`, hint } }
  return `${JSON.stringify(body)}\n`
}

function* linesOf(records: readonly FoundRecord[]): Generator<string> {
  for (const { decodedKey, decodedValue, headers, key, offset, partition, timestamp, topic, value } of records) {
    yield JSON.stringify({ topic, partition, offset, timestamp }).slice(0, -1)
    yield* membersOf('key', key, decodedKey)
    yield* membersOf('value', value, decodedValue)
    yield ',"headers":['
    for (const [index, header] of headers.entries()) {
      yield `${index === 0 ? '' : ','}{"key":${JSON.stringify(header.key)},"value":`
      yield* jsonOf(header.value)
      yield '}'
    }
    yield ']}\n'
  }
}

function* membersOf(name: RecordPart, bytes: Uint8Array | null, part: FoundPart | undefined): Generator<string> {
  yield `,"${name}":`
  if (part?.status === 'decoded') {
    yield `${part.json},${schemaMember(name, part)}`
    return
  }
  yield* jsonOf(bytes)
  if (part !== undefined) yield `,${errorMember(name, part)}`
}

function* jsonOf(bytes: Uint8Array | null): Generator<string> {
  if (bytes === null) {
    yield 'null'
    return
  }
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const isText = isUtf8(buffer)
  yield isText ? '"' : '{"base64":"'
  for (let start = 0; start < buffer.length;) {
    let end = Math.min(start + PIECE_BYTES, buffer.length)
    // A piece of text must not end before a continuation byte.
    if (isText) while (((buffer[end] ?? 0) & 0xc0) === 0x80) end++
    yield isText
      ? JSON.stringify(buffer.toString('utf8', start, end)).slice(1, -1)
      : buffer.toString('base64', start, end)
    start = end
  }
  yield isText ? '"' : '"}'
}
