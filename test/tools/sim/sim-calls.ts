// Implements the client and server sides of unary calls and streams over a simulated connection.

import { WeirError, weirError, type Fault } from '../../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../../src/lib/base/principal.ts'
import {
  DiskError,
  NetworkError,
  type Caller,
  type ForwardedCaller,
  type StreamHandlers
} from '../../../src/lib/ports.ts'
import { crc32c } from '../../../src/lib/records/crc32c.ts'
import { findMismatch, misdirectedError, mismatchOf } from '../../../src/lib/rpc/recipient.ts'
import type { Connection, ConnectionEnd, Exchange } from './connection.ts'
import type { AnyMethod, AnyStream, CallNetwork, CallingPeer, Service, PendingExchange } from './call-network.ts'

/** A stream fails if the server has not accepted it within this time. */
const OPEN_TIMEOUT_MS = 10_000
const MESSAGE_BYTES_MAX = 64 * 1024 * 1024

/** Returns the checksum of a message, for the trace hash. */
function digest(bytes: Uint8Array): number {
  return crc32c(bytes) ^ bytes.length
}

/** Returns the trace name for responses on `path`. The strings are interned to speed up the trace's checksum cache. */
function responseNameOf(path: string): string {
  let name = RESPONSE_NAMES.get(path)
  if (name === undefined) RESPONSE_NAMES.set(path, (name = `${path}<`))
  return name
}

const RESPONSE_NAMES = new Map<string, string>()

function toWeirError(network: CallNetwork, path: string, error: unknown): WeirError {
  if (error instanceof WeirError) return new WeirError(error.fault())
  if (!(error instanceof DiskError)) {
    network.world.fail('handler', `${path} failed with ${error instanceof Error ? error.stack : String(error)}`, error)
  }
  return weirError('UNKNOWN_SERVER_ERROR', `${path} failed: ${String(error)}`)
}

class SimCaller implements Caller {
  principal = ANONYMOUS
  forwarded: ForwardedCaller | undefined
  readonly peer: string
  readonly dialled: string
  readonly timeoutMs: number
  readonly #expires: (abort: () => void) => void
  #controller: AbortController | undefined
  #gone = false

  constructor(peer: string, dialled: string, timeoutMs: number, expires: (abort: () => void) => void) {
    this.peer = peer
    this.dialled = dialled
    this.timeoutMs = timeoutMs
    this.#expires = expires
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      if (this.#gone) this.#controller.abort()
      else
        this.#expires(() => {
          this.gone()
        })
    }
    return this.#controller.signal
  }

  gone(): void {
    this.#gone = true
    this.#controller?.abort()
  }
}

function findMisdirection({ path, recipient }: AnyMethod, { identity }: Service): NetworkError | undefined {
  const mismatch = identity && findMismatch(recipient ?? {}, path, identity())
  return mismatch && misdirectedError(path, mismatch)
}

/** Closes a connection that leads to the wrong node, so that the next call resolves the name again. */
function leave(connection: Connection): void {
  connection.close(connection.client, 'the connection leads to the wrong node')
}

// ---- unary ------------------------------------------------------------------------------------------------

export function startCall(
  peer: CallingPeer,
  method: AnyMethod,
  request: unknown,
  {
    timeoutMs,
    forwarded
  }: {
    readonly timeoutMs: number
    readonly forwarded: ForwardedCaller | undefined
  }
): Promise<unknown> {
  if (!(timeoutMs > 0)) throw new Error(`timeoutMs=${timeoutMs}: expected more than 0`)
  const { network, lifetime } = peer
  const bytes = method.encodeRequest(request)
  network.onMessage?.(peer.host, method.path, request)
  network.onPayload?.(method.path, bytes.length)
  return new Promise((resolve, reject) => {
    let connection: Connection | undefined
    let incoming: IncomingCall | undefined
    const settle = (outcome: () => void) => {
      timer.cancelled = true
      peer.withdraw(exchange)
      connection?.client.exchanges.delete(exchange)
      outcome()
    }
    const exchange: PendingExchange = {
      connectionLost: (error) => {
        settle(() => {
          reject(error)
        })
      },
      begin: (over, service) => {
        connection = over
        over.client.exchanges.add(exchange)
        over.send(
          over.client,
          method.path,
          '',
          () => {
            incoming = new IncomingCall(network, over, service, method)
            incoming.run(bytes, { peer: peer.host, dialled: peer.address, timeoutMs, forwarded }, (error, response) => {
              if (!over.client.exchanges.has(exchange)) return
              settle(() => {
                if (error !== undefined) reject(error)
                else resolve(method.decodeResponse(response!))
              })
              if (error instanceof NetworkError && mismatchOf(error) !== undefined) leave(over)
            })
          },
          digest(bytes)
        )
      }
    }
    const timer = network.world.after(
      timeoutMs,
      lifetime,
      'deadline',
      () => {
        const over = connection
        settle(() => {
          reject(new NetworkError('TIMEOUT', `${method.path}: no response within ${timeoutMs} ms`))
        })
        over?.send(over.client, 'cancel', method.path, () => {
          incoming?.cancelled()
        })
      },
      method.path
    )
    peer.submit(exchange)
  })
}

