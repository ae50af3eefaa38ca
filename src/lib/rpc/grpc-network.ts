// Implements the Network port with gRPC.

import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import type { Certificates } from '../os/certificates.ts'
import type { Network, Ports } from '../ports.ts'
import type { ListenerLimits } from './connection-limits.ts'
import { GrpcPeer } from './grpc-peer.ts'
import { directMethods, type DirectMethods } from './direct-methods.ts'
import type { ServerTls } from './node-certificate.ts'

/**
 * The space that a message may need in addition to the largest possible batch. It covers the message's other fields and
 * the records of other partitions.
 */
const SLACK_BYTES = 8 * 1024 * 1024
/**
 * The default maximum message size. The largest stored batch must fit in a message, or that batch would permanently
 * block replication and consumers.
 */
const MESSAGE_BYTES = STORED_BATCH_BYTES_MAX + SLACK_BYTES
/** The HTTP/2 flow control window for responses, per connection and per stream. For requests, see receive-windows.ts. */
const RESPONSE_WINDOW_BYTES = 16 * 1024 * 1024

const NO_LIMITS: ListenerLimits = {
  connections: Infinity,
  connectionsPerAddress: Infinity,
  streams: 2 ** 32 - 1,
  onClosed: () => {}
}

export interface GrpcNetworkOptions {
  /** The maximum size of an outgoing message and of an incoming response. Default: 136 MiB. */
  readonly maxMessageBytes?: number
  /** The maximum size of a message that a listener accepts. Default: `maxMessageBytes`. */
  readonly maxRequestBytes?: number
  /** The connection and stream limits of a listener. Default: unlimited. */
  readonly limits?: ListenerLimits
  /** Called when a handler fails with an error other than WeirError. The client receives UNKNOWN_SERVER_ERROR. */
  readonly onInternalError?: Ports['onInternalError']
  /** The streams that use direct connections. Default: those that carry records or heartbeats. */
  readonly direct?: DirectMethods
  /** The TLS configuration. Default: all connections are plaintext. */
  readonly tls?: NetworkTls | undefined
}

export interface NetworkTls {
  /** The certificates for outgoing connections. If undefined, outgoing connections use plaintext. */
  readonly dial: Certificates | undefined
  /** The TLS configuration for incoming connections. */
  readonly accept?: ServerTls | undefined
  /** See `DialOptions.authorization`. */
  readonly authorization?: (() => string) | undefined
}

export function grpcNetwork(options: GrpcNetworkOptions = {}): Network {
  const maxMessageBytes = options.maxMessageBytes ?? MESSAGE_BYTES
  const maxRequestBytes = options.maxRequestBytes ?? maxMessageBytes
  const direct = options.direct ?? directMethods
  const onInternalError = options.onInternalError ?? (() => {})
  const { tls } = options
  return {
    listen: async (address, handlers, memory, identity) => {
      // The server code is loaded on demand, so that clients start faster.
      const { listenGrpc } = await import('./grpc-listener.ts')
      return listenGrpc(address, handlers, {
        maxMessageBytes,
        maxRequestBytes,
        onInternalError,
        direct,
        tls: tls?.accept,
        memory,
        identity,
        limits: options.limits ?? NO_LIMITS
      })
    },
    dial: (address: string) =>
      new GrpcPeer(address, {
        maxMessageBytes,
        windowBytes: RESPONSE_WINDOW_BYTES,
        direct,
        certificates: tls?.dial,
        authorization: tls?.authorization
      })
  }
}
