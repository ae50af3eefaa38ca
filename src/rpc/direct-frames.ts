// The frames of a direct connection: one byte of kind, four bytes of length (big endian), then the payload.

export const frameKind = {
  /** The first frame of a client, with the method path and the dialled address. HTTP/2 connections start with a 'P'. */
  open: 'W'.charCodeAt(0),
  message: 1,
  /** The sender will send no more messages. */
  end: 2,
  /** The sender drops the stream; this is its last frame. A server adds the reason: a status, as JSON. */
  failure: 3,
  /** A keepalive without content. */
  alive: 4
} as const

const FRAME_HEAD_BYTES = 5
/**
 * Largest buffer allocated for a frame before its bytes arrive. It then grows with them, so a length alone costs
 * little.
 */
const INITIAL_BUFFER_BYTES = 2 * 1024 * 1024
/** Largest first frame. */
export const OPEN_BYTES_MAX = 1024
const NOTHING = Buffer.alloc(0)

export function frameHead(kind: number, length: number): Buffer {
  const head = Buffer.allocUnsafe(FRAME_HEAD_BYTES)
  head[0] = kind
  head.writeUInt32BE(length, 1)
  return head
}

/** Splits a stream of bytes into frames. */
export class FrameReader {
  readonly #lengthMax: number
  readonly #frame: (kind: number, payload: Buffer) => void
  readonly #head = Buffer.alloc(FRAME_HEAD_BYTES)
  #headBytes = 0
  #length = 0
  #payload = NOTHING
  #payloadBytes = 0

  /** `frame` is called for each frame, in order, and owns the payload it gets. */
  constructor(lengthMax: number, frame: (kind: number, payload: Buffer) => void) {
    this.#lengthMax = lengthMax
    this.#frame = frame
  }

  /**
   * Copies what it keeps of `bytes`. Throws RangeError on a frame that is too long; the rest of the stream is lost
   * then.
   */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; ) {
      if (this.#headBytes < FRAME_HEAD_BYTES) {
        this.#head[this.#headBytes++] = bytes[at++]!
        if (this.#headBytes === FRAME_HEAD_BYTES) this.#begin()
      } else {
        const count = Math.min(bytes.length - at, this.#length - this.#payloadBytes)
        this.#grow(this.#payloadBytes + count)
        this.#payload.set(bytes.subarray(at, at + count), this.#payloadBytes)
        this.#payloadBytes += count
        at += count
      }
      if (this.#headBytes === FRAME_HEAD_BYTES && this.#payloadBytes === this.#length) this.#complete()
    }
  }

  #begin(): void {
    this.#length = this.#head.readUInt32BE(1)
    const [lengthMax, setting] =
      this.#head[0] === frameKind.open ? [OPEN_BYTES_MAX, 'for the first one'] : [this.#lengthMax, 'maxMessageBytes']
    if (this.#length > lengthMax) {
      throw new RangeError(`a message of ${this.#length} bytes is larger than max ${lengthMax} (${setting})`)
    }
    this.#payload = this.#length === 0 ? NOTHING : Buffer.allocUnsafe(Math.min(this.#length, INITIAL_BUFFER_BYTES))
  }

  #grow(bytes: number): void {
    if (bytes <= this.#payload.length) return
    const grown = Buffer.allocUnsafeSlow(Math.min(this.#length, Math.max(bytes, this.#payload.length * 2)))
    grown.set(this.#payload.subarray(0, this.#payloadBytes))
    this.#payload = grown
  }

  #complete(): void {
    const payload = this.#payload
    this.#payload = NOTHING
    this.#payloadBytes = 0
    this.#headBytes = 0
    this.#frame(this.#head[0]!, payload)
  }
}
