// Accepts TCP connections for every protocol that a node serves: Kafka, gRPC and direct connections, with TLS or
// without. The counterpart that dials is src/rpc/dial.ts.

import { createServer, type AddressInfo, type Server, type Socket } from 'node:net'

import { bareHost, parseAddress } from '../base/address.ts'
import { NetworkError } from '../ports.ts'
import { acceptTls, type TlsAcceptance } from './tls-server.ts'

export type { Socket } from 'node:net'

/** Connections that the system accepts before we do. */
const BACKLOG = 511

export interface SocketOptions {
  /** Size of the unsent data above which a `write` on the socket returns false, bytes. Default: that of Node.js. */
  readonly highWaterMark?: number
  /** Without it all connections are plain. */
  readonly tls?: TlsAcceptance | undefined
}

export interface SocketListener {
  /** The bound host:port. */
  readonly address: string
  /** False once `close` was called; connections accepted before may still be open. */
  readonly listening: boolean
  /** Accepts no more connections. Resolves when all are closed; those still open after `graceMs` are destroyed. */
  close(graceMs: number): Promise<void>
}

/** Listens on host:port; port 0 = any free one. Rejects with NetworkError. */
export async function listenForSockets(
  address: string,
  accept: (socket: Socket, listener: Pick<SocketListener, 'listening'>) => void,
  { tls, ...options }: SocketOptions = {}
): Promise<SocketListener> {
  const sockets = new Set<Socket>()
  const serve = (socket: Socket) => {
    accept(socket, server)
  }
  const take = tls === undefined ? serve : acceptTls(tls, serve)
  const server = createServer({ noDelay: true, ...options }, (socket) => {
    sockets.add(socket)
    socket.once('close', () => {
      sockets.delete(socket)
    })
    take(socket)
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

/** Binds any TCP server, and resolves with the bound host:port. Rejects with NetworkError. */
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
