// The framing of direct connections. A frame has a 1-byte kind, a 4-byte big-endian length, and a payload.

export const frameKind = {
  /**
   * A client's first frame, which contains the method path and target address. Its first byte, 'W', distinguishes a
   * direct connection from HTTP/2, which starts with 'P'.
   */
  open: 'W'.charCodeAt(0),
  message: 1,
  /** The sender will send no more messages. */
  end: 2,
  /** The sender aborts the stream and sends no further frames. A server includes a JSON status as the reason. */
  failure: 3,
  /** A keepalive, which has no payload. */
  alive: 4
} as const

const FRAME_HEAD_BYTES = 5
/**
 * The largest buffer allocated before a frame's payload arrives. The buffer then grows with the data, so that a peer
 * cannot cause a large allocation just by declaring a length.
 */
const INITIAL_BUFFER_BYTES = 2 * 1024 * 1024
/** The maximum payload size of a client's first frame. */
export const OPEN_BYTES_MAX = 1024
/** Below this size, copying bytes is cheaper than reading them separately. */
const SEPARATE_READ_BYTES_MIN = 16 * 1024
/** After a frame of this size, the next frame is expected to be large too. */
const LARGE_FRAME_BYTES = 128 * 1024
const EMPTY = Buffer.alloc(0)

export function frameHead(kind: number, length: number, spareBytes = 0): Buffer {
  const head = Buffer.allocUnsafe(FRAME_HEAD_BYTES + spareBytes)
  head[0] = kind
  head.writeUInt32BE(length, 1)
  return head
}

/** Returns a frame with a copy of `parts`, which have `length` bytes in total. */
export function wholeFrame(kind: number, parts: readonly Uint8Array[], length: number): Buffer {
  const frame = frameHead(kind, length, length)
  let at = FRAME_HEAD_BYTES
  for (const part of parts) {
    frame.set(part, at)
    at += part.length
  }
  return frame
}

/** Splits a stream of bytes into frames. */
export class DirectFrameReader {
  readonly #lengthMax: number
  readonly #frame: (kind: number, payload: Buffer) => void
  readonly #head = Buffer.alloc(FRAME_HEAD_BYTES)
  #headBytes = 0
  #length = 0
  #payload = EMPTY
  #payloadBytes = 0

  /** `frame` is called for each frame in order, and takes ownership of the payload. */
  constructor(lengthMax: number, frame: (kind: number, payload: Buffer) => void) {
    this.#lengthMax = lengthMax
    this.#frame = frame
  }

  /** The declared length of the current frame. */
  get length(): number {
    return this.#length
  }
  /** The number of payload bytes that have arrived of an incomplete frame. */
  get receivedBytes(): number {
    return this.#payloadBytes
  }

  /**
   * Returns the memory into which the next bytes should be read: either part of `reusable`, or the missing part of the
   * current payload, which saves a copy. The result is valid only until the next call to `push`.
   */
  nextBuffer(reusable: Uint8Array): Uint8Array {
    if (this.#payload.length - this.#payloadBytes >= SEPARATE_READ_BYTES_MIN) {
      return this.#payload.subarray(this.#payloadBytes)
    }
    // Read only the start of a frame that is probably large, so that the rest can be read in place.
    return this.#length >= LARGE_FRAME_BYTES ? reusable.subarray(0, SEPARATE_READ_BYTES_MIN) : reusable
  }

  /**
   * Consumes `bytes`, copying any data that it retains. Throws RangeError for an oversized frame, after which the
   * stream cannot be read further.
   */
  push(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length;) {
      if (this.#headBytes < FRAME_HEAD_BYTES) {
        this.#head[this.#headBytes++] = bytes[at++]!
        if (this.#headBytes === FRAME_HEAD_BYTES) this.#begin()
      } else {
        const count = Math.min(bytes.length - at, this.#length - this.#payloadBytes)
        this.#grow(this.#payloadBytes + count)
        const payload = this.#payload
        const isInPlace =
          bytes.buffer === payload.buffer && bytes.byteOffset + at === payload.byteOffset + this.#payloadBytes
        if (!isInPlace) payload.set(bytes.subarray(at, at + count), this.#payloadBytes)
        this.#payloadBytes += count
        at += count
      }
      if (this.#headBytes === FRAME_HEAD_BYTES && this.#payloadBytes === this.#length) this.#complete()
    }
  }

  #begin(): void {
    this.#length = this.#head.readUInt32BE(1)
    const [lengthMax, setting] =
      this.#head[0] === frameKind.open
        ? [OPEN_BYTES_MAX, 'the limit for the first frame']
        : [this.#lengthMax, 'maxMessageBytes']
    if (this.#length > lengthMax) {
      throw new RangeError(`a message of ${this.#length} bytes is larger than ${setting} (${lengthMax})`)
    }
    this.#payload = this.#length === 0 ? EMPTY : Buffer.allocUnsafe(Math.min(this.#length, INITIAL_BUFFER_BYTES))
  }

  #grow(bytes: number): void {
    if (bytes <= this.#payload.length) return
    const grown = Buffer.allocUnsafeSlow(Math.min(this.#length, Math.max(bytes, this.#payload.length * 2)))
    grown.set(this.#payload.subarray(0, this.#payloadBytes))
    this.#payload = grown
  }

  #complete(): void {
    const payload = this.#payload
    this.#payload = EMPTY
    this.#payloadBytes = 0
    this.#headBytes = 0
    this.#frame(this.#head[0]!, payload)
  }
}
