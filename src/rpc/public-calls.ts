// Limits the calls that need no authentication: those of the standard health and reflection services.

import { ServerInterceptingCall, status, type ServerInterceptingCallInterface } from '@grpc/grpc-js'

import type { LimitedConnection } from './connection-limits.ts'

/** Their requests hold one name. */
const REQUEST_BYTES_MAX = 16 * 1024
/** In progress on one connection. */
const CALLS_MAX = 32

/** Private fields of grpc-js, whose options have only one size limit for all methods of a server. */
interface SizeLimits {
  /** Checked during decompression. */
  maxReceiveMessageSize: number
  /** Checked at the length prefix. */
  readonly decoder: { maxReadMessageLength: number }
}

export function limitPublicCall(
  call: ServerInterceptingCallInterface,
  connection: LimitedConnection | undefined
): ServerInterceptingCall {
  const limits = call as unknown as SizeLimits
  limits.maxReceiveMessageSize = REQUEST_BYTES_MAX
  limits.decoder.maxReadMessageLength = REQUEST_BYTES_MAX
  if (connection === undefined) return new ServerInterceptingCall(call)
  return new ServerInterceptingCall(call, {
    start: (next) => {
      let isCounted = false
      next({
        onReceiveMetadata: (metadata, proceed) => {
          isCounted = connection.publicCalls < CALLS_MAX
          if (!isCounted) {
            return call.sendStatus({
              code: status.RESOURCE_EXHAUSTED,
              details: `a connection may have at most ${CALLS_MAX} health and reflection calls in progress`
            })
          }
          connection.publicCalls++
          proceed(metadata)
        },
        // grpc-js reports the end of every call in this way.
        onCancel: () => {
          if (isCounted) connection.publicCalls--
        }
      })
    }
  })
}
