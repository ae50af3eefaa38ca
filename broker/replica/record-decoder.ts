// Decodes stored batches into the structured records of one gRPC response. A few compressed kilobytes can hold hundreds
// of megabytes, so its limits count decoded bytes, and a response may end in the middle of a batch.

import { isUtf8 } from 'node:buffer'

import { noop } from '../../src/base/async.ts'
import { fault, WeirError, type Fault } from '../../src/base/error-code.ts'
import { baseOffset, batchBytes, codecOf, isControl } from '../../src/records/batch.ts'
import { batchesIn, RecordWalker } from '../../src/records/record.ts'
import { HeaderEncoder, type WithEncodedHeaders } from '../../src/rpc/encoded-headers.ts'
import type { WireRecord } from '../../src/rpc/messages.ts'
import type { RecompressBatch } from './batch-recompression.ts'

/**
 * The first batch may exceed a smaller limit up to this size, because each response that ends within a batch has to
 * decompress it again. It is well below the 4 MiB that gRPC libraries accept by default.
 */
export const FIRST_BATCH_BYTES = 2 * 1024 * 1024
/** Most records and headers in a response, which is encoded in one turn: each takes 1 to 3 µs. */
const OBJECTS_MAX = 10_000
/** Most headers of one record. A batch of 1 MiB cannot have more unless it is compressed. */
const HEADERS_MAX = 2 ** 19
/** A batch that expands further is decompressed in a thread: 64 MiB take 60 to 250 ms. */
const DECOMPRESSED_HERE_BYTES_MAX = 8 * 1024 * 1024
/** Records and headers that are skipped, or headers that are copied, in one step. */
const STEP_ITEMS = 50_000
/** A header key that is not ASCII counts as so many more items. */
const UNICODE_KEY_ITEMS = 10

/** Yields wherever the event loop should take a turn, or a promise to wait for. An ordinary response takes one step. */
export type Decoding<T> = Generator<Promise<void> | undefined, T, void>

export interface DecodeRange {
  /** Records before this offset are skipped. */
  readonly from: number
  /** The offset after the last batch. */
  readonly nextOffset: number
  /** Limit for this partition. Its first record may exceed it. */
  readonly maxBytes: number
}

export interface DecodedRecords {
  /** Keys and values are views of the batches, or of their decompressed records. */
  readonly records: WireRecord[]
  /** Size of their keys, values and headers. */
  bytes: number
  /** Where the reader continues. */
  nextOffset: number
  /** Why the next record cannot be decoded. It is only set when there are no records before that one. */
  fault: Fault | undefined
}

export class RecordDecoder {
  readonly #maxBytes: number
  readonly #recompress: RecompressBatch
  #bytes = 0
  #objects = 0
  /** Includes records that were skipped or did not fit. */
  #decompressedBytes = 0
  #itemsInStep = 0

  /** `maxBytes` is the limit for all partitions together. The first record may exceed it. */
  constructor(maxBytes: number, recompress: RecompressBatch) {
    this.#recompress = recompress
    this.#maxBytes = maxBytes
  }

  /** Size of the keys, values and headers of all records so far. */
  get bytes(): number {
    return this.#bytes
  }

