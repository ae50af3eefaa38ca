// An in-memory network for unit tests. Nodes in one process exchange encoded messages over links that can be cut.
//
// A cut link silently drops all messages in both directions, so calls time out and stream buffers fill up. When the
// link is healed, any stream that lost a message is reset, as a TCP connection would be.

import { WeirError, weirError, type Fault } from '../../src/lib/base/error-code.ts'
import { ANONYMOUS } from '../../src/lib/base/principal.ts'
import {
  NetworkError,
  type Caller,
  type ForwardedCaller,
  type Handler,
  type Listener,
  type MessageStream,
  type Method,
  type Network,
  type Peer,
  type StreamHandlers
} from '../../src/lib/ports.ts'
import type { FakeTime } from './fake-time.ts'

type AnyMethod = Method<unknown, unknown>
interface ListenerState {
  readonly node: string
  readonly handlers: ReadonlyMap<string, Handler>
  serving: boolean
}
/** An open call or stream between two nodes. It fails when either node is killed. */
interface Connection {
  readonly nodes: readonly [string, string]
  broken(): void
  healed(): void
}

export interface SentMessage {
  readonly from: string
  readonly to: string
  readonly path: string
  readonly message: unknown
}

export class FakeNetwork {
  readonly time: FakeTime
  /** The one-way latency of a message, in ms. */
  latencyMs = 0
  /** `send` returns false once a stream has more than this many undelivered bytes. */
  highWaterBytes = 1024 * 1024
  /** Called for each stream message when it is sent, even if the link is cut. */
  onSent: ((sent: SentMessage) => void) | undefined
  /** The errors other than WeirError that handlers have thrown. */
  readonly unexpected: unknown[] = []
  readonly #served = new Map<string, ListenerState>()
  readonly #cuts = new Set<string>()
  readonly #connections = new Set<Connection>()

  constructor(time: FakeTime) {
    this.time = time
  }

  /** Returns the `Network` implementation for the given node. */
  node(name: string): Network {
    return {
      listen: (address, handlers) => this.#listen(name, address, handlers),
      dial: (address) => new FakePeer(this, name, address)
    }
  }

  isServing(address: string): boolean {
    return this.#served.get(address)?.serving === true
  }

  /** The number of open streams and calls across all nodes. */
  get open(): number {
    return this.#connections.size
  }

  // ---- faults ---------------------------------------------------------------------------------------------

  cut(a: string, b: string): void {
    this.#cuts.add(linkOf(a, b))
  }

