// Opens all outgoing connections to nodes: gRPC channels and direct connections, with or without TLS. Incoming
// connections are accepted in src/lib/os/sockets.ts.

import { connect, isIP } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'

import { Channel, ChannelCredentials, credentials, type ChannelOptions, type experimental } from '@grpc/grpc-js'

import { bareHost, parseAddress } from '../base/address.ts'
import { noop } from '../base/async.ts'
import { checkServerCertificate } from '../os/certificate-identity.ts'
import type { Certificates } from '../os/certificates.ts'
import { destroyOnUncaughtException } from '../os/socket-guard.ts'
import { unmocked } from '../os/socket-mocks.ts'
import type { Socket } from '../os/sockets.ts'
import { distrustAddress, resolvingChannel, socketLookup } from './name-resolution.ts'

/** The size of a socket's own read buffer. */
const READ_BYTES = 256 * 1024

export interface DialOptions {
  /** If set, connections use TLS. */
  readonly certificates?: Certificates | undefined
  /**
   * Returns the `authorization` header. Invoked per call, because tokens expire. If it throws, only that call fails.
   */
  readonly authorization?: (() => string) | undefined
}

export interface SocketReader {
  /** Returns the memory for the next read. `reusable` is the socket's own buffer, which later reads overwrite. */
  nextBuffer(reusable: Uint8Array): Uint8Array
  /** Receives the bytes that were read into the start of that memory. */
  receive(bytes: Uint8Array): void
}

/**
 * Connects to `address`, which must be valid. `onReady` is called when the connection, including any TLS handshake, is
 * established.
 */
export function dialSocket(
  address: string,
  { certificates }: DialOptions,
  reader: SocketReader,
  onReady: () => void
): Socket {
  const { host, port } = parseAddress(address)!
  const reusable = Buffer.allocUnsafeSlow(READ_BYTES)
  let next: Uint8Array = reusable
  const to = {
    host: bareHost(host),
    port,
    lookup: socketLookup(() => socket),
    onread: {
      buffer: () => next,
      callback: (count: number, buffer: Uint8Array) => {
        if (buffer !== reusable) destroyOnUncaughtException(socket)
        reader.receive(buffer.subarray(0, count))
        // A TLS socket keeps its buffer, because it writes the rest of its decrypted data even after it is destroyed.
        if (certificates === undefined) next = reader.nextBuffer(reusable)
        if (next !== reusable) destroyOnUncaughtException(socket)
        return true
      }
    }
  }
  const socket: Socket =
    certificates === undefined
      ? unmocked(connect)(to, onReady)
      : unmocked(connectTls)({ ...to, ...tlsOptions(to.host, certificates) }, onReady)
  // The certificate of another node fails the handshake, before the recipient can be checked.
  if (certificates !== undefined) {
    socket.once('connect', () => {
      const { remoteAddress } = socket
      const distrust = () => distrustAddress(address, remoteAddress)
      socket.once('error', distrust).once('secureConnect', () => socket.off('error', distrust))
    })
  }
  // TLS sockets ignore the `noDelay` option, so disable Nagle's algorithm explicitly. Otherwise small writes would wait
  // up to 40 ms for a delayed TCP ACK. Before the socket is connected, a refusal of the option would fail the attempt.
  return socket.prependOnceListener('connect', () => socket.setNoDelay())
}

/** Returns options that verify the server's certificate against `host`. TLS forbids sending an IP address as SNI. */
function tlsOptions(host: string, certificates: Certificates): ConnectionOptions {
  return {
    host,
    secureContext: certificates.current.context,
    checkServerIdentity: checkServerCertificate,
    ...(isIP(host) === 0 ? { servername: host } : {})
  }
}

/** Creates a channel that connects on the first call and reconnects as needed. */
export function dialChannel(address: string, { certificates }: DialOptions, options: ChannelOptions): Channel {
  const host = bareHost(parseAddress(address)!.host)
  const security =
    certificates === undefined ? credentials.createInsecure() : new RenewingCredentials(host, certificates)
  return isIP(host) === 0 ? resolvingChannel(address, security, options) : new Channel(address, security, options)
}

/** TLS credentials that reload certificates and support revocation lists. No built-in grpc-js credentials do both. */
class RenewingCredentials extends ChannelCredentials {
  readonly #host: string
  readonly #certificates: Certificates

  constructor(host: string, certificates: Certificates) {
    super()
    this.#host = host
    this.#certificates = certificates
  }

  override _isSecure(): boolean {
    return true
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this
  }

  override _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: (plain) =>
        new Promise((resolve, reject) => {
          const socket = connectTls(
            { socket: plain, ALPNProtocols: ['h2'], ...tlsOptions(this.#host, this.#certificates) },
            () => {
              resolve({ socket, secure: true })
            }
          )
          socket.on('error', (error: NodeJS.ErrnoException) => {
            reject(error.code === 'ERR_SSL_WRONG_VERSION_NUMBER' ? new Error('the server does not use TLS') : error)
          })
          socket.once('close', () => {
            reject(new Error('the connection was closed during the TLS handshake'))
          })
        }),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => credentials.createEmpty(),
      destroy: noop
    }
  }
}
