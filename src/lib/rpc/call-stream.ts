// Implements `MessageStream` (ordering, backpressure and lifecycle) on top of a transport. The transport is one end of
// a gRPC call or one end of a direct connection.

import { status, type StatusObject } from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import type { Fault } from '../base/error-code.ts'
import { isError } from '../base/realms.ts'
import type { TransferMemory } from '../base/memory/transfer-memory.ts'
import { NetworkError, type MessageStream, type StreamHandlers } from '../ports.ts'
import { FRAME_BYTES } from './call-internals.ts'
import { statusOfFault } from './grpc-status.ts'

/** `send` returns false when more than this many bytes are buffered. */
const HIGH_WATER_BYTES = 1024 * 1024
/** `drain` is called when the buffer falls below this size. The gap to the high-water mark keeps `drain` infrequent. */
const LOW_WATER_BYTES = HIGH_WATER_BYTES / 2

/**
 * The transport underneath a stream. It reports events by calling `received`, `peerEnded` and `closed` on the stream.
 */
export interface StreamTransport {
  /** The maximum size of an outgoing message. */
  readonly maxMessageBytes: number
  /**
   * The maximum number of bytes in flight. A write is in flight until its `done` callback is called. At the limit,
   * further messages are queued.
   */
  readonly windowBytes: number
  /** Accounts for the stream's messages if a memory budget applies. The transport closes it. */
  readonly memory?: TransferMemory | undefined
  write(parts: readonly Uint8Array[], done: () => void): void
  /** Requests the next event, which is either a message or the peer's half-close. */
  read(): void
  /** Half-closes this side of the stream. Called only after all writes have completed. */
  finish(): void
  abort(code: status, reason: string): void
  /** Terminates the call with an error status, after the messages that have been written. Only a server has it. */
  readonly reject?: (status: StatusObject) => void
  /** Called when the buffer of a received message is no longer in use and may be freed. */
  release?(bytes: Uint8Array): void
  /** Called when one of the stream's handlers throws. */
  handlerFailed(error: unknown): void
}

export interface StreamCodec<Out, In> {
  readonly path: string
  /** Encodes a message as a list of buffers to write consecutively. The buffers must not be modified afterwards. */
  readonly encode: (message: Out) => readonly Uint8Array[]
  readonly decode: (bytes: Uint8Array) => In
}

interface QueuedMessage {
  readonly parts: readonly Uint8Array[]
  readonly size: number
  readonly whenSent: (() => void) | undefined
}

export class CallStream<Out, In> implements MessageStream<Out, In> {
  readonly #transport: StreamTransport
  readonly #codec: StreamCodec<Out, In>
  #handlers: StreamHandlers<In> | undefined
  readonly #queue: QueuedMessage[] = []
  /** The number of bytes that are queued or in flight. `#inflightBytes` counts only those in flight. */
  #bufferedBytes = 0
  #inflightBytes = 0
  #full = false
  #sendEnded = false
  #finished = false
  #reading = false
  #paused = false
  #peerEnded = false
  /** True once the stream is closed, even if the `close` event has not been delivered yet. */
  #isClosed = false

  constructor(transport: StreamTransport, codec: StreamCodec<Out, In>) {
    this.#transport = transport
    this.#codec = codec
  }

  get handled(): boolean {
    return this.#handlers !== undefined
  }
  /** True once this side has sent its half-close. */
  get finished(): boolean {
    return this.#finished
  }

