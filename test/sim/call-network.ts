// What peers, calls and streams need of the simulated network.

import type { Handler, MessageStream, Method, Random, Tcp } from '../../src/ports.ts'
import type { Connection, ConnectionEnd, Exchange } from './connection.ts'
import type { ProcessLifetime } from './process-lifetime.ts'
import type { Links } from './links.ts'
import type { World } from './world.ts'

export type AnyMethod = Method<unknown, unknown>
export type AnyStream = MessageStream<unknown, unknown>

/** A listener on an address. */
export interface Service {
  readonly host: string
  readonly address: string
  readonly lifetime: ProcessLifetime
  readonly handlers: ReadonlyMap<string, Handler>
  /** Only of a listener for plain TCP, which has no handlers. */
  readonly accept?: Parameters<Tcp['listen']>[1]
  accepting: boolean
  /** Number of open calls and streams. */
  running: number
  readonly connections: Set<Connection>
}

export interface CallNetwork {
  readonly world: World
  readonly links: Links
  readonly random: Random
  /** Undelivered bytes of a stream above which `send` returns false. */
  readonly highWaterBytes: number
  /** Called for each request, and for each message that a stream's client sends. */
  readonly onMessage: ((host: string, path: string, message: unknown) => void) | undefined
  /** Asked for each stream message on arrival: when it returns true, the message is lost. */
  readonly loses: ((host: string, path: string) => boolean) | undefined
  hostOf(address: string): string
  service(address: string): Service | undefined
  /** Whether the host has no power, so that it answers nothing. */
  isOff(host: string): boolean
  connect(client: ConnectionEnd, service: Service): Connection
}

/** A call or stream that waits for a connection. */
export interface PendingExchange extends Exchange {
  begin(connection: Connection, service: Service): void
}

/** The calling side of calls and streams. */
export interface CallingPeer {
  readonly network: CallNetwork
  readonly host: string
  readonly lifetime: ProcessLifetime
  readonly address: string
  /** Calls `begin` once there is a connection, or `connectionLost` in a later turn when there is none. */
  submit(exchange: PendingExchange): void
  withdraw(exchange: PendingExchange): void
}
