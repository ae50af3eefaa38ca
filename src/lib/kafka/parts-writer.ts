// Builds a message as a list of buffers. Small fields are copied into one buffer, and large byte fields such as record
// batches are referenced without copying.

import { assert } from '../base/assert.ts'
import { ByteWriter } from '../base/bytes.ts'
import { isInMemory, type ResponsePart } from '../base/file-range.ts'

/** Byte fields of at least this size are not copied. Smaller fields are cheaper to copy than to send separately. */
const VIEW_BYTES_MIN = 1024

export class PartsWriter {
  /** The writer for everything except large byte fields. */
  readonly small: ByteWriter
  readonly #views: { readonly at: number; readonly bytes: ResponsePart }[] = []
  #viewBytes = 0

  /** `buffer` is the initial buffer of `small`. */
  constructor(buffer?: Uint8Array) {
    this.small = new ByteWriter(buffer)
  }

  get length(): number {
    return this.small.length + this.#viewBytes
  }

  /** Appends bytes. Large arrays are not copied, so they must not be modified until the message has been sent. */
  bytes(bytes: ResponsePart): void {
    if (bytes.length < VIEW_BYTES_MIN && isInMemory(bytes)) {
      this.small.bytes(bytes)
      return
    }
    this.#views.push({ at: this.small.length, bytes })
    this.#viewBytes += bytes.length
  }

  /** Empties the writer and returns true if its content is so small that `bytes` copies it. */
  clearIfCopied(): boolean {
    if (this.length >= VIEW_BYTES_MIN) return false
    this.small.clear()
    return true
  }

  /** Returns the parts of the message in order. They are valid until the writer is used again. */
  finish(): readonly Uint8Array[] {
    const parts = this.finishResponse()
    assert(parts.every(isInMemory), 'only a response may contain file ranges')
    return parts
  }

  /** Like `finish`, but allows file ranges. */
  finishResponse(): readonly ResponsePart[] {
    const gathered = this.small.finish()
    const parts: ResponsePart[] = []
    let from = 0
    for (const { at, bytes } of this.#views) {
      if (at > from) parts.push(gathered.subarray(from, at))
      parts.push(bytes)
      from = at
    }
    if (from < gathered.length) parts.push(from === 0 ? gathered : gathered.subarray(from))
    return parts
  }
}
