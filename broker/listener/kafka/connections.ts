// The Kafka protocol listener. It accepts connections, reads requests, and sends responses in request order.
//
// As in Kafka, a connection processes one request at a time. The exception is Produce requests, which are pipelined so
// that the next batch can be appended while the previous one waits for replication and fsync. While no request can
// start, the listener stops reading from the socket, and TCP backpressure slows the client down.

import type { Quotas } from '../../../src/lib/access/quotas.ts'
import { every } from '../../../src/lib/base/background-task.ts'
import { Fifo } from '../../../src/lib/base/fifo.ts'
import { AUTHENTICATION_ENDED, userPrincipal, type Principal } from '../../../src/lib/base/principal.ts'
import type { ClientMemory } from '../../../src/lib/base/memory/client-memory.ts'
import type { MemoryBudget } from '../../../src/lib/base/memory/memory-budget.ts'
import { ALLOWANCE_BYTES, type Account, type Lease } from '../../../src/lib/base/memory/memory-pool.ts'
import { TransferMemory } from '../../../src/lib/base/memory/transfer-memory.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../src/lib/error-boundary.ts'
import type { AuthenticatedSession } from '../../../src/lib/authentication/authenticator.ts'
import type { SaslExchange } from '../../../src/lib/authentication/sasl.ts'
import type {
  Clock,
  Connection,
  ConnectionHandlers,
  LogFields,
  Logger,
  Metrics,
  TlsMode,
  Tcp,
  TcpListener
} from '../../../src/lib/ports.ts'
import { CloseConnection, NO_RESPONSE, type DispatchResult, type ConnectionContext, type Dispatch } from './dispatch.ts'
import { FrameReader } from './frame-reader.ts'
import { detectProtocol } from './protocol-sniffer.ts'

/**
 * The maximum number of Produce requests in progress on one connection. The Java client keeps 5 in flight, but a
 * non-idempotent librdkafka producer sends many small requests without waiting. A lower limit would make each
 * librdkafka request wait for several flushes.
 */
const PIPELINE_MAX = 64
/**
 * Up to this many requests are pipelined regardless of their size. More requests are pipelined only if the total size
 * stays within `PIPELINE_BYTES`.
 */
const PIPELINE_OF_ANY_SIZE = 5
const PIPELINE_BYTES = 1024 * 1024
/**
 * A connection with this many batches in progress is not read, and gets a small receive buffer, so that the producer
 * has to wait. The Java producer reserves `batch.size` bytes of `buffer.memory` for each batch, sent or not. If five
 * requests to each broker are in flight, too few buffers are left for a thousand partitions to fill theirs. Its batches
 * then shrink to about two records, and the cost per batch limits the rate.
 */
const PIPELINE_BATCHES = 128
/** The size of the shortest valid request header. */
const FRAME_BYTES_MIN = 10
/**
 * A new connection is delayed if its IP address has exceeded the connection rate quota. If the delay would reach this
 * limit, the connection is closed instead.
 */
const CONNECT_DELAY_MS_MAX = 1_000
const TIMEOUT_CHECK_MS = 1_000
/** The minimum interval between log lines about closed connections. */
const LOG_INTERVAL_MS = 1_000
const RECENT_REJECTION_MS = 10_000
/** The time within which a new connection must complete SASL authentication. */
const AUTHENTICATION_TIMEOUT_MS = 10_000
/**
 * The grace period for receiving a request. After this period, the connection is closed if the request is still
 * incomplete and has arrived at an average rate below `FRAME_BYTES_PER_MS_MIN`.
 */
const FRAME_GRACE_MS = 30_000
const FRAME_BYTES_PER_MS_MIN = 1
/** How long to wait, after closing our side of a connection, for the client to read the last responses and close. */
const LINGER_MS = 10_000
/** A shared abort reason. The default one captures a stack trace, which is slow when thousands of clients disconnect. */
const CONNECTION_CLOSED = new Error('the connection is closed')

export interface KafkaLimits {
  readonly requestBytes: number
  /** The maximum frame size before and during authentication. */
  readonly saslBytes: number
  /** The receive buffer size of a connection that has reached `PIPELINE_BATCHES`. It applies only if positive. */
  readonly receiveBufferBytes: number
  readonly connections: number
  readonly connectionsPerAddress: number
  readonly idleMs: number
}

