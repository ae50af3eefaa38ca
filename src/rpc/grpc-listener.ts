// The server's side of the Network port: handlers on a gRPC server, with the standard health and reflection services.

import {
  Metadata, Server, ServerCredentials, ServerInterceptingCall, status, type handleUnaryCall, type ServerInterceptor,
  type StatusObject
} from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import { noop } from '../base/async.ts'
import { certificateUser } from '../os/certificate-identity.ts'
import { listenForSockets, type SocketListener } from '../os/sockets.ts'
import type { Handler, Listener, Method, Ports } from '../ports.ts'
import { asBuffer } from './call-stream.ts'
import { addHealth, HEALTH_SERVICE } from './health.ts'
import { defaultDeadlineMs, IncomingCall, type Identity } from './incoming-call.ts'
import { IncomingStream, type StreamHandler } from './incoming-stream.ts'
import { sharedPort } from './shared-port.ts'
import type { DirectMethods } from './direct-methods.ts'
import { addReflection } from './reflection.ts'
import { ErrorResponses } from './error-responses.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { after, soon } from './time.ts'

const KEEPALIVE_MS = 10_000
/** Most bytes of a stream in flight: enough to fill packets, and little memory when the client is slow. */
const INFLIGHT_BYTES_MAX = 256 * 1024

export interface ListenerOptions {
  /** Largest message sent. */
  readonly maxMessageBytes: number
  /** Largest message accepted. */
  readonly maxRequestBytes: number
  readonly onInternalError: Ports['onInternalError']
  /** The streams that are also served on direct connections. */
  readonly direct: DirectMethods
  readonly tls: ServerTls | undefined
}

/** Rejects with NetworkError. */
export async function listenGrpc(
  address: string, handlers: readonly Handler[], options: ListenerOptions): Promise<Listener> {
  const errors = new ErrorResponses(options.onInternalError)
  const { tls } = options
  const streams = new Map<string, StreamHandler>()
  const server = new Server({
    'grpc.max_receive_message_length': options.maxRequestBytes,
    'grpc.max_send_message_length': options.maxMessageBytes,
    'grpc.keepalive_time_ms': KEEPALIVE_MS,
    'grpc.keepalive_timeout_ms': KEEPALIVE_MS,
    interceptors: [interceptor(streams, options, errors)]
  })
  for (const handler of handlers) {
    if (handler.kind === 'unary') serveUnary(server, handler, errors, tls)
    else serveStream(server, handler, streams)
  }
  const services = [...new Set(handlers.map(({ method }) => serviceOf(method.path)))]
  const setServing = addHealth(server, services)
  addReflection(server, [...services, HEALTH_SERVICE])
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure())
  const { maxMessageBytes, maxRequestBytes, direct } = options
  const sockets = await listenForSockets(address, sharedPort({
    streams, direct, maxMessageBytes, maxRequestBytes, errors, tls,
    other: (socket) => { injector.injectConnection(socket) } }), { tls }).catch((error: unknown) => {
    server.forceShutdown()
    throw error
  })
  return { address: sockets.address, setServing, close: (graceMs) => close(server, sockets, graceMs) }
}

/** `weir.v1.Data` of `/weir.v1.Data/Produce` */
function serviceOf(path: string): string {
  return path.slice(1, path.indexOf('/', 1))
}

async function close(server: Server, sockets: SocketListener, graceMs: number): Promise<void> {
  server.tryShutdown(noop)
  await sockets.close(graceMs)
  server.forceShutdown()
}

// ---- unary ------------------------------------------------------------------------------------------------

const same = (bytes: Buffer): Buffer => bytes

function identityOf(call: Pick<ServerCall, 'getAuthContext'>, tls: ServerTls | undefined): Identity {
  // Undefined unless the certificate was verified.
  const certificate = () => call.getAuthContext().sslPeerCertificate
  return {
    node: () => nodeOf(tls, () => certificate()?.subjectaltname),
    certificate: () => certificateUser(certificate(), tls?.principalMapping) }
}

