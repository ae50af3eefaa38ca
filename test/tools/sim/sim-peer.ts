// The client side of a connection. Like a gRPC channel, it connects on first use and backs off after a failure.

import {
  NetworkError,
  type ForwardedCaller,
  type MessageStream,
  type Method,
  type Peer
} from '../../../src/lib/ports.ts'
import { type Connection, ConnectionEnd } from './connection.ts'
import type { CallNetwork, CallingPeer, Service, PendingExchange } from './call-network.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import { power, unit } from './links.ts'
import { findListener } from './tcp-handshake.ts'
import { startCall, startStream } from './sim-calls.ts'

const BACKOFF_MS = 50
const BACKOFF_MS_MAX = 500

export class SimPeer implements Peer, CallingPeer {
  readonly address: string
  readonly #network: CallNetwork
  readonly #host: string
  readonly #lifetime: ProcessLifetime
  #connection: Connection | undefined
  #service: Service | undefined
  readonly #waiting = new Set<PendingExchange>()
  #connecting = false
  #attempts = 0
  #backoffUntilMs = 0
  #closed = false

  constructor(network: CallNetwork, host: string, lifetime: ProcessLifetime, address: string) {
    this.#network = network
    this.#host = host
    this.#lifetime = lifetime
    this.address = address
  }

  get network(): CallNetwork {
    return this.#network
  }
  get host(): string {
    return this.#host
  }
  get lifetime(): ProcessLifetime {
    return this.#lifetime
  }

  call<Req, Res>(method: Method<Req, Res>, request: Req, timeoutMs: number, forwarded?: ForwardedCaller): Promise<Res> {
    return startCall(this, method, request, { timeoutMs, forwarded }) as Promise<Res>
  }

  open<Req, Res>(method: Method<Req, Res>): MessageStream<Req, Res> {
    return startStream(this, method)
  }

  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#fail(`the peer ${this.address} was closed locally`)
    const connection = this.#connection
    if (connection !== undefined) connection.close(connection.client, `the peer ${this.address} was closed locally`)
  }

  submit(exchange: PendingExchange): void {
    if (!this.#lifetime.alive) return
    const { world } = this.#network
    if (this.#connection?.client.open === true) {
      exchange.begin(this.#connection, this.#service!)
      return
    }
    if (this.#closed || world.nowMs < this.#backoffUntilMs) {
      const why = this.#closed ? 'the peer was closed locally' : 'the last attempt to connect failed'
      world.after(0, this.#lifetime, 'refused', () => {
        exchange.connectionLost(new NetworkError('UNAVAILABLE', `${this.address}: ${why}`))
      })
      return
    }
    this.#waiting.add(exchange)
    if (!this.#connecting) this.#connect()
  }

  withdraw(exchange: PendingExchange): void {
    this.#waiting.delete(exchange)
  }

  #connect(): void {
    this.#connecting = true
    const { address } = this
    const isWaiting = () => !this.#closed
    findListener(this.#network, { host: this.#host, lifetime: this.#lifetime, address, isWaiting }, (found) => {
      if (typeof found === 'string') this.#onConnectFailed(found)
      else this.#connected(found)
    })
  }

  #connected(service: Service): void {
    const end = new ConnectionEnd(this.#host, this.#lifetime)
    const connection = this.#network.connect(end, service)
    end.onClosed = () => {
      if (this.#connection === connection) this.#connection = undefined
    }
    this.#connection = connection
    this.#service = service
    this.#connecting = false
    this.#attempts = 0
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const exchange of waiting) exchange.begin(connection, service)
  }

  #onConnectFailed(why: string): void {
    const { world, random } = this.#network
    this.#connecting = false
    const backoffMs = Math.min(BACKOFF_MS * power(1.6, this.#attempts++), BACKOFF_MS_MAX)
    this.#backoffUntilMs = world.nowMs + backoffMs * (0.8 + 0.4 * unit(random))
    this.#fail(why)
  }

  #fail(why: string): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const exchange of waiting) exchange.connectionLost(new NetworkError('UNAVAILABLE', why))
  }
}
