// The client side of the Network port. Each peer has its own gRPC channel and connection.

import { Metadata, status, type Channel, type StatusObject } from '@grpc/grpc-js'

import { assert } from '../base/assert.ts'
import {
  NetworkError,
  type ForwardedCaller,
  type Method,
  type MessageStream,
  type Peer,
  type Recipient
} from '../ports.ts'
import { bareHost, parseAddress } from '../base/address.ts'
import { isError } from '../base/realms.ts'
import { asBuffer, CallStream, type StreamTransport, type StreamCodec } from './call-stream.ts'
import { dialChannel, type DialOptions } from './dial.ts'
import type { DirectMethods } from './direct-methods.ts'
import { fitsFirstFrame, openDirect } from './direct-stream.ts'
import { writeForwardedCaller } from './forwarded-caller.ts'
import { errorOfStatus, isMisdirected, streamErrorOfStatus } from './grpc-status.ts'
import { runStepsYielding } from './steps.ts'
import { after, deadlineIn } from './time.ts'
import { distrustAddress } from './name-resolution.ts'
import { writeRecipientHeaders } from './recipient-codec.ts'

/** How long to wait for a peer to accept a stream. */
const OPEN_TIMEOUT_MS = 10_000
const KEEPALIVE_MS = 10_000
const BACKOFF_MS = 50
const BACKOFF_MS_MAX = 500

type ClientCall = ReturnType<Channel['createCall']>

export interface PeerOptions extends DialOptions {
  readonly maxMessageBytes: number
  readonly windowBytes: number
  /** The streams that use direct connections. */
  readonly direct: DirectMethods
}

export class GrpcPeer implements Peer {
  readonly address: string
  readonly #options: PeerOptions
  /** The calls in progress, each with its channel. */
  readonly #calls = new Map<ClientCall, Channel>()
  readonly #direct = new Set<{ close(reason: string): void }>()
  #channel: Channel | undefined
  #closed = false
  /** True if the last direct connection reached an HTTP/2 proxy or an older server, so the next stream uses gRPC. */
  #needsHttp2 = false
  /**
   * The methods for which an older server has rejected a direct connection. Later calls to these methods use gRPC,
   * because trying a direct connection first would delay every reconnect.
   */
  readonly #grpcOnlyPaths = new Set<string>()

  constructor(address: string, options: PeerOptions) {
    this.address = address
    this.#options = options
  }

