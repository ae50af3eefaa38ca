// Limits calls to the standard health and reflection services, which require no authentication.

import { ServerInterceptingCall, status, type ServerInterceptingCallInterface } from '@grpc/grpc-js'

import type { LimitedConnection } from './connection-limits.ts'

/** A health or reflection request contains only a single name, so this limit can be small. */
const REQUEST_BYTES_MAX = 16 * 1024
/** The maximum number of concurrent health and reflection calls per connection. */
const CALLS_MAX = 32

/** Private fields of a grpc-js call. The public options allow only one size limit for all methods of a server. */
interface SizeLimits {
  /** The limit that is checked during decompression. */
  maxReceiveMessageSize: number
  /** The limit that is checked against a message's length prefix. */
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
        // grpc-js calls `onCancel` at the end of every call, including successful ones.
        onCancel: () => {
          if (isCounted) connection.publicCalls--
        }
      })
    }
  })
}
