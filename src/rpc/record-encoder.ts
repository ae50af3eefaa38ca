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
const NO_BYTES = new Uint8Array(0)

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
    writer.beginMessage(
      HEADER_TAG,
      (keyBytes > 0 ? fieldBytes(keyBytes) : 0) + (valueBytes >= 0 ? fieldBytes(valueBytes) : 0)
    )
    if (keyBytes > 0) writer.writeBytes(KEY_TAG, key, keyEnd - keyBytes, keyEnd)
    if (valueBytes >= 0) writer.writeBytes(VALUE_TAG, cursor.bytes, cursor.at - valueBytes, cursor.at)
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
    writer.beginMessage(RECORDS_TAG, this.#measuredBytes)
    if (keyStart >= 0) writer.writeBytes(KEY_TAG, bytes, keyStart, keyEnd)
    if (valueStart >= 0) writer.writeBytes(VALUE_TAG, bytes, valueStart, valueEnd)
    if (this.#headers.length > 0) writer.copy(this.#headers.bytes, 0, this.#headers.length)
    if (timestamp !== 0) writer.writeInt64(TIMESTAMP_TAG, timestamp)
    if (offset !== 0) writer.writeInt64(OFFSET_TAG, offset)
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

  /** Starts a nested message, and reserves the space for its `size` bytes of fields. */
  beginMessage(tag: number, size: number): void {
    const end = this.length + fieldBytes(size)
    if (end > this.bytes.length) {
      const grown = Buffer.allocUnsafe(Math.max(end, 2 * this.bytes.length, this.#initialBytes))
      grown.set(this.bytes.subarray(0, this.length))
      this.bytes = grown
    }
    this.bytes[this.length++] = tag
    this.#writeUint32(size)
  }

  writeBytes(tag: number, source: Uint8Array, start: number, end: number): void {
    this.bytes[this.length++] = tag
    this.#writeUint32(end - start)
    this.copy(source, start, end)
  }

  copy(source: Uint8Array, start: number, end: number): void {
    const { bytes, length: at } = this
    const count = end - start
    if (count > SHORT_BYTES) bytes.set(this.#view(source, start, count), at)
    else for (let index = 0; index < count; index++) bytes[at + index] = source[start + index]!
    this.length += count
  }

  /** This is faster than `subarray`, especially on a Buffer, provided that `source.buffer` is not read each time. */
  #view(source: Uint8Array, start: number, count: number): Uint8Array {
    if (source !== this.#source) {
      this.#source = source
      this.#sourceBuffer = source.buffer
    }
    return new Uint8Array(this.#sourceBuffer, source.byteOffset + start, count)
  }

  writeInt64(tag: number, value: number): void {
    this.bytes[this.length++] = tag
    const high = Math.floor(value / TWO_28)
    if (high === 0) return this.#writeUint32(value | 0)
    this.#writeGroups((value - high * TWO_28) | 0, 4)
    if (high > 0) return this.#writeUint32(high | 0)
    // The arithmetic shift extends the sign to 63 bits, and the last byte holds the sign bit.
    this.#writeGroups(high, 5)
    this.bytes[this.length++] = 1
  }

  /** Writes the lowest `count` groups of seven bits, each with the continuation bit. */
  #writeGroups(bits: number, count: number): void {
    const { bytes, length: at } = this
    for (let group = 0; group < count; group++) bytes[at + group] = (bits >> (7 * group)) | 0x80
    this.length += count
  }

  #writeUint32(value: number): void {
    const { bytes } = this
    let at = this.length
    let rest = value
    for (; rest >= 0x80; rest >>= 7) bytes[at++] = rest | 0x80
    bytes[at] = rest
    this.length = at + 1
  }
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
