// The server side of the Network port. Serves handlers over gRPC, along with the health and reflection services.

import {
  Metadata,
  Server,
  ServerCredentials,
  ServerInterceptingCall,
  status,
  type ServerInterceptor,
  type StatusObject
} from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import { noop } from '../base/async.ts'
import type { MemoryBudget } from '../base/memory/memory-budget.ts'
import type { Lease } from '../base/memory/memory-pool.ts'
import type { TransferMemory } from '../base/memory/transfer-memory.ts'
import { isRecordsMethod } from '../base/records-service.ts'
import { certificateUser } from '../os/certificate-identity.ts'
import { listenForSockets, type SocketListener } from '../os/sockets.ts'
import type { ErrorBoundary } from '../error-boundary.ts'
import type { Handler, Listener, Method, NodeIdentity, Ports, Timer } from '../ports.ts'
import { http2ServerOf, interceptStatus, internalsOf, sendWithoutCopy } from './call-internals.ts'
import { asBuffer } from './call-stream.ts'
import { ConnectionLimits, type LimitedConnection, type ListenerLimits } from './connection-limits.ts'
import { DecodeQueue, isNodeMethod } from './decode-queue.ts'
import { statusDetails } from './grpc-status.ts'
import { addHealth, HEALTH_SERVICE } from './health-service.ts'
import { Http2Connections } from './http2-connections.ts'
import { defaultDeadlineMs, IncomingCall, type CertificateIdentity } from './incoming-call.ts'
import { IncomingStream, type StreamHandler } from './incoming-stream.ts'
import { BULK_BYTES } from './message-parts.ts'
import { checkRecipient, MISDIRECTED_PATH, rejectionOf } from './misdirected-calls.ts'
import { limitPublicCall } from './public-calls.ts'
import type { WithEncodedRecords } from './record-encoder.ts'
import { sharedPort } from './shared-port.ts'
import { runStepsYielding } from './steps.ts'
import type { DirectMethods } from './direct-methods.ts'
import { addReflection } from './reflection.ts'
import { ErrorResponses } from './call-errors.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { normalizeTimeout } from './timeout-header.ts'
import { meterCall } from './call-memory.ts'

/**
 * The maximum number of bytes per stream that the kernel has not accepted yet, so distance does not matter. The limit is
 * high enough to fill network packets, and low enough that a slow client ties up little memory.
 */
const INFLIGHT_BYTES_MAX = 256 * 1024
/**
 * If a request is larger than this, its response is encoded incrementally. Such a request may contain long names that
 * are repeated in the response.
 */
const LARGE_REQUEST_BYTES = 4 * 1024 * 1024
/** A client that has sent no message for this long is taken to wait for the response headers, as tonic's callers do. */
const FIRST_MESSAGE_MS = 1_000

export interface ListenerOptions {
  /** The maximum size of an outgoing message. */
  readonly maxMessageBytes: number
  /** The maximum size of an incoming message. */
  readonly maxRequestBytes: number
  readonly onInternalError: Ports['onInternalError']
  /** The streams that are also served on direct connections. */
  readonly direct: DirectMethods
  readonly tls: ServerTls | undefined
  readonly limits: ListenerLimits
  readonly memory?: MemoryBudget | undefined
  readonly identity?: (() => NodeIdentity) | undefined
}