  /** Restores the link between two nodes. */
  heal(a: string, b: string): void {
    if (!this.#cuts.delete(linkOf(a, b))) return
    for (const connection of [...this.#connections])
      if (linkOf(...connection.nodes) === linkOf(a, b)) connection.healed()
  }

  healAll(): void {
    this.#cuts.clear()
    for (const connection of [...this.#connections]) connection.healed()
  }

  isCut(a: string, b: string): boolean {
    return this.#cuts.has(linkOf(a, b))
  }

  /** Fails every open stream and call between two nodes. New streams and calls are not affected. */
  reset(a: string, b: string): void {
    for (const connection of [...this.#connections])
      if (linkOf(...connection.nodes) === linkOf(a, b)) connection.broken()
  }

  /** Simulates `kill -9` of a node by failing all of its connections and removing its listeners. */
  kill(name: string): void {
    for (const [address, { node }] of this.#served) if (node === name) this.#served.delete(address)
    for (const connection of [...this.#connections]) if (connection.nodes.includes(name)) connection.broken()
  }

  // ---- used by the classes below ----------------------------------------------------------------------------

  /** Calls `run` after the network latency, which is when a message sent now would arrive. */
  arrival(run: () => void): void {
    if (this.latencyMs > 0) this.time.after(this.latencyMs, run)
    else this.time.soon(run)
  }

  served(address: string): ListenerState | undefined {
    return this.#served.get(address)
  }
  register(connection: Connection): void {
    this.#connections.add(connection)
  }
  unregister(connection: Connection): void {
    this.#connections.delete(connection)
  }

  #listen(node: string, address: string, handlers: readonly Handler[]): Promise<Listener> {
    if (this.#served.has(address)) return Promise.reject(new NetworkError('EADDRINUSE', `${address} is in use`))
    const served: ListenerState = {
      node,
      serving: true,
      handlers: new Map(handlers.map((handler) => [(handler.method as AnyMethod).path, handler]))
    }
    this.#served.set(address, served)
    return Promise.resolve({
      address,
      setServing: (serving) => {
        served.serving = serving
      },
      close: async (graceMs) => {
        if (this.#served.get(address) === served) this.#served.delete(address)
        const own = () =>
          [...this.#connections].filter(
            (connection) => connection instanceof ClientConnection && connection.nodes[1] === node
          )
        const endMs = this.time.monotonicMs() + graceMs
        while (own().length > 0 && this.time.monotonicMs() < endMs) {
          await new Promise<void>((resolve) => {
            this.time.after(1, resolve)
          })
        }
        for (const connection of own()) connection.broken()
      }
    })
  }
}

function linkOf(a: string, b: string): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`
}

class FakePeer implements Peer {
  readonly address: string
  readonly #network: FakeNetwork
  readonly #from: string
  readonly #own = new Set<ClientConnection>()
  #closed = false

  constructor(network: FakeNetwork, from: string, address: string) {
    this.#network = network
    this.#from = from
    this.address = address
  }

  call<Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller): Promise<Res> {
    return new Promise((resolve, reject) => {
      const caller = { from: this.#from, address: this.address, timeoutMs, forwarded }
      const call = new UnaryCall(this.#network, caller, (error, bytes) => {
        this.#own.delete(call)
        if (error === undefined) resolve(method.decodeResponse(bytes!))
        else reject(error)
      })
      this.#own.add(call)
      call.run(method, method.encodeRequest(request), this.#closed)
    })
  }

  open<Req, Res>(method: Method<Req, Res>): MessageStream<Req, Res> {
    const served = this.#network.served(this.address)
    const handler = served?.handlers.get(method.path)
    const stream = new FakeStream(this.#network, [this.#from, served?.node ?? this.address], method, () => {
      this.#own.delete(stream)
    })
    this.#own.add(stream)
    this.#network.arrival(() => {
      if (this.#closed || served === undefined) return stream.broken()
      if (handler?.kind !== 'stream') {
        const unsupported = weirError('UNSUPPORTED_VERSION', `${method.path} is not served`)
        return stream.close(new NetworkError('UNAVAILABLE', unsupported.message, unsupported))
      }
      if (stream.cut) {
        stream.hasLostMessage = true
        return
      }
      stream.servedMethod = handler.method
      handler.run(stream.server, {
        principal: ANONYMOUS,
        peer: this.#from,
        dialled: this.address,
        timeoutMs: Infinity,
        signal: new AbortController().signal
      })
    })
    return stream.client
  }

  close(): void {
    this.#closed = true
    for (const connection of this.#own) connection.broken()
  }
}

/** A call or a stream. `nodes[0]` is the client and `nodes[1]` is the server. */
abstract class ClientConnection implements Connection {
  abstract readonly nodes: readonly [string, string]
  abstract broken(): void
  abstract healed(): void
}

interface CallOrigin {
  readonly from: string
  readonly address: string
  readonly timeoutMs: number
  readonly forwarded: ForwardedCaller | undefined
}

class UnaryCall extends ClientConnection {
  readonly nodes: readonly [string, string]
  readonly #network: FakeNetwork
  readonly #caller: CallOrigin
  readonly #settle: (error: Error | undefined, bytes?: Uint8Array) => void
  readonly #aborted = new AbortController()
  readonly #timer
  #closed = false

  constructor(
    network: FakeNetwork,
    caller: CallOrigin,
    settle: (error: Error | undefined, bytes?: Uint8Array) => void
  ) {
    super()
    this.#network = network
    this.#caller = caller
    this.#settle = settle
    this.nodes = [caller.from, network.served(caller.address)?.node ?? caller.address]
    network.register(this)
    this.#timer = network.time.after(caller.timeoutMs, () => {
      this.#end(new NetworkError('TIMEOUT', `no response within ${caller.timeoutMs} ms`))
      this.#aborted.abort()
    })
  }

  run(method: AnyMethod, request: Uint8Array, closed: boolean): void {
    this.#network.arrival(() => {
      const served = this.#network.served(this.#caller.address)
      if (closed || served === undefined) return this.broken()
      if (this.#closed || this.#cut) return
      const handler = served.handlers.get(method.path)
      if (handler?.kind !== 'unary') {
        return this.#respond(weirError('UNSUPPORTED_VERSION', `${method.path} is not served`))
      }
      const caller: Caller = {
        principal: ANONYMOUS,
        forwarded: this.#caller.forwarded,
        peer: this.#caller.from,
        dialled: this.#caller.address,
        timeoutMs: this.#caller.timeoutMs,
        signal: this.#aborted.signal
      }
      handler.run(handler.method.decodeRequest(request), caller).then(
        (response) => {
          this.#respond(undefined, method.encodeResponse(response))
        },
        (error: unknown) => {
          if (!(error instanceof WeirError)) this.#network.unexpected.push(error)
          this.#respond(
            error instanceof WeirError ? new WeirError(error.fault()) : weirError('UNKNOWN_SERVER_ERROR', String(error))
          )
        }
      )
    })
  }

  broken(): void {
    this.#end(new NetworkError('UNAVAILABLE', `the connection to ${this.#caller.address} is lost`))
    this.#aborted.abort()
  }

  healed(): void {
    /* a call whose request was dropped fails at its deadline */
  }

  get #cut(): boolean {
    return this.#network.isCut(...this.nodes)
  }

  #respond(error: Error | undefined, bytes?: Uint8Array): void {
    this.#network.arrival(() => {
      if (!this.#cut) this.#end(error, bytes)
    })
  }

  #end(error: Error | undefined, bytes?: Uint8Array): void {
    if (this.#closed) return
    this.#closed = true
    this.#network.unregister(this)
    this.#network.time.cancel(this.#timer)
    this.#settle(error, bytes)
  }
}

/** A bidirectional stream with its client and server endpoints. */
class FakeStream extends ClientConnection {
  readonly nodes: readonly [string, string]
  readonly network: FakeNetwork
  readonly client: StreamEndpoint
  readonly server: StreamEndpoint
  readonly #ended: () => void
  hasLostMessage = false
  /** The handler's variant of the method, which may decode requests differently. */
  servedMethod: AnyMethod | undefined

  constructor(network: FakeNetwork, nodes: readonly [string, string], method: AnyMethod, ended: () => void) {
    super()
    this.network = network
    this.nodes = nodes
    this.#ended = ended
    const { path } = method
    this.client = new StreamEndpoint(this, {
      from: nodes[0],
      to: nodes[1],
      path,
      isServer: false,
      encode: (message) => method.encodeRequest(message),
      decode: (bytes) => method.decodeResponse(bytes)
    })
    this.server = new StreamEndpoint(this, {
      from: nodes[1],
      to: nodes[0],
      path,
      isServer: true,
      encode: (message) => method.encodeResponse(message),
      decode: (bytes) => (this.servedMethod ?? method).decodeRequest(bytes)
    })
    network.register(this)
  }

  get cut(): boolean {
    return this.network.isCut(...this.nodes)
  }
  other(end: StreamEndpoint): StreamEndpoint {
    return end === this.client ? this.server : this.client
  }

  broken(): void {
    this.close(new NetworkError('UNAVAILABLE', 'the connection is lost'))
  }

  healed(): void {
    if (this.hasLostMessage) this.broken()
  }

  close(error: NetworkError | undefined): void {
    this.network.unregister(this)
    this.#ended()
    this.client.close(error)
    this.server.close(error)
  }
}

interface EndpointOptions {
  readonly from: string
  readonly to: string
  readonly path: string
  readonly isServer: boolean
  encode(message: unknown): Uint8Array
  decode(bytes: Uint8Array): unknown
}

/** A message, a half-close, or the error with which the server ends the stream. */
type StreamItem = Uint8Array | 'end' | WeirError

class StreamEndpoint implements MessageStream<unknown, unknown> {
  readonly #stream: FakeStream
  readonly #options: EndpointOptions
  #handlers: StreamHandlers<unknown> | undefined
  /** The items sent from this endpoint and not yet delivered, in order. 'end' is always the last item. */
  readonly #queue: { readonly item: StreamItem; readonly arrivesMs: number }[] = []
  #queuedBytes = 0
  #full = false
  #ended = false
  #paused = false
  #closed = false

  constructor(stream: FakeStream, options: EndpointOptions) {
    this.#stream = stream
    this.#options = options
  }

  send(message: unknown, whenSent?: () => void): boolean {
    if (this.#closed || this.#ended) return true
    const { from, to, path } = this.#options
    this.#stream.network.onSent?.({ from, to, path, message })
    const bytes = this.#options.encode(message)
    whenSent?.()
    this.#queuedBytes += bytes.length
    if (this.#queuedBytes > this.#stream.network.highWaterBytes) this.#full = true
    this.#transmit(bytes)
    return !this.#full
  }

  end(): void {
    if (this.#closed || this.#ended) return
    this.#ended = true
    this.#transmit('end')
  }

  destroy(reason: string | Fault): void {
    if (this.#closed) return
    if (typeof reason === 'string') return this.#stream.close(new NetworkError('CANCELLED', reason))
    if (!this.#options.isServer) return this.destroy(reason.message)
    const unsent = this.#queue.splice(0)
    this.close(new NetworkError('CANCELLED', reason.message))
    this.#queue.push(...unsent)
    this.#transmit(new WeirError(reason))
  }

  handle(handlers: StreamHandlers<unknown>): void {
    if (this.#handlers !== undefined) throw new Error('the stream already has handlers')
    this.#handlers = handlers
    this.#stream.other(this).#pump()
  }

  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    this.#stream.other(this).#pump()
  }

  close(error: NetworkError | undefined): void {
    if (this.#closed) return
    this.#closed = true
    this.#queue.length = 0
    this.#stream.network.time.soon(() => {
      this.#handlers?.close(error)
    })
  }

  #transmit(item: StreamItem): void {
    const { network } = this.#stream
    this.#queue.push({ item, arrivesMs: network.time.monotonicMs() + network.latencyMs })
    network.arrival(() => {
      this.#deliver()
    })
  }

  /** Schedules delivery of the items that have already arrived, one per event loop iteration. */
  #pump(): void {
    this.#stream.network.time.soon(() => {
      this.#deliver()
    })
  }

  #deliver(): void {
    const other = this.#stream.other(this)
    if (other.#closed || other.#handlers === undefined || other.#paused) return
    const [next] = this.#queue
    if (next === undefined || next.arrivesMs > this.#stream.network.time.monotonicMs()) return
    if (this.#stream.cut) {
      this.#stream.hasLostMessage = true
      return
    }
    this.#queue.shift()
    const { item } = next
    if (item instanceof WeirError) {
      const text = `${this.#options.path} was rejected: ${item.name}: ${item.message}`
      return this.#stream.close(new NetworkError('UNAVAILABLE', text, item))
    }
    if (item === 'end') {
      other.#handlers.end?.()
      // As in gRPC, the whole stream closes when the server ends its side.
      if (this.#options.isServer) this.#stream.close(undefined)
      return
    }
    this.#queuedBytes -= item.length
    other.#handlers.message(other.#options.decode(item))
    if (this.#full && !this.#closed && this.#queuedBytes < this.#stream.network.highWaterBytes / 2) {
      this.#full = false
      this.#handlers?.drain?.()
    }
    this.#pump()
  }
}
