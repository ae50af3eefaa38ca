// Splits a stream of bytes into Kafka's frames: four bytes of length, then as many bytes.
//
// Received bytes are kept as they are, and joined once a frame is complete: a length alone allocates nothing.

import { free, isFreeable } from '../../../src/base/free.ts'

const LENGTH_BYTES = 4
/** Pieces are joined when there are more: a peer that sends single bytes must not cost an object for each. */
const PIECES_MAX = 512

export class Frames {
  #pieces: Uint8Array[] = []
  #bytes = 0
  /** Pieces received since the last join. */
  #loose = 0
  /** Length of the next frame, once its prefix was taken. */
  #length: number | undefined
  /** Large buffers of which no frame is a view. They are freed once their last byte is copied. */
  readonly #unshared = new WeakSet<ArrayBufferLike>()

  /** Owns `piece` from now on. */
  push(piece: Uint8Array): void {
    if (piece.length === 0) return
    if (isFreeable(piece)) this.#unshared.add(piece.buffer)
    this.#pieces.push(piece)
    this.#bytes += piece.length
    if (++this.#loose <= PIECES_MAX) return
    // Join only the pieces since the last join, so that every byte is copied once here, however long the frame.
    this.#pieces.push(Buffer.concat(this.#pieces.splice(-this.#loose)))
    this.#loose = 0
  }

  /** Bytes kept here, without the length prefix of the next frame. */
  get bytes(): number {
    return this.#bytes
  }

  /** The length that the next frame claims: any int32, unchecked. Undefined until its four bytes arrived. */
  get length(): number | undefined {
    if (this.#length === undefined && this.#bytes >= LENGTH_BYTES) {
      const [a, b, c, d] = this.#take(LENGTH_BYTES) as unknown as readonly [number, number, number, number]
      this.#length = (a << 24) | (b << 16) | (c << 8) | d
    }
    return this.#length
  }

  /** The next frame without its length prefix, once it is complete. A view, unless it arrived in several pieces. */
  next(): Uint8Array | undefined {
    const { length } = this
    if (length === undefined || this.#bytes < length) return undefined
    this.#length = undefined
    const frame = this.#take(length)
    this.#unshared.delete(frame.buffer)
    return frame
  }

  /** Takes `count` bytes; as many must be here. */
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

  /** Takes `count` bytes out of several pieces. */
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
