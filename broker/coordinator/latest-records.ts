// The records of a piece of log that count for a coordinator: of those with one key the last, in the order of the log.
// Compaction leaves the same, so a shard that replays only these is the same shard. Most commits of a busy group are
// overwritten soon, and need not be decoded.

import { StringMap } from '../../src/base/string-map.ts'
import { RecordWalker, type StoredRecord } from '../../src/records/record.ts'

export type KeyedRecord = Pick<StoredRecord, 'offset' | 'key' | 'value'>

/** Where a record is in `bytes`; a null value begins at -1. */
interface RecordSpan {
  readonly bytes: Uint8Array
  readonly offset: number
  readonly keyStart: number
  readonly keyEnd: number
  readonly valueStart: number
  readonly valueEnd: number
}

export class LatestRecords {
  /** By the bytes of the key, each as one character. */
  readonly #spans = new StringMap<RecordSpan>()
  /** The bytes in which the latest batch has its records. */
  #buffer: Buffer = Buffer.alloc(0)

  /**
   * Takes the records of the batch at `at`, and returns their number. Throws WeirError CORRUPT_MESSAGE when it reaches
   * a malformed one; those before it count.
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
      // A key that is set again keeps its former place in the order of a Map.
      this.#spans.delete(key)
      this.#spans.set(key, { bytes, offset, keyStart, keyEnd, valueStart, valueEnd })
    }
    return count
  }

  *[Symbol.iterator](): Generator<KeyedRecord, void, undefined> {
    for (const { bytes, keyEnd, keyStart, offset, valueEnd, valueStart } of this.#spans.values()) {
      yield {
        offset,
        key: keyStart < 0 ? null : bytes.subarray(keyStart, keyEnd),
        value: valueStart < 0 ? null : bytes.subarray(valueStart, valueEnd)
      }
    }
  }
}
