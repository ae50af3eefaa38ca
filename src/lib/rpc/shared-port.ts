// Serves direct connections on the same port as gRPC. The first byte of a connection determines its protocol.

import { status } from '@grpc/grpc-js'

import type { MemoryBudget } from '../base/memory/memory-budget.ts'
import type { ErrorBoundary } from '../error-boundary.ts'
import { onBorrowedData } from '../os/socket-reads.ts'
import type { Socket, SocketListener } from '../os/sockets.ts'
import { verifiedName, verifiedNames } from '../os/tls-server.ts'
import type { Handler, NodeIdentity } from '../ports.ts'
import { peerOf, type ConnectionLimits } from './connection-limits.ts'
import { isNodeMethod, type DecodeQueue } from './decode-queue.ts'
import { IncomingCall } from './incoming-call.ts'
import { IncomingStream } from './incoming-stream.ts'
import { frameKind } from './direct-frames.ts'
import type { DirectMethods } from './direct-methods.ts'
import { INFLIGHT_BYTES_MAX, DirectConnection } from './direct-connection.ts'
import type { ErrorResponses } from './call-errors.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { statusOfMismatch, statusToText, type PartialStatus } from './grpc-status.ts'
import { methods } from './protos.ts'
import { splitRecipient } from './recipient-codec.ts'
import { findMismatch } from './recipient.ts'

/** How long a client may take to send its first byte. */
const FIRST_BYTE_MS = 10_000
/** A worker's handler may block for as long as its lock lasts. The worker's session applies the group's own limit. */
const WORKER_SILENCE_MS = 3_600_000

export interface SharedPortDependencies {
  /** The handlers, keyed by method path. */
  readonly handlers: ReadonlyMap<string, Handler>
  readonly direct: DirectMethods
  readonly maxMessageBytes: number
  readonly maxRequestBytes: number
  readonly errors: ErrorResponses
  readonly tls: ServerTls | undefined
  readonly connections: ConnectionLimits
  readonly decodeQueue: DecodeQueue
  readonly memory: MemoryBudget | undefined
  readonly identity: (() => NodeIdentity) | undefined
  /** Receives every connection that is not a direct connection. */
  readonly onHttp2: (socket: Socket, boundary: ErrorBoundary) => void
}

type Listening = Pick<SocketListener, 'listening'>

/** Returns the connection handler for a listener. After the listener closes, open connections cannot start a stream. */
export function sharedPort(deps: SharedPortDependencies): (socket: Socket, listener: Listening) => void {
  return (socket, listener) => {
    const drop = () => {
      socket.destroy()
    }
    socket.setTimeout(FIRST_BYTE_MS, drop)
    socket.on('error', drop)
    if (!deps.connections.admit(socket)) return
    const boundary = deps.errors.boundary('connection', drop)
    socket.once(
      'readable',
      boundary.guard(() => {
        const first = socket.read() as Buffer | null
        if (first === null || !listener.listening) return drop()
        socket.setTimeout(0, drop)
        socket.unshift(first)
        if (first[0] === frameKind.open) serve(socket, listener, deps, boundary)
        else deps.onHttp2(socket, boundary)
      })
    )
  }
}

function serve(socket: Socket, listener: Listening, deps: SharedPortDependencies, boundary: ErrorBoundary): void {
  let stream: IncomingStream | undefined
  let isOpened = false
  const connection = new DirectConnection(socket, deps.maxRequestBytes, {
    open: (text) => {
      if (isOpened) return
      isOpened = true
      // Stop reading until the handler has authenticated the caller.
      connection.hold()
      if (listener.listening) stream = open(text, socket, connection, deps)
      else connection.destroy('the server is shutting down')
    },
    message: (bytes) => {
      stream?.received(bytes)
    },
    end: () => {
      stream?.peerEnded()
    },
    failure: () => {
      stream?.disconnect('the client aborted the stream', 'CANCELLED')
      connection.end()
    },
    oversize: (reason) => {
      reject(connection, { code: status.RESOURCE_EXHAUSTED, details: reason })
    },
    close: boundary.guard((reason) => {
      stream?.disconnect(reason)
    })
  })
  onBorrowedData(
    socket,
    boundary.guard((bytes) => {
      connection.receive(bytes)
    })
  )
}

function reject(connection: DirectConnection, rejection: PartialStatus): void {
  connection.send(frameKind.failure, [Buffer.from(statusToText(rejection))])
  connection.discardInput()
  connection.end()
}

/**
 * Starts the stream requested by a first frame, or rejects it and returns undefined. `text` contains the method path,
 * the address that the client connected to with the recipient, and optionally the value of the `authorization` header.
 */
function open(
  text: string,
  socket: Socket,
  connection: DirectConnection,
  deps: SharedPortDependencies
): IncomingStream | undefined {
  const { maxMessageBytes, direct, errors, handlers } = deps
  const [path = '', target = '', ...authorization] = text.split(' ')
  const { address: dialled, recipient } = splitRecipient(target)
  const mismatch = deps.identity && findMismatch(recipient, path, deps.identity())
  if (mismatch !== undefined) {
    reject(connection, statusOfMismatch(mismatch, path))
    return undefined
  }
  const handler = handlers.get(path)
  const encode = direct.get(path)
  if (handler?.kind !== 'stream' || encode === undefined) {
    reject(connection, {
      code: status.UNIMPLEMENTED,
      details: `${path} is not available on direct connections, which bypass gRPC`
    })
    return undefined
  }
  const caller = new IncomingCall(
    {
      getPeer: () => `${socket.remoteAddress}:${socket.remotePort}`,
      getHost: () => dialled,
      getDeadline: () => Infinity
    },
    { node: () => nodeOf(deps.tls, () => verifiedNames(socket)), certificate: () => verifiedName(socket, deps.tls) }
  )
  if (authorization.length > 0) caller.authorization = authorization.join(' ')
  const stream = new IncomingStream(handler, caller, errors, {
    encode: encode as (message: unknown) => readonly Uint8Array[],
    decodeQueue: deps.decodeQueue,
    memory: deps.memory === undefined || isNodeMethod(path) ? undefined : connection.meter(deps.memory, caller.peer),
    maxMessageBytes,
    windowBytes: INFLIGHT_BYTES_MAX,
    reject: (rejection) => {
      reject(connection, rejection)
    },
    write: (parts, done) => {
      // A response shows that the caller is authenticated, and that its session has started.
      if (path === methods.queues.work.path) connection.allowSilence(WORKER_SILENCE_MS)
      connection.send(frameKind.message, parts, done)
    },
    read: () => {
      connection.read()
    },
    finish: () => {
      connection.send(frameKind.end, [])
    },
    abort: (code, details) => {
      reject(connection, code === status.INVALID_ARGUMENT ? errors.malformed(details, path) : { code, details })
    }
  })
  stream.run(deps.connections.find(peerOf(socket)))
  return stream
}
