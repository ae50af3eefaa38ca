// Accepts TCP connections, with or without TLS, for the Kafka protocol, gRPC and direct connections. Outgoing
// connections are opened in src/lib/rpc/dial.ts.

import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'

import { bareHost, parseAddress } from '../base/address.ts'
import { NetworkError } from '../ports.ts'
import { acceptTls, type TlsAcceptance } from './tls-server.ts'

export type { LookupFunction, Socket } from 'node:net'

/** The maximum number of connections that the kernel queues until they are accepted. */
const BACKLOG = 511

export interface SocketOptions {
  /** The number of buffered bytes above which a socket's `write` returns false. Default: the Node.js default. */
  readonly highWaterMark?: number
  /** If true, a socket reads nothing, so that it can be passed to another process. */
  readonly pauseOnConnect?: boolean
  /** If undefined, all connections are plaintext. */
  readonly tls?: TlsAcceptance | undefined
}

export interface SocketListener {
  /** The bound host:port. */
  readonly address: string
  /** False once `close` has been called. Existing connections may still be open. */
  readonly listening: boolean
  /** Stops accepting connections and resolves when all are closed. Those still open after `graceMs` are destroyed. */
  close(graceMs: number): Promise<void>
}

/** Listens on host:port. Port 0 selects a free port. Rejects with NetworkError if the address cannot be bound. */
export async function listenForSockets(
  address: string,
  accept: (socket: Socket, listener: Pick<SocketListener, 'listening'>) => void,
  { tls, ...options }: SocketOptions = {}
): Promise<SocketListener> {
  const sockets = new Set<Socket>()
  const serve = (socket: Socket) => {
    accept(socket, server)
  }
  const onConnection = tls === undefined ? serve : acceptTls(tls, serve)
  const server = createServer({ noDelay: true, ...options }, (socket) => {
    sockets.add(socket)
    socket.once('close', () => {
      sockets.delete(socket)
    })
    onConnection(socket)
  })
  const bound = await bind(server, address)
  const destroyAll = () => {
    for (const socket of sockets) socket.destroy()
  }
  let closed: Promise<void> | undefined
  const close = (graceMs: number) =>
    new Promise<void>((resolve) => {
      const deadline = graceMs > 0 ? setTimeout(destroyAll, graceMs) : undefined
      server.close(() => {
        clearTimeout(deadline)
        resolve()
      })
      if (graceMs <= 0) destroyAll()
    })
  return {
    address: bound,
    get listening() {
      return server.listening
    },
    close: (graceMs) => (closed ??= close(graceMs))
  }
}

/** Binds a TCP server and resolves with the bound host:port. Rejects with NetworkError on failure. */
export async function bind(server: Server, address: string): Promise<string> {
  const parsed = parseAddress(address)
  if (parsed === undefined) {
    throw new NetworkError(
      'INVALID_ADDRESS',
      `cannot listen on '${address}': expected host:port, with a port up to 65535`
    )
  }
  const { host, port } = parsed
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const code = (['EADDRINUSE', 'EACCES'] as const).find((name) => name === error.code)
      const hint = code === 'EADDRINUSE' ? '; choose another address, or stop the program that uses it' : ''
      reject(new NetworkError(code ?? 'INVALID_ADDRESS', `cannot listen on ${address}: ${error.message}${hint}`, error))
    })
    server.listen({ host: bareHost(host), port, backlog: BACKLOG }, resolve)
  })
  return `${host}:${(server.address() as AddressInfo).port}`
}
