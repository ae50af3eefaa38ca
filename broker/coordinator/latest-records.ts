// Deduplicates part of a coordinator's log before it is replayed. Only the last record for each key is kept, and the
// records stay in log order. Compaction retains the same records, so replaying only these yields the same state. Most
// offset commits of a busy group are soon overwritten and never need to be decoded.

import { StringMap } from '../../src/lib/base/string-map.ts'
import { RecordWalker, type StoredRecord } from '../../src/lib/records/record.ts'

export type KeyedRecord = Pick<StoredRecord, 'offset' | 'key' | 'value'>

/** The position of a record's key and value in `bytes`. A null key or value has a start of -1. */
interface RecordSpan {
  readonly bytes: Uint8Array
  readonly offset: number
  readonly keyStart: number
  readonly keyEnd: number
  readonly valueStart: number
  readonly valueEnd: number
}

export class LatestRecords {
  /** The last record for each key. The map key is the record key decoded as Latin-1, one character per byte. */
  readonly #spans = new StringMap<RecordSpan>()
  /** A Buffer view of the records in the most recently added batch. */
  #buffer: Buffer = Buffer.alloc(0)

  /**
   * Adds the records of the batch at position `at` and returns their count. Throws a WeirError with CORRUPT_MESSAGE on
   * a malformed record; the records before it are kept.
   */
  add(batches: Uint8Array, at: number): number {
    const walker = new RecordWalker(batches, at)
    const { bytes } = walker
    if (this.#buffer.buffer !== bytes.buffer || this.#buffer.length !== bytes.length) {
      this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
    }
    let count = 0
    while (walker.next()) {
      const { keyEnd, keyStart, offset, valueEnd, valueStart } = walker
      count++
      const key = keyStart < 0 ? '' : this.#buffer.toString('latin1', keyStart, keyEnd)
      // Delete first, because setting an existing key would keep its old position in the Map's iteration order.
      this.#spans.delete(key)
      this.#spans.set(key, { bytes, offset, keyStart, keyEnd, valueStart, valueEnd })
    }
    return count
  }

  *[Symbol.iterator](): Generator<KeyedRecord, void, undefined> {
    for (const span of this.#spans.values()) yield recordAt(span)
  }
}

export function recordAt({ bytes, keyEnd, keyStart, offset, valueEnd, valueStart }: RecordSpan): KeyedRecord {
  return {
    offset,
    key: keyStart < 0 ? null : bytes.subarray(keyStart, keyEnd),
    value: valueStart < 0 ? null : bytes.subarray(valueStart, valueEnd)
  }
}