export interface KafkaListenerDependencies extends BoundaryDependencies {
  readonly tcp: Pick<Tcp, 'listen'>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly limits: KafkaLimits
  readonly dispatch: Dispatch
  readonly quotas: Quotas
  readonly memory: MemoryBudget
  /** Called with the number of connections whenever it changes. */
  readonly onConnections?: (count: number) => void
  /** Returns true if the credentials of the session have been changed or deleted. */
  isRevoked(session: AuthenticatedSession): boolean
}

/** The configuration of one Kafka listener. A broker can have several. */
export interface KafkaListenerOptions {
  /** The listener name. Metadata responses contain each broker's address for the listener with the same name. */
  readonly name: string
  /** The TLS mode of this listener. Defaults to the node's `tls.mode`. */
  readonly tlsMode?: TlsMode
  /** True if clients without a certificate must authenticate with SASL. */
  readonly requiresSasl: boolean
}

const DEFAULT_LISTENER: KafkaListenerOptions = { name: '', requiresSasl: false }

export class KafkaListener {
  readonly deps: KafkaListenerDependencies
  readonly #clients = new Set<ClientConnection>()
  readonly #countByPeer = new Map<string, number>()
  readonly #listeners: TcpListener[] = []
  #stopTimeoutChecks: (() => void) | undefined
  #serving = false
  #closing: (() => void) | undefined
  #reportedMs = -Infinity
  #lastRejection = { limit: '', atMs: -Infinity }

