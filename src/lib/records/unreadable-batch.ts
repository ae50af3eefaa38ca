// An unreadable batch is a zstd batch with a valid checksum whose records do not decompress or parse. Its producer sent
// a corrupt frame that a native decoder accepted. All replicas have the same bytes, so no repair or retry can help, and
// readers continue after it.

import { fault, WeirError } from '../base/error-code.ts'
import { baseOffset, lastOffset, lastOffsetDelta, recordCount } from './batch.ts'
import { RecordCursor } from './record-cursor.ts'
import { walkSimpleRecord } from './simple-record.ts'

export class UnreadableBatchError extends WeirError {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly #problem: string

  constructor(bytes: Uint8Array, at: number, problem: string) {
    const first = baseOffset(bytes, at)
    const last = lastOffset(bytes, at)
    super(
      fault(
        'CORRUPT_MESSAGE',
        `offsets ${first} to ${last} are unreadable, because their zstd data cannot be decoded (${problem})`,
        `continue at offset ${last + 1}`
      )
    )
    this.firstOffset = first
    this.lastOffset = last
    this.#problem = problem
  }

  /** Returns the message for a reader that has skipped the batch. */
  describeSkip(topic: string, partition: number): string {
    return (
      `skipped offsets ${this.firstOffset} to ${this.lastOffset} of ${topic}-${partition}, ` +
      `because their zstd data cannot be decoded (${this.#problem})`
    )
  }
}

/**
 * Describes the first defect in `records`, the decompressed content of the batch at `at`. Two decoders can return
 * different bytes for a corrupt frame, so validation may have seen other records.
 */
export function findRecordDefect(bytes: Uint8Array, at: number, records: Uint8Array): string | undefined {
  const count = recordCount(bytes, at)
  const deltaMax = lastOffsetDelta(bytes, at)
  const cursor = new RecordCursor(records, 0, records.length)
  for (let index = 0, delta = -1; index < count; index++) {
    const previous = delta
    delta = walkSimpleRecord(cursor, index, Infinity, false) === undefined ? skipRecord(cursor) : index
    if (delta <= previous || delta > deltaMax) cursor.fail(`invalid offset delta ${delta}`)
    if (cursor.fault !== undefined) return `record ${index} of ${count}: ${cursor.fault}`
  }
  return undefined
}

/** Returns the offset delta of the record. */
function skipRecord(cursor: RecordCursor): number {
  const length = cursor.varint()
  const end = cursor.at + length
  cursor.int8()
  cursor.varlong()
  const offsetDelta = cursor.varint()
  cursor.skipBytes('the key', true)
  cursor.skipBytes('the value', true)
  cursor.skipHeaders(cursor.varint())
  if (cursor.at !== end) cursor.fail('the record length does not match its fields')
  return offsetDelta
}
