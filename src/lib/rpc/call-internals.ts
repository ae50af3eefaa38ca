// Accesses private fields of grpc-js and of sockets, for what their public interfaces cannot do. The tests of streams,
// TLS, flow control, keepalive and the memory budget fail if these fields change.

import type { Http2Server, ServerHttp2Stream } from 'node:http2'

import { Metadata, type Server, type ServerInterceptingCallInterface } from '@grpc/grpc-js'

import type { Socket } from '../os/sockets.ts'

/** The size of the header that precedes each gRPC message: a compression flag and the length. */
export const FRAME_BYTES = 5

interface CallInternals {
  readonly stream: {
    /** The connection. It is undefined once the stream has been destroyed. */
    readonly session: { destroy(): void } | undefined
    readonly writable: boolean
    readonly destroyed: boolean
    on(event: 'data' | 'close', listener: () => void): void
    pause(): void
    resume(): void
    cork(): void
    uncork(): void
    write(bytes: Uint8Array, done?: (error?: Error | null) => void): void
  }
  readonly decoder: { readonly readMessageSize: number; readonly readMessageRemaining: number }
}

export function internalsOf(call: Pick<ServerInterceptingCallInterface, 'getPeer'>): CallInternals {
  return call as unknown as CallInternals
}

/** Returns the HTTP/2 server of a gRPC server that has one connection injector and no port. */
export function http2ServerOf(server: Server): Http2Server {
  const [http2] = (server as unknown as { http2Servers: Map<Http2Server, unknown> }).http2Servers.keys()
  return http2!
}

/** Reports each chunk that a stream receives, and null at its end. A paused stream emits no event for them. */
export function onArrival(stream: ServerHttp2Stream, listener: (chunk: Buffer | null) => void): void {
  const push = stream.push.bind(stream)
  // V8 allocates a function in the old generation if its literal is assigned to a property. It would then keep the whole
  // call alive until a full collection, which costs a small call about 20 µs.
  const pushAndReport = (chunk: Buffer | null) => {
    const hasRoom = push(chunk)
    listener(chunk)
    return hasRoom
  }
  stream.push = pushAndReport
}

type SendStatus = ServerInterceptingCallInterface['sendStatus']

/**
 * Passes the status of a call through `change`, also if grpc-js itself ends the call. Returns a function that sends a
 * status without it.
 */
export function interceptStatus(
  call: ServerInterceptingCallInterface,
  change: (status: Parameters<SendStatus>[0]) => Parameters<SendStatus>[0]
): SendStatus {
  const send = call.sendStatus.bind(call)
  // This is a variable for the same reason as in `onArrival`.
  const changeAndSend: SendStatus = (status) => {
    send(change(status))
  }
  call.sendStatus = changeAndSend
  return send
}

interface SocketHandle {
  readonly bytesRead: number
  readonly bytesWritten: number
  readonly writeQueueSize: number
  /** The TCP handle underneath a TLS handle. */
  readonly _parent?: SocketHandle
  readStart(): number
  readStop(): void
}

/** The state of a socket that an HTTP/2 session has taken over. All counts are 0 once it is destroyed. */
export class SocketInternals {
  readonly #socket: { readonly _handle: SocketHandle | null }

  constructor(socket: Socket) {
    this.#socket = socket as never
  }

  get #tcp(): SocketHandle | undefined {
    const handle = this.#socket['_handle']
    return handle?.['_parent'] ?? handle ?? undefined
  }
  get readBytes(): number {
    return this.#tcp?.bytesRead ?? 0
  }
  /** The bytes that the session has written, including those of a write in progress. */
  get writtenBytes(): number {
    return this.#socket['_handle']?.bytesWritten ?? 0
  }
  /** The bytes that the kernel has accepted. */
  get sentBytes(): number {
    return (this.#tcp?.bytesWritten ?? 0) - this.unsentBytes
  }
  /** The bytes that wait for room in the kernel's buffer. */
  get unsentBytes(): number {
    return this.#tcp?.writeQueueSize ?? 0
  }

  /** Returns false if the socket is already reading. */
  startReading(): boolean {
    return this.#socket['_handle']?.readStart() === 0
  }

  stopReading(): void {
    this.#socket['_handle']?.readStop()
  }
}

/**
 * Like `sendMessage`, for the message that consists of `head` and `bulk`, but does not copy `bulk`. The caller must have
 * checked the size. If the write fails, the stream closes and `done` is not called.
 */
export function sendWithoutCopy(
  call: ServerInterceptingCallInterface,
  head: Uint8Array,
  bulk: Uint8Array,
  done: () => void
): void {
  const { stream } = internalsOf(call)
  if (!stream.writable) return
  // This does nothing if the headers have already been sent.
  call.sendMetadata(new Metadata())
  const start = Buffer.allocUnsafe(FRAME_BYTES + head.length)
  start[0] = 0
  start.writeUInt32BE(head.length + bulk.length, 1)
  start.set(head, FRAME_BYTES)
  stream.cork()
  stream.write(start)
  stream.write(bulk, (error) => {
    // A destroyed stream reports no error, although the socket may still be reading `bulk`.
    if (!error && !stream.destroyed) done()
  })
  stream.uncork()
}
