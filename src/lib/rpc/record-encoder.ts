// Encodes the records of batches as the `repeated Record` field of a response, without creating an object for each
// record or header. record-index.ts handles the other direction.

import { isUtf8 } from 'node:buffer'

import type { RecordCursor } from '../records/record-cursor.ts'
import type { RecordWalker } from '../records/record.ts'
import {
  HEADER_TAG,
  isShortAscii,
  KEY_TAG,
  OFFSET_TAG,
  RECORDS_TAG,
  SHORT_BYTES,
  TIMESTAMP_TAG,
  VALUE_TAG
} from './record-fields.ts'

const TWO_28 = 2 ** 28
const NEGATIVE_VARINT_BYTES = 10
const NO_BYTES: Uint8Array = Buffer.alloc(0)

/** A message with the field `repeated Record records = 6`. The codec writes `encodedRecords` after its other fields. */
export interface WithEncodedRecords {
  readonly encodedRecords?: Uint8Array | undefined
}

/** For each record, call `addHeader` for each header, then `measure`, and then either `add` or `finish`. */
export class RecordEncoder {
  /** The total size of the keys, values and headers of the added records. */
  payloadBytes = 0
  readonly #records: FieldWriter
  /** The headers of the next record. They are encoded first, because a record starts with its size. */
  readonly #headers = new FieldWriter(256)
  #headerPayloadBytes = 0
  #measuredBytes = 0

  /** `expectedBytes` is the initial size of the buffer, which grows as needed. */
  constructor(expectedBytes: number) {
    this.#records = new FieldWriter(expectedBytes)
  }

  /** Reads the header at `cursor`. Invalid UTF-8 in its key, which protobuf forbids, is replaced with U+FFFD. */
  addHeader(cursor: RecordCursor): void {
    let key = cursor.bytes
    let keyBytes = cursor.skipBytes('a header key', false)
    let keyEnd = cursor.at
    if (!isShortAscii(key, keyEnd - keyBytes, keyEnd)) {
      key = key.subarray(keyEnd - keyBytes, keyEnd)
      if (!isUtf8(key)) key = Buffer.from(Buffer.from(key).toString())
      keyBytes = keyEnd = key.length
    }
    const valueBytes = cursor.skipBytes('a header value', true)
    const writer = this.#headers
    let at = writer.addMessage(
      HEADER_TAG,
      (keyBytes > 0 ? fieldBytes(keyBytes) : 0) + (valueBytes >= 0 ? fieldBytes(valueBytes) : 0)
    )
    if (keyBytes > 0) at = writer.putBytes(at, KEY_TAG, key, keyEnd - keyBytes, keyBytes)
    if (valueBytes >= 0) writer.putBytes(at, VALUE_TAG, cursor.bytes, cursor.at - valueBytes, valueBytes)
    this.#headerPayloadBytes += keyBytes + Math.max(valueBytes, 0)
  }

