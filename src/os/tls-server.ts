// Accepts connections with TLS and, where that is allowed, plain ones on the same port: the first byte tells them
// apart.

import type { Socket } from 'node:net'
import { createServer, TLSSocket, type PeerCertificate } from 'node:tls'

import type { PrincipalMapping } from '../base/principal-mapping.ts'
import { certificateUser, subjectText } from './certificate-identity.ts'
import { contextOptions, hasNodeUri, type Certificates } from './certificates.ts'

/** How long a client may take to send its first byte, and for the handshake, ms. */
const HANDSHAKE_MS = 10_000
/** Clients that may do so at one time, in all and from one address. */
const HANDSHAKES_MAX = 1_000
const HANDSHAKES_PER_ADDRESS_MAX = 250
/** Begins every handshake of TLS. No protocol that is served here begins with it. */
const HANDSHAKE_BYTE = 22

export interface TlsAcceptance {
  readonly certificates: Certificates
  /** Whether connections without TLS are served as well. */
  readonly allowsPlain: boolean
  /** Whether clients must have a certificate of a trusted authority. Those of nodes are asked for in any case. */
  readonly needsCertificate: boolean
  /** Turns the subject of a certificate into a user name. Default: its most specific common name. */
  readonly principalMapping?: PrincipalMapping | undefined
  /** A connection, or its certificate alone, was refused before its first request. */
  onRefused(peer: string, why: string): void
}

/** Takes new connections, and calls `accept` with those that may be served. */
export function acceptTls(of: TlsAcceptance, accept: (socket: Socket) => void): (socket: Socket) => void {
  let used = of.certificates.current
  const server = createServer({
    ...contextOptions(used.pem),
    ALPNProtocols: ['h2', 'http/1.1'],
    requestCert: true,
    rejectUnauthorized: of.needsCertificate,
    handshakeTimeout: HANDSHAKE_MS
  })
  const handshakes = new Handshakes()
  server.on('secureConnection', (socket) => {
    handshakes.end(socket)
    const why = certificateFault(socket, of)
    if (why !== undefined) of.onRefused(socket.remoteAddress ?? 'unknown', `${why}; it counts as a client without one`)
    accept(socket)
  })
  server.on('tlsClientError', (error, socket) => {
    const why = refusal(error, socket)
    if (why !== undefined) of.onRefused(socket.remoteAddress ?? 'unknown', why)
  })
  const renew = () => {
    const { current } = of.certificates
    if (current === used) return
    used = current
    server.setSecureContext(contextOptions(current.pem))
  }
  return (socket) => {
    const fault = handshakes.begin(socket)
    if (fault !== undefined) {
      of.onRefused(socket.remoteAddress ?? 'unknown', fault)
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
      } else if (of.allowsPlain) {
        handshakes.end(socket)
        accept(socket)
      } else {
        of.onRefused(socket.remoteAddress ?? 'unknown', 'it spoke without TLS')
        drop()
      }
    })
  }
}

/** The clients that have not said whether they use TLS, or are in its handshake. */
class Handshakes {
  /** Ports, by address: a socket with TLS is another object than the one below it. */
  readonly #pending = new Map<string, Set<number>>()
  #count = 0

  /** Returns why this client has to come back later, if it has to. */
  begin(socket: Socket): string | undefined {
    const { remoteAddress: address = '', remotePort: port = 0 } = socket
    const ports = this.#pending.get(address) ?? new Set()
    if (this.#count >= HANDSHAKES_MAX) return `${HANDSHAKES_MAX} others are in their handshake`
    if (ports.size >= HANDSHAKES_PER_ADDRESS_MAX) {
      return `${HANDSHAKES_PER_ADDRESS_MAX} others from its address are in their handshake`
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

/** Undefined when the client went away by itself. */
function refusal(error: NodeJS.ErrnoException & { readonly reason?: string }, socket: TLSSocket): string | undefined {
  // A string, whatever its type says; Node.js then closes the connection without another error.
  const { authorizationError } = socket as { readonly authorizationError?: unknown }
  if (authorizationError) return `its certificate is refused: ${String(authorizationError)}`
  return error.code === 'ECONNRESET' ? undefined : (error.reason ?? error.message)
}

/** Why the certificate of a client does not authenticate it; undefined when it does, or when there is none. */
function certificateFault(socket: TLSSocket, tls: TlsAcceptance): string | undefined {
  const certificate = socket.getPeerCertificate()
  if (certificate?.raw === undefined) return undefined
  if (!socket.authorized) return `its certificate is refused: ${String(socket.authorizationError)}`
  if (hasNodeUri(certificate.subjectaltname ?? '')) return undefined
  if (certificateUser(certificate, tls.principalMapping) !== undefined) return undefined
  const why =
    tls.principalMapping === undefined
      ? 'has no common name, and ssl.principal.mapping.rules is not set'
      : 'gets no user name from ssl.principal.mapping.rules'
  return `its certificate ${JSON.stringify(subjectText(certificate) ?? '')} ${why}`
}

/** The user in the client's certificate; undefined unless that is from a trusted authority and names one. */
export function verifiedName(socket: Socket, tls: TlsAcceptance | undefined): string | undefined {
  return certificateUser(verified(socket), tls?.principalMapping)
}

/** The alternative names in such a certificate. */
export function verifiedNames(socket: Socket): string | undefined {
  return verified(socket)?.subjectaltname
}

/** A session of TLS 1.3 that is taken up again counts as authorized, with or without a certificate. */
function verified(socket: Socket): PeerCertificate | undefined {
  return socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate() : undefined
}
