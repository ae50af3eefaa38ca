// Decodes stored batches into the structured records of one gRPC response. A few compressed kilobytes can hold hundreds
// of megabytes, so its limits count decoded bytes, and a response may end in the middle of a batch.

import { isUtf8 } from 'node:buffer'

import { fault, WeirError, type Fault } from '../../src/base/error-code.ts'
import { baseOffset, codecOf, isControl } from '../../src/records/batch.ts'
import { batchesIn, RecordWalker } from '../../src/records/record.ts'
import { HeaderEncoder, type WithEncodedHeaders } from '../../src/rpc/encoded-headers.ts'
import type { WireRecord } from '../../src/rpc/messages.ts'

/**
 * The first batch may exceed a smaller limit up to this size, because each response that ends within a batch has to
 * decompress it again. It is well below the 4 MiB that gRPC libraries accept by default.
 */
export const FIRST_BATCH_BYTES = 2 * 1024 * 1024
/** Most records and headers in a response, which is decoded and encoded in one turn: each takes 1 to 3 µs. */
const OBJECTS_MAX = 10_000
/** Most headers of one record. A batch of 1 MiB cannot have more unless it is compressed. */
const HEADERS_MAX = 2 ** 19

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
  #bytes = 0
  #objects = 0
  /** Includes records that were skipped or did not fit. */
  #decompressedBytes = 0

  /** `maxBytes` is the limit for all partitions together. The first record may exceed it. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Size of the keys, values and headers of all records so far. */
  get bytes(): number { return this.#bytes }

  /** True after more than an ordinary response needs. */
  get hasWorkedLong(): boolean { return this.#objects > OBJECTS_MAX || this.#decompressedBytes > FIRST_BATCH_BYTES }

  /** Decodes the whole batches in `parts`, all of one partition, as far as the limits allow. */
  decode(parts: readonly Uint8Array[], range: DecodeRange): DecodedRecords {
    const decoded: DecodedRecords = { records: [], bytes: 0, nextOffset: range.from, fault: undefined }
    try {
      for (const part of parts) {
        for (const at of batchesIn(part)) {
          decoded.nextOffset = Math.max(decoded.nextOffset, baseOffset(part, at))
          if (!isControl(part, at) && !this.#addBatch(part, at, range, decoded)) return decoded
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
  #addBatch(part: Uint8Array, at: number, range: DecodeRange, decoded: DecodedRecords): boolean {
    const isCompressed = codecOf(part, at) !== 0
    if (isCompressed && this.#decompressedBytes >= Math.max(this.#maxBytes, FIRST_BATCH_BYTES)) return false
    const walker = new RecordWalker(part, at)
    if (isCompressed) this.#decompressedBytes += walker.bytes.length
    const partitionBytesMax = Math.max(range.maxBytes, decoded.records.length === 0 ? FIRST_BATCH_BYTES : 0)
    const responseBytesMax = Math.max(this.#maxBytes, this.#objects === 0 ? FIRST_BATCH_BYTES : 0)
    while (walker.next()) {
      if (walker.offset < range.from) continue
      if (walker.headerCount > HEADERS_MAX) throw new WeirError(tooManyHeaders(walker))
      const objects = this.#objects + 1 + walker.headerCount
      if (this.#objects > 0 && objects > OBJECTS_MAX) return false
      const many = walker.headerCount > OBJECTS_MAX ? withEncodedHeaders(walker) : undefined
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
}

/** Undefined if a key is not valid UTF-8, which only `RecordWalker.headers` repairs. */
function withEncodedHeaders(walker: RecordWalker):
  { readonly record: WireRecord & WithEncodedHeaders; readonly headerBytes: number } | undefined {
  const cursor = walker.headerCursor()
  const { bytes } = cursor
  const encoder = new HeaderEncoder(bytes, walker.headerCount, walker.sizeBytes)
  let headerBytes = 0
  for (let left = walker.headerCount; left > 0; left--) {
    const keyLength = cursor.skipBytes('a header key', false)
    const keyEnd = cursor.at
    let at = keyEnd - keyLength
    while (at < keyEnd && bytes[at]! < 0x80) at++
    if (at < keyEnd && !isUtf8(bytes.subarray(at, keyEnd))) return undefined
    const valueLength = cursor.skipBytes('a header value', true)
    encoder.add(keyEnd, keyLength, cursor.at, valueLength)
    headerBytes += keyLength + Math.max(valueLength, 0)
  }
  return { record: { ...toWire(walker, []), encodedHeaders: encoder.finish() }, headerBytes }
}

function toWire({ key, offset, timestamp, value }: RecordWalker, headers: RecordWalker['headers']): WireRecord {
  return {
    ...(key === null ? {} : { key }),
    ...(value === null ? {} : { value }),
    headers: headers.map((header) => ({ key: header.key, ...(header.value === null ? {} : { value: header.value }) })),
    timestamp, offset
  }
}

function payloadBytes({ headers, key, value }: WireRecord): number {
  let bytes = (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers) bytes += Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  return bytes
}

function tooManyHeaders({ headerCount, offset }: RecordWalker): Fault {
  return fault('MESSAGE_TOO_LARGE',
    `the record at offset ${offset} has ${headerCount} headers: the form RECORDS allows at most ${HEADERS_MAX}`,
    'fetch it in the form BATCHES, or continue after it')
}
