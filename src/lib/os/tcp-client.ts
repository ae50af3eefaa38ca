// Opens TCP and TLS connections to other systems. Connections between Weir's own nodes are opened in src/lib/rpc/dial.ts.

import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'

import { bareHost, parseAddress } from '../base/address.ts'
import { noop } from '../base/async.ts'
import type { ClientTls, OutgoingConnection, OutgoingHandlers } from '../ports.ts'
import { hostLookup as lookup } from './host-lookup.ts'
import { destroyOnUncaughtException } from './socket-guard.ts'
import { unmocked } from './socket-mocks.ts'

/** The size of a socket's own buffer, which is that of a TLS record. */
const READ_BYTES = 16 * 1024

export function connectTcp(address: string, handlers: OutgoingHandlers, tls?: ClientTls): OutgoingConnection {
  let socket: Socket
  try {
    socket = openSocket(address, handlers, tls)
  } catch (error) {
    setImmediate(() => handlers.close(reasonOf(error as Error)))
    return { write: noop, destroy: noop }
  }
  let reason: string | undefined
  // Before the socket is connected, a refusal of the option would fail the attempt.
  socket.once('connect', () => socket.setNoDelay())
  socket.once(tls === undefined ? 'connect' : 'secureConnect', () => handlers.open())
  socket.on('error', (error) => {
    reason ??= reasonOf(error)
    socket.destroy()
  })
  socket.once('close', () => handlers.close(reason ?? 'the connection was closed'))
  return {
    write: (parts) => void socket.write(parts.length === 1 ? parts[0]! : Buffer.concat(parts)),
    destroy: () => void socket.destroy()
  }
}

/** Throws if the address, a certificate or the key is invalid. */
function openSocket(address: string, handlers: OutgoingHandlers, tls: ClientTls | undefined): Socket {
  const parsed = parseAddress(address)
  if (parsed === undefined) throw new Error('expected host:port')
  const own = Buffer.allocUnsafeSlow(READ_BYTES)
  let next: Uint8Array = own
  const callback = (count: number, buffer: Uint8Array) => {
    handlers.data(buffer.subarray(0, count))
    // A TLS socket keeps its buffer, because it writes the rest of its decrypted data even after it is destroyed.
    if (tls === undefined) next = handlers.nextBuffer() ?? own
    if (buffer !== own || next !== own) destroyOnUncaughtException(socket)
    return true
  }
  const to = { host: bareHost(parsed.host), port: parsed.port, lookup, onread: { buffer: () => next, callback } }
  const socket: Socket =
    tls === undefined ? unmocked(connect)(to) : unmocked(connectTls)({ ...to, ...tlsOptions(to.host, tls) })
  return socket
}

function tlsOptions(host: string, { ca, cert, key, skipHostnameCheck }: ClientTls): ConnectionOptions {
  return {
    rejectUnauthorized: true,
    // As in a Java truststore, an intermediate CA is trusted without its root.
    ...(ca !== '' && { ca, allowPartialTrustChain: true }),
    ...(cert !== '' && { cert, key }),
    ...(skipHostnameCheck && { checkServerIdentity: () => undefined }),
    ...(isIP(host) === 0 && { servername: host })
  }
}

function reasonOf(error: NodeJS.ErrnoException & { readonly reason?: string }): string {
  if (error.code === 'ECONNREFUSED') return 'connection refused'
  if (error.code === 'ERR_SSL_WRONG_VERSION_NUMBER') return 'the server does not use TLS'
  return error.reason === undefined ? error.message || String(error.code) : `TLS error: ${error.reason}`
}