class IncomingCall implements Exchange {
  readonly #network: CallNetwork
  readonly #connection: Connection
  readonly #service: Service
  readonly #method: AnyMethod
  #caller: SimCaller | undefined
  #isFinished = false

  constructor(network: CallNetwork, connection: Connection, service: Service, method: AnyMethod) {
    this.#network = network
    this.#connection = connection
    this.#service = service
    this.#method = method
  }

  connectionLost(): void {
    this.cancelled()
  }

  cancelled(): void {
    if (this.#isFinished) return
    this.#end()
    this.#caller?.gone()
  }

  run(
    bytes: Uint8Array,
    from: Pick<Caller, 'peer' | 'dialled' | 'timeoutMs' | 'forwarded'>,
    settle: (error: Error | undefined, response?: Uint8Array) => void
  ): void {
    const { server } = this.#connection
    const { path } = this.#method
    const handler = this.#service.handlers.get(path)
    const respond = (error: Error | undefined, response?: Uint8Array) => {
      if (this.#isFinished) return
      this.#network.onPayload?.(path, response?.length ?? 0)
      this.#end()
      this.#connection.send(
        server,
        responseNameOf(path),
        error?.name ?? '',
        () => {
          settle(error, response)
        },
        response === undefined ? 0 : digest(response)
      )
    }
    this.#service.running++
    server.exchanges.add(this)
    if (!this.#service.accepting) return respond(new NetworkError('UNAVAILABLE', `${from.dialled} is shutting down`))
    const misdirection = findMisdirection(this.#method, this.#service)
    if (misdirection !== undefined) return respond(misdirection)
    if (handler?.kind !== 'unary') return respond(weirError('UNSUPPORTED_VERSION', `${path} is not served`))
    const caller = new SimCaller(from.peer, from.dialled, from.timeoutMs, (abort) => {
      this.#network.world.after(
        from.timeoutMs,
        server.lifetime,
        'expired',
        () => {
          if (!this.#isFinished) abort()
        },
        path
      )
    })
    caller.forwarded = from.forwarded
    // ACLs need TLS, under which a broker that calls on its own behalf is identified by its certificate.
    if (from.forwarded?.principal.type === 'Node') caller.principal = from.forwarded.principal
    this.#caller = caller
    const run = handler.run as unknown as (request: unknown, caller: Caller) => Promise<unknown>
    run(handler.method.decodeRequest(bytes), caller)
      .then(
        (response) => {
          if (server.lifetime.alive) respond(undefined, this.#method.encodeResponse(response))
        },
        (error: unknown) => {
          if (server.lifetime.alive) respond(toWeirError(this.#network, path, error))
        }
      )
      .catch((error: unknown) => {
        this.#network.world.fail('encode', `${path}: ${String(error)}`, error)
      })
  }

  #end(): void {
    this.#isFinished = true
    this.#service.running--
    this.#connection.server.exchanges.delete(this)
  }
}

// ---- streams ----------------------------------------------------------------------------------------------

export function startStream(peer: CallingPeer, method: AnyMethod): AnyStream {
  const { network, lifetime } = peer
  const client = new StreamEnd(network, method, false)
  client.lifetime = lifetime
  const exchange: PendingExchange = {
    connectionLost: (error) => {
      client.closed(error)
    },
    begin: (connection, service) => {
      const server = new StreamEnd(network, service.handlers.get(method.path)?.method ?? method, true)
      client.join(connection, connection.client, server)
      connection.send(connection.client, `${method.path}!`, '', () => {
        accept(network, connection, service, server, client)
      })
      client.flush()
    }
  }
  client.onClosed = () => {
    peer.withdraw(exchange)
  }
  const alarm = network.world.after(OPEN_TIMEOUT_MS, lifetime, 'open-timeout', () => {
    client.abandon(new NetworkError('UNAVAILABLE', `${peer.address} did not respond within ${OPEN_TIMEOUT_MS} ms`))
  })
  client.onAccepted = () => {
    alarm.cancelled = true
  }
  peer.submit(exchange)
  return client
}

function accept(
  network: CallNetwork,
  connection: Connection,
  service: Service,
  server: StreamEnd,
  client: StreamEnd
): void {
  const { path } = server.method
  const handler = service.handlers.get(path)
  server.join(connection, connection.server, client)
  service.running++
  server.onClosed = () => {
    service.running--
  }
  if (!service.accepting) {
    server.abandon(new NetworkError('UNAVAILABLE', `${service.address} is shutting down`))
    return
  }
  const misdirection = findMisdirection(client.method, service)
  if (misdirection !== undefined) {
    connection.send(connection.server, 'refuse', path, () => {
      client.closed(misdirection)
      leave(connection)
    })
    server.closed(misdirection)
    return
  }
  if (handler?.kind !== 'stream') {
    server.reject(weirError('UNSUPPORTED_VERSION', `${path} is not served`))
    return
  }
  connection.send(connection.server, 'answer', path, () => {
    client.onAccepted?.()
  })
  const caller = new SimCaller(connection.client.host, service.address, Infinity, () => {})
  server.caller = caller
  const run = handler.run
  server.guarded(() => {
    run(server, caller)
  })
  if (!server.handled && !server.isClosed)
    network.world.fail('handler', `${path}: the server did not attach stream handlers synchronously`)
}

type StreamItem = Uint8Array | 'end'

export class StreamEnd implements AnyStream, Exchange {
  readonly method: AnyMethod
  lifetime!: ConnectionEnd['lifetime']
  caller: SimCaller | undefined
  onClosed: (() => void) | undefined
  onAccepted: (() => void) | undefined
  isClosed = false
  readonly #network: CallNetwork
  readonly #isServer: boolean
  #connection: Connection | undefined
  #end: ConnectionEnd | undefined
  #other: StreamEnd | undefined
  #handlers: StreamHandlers<unknown> | undefined
  /** The items that were sent before the connection was established. */
  #early: StreamItem[] = []
  /** The items that have arrived but have not been handled yet. */
  readonly #inbox: StreamItem[] = []
  /** The number of bytes that were sent but not yet handled by the peer. */
  #bufferedBytes = 0
  #full = false
  #sendEnded = false
  #paused = false

  constructor(network: CallNetwork, method: AnyMethod, isServer: boolean) {
    this.#network = network
    this.method = method
    this.#isServer = isServer
  }

  get handled(): boolean {
    return this.#handlers !== undefined
  }

  join(connection: Connection, end: ConnectionEnd, other: StreamEnd): void {
    this.#connection = connection
    this.#end = end
    this.lifetime = end.lifetime
    this.#other = other
    end.exchanges.add(this)
  }

  flush(): void {
    for (const item of this.#early.splice(0)) this.#transmit(item)
  }

  // ---- MessageStream --------------------------------------------------------------------------------------

  send(message: unknown, whenSent?: () => void): boolean {
    if (this.isClosed || this.#sendEnded || !this.lifetime.alive) return true
    const bytes = this.#isServer ? this.method.encodeResponse(message) : this.method.encodeRequest(message)
    if (bytes.length > MESSAGE_BYTES_MAX) {
      this.abandon(new NetworkError('OVERSIZE', `a message of ${bytes.length} bytes exceeds the size limit`))
      return true
    }
    if (!this.#isServer) this.#network.onMessage?.(this.lifetime.node, this.method.path, message)
    this.#network.onPayload?.(this.method.path, bytes.length)
    whenSent?.()
    this.#bufferedBytes += bytes.length
    if (this.#bufferedBytes > this.#network.highWaterBytes) this.#full = true
    this.#transmit(bytes)
    return !this.#full
  }

  end(): void {
    if (this.isClosed || this.#sendEnded || !this.lifetime.alive) return
    this.#sendEnded = true
    this.#transmit('end')
    // The whole call finishes when the server ends its side of the stream.
    if (this.#isServer) this.closed(undefined)
  }

  destroy(reason: string | Fault): void {
    if (!this.lifetime.alive) return
    if (typeof reason !== 'string')
      return this.#isServer ? this.reject(new WeirError(reason)) : this.destroy(reason.message)
    this.abandon(new NetworkError('CANCELLED', `${this.method.path} was destroyed locally: ${reason}`))
  }

  handle(handlers: StreamHandlers<unknown>): void {
    if (this.#handlers !== undefined) throw new Error('the stream already has handlers')
    this.#handlers = handlers
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    if (!this.#paused) return
    this.#paused = false
    this.#pumpSoon()
  }

  // ---- the other side -------------------------------------------------------------------------------------

  connectionLost(error: NetworkError): void {
    this.closed(error)
  }

  /** Closes the stream locally and notifies the peer. */
  abandon(error: NetworkError): void {
    if (this.isClosed) return
    const other = this.#other
    this.#connection?.send(this.#end!, 'cancel', this.method.path, () => {
      other?.closed(
        this.#isServer
          ? error.code === 'CANCELLED'
            ? error
            : new NetworkError('UNAVAILABLE', error.message)
          : new NetworkError('UNAVAILABLE', `${this.method.path}: the peer cancelled the stream`)
      )
    })
    this.closed(error)
  }

  /** Closes the stream from the server side with an error. */
  reject(error: WeirError): void {
    if (this.isClosed) return
    const other = this.#other
    this.#connection?.send(this.#end!, 'refuse', this.method.path, () => {
      other?.closed(
        new NetworkError('UNAVAILABLE', `${this.method.path} was rejected: ${error.name}: ${error.message}`, error)
      )
    })
    this.closed(new NetworkError('CANCELLED', `${this.method.path} failed locally: ${error.message}`, error))
  }

  /** Closes the stream locally. The `close` handler is called asynchronously. */
  closed(error: NetworkError | undefined): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#inbox.length = 0
    this.#early.length = 0
    this.#end?.exchanges.delete(this)
    this.onAccepted?.()
    this.onClosed?.()
    this.#network.world.after(
      0,
      this.lifetime,
      'closed',
      () => {
        if (error !== undefined) this.caller?.gone()
        this.guarded(() => {
          this.#handlers?.close(error)
        })
      },
      this.method.path
    )
  }

  guarded(run: () => void): void {
    try {
      run()
    } catch (error) {
      if (this.#isServer && error instanceof WeirError) this.reject(error)
      else {
        const what = error instanceof Error ? error.stack : String(error)
        this.#network.world.fail('handler', `${this.method.path}: ${what}`, error)
      }
    }
  }

  #transmit(item: StreamItem): void {
    if (this.#connection === undefined) {
      this.#early.push(item)
      return
    }
    const other = this.#other!
    const [detail, sum] = item === 'end' ? (['end', 0] as const) : (['', digest(item)] as const)
    const { path } = this.method
    this.#connection.send(
      this.#end!,
      this.#isServer ? responseNameOf(path) : path,
      detail,
      () => {
        if (other.isClosed) return
        if (item !== 'end' && this.#network.loses?.(other.lifetime.node, path) === true) return this.#taken(item.length)
        other.#inbox.push(item)
        other.#pump()
      },
      sum
    )
  }

  /** Handles one received item, and schedules a separate event for the next item. */
  #pump(): void {
    if (this.isClosed || this.#paused || this.#handlers === undefined) return
    const item = this.#inbox.shift()
    if (item === undefined) return
    if (item === 'end') {
      this.guarded(() => this.#handlers!.end?.())
      if (!this.#isServer) this.closed(undefined)
      return
    }
    this.#other!.#taken(item.length)
    let message: unknown
    try {
      message = this.#isServer ? this.method.decodeRequest(item) : this.method.decodeResponse(item)
    } catch (error) {
      this.#network.world.fail('decode', `${this.method.path}: ${String(error)}`, error)
      return
    }
    this.guarded(() => {
      this.#handlers!.message(message)
    })
    if (this.#handlers.borrows === true) item.fill(0xff)
    if (this.#inbox.length > 0) this.#pumpSoon()
  }

  #pumpSoon(): void {
    this.#network.world.after(
      0,
      this.lifetime,
      'pump',
      () => {
        this.#pump()
      },
      this.method.path
    )
  }

  #taken(bytes: number): void {
    this.#bufferedBytes -= bytes
    if (!this.#full || this.#bufferedBytes >= this.#network.highWaterBytes / 2) return
    this.#full = false
    this.#network.world.after(
      0.1,
      this.lifetime,
      'drain',
      () => {
        if (!this.isClosed) this.guarded(() => this.#handlers?.drain?.())
      },
      this.method.path
    )
  }
}