  /** Returns the number of bytes that the walker's current record would add. */
  measure({ keyEnd, keyStart, offset, timestamp, valueEnd, valueStart }: RecordWalker): number {
    this.#measuredBytes =
      (keyStart < 0 ? 0 : fieldBytes(keyEnd - keyStart)) +
      (valueStart < 0 ? 0 : fieldBytes(valueEnd - valueStart)) +
      this.#headers.length +
      (timestamp === 0 ? 0 : 1 + int64Bytes(timestamp)) +
      (offset === 0 ? 0 : 1 + int64Bytes(offset))
    return fieldBytes(this.#measuredBytes)
  }

  add({ bytes, keyEnd, keyStart, offset, timestamp, valueEnd, valueStart }: RecordWalker): void {
    const writer = this.#records
    let at = writer.addMessage(RECORDS_TAG, this.#measuredBytes)
    if (keyStart >= 0) at = writer.putBytes(at, KEY_TAG, bytes, keyStart, keyEnd - keyStart)
    if (valueStart >= 0) at = writer.putBytes(at, VALUE_TAG, bytes, valueStart, valueEnd - valueStart)
    if (this.#headers.length > 0) at = writer.copy(at, this.#headers.bytes, 0, this.#headers.length)
    if (timestamp !== 0) at = putInt64(writer.bytes, at, TIMESTAMP_TAG, timestamp)
    if (offset !== 0) putInt64(writer.bytes, at, OFFSET_TAG, offset)
    this.payloadBytes +=
      (keyStart < 0 ? 0 : keyEnd - keyStart) + (valueStart < 0 ? 0 : valueEnd - valueStart) + this.#headerPayloadBytes
    this.#headers.length = 0
    this.#headerPayloadBytes = 0
  }

  /** Returns the value for `encodedRecords`. */
  finish(): Uint8Array {
    const { bytes, length } = this.#records
    // The memory budget counts only the result, so it must not keep a much larger buffer alive.
    return 2 * length < bytes.length ? Buffer.from(bytes.subarray(0, length)) : bytes.subarray(0, length)
  }
}

/** Writes protobuf fields whose tags take one byte. */
class FieldWriter {
  bytes: Uint8Array = NO_BYTES
  length = 0
  readonly #initialBytes: number
  #source: Uint8Array = NO_BYTES
  #sourceBuffer: ArrayBufferLike = NO_BYTES.buffer

  constructor(initialBytes: number) {
    this.#initialBytes = initialBytes
  }

  /** Appends a nested message with `size` bytes of fields. Returns the position at which to write them. */
  addMessage(tag: number, size: number): number {
    const start = this.length
    this.length += fieldBytes(size)
    if (this.length > this.bytes.length) this.#grow(start)
    this.bytes[start] = tag
    return putUint32(this.bytes, start + 1, size)
  }

  #grow(usedBytes: number): void {
    const grown = Buffer.allocUnsafe(Math.max(this.length, 2 * this.bytes.length, this.#initialBytes))
    grown.set(this.bytes.subarray(0, usedBytes))
    this.bytes = grown
  }

  /** Like the `put` functions, it writes at the position `at` and returns the next position. */
  putBytes(at: number, tag: number, source: Uint8Array, start: number, count: number): number {
    this.bytes[at] = tag
    return this.copy(putUint32(this.bytes, at + 1, count), source, start, count)
  }

  copy(at: number, source: Uint8Array, start: number, count: number): number {
    const { bytes } = this
    if (count > SHORT_BYTES) bytes.set(this.#view(source, start, count), at)
    else for (let index = 0; index < count; index++) bytes[at + index] = source[start + index]!
    return at + count
  }

  /** This is faster than `subarray`, especially on a Buffer, provided that `source.buffer` is not read each time. */
  #view(source: Uint8Array, start: number, count: number): Uint8Array {
    if (source !== this.#source) {
      this.#source = source
      this.#sourceBuffer = source.buffer
    }
    return new Uint8Array(this.#sourceBuffer, source.byteOffset + start, count)
  }
}

function putInt64(to: Uint8Array, at: number, tag: number, value: number): number {
  to[at] = tag
  const high = Math.floor(value / TWO_28) | 0
  if (high === 0) return putUint32(to, at + 1, value | 0)
  put28Bits(to, at + 1, (value - high * TWO_28) | 0)
  if (high > 0) return putUint32(to, at + 5, high)
  // The remaining bits of a negative safe integer are all set.
  put28Bits(to, at + 5, high)
  to[at + 9] = 0xff
  to[at + 10] = 1
  return at + 1 + NEGATIVE_VARINT_BYTES
}

/** Writes four groups of seven bits, each with the continuation bit. */
function put28Bits(to: Uint8Array, at: number, bits: number): void {
  to[at] = bits | 0x80
  to[at + 1] = (bits >> 7) | 0x80
  to[at + 2] = (bits >> 14) | 0x80
  to[at + 3] = (bits >> 21) | 0x80
}

function putUint32(to: Uint8Array, start: number, value: number): number {
  let at = start
  let rest = value
  for (; rest >= 0x80; rest >>= 7) to[at++] = rest | 0x80
  to[at] = rest
  return at + 1
}

/** Returns the encoded size of a length-delimited field, including its tag and length prefix. */
function fieldBytes(length: number): number {
  return 1 + uint32Bytes(length) + length
}

function uint32Bytes(value: number): number {
  return value < 0x80 ? 1 : ((38 - Math.clz32(value)) / 7) | 0
}

function int64Bytes(value: number): number {
  if (value < 0) return NEGATIVE_VARINT_BYTES
  return value < TWO_28 ? uint32Bytes(value | 0) : 4 + uint32Bytes((value / TWO_28) | 0)
}
