// A batch that has been decompressed and indexed, so that some of its records can be read without walking the others.

import { yieldToEventLoop } from '../../../src/lib/base/async.ts'
import { WeirError } from '../../../src/lib/base/error-code.ts'
import type { Timers } from '../../../src/lib/ports.ts'
import {
  baseOffset,
  BATCH_HEADER_BYTES,
  CODEC_MASK,
  codecOf,
  headerOf,
  lastOffset,
  recordCount,
  writeBatchHeader
} from '../../../src/lib/records/batch.ts'
import type { RecordCursor } from '../../../src/lib/records/record-cursor.ts'
import { cursorOver } from '../../../src/lib/records/record.ts'
import type { RecompressBatch } from '../../replica/produce/batch-recompression.ts'
import type { OffsetRange } from './share-types.ts'

export interface DecodeDependencies {
  readonly timers: Timers
  readonly recompress: RecompressBatch
}

/** A batch that expands beyond this size is decompressed in a worker thread. */
const INLINE_BYTES_MAX = 4 * 1024 * 1024
const RECORDS_PER_TICK = 100_000

export class DecodedBatch implements OffsetRange {
  readonly first: number
  readonly last: number
  /** The header of the stored batch. */
  readonly header: Uint8Array
  readonly #records: Uint8Array
  /** The position of each record, followed by the end of the last one. */
  readonly #positions: Int32Array
  readonly #offsetDeltas: Int32Array

  private constructor(batch: Uint8Array, records: Uint8Array) {
    this.first = baseOffset(batch)
    this.last = lastOffset(batch)
    this.header = new Uint8Array(batch.subarray(0, BATCH_HEADER_BYTES))
    this.#records = records
    this.#positions = new Int32Array(recordCount(batch) + 1)
    this.#offsetDeltas = new Int32Array(recordCount(batch))
  }

  /** Takes ownership of `batch`. Resolves with undefined if it is corrupt. */
  static async decode(deps: DecodeDependencies, batch: Uint8Array): Promise<DecodedBatch | undefined> {
    const cursor = await openRecords(deps, batch)
    const count = recordCount(batch)
    if (cursor === undefined || count > cursor.end) return undefined
    const decoded = new DecodedBatch(batch, cursor.bytes)
    for (let from = 0; from < count && cursor.fault === undefined; from += RECORDS_PER_TICK) {
      if (from > 0) await yieldToEventLoop(deps.timers)
      decoded.#index(cursor, from, Math.min(from + RECORDS_PER_TICK, count))
    }
    decoded.#positions[count] = cursor.at
    return cursor.fault === undefined ? decoded : undefined
  }

  get memoryBytes(): number {
    return this.#records.length + 2 * this.#positions.byteLength
  }

  bytesOf({ first, last }: OffsetRange): number {
    return this.#positions[this.#indexOf(last + 1)]! - this.#positions[this.#indexOf(first)]!
  }

  /** Returns the last offset up to which the records from `first` on fit in `maxBytes`. It may be before `first`. */
  lastWithin(first: number, maxBytes: number): number {
    const from = this.#indexOf(first)
    const excluded = Math.max(lowerBound(this.#positions, this.#positions[from]! + maxBytes + 1) - 1, from)
    return excluded === this.#offsetDeltas.length ? this.last : this.first + this.#offsetDeltas[excluded]! - 1
  }

  /** Returns a new, uncompressed batch with only the records in `ranges`, which must be in offset order. */
  extract(ranges: readonly OffsetRange[]): Uint8Array {
    const parts = [this.header]
    let count = 0
    for (const { first, last } of ranges) {
      const from = this.#indexOf(first)
      const end = this.#indexOf(last + 1)
      parts.push(this.#records.subarray(this.#positions[from], this.#positions[end]))
      count += end - from
    }
    const batch = Buffer.concat(parts)
    const header = headerOf(this.header, 0)
    const attributes = header.attributes & ~CODEC_MASK
    writeBatchHeader(batch, 0, { ...header, attributes, batchBytes: batch.length, recordCount: count })
    return batch
  }

  #index(cursor: RecordCursor, from: number, to: number): void {
    for (let index = from; index < to; index++) {
      this.#positions[index] = cursor.at
      const size = cursor.varint()
      const end = cursor.at + size
      cursor.int8()
      cursor.varlong()
      this.#offsetDeltas[index] = cursor.varint()
      if (end < cursor.at || end > cursor.end) cursor.fail('invalid record length')
      else cursor.at = end
    }
  }

  #indexOf(offset: number): number {
    return lowerBound(this.#offsetDeltas, offset - this.first)
  }
}

/** Resolves with undefined if the batch is corrupt. */
export async function openRecords(
  { recompress }: DecodeDependencies,
  batch: Uint8Array
): Promise<RecordCursor | undefined> {
  const inline = tryCursor(batch, INLINE_BYTES_MAX)
  if (inline !== undefined || codecOf(batch) === 0) return inline
  // If the worker thread has failed, the batch is decompressed on this thread.
  return tryCursor(await recompress(batch, 'none').catch(() => batch))
}

function tryCursor(batch: Uint8Array, maxBytes?: number): RecordCursor | undefined {
  try {
    return cursorOver(batch, 0, maxBytes)
  } catch (error) {
    if (error instanceof WeirError) return undefined
    throw error
  }
}

/** Returns the index of the first value that is at least `value`. */
function lowerBound(values: Int32Array, value: number): number {
  let low = 0
  for (let high = values.length; low < high;) {
    const middle = (low + high) >>> 1
    if (values[middle]! < value) low = middle + 1
    else high = middle
  }
  return low
}
