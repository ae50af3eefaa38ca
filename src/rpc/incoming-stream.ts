// A stream on the server's side, over gRPC or a direct connection: passes it to its handler.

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
  /** Default: the encoder of the method. */
  readonly encode?: ((message: unknown) => readonly Uint8Array[]) | undefined
  readonly decodeQueue: DecodeQueue
  /** Ends the call with a status that says what went wrong. */
  readonly refuse: (how: StatusObject) => void
}

export class IncomingStream extends CallStream<unknown, unknown> {
  readonly #handler: StreamHandler
  readonly #caller: IncomingCall
  readonly #fail: (error: unknown) => void
  readonly #decodeQueue: DecodeQueue
  #withdraw = noop

  constructor(handler: StreamHandler, caller: IncomingCall, errors: ErrorResponses, transport: IncomingTransport) {
    const method = handler.method as unknown as Method<unknown, unknown>
    const { path } = method
    const fail = (error: unknown) => {
      transport.refuse(errors.of(error, path))
      queueMicrotask(() => {
        this.closed(new NetworkError('CANCELLED', `${path} failed here: ${String(error)}`, error))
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
  }

  override received(bytes: Buffer): void {
    const method = this.#handler.method as unknown as Method<unknown, unknown>
    const withdraw = this.#decodeQueue.decode(this.#caller.peer, method, bytes, {
      decoded: (message) => {
        this.decoded(message, bytes)
      },
      failed: (error) => {
        this.decodingFailed(error)
      }
    })
    // A message that was decoded at once may have led to the next one, which waits.
    if (withdraw !== noop) this.#withdraw = withdraw
  }

  /** Calls the handler, which must call `handle` on the stream before it returns. */
  run(connection: LimitedConnection | undefined): void {
    // The handler itself ends the stream of a caller that it rejects.
    if (this.#caller.node !== undefined) {
      this.#handler.authenticate?.(this.#caller).then(connection?.authenticated, noop)
    }
    const run = this.#handler.run as unknown as (stream: CallStream<unknown, unknown>, caller: IncomingCall) => void
    try {
      run(this, this.#caller)
      assert(this.handled, `${this.#handler.method.path}: the stream got no handlers in the turn it came`)
    } catch (error) {
      this.#fail(error)
    }
  }

  /** The connection broke (UNAVAILABLE), or the client cancelled the stream (CANCELLED). */
  gone(why: string, code: 'UNAVAILABLE' | 'CANCELLED' = 'UNAVAILABLE'): void {
    this.#withdraw()
    if (!this.finished) this.#caller.gone()
    this.closed(this.finished ? undefined : new NetworkError(code, `${this.#handler.method.path}: ${why}`))
  }
}
