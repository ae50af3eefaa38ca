// Decodes stored batches into the structured records of one gRPC response. A few compressed kilobytes can expand to
// hundreds of megabytes, so the limits apply to the output, and a response may end in the middle of a batch.

import { noop } from '../../../src/lib/base/async.ts'
import { fault, WeirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { isError } from '../../../src/lib/base/realms.ts'
import { baseOffset, batchBytes, codecOf, isControl, lastOffset } from '../../../src/lib/records/batch.ts'
import { batchesIn, RecordWalker } from '../../../src/lib/records/record.ts'
import type { RecordCursor } from '../../../src/lib/records/record-cursor.ts'
import { UnreadableBatchError } from '../../../src/lib/records/unreadable-batch.ts'
import { RecordEncoder } from '../../../src/lib/rpc/record-encoder.ts'
import type { RecompressBatch } from '../produce/batch-recompression.ts'

/**
 * If the first batch of a response is at most this large, it is returned whole even if it exceeds the requested limit.
 * Splitting the batch would mean decompressing it again for each response. This size is well below the default message
 * limit of 4 MiB in gRPC libraries.
 */
export const FIRST_BATCH_BYTES = 2 * 1024 * 1024
/** The maximum number of records and headers per response. The receiver creates an object for each. */
const OBJECTS_MAX = 10_000
/** The maximum number of headers per record. An uncompressed batch of 1 MiB cannot exceed it. */
const HEADERS_MAX = 2 ** 19
/**
 * A batch that expands beyond this size is decompressed in a worker thread, so that it does not block the event loop.
 * Decompressing 64 MiB takes 60 to 250 ms.
 */
const INLINE_DECOMPRESSION_BYTES_MAX = 8 * 1024 * 1024
/** The number of records and headers that one step may skip or copy. */
const STEP_ITEMS = 50_000
/** The cost of copying a header, counted toward `STEP_ITEMS`. It allows for a key that must be repaired. */
const HEADER_ITEMS = 4
/** The usual upper limit for the ratio of the encoded records to the uncompressed batches. */
const EXPECTED_GROWTH = 1.25

/**
 * A generator that decodes records in steps. It yields undefined to let the event loop run, or yields a promise that
 * the caller must await. A typical response takes one step.
 */
export type Decoding<T> = Generator<Promise<void> | undefined, T, void>

export interface DecodeRange {
  /** Records before this offset are skipped. */
  readonly from: number
  /** The offset after the last batch. */
  readonly nextOffset: number
  /** The size limit for this partition. The first record may exceed it. */
  readonly maxBytes: number
  /** If set, decoding stops before this offset. */
  readonly until?: number | undefined
  /** If true, the size limits also apply within the first batch. See `FIRST_BATCH_BYTES`. */
  readonly isStrict?: boolean
  /** If set, records outside these ranges are skipped. They are in offset order, and include both ends. */
  readonly only?: readonly { readonly first: number; readonly last: number }[]
}

/** Receives the records of one partition. After a record that is measured but not added, it receives no more. */
export interface RecordSink {
  /** If present, it is called for each header of a record before `measure`, and must advance the cursor past it. */
  addHeader?(cursor: RecordCursor): void
  /** Returns the size with which the current record counts toward the limits. */
  measure(walker: RecordWalker): number
  add(walker: RecordWalker): void
}

export interface DecodeProgress {
  count: number
  /** The total measured size of the records. */
  bytes: number
  /** The offset from which the reader continues. */
  nextOffset: number
  /** The error that prevented decoding the next record. It is set only if `count` is 0. */
  fault: Fault | undefined
  /** Set together with `fault` if that is due to an unreadable batch, which a reader may skip. */
  unreadable?: UnreadableBatchError | undefined
}

export interface DecodedRecords extends Readonly<DecodeProgress> {
  /** See `WithEncodedRecords`. These bytes are not a view of the batches. */
  readonly encodedRecords: Uint8Array
  /** The total size of the records' keys, values and headers. */
  readonly payloadBytes: number
}

export class RecordDecoder {
  readonly #maxBytes: number
  readonly #recompress: RecompressBatch
  #bytes = 0
  #payloadBytes = 0
  #objects = 0
  /** The total decompressed size, including records that were skipped or did not fit. */
  #decompressedBytes = 0
  #itemsInStep = 0

  /** `maxBytes` is the limit for all partitions together. The first record may exceed it. */
  constructor(maxBytes: number, recompress: RecompressBatch) {
    this.#recompress = recompress
    this.#maxBytes = maxBytes
  }

  /** The total measured size of the records decoded so far. */
  get bytes(): number {
    return this.#bytes
  }

  get decompressedBytes(): number {
    return this.#decompressedBytes
  }

  /** The total size of the keys, values and headers that `decode` has returned. */
  get payloadBytes(): number {
    return this.#payloadBytes
  }

  /** Transcodes the batches in `parts`, which belong to one partition, to protobuf. The limits count encoded bytes. */
  *decode(parts: readonly Uint8Array[], range: DecodeRange): Decoding<DecodedRecords> {
    const storedBytes = parts.reduce((sum, { length }) => sum + length, 0)
    const encoder = new RecordEncoder(Math.ceil(Math.min(EXPECTED_GROWTH * storedBytes, this.#maxBytes)))
    const { bytes, count, fault: error, nextOffset, unreadable } = yield* this.decodeInto(encoder, parts, range)
    const { payloadBytes } = encoder
    this.#payloadBytes += payloadBytes
    return { count, bytes, nextOffset, fault: error, unreadable, payloadBytes, encodedRecords: encoder.finish() }
  }

  /** Passes the records in `parts`, which belong to one partition, to `sink` until a limit is reached. */
  *decodeInto(sink: RecordSink, parts: readonly Uint8Array[], range: DecodeRange): Decoding<DecodeProgress> {
    const { from, until = Infinity } = range
    const decoded: DecodeProgress = { count: 0, bytes: 0, nextOffset: from, fault: undefined }
    try {
      for (const part of parts) {
        for (const at of batchesIn(part)) {
          decoded.nextOffset = Math.max(decoded.nextOffset, Math.min(baseOffset(part, at), until))
          if (decoded.nextOffset >= until) return decoded
          if (isControl(part, at) || lastOffset(part, at) < from) continue
          if (!(yield* this.#addBatch(sink, part, at, range, decoded))) return decoded
        }
      }
      decoded.nextOffset = Math.min(range.nextOffset, until)
    } catch (error) {
      if (!(error instanceof WeirError)) throw error
      if (decoded.count > 0) return decoded
      decoded.fault = error.fault()
      if (error instanceof UnreadableBatchError) decoded.unreadable = error
    }
    return decoded
  }

  /** Returns false when a size limit was reached before the end of the batch. */
  *#addBatch(
    sink: RecordSink,
    part: Uint8Array,
    at: number,
    range: DecodeRange,
    decoded: DecodeProgress
  ): Decoding<boolean> {
    const isCompressed = codecOf(part, at) !== 0
    if (isCompressed && this.#decompressedBytes >= Math.max(this.#maxBytes, FIRST_BATCH_BYTES)) return false
    const walker = inlineWalker(part, at, FIRST_BATCH_BYTES) ?? (yield* this.#largeBatchWalker(part, at))
    if (isCompressed) this.#decompressedBytes += walker.bytes.length
    if (isCompressed && walker.bytes.length > FIRST_BATCH_BYTES) yield
    const firstBatchBytes = range.isStrict === true ? 0 : FIRST_BATCH_BYTES
    const partitionBytesMax = Math.max(range.maxBytes, decoded.count === 0 ? firstBatchBytes : 0)
    const responseBytesMax = Math.max(this.#maxBytes, this.#objects === 0 ? firstBatchBytes : 0)
    const { only, until = Infinity } = range
    let selected = 0
    while (walker.next() && walker.offset < until) {
      if (this.#endsStep(1 + walker.headerCount)) yield
      if (walker.offset < range.from) continue
      if (only !== undefined) {
        while (selected < only.length && only[selected]!.last < walker.offset) selected++
        if (selected === only.length) break
        if (walker.offset < only[selected]!.first) continue
      }
      if (walker.headerCount > HEADERS_MAX) throw new WeirError(tooManyHeaders(walker))
      const objects = this.#objects + 1 + walker.headerCount
      if (this.#objects > 0 && objects > OBJECTS_MAX) return false
      if (walker.headerCount > 0 && sink.addHeader !== undefined) {
        const cursor = walker.headerCursor()
        for (let left = walker.headerCount; left > 0; left--) {
          sink.addHeader(cursor)
          if (this.#endsStep(HEADER_ITEMS)) yield
        }
      }
      const bytes = sink.measure(walker)
      if (this.#objects > 0 && this.#bytes + bytes > responseBytesMax) return false
      if (decoded.count > 0 && decoded.bytes + bytes > partitionBytesMax) return false
      sink.add(walker)
      decoded.count++
      decoded.bytes += bytes
      decoded.nextOffset = walker.offset + 1
      this.#bytes += bytes
      this.#objects = objects
    }
    return true
  }

  *#largeBatchWalker(part: Uint8Array, at: number): Decoding<RecordWalker> {
    // Wait until earlier reads have been decoded before allocating memory for the decompressed batch.
    yield
    const inline = inlineWalker(part, at, INLINE_DECOMPRESSION_BYTES_MAX)
    if (inline !== undefined) return inline
    let plain: Uint8Array | undefined
    const batch = part.subarray(at, at + batchBytes(part, at))
    yield this.#recompress(batch, 'none').then((result) => {
      plain = result
    }, noop)
    // If the worker thread failed, `RecordWalker` decompresses the batch on this thread, and throws if the batch is
    // corrupt.
    return new RecordWalker(plain ?? batch, 0)
  }

  #endsStep(items: number): boolean {
    this.#itemsInStep += items
    if (this.#itemsInStep < STEP_ITEMS) return false
    this.#itemsInStep = 0
    return true
  }
}

/** Returns undefined if the batch expands to more than `maxBytes`. */
function inlineWalker(part: Uint8Array, at: number, maxBytes: number): RecordWalker | undefined {
  try {
    return new RecordWalker(part, at, maxBytes)
  } catch (error) {
    if (error instanceof WeirError && isError(error.cause, RangeError)) return undefined
    throw error
  }
}

function tooManyHeaders({ headerCount, offset }: RecordWalker): Fault {
  return fault(
    'MESSAGE_TOO_LARGE',
    `the record at offset ${offset} has ${headerCount} headers, but the RECORDS format allows at most ${HEADERS_MAX}`,
    'fetch it in the BATCHES format, or skip this offset'
  )
}
