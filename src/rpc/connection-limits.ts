// Limits the connections of a gRPC port, direct ones included: their number, and their time to authenticate.

import { noop } from '../base/async.ts'
import type { Socket } from '../os/sockets.ts'
import { verifiedName, verifiedNames } from '../os/tls-server.ts'
import { nodeOf, type ServerTls } from './node-certificate.ts'
import { after } from './time.ts'

/** How long a client without a certificate may take to make an authenticated call, ms. */
const AUTHENTICATION_TIMEOUT_MS = 10_000

export interface ListenerLimits {
  /** grpc.max.connections */
  readonly connections: number
  /** grpc.max.connections.per.ip */
  readonly connectionsPerAddress: number
  /** grpc.max.concurrent.streams, which HTTP/2 enforces. */
  readonly streams: number
  /** Called for each connection that is closed because of a limit. */
  readonly onClosed: (peer: string, reason: string) => void
}

export interface LimitedConnection {
  /** Calls in progress that need no authentication. */
  publicCalls: number
  /** Cancels the authentication timeout. */
  readonly authenticated: () => void
}

export class ConnectionLimits {
  readonly #options: ListenerLimits
  readonly #tls: ServerTls | undefined
  /** By `address:port` of the client, which is all that grpc-js tells about the connection of a call. */
  readonly #connections = new Map<string, LimitedConnection>()
  readonly #countByAddress = new Map<string, number>()
  /** Closes each connection that has yet to authenticate, oldest first. */
  readonly #unauthenticated = new Set<(reason: string) => void>()
  #count = 0

  constructor(options: ListenerLimits, tls: ServerTls | undefined) {
    this.#options = options
    this.#tls = tls
  }

  /** `peer`: as grpc-js names it. Undefined for a node of the cluster, and after the connection was closed. */
  find(peer: string): LimitedConnection | undefined {
    return this.#connections.get(peer)
  }

  /** Returns false when it has closed the socket. Nodes with a certificate are exempt: clients cannot lock them out. */
  admit(socket: Socket): boolean {
    const node = nodeOf(this.#tls, () => verifiedNames(socket))
    if (node !== undefined && node !== '') return true
    const reason = this.#makeRoom(socket.remoteAddress ?? '')
    if (reason === undefined) this.#add(socket, node !== undefined && verifiedName(socket, this.#tls) === undefined)
    else this.#close(socket, reason)
    return reason === undefined
  }

  /** Returns why there is no room. The oldest connection that has not authenticated gives way to a new one. */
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
      this.#close(socket, reason)
    }
    const stopWaiting = () => {
      cancelTimeout()
      this.#unauthenticated.delete(close)
    }
    const connection = { publicCalls: 0, authenticated: stopWaiting }
    const remove = () => {
      if (!isCounted) return
      isCounted = false
      stopWaiting()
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

  #close(socket: Socket, reason: string): void {
    this.#options.onClosed(socket.remoteAddress ?? 'unknown', reason)
    socket.destroy()
  }
}

export function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`
}
