// Opens every connection to another node: gRPC channels and direct connections, with TLS or without. The counterpart
// that accepts is src/os/sockets.ts.

import { connect, isIP } from 'node:net'
import { connect as connectTls, type ConnectionOptions } from 'node:tls'

import { Channel, ChannelCredentials, credentials, type ChannelOptions, type experimental } from '@grpc/grpc-js'

import { bareHost, parseAddress } from '../base/address.ts'
import { noop } from '../base/async.ts'
import { checkServerCertificate } from '../os/certificate-identity.ts'
import type { Certificates } from '../os/certificates.ts'
import type { Socket } from '../os/sockets.ts'

/** Size of the buffer that every read of a socket uses again. */
const READ_BYTES = 256 * 1024

export interface DialOptions {
  /** With them a connection has TLS. */
  readonly certificates?: Certificates | undefined
  /** Returns the `authorization` header, for each call since tokens expire. An exception fails that call only. */
  readonly authorization?: (() => string) | undefined
}

/**
 * Connects to `address`, which must be valid. `take` gets the bytes read, and may keep none of them. `onReady` is
 * called when the other side may answer.
 */
export function dialSocket(
  address: string,
  { certificates }: DialOptions,
  take: (bytes: Uint8Array) => void,
  onReady: () => void
): Socket {
  const { host, port } = parseAddress(address)!
  const to = {
    host: bareHost(host),
    port,
    onread: {
      buffer: Buffer.allocUnsafeSlow(READ_BYTES),
      callback: (count: number, buffer: Uint8Array) => {
        take(buffer.subarray(0, count))
        return true
      }
    }
  }
  const socket =
    certificates === undefined
      ? connect(to, onReady)
      : connectTls({ ...to, ...tlsOptions(to.host, certificates) }, onReady)
  // A socket with TLS ignores the option `noDelay`. Its acknowledgements would wait up to 40 ms for those of TCP.
  return socket.setNoDelay()
}

/** The certificate of the server must have `host`. TLS forbids to send an IP address as the name of the server. */
function tlsOptions(host: string, certificates: Certificates): ConnectionOptions {
  return {
    host,
    secureContext: certificates.current.context,
    checkServerIdentity: checkServerCertificate,
    ...(isIP(host) === 0 ? { servername: host } : {})
  }
}

/** Connects on the first call, and again by need. */
export function dialChannel(address: string, { certificates }: DialOptions, options: ChannelOptions): Channel {
  return new Channel(
    address,
    certificates === undefined
      ? credentials.createInsecure()
      : new RenewingCredentials(bareHost(parseAddress(address)!.host), certificates),
    options
  )
}

/** The credentials that come with gRPC either keep their first certificates, or know no revocation lists. */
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
            reject(error.code === 'ERR_SSL_WRONG_VERSION_NUMBER' ? new Error('the server answers without TLS') : error)
          })
          socket.once('close', () => {
            reject(new Error('the connection ended during the handshake of TLS'))
          })
        }),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => credentials.createEmpty(),
      destroy: noop
    }
  }
}