/** Starts a gRPC server on `address`. Rejects with NetworkError if the address cannot be bound. */
export async function listenGrpc(
  address: string,
  handlers: readonly Handler[],
  options: ListenerOptions
): Promise<Listener> {
  const errors = new ErrorResponses(options.onInternalError)
  const { identity, tls } = options
  const byPath = new Map(handlers.map((handler) => [handler.method.path, handler]))
  const connections = new ConnectionLimits(options.limits, tls)
  const decodeQueue = new DecodeQueue()
  const server = new Server({
    'grpc.max_receive_message_length': options.maxRequestBytes,
    'grpc.max_send_message_length': options.maxMessageBytes,
    'grpc.max_concurrent_streams': options.limits.streams,
    // Nothing reads these statistics, which are updated for every call and message.
    'grpc.enable_channelz': 0,
    interceptors: [interceptor(byPath, connections, { options, errors, decodeQueue })]
  })
  for (const {
    kind,
    method: { path }
  } of handlers) {
    // The registered function never runs, because the interceptor handles the call first.
    const isNew = server.register(path, noop, passThrough, passThrough, kind === 'unary' ? 'unary' : 'bidi')
    assert(isNew, `duplicate handler for ${path}`)
  }
  server.register(MISDIRECTED_PATH, noop, passThrough, passThrough, 'bidi')
  const services = [...new Set(handlers.map(({ method }) => serviceOf(method.path)))]
  const setServing = addHealth(server, services)
  addReflection(server, [...services, HEALTH_SERVICE], errors)
  server.createConnectionInjector(ServerCredentials.createInsecure())
  const http2Server = http2ServerOf(server).prependListener('stream', (stream, headers) => {
    normalizeTimeout(headers, byPath.get(headers[':path'] ?? '')?.kind === 'unary')
    if (identity !== undefined) checkRecipient(stream, headers, identity())
  })
  const http2 = new Http2Connections({ server: http2Server, limits: connections, memory: options.memory })
  const { maxMessageBytes, maxRequestBytes, direct } = options
  const sockets = await listenForSockets(
    address,
    sharedPort({
      handlers: byPath,
      direct,
      maxMessageBytes,
      maxRequestBytes,
      errors,
      tls,
      connections,
      decodeQueue,
      memory: options.memory,
      identity,
      onHttp2: (socket, boundary) => {
        http2.accept(socket, boundary)
      }
    }),
    { tls }
  ).catch((error: unknown) => {
    server.forceShutdown()
    throw error
  })
  return { address: sockets.address, setServing, close: (graceMs) => close(server, sockets, graceMs) }
}

/** Returns the service of a method path, such as `weir.v1.Data` for `/weir.v1.Data/Produce`. */
function serviceOf(path: string): string {
  return path.slice(1, path.indexOf('/', 1))
}

async function close(server: Server, sockets: SocketListener, graceMs: number): Promise<void> {
  server.tryShutdown(noop)
  await sockets.close(graceMs)
  server.forceShutdown()
}

// ---- calls ------------------------------------------------------------------------------------------------

type ServerCall = Parameters<ServerInterceptor>[1]

interface ListenerContext {
  readonly options: ListenerOptions
  readonly errors: ErrorResponses
  readonly decodeQueue: DecodeQueue
}

interface CallContext extends ListenerContext {
  readonly boundary: ErrorBoundary
  readonly connection: LimitedConnection | undefined
  readonly memory: TransferMemory | undefined
}

/**
 * Returns an interceptor that runs handlers directly on the call. The regular grpc-js API would read a unary request
 * before the caller is authenticated, and its stream object writes only one message at a time.
 */
function interceptor(
  handlers: ReadonlyMap<string, Handler>,
  connections: ConnectionLimits,
  { decodeQueue, errors, options }: ListenerContext
): ServerInterceptor {
  return (method, call) => {
    if (method.path === MISDIRECTED_PATH) {
      const rejection = rejectionOf(call) ?? { code: status.UNIMPLEMENTED, details: `${method.path} is not a method` }
      return new InterceptedCall(call, () => call.sendStatus(rejection))
    }
    const handler = handlers.get(method.path)
    const connection = connections.find(call.getPeer())
    interceptStatus(call, withAcceptedEncodings)
    if (handler === undefined) return limitPublicCall(call, connection)
    const boundary = errors.boundary(method.path, (rejection) => {
      call.sendStatus(rejection)
    })
    return new InterceptedCall(
      call,
      boundary.guard(() => {
        const memory =
          options.memory === undefined || isNodeMethod(method.path) ? undefined : meterCall(options.memory, call)
        const context = { boundary, connection, memory, options, errors, decodeQueue }
        if (handler.kind === 'unary') runUnary(handler, call, context)
        else runStream(handler, call, context)
      })
    )
  }
}

/** grpc-js rejects an unknown compression as UNIMPLEMENTED, but omits the alternatives, which the protocol requires. */
function withAcceptedEncodings(ended: Parameters<ServerCall['sendStatus']>[0]): typeof ended {
  if (ended.code !== status.UNIMPLEMENTED) return ended
  const metadata = ended.metadata?.clone() ?? new Metadata()
  metadata.set('grpc-accept-encoding', 'identity,deflate,gzip')
  return { ...ended, metadata }
}

class InterceptedCall extends ServerInterceptingCall {
  readonly #run: () => void

  constructor(call: ServerCall, run: () => void) {
    super(call)
    this.#run = run
  }

