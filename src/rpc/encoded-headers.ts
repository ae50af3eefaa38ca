// Lets a record in a response carry pre-encoded headers. A record may have half a million headers, and creating an
// object for each would block the event loop for half a second.

import { protoRoot } from './proto-root.ts'

const HEADERS_TAG = (3 << 3) | 2
const KEY_TAG = (1 << 3) | 2
const VALUE_TAG = (2 << 3) | 2
/** The maximum overhead per header: three tags and three lengths. */
const HEADER_OVERHEAD_BYTES = 3 * 6
/** Up to this length, a loop copies faster than `Uint8Array.set`. */
const SHORT_BYTES = 64

/** A `Record` whose encoder appends `encodedHeaders` after the other fields. */
export interface WithEncodedHeaders {
  readonly encodedHeaders?: Uint8Array
}

const recordType = protoRoot.lookupType('weir.v1.Record').setup()
const encodeFields = recordType.encode.bind(recordType)
recordType.encode = (message, ...rest) => {
  const writer = encodeFields(message, ...rest)
  const { encodedHeaders } = message as WithEncodedHeaders
  return encodedHeaders === undefined ? writer : writer.raw(encodedHeaders)
}

/** Encodes headers whose keys and values are ranges of `source`. */
export class HeaderEncoder {
  readonly #source: Uint8Array
  #bytes: Buffer
  #at = 0

  /** Allocates space for `count` headers whose keys and values total at most `dataBytes`. */
  constructor(source: Uint8Array, count: number, dataBytes: number) {
    this.#source = source
    this.#bytes = Buffer.allocUnsafe(count * HEADER_OVERHEAD_BYTES + dataBytes)
  }

  /** Adds a header. The key must be valid UTF-8. A `valueLength` of -1 means a null value. */
  add(keyEnd: number, keyLength: number, valueEnd: number, valueLength: number): void {
    this.#add(this.#source, keyEnd, keyLength, valueEnd, valueLength)
  }

  /** Like `add`, but uses `key` instead of the key in the source. The replacement may be longer. */
  addWithKey(key: Uint8Array, valueEnd: number, valueLength: number): void {
    this.#add(key, key.length, key.length, valueEnd, valueLength)
  }

  #add(keySource: Uint8Array, keyEnd: number, keyLength: number, valueEnd: number, valueLength: number): void {
    const length = fieldBytes(keyLength) + (valueLength < 0 ? 0 : fieldBytes(valueLength))
    const end = this.#at + fieldBytes(length)
    if (end > this.#bytes.length) this.#bytes = Buffer.concat([this.finish()], 2 * end)
    this.#head(HEADERS_TAG, length)
    this.#field(KEY_TAG, keySource, keyEnd, keyLength)
    if (valueLength >= 0) this.#field(VALUE_TAG, this.#source, valueEnd, valueLength)
  }

  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#at)
  }

  #head(tag: number, length: number): void {
    this.#bytes[this.#at++] = tag
    let rest = length
    for (; rest >= 0x80; rest >>>= 7) this.#bytes[this.#at++] = (rest & 0x7f) | 0x80
    this.#bytes[this.#at++] = rest
  }

  #field(tag: number, source: Uint8Array, end: number, length: number): void {
    this.#head(tag, length)
    const from = end - length
    if (length > SHORT_BYTES) this.#bytes.set(source.subarray(from, end), this.#at)
    else for (let index = 0; index < length; index++) this.#bytes[this.#at + index] = source[from + index]!
    this.#at += length
  }
}

/** Returns the encoded size of a length-delimited field, including its tag and length prefix. */
function fieldBytes(length: number): number {
  return 1 + Math.max(Math.ceil((32 - Math.clz32(length)) / 7), 1) + length
}