  call<Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller): Promise<Res> {
    assert(timeoutMs > 0, () => `timeoutMs must be positive, got ${timeoutMs}`)
    const bytes = asBuffer(method.encodeRequest(request))
    const { maxMessageBytes } = this.#options
    if (bytes.length > maxMessageBytes) {
      return Promise.reject(
        new NetworkError(
          'OVERSIZE',
          `${method.path}: a request of ${bytes.length} bytes is ` +
            `larger than maxMessageBytes (${maxMessageBytes}): send smaller requests`
        )
      )
    }
    return new Promise((resolve, reject) => {
      const authorization = method.authorization ?? this.#authorization(method.path)
      if (authorization instanceof NetworkError) return reject(authorization)
      const call = this.#start(method.path, deadlineIn(timeoutMs))
      if (call instanceof NetworkError) return reject(call)
      let response: Buffer | undefined
      const metadata = newMetadata(authorization, method.recipient)
      if (forwarded !== undefined) writeForwardedCaller(metadata, forwarded)
      call.start(metadata, {
        onReceiveMetadata: () => {},
        onReceiveMessage: (message: Buffer) => {
          response = message
          // Read again, because grpc-js does not deliver the call's final status until another read has been started.
          call.startRead()
        },
        onReceiveStatus: (callStatus) => {
          this.#finish(call, callStatus)
          try {
            resolve(decodeResult(method, response, callStatus, forwarded !== undefined))
          } catch (error) {
            reject(error)
          }
        }
      })
      call.startRead()
      call.sendMessageWithContext({}, bytes)
      call.halfClose()
    })
  }

  open<Req, Res>(method: Method<Req, Res>): MessageStream<Req, Res> {
    const codec: StreamCodec<Req, Res> = {
      path: method.path,
      encode: (message) => [method.encodeRequest(message)],
      decode: (bytes) => method.decodeResponse(bytes)
    }
    const authorization = method.authorization ?? this.#authorization(method.path)
    if (authorization instanceof NetworkError) return failedStream(codec, authorization)
    const mayBeDirect =
      !this.#needsHttp2 &&
      !this.#closed &&
      parseAddress(this.address) !== undefined &&
      !this.#grpcOnlyPaths.has(method.path) &&
      fitsFirstFrame(method, this.address, authorization)
    if (mayBeDirect && this.#options.direct.has(method.path)) return this.#openDirect(method, authorization)
    this.#needsHttp2 = false
    const call = this.#start(method.path, Infinity)
    if (call instanceof NetworkError) return failedStream(codec, call)
    const stream = new CallStream(transportOf(call, this.#options.maxMessageBytes), codec)
    const cancelOpenTimeout = after(OPEN_TIMEOUT_MS, () => {
      call.cancelWithStatus(status.UNAVAILABLE, `${this.address} did not respond within ${OPEN_TIMEOUT_MS} ms`)
    })
    call.start(newMetadata(authorization, method.recipient), {
      onReceiveMetadata: cancelOpenTimeout,
      onReceiveMessage: (message: Buffer) => {
        stream.received(message)
      },
      onReceiveStatus: (callStatus) => {
        cancelOpenTimeout()
        this.#finish(call, callStatus)
        if (callStatus.code !== status.OK) return stream.closed(streamErrorOfStatus(callStatus, method.path))
        stream.peerEnded()
        stream.closed(undefined)
      }
    })
    return stream
  }

  /** Returns the `authorization` header. A failure is returned as a NetworkError, which callers retry. */
  #authorization(path: string): string | undefined | NetworkError {
    try {
      return this.#options.authorization?.()
    } catch (error) {
      return new NetworkError('UNAVAILABLE', `${path}: ${(error as Error).message}`, error)
    }
  }

  #openDirect<Req, Res>(method: Method<Req, Res>, authorization: string | undefined): MessageStream<Req, Res> {
    const { certificates, maxMessageBytes } = this.#options
    const direct = openDirect(this.address, method, {
      authorization,
      certificates,
      maxMessageBytes,
      openTimeoutMs: OPEN_TIMEOUT_MS,
      onUnsupported: (how) => {
        if (how === 'rejected') this.#grpcOnlyPaths.add(method.path)
        else this.#needsHttp2 = true
      },
      onClose: () => {
        this.#direct.delete(direct)
      }
    })
    this.#direct.add(direct)
    return direct.stream
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    const reason = `the connection to ${this.address} was closed locally`
    for (const call of this.#calls.keys()) call.cancelWithStatus(status.UNAVAILABLE, reason)
    for (const direct of this.#direct) direct.close(reason)
    this.#channel?.close()
  }

  #start(path: string, deadline: number): ClientCall | NetworkError {
    if (this.#closed)
      return new NetworkError('UNAVAILABLE', `${path}: the connection to ${this.address} was closed locally`)
    if (parseAddress(this.address) === undefined) {
      return new NetworkError('INVALID_ADDRESS', `${path}: invalid address '${this.address}': expected host:port`)
    }
    this.#channel ??= openChannel(this.address, this.#options)
    const call = this.#channel.createCall(path, deadline, null, null, null)
    this.#calls.set(call, this.#channel)
    return call
  }

  /** After a misdirected call, the next call opens a new channel, which resolves the name again. */
  #finish(call: ClientCall, callStatus: StatusObject): void {
    const channel = this.#calls.get(call)
    this.#calls.delete(call)
    if (!isMisdirected(callStatus) || channel !== this.#channel) return
    const peer = call.getPeer()
    distrustAddress(this.address, bareHost(peer.slice(0, peer.lastIndexOf(':'))))
    this.#channel = undefined
    // The calls that the node has accepted can finish.
    channel?.close()
  }
}

function newMetadata(authorization: string | undefined, recipient: Recipient | undefined): Metadata {
  const metadata = new Metadata()
  if (authorization !== undefined) metadata.set('authorization', authorization)
  if (recipient !== undefined) writeRecipientHeaders(metadata, recipient)
  return metadata
}

/** Returns a stream that closes with `error` after the caller has registered its handlers. */
function failedStream<Req, Res>(codec: StreamCodec<Req, Res>, error: NetworkError): MessageStream<Req, Res> {
  const stream = new CallStream(CLOSED_TRANSPORT, codec)
  queueMicrotask(() => {
    stream.closed(error)
  })
  return stream
}

function openChannel(address: string, { certificates, maxMessageBytes, windowBytes }: PeerOptions): Channel {
  return dialChannel(
    address,
    { certificates },
    {
      // Peers do not share connections, so that a closed or stalled connection affects only one peer.
      'grpc.use_local_subchannel_pool': 1,
      'grpc.initial_reconnect_backoff_ms': BACKOFF_MS,
      'grpc.max_reconnect_backoff_ms': BACKOFF_MS_MAX,
      'grpc.keepalive_time_ms': KEEPALIVE_MS,
      'grpc.keepalive_timeout_ms': KEEPALIVE_MS,
      'grpc.max_send_message_length': -1,
      'grpc.max_receive_message_length': maxMessageBytes,
      'grpc-node.flow_control_window': windowBytes,
      // Callers handle retries. Without a retry buffer, a write completes as soon as the transport accepts it.
      'grpc.enable_retries': 0,
      'grpc.per_rpc_retry_buffer_size': 0,
      'grpc.service_config_disable_resolution': 1,
      'grpc.enable_http_proxy': 0
    }
  )
}

/** Decodes the response to a unary call, or throws the call's error. Forwarded responses are decoded incrementally. */
function decodeResult<Req, Res>(
  method: Method<Req, Res>,
  response: Buffer | undefined,
  callStatus: StatusObject,
  isForwarded: boolean
): Res | Promise<Res> {
  if (callStatus.code !== status.OK) throw errorOfStatus(callStatus, method.path)
  if (response === undefined)
    throw new NetworkError('UNAVAILABLE', `${method.path}: the call completed without a response`)
  const fail = (error: unknown): never => {
    if (!isError(error, RangeError)) throw error
    throw new NetworkError('UNAVAILABLE', `${method.path}: malformed response: ${error.message}`, error)
  }
  const steps = isForwarded ? method.inSteps?.decodeResponse(response) : undefined
  try {
    return steps === undefined ? method.decodeResponse(response) : runStepsYielding(steps).catch(fail)
  } catch (error) {
    return fail(error)
  }
}

function transportOf(call: ClientCall, maxMessageBytes: number): StreamTransport {
  return {
    maxMessageBytes,
    // A larger window would have no effect, because the grpc-js client keeps only one message in flight.
    windowBytes: 1,
    write: ([bytes], done) => {
      call.sendMessageWithContext(
        {
          callback: (error) => {
            if (!error) done()
          }
        },
        asBuffer(bytes!)
      )
    },
    read: () => {
      call.startRead()
    },
    finish: () => {
      call.halfClose()
    },
    abort: (code, reason) => {
      call.cancelWithStatus(code, reason)
    },
    handlerFailed: rethrow
  }
}

/** The transport of a stream that could not be opened. */
const CLOSED_TRANSPORT: StreamTransport = {
  maxMessageBytes: Infinity,
  windowBytes: 0,
  write: () => {},
  read: () => {},
  finish: () => {},
  abort: () => {},
  handlerFailed: rethrow
}

/** Rethrows an error outside of grpc-js callbacks, which would swallow it. */
function rethrow(error: unknown): void {
  queueMicrotask(() => {
    throw error
  })
}