  override start(): void {
    this.#run()
  }
}

function startCall(call: ServerCall, boundary: ErrorBoundary, listener: Parameters<ServerCall['start']>[0]): void {
  call.start({
    onReceiveMetadata: boundary.guard((metadata) => {
      listener.onReceiveMetadata(metadata)
    }),
    onReceiveMessage: boundary.guard((message: Buffer) => {
      listener.onReceiveMessage(message)
    }),
    onReceiveHalfClose: boundary.guard(() => {
      listener.onReceiveHalfClose()
    }),
    onCancel: boundary.guard(() => {
      listener.onCancel()
    })
  })
}

// ---- unary ------------------------------------------------------------------------------------------------

const NO_BYTES = Buffer.alloc(0)
const passThrough = (bytes: Buffer): Buffer => bytes

/** Parsing a certificate is expensive, so it is done once for each connection. */
const identityBySession = new WeakMap<object, CertificateIdentity>()

function identityOf(call: ServerCall, tls: ServerTls | undefined): CertificateIdentity {
  const { session } = internalsOf(call).stream
  const known = session && identityBySession.get(session)
  if (known !== undefined) return known
  // grpc-js provides the peer certificate only if it was verified.
  const certificate = call.getAuthContext().sslPeerCertificate
  const names = certificate?.subjectaltname
  const user = certificateUser(certificate, tls?.principalMapping)
  const identity = { node: () => nodeOf(tls, () => names), certificate: () => user }
  if (session !== undefined) identityBySession.set(session, identity)
  return identity
}

/** Handles a unary call. The request is read only after the caller has been authenticated. */
function runUnary(
  handler: Handler & { readonly kind: 'unary' },
  call: ServerCall,
  { boundary, connection, decodeQueue, errors, memory, options }: CallContext
): void {
  const method = handler.method as unknown as Method<unknown, unknown>
  const { path } = method
  let caller: IncomingCall | undefined
  let request: Buffer | undefined
  let deadline: Timer | undefined
  const cancelDeadline = () => {
    if (deadline !== undefined) boundary.cancel(deadline)
  }
  let open = true
  let cancelDecode = noop
  /** The lease of the request until its handler starts. A handler may outlive the call. */
  let lease: Lease | undefined
  const reply = ({ response, error: refused }: UnaryResult) => {
    if (!open) return
    open = false
    cancelDeadline()
    caller?.complete()
    if (refused !== null) return call.sendStatus(refused)
    const finish = () => call.sendStatus({ code: status.OK, details: 'OK' })
    call.sendMessage(response, memory?.sending([response!], finish) ?? finish)
  }
  const rejectMessageCount = () => {
    reply({
      error: {
        code: status.UNIMPLEMENTED,
        details: `${path} expects exactly one request message`,
        metadata: new Metadata()
      }
    })
  }
  startCall(call, boundary, {
    onReceiveMetadata: (metadata) => {
      caller = new IncomingCall(call, identityOf(call, options.tls), defaultDeadlineMs(path), metadata)
      caller.memory = memory?.client
      // grpc-js enforces client deadlines, so a timer is needed only for the default deadline.
      if (call.getDeadline() === Infinity) {
        const { timeoutMs } = caller
        deadline = boundary.after(timeoutMs, () => {
          caller?.abort()
          reply({ error: errors.timedOut(path, timeoutMs) })
        })
      }
      if (caller.node === undefined || handler.authenticate === undefined) return call.startRead()
      boundary.spawn(
        handler.authenticate(caller).then(
          () => {
            connection?.authenticated()
            call.startRead()
          },
          (error: unknown) => {
            reply({ error: errors.fromError(error, path) })
          }
        )
      )
    },
    onReceiveMessage: (message: Buffer) => {
      if (request !== undefined) return rejectMessageCount()
      request = message
      if (open) lease = memory?.received(message.length)
      call.startRead()
    },
    onReceiveHalfClose: () => {
      if (request === undefined) return rejectMessageCount()
      if (!open || caller === undefined) return
      const isLarge = request.length > LARGE_REQUEST_BYTES
      cancelDecode = decodeQueue.decode(caller.peer, method, request, {
        decoded: (message) => {
          const held = lease
          lease = undefined
          request = NO_BYTES
          boundary.spawn(invokeHandler(handler, message, isLarge, caller!, errors, held).then(reply))
        },
        failed: boundary.guard((error) => {
          reply({ error: errors.fromDecodingError(error, path) })
        })
      })
    },
    onCancel: () => {
      cancelDeadline()
      cancelDecode()
      open = false
      lease?.release()
      caller?.abort()
    }
  })
}