  send(message: Out, whenSent?: () => void): boolean {
    if (this.#isClosed || this.#sendEnded) return true
    const parts = this.#codec.encode(message)
    const bytes = parts.reduce((sum, part) => sum + part.length, 0)
    if (bytes > this.#transport.maxMessageBytes) {
      this.#fail(
        status.RESOURCE_EXHAUSTED,
        'OVERSIZE',
        `a message of ${bytes} bytes is larger than maxMessageBytes (${this.#transport.maxMessageBytes})`
      )
      return true
    }
    const size = bytes + FRAME_BYTES
    this.#queue.push({ parts, size, whenSent: this.#transport.memory?.sending(parts, whenSent) ?? whenSent })
    this.#bufferedBytes += size
    this.#write()
    if (this.#bufferedBytes > HIGH_WATER_BYTES) this.#full = true
    return !this.#full
  }

  end(): void {
    if (this.#isClosed || this.#sendEnded) return
    this.#sendEnded = true
    this.#write()
  }

  destroy(reason: string | Fault): void {
    if (typeof reason === 'string') return this.#fail(status.ABORTED, 'CANCELLED', reason)
    if (this.#transport.reject === undefined || this.#isClosed) return this.destroy(reason.message)
    const unsent = this.#queue.splice(0)
    this.#closeLocally('CANCELLED', reason.message)
    for (const message of unsent) this.#writeMessage(message)
    this.#transport.reject(statusOfFault(reason, this.#codec.path))
  }

  handle(handlers: StreamHandlers<In>): void {
    assert(this.#handlers === undefined, () => `${this.#codec.path}: handle() must be called only once`)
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

  // ---- transport events ---------------------------------------------------------------------------------------

  received(bytes: Buffer): void {
    if (this.#isClosed) return
    let message: In
    try {
      message = this.#codec.decode(bytes)
    } catch (error) {
      return this.decodingFailed(error)
    }
    this.decoded(message, bytes)
  }

  /**
   * Delivers a decoded message. The stream reads nothing further until this is called, which preserves message order.
   */
  protected decoded(message: In, bytes: Buffer): void {
    this.#reading = false
    if (this.#isClosed) return
    this.#call((handlers) => {
      handlers.message(message)
    })
    if (this.#handlers?.borrows === true) this.#transport.release?.(bytes)
    this.#read()
  }

  protected decodingFailed(error: unknown): void {
    if (isError(error, RangeError)) this.#fail(status.INVALID_ARGUMENT, 'CANCELLED', error.message)
    else this.#transport.handlerFailed(error)
  }

  /** Called when the peer has half-closed the stream. */
  peerEnded(): void {
    this.#reading = false
    if (this.#isClosed || this.#peerEnded) return
    this.#peerEnded = true
    this.#call((handlers) => handlers.end?.())
  }

  /** Called when the transport has closed. `error` is undefined if both sides ended the stream normally. */
  closed(error: NetworkError | undefined): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#queue.length = 0
    this.#call((handlers) => {
      handlers.close(error)
    })
  }

  // ---------------------------------------------------------------------------------------------------------

  #write(): void {
    while (this.#queue.length > 0 && (this.#inflightBytes === 0 || this.#inflightBytes < this.#transport.windowBytes)) {
      this.#writeMessage(this.#queue.shift()!)
    }
    if (!this.#sendEnded || this.#finished || this.#bufferedBytes > 0) return
    this.#finished = true
    this.#transport.finish()
  }

  #writeMessage({ parts, size, whenSent }: QueuedMessage): void {
    this.#inflightBytes += size
    this.#transport.write(parts, () => {
      if (whenSent !== undefined) this.#call(whenSent)
      this.#written(size)
    })
  }

  #written(size: number): void {
    this.#inflightBytes -= size
    this.#bufferedBytes -= size
    if (this.#isClosed) return
    this.#write()
    if (!this.#full || this.#bufferedBytes >= LOW_WATER_BYTES) return
    this.#full = false
    this.#call((handlers) => handlers.drain?.())
  }

  #read(): void {
    if (this.#handlers === undefined || this.#reading || this.#paused || this.#peerEnded || this.#isClosed) return
    this.#reading = true
    this.#transport.read()
  }

  #fail(toPeer: status, code: NetworkError['code'], reason: string): void {
    if (this.#isClosed) return
    this.#closeLocally(code, reason)
    this.#transport.abort(toPeer, reason)
  }

  #closeLocally(code: NetworkError['code'], reason: string): void {
    this.#isClosed = true
    this.#queue.length = 0
    // Deliver `close` in a microtask, so that a handler that destroys its own stream is not re-entered.
    const error = new NetworkError(code, `${this.#codec.path} was aborted locally: ${reason}`)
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

/** Returns `bytes` as a Buffer, which gRPC requires, without copying. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