function serveUnary(
  server: Server, handler: Handler & { readonly kind: 'unary' }, errors: ErrorResponses, tls: ServerTls | undefined
): void {
  const { path } = handler.method
  const serve: handleUnaryCall<Buffer, Buffer> = (call, callback) => {
    const caller = new IncomingCall(call, identityOf(call, tls), defaultDeadlineMs(path), call.metadata)
    let stopAlarm = noop
    let open = true
    const reply = ({ response, refused }: Answer) => {
      if (!open) return
      open = false
      stopAlarm()
      caller.answered()
      callback(refused, response)
    }
    call.on('cancelled', () => {
      stopAlarm()
      caller.gone()
    })
    // gRPC itself enforces the deadlines that clients set.
    if (call.getDeadline() === Infinity) {
      stopAlarm = after(caller.timeoutMs, () => {
        caller.gone()
        reply({ refused: errors.timedOut(path, caller.timeoutMs) })
      })
    }
    void answer(handler, call.request, caller, errors).then(reply)
  }
  const isNew = server.register(path, serve, same, same, 'unary')
  assert(isNew, `${path} has two handlers`)
}

interface Answer { readonly response?: Buffer; readonly refused: StatusObject | null }

async function answer(
  handler: Handler & { readonly kind: 'unary' }, bytes: Buffer, caller: IncomingCall, errors: ErrorResponses
): Promise<Answer> {
  const method = handler.method as unknown as Method<unknown, unknown>
  const run = handler.run as unknown as (request: unknown, caller: IncomingCall) => Promise<unknown>
  let request: unknown
  try {
    request = method.decodeRequest(bytes)
  } catch (error) {
    return { refused: errors.ofDecoding(error, method.path) }
  }
  try {
    return { response: asBuffer(method.encodeResponse(await run(request, caller))), refused: null }
  } catch (error) {
    return { refused: errors.of(error, method.path) }
  }
}

// ---- streams ----------------------------------------------------------------------------------------------

type ServerCall = Parameters<ServerInterceptor>[1]

function serveStream(server: Server, handler: StreamHandler, streams: Map<string, StreamHandler>): void {
  const { path } = handler.method
  // Never runs: the interceptor takes over the call before.
  const isNew = server.register(path, () => {}, same, same, 'bidi')
  assert(isNew, `${path} has two handlers`)
  streams.set(path, handler)
}

/** Handles streams on the call itself, because gRPC's own stream object writes only one message at a time. */
function interceptor(
  streams: ReadonlyMap<string, StreamHandler>, options: ListenerOptions, errors: ErrorResponses): ServerInterceptor {
  return (method, call) => {
    const handler = streams.get(method.path)
    return handler === undefined ? new ServerInterceptingCall(call)
      : new TakenOver(call, () => { runStream(handler, call, options, errors) })
  }
}

class TakenOver extends ServerInterceptingCall {
  readonly #run: () => void

  constructor(call: ServerCall, run: () => void) {
    super(call)
    this.#run = run
  }

  override start(): void {
    this.#run()
  }
}

function runStream(
  handler: StreamHandler, call: ServerCall, { maxMessageBytes, tls }: ListenerOptions, errors: ErrorResponses): void {
  const { path } = handler.method
  const caller = new IncomingCall(call, identityOf(call, tls))
  const stream = new IncomingStream(handler, caller, errors, {
    maxMessageBytes,
    windowBytes: INFLIGHT_BYTES_MAX,
    write: ([bytes], done) => { call.sendMessage(asBuffer(bytes!), done) },
    read: () => { call.startRead() },
    // A gRPC server cannot half-close, so this ends the call for both sides.
    finish: () => { call.sendStatus({ code: status.OK, details: 'OK' }) },
    abort: (code, reason) => {
      call.sendStatus(code === status.INVALID_ARGUMENT ? errors.malformed(reason, path) : { code, details: reason })
    },
    refuse: (how) => { call.sendStatus(how) }
  })
  call.start({
    onReceiveMetadata: (metadata) => {
      caller.takeAuthorization(metadata)
      // Send the metadata at once, so that the client knows that the stream was accepted.
      call.sendMetadata(new Metadata())
      stream.run()
    },
    onReceiveMessage: (message: Buffer) => { stream.received(message) },
    onReceiveHalfClose: () => {
      // When a Node.js client cancels, an end arrives right before the reset. Delay the end, so that the reset wins.
      soon(() => { stream.peerEnded() })
    },
    onCancel: () => { stream.gone(`${caller.peer} cancelled the stream, or its connection broke`) }
  })
}