interface UnaryResult {
  readonly response?: Buffer
  readonly error: StatusObject | null
}

async function invokeHandler(
  handler: Handler & { readonly kind: 'unary' },
  request: unknown,
  isLarge: boolean,
  caller: IncomingCall,
  errors: ErrorResponses,
  lease: Lease | undefined
): Promise<UnaryResult> {
  const method = handler.method as unknown as Method<unknown, unknown>
  const run = handler.run as unknown as (request: unknown, caller: IncomingCall) => Promise<unknown>
  try {
    const response = await run(request, caller)
    const steps = method.inSteps?.encodeResponse(response, isLarge)
    const bytes = steps === undefined ? method.encodeResponse(response) : await runStepsYielding(steps)
    return { response: asBuffer(bytes), error: null }
  } catch (error) {
    return { error: errors.fromError(error, method.path) }
  } finally {
    lease?.release()
  }
}

// ---- streams ----------------------------------------------------------------------------------------------

/** Encodes a response. If it has many encoded records, they follow as a second part, which saves three copies. */
function encodeParts(method: Method<unknown, unknown>, message: WithEncodedRecords): Uint8Array[] {
  const { encodedRecords } = message
  return encodedRecords === undefined || encodedRecords.length < BULK_BYTES
    ? [method.encodeResponse(message)]
    : [method.encodeResponse({ ...message, encodedRecords: undefined }), encodedRecords]
}

function runStream(
  handler: StreamHandler,
  call: ServerCall,
  { boundary, connection, decodeQueue, errors, memory, options }: CallContext
): void {
  const { maxMessageBytes, tls } = options
  const { path } = handler.method
  const caller = new IncomingCall(call, identityOf(call, tls))
  // After a deadline or an invalid request, grpc-js reports the end of the call only when the client has read everything.
  // A write in between would keep the status from being sent.
  const sendStatus = interceptStatus(call, (ended) => {
    queueMicrotask(boundary.guard(() => stream.disconnect(ended.details)))
    return ended
  })
  let headersTimer: Timer | undefined
  const cancelHeadersTimer = () => {
    if (headersTimer !== undefined) boundary.cancel(headersTimer)
    headersTimer = undefined
  }
  const stream: IncomingStream = new IncomingStream(handler, caller, errors, {
    maxMessageBytes,
    decodeQueue,
    memory,
    windowBytes: INFLIGHT_BYTES_MAX,
    encode: (message) => encodeParts(handler.method, message as WithEncodedRecords),
    write: ([head, records], done) => {
      if (records === undefined) call.sendMessage(asBuffer(head!), done)
      else sendWithoutCopy(call, head!, records, done)
    },
    read: () => {
      call.startRead()
    },
    // A gRPC server cannot half-close, so this ends the call in both directions.
    finish: () => {
      sendStatus({ code: status.OK, details: 'OK' })
    },
    abort: (code, reason) => {
      sendStatus(
        code === status.INVALID_ARGUMENT ? errors.malformed(reason, path) : { code, details: statusDetails(reason) }
      )
    },
    reject: (rejection) => {
      sendStatus(rejection)
    }
  })
  startCall(call, boundary, {
    onReceiveMetadata: (metadata) => {
      caller.readAuthorization(metadata)
      // Send the metadata immediately, so that the client knows that the stream was accepted. This rules out
      // retries by a gRPC retry policy, so `Records` sends it with the first response instead, unless the client
      // seems to wait for it.
      const sendHeaders = () => call.sendMetadata(new Metadata())
      if (isRecordsMethod(path)) headersTimer = boundary.after(FIRST_MESSAGE_MS, sendHeaders)
      else sendHeaders()
      stream.run(connection)
    },
    onReceiveMessage: (message: Buffer) => {
      cancelHeadersTimer()
      stream.received(message)
    },
    onReceiveHalfClose: () => {
      // When a Node.js client cancels, a half-close arrives just before the reset. Delay the half-close so that the
      // reset is handled first.
      boundary.soon(() => {
        stream.peerEnded()
      })
    },
    onCancel: () => {
      cancelHeadersTimer()
      stream.disconnect(`${caller.peer} canceled the stream or lost its connection`)
    }
  })
}
