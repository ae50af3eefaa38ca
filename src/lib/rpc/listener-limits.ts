// Derives the limits of a node's gRPC listener from its configuration.

import type { Clock, Logger } from '../ports.ts'
import type { GrpcNetworkOptions } from './grpc-network.ts'
import { createRejectionLogger } from './node-tls.ts'

export interface ListenerLimitConfig {
  readonly 'max.request.bytes': number
  readonly 'grpc.max.connections': number
  readonly 'grpc.max.connections.per.ip': number
  readonly 'grpc.max.concurrent.streams': number
}

export function listenerLimits(
  config: ListenerLimitConfig,
  ports: { readonly clock: Clock; readonly logger: Logger }
): Pick<GrpcNetworkOptions, 'maxRequestBytes' | 'limits'> {
  return {
    maxRequestBytes: config['max.request.bytes'],
    limits: {
      connections: config['grpc.max.connections'],
      connectionsPerAddress: config['grpc.max.connections.per.ip'],
      streams: config['grpc.max.concurrent.streams'],
      onClosed: createRejectionLogger(ports)
    }
  }
}
