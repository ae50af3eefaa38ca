// The interfaces through which peers, calls and streams use the simulated network.

import type { Handler, MessageStream, Method, NodeIdentity, Random, Tcp } from '../../../src/lib/ports.ts'
import type { Connection, ConnectionEnd, Exchange } from './connection.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { Links } from './links.ts'
import type { World } from './world.ts'

export type AnyMethod = Method<unknown, unknown>
export type AnyStream = MessageStream<unknown, unknown>

/** A server that is listening on an address. */
export interface Service {
  readonly host: string
  readonly address: string
  readonly lifetime: ProcessLifetime
  readonly handlers: ReadonlyMap<string, Handler>
  /** The connection callback of a plain TCP listener. Such a listener has no `handlers`. */
  readonly accept?: Parameters<Tcp['listen']>[1]
  readonly identity?: (() => NodeIdentity) | undefined
  accepting: boolean
  /** The number of open calls and streams. */
  running: number
  readonly connections: Set<Connection>
}

export interface CallNetwork {
  readonly world: World
  readonly links: Links
  readonly random: Random
  /** The high-water mark of a stream. `send` returns false when more bytes than this are undelivered. */
  readonly highWaterBytes: number
  /** Called for each request, and for each message that a stream's client sends. */
  readonly onMessage: ((host: string, path: string, message: unknown) => void) | undefined
  /** Called with the encoded size of each request, response and stream message. */
  readonly onPayload: ((path: string, bytes: number) => void) | undefined
  /** Called when a stream message arrives. If it returns true, the message is dropped. */
  readonly loses: ((host: string, path: string) => boolean) | undefined
  /** Returns the address that a new connection to `address` leads to. */
  resolve(address: string): string
  hostOf(address: string): string
  service(address: string): Service | undefined
  /** Returns true if the host is powered off and therefore does not respond. */
  isOff(host: string): boolean
  connect(client: ConnectionEnd, service: Service): Connection
}

/** A call or stream that is waiting for a connection. */
export interface PendingExchange extends Exchange {
  begin(connection: Connection, service: Service): void
}

/** The client side of calls and streams. */
export interface CallingPeer {
  readonly network: CallNetwork
  readonly host: string
  readonly lifetime: ProcessLifetime
  readonly address: string
  /** Calls `exchange.begin` once connected, or `exchange.connectionLost` asynchronously if connecting fails. */
  submit(exchange: PendingExchange): void
  withdraw(exchange: PendingExchange): void
}
