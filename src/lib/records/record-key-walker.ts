// Iterates over the keys and offsets of the records in a batch, without allocating an object per record.

import { baseOffset, recordCount } from './batch.ts'
import type { RecordCursor } from './record-cursor.ts'
import { catchUnreadable, corruptBatch, cursorOver } from './record.ts'
import type { ExactTime } from './timestamp.ts'

export class RecordKeyWalker {
  readonly #at: number
  readonly #count: number
  readonly #baseOffset: number
  readonly #cursor: RecordCursor
  #index = 0
  // The following properties describe the current record. `from`, `to` and `keyFrom` are positions in `bytes`.
  from = 0
  to = 0
  keyFrom = 0
  /** The length of the key, or -1 if the key is null. */
  keyLength = -1
  hasValue = false
  offset = -1
  timestampDelta: ExactTime = 0

  /**
   * Creates a walker positioned before the first record of the complete batch at `at`. Throws WeirError if the records
   * cannot be decoded.
   */
  constructor(batch: Uint8Array, at: number) {
    this.#at = at
    this.#count = recordCount(batch, at)
    this.#baseOffset = baseOffset(batch, at)
    this.#cursor = cursorOver(batch, at)
  }

  /** The buffer that holds the decompressed records. */
  get bytes(): Uint8Array {
    return this.#cursor.bytes
  }

  /** Advances to the next record. Returns false if there are no more records. */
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
    if (cursor.fault === undefined && (this.to < cursor.at || this.to > cursor.end))
      cursor.fail(`invalid record length ${length}`)
    if (cursor.fault !== undefined) {
      throw corruptBatch(this.#at, `record ${this.#index} of ${this.#count}: ${cursor.fault}`)
    }
    cursor.at = this.to
    this.#index++
    return true
  }
}

/** Returns a walker for the batch at `at`, or undefined if the batch is unreadable. */
export function readableKeys(batch: Uint8Array, at: number): RecordKeyWalker | undefined {
  const walker = catchUnreadable(() => new RecordKeyWalker(batch, at))
  return walker instanceof RecordKeyWalker ? walker : undefined
}
