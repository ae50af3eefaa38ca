// The server side of a stream over gRPC or a direct connection. Connects the stream to its handler.

import type { StatusObject } from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import { noop } from '../base/async.ts'
import { NetworkError, type Handler, type Method } from '../ports.ts'
import { CallStream, type StreamTransport } from './call-stream.ts'
import type { LimitedConnection } from './connection-limits.ts'
import type { DecodeQueue } from './decode-queue.ts'
import type { IncomingCall } from './incoming-call.ts'
import type { ErrorResponses } from './call-errors.ts'

export type StreamHandler = Handler & { readonly kind: 'stream' }

export interface IncomingTransport extends Omit<StreamTransport, 'handlerFailed'> {
  /** Overrides the method's response encoder. */
  readonly encode?: ((message: unknown) => readonly Uint8Array[]) | undefined
  readonly decodeQueue: DecodeQueue
  /** Terminates the call with an error status. */
  readonly reject: (status: StatusObject) => void
}

export class IncomingStream extends CallStream<unknown, unknown> {
  readonly #handler: StreamHandler
  readonly #caller: IncomingCall
  readonly #fail: (error: unknown) => void
  readonly #decodeQueue: DecodeQueue
  readonly #memory: IncomingTransport['memory']
  #cancelDecode = noop

  constructor(handler: StreamHandler, caller: IncomingCall, errors: ErrorResponses, transport: IncomingTransport) {
    const method = handler.method as unknown as Method<unknown, unknown>
    const { path } = method
    const fail = (error: unknown) => {
      transport.reject(errors.fromError(error, path))
      queueMicrotask(() => {
        this.closed(new NetworkError('CANCELLED', `${path} handler failed: ${String(error)}`, error))
      })
    }
    super(
      { ...transport, handlerFailed: fail },
      {
        path,
        encode: transport.encode ?? ((message) => [method.encodeResponse(message)]),
        decode: (bytes) => method.decodeRequest(bytes)
      }
    )
    this.#handler = handler
    this.#caller = caller
    this.#fail = fail
    this.#decodeQueue = transport.decodeQueue
    this.#memory = transport.memory
    caller.memory = transport.memory?.client
  }

  override received(bytes: Buffer): void {
    const method = this.#handler.method as unknown as Method<unknown, unknown>
    // A handler that retains the message leases it again.
    const lease = this.#memory?.received(bytes.length)
    const cancelDecode = this.#decodeQueue.decode(this.#caller.peer, method, bytes, {
      decoded: (message) => {
        lease?.release()
        this.decoded(message, bytes)
      },
      failed: (error) => {
        lease?.release()
        this.decodingFailed(error)
      }
    })
    // If this message was decoded synchronously, the next message may already be in the decode queue. In that case
    // `#cancelDecode` belongs to the next message and must not be overwritten.
    if (cancelDecode === noop) return
    this.#cancelDecode = () => {
      lease?.release()
      cancelDecode()
    }
  }

  /** Calls the handler, which must call `handle` on the stream before it returns. */
  run(connection: LimitedConnection | undefined): void {
    // An authentication failure is ignored here, because the handler itself closes the stream in that case.
    if (this.#caller.node !== undefined) {
      this.#handler.authenticate?.(this.#caller).then(connection?.authenticated, noop)
    }
    const run = this.#handler.run as unknown as (stream: CallStream<unknown, unknown>, caller: IncomingCall) => void
    try {
      run(this, this.#caller)
      assert(this.handled, `${this.#handler.method.path}: the handler must call handle() synchronously`)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Closes the stream because the connection was lost (UNAVAILABLE) or the client canceled it (CANCELLED). */
  disconnect(reason: string, code: 'UNAVAILABLE' | 'CANCELLED' = 'UNAVAILABLE'): void {
    this.#cancelDecode()
    if (!this.finished) this.#caller.abort()
    this.closed(this.finished ? undefined : new NetworkError(code, `${this.#handler.method.path}: ${reason}`))
  }
}
