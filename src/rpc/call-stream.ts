// Implements `MessageStream` (order, back-pressure, life cycle) over any transport: a gRPC call on the client's or the
// server's side, or a direct connection.

import { status } from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import { NetworkError, type MessageStream, type StreamHandlers } from '../ports.ts'

/** `send` returns false while more bytes than this wait to be written. */
const HIGH_WATER_BYTES = 1024 * 1024
/** `drain` is called when fewer bytes than this wait. The gap to the high mark keeps that from happening often. */
const LOW_WATER_BYTES = HIGH_WATER_BYTES / 2
/** Size of the header that gRPC puts before each message. */
const FRAME_BYTES = 5

/** What carries a stream. It reports to the stream through `received`, `peerEnded` and `closed`. */
export interface StreamTransport {
  /** Largest message that may be sent. */
  readonly maxMessageBytes: number
  /** The next message is written only while fewer bytes than this are written but not yet `done`. */
  readonly windowBytes: number
  write(parts: readonly Uint8Array[], done: () => void): void
  /** Requests one event: a message, or the peer's end. */
  read(): void
  /** Ends this side of the stream. Every message written before is `done`. */
  finish(): void
  abort(code: status, reason: string): void
  /** Nobody uses these bytes of a received message any more. */
  giveBack?(bytes: Uint8Array): void
  /** One of the stream's handlers threw. */
  handlerFailed(error: unknown): void
}

export interface StreamCodec<Out, In> {
  readonly path: string
  /** Encodes one message as parts to be written back to back. They must not be changed afterwards. */
  readonly encode: (message: Out) => readonly Uint8Array[]
  readonly decode: (bytes: Uint8Array) => In
}

interface Queued {
  readonly parts: readonly Uint8Array[]
  readonly size: number
  readonly whenSent: (() => void) | undefined
}

export class CallStream<Out, In> implements MessageStream<Out, In> {
  readonly #transport: StreamTransport
  readonly #codec: StreamCodec<Out, In>
  #handlers: StreamHandlers<In> | undefined
  readonly #queue: Queued[] = []
  /** Bytes queued or in flight; `#inflightBytes` is the part in flight. */
  #bufferedBytes = 0
  #inflightBytes = 0
  #full = false
  #sendEnded = false
  #finished = false
  #reading = false
  #paused = false
  #peerEnded = false
  /** True once the stream is over: `close` was delivered, or is about to be. */
  #over = false

  constructor(transport: StreamTransport, codec: StreamCodec<Out, In>) {
    this.#transport = transport
    this.#codec = codec
  }

  get handled(): boolean {
    return this.#handlers !== undefined
  }
  /** This side has sent its end. */
  get finished(): boolean {
    return this.#finished
  }

  send(message: Out, whenSent?: () => void): boolean {
    if (this.#over || this.#sendEnded) return true
    const parts = this.#codec.encode(message)
    const bytes = parts.reduce((sum, part) => sum + part.length, 0)
    if (bytes > this.#transport.maxMessageBytes) {
      this.#fail(
        status.RESOURCE_EXHAUSTED,
        'OVERSIZE',
        `a message of ${bytes} bytes is larger than max ${this.#transport.maxMessageBytes} (maxMessageBytes)`
      )
      return true
    }
    const size = bytes + FRAME_BYTES
    this.#queue.push({ parts, size, whenSent })
    this.#bufferedBytes += size
    this.#write()
    if (this.#bufferedBytes > HIGH_WATER_BYTES) this.#full = true
    return !this.#full
  }

  end(): void {
    if (this.#over || this.#sendEnded) return
    this.#sendEnded = true
    this.#write()
  }

  destroy(reason: string): void {
    this.#fail(status.ABORTED, 'CANCELLED', reason)
  }

  handle(handlers: StreamHandlers<In>): void {
    assert(this.#handlers === undefined, () => `${this.#codec.path}: the stream has its handlers already`)
    this.#handlers = handlers
    this.#read()
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#read()
  }

  // ---- events of the transport --------------------------------------------------------------------------------

  received(bytes: Buffer): void {
    if (this.#over) return
    let message: In
    try {
      message = this.#codec.decode(bytes)
    } catch (error) {
      return this.decodingFailed(error)
    }
    this.decoded(message, bytes)
  }

  /** Until this is called the stream reads nothing more, so messages keep their order. */
  protected decoded(message: In, bytes: Buffer): void {
    this.#reading = false
    if (this.#over) return
    this.#call((handlers) => {
      handlers.message(message)
    })
    if (this.#handlers?.borrows === true) this.#transport.giveBack?.(bytes)
    this.#read()
  }

  protected decodingFailed(error: unknown): void {
    if (error instanceof RangeError) this.#fail(status.INVALID_ARGUMENT, 'CANCELLED', error.message)
    else this.#transport.handlerFailed(error)
  }

  /** The peer will send no more messages. */
  peerEnded(): void {
    this.#reading = false
    if (this.#over || this.#peerEnded) return
    this.#peerEnded = true
    this.#call((handlers) => handlers.end?.())
  }

  /** The transport is closed; `error` is undefined when both sides had ended. */
  closed(error: NetworkError | undefined): void {
    if (this.#over) return
    this.#over = true
    this.#queue.length = 0
    this.#call((handlers) => {
      handlers.close(error)
    })
  }

  // ---------------------------------------------------------------------------------------------------------

  #write(): void {
    while (this.#queue.length > 0 && (this.#inflightBytes === 0 || this.#inflightBytes < this.#transport.windowBytes)) {
      const { parts, size, whenSent } = this.#queue.shift()!
      this.#inflightBytes += size
      this.#transport.write(parts, () => {
        if (whenSent !== undefined) this.#call(whenSent)
        this.#written(size)
      })
    }
    if (!this.#sendEnded || this.#finished || this.#bufferedBytes > 0) return
    this.#finished = true
    this.#transport.finish()
  }

  #written(size: number): void {
    this.#inflightBytes -= size
    this.#bufferedBytes -= size
    if (this.#over) return
    this.#write()
    if (!this.#full || this.#bufferedBytes >= LOW_WATER_BYTES) return
    this.#full = false
    this.#call((handlers) => handlers.drain?.())
  }

  #read(): void {
    if (this.#handlers === undefined || this.#reading || this.#paused || this.#peerEnded || this.#over) return
    this.#reading = true
    this.#transport.read()
  }

  #fail(toPeer: status, code: NetworkError['code'], reason: string): void {
    if (this.#over) return
    this.#over = true
    this.#queue.length = 0
    this.#transport.abort(toPeer, reason)
    // In a microtask, so that a handler that destroys its stream is not called from within itself.
    const error = new NetworkError(code, `${this.#codec.path} was dropped here: ${reason}`)
    queueMicrotask(() => {
      this.#call((handlers) => {
        handlers.close(error)
      })
    })
  }

  #call(event: (handlers: StreamHandlers<In>) => void): void {
    if (this.#handlers === undefined) return
    try {
      event(this.#handlers)
    } catch (error) {
      this.#transport.handlerFailed(error)
    }
  }
}

/** A view of the same bytes as the Buffer that gRPC requires. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