  constructor(deps: KafkaListenerDependencies) {
    this.deps = deps
    deps.metrics.onScrape((samples) => {
      const { connections, connectionsPerAddress } = deps.limits
      let ratio = this.#clients.size / connections
      for (const count of this.#countByPeer.values()) ratio = Math.max(ratio, count / connectionsPerAddress)
      samples.add('weir_kafka_connections_max', connections)
      samples.add('weir_kafka_connection_limit_ratio', ratio)
    })
  }

  /**
   * Starts accepting connections, but does not read requests until `serve` is called. Resolves with the bound
   * host:port, or rejects with NetworkError.
   */
  async listen(address: string, config: KafkaListenerOptions = DEFAULT_LISTENER): Promise<string> {
    const { name, tlsMode } = config
    const listener = await this.deps.tcp.listen(
      address,
      (connection) => this.#accept(connection, config),
      tlsMode,
      name
    )
    this.#listeners.push(listener)
    this.#stopTimeoutChecks ??= every(this.deps.timers, TIMEOUT_CHECK_MS, () => this.#enforceTimeouts())
    return listener.address
  }

  get serving(): boolean {
    return this.#serving
  }
  get nowMs(): number {
    return this.deps.clock.monotonicMs()
  }

  /** Starts processing requests. Call this when the broker becomes active. */
  serve(): void {
    if (this.#serving) return
    this.#serving = true
    for (const client of this.#clients)
      client.boundary.run(() => {
        client.processPending()
      })
  }

  /** Stops starting new requests, waits up to `graceMs` for requests in progress, and then closes all connections. */
  async close(graceMs: number): Promise<void> {
    if (this.#listeners.length === 0) return
    this.#stopTimeoutChecks?.()
    this.#serving = false
    await new Promise<void>((resolve) => {
      const deadline = this.deps.timers.after(graceMs, resolve)
      this.#closing = () => {
        if (this.#clients.size > 0) return
        this.deps.timers.cancel(deadline)
        resolve()
      }
      for (const client of this.#clients) client.finish()
      this.#closing()
    })
    await Promise.all(this.#listeners.map((listener) => listener.close()))
  }

  #accept(connection: Connection, config: KafkaListenerOptions): ConnectionHandlers {
    const client = new ClientConnection(this, connection, config)
    const { boundary } = client
    boundary.run(() => {
      this.#register(client)
    })
    return {
      data: boundary.guard((bytes) => {
        client.data(bytes)
      }),
      drain: boundary.guard(() => {
        client.drain()
      }),
      close: boundary.guard(() => {
        client.close()
      })
    }
  }

  #register(client: ClientConnection): void {
    const { limits, quotas } = this.deps
    const reject = (limit: string, outcome: string) => {
      this.#lastRejection = { limit, atMs: this.nowMs }
      client.abort(`${limit} ${outcome}`)
    }
    if (this.#closing !== undefined) return client.abort('broker is shutting down')
    if (this.#clients.size >= limits.connections) return reject(`max.connections=${limits.connections}`, 'reached')
    if (this.#connectionsFrom(client.peer) >= limits.connectionsPerAddress) {
      return reject(`max.connections.per.ip=${limits.connectionsPerAddress}`, 'reached')
    }
    if (quotas.delayMs(client, 'connection_creation_rate') >= CONNECT_DELAY_MS_MAX) {
      return reject('connection_creation_rate', 'exceeded')
    }
    this.#clients.add(client)
    this.#count(client.peer, 1)
    quotas.record(client, 'connection_creation_rate', 1)
    client.throttle(quotas.delayMs(client, 'connection_creation_rate'))
  }

  /** The limit at which a connection was recently rejected, if any. */
  get reachedLimit(): string | undefined {
    return this.nowMs - this.#lastRejection.atMs < RECENT_REJECTION_MS ? this.#lastRejection.limit : undefined
  }

  /** Counts and logs a closed connection. Logging is rate-limited, so that a connection flood cannot fill the disk. */
  reportClosed(reason: string, fields: LogFields): void {
    this.deps.metrics.count('weir_kafka_cut_connections_total')
    if (this.nowMs - this.#reportedMs < LOG_INTERVAL_MS) return
    this.#reportedMs = this.nowMs
    this.deps.logger.warn('closing Kafka connection', { reason, ...fields })
  }

  #connectionsFrom(peer: string): number {
    return this.#countByPeer.get(peer) ?? 0
  }

  #count(peer: string, by: number): void {
    const count = this.#connectionsFrom(peer) + by
    if (count === 0) this.#countByPeer.delete(peer)
    else this.#countByPeer.set(peer, count)
    this.deps.metrics.gauge('weir_kafka_connections', this.#clients.size)
    this.deps.onConnections?.(this.#clients.size)
  }

  /** Returns true if a connection with the same address and client id was opened after `client` was closed. */
  hasReturned(client: ClientConnection): boolean {
    for (const { clientId, openedMs, peer } of this.#clients) {
      if (clientId === client.clientId && peer === client.peer && openedMs >= client.closedMs) return true
    }
    return false
  }

  remove(client: ClientConnection): void {
    if (!this.#clients.delete(client)) return
    this.#count(client.peer, -1)
    this.#closing?.()
  }

  #enforceTimeouts(): void {
    for (const client of this.#clients)
      client.boundary.run(() => {
        client.enforceTimeouts(this.nowMs)
      })
  }
}

interface InFlightRequest {
  readonly bytes: number
  result: DispatchResult | undefined
}

class ClientConnection implements ConnectionHandlers, ConnectionContext {
  /** Catches internal errors in this connection's callbacks, and closes the connection when one occurs. */
  readonly boundary: ErrorBoundary
  readonly memory: ClientMemory
  clientId = ''
  isFranzGo = false
  readonly listener: string
  readonly requiresSasl: boolean
  exchange: SaslExchange | undefined
  throttledSinceMs: number | undefined
  onSaslToken: ConnectionContext['onSaslToken']
  #saslSession: AuthenticatedSession | undefined
  #principal: Principal
  readonly openedMs: number
  closedMs = Infinity
  readonly #listener: KafkaListener
  readonly #connection: Connection
  readonly #transfers: TransferMemory
  readonly #frames = new FrameReader()
  /** The requests in progress, oldest first. */
  readonly #inFlight = new Fifo<InFlightRequest>(PIPELINE_MAX)
  #inFlightBytes = 0
  #inFlightBatches = 0
  #hasReachedBatchLimit = false
  /** True while all requests in progress are Produce requests. In that case, another Produce request may start. */
  #isPipelining = false
  /** A fully received request that cannot start yet. */
  #waiting: Uint8Array | undefined
  /** The time at which the waiting request was first delayed by a quota. */
  #heldSinceMs: number | undefined
  readonly #closeController = new AbortController()
  #paused = false
  /** True while the send buffer is full because the client is not reading its responses. */
  #writeBlocked = false
  #finishing = false
  #closed = false
  /**
   * True if the client has disconnected but still has queued acks=0 requests. They are waiting for a quota or for an
   * earlier request.
   */
  #isDraining = false
  /** The time until which the connection is muted because the client exceeded a quota. */
  #throttledUntilMs = 0
  #idleSinceMs: number
  #frameSinceMs: number

  constructor(listener: KafkaListener, connection: Connection, { name, requiresSasl }: KafkaListenerOptions) {
    this.boundary = new ErrorBoundary(listener.deps, { peer: connection.peer }, () => {
      this.abort('internal error')
    })
    this.memory = listener.deps.memory.open(
      connection.peer,
      this.boundary.guard(() => this.abort('memory.budget.bytes is exhausted'))
    )
    this.#transfers = new TransferMemory(
      this.memory,
      this.boundary.guard(() => this.processPending())
    )
    this.listener = name
    this.requiresSasl = requiresSasl
    this.#listener = listener
    this.#connection = connection
    this.#principal = connection.principal
    this.openedMs = listener.nowMs
    this.#idleSinceMs = this.openedMs
    this.#frameSinceMs = this.openedMs
  }

  get principal(): Principal {
    return this.#principal
  }
  get saslSession(): AuthenticatedSession | undefined {
    return this.#saslSession
  }
  set saslSession(session: AuthenticatedSession | undefined) {
    this.#saslSession = session
    if (session !== undefined) this.#principal = userPrincipal(session.user, this.peer)
  }
  get peer(): string {
    return this.#connection.peer
  }
  get hasClientCertificate(): boolean {
    return this.#connection.hasClientCertificate === true
  }
  get fileRangeBytesMin(): number | undefined {
    return this.#connection.fileRangeBytesMin
  }
  get dialled(): string {
    return this.#connection.dialled
  }
  get signal(): AbortSignal {
    return this.#closeController.signal
  }
  hasReconnected(): boolean {
    return this.#listener.hasReturned(this)
  }

  // ---- connection events ------------------------------------------------------------------------------------

  data(bytes: Uint8Array): void {
    if (this.#closed) return
    if (this.#frames.bytes === 0) this.#frameSinceMs = this.#listener.nowMs
    this.#frames.push(bytes)
    this.processPending()
  }

  drain(): void {
    this.#writeBlocked = false
    this.processPending()
  }

  /**
   * Handles a disconnect. A producer with acks=0 may disconnect as soon as it has sent its Produce requests, so the
   * connection stays registered until those requests have been processed.
   */
  close(): void {
    const isHeldBack = this.#isDraining || this.#throttledUntilMs > 0 || this.#inFlight.length > 0
    this.#isDraining = isHeldBack && !this.#closed && !this.#finishing && this.#skipToAcksZero()
    if (this.#isDraining) return
    this.#closed = true
    this.closedMs = this.#listener.nowMs
    this.#waiting = undefined
    this.#frames.clear()
    this.#transfers.close()
    this.#closeController.abort(CONNECTION_CLOSED)
    this.#listener.remove(this)
  }

  // ---- requests ---------------------------------------------------------------------------------------------

  /** Starts as many pending requests as possible, and pauses reading while a request has to wait. */
  processPending(): void {
    while (this.#open) {
      this.#waiting ??= this.#takeFrame()
      if (this.#waiting === undefined || !this.#canStart(this.#waiting)) break
      const frame = this.#waiting
      const pauseMs = this.#listener.deps.dispatch.pauseMs(frame, this, this.#heldSinceMs)
      if (pauseMs > 0) {
        this.#heldSinceMs ??= this.#listener.nowMs
        this.throttle(pauseMs)
        break
      }
      this.#waiting = undefined
      this.#heldSinceMs = undefined
      this.#start(frame)
      if (this.#isDraining) this.close()
    }
    const isBusy = !this.#open || this.#waiting !== undefined || this.#exceedsSaslLimit || this.#isAtBatchLimit
    if (isBusy) this.#transfers.suspend()
    const pause = isBusy || !this.#admitFrame()
    if (pause === this.#paused || this.#closed) return
    this.#paused = pause
    this.#frameSinceMs = this.#listener.nowMs
    if (pause) this.#connection.pause()
    else this.#connection.resume()
  }

  /** Returns false if the incomplete frame has to wait for memory. */
  #admitFrame(): boolean {
    const { length, bytes } = this.#frames
    if (length === undefined) return true
    if (!this.#transfers.admit(length, bytes, this.#accountFor(length))) return false
    if (bytes >= ALLOWANCE_BYTES) this.#frames.preallocate()
    return true
  }

  #accountFor(length: number): Account {
    return this.#mustAuthenticate ? this.memory.unauthenticated : this.memory.accountFor(length)
  }

  /** Discards requests up to the next Produce request with acks=0. Returns false if there is no such request. */
  #skipToAcksZero(): boolean {
    const { dispatch } = this.#listener.deps
    this.#waiting ??= this.#takeFrame()
    while (this.#waiting !== undefined && !dispatch.expectsNoResponse(this.#waiting, this)) {
      this.#waiting = this.#takeFrame()
    }
    return this.#waiting !== undefined
  }

  get #open(): boolean {
    return (
      this.#listener.serving &&
      !this.#closed &&
      (!this.#writeBlocked || this.#isDraining) &&
      !this.#finishing &&
      (this.#throttledUntilMs === 0 || this.#throttledUntilMs <= this.#listener.nowMs)
    )
  }

  throttle(delayMs: number): void {
    const untilMs = this.#listener.nowMs + delayMs
    if (delayMs === 0 || untilMs <= this.#throttledUntilMs) return
    this.#throttledUntilMs = untilMs
    this.boundary.after(delayMs, () => {
      // A timer can fire slightly early relative to the clock, so clear the deadline explicitly.
      if (this.#throttledUntilMs === untilMs) this.#throttledUntilMs = 0
      this.processPending()
    })
  }

  get #mustAuthenticate(): boolean {
    return this.requiresSasl && !this.hasClientCertificate && this.saslSession === undefined
  }

  /** True if the client is unauthenticated or re-authenticating, and its next frame exceeds the SASL size limit. */
  get #exceedsSaslLimit(): boolean {
    return (
      (this.exchange !== undefined || this.#mustAuthenticate) &&
      (this.#frames.length ?? 0) > this.#listener.deps.limits.saslBytes
    )
  }

  #takeFrame(): Uint8Array | undefined {
    const { length } = this.#frames
    if (length === undefined) return undefined
    const lengthMin = this.onSaslToken === undefined ? FRAME_BYTES_MIN : 0
    const { requestBytes, saslBytes } = this.#listener.deps.limits
    const isValid = length >= lengthMin && length <= requestBytes
    if (isValid && !this.#exceedsSaslLimit) return this.#frames.next()
    if (isValid) {
      // Wait for the request in progress, which may complete authentication and lift the limit.
      if (this.#inFlight.length > 0) return undefined
      this.abort('request from an unauthenticated client exceeds sasl.server.max.receive.size', {
        length,
        limit: saslBytes
      })
      return undefined
    }
    const protocol = detectProtocol(length)
    if (protocol !== undefined)
      this.abort('client is using a non-Kafka protocol on the Kafka port', { speaks: protocol })
    else if (length < lengthMin) this.abort('request size is too small', { length })
    else this.abort('request size exceeds max.request.bytes', { length, limit: requestBytes })
    return undefined
  }

  #canStart(frame: Uint8Array): boolean {
    return (
      this.#inFlight.length === 0 ||
      (this.#isPipelining && this.#hasCapacityFor(frame) && this.#listener.deps.dispatch.canPipeline(frame))
    )
  }

  suspendPipelining(): void {
    this.#isPipelining = false
  }

  countBatches(count: number): void {
    this.#inFlightBatches += count
    if (!this.#isAtBatchLimit || this.#hasReachedBatchLimit) return
    this.#hasReachedBatchLimit = true
    const { limits, logger } = this.#listener.deps
    if (limits.receiveBufferBytes <= 0) return
    if (this.#connection.setReceiveBufferSize?.(limits.receiveBufferBytes) === false) {
      logger.debug('failed to apply socket.receive.buffer.bytes', { peer: this.peer })
    }
  }

  get #isAtBatchLimit(): boolean {
    return this.#inFlightBatches >= PIPELINE_BATCHES
  }

  #hasCapacityFor(frame: Uint8Array): boolean {
    if (this.#isAtBatchLimit || !this.memory.canPipeline) return false
    if (this.#inFlight.length < PIPELINE_OF_ANY_SIZE) return true
    return !this.#inFlight.full && this.#inFlightBytes + frame.length <= PIPELINE_BYTES
  }

  #start(frame: Uint8Array): void {
    const { dispatch } = this.#listener.deps
    const slot: InFlightRequest = { bytes: frame.length, result: undefined }
    this.#isPipelining = this.onSaslToken === undefined && dispatch.canPipeline(frame)
    this.#inFlight.push(slot)
    this.#inFlightBytes += slot.bytes
    this.#frameSinceMs = this.#listener.nowMs
    const lease = this.#transfers.received(slot.bytes, this.#accountFor(slot.bytes))
    if (this.#isPipelining) lease.clearDeadline()
    this.boundary.spawn(this.#serve(frame, slot, lease))
  }

  async #serve(frame: Uint8Array, slot: InFlightRequest, lease: Lease): Promise<void> {
    let result: DispatchResult
    try {
      result = await this.#listener.deps.dispatch.serve(frame, this)
    } finally {
      lease.release()
    }
    this.#finish(slot, result)
  }

  #finish(finished: InFlightRequest, result: DispatchResult): void {
    finished.result = result
    for (let slot = this.#inFlight.peek(); slot?.result !== undefined; slot = this.#inFlight.peek()) {
      this.#inFlight.shift()
      this.#inFlightBytes -= slot.bytes
      if (this.#closed) continue
      this.#idleSinceMs = this.#listener.nowMs
      this.#frameSinceMs = this.#idleSinceMs
      if (slot.result instanceof CloseConnection) return this.#closeAfter(slot.result)
      if (slot.result === NO_RESPONSE || this.#isDraining) continue
      const { parts, whenSent } = slot.result
      const isLast = this.#inFlight.length === 0
      if (!this.#connection.write(parts, this.#transfers.sending(parts, whenSent), isLast)) this.#writeBlocked = true
    }
    if (this.#finishing && this.#inFlight.length === 0) this.#end()
    else this.processPending()
  }

  // ---- closing ----------------------------------------------------------------------------------------------

  /** Closes the connection after responding to the requests in progress. */
  finish(): void {
    this.#finishing = true
    if (this.#isDraining) this.close()
    else if (this.#inFlight.length === 0) this.#end()
  }

  endAuthentication(): void {
    this.#closeController.abort(AUTHENTICATION_ENDED)
  }

  #closeAfter({ reason }: CloseConnection): void {
    this.#end()
    this.#listener.reportClosed(reason, { peer: this.peer })
  }

  #end(): void {
    this.#closed = true
    this.#idleSinceMs = this.#listener.nowMs
    this.#connection.end()
    // Keep reading and discard the data. Otherwise the client's close would never be detected.
    this.#connection.resume()
  }

  abort(reason: string, fields: LogFields = {}): void {
    this.#closed = true
    this.#connection.destroy()
    this.#listener.reportClosed(reason, { peer: this.peer, ...fields })
  }

  /**
   * Closes the connection if it is idle, if its credentials were revoked, or if the client takes too long to
   * authenticate or to send a request.
   */
  enforceTimeouts(nowMs: number): void {
    if (this.#closed) {
      if (this.#isDraining) this.close()
      else if (nowMs - this.#idleSinceMs > LINGER_MS) this.#connection.destroy()
      return
    }
    if (!this.#listener.serving) {
      this.#idleSinceMs = nowMs
      return
    }
    // As in Kafka, a connection with an expired session stays open so that the client can re-authenticate. The
    // connection is closed if the client sends anything other than an authentication request.
    if (this.saslSession !== undefined && this.#listener.deps.isRevoked(this.saslSession)) {
      this.endAuthentication()
      return this.abort('credentials changed or removed', { user: this.saslSession.user })
    }
    if (this.#inFlight.length > 0) return
    if (this.#mustAuthenticate && nowMs - this.openedMs > AUTHENTICATION_TIMEOUT_MS) {
      return this.abort('authentication timed out', { afterMs: AUTHENTICATION_TIMEOUT_MS })
    }
    const frameMs = nowMs - this.#frameSinceMs
    if (
      this.#frames.bytes > 0 &&
      !this.#paused &&
      frameMs > FRAME_GRACE_MS &&
      this.#frames.bytes < frameMs * FRAME_BYTES_PER_MS_MIN
    ) {
      this.abort('timed out receiving a request', { bytes: this.#frames.bytes, afterMs: Math.round(frameMs) })
    } else if (nowMs - this.#idleSinceMs > this.#listener.deps.limits.idleMs) {
      this.#closed = true
      this.#connection.destroy()
    }
  }
}