  /** Decodes the whole batches in `parts`, all of one partition, as far as the limits allow. */
  *decode(parts: readonly Uint8Array[], range: DecodeRange): Decoding<DecodedRecords> {
    const decoded: DecodedRecords = { records: [], bytes: 0, nextOffset: range.from, fault: undefined }
    try {
      for (const part of parts) {
        for (const at of batchesIn(part)) {
          decoded.nextOffset = Math.max(decoded.nextOffset, baseOffset(part, at))
          if (!isControl(part, at) && !(yield* this.#addBatch(part, at, range, decoded))) return decoded
        }
      }
      decoded.nextOffset = range.nextOffset
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      if (decoded.records.length === 0) decoded.fault = error.fault()
    }
    return decoded
  }

  /** Returns false when a limit was reached before the end of the batch. */
  *#addBatch(part: Uint8Array, at: number, range: DecodeRange, decoded: DecodedRecords): Decoding<boolean> {
    const isCompressed = codecOf(part, at) !== 0
    if (isCompressed && this.#decompressedBytes >= Math.max(this.#maxBytes, FIRST_BATCH_BYTES)) return false
    const walker = ordinaryWalker(part, at) ?? (yield* this.#walkerFromThread(part, at))
    if (isCompressed) this.#decompressedBytes += walker.bytes.length
    if (isCompressed && walker.bytes.length > FIRST_BATCH_BYTES) yield
    const partitionBytesMax = Math.max(range.maxBytes, decoded.records.length === 0 ? FIRST_BATCH_BYTES : 0)
    const responseBytesMax = Math.max(this.#maxBytes, this.#objects === 0 ? FIRST_BATCH_BYTES : 0)
    while (walker.next()) {
      if (this.#endsStep(1 + walker.headerCount)) yield
      if (walker.offset < range.from) continue
      if (walker.headerCount > HEADERS_MAX) throw new WeirError(tooManyHeaders(walker))
      const objects = this.#objects + 1 + walker.headerCount
      if (this.#objects > 0 && objects > OBJECTS_MAX) return false
      const many = walker.headerCount > OBJECTS_MAX ? yield* this.#withEncodedHeaders(walker) : undefined
      const record = many?.record ?? toWire(walker, walker.headers)
      const bytes = payloadBytes(record) + (many?.headerBytes ?? 0)
      if (this.#objects > 0 && this.#bytes + bytes > responseBytesMax) return false
      if (decoded.records.length > 0 && decoded.bytes + bytes > partitionBytesMax) return false
      decoded.records.push(record)
      decoded.bytes += bytes
      decoded.nextOffset = walker.offset + 1
      this.#bytes += bytes
      this.#objects = objects
    }
    return true
  }

  *#walkerFromThread(part: Uint8Array, at: number): Decoding<RecordWalker> {
    // Waits for earlier decodings before it takes the memory.
    yield
    let plain: Uint8Array | undefined
    const batch = part.subarray(at, at + batchBytes(part, at))
    yield this.#recompress(batch, 'none').then((result) => {
      plain = result
    }, noop)
    // Either the thread has ended, or the batch is corrupt, which this reports.
    return new RecordWalker(plain ?? batch, 0)
  }

  *#withEncodedHeaders(
    walker: RecordWalker
  ): Decoding<{ readonly record: WireRecord & WithEncodedHeaders; readonly headerBytes: number }> {
    const cursor = walker.headerCursor()
    const { bytes } = cursor
    const encoder = new HeaderEncoder(bytes, walker.headerCount, walker.sizeBytes)
    let headerBytes = 0
    for (let left = walker.headerCount; left > 0; left--) {
      const keyLength = cursor.skipBytes('a header key', false)
      const keyEnd = cursor.at
      let at = keyEnd - keyLength
      while (at < keyEnd && bytes[at]! < 0x80) at++
      const repaired = at < keyEnd ? repairedKey(bytes.subarray(keyEnd - keyLength, keyEnd)) : undefined
      const valueLength = cursor.skipBytes('a header value', true)
      if (repaired === undefined) encoder.add(keyEnd, keyLength, cursor.at, valueLength)
      else encoder.addWithKey(repaired, cursor.at, valueLength)
      headerBytes += (repaired?.length ?? keyLength) + Math.max(valueLength, 0)
      if (this.#endsStep(at < keyEnd ? 1 + UNICODE_KEY_ITEMS : 1)) yield
    }
    return { record: { ...toWire(walker, []), encodedHeaders: encoder.finish() }, headerBytes }
  }

  #endsStep(items: number): boolean {
    this.#itemsInStep += items
    if (this.#itemsInStep < STEP_ITEMS) return false
    this.#itemsInStep = 0
    return true
  }
}

/** Undefined for a batch that expands too far to be decompressed on the event loop. */
function ordinaryWalker(part: Uint8Array, at: number): RecordWalker | undefined {
  try {
    return new RecordWalker(part, at, DECOMPRESSED_HERE_BYTES_MAX)
  } catch (error) {
    if (error instanceof WeirError && error.cause instanceof RangeError) return undefined
    throw error
  }
}

/** With replacement characters, as in `RecordWalker.headers`. Undefined if the key is valid UTF-8. */
function repairedKey(key: Uint8Array): Uint8Array | undefined {
  return isUtf8(key) ? undefined : Buffer.from(Buffer.from(key).toString())
}

function toWire({ key, offset, timestamp, value }: RecordWalker, headers: RecordWalker['headers']): WireRecord {
  return {
    ...(key === null ? {} : { key }),
    ...(value === null ? {} : { value }),
    headers: headers.map((header) => ({ key: header.key, ...(header.value === null ? {} : { value: header.value }) })),
    timestamp,
    offset
  }
}

function payloadBytes({ headers, key, value }: WireRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  return bytes
}

function tooManyHeaders({ headerCount, offset }: RecordWalker): Fault {
  return fault(
    'MESSAGE_TOO_LARGE',
    `the record at offset ${offset} has ${headerCount} headers: the form RECORDS allows at most ${HEADERS_MAX}`,
    'fetch it in the form BATCHES, or continue after it'
  )
}
