// Collects a message as a list of buffers: small fields are gathered in one, record batches are not copied.

import { ByteWriter } from '../base/bytes.ts'

/** Size from which bytes are not copied. Shorter ones are cheaper to copy than to send as a part of their own. */
const VIEW_BYTES_MIN = 1024

export class PartsWriter {
  /** Writes everything but long bytes. */
  readonly small = new ByteWriter()
  readonly #views: { readonly at: number; readonly bytes: Uint8Array }[] = []
  #viewBytes = 0

  get length(): number {
    return this.small.length + this.#viewBytes
  }

  /** Long bytes are not copied: they must not change until the parts are sent. */
  bytes(bytes: Uint8Array): void {
    if (bytes.length < VIEW_BYTES_MIN) {
      this.small.bytes(bytes)
      return
    }
    this.#views.push({ at: this.small.length, bytes })
    this.#viewBytes += bytes.length
  }

  /** The parts of the message, in order. The writer must not be used afterwards. */
  finish(): readonly Uint8Array[] {
    const gathered = this.small.finish()
    const parts: Uint8Array[] = []
    let from = 0
    for (const { at, bytes } of this.#views) {
      if (at > from) parts.push(gathered.subarray(from, at))
      parts.push(bytes)
      from = at
    }
    if (from < gathered.length) parts.push(gathered.subarray(from))
    return parts
  }
}
