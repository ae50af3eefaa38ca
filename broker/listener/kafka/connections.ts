// The Kafka listener: accepts connections, reads their requests, and sends the responses in the order of the requests.
//
// As in Kafka, a connection has one request in progress at a time. Only Produce requests may overlap each other, so
// that the next batch is written while the one before waits for replicas and disks. While no request may start, nothing
// is read, so that TCP slows the client down.

import type { Quotas } from '../../../src/access/quotas.ts'
import { Fifo } from '../../../src/base/fifo.ts'
import { AUTHENTICATION_ENDED, userPrincipal, type Principal } from '../../../src/base/principal.ts'
import { ErrorBoundary, type BoundaryDependencies } from '../../../src/error-boundary.ts'
import type { AuthenticatedSession } from '../../../src/authentication/authenticator.ts'
import type { SaslExchange } from '../../../src/authentication/sasl.ts'
import type {
  Clock,
  Connection,
  ConnectionHandlers,
  LogFields,
  Logger,
  Metrics,
  TlsMode,
  Tcp,
  TcpListener,
  Timer
} from '../../../src/ports.ts'
import { CloseConnection, NO_RESPONSE, type DispatchResult, type Client, type Dispatch } from './dispatch.ts'
import { Frames } from './frames.ts'
import { detectProtocol } from './protocol-sniffer.ts'

/**
 * Produce requests in progress on one connection. The Java client has 5 in flight. librdkafka sends small ones without
 * waiting, unless it is idempotent: each would otherwise wait here for several flushes of those before it.
 */
const PIPELINE_MAX = 64
/** This many may have any size. More of them must fit in `PIPELINE_BYTES`, all together. */
const PIPELINE_OF_ANY_SIZE = 5
const PIPELINE_BYTES = 1024 * 1024
/** Size of the shortest valid request header. */
const FRAME_BYTES_MIN = 10
/** A new connection is closed when its address is so far above its quota already, ms. */
const CONNECT_DELAY_MS_MAX = 1_000
const TIMEOUT_CHECK_MS = 1_000
/** Minimum time between two log lines about aborted connections, ms. */
const LOG_INTERVAL_MS = 1_000
/** How long a client that has to log in may take to do so, ms. */
const LOGIN_MS = 10_000
/** A request that takes longer to arrive, ms, must arrive at `FRAME_BYTES_PER_MS_MIN`. */
const FRAME_GRACE_MS = 30_000
const FRAME_BYTES_PER_MS_MIN = 1
/** How long a disconnected client may take to read its last responses and close its side, ms. */
const LINGER_MS = 10_000

export interface KafkaLimits {
  readonly requestBytes: number
  /** Largest frame before and during authentication. */
  readonly saslBytes: number
  readonly connections: number
  readonly connectionsPerAddress: number
  readonly idleMs: number
}

export interface KafkaListenerDependencies extends BoundaryDependencies {
  readonly tcp: Tcp
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly limits: KafkaLimits
  readonly dispatch: Dispatch
  readonly quotas: Quotas
  /** Whether the credentials behind a login were changed or removed. */
  isRevoked(session: AuthenticatedSession): boolean
}

/** One of the addresses at which a broker listens. */
export interface ListenerConfig {
  /** Clients are told the addresses of the same name at other brokers. */
  readonly name: string
  /** Of its connections; undefined: as all of the node. */
  readonly tlsMode?: TlsMode
  /** Whether clients without a certificate have to log in. */
  readonly requiresSasl: boolean
}

const ANYWHERE: ListenerConfig = { name: '', requiresSasl: false }

export class KafkaListener {
  readonly deps: KafkaListenerDependencies
  readonly #clients = new Set<ClientConnection>()
  readonly #listeners: TcpListener[] = []
  #timeoutCheck: Timer | undefined
  #serving = false
  #closing: (() => void) | undefined
  #reportedMs = -Infinity

  constructor(deps: KafkaListenerDependencies) {
    this.deps = deps
  }

