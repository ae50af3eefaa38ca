// Describes the sender of an Admin request for the metadata history.

import { principalText } from '../../src/lib/base/principal.ts'
import type { Caller, ForwardedCaller } from '../../src/lib/ports.ts'
import type { Origin } from '../history/events.ts'

const PRINCIPAL_CHARS_MAX = 300
const HOST_CHARS_MAX = 64

/** Returns how a forwarded request reached the broker. A client with a certificate cannot make this claim itself. */
export function viaOf({ node, forwarded }: Caller): ForwardedCaller['via'] {
  return node === '' ? undefined : forwarded?.via
}

export function requestedBy(caller: Caller): Partial<Origin> {
  const { principal } = caller
  const via = viaOf(caller)
  // This is the only change that a node requests by itself. Any other comes from a client with a node's certificate.
  if (principal.type === 'Node' && via === 'auto-creation') return { cause: 'internal-topic' }
  return {
    ...(via === 'auto-creation' && { cause: via }),
    ...clientOrigin(principalText(principal), principal.host),
    ...(via !== undefined && { protocol: 'kafka' })
  }
}

/** Describes a client of the gRPC API. */
export function clientOrigin(principal: string, host: string | undefined): Partial<Origin> {
  return {
    principal: principal.slice(0, PRINCIPAL_CHARS_MAX),
    ...(host !== undefined && { host: host.slice(0, HOST_CHARS_MAX) }),
    protocol: 'grpc'
  }
}
