// The client side of a stream on a direct connection.

import { status } from '@grpc/grpc-js'

import { free } from '../base/free.ts'
import { NetworkError, type Method } from '../ports.ts'
import { CallStream } from './call-stream.ts'
import { dialSocket, type DialOptions } from './dial.ts'
import { frameKind, OPEN_BYTES_MAX } from './direct-frames.ts'
import { INFLIGHT_BYTES_MAX, DirectConnection } from './direct-connection.ts'
import { isMisdirected, statusFromText, streamErrorOfStatus } from './grpc-status.ts'
import { after } from './time.ts'
import { distrustAddress } from './name-resolution.ts'
import { withRecipient } from './recipient-codec.ts'

export interface DirectStreamOptions extends Pick<DialOptions, 'certificates'> {
  /** The value of the `authorization` header. */
  readonly authorization?: string | undefined
  readonly maxMessageBytes: number
  /** How long to wait for the server to respond to the first frame. */
  readonly openTimeoutMs: number
  /**
   * Called if the server accepts the connection but does not support this stream on it. The server either rejected the
   * stream explicitly or closed the connection without responding.
   */
  readonly onUnsupported: (how: 'rejected' | 'silent') => void
  /** Called when the connection has closed. */
  readonly onClose: () => void
}

export interface DirectStream<Req, Res> {
  readonly stream: CallStream<Req, Res>
  close(reason: string): void
}

type Target = Pick<Method<never, never>, 'path' | 'recipient'>

function openingText({ path, recipient }: Target, address: string, authorization: string | undefined): string {
  return [path, withRecipient(address, recipient), ...(authorization === undefined ? [] : [authorization])].join(' ')
}

/** True if the first frame has room for the credentials. Long ones, including most JWTs, do not fit. */
export function fitsFirstFrame(method: Target, address: string, authorization: string | undefined): boolean {
  return Buffer.byteLength(openingText(method, address, authorization)) <= OPEN_BYTES_MAX
}

/** Opens a stream on a new direct connection. `address` must be valid. */
export function openDirect<Req, Res>(
  address: string,
  method: Method<Req, Res>,
  options: DirectStreamOptions
): DirectStream<Req, Res> {
  const { path } = method
  /**
   * True while the socket is connected but no frame has arrived. If the server closes the connection in this state, it
   * does not support direct connections.
   */
  let silent = false
  const socket = dialSocket(
    address,
    { certificates: options.certificates },
    {
      nextBuffer: (reusable) => connection.nextBuffer(reusable),
      receive: (bytes) => {
        connection.receive(bytes)
      }
    },
    () => {
      silent = true
    }
  )
  const cancelOpenTimeout = after(options.openTimeoutMs, () => {
    connection.destroy(`${address} did not respond within ${options.openTimeoutMs} ms`)
  })
  const connection = new DirectConnection(
    socket,
    options.maxMessageBytes,
    {
      alive: () => {
        silent = false
        cancelOpenTimeout()
      },
      message: (bytes) => {
        stream.received(bytes)
      },
      end: () => {
        stream.peerEnded()
        stream.closed(undefined)
        connection.end()
      },
      failure: (bytes) => {
        const failure = statusFromText(bytes.toString())
        if (failure.code === status.UNIMPLEMENTED) options.onUnsupported('rejected')
        if (isMisdirected(failure)) distrustAddress(address, socket.remoteAddress)
        stream.closed(streamErrorOfStatus(failure, path))
        connection.end()
      },
      close: (reason) => {
        cancelOpenTimeout()
        if (silent) options.onUnsupported('silent')
        options.onClose()
        stream.closed(new NetworkError('UNAVAILABLE', `${path}: ${address}: ${reason}`))
      }
    },
    openingText(method, address, options.authorization)
  )
  const stream = new CallStream<Req, Res>(
    {
      maxMessageBytes: options.maxMessageBytes,
      windowBytes: INFLIGHT_BYTES_MAX,
      write: (parts, done) => {
        connection.send(frameKind.message, parts, done)
      },
      read: () => {
        connection.read()
      },
      release: free,
      finish: () => {
        connection.send(frameKind.end, [])
      },
      abort: () => {
        silent = false
        connection.send(frameKind.failure, [])
        connection.end()
      },
      handlerFailed: (error) => {
        queueMicrotask(() => {
          throw error
        })
      }
    },
    {
      path,
      encode: (message) => [method.encodeRequest(message)],
      decode: (bytes) => method.decodeResponse(bytes)
    }
  )
  const close = (reason: string) => {
    silent = false
    connection.destroy(reason)
  }
  return { stream, close }
}