  /**
   * Accepts connections, and reads from them once `serve` was called. Resolves with the bound host:port. Rejects with
   * NetworkError.
   */
  async listen(address: string, place: ListenerConfig = ANYWHERE): Promise<string> {
    const { tlsMode } = place
    const listener = await this.deps.tcp.listen(address, (connection) => this.#accept(connection, place), tlsMode)
    this.#listeners.push(listener)
    if (this.#timeoutCheck === undefined) this.#scheduleTimeoutCheck()
    return listener.address
  }

  get serving(): boolean {
    return this.#serving
  }
  get nowMs(): number {
    return this.deps.clock.monotonicMs()
  }

  /** Starts to read and answer requests: this broker is active. */
  serve(): void {
    if (this.#serving) return
    this.#serving = true
    for (const client of this.#clients)
      client.boundary.run(() => {
        client.processPending()
      })
  }

  /** Starts no more requests. Those in progress are answered within `graceMs`, or their connections are destroyed. */
  async close(graceMs: number): Promise<void> {
    if (this.#listeners.length === 0) return
    if (this.#timeoutCheck !== undefined) this.deps.timers.cancel(this.#timeoutCheck)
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

  #accept(connection: Connection, place: ListenerConfig): ConnectionHandlers {
    const client = new ClientConnection(this, connection, place)
    const { boundary } = client
    boundary.run(() => {
      this.#admit(client)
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

  #admit(client: ClientConnection): void {
    const { limits, metrics, quotas } = this.deps
    const reason =
      this.#closing !== undefined
        ? 'this broker stops'
        : this.#clients.size >= limits.connections
          ? `max.connections=${limits.connections} reached`
          : this.#connectionsFrom(client.peer) >= limits.connectionsPerAddress
            ? `max.connections.per.ip=${limits.connectionsPerAddress} reached`
            : undefined
    if (reason === undefined && quotas.delayMs(client, 'connection_creation_rate') >= CONNECT_DELAY_MS_MAX) {
      client.abort('connection_creation_rate exceeded')
    } else if (reason === undefined) {
      this.#clients.add(client)
      metrics.gauge('weir_kafka_connections', this.#clients.size)
      quotas.record(client, 'connection_creation_rate', 1)
      client.throttle(quotas.delayMs(client, 'connection_creation_rate'))
    } else {
      client.abort('too many connections, or too late', { reason })
    }
  }

  /** Logs why a connection was closed, once in `LOG_INTERVAL_MS`: a flood of connections must not fill the disk. */
  reportClosed(reason: string, fields: LogFields): void {
    this.deps.metrics.count('weir_kafka_cut_connections_total')
    if (this.nowMs - this.#reportedMs < LOG_INTERVAL_MS) return
    this.#reportedMs = this.nowMs
    this.deps.logger.warn('cuts a connection of the Kafka listener', { reason, ...fields })
  }

  #connectionsFrom(peer: string): number {
    let count = 0
    for (const client of this.#clients) if (client.peer === peer) count++
    return count
  }

  /** A client is known by its address and client id. */
  hasReturned(client: ClientConnection): boolean {
    for (const { clientId, openedMs, peer } of this.#clients) {
      if (clientId === client.clientId && peer === client.peer && openedMs >= client.closedMs) return true
    }
    return false
  }

  remove(client: ClientConnection): void {
    if (!this.#clients.delete(client)) return
    this.deps.metrics.gauge('weir_kafka_connections', this.#clients.size)
    this.#closing?.()
  }

  #scheduleTimeoutCheck(): void {
    this.#timeoutCheck = this.deps.timers.after(TIMEOUT_CHECK_MS, () => {
      for (const client of this.#clients)
        client.boundary.run(() => {
          client.enforceTimeouts(this.nowMs)
        })
      this.#scheduleTimeoutCheck()
    })
  }
}

interface Slot {
  readonly bytes: number
  answer: DispatchResult | undefined
}

class ClientConnection implements ConnectionHandlers, Client {
  /** An error in it closes this connection. */
  readonly boundary: ErrorBoundary
  clientId = ''
  readonly listener: string
  readonly requiresSasl: boolean
  exchange: SaslExchange | undefined
  throttledSinceMs: number | undefined
  onSaslToken: Client['onSaslToken']
  #login: AuthenticatedSession | undefined
  #principal: Principal
  readonly openedMs: number
  closedMs = Infinity
  readonly #listener: KafkaListener
  readonly #connection: Connection
  readonly #frames = new Frames()
  /** Requests in progress, oldest first. */
  readonly #slots = new Fifo<Slot>(PIPELINE_MAX)
  #slotBytes = 0
  /** True while only Produce requests are in progress, so that more of them may start. */
  #overlapping = false
  /** A complete request that may not start yet. */
  #waiting: Uint8Array | undefined
  /** When a quota first held that request back. */
  #heldSinceMs: number | undefined
  readonly #gone = new AbortController()
  #paused = false
  /** True while the client does not read its responses. */
  #writeBlocked = false
  #finishing = false
  #closed = false
  /** The client has disconnected, but a quota or an earlier request still holds back what it sent with acks=0. */
  #isDraining = false
  /** Until then the client is above a quota. */
  #throttledUntilMs = 0
  #idleSinceMs: number
  #frameSinceMs: number

  constructor(listener: KafkaListener, connection: Connection, { name, requiresSasl: needsLogin }: ListenerConfig) {
    this.boundary = new ErrorBoundary(listener.deps, { peer: connection.peer }, () => {
      this.abort('internal error')
    })
    this.listener = name
    this.requiresSasl = needsLogin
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
    return this.#login
  }
  set saslSession(session: AuthenticatedSession | undefined) {
    this.#login = session
    if (session !== undefined) this.#principal = userPrincipal(session.user, this.peer)
  }
  get peer(): string {
    return this.#connection.peer
  }
  get hasClientCertificate(): boolean {
    return this.#connection.hasClientCertificate === true
  }
  get dialled(): string {
    return this.#connection.dialled
  }
  get signal(): AbortSignal {
    return this.#gone.signal
  }
  hasReturned(): boolean {
    return this.#listener.hasReturned(this)
  }

  // ---- events of the connection -----------------------------------------------------------------------------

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

  /** A client with acks=0 considers its records written, so the connection keeps its place until they are. */
  close(): void {
    const isHeldBack = this.#isDraining || this.#throttledUntilMs > 0 || this.#slots.length > 0
    this.#isDraining = isHeldBack && !this.#closed && !this.#finishing && this.#skipToAcksZero()
    if (this.#isDraining) return
    this.#closed = true
    this.closedMs = this.#listener.nowMs
    this.#gone.abort()
    this.#listener.remove(this)
  }

  // ---- requests ---------------------------------------------------------------------------------------------

  /** Starts every request that may start. Stops reading while one has to wait. */
  processPending(): void {
    while (this.#open) {
      this.#waiting ??= this.#takeFrame()
      if (this.#waiting === undefined || !this.#mayStart(this.#waiting)) break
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
    const pause = !this.#open || this.#waiting !== undefined || this.#exceedsSaslLimit
    if (pause === this.#paused || this.#closed) return
    this.#paused = pause
    this.#frameSinceMs = this.#listener.nowMs
    if (pause) this.#connection.pause()
    else this.#connection.resume()
  }

  /** Drops the requests before the next Produce request with acks=0. False when there is none. */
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
      this.#throttledUntilMs <= this.#listener.nowMs
    )
  }

  throttle(delayMs: number): void {
    const untilMs = this.#listener.nowMs + delayMs
    if (delayMs === 0 || untilMs <= this.#throttledUntilMs) return
    this.#throttledUntilMs = untilMs
    this.boundary.after(delayMs, () => {
      // A timer may fire a little before the clock has reached its time.
      if (this.#throttledUntilMs === untilMs) this.#throttledUntilMs = 0
      this.processPending()
    })
  }

  get #mustAuthenticate(): boolean {
    return this.requiresSasl && !this.hasClientCertificate && this.saslSession === undefined
  }

  /** Whether the next frame is too large for a client that has yet to authenticate, or is re-authenticating. */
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
      // A request in progress may complete the authentication.
      if (this.#slots.length > 0) return undefined
      this.abort('request exceeds sasl.server.max.receive.size before authentication', { length, limit: saslBytes })
      return undefined
    }
    const protocol = detectProtocol(length)
    if (protocol === undefined) this.abort('a request of a length beyond max.request.bytes, or of none', { length })
    else this.abort('something that does not speak Kafka: wrong port?', { speaks: protocol })
    return undefined
  }

  #mayStart(frame: Uint8Array): boolean {
    return (
      this.#slots.length === 0 ||
      (this.#overlapping && this.#hasRoomFor(frame) && this.#listener.deps.dispatch.mayOverlap(frame))
    )
  }

  preventOverlap(): void {
    this.#overlapping = false
  }

  #hasRoomFor(frame: Uint8Array): boolean {
    if (this.#slots.length < PIPELINE_OF_ANY_SIZE) return true
    return !this.#slots.full && this.#slotBytes + frame.length <= PIPELINE_BYTES
  }

  #start(frame: Uint8Array): void {
    const { dispatch } = this.#listener.deps
    const slot: Slot = { bytes: frame.length, answer: undefined }
    this.#overlapping = this.onSaslToken === undefined && dispatch.mayOverlap(frame)
    this.#slots.push(slot)
    this.#slotBytes += slot.bytes
    this.#frameSinceMs = this.#listener.nowMs
    this.boundary.spawn(
      dispatch.serve(frame, this).then((answer) => {
        this.#finish(slot, answer)
      })
    )
  }

  #finish(finished: Slot, answer: DispatchResult): void {
    finished.answer = answer
    for (let slot = this.#slots.peek(); slot?.answer !== undefined; slot = this.#slots.peek()) {
      this.#slots.shift()
      this.#slotBytes -= slot.bytes
      if (this.#closed) continue
      this.#idleSinceMs = this.#listener.nowMs
      this.#frameSinceMs = this.#listener.nowMs
      if (slot.answer instanceof CloseConnection) return this.#closeAfter(slot.answer)
      if (slot.answer === NO_RESPONSE || this.#isDraining) continue
      const { parts, whenSent } = slot.answer
      if (!this.#connection.write(parts, whenSent)) this.#writeBlocked = true
    }
    if (this.#finishing && this.#slots.length === 0) this.#end()
    else this.processPending()
  }

  // ---- closing ----------------------------------------------------------------------------------------------

  /** Closes the connection once the requests in progress are answered. */
  finish(): void {
    this.#finishing = true
    if (this.#isDraining) this.close()
    else if (this.#slots.length === 0) this.#end()
  }

  endAuthentication(): void {
    this.#gone.abort(AUTHENTICATION_ENDED)
  }

  #closeAfter({ reason }: CloseConnection): void {
    this.#end()
    this.#listener.reportClosed(reason, { peer: this.peer })
  }

  #end(): void {
    this.#closed = true
    this.#idleSinceMs = this.#listener.nowMs
    this.#connection.end()
    // Keep reading, and drop the data: without reads we would not see the client close its side.
    this.#connection.resume()
  }

  abort(reason: string, fields: LogFields = {}): void {
    this.#closed = true
    this.#connection.destroy()
    this.#listener.reportClosed(reason, { peer: this.peer, ...fields })
  }

  /** Aborts the connection if it is idle, or if a request arrives too slowly. */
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
    // As in Kafka, an expired session may re-authenticate: only another request closes its connection.
    if (this.saslSession !== undefined && this.#listener.deps.isRevoked(this.saslSession)) {
      this.endAuthentication()
      return this.abort('credentials changed or removed', { user: this.saslSession.user })
    }
    if (this.#slots.length > 0) return
    if (this.#mustAuthenticate && nowMs - this.openedMs > LOGIN_MS) {
      return this.abort('no login in time', { afterMs: LOGIN_MS })
    }
    const frameMs = nowMs - this.#frameSinceMs
    if (
      this.#frames.bytes > 0 &&
      !this.#paused &&
      frameMs > FRAME_GRACE_MS &&
      this.#frames.bytes < frameMs * FRAME_BYTES_PER_MS_MIN
    ) {
      this.abort('a request that comes too slowly', { bytes: this.#frames.bytes, afterMs: Math.round(frameMs) })
    } else if (nowMs - this.#idleSinceMs > this.#listener.deps.limits.idleMs) {
      this.#closed = true
      this.#connection.destroy()
    }
  }
}
