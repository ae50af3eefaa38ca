// The Network port over gRPC.

import { STORED_BATCH_BYTES_MAX } from '../base/size-limits.ts'
import type { Certificates } from '../os/certificates.ts'
import type { Handler, Network, Ports } from '../ports.ts'
import type { ListenerLimits } from './connection-limits.ts'
import { GrpcPeer } from './grpc-peer.ts'
import { directMethods, type DirectMethods } from './direct-methods.ts'
import type { ServerTls } from './node-certificate.ts'

/** Space for what shares a message with the largest batch: other fields, and the records of other partitions. */
const SLACK_BYTES = 8 * 1024 * 1024
/** A smaller limit would stop replication and consumers for good at a batch that the leader has accepted. */
const MESSAGE_BYTES = STORED_BATCH_BYTES_MAX + SLACK_BYTES
/**
 * HTTP/2 window of responses, for each connection and each stream on it. Requests must keep HTTP/2's default of 64 KiB:
 * Node does not read while a write is in progress, so if both windows exceeded the kernel's buffers, two peers that
 * send bulk data at the same time would wait for each other forever.
 */
const RESPONSE_WINDOW_BYTES = 16 * 1024 * 1024

const NO_LIMITS: ListenerLimits = {
  connections: Infinity,
  connectionsPerAddress: Infinity,
  streams: 2 ** 32 - 1,
  onClosed: () => {}
}

export interface GrpcNetworkOptions {
  /** Largest message sent, and accepted in answers. Default 136 MiB. */
  readonly maxMessageBytes?: number
  /** Largest message a listener accepts. Default `maxMessageBytes`. */
  readonly maxRequestBytes?: number
  /** Of a listener. Default: none. */
  readonly limits?: ListenerLimits
  /** Called when a handler fails with an error that is no WeirError. Its caller gets UNKNOWN_SERVER_ERROR. */
  readonly onInternalError?: Ports['onInternalError']
  /** The streams that use direct connections. Default: those that carry records or heartbeats. */
  readonly direct?: DirectMethods
  /** Default: all connections are plain. */
  readonly tls?: NetworkTls | undefined
}

export interface NetworkTls {
  /** For connections to others; undefined while these are still plain. */
  readonly dial: Certificates | undefined
  /** For connections from others. */
  readonly accept?: ServerTls | undefined
  /** See `DialOptions`. */
  readonly authorization?: (() => string) | undefined
}

export function grpcNetwork(options: GrpcNetworkOptions = {}): Network {
  const maxMessageBytes = options.maxMessageBytes ?? MESSAGE_BYTES
  const maxRequestBytes = options.maxRequestBytes ?? maxMessageBytes
  const direct = options.direct ?? directMethods
  const onInternalError = options.onInternalError ?? (() => {})
  const { tls } = options
  return {
    listen: async (address: string, handlers: readonly Handler[]) => {
      // Clients start faster without the server's side.
      const { listenGrpc } = await import('./grpc-listener.ts')
      return listenGrpc(address, handlers, {
        maxMessageBytes,
        maxRequestBytes,
        onInternalError,
        direct,
        tls: tls?.accept,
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
