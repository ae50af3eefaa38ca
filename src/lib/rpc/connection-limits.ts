// Limits the number of connections to the gRPC port, including direct connections, and how long a connection may remain
// unauthenticated.

import { noop } from '../base/async.ts'
import type { Socket } from '../os/sockets.ts'
import { verifiedName, verifiedNames } from '../os/tls-server.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { after } from './time.ts'

/** The time within which a client without a certificate must make an authenticated call. */
const AUTHENTICATION_TIMEOUT_MS = 10_000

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
}

export class ConnectionLimits {
  readonly #options: ListenerLimits
  readonly #tls: ServerTls | undefined
  /** Keyed by the client's `address:port`, which is all that grpc-js exposes about the connection of a call. */
  readonly #connections = new Map<string, LimitedConnection>()
  readonly #countByAddress = new Map<string, number>()
  /**
   * The connections that have not authenticated yet, oldest first. Each is represented by a function that closes it.
   */
  readonly #unauthenticated = new Set<(reason: string) => void>()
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
   * Returns the reason for rejecting a new connection, if any. At the total limit, the oldest unauthenticated
   * connection is closed to make room.
   */
  #makeRoom(address: string): string | undefined {
    const { connections, connectionsPerAddress } = this.#options
    if ((this.#countByAddress.get(address) ?? 0) >= connectionsPerAddress) {
      return `grpc.max.connections.per.ip=${connectionsPerAddress} reached`
    }
    if (this.#count < connections) return undefined
    const reason = `grpc.max.connections=${connections} reached`
    const [closeOldest] = this.#unauthenticated
    if (closeOldest === undefined) return reason
    closeOldest(reason)
    return undefined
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
    const stopAuthenticationTimer = () => {
      cancelTimeout()
      this.#unauthenticated.delete(close)
    }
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
    cancelTimeout = after(AUTHENTICATION_TIMEOUT_MS, () => {
      close(`not authenticated within ${AUTHENTICATION_TIMEOUT_MS} ms`)
    })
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

export function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
