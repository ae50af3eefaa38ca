// Walks the records of a batch for their keys and offsets only, without allocating an object for each.

import { baseOffset, recordCount } from './batch.ts'
import type { RecordCursor } from './record-cursor.ts'
import { corruptBatch, cursorOver } from './record.ts'

export class RecordWalk {
  readonly #at: number
  readonly #count: number
  readonly #baseOffset: number
  readonly #cursor: RecordCursor
  #index = 0
  // The current record: where it is in `bytes`, and its fields.
  from = 0
  to = 0
  keyFrom = 0
  /** -1 = the record has no key. */
  keyLength = -1
  hasValue = false
  offset = -1
  timestampDelta = 0

  /**
   * Begins before the first record of the batch at `at`, which must be whole. Throws WeirError, as `next` does, when
   * the records cannot be read.
   */
  constructor(batch: Uint8Array, at: number) {
    this.#at = at
    this.#count = recordCount(batch, at)
    this.#baseOffset = baseOffset(batch, at)
    this.#cursor = cursorOver(batch, at)
  }

  /** Holds the records, decompressed. */
  get bytes(): Uint8Array {
    return this.#cursor.bytes
  }

  /** Moves on to the next record. Returns false after the last one. */
  next(): boolean {
    if (this.#index === this.#count) return false
    const cursor = this.#cursor
    this.from = cursor.at
    const length = cursor.varint()
    this.to = cursor.at + length
    cursor.int8()
    this.timestampDelta = cursor.varlong()
    this.offset = this.#baseOffset + cursor.varint()
    this.keyLength = cursor.skipBytes('the key', true)
    this.keyFrom = cursor.at - Math.max(this.keyLength, 0)
    this.hasValue = cursor.skipBytes('the value', true) >= 0
    if (cursor.fault === undefined && (this.to < cursor.at || this.to > cursor.end)) cursor.fail(`length ${length}`)
    if (cursor.fault !== undefined) {
      throw corruptBatch(this.#at, `record ${this.#index} of ${this.#count}: ${cursor.fault}`)
    }
    cursor.at = this.to
    this.#index++
    return true
  }
}
