// Identifies a calling cluster node by its certificate.

import { nodeOfCertificate } from '../os/certificates.ts'
import type { TlsAcceptance } from '../os/tls-server.ts'

export interface ServerTls extends TlsAcceptance {
  /** The id of this cluster. A caller is recognized as a node only if its certificate was issued for this cluster. */
  readonly clusterId: string
}

/**
 * Computes `Caller.node`. `alternativeNames` returns the subject alternative names of the verified certificate, if any.
 */
export function nodeOf(tls: ServerTls | undefined, alternativeNames: () => string | undefined): string | undefined {
  return tls === undefined || tls.allowsPlain ? undefined : nodeOfCertificate(alternativeNames() ?? '', tls.clusterId)
}
