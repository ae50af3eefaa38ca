// Accesses the private fields of a grpc-js server call, for what its public interface cannot do. The tests of streams,
// TLS and the memory budget fail if these fields change.

import { Metadata, type ServerInterceptingCallInterface } from '@grpc/grpc-js'

/** The size of the header that precedes each gRPC message: a compression flag and the length. */
export const FRAME_BYTES = 5

interface CallInternals {
  readonly stream: {
    /** The connection. It is undefined once the stream has been destroyed. */
    readonly session: { destroy(): void } | undefined
    readonly writable: boolean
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
    if (!error) done()
  })
  stream.uncork()
}
