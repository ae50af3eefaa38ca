// Splits a byte stream into Kafka frames, each of which is a four-byte length followed by that many bytes.
//
// Received chunks are kept as they are and joined only when a frame is complete, so a length prefix alone allocates no
// memory.

import { free, isFreeable } from '../../../src/base/free.ts'

const LENGTH_BYTES = 4
/** Chunks are merged when more than this many accumulate. This bounds the overhead if a peer sends tiny packets. */
const PIECES_MAX = 512

export class Frames {
  #pieces: Uint8Array[] = []
  #bytes = 0
  /** The number of chunks received since the last merge. */
  #loose = 0
  /** The length of the next frame, once its prefix has been consumed. */
  #length: number | undefined
  /** Large buffers that no returned frame refers to. Each is freed as soon as its last byte has been copied. */
  readonly #unshared = new WeakSet<ArrayBufferLike>()

  /** Appends received bytes and takes ownership of them. */
  push(piece: Uint8Array): void {
    if (piece.length === 0) return
    if (isFreeable(piece)) this.#unshared.add(piece.buffer)
    this.#pieces.push(piece)
    this.#bytes += piece.length
    if (++this.#loose <= PIECES_MAX) return
    // Merge only the chunks received since the last merge, so that each byte is copied at most once here.
    this.#pieces.push(Buffer.concat(this.#pieces.splice(-this.#loose)))
    this.#loose = 0
  }

  /** The number of buffered bytes, excluding a length prefix that has already been consumed. */
  get bytes(): number {
    return this.#bytes
  }

  /** The declared length of the next frame, or undefined if the prefix is incomplete. It is not validated. */
  get length(): number | undefined {
    if (this.#length === undefined && this.#bytes >= LENGTH_BYTES) {
      const [a, b, c, d] = this.#take(LENGTH_BYTES) as unknown as readonly [number, number, number, number]
      this.#length = (a << 24) | (b << 16) | (c << 8) | d
    }
    return this.#length
  }

  /**
   * Returns the next frame without its length prefix, or undefined if it is incomplete. The frame is a view of the
   * received chunk, or a copy if it spans several chunks.
   */
  next(): Uint8Array | undefined {
    const { length } = this
    if (length === undefined || this.#bytes < length) return undefined
    this.#length = undefined
    const frame = this.#take(length)
    this.#unshared.delete(frame.buffer)
    return frame
  }

  /** Removes and returns `count` bytes. At least that many bytes must be buffered. */
  #take(count: number): Uint8Array {
    const first = this.#pieces[0]
    this.#bytes -= count
    if (first === undefined) return new Uint8Array(0)
    if (first.length > count) {
      this.#pieces[0] = first.subarray(count)
      return first.subarray(0, count)
    }
    if (first.length === count) {
      this.#pieces.shift()
      return first
    }
    return this.#joined(count)
  }

  /** Removes `count` bytes that span several chunks, and returns them as one buffer. */
  #joined(count: number): Uint8Array {
    const whole = Buffer.allocUnsafeSlow(count)
    let at = 0
    let taken = 0
    while (at < count) {
      const piece = this.#pieces[taken]!
      const part = piece.length > count - at ? piece.subarray(0, count - at) : piece
      whole.set(part, at)
      at += part.length
      if (part.length < piece.length) this.#pieces[taken] = piece.subarray(part.length)
      else taken++
    }
    for (const { buffer } of this.#pieces.splice(0, taken)) {
      if (this.#unshared.has(buffer)) free(new Uint8Array(buffer))
    }
    return whole
  }
}
