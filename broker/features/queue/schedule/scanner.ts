// Reads the due times and keys of new records, ahead of the consumers. With delays or ordering, a record can be
// acquired only after it has been scanned.

import { checkDelay, DUE_TIME_HEADER, isDueTimeKey, parseDueTime } from '../../../../src/lib/base/due-time.ts'
import { WeirError, type Fault } from '../../../../src/lib/base/error-code.ts'
import { baseOffset, lastOffset } from '../../../../src/lib/records/batch.ts'
import { RecordWalker } from '../../../../src/lib/records/record.ts'
import { hasRecords, headerBytesOf, needsDecoding, type Batch, type BatchReader } from '../batch-reader.ts'
import { DecodedBatch } from '../decoded-batch.ts'
import type { ScannedRecord } from './admission.ts'
import { hashKey } from './key-index.ts'
import { NO_KEY } from './parked-page.ts'
import { STEP_RECORDS } from './parking.ts'

export interface ScanRules {
  readonly readsKeys: boolean
  /** See `BatchReader.read`. */
  readonly defersDownload?: boolean
  /** Undefined if due times are ignored. */
  readonly delay: { readonly topic: string; readonly maxMs: number; readonly nowMs: number } | undefined
}

export interface Scan {
  /** All records from the requested offset up to `nextOffset`. */
  readonly records: readonly ScannedRecord[]
  readonly nextOffset: number
  /** The decoded batches whose last record was scanned. */
  readonly finished: readonly DecodedBatch[]
  readonly fault: Fault | undefined
}

const READ_BYTES = 256 * 1024
const STEP_BYTES = 1024 * 1024
const MALFORMED = `the ${DUE_TIME_HEADER} header is malformed: expected milliseconds since the Unix epoch, in decimal digits`

/** Scans a bounded number of records, none of which is in a batch after the one that contains `last`. */
export async function scan(reader: BatchReader, from: number, last: number, rules: ScanRules): Promise<Scan> {
  const { batches, fault, nextOffset } = await reader.read(
    from,
    from === last ? 1 : READ_BYTES,
    true,
    rules.defersDownload
  )
  const records: ScannedRecord[] = []
  const finished: DecodedBatch[] = []
  let bytes = 0
  for (const read of batches) {
    const header = headerBytesOf(read)
    const range = { first: Math.max(baseOffset(header), from), last: lastOffset(header) }
    if (!hasRecords(header)) continue
    const isDone = records.length >= STEP_RECORDS || bytes >= STEP_BYTES || range.first > last
    if (isDone) return { records, finished, fault, nextOffset: range.first }
    let batch: Batch = needsDecoding(read) ? await reader.decode(read) : read
    range.last = Math.min(range.last, range.first + STEP_RECORDS - 1, last)
    if (batch instanceof DecodedBatch) {
      range.last = Math.max(Math.min(range.last, batch.lastWithin(range.first, STEP_BYTES)), range.first)
      if (range.last === batch.last) finished.push(batch)
      batch = batch.extract([range])
    }
    bytes += batch.length
    scanBatch(batch, range.first, range.last, rules, records)
    if (range.last < lastOffset(header)) return { records, finished, fault, nextOffset: range.last + 1 }
  }
  return { records, finished, fault, nextOffset }
}

function scanBatch(batch: Uint8Array, first: number, last: number, rules: ScanRules, to: ScannedRecord[]): void {
  let offset = first
  try {
    for (const walker = new RecordWalker(batch, 0); walker.next() && walker.offset <= last;) {
      if (walker.offset < offset) continue
      to.push(scanRecord(walker, rules))
      offset = walker.offset + 1
    }
  } catch (error) {
    if (!(error instanceof WeirError)) throw error
    // Treat the undecodable records as ready. Their deliveries fail with the same error, and report it.
    const keyHash = rules.readsKeys ? NO_KEY : undefined
    for (; offset <= last; offset++) to.push({ offset, dueMs: 0, keyHash, problem: undefined })
  }
}

export function scanRecord(walker: RecordWalker, { delay, readsKeys }: ScanRules): ScannedRecord {
  const { headerCount, keyEnd, keyStart, offset } = walker
  const keyHash = !readsKeys ? undefined : keyStart < 0 ? NO_KEY : hashKey(walker.bytes, keyStart, keyEnd)
  const dueMs = delay === undefined || headerCount === 0 ? 0 : readDueTime(walker)
  if (dueMs === undefined) return { offset, dueMs: 0, keyHash, problem: MALFORMED }
  if (delay === undefined || dueMs <= delay.nowMs) return { offset, dueMs, keyHash, problem: undefined }
  const sinceMs = walker.timestamp < 0 ? delay.nowMs : walker.timestamp
  return { offset, dueMs, keyHash, problem: checkDelay(delay.topic, dueMs - sinceMs, delay.maxMs)?.message }
}

/** Returns 0 if the record has no due time, and undefined if it is malformed. */
export function readDueTime(walker: RecordWalker): number | undefined {
  const cursor = walker.headerCursor()
  let dueMs: number | undefined = 0
  for (let left = walker.headerCount; left > 0; left--) {
    const length = cursor.skipBytes('a header key', false)
    if (isDueTimeKey(cursor.bytes, cursor.at - length, length)) {
      dueMs = parseDueTime(cursor.nullableBytes('a header value'))
    } else {
      cursor.skipBytes('a header value', true)
    }
  }
  return dueMs
}
