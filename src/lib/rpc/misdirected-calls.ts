// Rejects the gRPC calls of a listener that are meant for another node; see recipient.ts.

import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'

import type { ServerInterceptingCallInterface, StatusObject } from '@grpc/grpc-js'

import type { NodeIdentity } from '../ports.ts'
import { internalsOf } from './call-internals.ts'
import { statusOfMismatch } from './grpc-status.ts'
import { readRecipientHeaders } from './recipient-codec.ts'
import { findMismatch } from './recipient.ts'

/**
 * Replaces the path of a misdirected call. With its own path, grpc-js would reject a call to the wrong kind of node as
 * UNIMPLEMENTED, which callers take for an older release.
 */
export const MISDIRECTED_PATH = '/weir.v1.internal/Misdirected'

const rejections = new WeakMap<object, StatusObject>()

/** Must run before grpc-js reads the headers. */
export function checkRecipient(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, own: NodeIdentity): void {
  const mismatch = findMismatch(readRecipientHeaders(headers), headers[':path'] ?? '', own)
  if (mismatch === undefined) return
  rejections.set(stream, statusOfMismatch(mismatch, headers[':path'] ?? ''))
  headers[':path'] = MISDIRECTED_PATH
  // This makes any gRPC library resolve the name again. The other calls on the connection can finish.
  const { session } = stream
  stream.once('close', () => {
    if (session?.destroyed === false) session.goaway()
  })
}

/** Returns the status for a call that `checkRecipient` has found to be misdirected. */
export function rejectionOf(call: ServerInterceptingCallInterface): StatusObject | undefined {
  return rejections.get(internalsOf(call).stream)
}
