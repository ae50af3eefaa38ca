// The messages between a broker and any of its HTTP host processes. A host process serves one application, the console
// or the schema registry's REST API, and calls the cluster through the SDK on behalf of its users.

import type { Fault } from '../../lib/base/error-code.ts'
import type { CertificateFiles } from '../../lib/os/certificates.ts'

export interface HostSettings {
  /** The advertised gRPC address of the broker. */
  readonly bootstrap: string
  /** The files for connections to the cluster. Undefined if these connections use plaintext. */
  readonly tls: CertificateFiles | undefined
  /** True with tls.mode=required, which is the only mode in which calls are delegated. */
  readonly isSecure: boolean
  /** The host names under which browsers may send requests, in lowercase. IP addresses are always allowed. */
  readonly allowedHosts: readonly string[]
}

/** `authorization` is the value of that HTTP header. */
type Credentials =
  { readonly user: string; readonly password: string } | { readonly token: string } | { readonly authorization: string }

export type LoginResult = { readonly user: string; readonly expiresMs: number } | { readonly fault: Fault }

/** From the broker. A `loginId` identifies a login and the session that results from it. */
export type LoginEvent =
  | { readonly kind: 'login result'; readonly loginId: number; readonly result: LoginResult }
  | { readonly kind: 'revoked'; readonly loginId: number }

/** To the broker. */
export type HostMessage =
  /** After a successful login, the broker reports a revocation. */
  | { readonly kind: 'login'; readonly loginId: number; readonly credentials: Credentials; readonly peer: string }
  | { readonly kind: 'logout'; readonly loginId: number }
  | { readonly kind: 'internal error'; readonly stack: string; readonly route: string }
