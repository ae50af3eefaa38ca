// Splits a byte stream into Kafka frames, each of which is a four-byte length followed by that many bytes.
//
// Received bytes are copied straight into their frame. Its buffer grows with the data until its memory has been reserved,
// so a length prefix alone allocates nothing.

import { free } from '../../../src/lib/base/free.ts'

const LENGTH_BYTES = 4
const NO_BYTES = Buffer.alloc(0)

export class FrameReader {
  #prefixBytes = 0
  #length = 0
  /** The buffer of the next frame, of which `#frameBytes` have arrived. */
  #frame: Uint8Array = NO_BYTES
  #frameBytes = 0
  /** The bytes after the next frame. The caller bounds them, by not reading while it leaves a complete frame here. */
  #later: Uint8Array[] = []
  #laterBytes = 0

  /** Appends a copy of the received bytes. */
  push(chunk: Uint8Array): void {
    const used = this.#fill(chunk)
    if (used === chunk.length) return
    const rest = Buffer.allocUnsafeSlow(chunk.length - used)
    rest.set(chunk.subarray(used))
    this.#later.push(rest)
    this.#laterBytes += rest.length
  }

  /** Allocates the whole of the next frame, whose length must be valid, so that it need not be copied as it grows. */
  preallocate(): void {
    if (this.#frame.length < (this.length ?? 0)) this.#moveTo(Buffer.allocUnsafeSlow(this.#length))
  }

  /** Discards all buffered bytes. */
  clear(): void {
    free(this.#frame)
    this.#later = []
    this.#laterBytes = 0
    this.#startFrame()
  }

  /** The number of buffered bytes, excluding the next frame's length prefix once it is complete. */
  get bytes(): number {
    return this.#prefixBytes < LENGTH_BYTES ? this.#prefixBytes : this.#frameBytes + this.#laterBytes
  }

  /** The declared length of the next frame, or undefined if the prefix is incomplete. It is not validated. */
  get length(): number | undefined {
    return this.#prefixBytes < LENGTH_BYTES ? undefined : this.#length
  }

  /** Returns the next frame without its length prefix, or undefined if it is incomplete. The caller owns the frame. */
  next(): Uint8Array | undefined {
    if (this.#frameBytes !== this.length) return undefined
    const frame = this.#frame
    this.#startFrame()
    return frame
  }

  #startFrame(): void {
    this.#prefixBytes = 0
    this.#length = 0
    this.#frame = NO_BYTES
    this.#frameBytes = 0
    while (this.#later.length > 0) {
      const chunk = this.#later[0]!
      const used = this.#fill(chunk)
      this.#laterBytes -= used
      if (used < chunk.length) {
        this.#later[0] = chunk.subarray(used)
        return
      }
      this.#later.shift()
      free(new Uint8Array(chunk.buffer))
    }
  }

  /** Consumes the start of `chunk` that belongs to the next frame, and returns its size. */
  #fill(chunk: Uint8Array): number {
    let at = 0
    for (; this.#prefixBytes < LENGTH_BYTES && at < chunk.length; this.#prefixBytes++) {
      this.#length = (this.#length << 8) | chunk[at++]!
    }
    const count = Math.min(chunk.length - at, this.#length - this.#frameBytes)
    if (count <= 0) return at
    const end = this.#frameBytes + count
    if (end > this.#frame.length) {
      // Only a complete frame may come from Node's pool, because a stalled one would keep a whole block in memory.
      const capacity = Math.min(this.#length, 2 * (LENGTH_BYTES + end))
      this.#moveTo(end === this.#length ? Buffer.allocUnsafe(end) : Buffer.allocUnsafeSlow(capacity))
    }
    this.#frame.set(count === chunk.length ? chunk : chunk.subarray(at, at + count), this.#frameBytes)
    this.#frameBytes = end
    return at + count
  }

  #moveTo(buffer: Uint8Array): void {
    if (this.#frameBytes > 0) buffer.set(this.#frame.subarray(0, this.#frameBytes))
    free(this.#frame)
    this.#frame = buffer
  }
}
