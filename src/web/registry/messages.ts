// The messages between a broker (src/web/registry/gateway) and the process that serves its schema registry port
// (src/web/registry/server).

import type { HostSettings } from '../http/messages.ts'
import type { CertificateFiles } from '../../lib/os/certificates.ts'

export interface RegistrySettings extends HostSettings {
  readonly clusterId: string
  /** The files with which the port accepts TLS. Undefined with tls.mode=off. */
  readonly serverTls: CertificateFiles | undefined
  readonly principalMappingRules: string
  readonly allowsPlain: boolean
  /** How clients authenticate. `'any'` is a certificate, a password or a token. */
  readonly authentication: 'none' | 'certificate' | 'any'
}

/** An `id` identifies a connection. */
export type GatewayMessage =
  | { readonly kind: 'start'; readonly settings: RegistrySettings }
  /** The socket accompanies the message. */
  | { readonly kind: 'connection'; readonly id: number }
  /** Asks the process to close each connection as soon as it has no request in progress. */
  | { readonly kind: 'drain' }

export type ServerMessage =
  | { readonly kind: 'ready' }
  | { readonly kind: 'accepted'; readonly id: number }
  | { readonly kind: 'closed'; readonly id: number }
  | { readonly kind: 'rejected'; readonly peer: string; readonly reason: string }
