// Accepts TLS connections and, if allowed, plaintext connections on the same port. The first byte of a connection
// determines which it is.

import type { Socket } from 'node:net'
import { createServer, TLSSocket, type PeerCertificate } from 'node:tls'

import type { PrincipalMapping } from '../base/principal-mapping.ts'
import { certificateUser, explainMissingUser } from './certificate-identity.ts'
import { contextOptions, hasNodeUri, type Certificates } from './certificates.ts'

/** The timeout for a client's first byte, and for the TLS handshake. */
const HANDSHAKE_MS = 10_000
/** The maximum number of concurrent handshakes, in total and per IP address. */
const HANDSHAKES_MAX = 1_000
const HANDSHAKES_PER_ADDRESS_MAX = 250
/** The first byte of every TLS handshake. None of the plaintext protocols that Weir serves starts with this byte. */
const HANDSHAKE_BYTE = 22

export interface TlsAcceptance {
  readonly certificates: Certificates
  /** Whether plaintext connections are also accepted. */
  readonly allowsPlain: boolean
  /** Whether clients must present a certificate from a trusted CA. A certificate is requested even if this is false. */
  readonly needsCertificate: boolean
  /** Maps the subject of a certificate to a user name. Default: its common name. */
  readonly principalMapping?: PrincipalMapping | undefined
  /**
   * Called when a new connection or its certificate is rejected. If only the certificate is rejected, the connection
   * stays open.
   */
  onRejected(peer: string, reason: string): void
}

/**
 * Returns a handler for new connections, which performs the TLS handshake and passes allowed connections to `accept`.
 */
export function acceptTls(
  tls: TlsAcceptance,
  accept: (socket: Socket) => void,
  protocols: readonly string[] = ['h2', 'http/1.1']
): (socket: Socket) => void {
  let used = tls.certificates.current
  const server = createServer({
    ...contextOptions(used.pem),
    ALPNProtocols: [...protocols],
    requestCert: true,
    rejectUnauthorized: tls.needsCertificate,
    handshakeTimeout: HANDSHAKE_MS
  })
  const handshakes = new Handshakes()
  server.on('secureConnection', (socket) => {
    handshakes.end(socket)
    const reason = certificateFault(socket, tls)
    if (reason !== undefined)
      tls.onRejected(socket.remoteAddress ?? 'unknown', `${reason}; treating the client as having no certificate`)
    accept(socket)
  })
  server.on('tlsClientError', (error, socket) => {
    const reason = handshakeFailure(error, socket)
    if (reason !== undefined) tls.onRejected(socket.remoteAddress ?? 'unknown', reason)
  })
  const renew = () => {
    const { current } = tls.certificates
    if (current === used) return
    used = current
    server.setSecureContext(contextOptions(current.pem))
  }
  return (socket) => {
    const fault = handshakes.begin(socket)
    if (fault !== undefined) {
      tls.onRejected(socket.remoteAddress ?? 'unknown', fault)
      socket.destroy()
      return
    }
    const drop = () => {
      socket.destroy()
    }
    socket.setTimeout(HANDSHAKE_MS, drop)
    socket.on('error', drop)
    socket.once('readable', () => {
      const first = socket.read() as Buffer | null
      if (first === null) return drop()
      socket.setTimeout(0, drop)
      socket.unshift(first)
      if (first[0] === HANDSHAKE_BYTE) {
        renew()
        server.emit('connection', socket)
      } else if (tls.allowsPlain) {
        handshakes.end(socket)
        accept(socket)
      } else {
        tls.onRejected(socket.remoteAddress ?? 'unknown', 'the client did not use TLS')
        drop()
      }
    })
  }
}

/** Tracks the connections that have not sent their first byte or are still in the TLS handshake. */
class Handshakes {
  /**
   * The remote ports of the tracked connections, grouped by IP address. Connections are not tracked by socket object,
   * because a TLS socket is a different object from its underlying TCP socket.
   */
  readonly #pending = new Map<string, Set<number>>()
  #count = 0

  /** Registers a connection, or returns the reason for rejecting it if a limit has been reached. */
  begin(socket: Socket): string | undefined {
    const { remoteAddress: address = '', remotePort: port = 0 } = socket
    const ports = this.#pending.get(address) ?? new Set()
    if (this.#count >= HANDSHAKES_MAX) return `too many concurrent TLS handshakes (limit ${HANDSHAKES_MAX})`
    if (ports.size >= HANDSHAKES_PER_ADDRESS_MAX) {
      return `too many concurrent TLS handshakes from this address (limit ${HANDSHAKES_PER_ADDRESS_MAX})`
    }
    this.#pending.set(address, ports.add(port))
    this.#count++
    socket.once('close', () => {
      this.#remove(address, port)
    })
    return undefined
  }

  end({ remoteAddress: address = '', remotePort: port = 0 }: Socket): void {
    this.#remove(address, port)
  }

  #remove(address: string, port: number): void {
    const ports = this.#pending.get(address)
    if (ports?.delete(port) !== true) return
    this.#count--
    if (ports.size === 0) this.#pending.delete(address)
  }
}

/** Returns the reason why a handshake failed, or undefined if the client simply disconnected. */
function handshakeFailure(
  error: NodeJS.ErrnoException & { readonly reason?: string },
  socket: TLSSocket
): string | undefined {
  // `authorizationError` is a string, despite its declared type. If it is set, Node.js closes the connection without
  // reporting another error.
  const { authorizationError } = socket as { readonly authorizationError?: unknown }
  if (authorizationError) return `client certificate rejected: ${String(authorizationError)}`
  return error.code === 'ECONNRESET' ? undefined : (error.reason ?? error.message)
}

/** Returns the reason for rejecting a client's certificate, or undefined if the certificate is accepted or absent. */
function certificateFault(socket: TLSSocket, tls: TlsAcceptance): string | undefined {
  const certificate = socket.getPeerCertificate()
  if (certificate?.raw === undefined) return undefined
  if (!socket.authorized) return `client certificate rejected: ${String(socket.authorizationError)}`
  if (hasNodeUri(certificate.subjectaltname ?? '')) return undefined
  if (certificateUser(certificate, tls.principalMapping) !== undefined) return undefined
  return explainMissingUser(certificate, tls.principalMapping)
}

/**
 * Returns the user name in the client's certificate. Returns undefined if the certificate is absent, is not from a
 * trusted CA, or contains no user name.
 */
export function verifiedName(socket: Socket, tls: TlsAcceptance | undefined): string | undefined {
  return certificateUser(verified(socket), tls?.principalMapping)
}

/** Returns the subject alternative names in the client's certificate, if it is from a trusted CA. */
export function verifiedNames(socket: Socket): string | undefined {
  return verified(socket)?.subjectaltname
}

/**
 * Returns the client's verified certificate. The result may be an empty object, because Node.js marks a resumed TLS 1.3
 * session as `authorized` even if the client has no certificate.
 */
function verified(socket: Socket): PeerCertificate | undefined {
  return socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate() : undefined
}
