// Reads single records of a share partition, and copies their beginning for display.

import { ErrorCode, throwIf } from '../../../../src/lib/base/error-code.ts'
import { baseOffset } from '../../../../src/lib/records/batch.ts'
import { RecordWalker } from '../../../../src/lib/records/record.ts'
import type { Header, JobContent } from '../../../../src/lib/rpc/messages.ts'
import { hasRecords, headerBytesOf, needsDecoding, type BatchReader } from '../batch-reader.ts'
import { DecodedBatch } from '../decoded-batch.ts'

const HEADERS_MAX = 50

export interface FoundRecord {
  /** Undefined for a transaction marker, and for a record that was aborted or deleted. */
  readonly record?: RecordWalker | undefined
  /** The next offset that may have a record. */
  readonly nextOffset: number
}

/** Rejects with a WeirError if the log cannot be read. */
export async function readRecord(reader: BatchReader, offset: number): Promise<FoundRecord> {
  const { batches, fault, nextOffset } = await reader.read(offset, 1, true)
  if (fault?.code !== ErrorCode.OFFSET_OUT_OF_RANGE) throwIf(fault)
  const read = batches.find((one) => hasRecords(headerBytesOf(one)))
  if (read === undefined) return { nextOffset: Math.max(nextOffset, offset + 1) }
  const first = baseOffset(headerBytesOf(read))
  if (first > offset) return { nextOffset: first }
  const batch = needsDecoding(read) ? await reader.decode(read) : read
  const bytes = batch instanceof DecodedBatch ? batch.extract([{ first: offset, last: offset }]) : batch
  return { record: recordIn(bytes, offset), nextOffset: offset + 1 }
}

export function recordIn(batch: Uint8Array, offset: number): RecordWalker | undefined {
  for (const walker = new RecordWalker(batch, 0); walker.next();) if (walker.offset === offset) return walker
  return undefined
}

/** The key, the value and the headers are each limited to `bytesMax`. They are copies, so the batch can be freed. */
export function contentOf(record: RecordWalker, bytesMax: number): JobContent {
  const { headerCount, key, timestamp, value } = record
  const cursor = record.headerCursor()
  const headers: Header[] = []
  for (let room = bytesMax; headers.length < Math.min(headerCount, HEADERS_MAX);) {
    const name = cursor.nullableBytes('a header key') ?? []
    const bytes = cursor.nullableBytes('a header value')
    // Decoding replaces an invalid byte with three bytes.
    room -= 3 * name.length + (bytes?.length ?? 0)
    if (room < 0) break
    headers.push({ key: Buffer.from(name).toString(), ...(bytes && { value: Buffer.from(bytes) }) })
  }
  return {
    timestamp,
    ...(key && { key: Buffer.from(key.subarray(0, bytesMax)) }),
    ...(value && { value: Buffer.from(value.subarray(0, bytesMax)) }),
    headers,
    keyBytes: key?.length ?? 0,
    valueBytes: value?.length ?? 0,
    headersTruncated: headers.length < headerCount
  }
}
