// Limits the number of connections to the gRPC port, including direct connections, and how long a connection may remain
// unauthenticated.

import { noop } from '../base/async.ts'
import { getOrCreate } from '../base/maps.ts'
import type { Socket } from '../os/sockets.ts'
import { verifiedName, verifiedNames } from '../os/tls-server.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { after } from './time.ts'

/** The time within which a client without a certificate must make an authenticated call. */
const AUTHENTICATION_TIMEOUT_MS = 10_000
/**
 * A load balancer keeps a connection for its health checks, and has no credentials. This many such connections are
 * exempt from the timeout. They still count as unauthenticated, so they make room for clients.
 */
const HEALTH_CHECKERS_MAX = 1_000

export interface ListenerLimits {
  /** The value of grpc.max.connections. */
  readonly connections: number
  /** The value of grpc.max.connections.per.ip. */
  readonly connectionsPerAddress: number
  /** The value of grpc.max.concurrent.streams, which the HTTP/2 layer enforces. */
  readonly streams: number
  /** Called for each connection that is closed because of a limit. */
  readonly onClosed: (peer: string, reason: string) => void
}

export interface LimitedConnection {
  /** The number of health and reflection calls in progress. These calls require no authentication. */
  publicCalls: number
  /** Cancels the authentication timeout. */
  readonly authenticated: () => void
  /** Sets the one function that is called when the connection is authenticated, or at once if it need not be. */
  readonly whenAuthenticated: (then: () => void) => void
  /** Reports each HTTP/2 call. The timeout is suspended for as long as all of them are health checks. */
  readonly called: (isHealthCheck: boolean) => void
}

/** Connections, oldest first. Each is represented by a function that closes it. */
type Closers = Set<(reason: string) => void>

export class ConnectionLimits {
  readonly #options: ListenerLimits
  readonly #tls: ServerTls | undefined
  /** Keyed by the client's `address:port`, which is all that grpc-js exposes about the connection of a call. */
  readonly #connections = new Map<string, LimitedConnection>()
  readonly #countByAddress = new Map<string, number>()
  /** The connections that have not authenticated yet. */
  readonly #unauthenticated: Closers = new Set()
  readonly #unauthenticatedByAddress = new Map<string, Closers>()
  readonly #healthCheckers: Closers = new Set()
  #count = 0

  constructor(options: ListenerLimits, tls: ServerTls | undefined) {
    this.#options = options
    this.#tls = tls
  }

  /** Looks up a connection by its grpc-js peer name. Returns undefined for a cluster node or a closed connection. */
  find(peer: string): LimitedConnection | undefined {
    return this.#connections.get(peer)
  }

  /**
   * Admits a new connection, or closes it and returns false. Nodes with a certificate are exempt from the limits, so
   * that clients cannot lock them out.
   */
  admit(socket: Socket): boolean {
    const node = nodeOf(this.#tls, () => verifiedNames(socket))
    if (node !== undefined && node !== '') return true
    const reason = this.#makeRoom(socket.remoteAddress ?? '')
    if (reason === undefined) this.#add(socket, node !== undefined && verifiedName(socket, this.#tls) === undefined)
    else this.close(socket, reason)
    return reason === undefined
  }

  /**
   * Returns the reason for rejecting a new connection, if any. At a limit, the oldest unauthenticated
   * connection is closed to make room.
   */
  #makeRoom(address: string): string | undefined {
    const { connections, connectionsPerAddress } = this.#options
    if ((this.#countByAddress.get(address) ?? 0) >= connectionsPerAddress) {
      const reason = `grpc.max.connections.per.ip=${connectionsPerAddress} reached`
      return closeOldest(this.#unauthenticatedByAddress.get(address), reason)
    }
    if (this.#count < connections) return undefined
    return closeOldest(this.#unauthenticated, `grpc.max.connections=${connections} reached`)
  }

  #add(socket: Socket, mustAuthenticate: boolean): void {
    const address = socket.remoteAddress ?? ''
    const peer = peerOf(socket)
    let isCounted = true
    let cancelTimeout = noop
    const close = (reason: string) => {
      remove()
      this.close(socket, reason)
    }
    const startAuthenticationTimer = () => {
      cancelTimeout = after(AUTHENTICATION_TIMEOUT_MS, () => {
        close(`not authenticated within ${AUTHENTICATION_TIMEOUT_MS} ms`)
      })
    }
    const stopAuthenticationTimer = () => {
      cancelTimeout()
      this.#unauthenticated.delete(close)
      this.#healthCheckers.delete(close)
      const ofAddress = this.#unauthenticatedByAddress.get(address)
      if (ofAddress?.delete(close) === true && ofAddress.size === 0) this.#unauthenticatedByAddress.delete(address)
    }
    let hasOtherCalls = false
    let onAuthenticated = noop
    const connection: LimitedConnection = {
      publicCalls: 0,
      authenticated: () => {
        if (!this.#unauthenticated.has(close)) return
        stopAuthenticationTimer()
        onAuthenticated()
      },
      whenAuthenticated: (then) => {
        if (this.#unauthenticated.has(close)) onAuthenticated = then
        else then()
      },
      called: (isHealthCheck) => {
        if (hasOtherCalls || !this.#unauthenticated.has(close)) return
        if (!isHealthCheck) {
          hasOtherCalls = true
          if (this.#healthCheckers.delete(close)) startAuthenticationTimer()
        } else if (this.#healthCheckers.size < HEALTH_CHECKERS_MAX) {
          this.#healthCheckers.add(close)
          cancelTimeout()
        }
      }
    }
    const remove = () => {
      if (!isCounted) return
      isCounted = false
      stopAuthenticationTimer()
      if (this.#connections.get(peer) === connection) this.#connections.delete(peer)
      this.#adjustCount(address, -1)
    }
    this.#connections.set(peer, connection)
    this.#adjustCount(address, 1)
    socket.once('close', remove)
    if (!mustAuthenticate) return
    this.#unauthenticated.add(close)
    getOrCreate(this.#unauthenticatedByAddress, address, (): Closers => new Set()).add(close)
    startAuthenticationTimer()
  }

  #adjustCount(address: string, by: number): void {
    const count = (this.#countByAddress.get(address) ?? 0) + by
    if (count === 0) this.#countByAddress.delete(address)
    else this.#countByAddress.set(address, count)
    this.#count += by
  }

  /** Closes a connection that has exceeded a limit. */
  close(socket: Socket, reason: string): void {
    if (socket.destroyed) return
    this.#options.onClosed(socket.remoteAddress ?? 'unknown', reason)
    socket.destroy()
  }
}

/** Returns `reason` if there is no connection to close. */
function closeOldest(connections: Closers | undefined, reason: string): string | undefined {
  const [close] = connections ?? []
  close?.(reason)
  return close === undefined ? reason : undefined
}

export function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
